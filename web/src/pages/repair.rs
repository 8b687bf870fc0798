//! Asks before a workflow is requeued with its children or from a step, and shows what that would do.

use std::hash::{DefaultHasher, Hash, Hasher};

use axum::extract::Query;
use axum::http::StatusCode;
use maud::{Html, html};
use serde::Deserialize;
use venturi::{
    Error, ErrorKind, JobId, JobInfo, JobStatus, RequeueOptions, RequeueOutcome, RequeuedWorkflow, Span, SpanKind,
};

use super::job::id_of;
use crate::access::Access;
use crate::failure::Failure;
use crate::frame::Shown;
use crate::once::token;
use crate::page::Page;
use crate::seen::Seen;
use crate::text::number;
use crate::typed::trimmed;
use crate::visit::Visit;

/// So many children are linked.
const MOST_LINKS: usize = 20;

#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Fields {
    pub(crate) id: String,
    pub(crate) seen: Option<Seen>,
    /// Empty means that the job forgets nothing.
    step: String,
    children: Option<String>,
    keep_signals: Option<String>,
    /// A hash of the preview. The request of a script has none.
    previewed: Option<String>,
}

impl Fields {
    pub(crate) fn options(&self) -> RequeueOptions {
        let mut options = RequeueOptions::new();
        if !self.step.is_empty() {
            options = options.from_step(&self.step);
        }
        if self.children.is_some() {
            options = options.dead_children();
        }
        if self.keep_signals.is_some() {
            options = options.keep_signals();
        }
        options
    }

    async fn plan(&self, visit: &Visit, id: JobId) -> Result<RequeuedWorkflow, Error> {
        visit.queue().requeue_workflow(id, self.options().dry_run()).await
    }

    /// Fails if the repair would do something else than its preview has said. The children of a
    /// dead job go on, so more of them may have died.
    pub(crate) async fn check_preview(&self, visit: &Visit, id: JobId) -> Result<(), Failure> {
        match &self.previewed {
            Some(previewed) if *previewed != hash(&self.plan(visit, id).await?) => {
                let message = "The job's children or signals have changed since the preview, so nothing was changed.";
                let again =
                    html! { form method="get" action="repair" { (self.hidden()) button { "Preview it again" } } };
                Err(Failure::new(StatusCode::CONFLICT, message).with(again))
            }
            _ => Ok(()),
        }
    }

    fn hidden(&self) -> Html {
        html! {
            input type="hidden" name="id" value=(self.id);
            input type="hidden" name="step" value=(self.step);
            @if self.children.is_some() { input type="hidden" name="children" value="on"; }
            @if self.keep_signals.is_some() { input type="hidden" name="keep_signals" value="on"; }
        }
    }
}

fn hash(plan: &RequeuedWorkflow) -> String {
    let mut hasher = DefaultHasher::new();
    (&plan.forgotten_steps, &plan.forgotten_signals, &plan.children).hash(&mut hasher);
    hasher.finish().to_string()
}

pub(crate) fn is_possible(access: &Access, job: &JobInfo) -> bool {
    access.user().is_some() && matches!(job.status, JobStatus::Dead | JobStatus::Cancelled)
}

/// The form on the page of a job that has steps.
pub(crate) fn from_step(access: &Access, job: &JobInfo, spans: &[Span]) -> Html {
    let is_step = |span: &&Span| matches!(span.kind, SpanKind::Step | SpanKind::Children) && !span.is_forgotten;
    let last = spans.iter().rfind(is_step).and_then(|span| span.name.as_deref());
    html! {
        @if let Some(last) = last.filter(|_| is_possible(access, job)) {
            (step_form(job.id, &Fields::default(), Some(last)))
        }
    }
}

fn step_form(id: JobId, typed: &Fields, example: Option<&str>) -> Html {
    html! {
        form.filters method="get" action="repair" {
            input type="hidden" name="id" value=(id);
            input type="hidden" name="children" value="on";
            label { "Run it again from the step" input name="step" value=(typed.step) placeholder=[example] required; }
            label.check { input type="checkbox" name="keep_signals" checked[typed.keep_signals.is_some()]; "Keep its signals" }
            button { "Preview" }
        }
    }
}

pub(crate) async fn show(visit: Visit, Query(mut form): Query<Fields>) -> Shown {
    let id = id_of(&form.id)?;
    let seen = Seen::check(&visit, id, None).await?;
    let back = html! { p { a href={ "job?id=" (id) } { "Back to the job" } } };
    let mut plan = form.plan(&visit, id).await;
    // The spaces around a step count only if the job has stored it with them.
    if plan.as_ref().is_err_and(|error| error.kind() == ErrorKind::Config) && !trimmed(&form.step).is_empty() {
        form.step = trimmed(&form.step).to_owned();
        plan = form.plan(&visit, id).await;
    }
    let plan = plan.map_err(|error| {
        Failure::from(error).with(html! { @if !form.step.is_empty() { (step_form(id, &form, None)) } (back) })
    })?;
    match plan.outcome {
        RequeueOutcome::Requeued => {}
        RequeueOutcome::NotFinished => return Err(Failure::of_input(format!("Job {id} has not ended."))),
        _ => return Err(Failure::no_job(id)),
    }
    let body = html! {
        p { "Nothing has changed yet." }
        dl.facts {
            dt { "Forgotten steps" } dd { (names(&plan.forgotten_steps)) }
            dt { "Forgotten signals" } dd { (names(&plan.forgotten_signals)) }
            dt { "Children that run again" } dd { (running_again(&plan)) }
            @if !plan.passed_children.is_empty() {
                dt { "Children that stay dead" }
                dd {
                    (links(&plan.passed_children))
                    // Otherwise the job is going back already, and new children may replace them.
                    @if plan.forgotten_children == 0 { ". The job has gone on without them. To go back, run it again from a step." }
                }
            }
        }
        @if !plan.forgotten_steps.is_empty() { p { "The effects of the forgotten steps happen again." } }
        @if visit.access.user().is_some() {
            form method="post" action="repair" {
                (token())
                (form.hidden())
                input type="hidden" name="seen" value=(seen);
                input type="hidden" name="previewed" value=(hash(&plan));
                button.strong { "Requeue it" }
            }
        }
        (back)
    };
    Ok(Page { name: "jobs", title: format!("Run job {id} again?"), refreshes: false, body })
}

fn running_again(plan: &RequeuedWorkflow) -> Html {
    let new = plan.forgotten_children;
    html! {
        @if new == 0 || !plan.children.is_empty() { (links(&plan.children)) @if new > 0 { ", and " } }
        @if new > 0 {
            (number(new)) (if new == 1 { " as a new job" } else { " as new jobs" })
            ", because the forgotten steps enqueue their children again, even completed ones"
        }
    }
}

fn names(names: &[String]) -> Html {
    html! {
        @if names.is_empty() { "none" }
        @for (nth, name) in names.iter().enumerate() { @if nth > 0 { ", " } code { (name) } }
    }
}

fn links(jobs: &[JobId]) -> Html {
    let more = jobs.len().saturating_sub(MOST_LINKS);
    html! {
        @if jobs.is_empty() { "none" }
        @for (nth, job) in jobs.iter().take(MOST_LINKS).enumerate() {
            @if nth > 0 { ", " }
            a href={ "job?id=" (job) } { (job) }
        }
        @if more > 0 { " and " (number(more as u64)) " more" }
    }
}
