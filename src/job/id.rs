//! The ID of a job, and the number of one run of it.

use std::error::Error as StdError;
use std::fmt;
use std::num::ParseIntError;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use tokio_postgres::types::private::BytesMut;
use tokio_postgres::types::{FromSql, IsNull, ToSql, Type, accepts, to_sql_checked};

/// The ID of a job. The database gives it when the job is enqueued.
///
/// Later jobs have higher IDs. There may be gaps.
///
/// Your own tables can refer to a job: the ID is a `bigint` in SQL, and a plain number in JSON.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct JobId(pub(crate) i64);

impl JobId {
    /// The ID as a number, as in the column `id`.
    #[must_use]
    pub fn get(self) -> i64 {
        self.0
    }
}

impl From<i64> for JobId {
    /// The job with this ID. The conversion does not check that it exists.
    fn from(id: i64) -> Self {
        Self(id)
    }
}

impl From<JobId> for i64 {
    fn from(id: JobId) -> Self {
        id.get()
    }
}

impl fmt::Display for JobId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl FromStr for JobId {
    type Err = ParseIntError;

    fn from_str(text: &str) -> Result<Self, ParseIntError> {
        text.parse().map(Self)
    }
}

impl ToSql for JobId {
    fn to_sql(&self, column: &Type, out: &mut BytesMut) -> Result<IsNull, Box<dyn StdError + Sync + Send>> {
        self.0.to_sql(column, out)
    }

    accepts!(INT8);
    to_sql_checked!();
}

impl<'a> FromSql<'a> for JobId {
    fn from_sql(column: &Type, bytes: &'a [u8]) -> Result<Self, Box<dyn StdError + Sync + Send>> {
        i64::from_sql(column, bytes).map(Self)
    }

    accepts!(INT8);
}

/// One run of one job. Together with the worker's name, it guards each write to the row of a claimed job.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) struct RunId {
    pub(crate) job: i64,
    /// The column `run_count` after the claim. The first run has 1.
    pub(crate) run: i32,
}

impl RunId {
    pub(crate) fn job_id(self) -> JobId {
        JobId(self.job)
    }

    /// The number that users see.
    pub(crate) fn run_count(self) -> u32 {
        // The column may be negative if a person changed it.
        self.run.max(0).unsigned_abs()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_job_id_is_a_plain_number_in_json() {
        assert_eq!(serde_json::to_string(&JobId(7)).unwrap(), "7");
        assert_eq!(serde_json::from_str::<JobId>("7").unwrap(), JobId(7));
    }

    #[test]
    fn a_job_id_is_parsed_from_its_text() {
        assert_eq!("7".parse(), Ok(JobId(7)));
        assert!("seven".parse::<JobId>().is_err());
    }

    #[test]
    fn a_job_id_fits_columns_of_the_type_bigint_only() {
        assert!(<JobId as ToSql>::accepts(&Type::INT8) && <JobId as FromSql<'_>>::accepts(&Type::INT8));
        assert!(!<JobId as ToSql>::accepts(&Type::INT4) && !<JobId as FromSql<'_>>::accepts(&Type::INT4));
    }

    #[test]
    fn a_run_count_that_was_written_below_zero_is_shown_as_none() {
        assert_eq!(RunId { job: 1, run: 2 }.run_count(), 2);
        assert_eq!(RunId { job: 1, run: -2 }.run_count(), 0);
    }
}
