//! Requeueing a workflow from one of its steps, or with its children.

use super::descendants::{Descendants, children, is_in, record, touch};
use crate::error::{Error, ErrorKind};
use crate::features::admin::calls::{only_outcome, read_expected};
use crate::features::admin::queries::touch::Touch;
use crate::features::retry::outcomes::RequeueOutcome;
use crate::features::retry::queries::requeue::Requeue;
use crate::features::retry::workflow::{RequeueOptions, RequeuedWorkflow};
use crate::handler::steps::children::Range;
use crate::handler::steps::record::Cut;
use crate::job::id::JobId;
use crate::job::info::JobStatus;
use crate::queue::runner::Runner;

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
    done.forgotten_children = cut.children.iter().map(|(_, _, children)| *children as u64).sum();
    let found = if options.has_children {
        Descendants::find(queue, &job, &record, None).await?
    } else {
        Descendants::default()
    };
    if found.has_expired {
        return Ok(RequeuedWorkflow::new(RequeueOutcome::Expired));
    }
    done.children = found.returning().collect();
    done.passed_children.clone_from(&found.passed);
    if options.is_dry_run {
        return Ok(done);
    }
    let touch = Touch { statuses: vec![job.status], runs: vec![job.run_count], ..touch(queue, &[id.get()]) };
    if found.may_return(queue, touch.clone()).await? {
        found.requeue(queue).await?;
    } else {
        done.children.clear();
    }
    done.outcome = only_outcome(id, queue.run(Requeue::forgetting(touch, cut.entries)).await?.answers)?;
    Ok(done)
}

/// Fails if a forgotten step has children that have not ended. The step would enqueue them a second time.
async fn check_ended(queue: &impl Runner, parent: JobId, forgotten: &[Range]) -> Result<(), Error> {
    if forgotten.is_empty() {
        return Ok(());
    }
    let unfinished = children(queue, parent, &[JobStatus::Pending, JobStatus::Claimed]).await?;
    let Some(child) = unfinished.iter().find(|child| forgotten.iter().any(|range| is_in(range, child))) else {
        return Ok(());
    };
    let what = format!(
        "requeueing the workflow of job {parent}: its child {} of a forgotten step has not ended; wait for it, or cancel it",
        child.id
    );
    Err(Error::new(ErrorKind::Conflict, what))
}
