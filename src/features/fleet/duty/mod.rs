//! Keeps a worker in the table of live workers, from its start to the end of its last run.

pub(crate) mod departure;
pub(crate) mod presence;

use crate::worker::prelude::*;

/// The limits of a worker have to hold until the last run of its shutdown has ended.
fn is_finished(cx: &WorkerContext) -> bool {
    !cx.is_running() && cx.runs.is_empty()
}
