//! Claims by ID, like the SQL function `claim_named`.

use super::{Flaw, Row, Server, State};
use crate::worker::queries::claim::{ById, Claim};
use crate::worker::queries::claim_reply::{LeftAs, LeftJob};

impl Server {
    /// The jobs that such a claim takes, and those that it leaves.
    pub(super) fn choose_by_id(&self, claim: &Claim, by_id: &ById) -> (Vec<i64>, Vec<LeftJob>) {
        let rows = by_id.ids.iter().chain(&self.relayed).filter_map(|id| self.live.get_key_value(id));
        let mut rows = Vec::from_iter(rows.filter(|(_, row)| row.state == State::Ready));
        rows.sort_by_key(|(id, row)| (row.priority, row.created, **id));
        rows.dedup_by_key(|(id, _)| **id);
        let (mut want, mut capacities, mut jobs, mut left) =
            (claim.want, claim.encoded_capacities(), Vec::new(), Vec::new());
        let mut unblocked = by_id.unblocked.clone();
        for (&id, row) in rows {
            let needs = self.kind_needs.get(row.kind).copied().unwrap_or(0);
            let is_open = needs <= 1 && !self.paused_kinds.contains(row.kind);
            let Some(nth) = claim.kinds.iter().position(|kind| is_open && *kind == row.kind) else { continue };
            let own = usize::try_from(-capacities[nth] - 1).unwrap_or(nth);
            let fits = want > 0
                && (capacities[own] > 0 || self.flaw == Some(Flaw::IgnoresCapacity))
                && !claim.skip.contains(&id);
            let is_limited = self.has_limits(row.kind) || needs == 1;
            let taken = jobs.iter().filter(|id| self.live[*id].kind == row.kind).count();
            let is_unblocked = unblocked.contains(&row.kind) || !self.has_limit_in_all(row.kind);
            let has_capacity = is_unblocked && self.kind_capacity(row.kind, &mut Vec::new()) > taken;
            let is_late = row.start_by.is_some_and(|at| at < self.now);
            let reason = if fits && row.losses < 2 && !row.is_offered() && (!is_limited || has_capacity && !is_late) {
                self.check_lane(id, row, &jobs).or(self.locked.contains(&id).then_some(LeftAs::Locked))
            } else if is_limited || !row.lane().is_empty() {
                Some(LeftAs::NeedsLanes)
            } else {
                Some(LeftAs::NeedsSearch)
            };
            if reason == Some(LeftAs::NeedsLanes) {
                unblocked.retain(|kind| *kind != row.kind);
            }
            let is_kept = fits && reason != Some(LeftAs::Locked);
            if is_kept && reason != Some(LeftAs::QueuedInLane) {
                want -= 1;
                capacities[own] -= i32::from(capacities[own] > 0);
            }
            match reason {
                None => jobs.push(id),
                Some(reason) => left.push(LeftJob {
                    id,
                    kind: row.kind.to_owned(),
                    reason,
                    is_untold: is_kept && self.relayed.contains(&id),
                }),
            }
        }
        (jobs, left)
    }

    /// Like the SQL function of this name.
    fn check_lane(&self, id: i64, row: &Row, starting: &[i64]) -> Option<LeftAs> {
        if row.lane().is_empty() {
            None
        } else if self.fits_lane(row, starting) {
            let is_first = self.turns_beside(row).next().is_none() && self.is_first_in_lane(id, row, starting);
            (!is_first).then_some(LeftAs::NeedsLanes)
        } else if self.turns_beside(row).any(|(kind, _)| kind == row.kind) {
            Some(LeftAs::QueuedInLane)
        } else {
            Some(LeftAs::NeedsLanes)
        }
    }
}
