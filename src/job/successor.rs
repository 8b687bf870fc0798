//! What a handler leaves to the settlement when its job hands over.

use crate::text::Json;

/// The task with which a job continues as a new one.
#[derive(Clone, Debug)]
pub(crate) struct Successor {
    pub(crate) kind: &'static str,
    pub(crate) payload: Json,
    /// The lane of the task, if the job has none.
    pub(crate) lane: Option<String>,
}
