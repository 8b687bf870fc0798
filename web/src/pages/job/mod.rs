//! One job: how it stands, its payload, its timeline and its output.

mod attempts;
mod buttons;
mod facts;
mod last_error;
mod signals;
mod waits;

use axum::extract::Query;
use futures_util::future::try_join3;
use maud::{Html, html};
use venturi::{JobId, JobInfo, JobStatus, PendingState, Timeline, Update, WaitsFor};

pub(crate) use signals::signal_form;
pub(crate) use waits::waits;

use super::{notice, repair, workers};
use crate::access::Access;
use crate::failure::Failure;
use crate::frame::Shown;
use crate::list::badges;
use crate::output::{Layout, NEWEST_ITEMS, output};
use crate::page::Page;
use crate::pending;
use crate::progress::bar;
use crate::text::pretty;
use crate::timeline::timeline;
use crate::typed::trimmed;
use crate::visit::Visit;

#[derive(serde::Deserialize)]
pub(crate) struct Asked {
    #[serde(default)]
    id: String,
    done: Option<String>,
    /// Where the page of the timeline begins.
    after: Option<String>,
    output: Option<Layout>,
}

pub(crate) async fn show(visit: Visit, Query(asked): Query<Asked>) -> Shown {
    let id = id_of(&asked.id)?;
    let current = visit.queue().current_job(id).await?;
    let later = current.as_ref().map(|job| job.id);
    let job = if later == Some(id) { current } else { visit.queue().job(id).await?.or(current) };
    let job = job.ok_or_else(|| Failure::no_job(id))?;
    let id = job.id;
    let after = asked.after.as_deref().map(str::parse).transpose()?;
    let (past, unread, items) =
        try_join3(visit.queue().timeline(id, after), visit.queue().unread_signals(id), newest_output(&visit, id))
            .await?;
    let claims = if job.status == JobStatus::Claimed { visit.queue().workers().await? } else { Vec::new() };
    let lost = claims.iter().find(|it| !it.is_live && Some(&it.worker) == job.claimed_by.as_ref());
    let lacks_worker =
        job.waits_for == Some(WaitsFor::FreeWorker) && visit.queue().unserved_kinds().await?.contains(&job.kind);
    let body = html! {
        (notice(asked.done.as_deref().map(|done| as_it_went(done, &job))))
        @if let Some(lost) = lost { (workers::abandoned(&visit.access, lost)) }
        @if let Some(later) = later.filter(|later| *later != id) {
            p { "This job has handed over. The current job of its chain is " a href={ "job?id=" (later) } { "job " (later) } "." }
        }
        (summary(&job, &past))
        @if lacks_worker { p.failure { "No live worker serves this kind. Start one, or check the kind's spelling." } }
        (buttons::buttons(&visit.access, &job, past.children))
        div.job {
            div { (last_error::last_error(&job, &past)) (payload(&visit.access, &job)) }
            section { h2 { "Details" } (facts::facts(&job, past.children)) }
        }
        div.job-forms {
            (signals::signal_forms(&visit.access, &job))
            (pending::form(&visit.access, &job))
            (repair::from_step(&visit.access, &job, &past.spans))
        }
        (signals::unread_signals(&visit.access, &job, &unread))
        (output(id, &items, asked.output))
        (timeline(&visit.access, &job, &past, after.is_none()))
    };
    Ok(Page { name: "jobs", title: format!("{} · job {id}", job.kind), refreshes: true, body })
}

/// Reads the ID of a job from an address or a form.
pub(crate) fn id_of(text: &str) -> Result<JobId, Failure> {
    let wrong = |_| Failure::of_input(format!("{text:?} is not the ID of a job. A job ID looks like 1234."));
    trimmed(text).parse().map(|id: i64| JobId::from(id)).map_err(wrong)
}

/// A worker may be faster than the page. The job then looks as if its retry had not worked.
fn as_it_went<'a>(done: &'a str, job: &JobInfo) -> &'a str {
    if ["requeued", "requeued_family"].contains(&done) && job.status == JobStatus::Dead { "died_again" } else { done }
}

async fn newest_output(visit: &Visit, id: JobId) -> Result<Vec<Update<()>>, venturi::Error> {
    if visit.access.shows_payloads() { visit.queue().recent_output(id, NEWEST_ITEMS).await } else { Ok(Vec::new()) }
}

/// The line below the title: the state, the attempt, and what comes next.
fn summary(job: &JobInfo, past: &Timeline) -> Html {
    // The attempts already say when the next one is.
    let is_told = job.pending_state == Some(PendingState::Retrying)
        && job.waits_for == Some(WaitsFor::DueTime)
        && job.waits().count() <= 1;
    html! {
        div.job-summary {
            span { (badges(job)) }
            (attempts::attempts(job, past))
            @if let Some(reason) = waits::reason(job).filter(|_| !is_told) { span { "waits for " (reason) } }
            @if let Some(progress) = job.progress { (bar(progress)) }
        }
    }
}

fn payload(access: &Access, job: &JobInfo) -> Html {
    html! {
        @if access.shows_payloads() {
            (json("Payload", job.payload_json()))
            (json("Carry", job.carry_json().filter(|carry| *carry != "null")))
            (json("Result (attachment)", job.attachment_json()))
        } @else {
            section {
                h2 { "Payload" }
                p.empty { "The payload is hidden. So are the output, the results and the values of signals." }
            }
        }
    }
}

fn json(title: &str, json: Option<&str>) -> Html {
    html! { @if let Some(json) = json { section { h2 { (title) } pre tabindex="0" { code { (pretty(json)) } } } } }
}
