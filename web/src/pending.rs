//! The forms that change the priority and the due time of a pending job.

use axum::Form;
use axum::response::Redirect;
use maud::{Markup, html};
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

pub(crate) fn forms(access: &Access, job: &JobInfo) -> Markup {
    let id = job.id.to_string();
    let others =
        What::ALL.into_iter().filter(|what| matches!(what, What::SetPriority(other) if *other != job.priority));
    html! {
        @if job.status == JobStatus::Pending && access.user().is_some() {
            div.actions {
                @for what in others { (button(access, "job", &[("id", &id), ("what", what.name())], what.short())) }
            }
            @if job.run_count == 0 { (postponement(job.id, "")) }
        }
    }
}

fn postponement(id: JobId, delay: &str) -> Markup {
    html! {
        form.filters method="post" action="postpone" {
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
