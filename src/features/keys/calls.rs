//! Each call looks the key up, and then does what the call with an ID does.

use std::time::Duration;

use super::queries::JobOfKey;
use crate::driver::queue::QueueHandle;
use crate::error::Error;
use crate::features::admin;
use crate::features::admin::outcomes::CancelOutcome;
use crate::features::admin::queries::find::ReadJob;
use crate::features::workflow::recipient::{Address, Recipient, checked_key};
use crate::job::ended::{Attaches, Ended};
use crate::job::id::JobId;
use crate::job::info::JobInfo;
use crate::queue::runner::Runner;

pub(crate) async fn job_id(queue: &QueueHandle, Recipient(address): Recipient) -> Result<Option<JobId>, Error> {
    match address {
        Address::Id(id) => Ok(Some(id)),
        Address::Key(kinds, key) => queue.run(JobOfKey { key: checked_key(&kinds, key)?, kinds }).await,
    }
}

pub(super) async fn job(queue: &QueueHandle, job: Recipient) -> Result<Option<JobInfo>, Error> {
    let Some(id) = job_id(queue, job).await? else { return Ok(None) };
    queue.run(ReadJob(id.get())).await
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
    let Some(id) = job_id(queue, job).await? else { return Ok(CancelOutcome::NotFound) };
    admin::calls::cancel(queue, id).await
}
