//! Looking at jobs: one by its id, and those that fit a filter.

use std::sync::Arc;

use log::Level;

use crate::connection::batch_size::PORTION;
use crate::job::error_pattern::like;
use crate::job::filter::JobFilter;
use crate::job::id::JobId;
use crate::job::info::{JobInfo, JobStatus};
use crate::panic_boundary::log_safely;
use crate::sql::job_rows::job_info;
use crate::sql::prelude::*;

#[derive(Clone, Debug)]
pub(crate) struct ReadJob(pub(crate) i64);

impl Operation for ReadJob {
    type Output = Option<JobInfo>;
    const TEXT: Text = sql!("job");
    const DOING: &'static str = "reading a job";

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(self.0)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        rows.first().map(job_info).transpose()
    }
}

/// The last jobs of the chains of these jobs, in the same order. They may be gone.
#[derive(Clone, Debug)]
pub(crate) struct CurrentJobs(pub(crate) Vec<i64>);

impl Operation for CurrentJobs {
    type Output = Vec<JobId>;
    const TEXT: Text = sql!("current_jobs");
    const DOING: &'static str = "looking up the current job of a chain";

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.0)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| get(row, "id"))
    }
}

/// The newest jobs below an id.
#[derive(Clone, Debug)]
pub(crate) struct Find {
    pub(crate) filter: Arc<JobFilter>,
    pub(crate) statuses: Vec<JobStatus>,
    pub(crate) from: i64,
    pub(crate) below: i64,
    /// It also reads the current jobs of these chains.
    pub(crate) chains: Vec<i64>,
    /// How many rows of each table to read.
    pub(crate) look: i32,
    /// How many rows to return.
    pub(crate) most: i32,
    pub(crate) content: bool,
}

/// One part of a list of jobs.
#[derive(Debug, Default)]
pub(crate) struct FoundJobs {
    /// Highest id first.
    pub(crate) jobs: Vec<JobInfo>,
    /// Jobs among them whose rows make no sense.
    pub(crate) unreadable: Vec<i64>,
    /// The lowest id of all that fit, readable or not.
    pub(crate) lowest: Option<i64>,
    /// Jobs below this id were not read, or did not fit into the answer. `None` means that there are none.
    pub(crate) lower_bound: Option<i64>,
}

impl Operation for Find {
    type Output = FoundJobs;
    const TEXT: Text = sql!("find");
    const DOING: &'static str = "listing jobs";

    fn params(&self) -> Vec<Param<'_>> {
        let filter = &self.filter;
        let ((created_from, created_until), (finished_from, finished_until)) =
            (filter.created.seconds(), filter.finished.seconds());
        vec![
            codes(&self.statuses),
            param(self.below),
            param(&filter.kind),
            param(&filter.dedup_key),
            param(created_from),
            param(created_until),
            param(finished_from),
            param(finished_until),
            param(self.look),
            param(self.most),
            param(self.content),
            param(i64::from(PORTION)),
            param(&filter.lane),
            param(&filter.note),
            param(filter.parent.map(JobId::get)),
            column(&Vec::from_iter(&filter.states), |state| state.as_str()),
            param(filter.error.as_deref().map(like)),
            param(filter.needs_a_run()),
            param(filter.with_preview),
            param(filter.unchanged_since_in_seconds()),
            param(&filter.key),
            param(self.from),
            param(&self.chains),
            param(filter.may_go_on),
            param(filter.is_abandoned),
            param(filter.may_have_run),
            param(filter.rounds_of),
        ]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        FoundJobs::read(rows, |job| job.map_or(self.filter.error.is_none(), |job| self.filter.fits_error(job)))
    }
}

impl FoundJobs {
    /// Reads the rows of `src/sql/parts/listed.sql`. `fits` gets `None` for a row that makes no sense.
    pub(crate) fn read(rows: &[Row], fits: impl Fn(Option<&JobInfo>) -> bool) -> Result<Self, ReadError> {
        let mut found = Self::default();
        for row in rows {
            found.lower_bound = get(row, "floor")?;
            let Some(id) = get::<Option<i64>>(row, "id")? else { continue };
            let job = job_info(row).and_then(|job| Ok(JobInfo { preview: get(row, "preview")?, ..job }));
            if !fits(job.as_ref().ok()) {
                continue;
            }
            found.lowest = Some(id);
            match job {
                Ok(job) => found.jobs.push(job),
                Err(error) => {
                    log_safely(Level::Warn, format_args!("job {id} cannot be read: {error}"));
                    found.unreadable.push(id);
                }
            }
        }
        Ok(found)
    }
}
