//! The rules for a job that has failed.

use std::time::Duration;

use crate::job::backoff::{Backoff, DEFAULT_JITTER};
use crate::job::follow_up::FollowUp;

pub(crate) const DEFAULT_BACKSTOP: Option<u32> = Some(20);

/// It belongs to a kind. Workers store it, so that it also holds for those who don't have the kind's code.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Policy {
    /// `None` means that a job is never dead for its failures.
    pub(crate) attempts: Option<u32>,
    /// A run that stores a new step or pauses resets the failures.
    pub(crate) in_a_row: bool,
    pub(crate) backoff: Backoff,
    pub(crate) jitter: f64,
    pub(crate) follow_up: Option<FollowUp>,
    /// It ends as replaced if a later job has its dedup key.
    pub(crate) replaces: bool,
    /// It replaces, and each of its tasks has a dedup key.
    pub(crate) needs_key: bool,
    /// Each of its tasks has a unique key.
    pub(crate) is_unique: bool,
    /// No run begins so long after a job was due.
    pub(crate) expires: Option<Duration>,
}

impl Default for Policy {
    fn default() -> Self {
        Self {
            attempts: DEFAULT_BACKSTOP,
            in_a_row: false,
            backoff: Backoff::default(),
            jitter: DEFAULT_JITTER,
            follow_up: None,
            replaces: false,
            needs_key: false,
            is_unique: false,
            expires: None,
        }
    }
}

impl Policy {
    /// True if one more failure makes the job dead.
    pub(crate) fn is_last_attempt(&self, failures_before: i32) -> bool {
        self.attempts.is_some_and(|most| with_one_more(failures_before) >= most)
    }

    /// True if there are retries, and none of them waits. The shortest outage then uses them up.
    pub(crate) fn never_waits(&self) -> bool {
        let retries = self.attempts.map_or(0, |most| most.saturating_sub(1));
        retries > 0 && self.backoff.all_delays().take(retries as usize).all(|delay| delay.is_zero())
    }

    /// The backoff after one more failure. Jobs with the same `seed` get the same jitter.
    pub(crate) fn delay(&self, failures_before: i32, seed: i64) -> Duration {
        self.backoff.delay(with_one_more(failures_before), self.jitter, seed)
    }

    /// As [`delay`](Self::delay), but never zero, because the job would most likely crash again.
    pub(crate) fn delay_after_crash(&self, failures_before: i32, seed: i64) -> Duration {
        self.delay(failures_before, seed).max(self.backoff.base())
    }
}

/// A count that was written by hand may be negative.
fn with_one_more(failures: i32) -> u32 {
    failures.max(0).unsigned_abs().saturating_add(1)
}
