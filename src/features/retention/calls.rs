//! The calls that delete and count old jobs.

use std::ops::ControlFlow;

use crate::error::Error;
use crate::features::retention::queries::{
    CleanupBatch, CleanupCount, CleanupKind, CleanupKindCount, KindBatch, KindBatchReply,
};
use crate::job::filter::Cleanup;
use crate::job::info::JobStatus;
use crate::queue::runner::{BATCH, Runner, or_shrink};
use crate::sql::Operation;

/// How many jobs [`cleanup`](crate::blocking::Queue::cleanup) has deleted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Cleaned {
    /// Completed jobs.
    pub completed: u64,
    /// Cancelled jobs.
    pub cancelled: u64,
    /// Dead jobs.
    pub dead: u64,
}

impl Cleaned {
    /// All of them.
    #[must_use]
    pub fn total(self) -> u64 {
        self.completed + self.cancelled + self.dead
    }

    pub(crate) fn count(&mut self, status: JobStatus, jobs: u64) {
        match status {
            JobStatus::Completed => self.completed += jobs,
            JobStatus::Cancelled => self.cancelled += jobs,
            JobStatus::Dead => self.dead += jobs,
            JobStatus::Pending | JobStatus::Claimed => debug_assert!(false, "only finished jobs are deleted"),
        }
    }
}

pub(crate) async fn cleanup(queue: &impl Runner, criteria: Cleanup) -> Result<Cleaned, Error> {
    cleanup_with(queue, criteria, to_the_end).await
}

/// Deletes batch by batch, one status after the other.
pub(crate) async fn cleanup_with(
    queue: &impl Runner,
    criteria: Cleanup,
    mut progress: impl FnMut(Cleaned) -> ControlFlow<()>,
) -> Result<Cleaned, Error> {
    let ages = ages(&criteria)?;
    if let Some(kind) = criteria.only_kind() {
        return of_kind(queue, kind, ages, CleanupKind, progress).await;
    }
    let mut done = Cleaned::default();
    for (status, age) in ages {
        let mut batch = CleanupBatch { status, age, from: f64::NEG_INFINITY, most: BATCH };
        loop {
            let output = queue.run(batch.clone()).await;
            let Some(deleted) = or_shrink(output, &mut batch.most, done.total())? else { continue };
            done.count(status, deleted.jobs);
            if progress(done).is_break() {
                return Ok(done);
            }
            if deleted.jobs < u64::from(batch.most.unsigned_abs()) {
                break;
            }
            batch.from = deleted.reached.unwrap_or(batch.from);
        }
    }
    Ok(done)
}

pub(crate) async fn cleanup_count(queue: &impl Runner, criteria: Cleanup) -> Result<Cleaned, Error> {
    let ages = ages(&criteria)?;
    if let Some(kind) = criteria.only_kind() {
        return of_kind(queue, kind, ages, CleanupKindCount, to_the_end).await;
    }
    let mut all = Cleaned::default();
    queue.run(CleanupCount(ages)).await?.into_iter().for_each(|(status, jobs)| all.count(status, jobs));
    Ok(all)
}

/// Deletes or counts the old jobs of one kind, batch by batch.
async fn of_kind<O: Operation<Output = KindBatchReply>>(
    queue: &impl Runner,
    kind: &str,
    ages: Vec<(JobStatus, f64)>,
    operation: fn(KindBatch) -> O,
    mut progress: impl FnMut(Cleaned) -> ControlFlow<()>,
) -> Result<Cleaned, Error> {
    let mut done = Cleaned::default();
    if ages.is_empty() {
        return Ok(done);
    }
    let mut batch = KindBatch { kind: kind.into(), ages: ages.into(), first: i64::MIN, most: BATCH };
    loop {
        let output = queue.run(operation(batch.clone())).await;
        let Some(found) = or_shrink(output, &mut batch.most, done.total())? else { continue };
        found.jobs.into_iter().for_each(|(status, jobs)| done.count(status, jobs));
        match (found.next, progress(done)) {
            (Some(first), ControlFlow::Continue(())) => batch.first = first,
            _ => return Ok(done),
        }
    }
}

/// The least age of each status, in seconds.
fn ages(criteria: &Cleanup) -> Result<Vec<(JobStatus, f64)>, Error> {
    criteria.check()?;
    Ok(criteria.ages().map(|(status, age)| (status, age.as_secs_f64())).collect())
}

fn to_the_end(_: Cleaned) -> ControlFlow<()> {
    ControlFlow::Continue(())
}

#[cfg(test)]
mod tests;
