//! Asks before a workflow is requeued with its children or from a step, and shows what that would do.

use axum::extract::Query;
use maud::{Markup, html};
use serde::Deserialize;
use venturi::{JobId, JobInfo, JobStatus, RequeueOptions, RequeueOutcome, Span, SpanKind};

use super::job::id_of;
use crate::access::Access;
use crate::failure::Failure;
use crate::frame::Shown;
use crate::once::token;
use crate::page::Page;
use crate::seen::Seen;
use crate::text::number;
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
}

pub(crate) fn is_possible(access: &Access, job: &JobInfo) -> bool {
    access.user().is_some() && matches!(job.status, JobStatus::Dead | JobStatus::Cancelled)
}

/// The form on the page of a job that has steps.
pub(crate) fn from_step(access: &Access, job: &JobInfo, spans: &[Span]) -> Markup {
    let is_step = |span: &&Span| matches!(span.kind, SpanKind::Step | SpanKind::Children);
    let last = spans.iter().rfind(is_step).and_then(|span| span.name.as_deref());
    html! {
        @if let Some(last) = last.filter(|_| is_possible(access, job)) {
            form.filters method="get" action="repair" {
                input type="hidden" name="id" value=(job.id);
                input type="hidden" name="children" value="on";
                label { "Run it again from the step" input name="step" placeholder=(last) required; }
                label.check { input type="checkbox" name="keep_signals"; "Keep its signals" }
                button { "Preview" }
            }
        }
    }
}

pub(crate) async fn show(visit: Visit, Query(form): Query<Fields>) -> Shown {
    let id = id_of(&form.id)?;
    let seen = Seen::check(&visit, id, None).await?;
    let plan = visit.queue().requeue_workflow(id, form.options().dry_run()).await?;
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
            dt { "Children that run again" } dd { (links(&plan.children)) }
            @if !plan.passed_children.is_empty() {
                dt { "Children that stay dead" }
                dd { (links(&plan.passed_children)) ". The job has gone on without them. To go back, run it again from a step." }
            }
        }
        @if !plan.forgotten_steps.is_empty() { p { "The effects of the forgotten steps happen again." } }
        @if visit.access.user().is_some() {
            form method="post" action="repair" {
                (token())
                input type="hidden" name="id" value=(id);
                input type="hidden" name="seen" value=(seen);
                input type="hidden" name="step" value=(form.step);
                @if form.children.is_some() { input type="hidden" name="children" value="on"; }
                @if form.keep_signals.is_some() { input type="hidden" name="keep_signals" value="on"; }
                button.strong { "Requeue it" }
            }
        }
        p { a href={ "job?id=" (id) } { "Back to the job" } }
    };
    Ok(Page { name: "jobs", title: format!("Run job {id} again?"), refreshes: false, body })
}

fn names(names: &[String]) -> Markup {
    html! {
        @if names.is_empty() { "none" }
        @for (nth, name) in names.iter().enumerate() { @if nth > 0 { ", " } code { (name) } }
    }
}

fn links(jobs: &[JobId]) -> Markup {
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
