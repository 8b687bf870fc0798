//! Stores the limits that the code of a worker has, and renews them while it runs.
//!
//! Two versions of an application run side by side during a deployment, and neither knows which is the newer one. So a worker holds
//! its limits, like a lease. No worker removes held limits, and only one that starts replaces them. When one version has ended, its
//! hold expires, and the next renewal stores the limits of the other.

use std::time::{Duration, Instant};

use super::queries::DeclareLimits;
use crate::worker::prelude::*;

const RENEW_EVERY: Duration = Duration::from_secs(30);

/// Long enough for a renewal that fails, and for a slow one after it.
const HOLD: Duration = Duration::from_secs(90);

pub(crate) struct Declaration {
    state: State,
    interval: Timer,
}

#[derive(PartialEq, Eq)]
enum State {
    /// The code has no limits, and claims meet none.
    Nothing,
    /// The code has no limits, but claims meet some. The worker removes those of earlier code.
    Removing,
    /// Kinds with limits are not claimed until these are stored.
    Starting,
    Holding,
}

impl Duty for Declaration {
    const LINK: Link = Link::Work;

    fn next(&mut self, cx: &Context, _: Link) -> Option<Call<Self>> {
        // The limits have to hold until the last run of a graceful shutdown has ended.
        let is_needed = self.state == State::Holding || self.state != State::Nothing && cx.is_running();
        if !is_needed || self.interval.is_running(cx.now) {
            return None;
        }
        let kinds =
            cx.rules.kinds.iter().flat_map(|kind| kind.names().map(|name| (name, kind.limits.clone()))).collect();
        Some(Call::new(DeclareLimits { kinds, hold: HOLD, starting: self.state == State::Starting }, Self::declared))
    }

    fn deadline(&self, cx: &Context) -> Option<Instant> {
        cx.soonest([self.interval])
    }

    fn on_notice(&mut self, _: &Context, notice: &Notice) {
        if let (State::Nothing | State::Removing, Notice::Limited(limited)) = (&self.state, notice) {
            self.state = if *limited { State::Removing } else { State::Nothing };
        }
    }
}

impl Declaration {
    pub(crate) fn new(cx: &Context) -> Self {
        Self { state: if cx.rules.has_limits() { State::Starting } else { State::Nothing }, interval: Timer::default() }
    }

    fn declared(&mut self, cx: &Context, sent: &DeclareLimits, reply: Replied<'_, DeclareLimits>) -> Handled {
        reply?;
        self.interval.set(cx.after(RENEW_EVERY));
        if sent.starting {
            self.state = State::Holding;
            cx.out.notice(Notice::LimitsDeclared);
        }
        Ok(())
    }
}
