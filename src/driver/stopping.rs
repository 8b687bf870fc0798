//! Stops a worker at a future, or when the future of `run` is dropped.
//!
//! A drop is how most programs stop: `main` returns, and the process ends right after it. The
//! worker's thread would be too late to release anything. So the drop blocks until it has done so,
//! which usually takes one round trip.
#![cfg_attr(not(feature = "async"), allow(dead_code, reason = "only a future can be dropped"))]

use std::cell::Cell;
use std::future::pending;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, RecvTimeoutError};
use futures_lite::future::or;
use log::Level;

use crate::handler::cancellation::CancellationToken;
use crate::panic_boundary::log_safely;
use crate::time::later;
use crate::worker::remaining::{Cause, Remaining, RemainingJob};

use super::thread::now;

/// How long the executor has to drop the aborted runs itself. It gets the first chance, because a
/// handler's values may need its context when they are dropped.
const EXECUTOR_WITHIN: Duration = Duration::from_millis(50);

/// How long the rollback of a dropped handler may take, if it can be sent at all during this wait.
const ROLLBACK_WITHIN: Duration = Duration::from_millis(250);

/// The longest wait. It blocks a thread of the executor, or delays the end of the process.
const RELEASED_WITHIN: Duration = Duration::from_secs(2);

/// The longest wait right after one that was in vain. A runtime that ends drops its workers one
/// after another, so ten of them would otherwise wait 20 seconds for a silent server.
const NEXT_RELEASED_WITHIN: Duration = Duration::from_millis(100);

thread_local! {
    /// When this thread has last given up waiting for a worker.
    static GAVE_UP_AT: Cell<Option<Instant>> = const { Cell::new(None) };
}

/// Runs a worker with a token that is cancelled when `stop` is ready or has panicked.
pub(crate) async fn run_until<R: Future>(stop: impl Future, run: impl FnOnce(CancellationToken) -> R) -> R::Output {
    let shutdown = CancelOnDrop(CancellationToken::new());
    let running = run(shutdown.0.clone());
    let stopping = async move {
        stop.await;
        drop(shutdown);
        pending().await
    };
    or(stopping, running).await
}

struct CancelOnDrop(CancellationToken);

impl Drop for CancelOnDrop {
    fn drop(&mut self) {
        self.0.cancel();
    }
}

/// What an abandoned worker still has claimed. Its thread closes this when waiting helps no more.
pub(crate) struct Releases(pub(crate) Receiver<Remaining>);

impl Releases {
    /// Call it after the worker's thread has been told of the drop. It returns at once if that
    /// thread has ended.
    pub(crate) fn wait(&self, drop_spawned_runs: impl FnOnce()) {
        let start = now();
        let has_just_given_up = GAVE_UP_AT.get().is_some_and(|at| start < later(at, RELEASED_WITHIN));
        let longest = if has_just_given_up { NEXT_RELEASED_WITHIN } else { RELEASED_WITHIN };
        let mut remaining = Remaining::default();
        let mut is_over = self.is_closed_by(later(start, EXECUTOR_WITHIN), &mut remaining);
        if !is_over {
            // The executor may need the very thread that waits here, or may have stopped polling.
            drop_spawned_runs();
            is_over = self.is_closed_by(later(start, ROLLBACK_WITHIN.min(longest)), &mut remaining);
        }
        if !is_over && !remaining.has_only_locks() {
            is_over = self.is_closed_by(later(start, longest), &mut remaining);
            if !is_over {
                GAVE_UP_AT.set(Some(now()));
            }
        }
        remaining.jobs.iter().for_each(warn);
        if !is_over && remaining.has_only_locks() {
            self.wait_at_end_of_thread();
        }
    }

    /// A dropped handler's transaction may have completed or locked its job. Its client needs the
    /// executor for the rollback, and this wait blocks an executor with one thread. When the thread
    /// ends, the executor has either run again or has closed the connection.
    fn wait_at_end_of_thread(&self) {
        thread_local! {
            static AT_END: Cell<Option<LastWait>> = const { Cell::new(None) };
        }
        let this = Self(self.0.clone());
        _ = AT_END.try_with(|at_end| {
            let mut wait = at_end.take().unwrap_or_default();
            wait.0.retain(|releases| !releases.is_closed_by(now(), &mut Remaining::default()));
            wait.0.push(this);
            at_end.set(Some(wait));
        });
    }

    /// Keeps the latest report in `remaining`.
    fn is_closed_by(&self, deadline: Instant, remaining: &mut Remaining) -> bool {
        loop {
            match self.0.recv_deadline(deadline) {
                Ok(report) => *remaining = report,
                Err(error) => return error == RecvTimeoutError::Disconnected,
            }
        }
    }
}

/// It logs nothing, because a logger's values of this thread may be gone by then.
#[derive(Default)]
struct LastWait(Vec<Releases>);

impl Drop for LastWait {
    fn drop(&mut self) {
        let deadline = later(now(), RELEASED_WITHIN);
        for releases in &self.0 {
            releases.is_closed_by(deadline, &mut Remaining::default());
        }
    }
}

fn warn(job: &RemainingJob) {
    let RemainingJob { id, kind, cause } = job;
    let cause = match cause {
        Cause::ThreadRuns => "its handler runs on a thread, for which only `run_until` or a token would wait",
        Cause::FutureRuns => "its handler has not stopped, or has a `Hold`",
        Cause::RowLocked => "a transaction has locked it, and it is released when that has ended",
        Cause::NotStored => "the server has not taken its release or result",
    };
    log_safely(
        Level::Warn,
        format_args!(
            "job {id} ({kind}): the worker's future was dropped, but the job is still claimed: {cause}; if the \
             process ends before that, the job waits until its lease expires"
        ),
    );
}
