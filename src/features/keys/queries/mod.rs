//! Finding the job of a once key, and using up a token.

use crate::job::id::JobId;
use crate::sql::prelude::*;

#[derive(Clone, Debug)]
pub(crate) struct JobOfKey {
    pub(crate) kinds: Vec<String>,
    pub(crate) key: String,
    /// Also the earlier jobs with the key that have not completed, and those with such a dedup key.
    pub(crate) for_cancel: bool,
}

impl Operation for JobOfKey {
    type Output = Vec<JobId>;
    const TEXT: Text = sql!("job_of_key");
    const DOING: &'static str = "looking up a once key";

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.kinds), param(&*self.key), param(self.for_cancel)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| get(row, "id"))
    }
}
