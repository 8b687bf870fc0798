//! Storing the children of a job, and reading how they have ended.

use std::sync::Arc;
use std::time::SystemTime;

use tokio_postgres::types::Json as AsJson;

use super::steps::{StepAnswer, step_answer};
use crate::connection::batch_size::PORTION;
use crate::job::id::RunId;
use crate::job::info::JobInfo;
use crate::job::submit::NewJob;
use crate::queue::queries::columns;
use crate::sql::job_rows::job_info;
use crate::sql::param::Stamp;
use crate::sql::prelude::*;
use crate::text::Json;

/// Enqueues the children of a job.
#[derive(Clone, Debug)]
pub(crate) struct StoreChildren {
    pub(crate) worker: Arc<str>,
    pub(crate) id: RunId,
    pub(crate) name: Arc<str>,
    pub(crate) jobs: Arc<Vec<NewJob>>,
    pub(crate) fingerprints: Fingerprints,
    pub(crate) began_at: Option<SystemTime>,
}

/// The entry of the journal by which a replay finds the child of each task.
#[derive(Clone, Debug)]
pub(crate) struct Fingerprints {
    pub(crate) note: String,
    pub(crate) json: Json,
}

impl Operation for StoreChildren {
    /// With the IDs of the jobs, unless an earlier statement has stored them.
    type Output = (StepAnswer, Vec<i64>);
    const TEXT: Text = sql!("store_children");
    const DOING: &'static str = "storing children";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        let step = [param(&*self.worker), param(self.id.job), param(self.id.run), param(&*self.name)];
        let [kinds, priorities, payloads, _dedup_keys, others @ ..] = columns(&self.jobs.iter().collect::<Vec<_>>());
        let jobs = [kinds, priorities, payloads].into_iter().chain(others);
        let Fingerprints { note, json } = &self.fingerprints;
        let rest = [param(self.began_at.map(Stamp::from)), param(note.as_str()), param(AsJson(&**json))];
        step.into_iter().chain(jobs).chain(rest).collect()
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let row = only(rows)?;
        // The caller needs their ids, also if an earlier attempt has stored them.
        let answer = match step_answer(row)? {
            StepAnswer::Stored => StepAnswer::Earlier(json(row, "result")?),
            other => other,
        };
        Ok((answer, get::<Option<_>>(row, "ids")?.unwrap_or_default()))
    }
}

/// The children of a job that have ended.
#[derive(Clone, Debug)]
pub(crate) struct ReadChildren {
    pub(crate) parent: i64,
    pub(crate) first: i64,
    pub(crate) last: i64,
    /// The last one of the part before; 0 for the first part.
    pub(crate) after: i64,
    /// Name those that have not ended.
    pub(crate) rest: bool,
}

/// A part of the children of a job that have ended.
#[derive(Debug, Default)]
pub(crate) struct ChildrenPage {
    /// Some have not ended.
    pub(crate) wait: bool,
    /// One is dead, and some have not ended.
    pub(crate) has_dead: bool,
    /// Those that have not ended, if they were asked for.
    pub(crate) rest: Vec<i64>,
    /// In the order in which they were enqueued.
    pub(crate) jobs: Vec<JobInfo>,
    /// There are more, behind this one.
    pub(crate) next: Option<i64>,
}

impl Operation for ReadChildren {
    type Output = ChildrenPage;
    const TEXT: Text = sql!("children");

    fn params(&self) -> Vec<Param<'_>> {
        let limit = i64::from(PORTION);
        let [parent, first, last, after] = [self.parent, self.first, self.last, self.after].map(param);
        vec![parent, first, last, after, param(limit), param(self.rest)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let first = rows.first().ok_or_else(|| ReadError::new("no answer about children"))?;
        let mut page = ChildrenPage {
            wait: get(first, "is_open")?,
            has_dead: get(first, "dead")?,
            rest: get::<Option<Vec<i64>>>(first, "rest")?.unwrap_or_default(),
            ..ChildrenPage::default()
        };
        for row in rows {
            if get::<Option<i64>>(row, "id")?.is_some() {
                page.jobs.push(job_info(row)?);
            }
        }
        let has_more: bool = get(first, "more")?;
        page.next = page.jobs.last().filter(|_| has_more).map(|job| job.id.get());
        Ok(page)
    }
}

/// Deletes the completed children of jobs that were deleted themselves.
#[derive(Clone, Debug)]
pub(crate) struct ForgetChildren(pub(crate) Vec<i64>);

impl Operation for ForgetChildren {
    type Output = ();
    const TEXT: Text = sql!("forget_children");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.0)]
    }

    fn read(&self, _: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(())
    }
}
