//! The call that sends a signal.

use serde::Serialize;

use crate::error::Error;
use crate::features::workflow::queries::{SendSignal, SignalOutcome};
use crate::job::id::JobId;
use crate::limits::MAX_RESULT;
use crate::queue::runner::Runner;
use crate::text;

use super::steps::check_name;

pub(crate) async fn signal(
    queue: &impl Runner,
    id: JobId,
    name: &str,
    value: &impl Serialize,
) -> Result<SignalOutcome, Error> {
    check_name(name)?;
    let value = text::to_json(&format!("the value of the signal {name:?}"), value, MAX_RESULT)?;
    queue.run(SendSignal { job: id.get(), name: name.to_owned(), value }).await
}
