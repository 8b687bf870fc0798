//! The forms that change the priority and the due time of a pending job.

use axum::Form;
use axum::response::Redirect;
use maud::{Html, html};
use serde::Deserialize;
use venturi::admin::{ChangeOutcome, JobInfo};
use venturi::{JobId, JobStatus, Priority};

use crate::access::Access;
use crate::failure::Failure;
use crate::once::token;
use crate::pages::change::What;
use crate::pages::job::id_of;
use crate::pages::{button, duration};
use crate::visit::Visit;

/// A button for each priority that the job does not have.
pub(crate) fn priorities(access: &Access, job: &JobInfo) -> Html {
    let id = job.id.to_string();
    let others =
        What::ALL.into_iter().filter(|what| matches!(what, What::SetPriority(other) if *other != job.priority));
    html! {
        @if job.status == JobStatus::Pending {
            @for what in others { (button(access, "job", &[("id", &id), ("what", what.name())], what.short())) }
        }
    }
}

/// The form that postpones a job that has never run.
pub(crate) fn form(access: &Access, job: &JobInfo) -> Html {
    let is_possible = job.status == JobStatus::Pending && job.run_count == 0 && access.user().is_some();
    html! { @if is_possible { (postponement(job.id, "")) } }
}

fn postponement(id: JobId, delay: &str) -> Html {
    html! {
        form.filters method="post" action="postpone" autocomplete="off" {
            (token())
            input type="hidden" name="id" value=(id);
            label { "Start in" input name="delay" value=(delay) placeholder="2h" required; }
            button { "Postpone" }
        }
    }
}

/// Returns the name of the notice.
pub(crate) async fn set_priority(visit: &Visit, id: JobId, priority: Priority) -> Result<&'static str, Failure> {
    done(id, visit.queue().set_priority(id, priority).await?, "priority_set")
}

#[derive(Deserialize)]
pub(crate) struct Postpone {
    id: String,
    delay: String,
}

pub(crate) async fn postpone(visit: Visit, Form(form): Form<Postpone>) -> Result<Redirect, Failure> {
    let id = id_of(&form.id)?;
    let delay = duration(&form.delay)
        .and_then(|delay| delay.ok_or_else(|| Failure::of_input("Give a time, such as 2h.")))
        .map_err(|failure| failure.with(postponement(id, &form.delay)))?;
    let done = done(id, visit.queue().postpone(id, delay).await?, "postponed")?;
    visit.note(&format!("asked to postpone job {id} by {delay:?} ({done})"));
    Ok(Redirect::to(&format!("job?id={id}&done={done}")))
}

fn done(id: JobId, outcome: ChangeOutcome, if_changed: &'static str) -> Result<&'static str, Failure> {
    match outcome {
        ChangeOutcome::Changed => Ok(if_changed),
        ChangeOutcome::Unchanged => Ok("none"),
        ChangeOutcome::Running | ChangeOutcome::HasBegun => Ok("has_begun"),
        ChangeOutcome::AlreadyFinished => Ok("ended"),
        _ => Err(Failure::no_job(id)),
    }
}
