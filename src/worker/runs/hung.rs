//! Decides which jobs may run again beside their own threads that hang, so that they can use up their attempts.
//!
//! Such a retry may hang, too. So all of them together leave one slot, and one permit under the cap
//! of their kind. The jobs of a batch count as one.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Instant;

use super::Runs;
use super::run::{RowState, Run};
use crate::worker::shared_slots::SharedSlots;

impl Runs {
    /// True if it has handlers, and each is past its timeout or has lost its job. Others may wait for a thread that these block.
    pub(in crate::worker) fn all_hang(&self, now: Instant) -> bool {
        let hangs = |run: &Run| run.row == RowState::Gone || run.is_past_timeout(now);
        let has_not_started = |run: &Run| {
            run.row == RowState::Claimed && !run.timeout.is_set() && self.rules.timeout_of(run.kind).is_some()
        };
        // The newest come first, because thousands of older runs may have stopped, and wait to be stored.
        let running = || self.runs.values().rev().filter(|run| run.is_running());
        running().all(|run| hangs(run) || has_not_started(run)) && running().any(|run| hangs(run))
    }

    /// True if such handlers have all of its slots, or all that it shares.
    pub(in crate::worker) fn has_only_hung_slots(&self, now: Instant) -> bool {
        let config = &self.rules.config;
        let shared_hang = || config.shared_slots.as_ref().is_some_and(SharedSlots::all_hang);
        (self.handlers() >= config.concurrency && self.all_hang(now)) || shared_hang()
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
