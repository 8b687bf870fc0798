//! Changes that workers have to hear of.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;
use std::time::Duration;

use crate::sql::notification::{self, FEW_JOBS};
use crate::sql::notify::Notify;
use crate::time::seconds;

/// Committed changes that workers have not been notified of.
#[derive(Debug, Default)]
pub(crate) struct PendingNotifications {
    /// Kinds with new jobs that are ready.
    ready: BTreeSet<String>,
    /// How many those are, or more than a few if that is unknown.
    ready_jobs: usize,
    /// Kinds with new jobs that are scheduled, and the seconds until the first of them is due.
    due: BTreeMap<String, f64>,
    /// Running jobs that a caller has asked to end.
    pub(crate) cancelled: BTreeSet<i64>,
    /// Jobs that have paused for something which has happened. They are woken before workers are notified.
    pub(crate) may_go_on: BTreeSet<i64>,
    /// Some of those could not be woken, so the workers have to do it.
    pub(crate) has_left_wakes: bool,
}

impl PendingNotifications {
    pub(crate) fn is_empty(&self) -> bool {
        self.ready.is_empty()
            && self.due.is_empty()
            && self.cancelled.is_empty()
            && self.may_go_on.is_empty()
            && !self.has_left_wakes
    }

    /// Adds any number of jobs, which may be work for all workers.
    pub(crate) fn add_job(&mut self, kind: &str, due_in: f64) {
        self.add_one_job(kind, due_in);
        if due_in <= 0.0 {
            self.ready_jobs = usize::MAX;
        }
    }

    pub(crate) fn add_one_job(&mut self, kind: &str, due_in: f64) {
        if due_in <= 0.0 {
            self.ready_jobs = self.ready_jobs.saturating_add(1);
            if !self.ready.contains(kind) {
                self.ready.insert(kind.to_owned());
            }
        } else if let Some(soonest) = self.due.get_mut(kind) {
            *soonest = soonest.min(due_in);
        } else {
            self.due.insert(kind.to_owned(), due_in);
        }
    }

    /// Takes what fits into one notification. That has one due time, so ready and scheduled jobs don't share it.
    pub(crate) fn take_notification(&mut self, channel: &str) -> Notify {
        if take(&mut self.has_left_wakes) {
            return Notify { payload: notification::encode_wakes(), ..Notify::new(channel, &[], Duration::ZERO, &[]) };
        }
        let (kinds, due_in) = if self.ready.is_empty() {
            let soonest = self.due.values().copied().fold(f64::INFINITY, f64::min);
            (take(&mut self.due).into_keys().collect(), seconds(soonest))
        } else {
            (take(&mut self.ready), Duration::ZERO)
        };
        let kinds: Vec<&str> = kinds.iter().map(String::as_str).collect();
        let cancelled: Vec<i64> = take(&mut self.cancelled).into_iter().collect();
        let has_lot = (1..=FEW_JOBS).contains(&take(&mut self.ready_jobs));
        Notify { has_lot, ..Notify::new(channel, &kinds, due_in, &cancelled) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_few_ready_jobs_get_a_lot() {
        let has_lot = |others: fn(&mut PendingNotifications)| {
            let mut notifications = PendingNotifications::default();
            notifications.add_one_job("a", 0.0);
            others(&mut notifications);
            notifications.take_notification("channel").has_lot
        };
        assert!(has_lot(|notifications| notifications.add_one_job("b", 0.0)));
        assert!(has_lot(|notifications| notifications.add_job("b", 5.0)));
        assert!(!has_lot(|notifications| notifications.add_job("a", 0.0)));
        assert!(!has_lot(|notifications| (0..FEW_JOBS).for_each(|_| notifications.add_one_job("a", 0.0))));
    }
}
