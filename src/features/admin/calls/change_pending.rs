//! Changing the priority of pending jobs, and postponing them.

use super::bulk::{Bulk, Order, touch_all};
use super::busy::BusyWaits;
use super::change_current;
use super::scan::Scan;
use crate::error::{Error, ErrorKind};
use crate::features::admin::outcomes::{ChangeOutcome, ChangedAll};
use crate::features::admin::queries::change_pending::{ChangePending, PendingChange};
use crate::features::admin::queries::touch::Touch;
use crate::job::filter::JobFilter;
use crate::job::id::JobId;
use crate::job::info::JobStatus;
use crate::job::task::Priority;
use crate::queue::runner::Runner;

const PENDING: [JobStatus; 1] = [JobStatus::Pending];

pub(crate) async fn change_pending(
    queue: &impl Runner,
    id: JobId,
    change: PendingChange,
) -> Result<ChangeOutcome, Error> {
    let change_job = |touch| async move { Ok(queue.run(ChangePending { touch, change }).await?.answers) };
    let has_ended = |outcome: &_| matches!(outcome, ChangeOutcome::AlreadyFinished | ChangeOutcome::NotFound);
    change_current(queue, id, change_job, has_ended).await
}

pub(crate) async fn set_priority_all(
    queue: &impl Runner,
    filter: JobFilter,
    priority: Priority,
) -> Result<ChangedAll, Error> {
    if filter.statuses_among(&PENDING).is_empty() {
        let what = "changing priorities: only pending jobs can get another one; remove the status from the filter";
        return Err(Error::new(ErrorKind::Config, what));
    }
    let (change, waits) = (PendingChange::Priority(priority), &BusyWaits::default());
    let change_batch = |found| async move {
        // A job that has run since it was found is still meant.
        let touch = Touch { runs: Vec::new(), ..touch_all(queue, &found, &PENDING) };
        waits.change(queue, touch, |touch| ChangePending { touch, change }).await
    };
    let mut changed = 0;
    let tally = |outcome| {
        changed += u64::from(outcome == ChangeOutcome::Changed);
        outcome == ChangeOutcome::Changed
    };
    let bulk = Bulk::begin(queue, Scan::new(filter, &PENDING)?, Order::OldestFirst).await?;
    let (skipped, next) = bulk.change_batches(change_batch, tally).await?;
    Ok(ChangedAll { changed, skipped, next })
}
