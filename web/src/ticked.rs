//! Changes the jobs that are ticked in a list.

use axum::Form;
use maud::html;
use venturi::r#async::Queue;
use venturi::{CancelOutcome, Error, JobId, PendingState, RequeueOutcome, RunNowOutcome};

use crate::failure::Failure;
use crate::frame::Shown;
use crate::page::Page;
use crate::pages::change::What;
use crate::pages::job::id_of;
use crate::visit::Visit;

/// No list has more.
const MOST: usize = 100;

pub(crate) async fn change(visit: Visit, Form(fields): Form<Vec<(String, String)>>) -> Shown {
    let values = |wanted| fields.iter().filter(move |(name, _)| name == wanted).map(|(_, value)| value.as_str());
    let what = [What::Run, What::Requeue, What::Cancel].into_iter().find(|it| values("what").eq([it.name()]));
    let what = what.ok_or_else(|| Failure::of_input("Choose one of the buttons below the list."))?;
    let ids = values("id").map(id_of).collect::<Result<Vec<_>, _>>()?;
    if ids.is_empty() || ids.len() > MOST {
        return Err(Failure::of_input(format!("Tick 1 to {MOST} jobs. Nothing was changed.")));
    }
    let (queue, mut results) = (visit.queue_as_user(), Vec::new());
    let listed = |results: &[(JobId, &str)]| {
        html! { ul { @for (id, became) in results { li { a href={ "job?id=" (id) } { "Job " (id) } " " (became) "." } } } }
    };
    for id in ids {
        let became = change_one(&queue, what, id).await.map_err(|error| Failure::from(error).with(listed(&results)))?;
        visit.note(&format!("asked to {} job {id} (it {became})", what.name()));
        results.push((id, became));
    }
    let body = html! { (listed(&results)) p { a href="jobs" { "Back to the jobs" } } };
    Ok(Page { name: "jobs", title: "Done".to_owned(), refreshes: false, body })
}

async fn change_one(queue: &Queue, what: What, id: JobId) -> Result<&'static str, Error> {
    let Some(job) = queue.job(id).await? else { return Ok("is gone") };
    Ok(match what {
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
            RequeueOutcome::Conflict(_) => "stays as it is, because another job has its key",
            RequeueOutcome::NotFinished => "has not ended yet",
            _ => "is gone",
        },
        What::Cancel => match queue.cancel(id).await? {
            CancelOutcome::Cancelled => "is cancelled",
            CancelOutcome::Requested => "has been asked to end",
            _ => "has already ended",
        },
        What::Replay | What::Delete => "stays as it is",
    })
}
