//! The fields of a job, as a list.

use maud::{Html, html};
use venturi::{ChildCounts, JobId, JobInfo, JobStatus, PendingState};

use crate::list::is_cancelled_dead;
use crate::text::{when, when_known};
use crate::which::Which;

pub(super) fn facts(job: &JobInfo, children: ChildCounts) -> Html {
    let of_kind = Which::of(&job.kind, None);
    html! {
        dl.facts {
            dt { "Kind" } dd { a href=(of_kind.link("jobs")) { (job.kind) } }
            @if let Some(key) = &job.once_key { dt { "Once key" } dd { (key) } }
            @if let Some(lane) = &job.lane {
                dt { "Lane" } dd { a href=(Which { lane: lane.clone(), ..of_kind }.link("jobs")) { (lane) } }
            }
            @if let Some(parent) = job.parent { dt { "Parent" } dd { a href={ "job?id=" (parent) } { "Job " (parent) } } }
            @if children.total > 0 { dt { "Children" } dd.children { (children_of(job.id, children)) } }
            dt { "Priority" } dd { (job.priority.as_str()) }
            dt { "Enqueued" } dd { (when(job.created_at)) }
            @if let Some(due) = job.due_time() { dt { "Due" } dd { (when(due)) } }
            @if job.start_by.is_some() { dt { "Latest start" } dd { (when_known(job.start_by)) } }
            @if job.claimed_at.is_some() { dt { "Run began" } dd { (when_known(job.claimed_at)) } }
            @if job.lease_expires_at.is_some() { dt { "Lease ends" } dd { (when_known(job.lease_expires_at)) } }
            @if job.cancel_requested_at.is_some() {
                dt { @if is_cancelled_dead(job) { "Cancelled" } @else { "Asked to end" } }
                dd { (when_known(job.cancel_requested_at)) }
            }
            @if job.finished_at.is_some() { dt { "Ended" } dd { (when_known(job.finished_at)) } }
            @if let Some(worker) = &job.claimed_by { dt { "Worker" } dd { (worker) } }
            dt { "Runs" } dd { (job.run_count) }
            @if let Some(key) = &job.dedup_key { dt { "Dedup key" } dd { (key) } }
            @if let Some(trace) = &job.trace { dt { "Trace" } dd { code { (trace) } } }
        }
    }
}

fn children_of(parent: JobId, children: ChildCounts) -> Html {
    let all = Which::children_of(parent);
    let dead = Which { status: JobStatus::Dead.to_string(), ..all.clone() };
    let retrying = Which { state: PendingState::Retrying.to_string(), ..all.clone() };
    html! {
        a href=(all.link("jobs")) { (children) }
        @if children.dead > 0 { a.badge.dead href=(dead.link("jobs")) { "Show the dead" } }
        @if children.retrying > 0 { a.badge.retrying href=(retrying.link("jobs")) { "Show the retrying" } }
        @if let Some(until) = children.cools_until { a.badge.paused href="limits" { "Cooldown ends " (when(until)) } }
    }
}
