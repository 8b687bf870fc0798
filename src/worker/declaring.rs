//! Stores the limits that the code of a worker has, and renews them while it runs.
//!
//! Two versions of an application run side by side during a deployment, and neither knows which is the newer one. So a worker holds
//! its limits, like a lease. No worker removes held limits, and only one that starts replaces them. When one version has ended, its
//! hold expires, and the next renewal stores the limits of the other.

use std::time::{Duration, Instant};

use crate::features::lanes::queries::DeclareLimits;
use crate::sql::statement::Statement;
use crate::time::later;
use crate::worker::kinds::KindRule;

use super::in_flight::Sent;
use super::timers::Timer;
use super::{Engine, Rules};

const RENEW_EVERY: Duration = Duration::from_secs(30);

/// Long enough for a renewal that fails, and for a slow one after it.
const HOLD: Duration = Duration::from_secs(90);

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Declaration {
    /// The code has no limits. The worker removes those of earlier code, if its claims meet some.
    Empty,
    /// No job is claimed until they are stored.
    Unstored,
    Stored,
}

impl Declaration {
    pub(super) fn new(rules: &Rules) -> Self {
        if rules.has_limits() { Self::Unstored } else { Self::Empty }
    }

    pub(super) fn stored(&mut self) {
        if *self == Self::Unstored {
            *self = Self::Stored;
        }
    }
}

impl Rules {
    pub(super) fn has_limits(&self) -> bool {
        self.kinds.iter().any(|kind| !kind.limits.is_none())
    }
}

impl Engine {
    pub(super) fn declare_limits(&mut self, now: Instant) -> Option<(Statement, Sent)> {
        let starting = self.declaration == Declaration::Unstored;
        let renews = self.declaration == Declaration::Stored || self.claiming.lanes.are_limited();
        let is_due = starting || renews && !self.timers.is_running(Timer::DeclareLimits, now);
        if !is_due || !self.is_running() {
            return None;
        }
        self.timers.set(Timer::DeclareLimits, later(now, RENEW_EVERY));
        let limits = |kind: &KindRule| kind.names().map(|name| (name, kind.limits.clone())).collect::<Vec<_>>();
        let kinds = self.rules.kinds.iter().flat_map(limits).collect();
        Some((DeclareLimits { kinds, hold: HOLD, starting }.into(), Sent::DeclareLimits))
    }
}
