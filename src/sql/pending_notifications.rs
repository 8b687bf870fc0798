//! Changes that workers have to hear of.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;
use std::time::Duration;

use crate::sql::notification::{self, Claimant, FEW_JOBS};
use crate::sql::notify::Notify;
use crate::time::seconds;

/// Committed changes that workers have not been notified of.
#[derive(Debug, Default)]
pub(crate) struct PendingNotifications {
    /// Kinds with new jobs that are ready.
    ready: BTreeSet<String>,
    /// The IDs of all those jobs, or none. Workers take each ID for a job of each kind, so there are none for several kinds.
    ids: Vec<i64>,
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

    /// Adds a job that workers can claim by its ID, if only a few of one kind are ready.
    pub(crate) fn add_with_id(&mut self, kind: &str, job: i64, due_in: f64) {
        let joins = (1..FEW_JOBS).contains(&self.ids.len()) && self.ready.contains(kind);
        if due_in <= 0.0 && (joins || self.ready.is_empty()) {
            self.ready.insert(kind.to_owned());
            self.ids.push(job);
        } else {
            self.add_job(kind, due_in);
        }
    }

    pub(crate) fn add_job(&mut self, kind: &str, due_in: f64) {
        if due_in <= 0.0 {
            self.ids.clear();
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
        let mut notify = Notify::new(channel, &kinds, due_in, &cancelled);
        if !self.ids.is_empty() {
            notify.payload = notification::with_jobs(&notify.payload, Claimant::ByRank, &take(&mut self.ids));
        }
        notify
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_notification_names_all_its_ready_jobs_or_none() {
        let around = |other: fn(&mut PendingNotifications)| {
            let mut notifications = PendingNotifications::default();
            notifications.add_with_id("a", 1, 0.0);
            other(&mut notifications);
            notifications.add_with_id("a", 3, 0.0);
            notifications.take_notification("channel").payload
        };
        assert_eq!(around(|notifications| notifications.add_with_id("a", 2, 0.0)), "v1;a;0;job=1,2,3");
        assert_eq!(around(|notifications| notifications.add_with_id("b", 2, 5.0)), "v1;a;0;job=1,3");
        assert_eq!(around(|notifications| notifications.add_with_id("b", 2, 0.0)), "v1;a,b;0");
        assert_eq!(around(|notifications| notifications.add_job("a", 0.0)), "v1;a;0");
    }
}
