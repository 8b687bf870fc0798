//! Each call looks the key up, and then does what the call with an ID does.

use std::collections::HashSet;
use std::time::Duration;

use super::queries::JobOfKey;
use crate::driver::queue::QueueHandle;
use crate::error::Error;
use crate::features::admin;
use crate::features::admin::outcomes::CancelOutcome;
use crate::features::admin::queries::cancel::OpenRounds;
use crate::features::admin::queries::touch::Touch;
use crate::features::workflow::recipient::{Address, Recipient, checked_key};
use crate::job::ended::{Attaches, Ended};
use crate::job::id::JobId;
use crate::queue::runner::Runner;

async fn job_ids(queue: &QueueHandle, Recipient(address): Recipient, for_cancel: bool) -> Result<Vec<JobId>, Error> {
    match address {
        Address::Id(id) => Ok(vec![id]),
        Address::Key(kinds, key) => queue.run(JobOfKey { key: checked_key(&kinds, key)?, kinds, for_cancel }).await,
    }
}

pub(crate) async fn job_id(queue: &QueueHandle, job: Recipient) -> Result<Option<JobId>, Error> {
    Ok(job_ids(queue, job, false).await?.first().copied())
}

/// Makes the call for the job. `missing` is its result if no job has the key.
pub(crate) async fn with_job<T, F: Future<Output = Result<T, Error>>>(
    queue: &QueueHandle,
    job: Recipient,
    missing: T,
    call: impl FnOnce(JobId) -> F,
) -> Result<T, Error> {
    let Some(id) = job_id(queue, job).await? else { return Ok(missing) };
    call(id).await
}

pub(super) async fn wait<T: Attaches>(
    queue: &QueueHandle,
    job: Recipient,
    timeout: Duration,
) -> Result<Ended<T::Attachment>, Error> {
    let Some(id) = job_id(queue, job).await? else { return Ok(Ended::Gone) };
    queue.wait_for::<T>(id, timeout).await
}

/// A key may have a job under each name of its kind, and earlier ones that have lost it. None of them must go on.
///
/// The outcome is that of the first job that was unfinished, if any was.
pub(crate) async fn cancel(queue: &QueueHandle, job: Recipient) -> Result<CancelOutcome, Error> {
    let was_unfinished = |it: &CancelOutcome| matches!(it, CancelOutcome::Cancelled | CancelOutcome::Requested);
    let (mut asked, mut outcomes) = (HashSet::new(), Vec::new());
    // Between two statements, a running job may enqueue its next round, and hand the key on to it.
    let mut may_have_moved = true;
    while may_have_moved {
        may_have_moved = false;
        for id in job_ids(queue, job.clone(), true).await? {
            if asked.insert(id) {
                let outcome = admin::calls::cancel(queue, id).await?;
                if outcome == CancelOutcome::Requested && matches!(job.0, Address::Key(..)) {
                    let ids = vec![id.get()];
                    let touch = Touch { ids, statuses: Vec::new(), runs: Vec::new(), patient: true, by: None };
                    queue.run(OpenRounds(touch)).await?;
                }
                may_have_moved |= outcome != CancelOutcome::Cancelled;
                outcomes.push(outcome);
            }
        }
    }
    Ok(*outcomes.iter().find(|it| was_unfinished(it)).or(outcomes.first()).unwrap_or(&CancelOutcome::NotFound))
}
