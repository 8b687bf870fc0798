//! The calls with which an operator looks into a workflow and repairs it.

use std::collections::VecDeque;

use crate::error::{Error, ErrorKind};
use crate::features::admin::calls::{has_changed, jobs, read_expected};
use crate::features::admin::outcomes::RequeueOutcome;
use crate::features::admin::queries::requeue::{Requeue, RequeueFrom};
use crate::features::admin::queries::touch::{Touch, Touched};
use crate::features::workflow::requeue::{RequeueOptions, RequeuedWorkflow};
use crate::handler::queries::steps::ReadSteps;
use crate::handler::steps::children::Range;
use crate::handler::steps::record::{Cut, Record};
use crate::handler::steps::unread::UnreadSignal;
use crate::job::filter::JobFilter;
use crate::job::id::JobId;
use crate::job::info::{JobInfo, JobStatus};
use crate::limits::MAX_PAGE;
use crate::queue::runner::{BATCH, Runner, unexpected_answer};

const FAILED: [JobStatus; 2] = [JobStatus::Dead, JobStatus::Cancelled];

pub(crate) async fn unread_signals(queue: &impl Runner, id: JobId) -> Result<Vec<UnreadSignal>, Error> {
    Ok(record(queue, id).await?.unread_signals())
}

pub(crate) async fn requeue_workflow(
    queue: &impl Runner,
    id: JobId,
    options: RequeueOptions,
) -> Result<RequeuedWorkflow, Error> {
    let job = match read_expected(queue, id).await? {
        None => return Ok(RequeuedWorkflow::new(RequeueOutcome::NotFound)),
        Some(job) if !job.status.is_finished() => return Ok(RequeuedWorkflow::new(RequeueOutcome::NotFinished)),
        Some(job) if job.status == JobStatus::Completed => {
            let what = format!(
                "requeueing the workflow of job {id}: it has completed, so it can only begin again; use a plain requeue"
            );
            return Err(Error::new(ErrorKind::Config, what));
        }
        Some(job) => job,
    };
    let mut record = record(queue, id).await?;
    let cut = match &options.step {
        Some(step) => record.cut(step, options.keeps_signals)?,
        None => Cut::default(),
    };
    check_ended(queue, id, &cut.children).await?;
    let mut done = RequeuedWorkflow::new(RequeueOutcome::Requeued);
    done.forgotten_steps = cut.steps;
    done.forgotten_signals = cut.signals;
    if options.has_children {
        find_descendants(queue, &job, record, &mut done).await?;
    }
    if options.is_dry_run {
        return Ok(done);
    }
    let touch = Touch { statuses: vec![job.status], runs: vec![job.run_count], ..touch(queue, &[id.get()]) };
    if !requeue_descendants(queue, touch.clone(), &done.children).await? {
        done.children.clear();
    }
    done.outcome = match queue.run(RequeueFrom { touch, forgotten: cut.entries, is_dry_run: false }).await?.pop() {
        Some((_, Touched::Outcome(outcome, _))) => outcome,
        Some((_, Touched::OtherStatus)) => return Err(has_changed(id)),
        _ => return Err(unexpected_answer()),
    };
    Ok(done)
}

/// The descendants that come back with this dead or cancelled job, each generation before the next one.
pub(crate) async fn failed_descendants(queue: &impl Runner, job: &JobInfo) -> Result<Vec<JobId>, Error> {
    let mut found = RequeuedWorkflow::new(RequeueOutcome::Requeued);
    find_descendants(queue, job, record(queue, job.id).await?, &mut found).await?;
    Ok(found.children)
}

/// Call it before the requeue of `parent`. Returns false, and changes nothing, if that job can't come back.
pub(crate) async fn requeue_descendants(
    queue: &impl Runner,
    parent: Touch,
    descendants: &[JobId],
) -> Result<bool, Error> {
    if descendants.is_empty() {
        return Ok(true);
    }
    let trial = queue.run(RequeueFrom { touch: parent, forgotten: Vec::new(), is_dry_run: true }).await?.pop();
    // A parent that is only locked may be free at its requeue, and must not come back alone.
    if !matches!(trial, Some((_, Touched::Outcome(RequeueOutcome::Requeued, _) | Touched::Busy))) {
        return Ok(false);
    }
    // The youngest come first, so that no parent runs before its children are back. If the call fails meanwhile, repeat it.
    let youngest_first: Vec<i64> = descendants.iter().rev().map(|child| child.get()).collect();
    for ids in youngest_first.chunks(usize::try_from(BATCH).unwrap_or(1)) {
        queue.run(Requeue(touch(queue, ids))).await?;
    }
    Ok(true)
}

fn touch(queue: &impl Runner, ids: &[i64]) -> Touch {
    Touch { ids: ids.to_vec(), statuses: FAILED.to_vec(), runs: Vec::new(), patient: true, by: queue.user() }
}

async fn record(queue: &impl Runner, id: JobId) -> Result<Record, Error> {
    let mut entries = Vec::new();
    let mut next = Some(0);
    while let Some(after) = next {
        let page = queue.run(ReadSteps { job: id.get(), after }).await?;
        entries.extend(page.entries);
        next = page.next;
    }
    Ok(Record::new(entries))
}

/// Fails if a forgotten step has children that have not ended. The step would enqueue them a second time.
async fn check_ended(queue: &impl Runner, parent: JobId, forgotten: &[Range]) -> Result<(), Error> {
    if forgotten.is_empty() {
        return Ok(());
    }
    let unfinished = children(queue, parent, [JobStatus::Pending, JobStatus::Claimed]).await?;
    let Some(child) = unfinished.iter().find(|child| forgotten.iter().any(|range| is_in(range, child))) else {
        return Ok(());
    };
    let what = format!(
        "requeueing the workflow of job {parent}: its child {} of a forgotten step has not ended; wait for it, or cancel it",
        child.id
    );
    Err(Error::new(ErrorKind::Conflict, what))
}

/// Adds the children that have to run again, each generation before the next one.
async fn find_descendants(
    queue: &impl Runner,
    job: &JobInfo,
    first: Record,
    done: &mut RequeuedWorkflow,
) -> Result<(), Error> {
    let mut parents = VecDeque::from([(job.id, job.status, first.children())]);
    while let Some((parent, status, steps)) = parents.pop_front() {
        let failed = children(queue, parent, FAILED).await?;
        for step in steps {
            let own: Vec<&JobInfo> = failed.iter().rev().filter(|child| is_in(&step.range, child)).collect();
            let is_dead = |child: &&JobInfo| child.status == JobStatus::Dead;
            if !step.is_awaited {
                done.passed_children.extend(own.into_iter().filter(is_dead).map(|child| child.id));
                continue;
            }
            let takes_cancelled = status == JobStatus::Cancelled
                || step.has_cancelled_siblings
                || step.cancels_siblings && own.iter().any(is_dead);
            for child in own.into_iter().filter(|child| takes_cancelled || is_dead(child)) {
                done.children.push(child.id);
                if child.children > 0 {
                    parents.push_back((child.id, child.status, record(queue, child.id).await?.children()));
                }
            }
        }
    }
    Ok(())
}

/// Newest first.
async fn children(queue: &impl Runner, parent: JobId, statuses: [JobStatus; 2]) -> Result<Vec<JobInfo>, Error> {
    let filter = JobFilter::new().parent(parent).without_content().limit(MAX_PAGE);
    let mut filter = statuses.into_iter().fold(filter, JobFilter::status);
    let mut found = Vec::new();
    loop {
        let page = jobs(queue, filter.clone()).await?;
        found.extend(page.jobs);
        let Some(next) = page.next else { return Ok(found) };
        filter = filter.after(next);
    }
}

fn is_in((first, last, _): &Range, child: &JobInfo) -> bool {
    (*first..=*last).contains(&child.id.get())
}
