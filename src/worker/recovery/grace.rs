//! Delays recovery after an outage.
//!
//! During an outage no worker can renew its leases. When it is over, all leases may have expired although all workers are
//! alive. So this worker waits before it takes their jobs, until they had time to renew.
//!
//! An outage adds a multiple of its length to what is left of the delay, up to the whole delay.
//! So a long outage is followed by the whole delay. But a connection that is lost for a moment,
//! again and again, doesn't stop this worker from recovering jobs.

use std::time::{Duration, Instant};

use crate::worker::health::SILENCE;
use crate::worker::prelude::*;

/// The shortest delay after the work connection came up.
const DELAY: Duration = Duration::from_secs(10);

/// The longest delay, which also follows when the server's clock was set ahead. Each worker hears that clock after [`SILENCE`] at the latest, notices
/// the jump and renews its leases. One that has missed a renewal in an outage tries again within seconds, however long its lease is.
pub(crate) const LONGEST: Duration = SILENCE.saturating_add(DELAY);

/// An outage adds this many times its length to the delay. A worker doubles its wait between two
/// attempts to connect. So it may miss the time between two outages, and then wait as long as both
/// of them and that time together.
const OUTAGE_FACTOR: u32 = 3;

#[derive(Default)]
pub(super) struct Grace {
    end: Timer,
    /// When the current outage began.
    outage_since: Option<Instant>,
}

impl Grace {
    pub(super) fn timer(&self) -> Timer {
        self.end
    }

    pub(super) fn holds(&self, cx: &WorkerContext) -> bool {
        self.end.is_running(cx.now)
    }

    pub(super) fn extend(&mut self, cx: &WorkerContext, outage: Outage) {
        match outage {
            Outage::Began => _ = self.outage_since.get_or_insert(cx.now),
            Outage::Ended => {
                let since = self.outage_since.take().unwrap_or(cx.now);
                self.add(cx, since);
            }
            Outage::Suspected(since) if self.outage_since.is_none() => self.add(cx, since),
            Outage::Suspected(_) => {}
            Outage::ClockJumped => {
                self.outage_since = self.outage_since.and(Some(cx.now));
                self.end.set(cx.after(whole(cx, LONGEST)));
            }
        }
    }

    /// Adds an outage that ends now.
    fn add(&mut self, cx: &WorkerContext, since: Instant) {
        let (left, whole) = (self.end.after(since).map(|end| end - since), whole(cx, DELAY));
        let added = cx.since(since).saturating_mul(OUTAGE_FACTOR);
        self.end.set(cx.after(left.map_or(whole, |left| left.saturating_add(added).min(whole).max(left))));
    }
}

fn whole(cx: &WorkerContext, least: Duration) -> Duration {
    // A worker that drains is the only one.
    if cx.rules.config.drain.is_some() { Duration::ZERO } else { cx.rules.renewal_interval().clamp(least, LONGEST) }
}
