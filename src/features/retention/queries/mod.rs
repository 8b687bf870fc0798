//! Deleting old finished jobs, and old once keys.

use std::sync::Arc;

use crate::job::id::RunId;
use crate::job::info::JobStatus;
use crate::sql::prelude::*;

/// The oldest finished jobs of one status.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct CleanupBatch {
    pub(crate) status: JobStatus,
    /// Seconds since the end, at least.
    pub(crate) age: f64,
    /// Where an earlier batch stopped, in seconds since 1970.
    pub(crate) from: f64,
    pub(crate) most: i32,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Deleted {
    /// How many jobs or once keys.
    pub(crate) jobs: u64,
    /// Where this batch stopped, in seconds since 1970.
    pub(crate) reached: Option<f64>,
    /// Reports of unread signals wait for a worker. Only the batch of once keys looks for them.
    pub(crate) has_reports: bool,
}

impl Operation for CleanupBatch {
    type Output = Deleted;
    const TEXT: Text = sql!("cleanup");
    const DOING: &'static str = "deleting finished jobs";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(self.status.code()), param(seconds(self.age)), param(self.from), param(self.most)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        deleted(rows)
    }

    fn is_batch(&self) -> bool {
        true
    }
}

fn deleted(rows: &[Row]) -> Result<Deleted, ReadError> {
    let row = only(rows)?;
    Ok(Deleted { jobs: count(row, "deleted")?, reached: get(row, "reached")?, has_reports: false })
}

/// The oldest finished jobs of one status, as far as they have the kinds of a worker.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Sweep {
    pub(crate) status: JobStatus,
    /// Seconds since the end, at least.
    pub(crate) age: f64,
    /// Where an earlier batch stopped, in seconds since 1970.
    pub(crate) from: f64,
    pub(crate) most: i32,
    pub(crate) kinds: Vec<&'static str>,
    /// Skip what any worker has read for these kinds.
    pub(crate) resumes: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Swept {
    pub(crate) deleted: Deleted,
    /// It has stopped behind many jobs that it may not delete. More may follow.
    pub(crate) is_cut: bool,
}

impl Operation for Sweep {
    type Output = Swept;
    const TEXT: Text = sql!("sweep");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        let most_read = i32::try_from(i64::from(self.most) * READ_PER_JOB).unwrap_or(i32::MAX);
        vec![
            param(self.status.code()),
            param(seconds(self.age)),
            param(self.from),
            param(self.most),
            param(&self.kinds),
            param(most_read),
            param(self.resumes),
        ]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(Swept { deleted: deleted(rows)?, is_cut: get(only(rows)?, "is_cut")? })
    }

    fn is_batch(&self) -> bool {
        true
    }
}

/// The once keys that expired first.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct CleanupOnce {
    /// Where an earlier batch stopped, in seconds since 1970.
    pub(crate) from: f64,
    pub(crate) most: i32,
}

impl Operation for CleanupOnce {
    type Output = Deleted;
    const TEXT: Text = sql!("cleanup_once");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(self.from), param(self.most)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(Deleted { has_reports: get(only(rows)?, "has_reports")?, ..deleted(rows)? })
    }
}

/// Deletes reports of these kinds, which the caller has to pass on to its observers.
#[derive(Clone, Debug)]
pub(crate) struct TakeUnreadReports {
    pub(crate) kinds: Vec<&'static str>,
    pub(crate) most: i32,
}

/// A job has died, or was cancelled or deleted, and had not read so many signals.
#[derive(Debug)]
pub(crate) struct UnreadReport {
    pub(crate) id: RunId,
    pub(crate) kind: String,
    pub(crate) signals: u64,
}

impl Operation for TakeUnreadReports {
    type Output = Vec<UnreadReport>;
    const TEXT: Text = sql!("take_unread_reports");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.kinds), param(self.most)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| {
            let id = RunId { job: get(row, "job_id")?, run: get(row, "run_no")? };
            Ok(UnreadReport { id, kind: get(row, "kind")?, signals: count(row, "signals")? })
        })
    }
}

/// How many jobs of these statuses have ended at least this many seconds ago.
#[derive(Clone, Debug)]
pub(crate) struct CleanupCount(pub(crate) Vec<(JobStatus, f64)>);

impl Operation for CleanupCount {
    type Output = Vec<(JobStatus, u64)>;
    const TEXT: Text = sql!("cleanup_count");
    const DOING: &'static str = "counting finished jobs";

    fn params(&self) -> Vec<Param<'_>> {
        statuses_and_ages(&self.0).into()
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, status_count)
    }
}

fn statuses_and_ages(ages: &[(JobStatus, f64)]) -> [Param<'static>; 2] {
    let (statuses, ages): (Vec<JobStatus>, Vec<f64>) =
        ages.iter().map(|(status, age)| (*status, seconds(*age))).unzip();
    [codes(&statuses), param(ages)]
}

fn status_count(row: &Row) -> Result<(JobStatus, u64), ReadError> {
    Ok((status(get(row, "status")?)?, count(row, "jobs")?))
}

/// How many finished jobs a batch for some kinds reads for each job that it may delete. So the
/// usual batch reads 20,000, which takes the server some 10 ms.
const READ_PER_JOB: i64 = 40;

/// Finished jobs of one kind, among those with the next ids.
#[derive(Clone, Debug)]
pub(crate) struct KindBatch {
    pub(crate) kind: Arc<str>,
    /// Seconds since the end, at least.
    pub(crate) ages: Arc<[(JobStatus, f64)]>,
    /// The lowest id to read.
    pub(crate) first: i64,
    pub(crate) most: i32,
}

impl KindBatch {
    fn params(&self) -> Vec<Param<'_>> {
        let last = self.first.saturating_add(i64::from(self.most) * READ_PER_JOB - 1);
        let [statuses, ages] = statuses_and_ages(&self.ages);
        vec![param(&*self.kind), statuses, ages, param(self.first), param(last)]
    }
}

/// The jobs of one kind that a batch has deleted or counted.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct KindBatchReply {
    pub(crate) jobs: Vec<(JobStatus, u64)>,
    /// `first` of the next batch. `None` means that there are no more finished jobs.
    pub(crate) next: Option<i64>,
}

fn kind_batch_reply(rows: &[Row]) -> Result<KindBatchReply, ReadError> {
    let next = rows.first().map_or(Ok(None), |row| get(row, "next"))?;
    Ok(KindBatchReply { jobs: each(rows, status_count)?, next })
}

/// Deletes the jobs of a batch.
#[derive(Clone, Debug)]
pub(crate) struct CleanupKind(pub(crate) KindBatch);

impl Operation for CleanupKind {
    type Output = KindBatchReply;
    const TEXT: Text = sql!("cleanup_kind");
    const DOING: &'static str = CleanupBatch::DOING;
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        self.0.params().into_iter().chain([param(self.0.most)]).collect()
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        kind_batch_reply(rows)
    }

    fn is_batch(&self) -> bool {
        true
    }
}

/// Counts the jobs of a batch.
#[derive(Clone, Debug)]
pub(crate) struct CleanupKindCount(pub(crate) KindBatch);

impl Operation for CleanupKindCount {
    type Output = KindBatchReply;
    const TEXT: Text = sql!("cleanup_kind_count");
    const DOING: &'static str = CleanupCount::DOING;

    fn params(&self) -> Vec<Param<'_>> {
        self.0.params()
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        kind_batch_reply(rows)
    }

    fn is_batch(&self) -> bool {
        true
    }
}

#[cfg(test)]
mod tests;
