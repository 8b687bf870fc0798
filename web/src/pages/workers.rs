//! The workers and their jobs.

use std::collections::BTreeMap;

use axum::extract::Query;
use maud::{Html, html};
use venturi::{LiveWorker, WorkerClaims};

use super::{After, button, notice, question};
use crate::access::Access;
use crate::frame::Shown;
use crate::list::badge;
use crate::page::Page;
use crate::table::Column::Text;
use crate::table::cards;
use crate::text::{age, counted, none, number, when_known};
use crate::visit::Visit;
use crate::which::Which;

/// The server's process that has kept a lease from ending.
#[derive(serde::Deserialize)]
pub(crate) struct Holder {
    process: Option<i32>,
}

/// One line of the page. A worker may have claims without a heartbeat, and the other way round.
struct Worker<'a> {
    name: &'a str,
    is_live: bool,
    heartbeat: Option<&'a LiveWorker>,
    claims: Option<&'a WorkerClaims>,
}

pub(crate) async fn show(visit: Visit, Query(after): Query<After>, Query(holder): Query<Holder>) -> Shown {
    let claims = visit.queue().workers().await?;
    let heartbeats = visit.queue().live_workers().await?;
    let unserved = visit.queue().unserved_kinds().await?;
    let (live, expired): (Vec<_>, Vec<_>) = join(&heartbeats, &claims).into_iter().partition(|it| it.is_live);
    let body = html! {
        (notice(after.done.as_deref()))
        @if let Some(process) = holder.process {
            p { "One such session was the server's process " (process) "." }
        }
        @for lost in claims.iter().filter(|it| !it.is_live) { (abandoned(&visit.access, lost)) }
        @if !unserved.is_empty() { (without_worker(&unserved)) }
        section #live {
            h2 { "Live workers" }
            @if live.is_empty() { p.empty { "No worker is live." } } @else { (table("Worker", &live)) }
        }
        @if !expired.is_empty() {
            section #expired {
                h2 { "Expired workers" }
                p.small { "They have stopped, or their heartbeat is overdue." }
                (table("Expired worker", &expired))
            }
        }
    };
    Ok(Page { name: "workers", title: "Workers".to_owned(), refreshes: true, body })
}

/// Says that the jobs of this worker are abandoned, and offers to free them.
pub(crate) fn abandoned(access: &Access, lost: &WorkerClaims) -> Html {
    let explanation = "Other workers then recover all its jobs, and each counts a failure. Make sure that its process is gone, \
                       or its handlers may go on beside the next runs.";
    let end = button(access, "workers", &[("worker", &lost.worker)], "End them now");
    html! {
        p.failure {
            "The worker " (lost.worker) " is no longer live. Its jobs (" (number(lost.claims)) ") are "
            a href=(Which::abandoned("").link("jobs")) { "abandoned" } ": "
            @if lost.expired < lost.claims { "they count for their limits until their leases end." }
            @else { "their leases have ended, so a running worker recovers them." }
        }
        @if lost.expired < lost.claims { div.actions { (question(access, "End its leases", explanation, end)) } }
    }
}

fn without_worker(kinds: &[String]) -> Html {
    html! {
        p.failure {
            "These kinds have jobs, and no live worker runs them: "
            @for (nth, kind) in kinds.iter().enumerate() {
                @if nth > 0 { ", " }
                a href=(Which::of(kind, None).link("jobs")) { (kind) }
            }
        }
    }
}

fn join<'a>(heartbeats: &'a [LiveWorker], claims: &'a [WorkerClaims]) -> Vec<Worker<'a>> {
    let mut workers = BTreeMap::new();
    for it in heartbeats {
        workers.insert(&it.name, Worker { name: &it.name, is_live: !it.expired, heartbeat: Some(it), claims: None });
    }
    for it in claims {
        let unlisted = Worker { name: &it.worker, is_live: it.is_live, heartbeat: None, claims: None };
        workers.entry(&it.worker).or_insert(unlisted).claims = Some(it);
    }
    workers.into_values().collect()
}

/// A refresh tells tables apart by their first title.
fn table(title: &'static str, workers: &[Worker<'_>]) -> Html {
    let columns = [title, "State", "Use of slots", "Longest run", "Lease left", "Last seen", "Kinds"].map(Text);
    html! { div.workers { (cards(None, columns, html! { @for worker in workers { (row(worker)) } })) } }
}

fn row(worker: &Worker<'_>) -> Html {
    let jobs = worker.claims.map_or(0, |it| it.claims);
    let state = match (worker.is_live, jobs) {
        (false, _) => "expired",
        (true, 0) => "idle",
        (true, _) => "busy",
    };
    html! {
        tr {
            th scope="row" { (worker.name) }
            td.status { (badge(state)) }
            td.slots { (slots(jobs, worker.heartbeat.and_then(|it| it.slots))) }
            td.longest data-label="Longest run" { (longest_run(worker.claims)) }
            td.status data-label="Lease left" { (worker.claims.map_or_else(none, lease)) }
            td data-label="Last seen" { (when_known(worker.heartbeat.map(|it| it.last_seen))) }
            td.kinds { (kinds(worker)) }
        }
    }
}

/// The server knows only claims. A batch takes one slot for many, and a job that is fetched ahead
/// takes none. So the bar stops at its end, and the words never call jobs slots.
fn slots(jobs: u64, slots: Option<u32>) -> Html {
    html! {
        @if let Some(slots) = slots.map(u64::from) {
            progress value=(jobs.min(slots)) max=(slots.max(1)) aria-label="Use of slots" {}
            (counted(jobs, "job")) ", " (counted(slots, "slot"))
            @if jobs > slots { small { "batched or fetched ahead" } }
        } @else {
            (counted(jobs, "job"))
        }
    }
}

fn longest_run(claims: Option<&WorkerClaims>) -> Html {
    let Some(run) = claims.and_then(|it| it.oldest_run.as_ref()) else { return none() };
    html! { (age(run.ran)) ", " a href={ "job?id=" (run.job) } title={ (run.kind) ", job " (run.job) } { (run.kind) } }
}

fn lease(claims: &WorkerClaims) -> Html {
    html! {
        @if let Some(left) = claims.lease_left { (age(left)) } @else {
            span.badge.dead { "expired: " (number(claims.expired)) }
        }
    }
}

fn kinds(worker: &Worker<'_>) -> Html {
    let running = worker.claims.map(|it| it.kinds.as_slice()).unwrap_or_default();
    let count = worker.heartbeat.map_or(running.len(), |it| it.kinds.len());
    html! {
        details {
            summary { (counted(count as u64, "kind")) }
            // A refresh knows an open fold by this.
            input type="hidden" name="worker" value=(worker.name);
            @if let Some(heartbeat) = worker.heartbeat {
                ul {
                    @for kind in &heartbeat.kinds {
                        li { (kind) @if running.contains(&kind.kind) { " " (badge("running")) } }
                    }
                }
                small { "venturi " (heartbeat.version) }
            } @else {
                ul { @for kind in running { li { (kind) } } }
            }
        }
    }
}
