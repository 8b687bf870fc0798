//! Changes the jobs that are ticked in a list.

use axum::Form;
use maud::html;
use venturi::r#async::Queue;
use venturi::{
    CancelOutcome, Error, ErrorKind, JobFilter, JobId, JobInfo, JobStatus, PendingState, RequeueOutcome, RetriedAll,
    RetryOutcome, RunNowOutcome,
};

use crate::failure::Failure;
use crate::frame::Shown;
use crate::list::is_cancelled_dead;
use crate::once::same_form;
use crate::page::Page;
use crate::pages::change::What;
use crate::pages::job::id_of;
use crate::seen::{HAS_CHANGED, Seen};
use crate::visit::Visit;

/// No list has more.
const MOST: usize = 100;

const KEY_IS_TAKEN: &str = "stays as it is, because another job has taken its key";

pub(crate) async fn change(visit: Visit, Form(fields): Form<Vec<(String, String)>>) -> Shown {
    let values = |wanted| fields.iter().filter(move |(name, _)| name == wanted).map(|(_, value)| value.as_str());
    let what =
        [What::Retry, What::Run, What::Requeue, What::Cancel].into_iter().find(|it| values("what").eq([it.name()]));
    let what = what.ok_or_else(|| Failure::of_input("Choose one of the buttons below the list."))?;
    let mut ids = values("id").map(id_of).collect::<Result<Vec<_>, _>>()?;
    if ids.is_empty() || ids.len() > MOST {
        return Err(Failure::of_input(format!("Tick 1 to {MOST} jobs. Nothing was changed.")));
    }
    // Ordered lanes keep their order, as in each change of many jobs.
    if what != What::Cancel {
        ids.sort_unstable();
    }
    let mut results = Vec::new();
    let listed = |results: &[(JobId, &str)]| {
        html! { ul { @for (id, became) in results { li { a href={ "job?id=" (id) } { "Job " (id) } " " (became) "." } } } }
    };
    for id in ids {
        let seen = fields.iter().find(|(name, _)| *name == format!("seen-{id}")).map(|(_, value)| value.as_str());
        let became = change_if_as_seen(&visit, what, id, seen).await.map_err(|error| {
            let so_far = html! { (listed(&results)) @if error.is_retryable() { (same_form(&fields)) } };
            Failure::from(error).with(so_far)
        })?;
        visit.note(&format!("asked to {} job {id} (it {became})", what.name()));
        results.push((id, became));
    }
    let body = html! { (listed(&results)) p { a href="jobs" { "Back to the jobs" } } };
    Ok(Page { name: "jobs", title: "Done".to_owned(), refreshes: false, body })
}

/// Retries a dead job by the rules for many jobs, because nobody has looked at each of the ticked ones.
async fn retry_dead(queue: &Queue, id: JobId) -> Result<&'static str, Error> {
    Ok(match queue.retry_all(JobFilter::new().status(JobStatus::Dead).only(id)).await? {
        RetriedAll { requeued: 1.., children, left_behind, .. } => pending_again(children, left_behind),
        RetriedAll { conflicts: 1.., .. } => KEY_IS_TAKEN,
        RetriedAll { left_behind: 1.., .. } => "stays dead, because its family was cancelled",
        RetriedAll { skipped: 1.., .. } => "stays as it is, because it is locked or a cancelled child still runs",
        _ => HAS_CHANGED,
    })
}

fn pending_again(children: u64, left_behind: u64) -> &'static str {
    match (children, left_behind) {
        (_, 1..) => "is pending again, but some of its children stay dead or cancelled",
        (0, _) => "is pending again",
        _ => "is pending again, together with its failed children",
    }
}

async fn change_if_as_seen(visit: &Visit, what: What, id: JobId, seen: Option<&str>) -> Result<&'static str, Error> {
    if what == What::Cancel {
        if let Some(successor) = visit.queue().current_job(id).await?.filter(|job| job.id != id) {
            return change_one(&visit.queue_as_user(), what, &successor).await;
        }
    }
    let Some(job) = visit.queue().job(id).await? else { return Ok("is gone") };
    let now = Seen::of(&job);
    if seen.is_some_and(|seen| seen != now.to_string()) {
        return Ok(HAS_CHANGED);
    }
    match change_one(&now.queue(visit), what, &job).await {
        Err(error) if error.kind() == ErrorKind::Conflict => Ok(HAS_CHANGED),
        became => became,
    }
}

async fn change_one(queue: &Queue, what: What, job: &JobInfo) -> Result<&'static str, Error> {
    let id = job.id;
    Ok(match what {
        What::Retry | What::Requeue if job.status == JobStatus::Completed => "has completed, so it stays as it is",
        What::Retry | What::Requeue if is_cancelled_dead(job) => "stays dead, because it was cancelled",
        What::Retry if job.status == JobStatus::Dead => retry_dead(queue, id).await?,
        What::Retry => match queue.retry(id).await? {
            RetryOutcome::Ready => "is ready",
            RetryOutcome::ChildrenRequeued(_) => "still waits, and its failed children are pending again",
            RetryOutcome::ChildIsEnding(_) => "stays as it is, because a cancelled child still runs",
            RetryOutcome::Requeued { children, left_behind, .. } => pending_again(children, left_behind),
            RetryOutcome::Conflict(_) => KEY_IS_TAKEN,
            RetryOutcome::NotFound => "is gone",
            _ => "needs no retry",
        },
        // As in each change of many jobs.
        What::Run if matches!(job.pending_state, Some(PendingState::Sleeping | PendingState::Waiting)) => {
            "keeps waiting, because it is a workflow that sleeps or waits"
        }
        What::Run => match queue.run_now(id).await? {
            RunNowOutcome::Ready | RunNowOutcome::AlreadyReady => "is ready",
            RunNowOutcome::Running => "is running already",
            _ => "has already ended",
        },
        What::Requeue => match queue.requeue(id).await? {
            RequeueOutcome::Requeued => "is pending again",
            RequeueOutcome::Conflict(_) => KEY_IS_TAKEN,
            RequeueOutcome::NotFinished => "has not ended yet",
            _ => "is gone",
        },
        What::Cancel => match queue.cancel(id).await? {
            CancelOutcome::Cancelled => "is cancelled",
            CancelOutcome::Requested => "has been asked to end",
            _ if job.status == JobStatus::Dead => "stays dead, and its cancel is recorded",
            _ => "has already ended",
        },
        What::Replay | What::Delete | What::SetPriority(_) => "stays as it is",
    })
}
