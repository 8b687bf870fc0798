//! Finds a job that was given by name, and lacks the dedup key of its task.

use crate::sql::prelude::*;

/// Has the kinds of jobs without a dedup key, and finds one that needs a key.
#[derive(Clone, Debug)]
pub(crate) struct FindMissingKey(pub(crate) Vec<String>);

impl Operation for FindMissingKey {
    type Output = Option<String>;
    const TEXT: Text = sql!("missing_key");
    const DOING: &'static str = "enqueueing";

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.0)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        rows.first().map(|row| get(row, "kind")).transpose()
    }
}
