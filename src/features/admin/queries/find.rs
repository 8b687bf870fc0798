//! Looking at jobs: one by its id, and those that fit a filter.

use std::sync::Arc;
use std::time::SystemTime;

use log::Level;

use crate::connection::batch_size::PORTION;
use crate::job::error_pattern::like;
use crate::job::filter::JobFilter;
use crate::job::id::JobId;
use crate::job::info::{JobInfo, JobStatus, WaitsFor};
use crate::job::journal::JournalEvent;
use crate::panic_boundary::log_safely;
use crate::sql::prelude::*;
use crate::sql::rows::waits;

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

/// The newest jobs below an id.
#[derive(Clone, Debug)]
pub(crate) struct Find {
    pub(crate) filter: Arc<JobFilter>,
    pub(crate) statuses: Vec<JobStatus>,
    pub(crate) below: i64,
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
    pub(crate) floor: Option<i64>,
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
            found.floor = get(row, "floor")?;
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

fn waits_for(row: &Row) -> Result<Option<WaitsFor>, ReadError> {
    let (reason, until): (Option<&str>, Option<SystemTime>) = (get(row, "waits_for")?, get(row, "waits_until")?);
    Ok(reason.and_then(|reason| WaitsFor::from_word(reason, until)))
}

pub(crate) fn job_info(row: &Row) -> Result<JobInfo, ReadError> {
    let status: &str = get(row, "status")?;
    let outcome: Option<&str> = get(row, "outcome")?;
    let waits = waits(row, None)?;
    // Statements for finished jobs lack these columns.
    let of_pending = |name| if status == "pending" { get::<Option<&str>>(row, name) } else { Ok(None) };
    Ok(JobInfo {
        id: JobId(get(row, "id")?),
        kind: get(row, "kind")?,
        priority: priority(get::<i16>(row, "priority")?.into())?,
        status: JobStatus::from_word(status).ok_or_else(|| ReadError::new(format!("status is {status}")))?,
        created_at: get(row, "created_at")?,
        due_at: get(row, "visible_at")?,
        claimed_at: get(row, "claimed_at")?,
        lease_expires_at: get(row, "claim_expires_at")?,
        cancel_requested_at: get(row, "cancel_requested_at")?,
        finished_at: get(row, "finished_at")?,
        claimed_by: get(row, "claimed_by")?,
        run_count: unsigned(row, "run_count")?,
        failure_count: unsigned(row, "failure_count")?,
        dedup_key: get(row, "dedup_key")?,
        outcome: outcome.and_then(JournalEvent::from_word),
        note: get(row, "note")?,
        trace: get(row, "trace")?,
        start_by: get(row, "start_by")?,
        lane: get(row, "lane")?,
        waits_for: WaitsFor::first_of(&waits).or(waits_for(row)?),
        parent: get::<Option<i64>>(row, "parent")?.map(JobId),
        children: count(row, "children")?.try_into().unwrap_or(u32::MAX),
        pending_state: of_pending("pending_state")?.and_then(|word| word.parse().ok()),
        last_error: of_pending("error")?.map(str::to_owned),
        preview: None,
        waits,
        payload: json(row, "payload")?,
        carry: json(row, "carry")?,
        attachment: json(row, "attachment")?,
    })
}
