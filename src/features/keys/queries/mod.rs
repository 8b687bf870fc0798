//! Finding the job of a once key.

use crate::job::id::JobId;
use crate::sql::prelude::*;

#[derive(Clone, Debug)]
pub(crate) struct JobOfKey {
    pub(crate) kinds: Vec<String>,
    pub(crate) key: String,
}

impl Operation for JobOfKey {
    type Output = Option<JobId>;
    const TEXT: Text = sql!("job_of_key");
    const DOING: &'static str = "looking up a once key";

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.kinds), param(&*self.key)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        rows.first().map(|row| get(row, "id")).transpose()
    }
}
