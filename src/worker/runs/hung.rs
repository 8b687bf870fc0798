//! Decides which jobs may run again beside their own threads that hang, so that they can use up their attempts.
//!
//! Such a retry may hang, too. So all of them together leave one slot, and one place under the cap of their kind.

use std::collections::BTreeSet;

use super::Runs;

impl Runs {
    pub(super) fn retried_beside_threads(&self) -> Vec<i64> {
        let hung: BTreeSet<i64> = self.iter().filter(|(_, run)| run.is_hung).map(|(id, _)| id.job).collect();
        if hung.is_empty() {
            return Vec::new();
        }
        // The kind of each run that may never give its slot back.
        let stuck = self.running().filter(|(id, run)| hung.contains(&id.job) || run.row.is_over());
        let mut stuck: Vec<usize> = stuck.map(|(_, run)| run.kind).collect();
        let reserved: usize = self.rules.kinds.iter().map(|rule| rule.reserved).sum();
        let may_retry = |job: &i64| {
            let Some((_, run)) = self.of_job(*job).next() else { return false };
            let Some(rule) = self.rules.kind(run.kind) else { return false };
            let of_kind = stuck.iter().filter(|kind| **kind == run.kind).count();
            let fits = self.of_job(*job).all(|(_, run)| run.is_hung)
                && stuck.len() + 1 + reserved < self.rules.config.concurrency + rule.reserved
                && rule.cap.is_none_or(|cap| of_kind + 1 < cap);
            stuck.extend(fits.then_some(run.kind));
            fits
        };
        hung.into_iter().filter(may_retry).collect()
    }
}
