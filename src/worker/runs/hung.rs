//! Decides which jobs may run again beside their own threads that hang, so that they can use up their attempts.
//!
//! Such a retry may hang, too. So all of them together leave one slot, and one place under the cap of their kind. The jobs of
//! a batch count as one.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Instant;

use super::Runs;
use super::run::RowState;

impl Runs {
    /// True if each slot has a handler that is past its timeout, or has lost its job.
    pub(in crate::worker) fn all_hang(&self, now: Instant) -> bool {
        self.handlers() >= self.rules.config.concurrency
            && self.running().all(|(_, run)| run.row == RowState::Gone || run.is_past_timeout(now))
    }

    pub(super) fn retried_beside_threads(&self) -> Vec<i64> {
        let hung: BTreeSet<i64> = self.iter().filter(|(_, run)| run.is_hung).map(|(id, _)| id.job).collect();
        if hung.is_empty() {
            return Vec::new();
        }
        // The kind in each slot that may never be free again.
        let stuck = self.running().filter(|(id, run)| hung.contains(&id.job) || run.row.is_over());
        let stuck: BTreeMap<_, _> = stuck.map(|(id, run)| (run.batch.unwrap_or(id), run.kind)).collect();
        let (mut stuck, mut batches): (Vec<usize>, _) = (stuck.into_values().collect(), BTreeSet::new());
        let reserved: usize = self.rules.kinds.iter().map(|rule| rule.reserved).sum();
        let may_retry = |job: &i64| {
            let Some((_, run)) = self.of_job(*job).next() else { return false };
            let Some(rule) = self.rules.kind(run.kind) else { return false };
            let is_hung = self.of_job(*job).all(|(_, run)| run.is_hung);
            if run.batch.is_some_and(|batch| batches.contains(&batch)) {
                return is_hung;
            }
            let of_kind = stuck.iter().filter(|kind| **kind == run.kind).count();
            let fits = is_hung
                && stuck.len() + 1 + reserved < self.rules.config.concurrency + rule.reserved
                && rule.cap.is_none_or(|cap| of_kind + 1 < cap);
            stuck.extend(fits.then_some(run.kind));
            batches.extend(run.batch.filter(|_| fits));
            fits
        };
        hung.into_iter().filter(may_retry).collect()
    }
}
