//! The call that sends a signal.

use serde::Serialize;

use crate::error::Error;
use crate::features::workflow::queries::{SendSignal, SignalAnswer};
use crate::job::id::JobId;
use crate::limits::MAX_RESULT;
use crate::queue::runner::Runner;
use crate::text;

use super::steps::check_name;

/// The result of [`signal`](crate::blocking::Queue::signal).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum SignalOutcome {
    /// The signal is stored. If the job waits for it, the job goes on now.
    Sent,
    /// The job has this signal already, or it has stopped waiting. The first one counts.
    NotNeeded,
    /// The job had ended before. Nothing was changed.
    AlreadyFinished,
    /// There is no such job.
    NotFound,
}

pub(crate) async fn signal(
    queue: &impl Runner,
    id: JobId,
    name: &str,
    value: &impl Serialize,
) -> Result<SignalOutcome, Error> {
    check_name(name)?;
    let value = text::to_json(&format!("the value of the signal {name:?}"), value, MAX_RESULT)?;
    Ok(match queue.run(SendSignal { job: id.get(), name: name.to_owned(), value }).await? {
        SignalAnswer::Stored => SignalOutcome::Sent,
        SignalAnswer::NotNeeded => SignalOutcome::NotNeeded,
        SignalAnswer::Finished => SignalOutcome::AlreadyFinished,
        SignalAnswer::NotThere => SignalOutcome::NotFound,
    })
}
