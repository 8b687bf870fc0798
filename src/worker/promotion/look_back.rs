//! How far back in time a search for due jobs or expired claims has to look.
//!
//! Usually it looks back to the previous search. That limit steps over index entries of deleted rows, which an old snapshot
//! keeps in the index (measured: 32 ms without the limit, 0.8 ms with it).

use std::time::{Duration, Instant};

use crate::job::lost_claim::UNBOUNDED;

/// Look this much further back, because other clocks and transactions may be a little behind.
const MARGIN: Duration = Duration::from_secs(10);

/// A search without a limit is slow if the server needs longer.
pub(crate) const SLOW: Duration = Duration::from_millis(50);

/// The time between two searches without a limit.
const UNBOUNDED_EVERY: Duration = Duration::from_secs(30);

/// If they are slow, that time is this multiple of theirs, but not more than `UNBOUNDED_AT_LEAST_EVERY`.
const SLOW_UNBOUNDED_EVERY: u32 = 200;

const UNBOUNDED_AT_LEAST_EVERY: Duration = Duration::from_secs(300);

#[derive(Debug, Default)]
pub(crate) struct LookBack {
    searched_at: Option<Instant>,
    /// When a search without a limit was made.
    unbounded_at: Option<Instant>,
    /// The next search has no limit.
    unbounded_next: bool,
    pub(crate) unbounded_takes: Duration,
}

impl LookBack {
    /// A search without a limit was made at this time, and took so long.
    #[expect(dead_code, reason = "it goes")]
    pub(crate) fn after_unbounded(at: Instant, took: Duration) -> Self {
        Self { searched_at: Some(at), unbounded_at: Some(at), unbounded_next: false, unbounded_takes: took }
    }

    /// The next search has no limit, because it may have to find something old.
    pub(crate) fn search_everything(&mut self) {
        self.unbounded_next = true;
    }

    /// The seconds since the last search, even if the next one has no limit.
    pub(crate) fn since_last(&self, now: Instant) -> f64 {
        let every = self.unbounded_takes.saturating_mul(SLOW_UNBOUNDED_EVERY);
        let every = every.clamp(UNBOUNDED_EVERY, UNBOUNDED_AT_LEAST_EVERY);
        match (self.searched_at, self.unbounded_at) {
            (Some(last), Some(unbounded)) if now.saturating_duration_since(unbounded) < every => {
                (now.saturating_duration_since(last) + MARGIN).as_secs_f64()
            }
            _ => UNBOUNDED,
        }
    }

    /// Starts the next search, and returns how many seconds it looks back.
    pub(crate) fn start(&mut self, now: Instant) -> f64 {
        let look_back = if std::mem::take(&mut self.unbounded_next) { UNBOUNDED } else { self.since_last(now) };
        self.searched(now, look_back);
        look_back
    }

    /// A search at this time has found all there is.
    pub(crate) fn searched(&mut self, at: Instant, look_back: f64) {
        self.searched_at = Some(at);
        if look_back >= UNBOUNDED {
            self.unbounded_at = Some(at);
        }
    }
}
