//! The workers and their jobs.

use axum::extract::Query;
use maud::{Markup, html};
use venturi::{LiveWorker, WorkerClaims};

use super::{After, button, notice, question};
use crate::access::Access;
use crate::frame::Shown;
use crate::list::badge;
use crate::page::Page;
use crate::table::Column::{Number, Text};
use crate::table::cards;
use crate::text::{age, none, number, when};
use crate::visit::Visit;
use crate::which::Which;

/// The server's process that has kept a lease from ending.
#[derive(serde::Deserialize)]
pub(crate) struct Holder {
    process: Option<i32>,
}

pub(crate) async fn show(visit: Visit, Query(after): Query<After>, Query(holder): Query<Holder>) -> Shown {
    let workers = visit.queue().workers().await?;
    let live = visit.queue().live_workers().await?;
    let unserved = visit.queue().unserved_kinds().await?;
    let body = html! {
        (notice(after.done.as_deref()))
        @if let Some(process) = holder.process {
            p { "One such session is the server's process " (process) "." }
        }
        @for lost in workers.iter().filter(|it| !it.is_live) { (abandoned(&visit.access, lost)) }
        @if !unserved.is_empty() {
            p.failure {
                "These kinds have jobs, and no live worker runs them: "
                @for (nth, kind) in unserved.iter().enumerate() {
                    @if nth > 0 { ", " }
                    a href=(Which::of(kind, None).link("jobs")) { (kind) }
                }
            }
        }
        h2 { "Live workers" }
        (live_workers(&live, &workers))
        h2 { "Running jobs" }
        @if workers.is_empty() {
            p.empty { "No worker runs a job at this moment." }
        } @else {
            @let columns = [Text("Worker"), Number("Jobs"), Text("Lease left"), Text("Longest run"), Text("Kinds")];
            (cards(None, columns, html! {
                @for it in &workers {
                    tr {
                        th scope="row" { (it.worker) }
                        td.number data-label="Jobs" { (number(it.claims)) }
                        td data-label="Lease left" {
                            @if let Some(left) = it.lease_left { (age(left)) } @else {
                                span.badge.dead { "expired: " (number(it.expired)) }
                            }
                        }
                        td data-label="Longest run" {
                            @if let Some(run) = &it.oldest_run {
                                (age(run.ran)) ", " a href={ "job?id=" (run.job) } { "job " (run.job) } " (" (run.kind) ")"
                            } @else { (none()) }
                        }
                        td { (it.kinds.join(", ")) }
                    }
                }
            }))
        }
    };
    Ok(Page { name: "workers", title: "Workers".to_owned(), refreshes: true, body })
}

/// Says that the jobs of this worker are abandoned, and offers to free them.
pub(crate) fn abandoned(access: &Access, lost: &WorkerClaims) -> Markup {
    let explanation = "Other workers then recover all its jobs, and each counts a failure. Make sure that its process is gone, \
                       or its handlers may go on beside the next runs.";
    let end = button(access, "workers", &[("worker", &lost.worker)], "End them now");
    html! {
        p.failure {
            "The worker " (lost.worker) " is no longer live. Its jobs (" (number(lost.claims)) ") are abandoned: "
            @if lost.expired < lost.claims { "they count for their limits until their leases end." }
            @else { "their leases have ended, so a running worker recovers them." }
        }
        @if lost.expired < lost.claims { div.actions { (question(access, "End its leases", explanation, end)) } }
    }
}

fn live_workers(workers: &[LiveWorker], claims: &[WorkerClaims]) -> Markup {
    let jobs = |worker: &LiveWorker| claims.iter().find(|it| it.worker == worker.name).map_or(0, |it| it.claims);
    html! {
        @if workers.is_empty() {
            p.empty { "No worker has sent a heartbeat." }
        } @else {
            @let columns = [
                Text("Worker"), Text("State"), Number("Jobs"), Number("Slots"), Text("Version"), Text("Last seen"),
                Text("Kinds and their limits"),
            ];
            (cards(None, columns, html! {
                @for it in workers {
                    tr {
                        th scope="row" { (it.name) }
                        td.status { (badge(if it.expired { "expired" } else if jobs(it) > 0 { "busy" } else { "idle" })) }
                        td.number data-label="Jobs" { (number(jobs(it))) }
                        td.number data-label="Slots" { @if let Some(slots) = it.slots { (number(slots.into())) } @else { (none()) } }
                        td data-label="Version" { (it.version) }
                        td data-label="Last seen" { (when(it.last_seen)) }
                        td { @for kind in &it.kinds { div { (kind) } } }
                    }
                }
            }))
            p.small { "Workers report about once a minute. A killed one shows as expired within a minute and a half." }
        }
    }
}
