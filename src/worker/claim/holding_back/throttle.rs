//! Pauses claims while the worker can't start the jobs that it claims.
//!
//! The system may refuse a new thread, or the application's spawner may drop a future because its
//! executor has shut down. Such a job is released, and is ready again at once. Without a pause, the
//! worker would claim and release the same jobs in a tight loop.
//!
//! So claims pause with exponential backoff: for 0.2, 0.4, 0.8 s and so on, up to 5 s. The end of
//! any run that did start resets the backoff. A spawner that drops the runs of 6 claims in a row
//! ends the worker with an error.

use std::time::Duration;

use crate::error::{Error, ErrorKind};
use crate::worker::context::WorkerContext;
use crate::worker::notice::{Directive, Stop};
use crate::worker::timer::Timer;

const FIRST_PAUSE: Duration = Duration::from_millis(200);
const MAX_PAUSE: Duration = Duration::from_secs(5);

/// The pauses between so many claims give the spawner about six seconds to recover.
const MAX_DISCARDED: u32 = 6;

#[derive(Default)]
pub(in crate::worker::claim) struct Throttle {
    /// Claims in a row whose runs have not started.
    wasted: u32,
    pause: Timer,
}

impl Throttle {
    pub(in crate::worker::claim) fn timer(&self) -> Timer {
        self.pause
    }

    pub(in crate::worker::claim) fn handler_stopped(&mut self, cx: &WorkerContext, how: Stop) {
        if !matches!(how, Stop::NotStarted | Stop::Discarded) {
            self.wasted = 0;
            return;
        }
        // No claim is sent during a pause, so the runs of one claim count once.
        if !self.pause.is_running(cx.now) {
            let pause = FIRST_PAUSE.saturating_mul(2_u32.saturating_pow(self.wasted));
            self.pause.set(cx.after(pause.min(MAX_PAUSE)));
            self.wasted = self.wasted.saturating_add(1);
        }
        // A lack of threads may pass, but an executor that has shut down does not come back.
        if how == Stop::Discarded && self.wasted >= MAX_DISCARDED {
            let what = "the spawner threw away several runs in a row without running them; \
                        check that its executor is running where `run` is polled";
            cx.out.direct(Directive::Fail(Error::new(ErrorKind::Spawner, what)));
        }
    }
}
