//! Each call looks the key up, and then does what the call with an ID does. If the job has continued as a new one meanwhile, it goes
//! on with that.

use std::time::Duration;

use super::queries::{JobOfKey, Successors};
use crate::driver::queue::QueueHandle;
use crate::error::Error;
use crate::features::admin;
use crate::features::admin::calls::successor;
use crate::features::admin::outcomes::CancelOutcome;
use crate::features::admin::queries::find::ReadJob;
use crate::features::workflow::recipient::{Address, Recipient, checked_key};
use crate::job::ended::{Attaches, Ended};
use crate::job::id::JobId;
use crate::job::info::{JobInfo, JobStatus};
use crate::queue::runner::Runner;

/// One statement follows at most this many handovers, so that other calls need not wait for a long chain.
const MOST_SUCCESSORS: i32 = 500;

pub(crate) async fn job_id(queue: &QueueHandle, Recipient(address): Recipient) -> Result<Option<JobId>, Error> {
    match address {
        Address::Id(id) => Ok(Some(id)),
        Address::Key(kinds, key) => queue.run(JobOfKey { key: checked_key(&kinds, key)?, kinds }).await,
    }
}

/// True if one job has continued as the other, through any number of handovers.
pub(crate) async fn leads_to(queue: &QueueHandle, mut earlier: JobId, later: JobId) -> Result<bool, Error> {
    loop {
        let successors = queue.run(Successors { job: earlier.get(), most: MOST_SUCCESSORS }).await?;
        match successors.last() {
            Some(_) if successors.contains(&later) => return Ok(true),
            Some(last) => earlier = *last,
            None => return Ok(false),
        }
    }
}

pub(super) async fn job(queue: &QueueHandle, job: Recipient) -> Result<Option<JobInfo>, Error> {
    let Some(mut id) = job_id(queue, job).await? else { return Ok(None) };
    loop {
        let found = queue.run(ReadJob(id.get())).await?;
        let may_have_continued = found.as_ref().is_none_or(|job| job.status == JobStatus::Completed);
        let next = if may_have_continued { successor(queue, id).await? } else { None };
        let Some(next) = next else { return Ok(found) };
        id = next;
    }
}

pub(super) async fn wait<T: Attaches>(
    queue: &QueueHandle,
    job: Recipient,
    timeout: Duration,
) -> Result<Ended<T::Attachment>, Error> {
    let Some(id) = job_id(queue, job).await? else { return Ok(Ended::Gone) };
    queue.wait_for::<T>(id, timeout).await
}

pub(super) async fn cancel(queue: &QueueHandle, job: Recipient) -> Result<CancelOutcome, Error> {
    let Some(mut id) = job_id(queue, job).await? else { return Ok(CancelOutcome::NotFound) };
    loop {
        let outcome = admin::calls::cancel(queue, id).await?;
        let may_have_continued = matches!(outcome, CancelOutcome::AlreadyFinished | CancelOutcome::NotFound);
        let next = if may_have_continued { successor(queue, id).await? } else { None };
        let Some(next) = next else { return Ok(outcome) };
        id = next;
    }
}
