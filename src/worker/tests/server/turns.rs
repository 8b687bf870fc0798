//! The table `turn`: the lanes in which a claim has left jobs. Settlements know only of those.

use std::collections::{BTreeMap, BTreeSet};

use super::{Flaw, Row, Server};
use crate::job::claimed::ClaimedJob;
use crate::worker::queries::claim::Claim;
use crate::worker::queries::claim_reply::Rest;
use crate::worker::queries::settle::Settle;

/// By lane and kind.
pub(super) type Turns = BTreeMap<(String, &'static str), Turn>;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Turn {
    /// It waits for the end of a job.
    Blocked,
    InRound,
}

impl Server {
    /// The turns in the lane of this job, with their kinds.
    fn turns_beside(&self, row: &Row) -> impl Iterator<Item = (&'static str, Turn)> {
        let in_lane = self.turns.range((row.lane().to_owned(), "")..).take_while(|((lane, _), _)| lane == row.lane());
        in_lane.filter(|((lane, kind), _)| row.is_in(kind, lane)).map(|((_, kind), turn)| (*kind, *turn))
    }

    /// Like `move_turns`, after a claim that has taken these jobs.
    pub(super) fn store_turns(&mut self, claim: &Claim, taken: &[ClaimedJob]) -> Rest {
        let before = std::mem::take(&mut self.turns);
        let is_visited = |(lane, kind): &(String, &str)| claim.kinds.contains(kind) || lane.starts_with('/');
        let kinds: BTreeSet<&str> = before.keys().map(|(_, kind)| *kind).chain(claim.kinds.clone()).collect();
        let jobs = kinds.into_iter().filter(|_| self.live.has_had_lanes).flat_map(|kind| self.ready(kind, 0, &[]));
        let lanes: BTreeSet<_> =
            jobs.filter(|(_, row)| !row.lane().is_empty()).map(|(_, row)| (row.lane(), row.kind)).collect();
        let (mut turns, mut rest) = (before.clone(), Rest::default());
        turns.retain(|key, _| !is_visited(key));
        for (lane, kind) in lanes {
            let key = (lane.to_owned(), kind);
            if claim.kinds.contains(&kind) || is_visited(&key) && before.contains_key(&key) {
                let turn = if self.room(kind, lane).permits > 0 { Turn::InRound } else { Turn::Blocked };
                let is_served = taken.iter().any(|job| job.kind == kind && job.lane.as_deref() == Some(lane));
                match (turn, before.get(&key) != Some(&turn)) {
                    (Turn::InRound, true) => rest.wakes.push(kind.to_owned()),
                    (Turn::Blocked, is_new) if is_new || is_served => rest.full.push(kind.to_owned()),
                    _ => {}
                }
                turns.insert(key, turn);
            }
        }
        rest.has_moved_turns = turns != before || taken.iter().any(ClaimedJob::has_lane);
        self.turns = turns;
        rest
    }

    /// Like `leave_lanes`. A claim in the same statement takes the lanes of its kinds instead.
    pub(super) fn freed_kinds(&self, settle: &Settle, claim: Option<&Claim>) -> Vec<String> {
        let claimed = claim.filter(|_| settle.brief).map_or(&[][..], |it| &it.kinds);
        let ended = |id| self.finished.get(id).filter(|_| !settle.brief).map(|(row, _)| row);
        let jobs = settle.rows.iter().map(|it| &it.id.job).filter(|id| !self.locked.contains(id));
        let rows = jobs.filter_map(|id| self.live.get(id).or_else(|| ended(id)));
        let rows = rows.filter(|row| !claimed.contains(&row.kind) && self.flaw != Some(Flaw::SilentEnd));
        let turns = rows.flat_map(|row| self.turns_beside(row));
        turns.filter(|(_, turn)| *turn == Turn::Blocked).map(|(kind, _)| kind.to_owned()).collect()
    }
}
