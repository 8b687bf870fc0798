//! Pauses claims while runs are thrown away before they start, because more jobs would not help.

use std::time::Duration;

use crate::error::{Error, ErrorKind};
use crate::worker::context::WorkerContext;
use crate::worker::notice::{Directive, Stop};
use crate::worker::timer::Timer;

/// The pause doubles each time.
const FIRST_PAUSE: Duration = Duration::from_millis(200);
const MAX_PAUSE: Duration = Duration::from_secs(5);

/// After this many claims in a row whose runs the spawner threw away, the worker ends with an error. The pauses between
/// them give the spawner about six seconds to recover.
const MAX_DISCARDED: u32 = 6;

#[derive(Default)]
pub(super) struct Throttle {
    /// Claims in a row whose runs were thrown away.
    wasted: u32,
    pause: Timer,
}

impl Throttle {
    pub(super) fn timer(&self) -> Timer {
        self.pause
    }

    pub(super) fn handler_stopped(&mut self, cx: &WorkerContext, how: Stop) {
        if !matches!(how, Stop::NotStarted | Stop::Discarded) {
            self.wasted = 0;
        } else if !self.pause.is_running(cx.now) {
            // Runs of the same claim count once.
            self.pause.set(cx.after(FIRST_PAUSE.saturating_mul(1 << self.wasted.min(5)).min(MAX_PAUSE)));
            self.wasted = self.wasted.saturating_add(1);
        }
        if how == Stop::Discarded && self.wasted >= MAX_DISCARDED {
            let what = "the spawner threw away several runs in a row without running them; \
                        check that its executor is running where `run` is polled";
            cx.out.direct(Directive::Fail(Error::new(ErrorKind::Spawner, what)));
        }
    }
}
