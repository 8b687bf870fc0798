//! Gives the jobs back when the future of `run` is dropped.
//!
//! That is how most programs stop: `main` returns, and the process ends right after the drop. The
//! worker's thread would be too late to release anything. So the drop blocks until it has done so,
//! which usually takes one round trip.

use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, RecvTimeoutError};
use log::Level;

use crate::driver::thread::now;
use crate::panic_boundary::log_safely;
use crate::time::later;
use crate::worker::remaining::{Cause, Remaining, RemainingJob};

use super::spawn::SpawnedRuns;

/// How long the executor has to drop the aborted runs itself. It gets the first chance, because a
/// handler's values may need its context when they are dropped.
const EXECUTOR_WITHIN: Duration = Duration::from_millis(50);

/// The longest wait. It blocks a thread of the executor, or delays the end of the process.
const RELEASED_WITHIN: Duration = Duration::from_secs(2);

/// Call it after the worker's thread has been told of the drop. It returns at once if that thread
/// has ended.
pub(super) fn wait_for_release(reports: &Receiver<Remaining>, spawned: &mut SpawnedRuns) {
    let start = now();
    let mut remaining = Remaining::default();
    if !is_over_by(later(start, EXECUTOR_WITHIN), reports, &mut remaining) {
        // The executor may need the very thread that waits here, or may have stopped polling.
        spawned.drop_all();
        is_over_by(later(start, RELEASED_WITHIN), reports, &mut remaining);
    }
    remaining.jobs.iter().for_each(warn);
}

/// Keeps the latest report in `remaining`.
fn is_over_by(deadline: Instant, reports: &Receiver<Remaining>, remaining: &mut Remaining) -> bool {
    loop {
        match reports.recv_deadline(deadline) {
            Ok(report) => *remaining = report,
            Err(error) => return error == RecvTimeoutError::Disconnected,
        }
    }
}

fn warn(job: &RemainingJob) {
    let RemainingJob { id, kind, cause } = job;
    let cause = match cause {
        Cause::ThreadRuns => "its handler runs on a thread, for which only `run_until` or a token would wait",
        Cause::FutureRuns => "its handler has not stopped, or has a `Hold`",
        Cause::NotStored => "the server has not taken its release or result",
    };
    log_safely(
        Level::Warn,
        format_args!(
            "job {id} ({kind}): the worker's future was dropped, but the job is still claimed: {cause}; if the \
             process ends now, the job waits until its lease expires"
        ),
    );
}
