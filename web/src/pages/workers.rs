//! The workers and their jobs.

use maud::{Markup, html};
use venturi::LiveWorker;

use crate::frame::Shown;
use crate::page::Page;
use crate::table::Column::{Number, Text};
use crate::table::table;
use crate::text::{age, none, number, when};
use crate::visit::Visit;

pub(crate) async fn show(visit: Visit) -> Shown {
    let workers = visit.queue().workers().await?;
    let live = visit.queue().live_workers().await?;
    let body = html! {
        h2 { "Live workers" }
        (live_workers(&live))
        h2 { "Running jobs" }
        @if workers.is_empty() {
            p.empty { "No worker runs a job at this moment." }
        } @else {
            @let columns = [Text("Worker"), Number("Jobs"), Text("Lease left"), Text("Longest run"), Text("Kinds")];
            (table(None, columns, html! {
                @for it in &workers {
                    tr {
                        th scope="row" { (it.worker) }
                        td.number { (number(it.claims)) }
                        td {
                            @if let Some(left) = it.lease_left { (age(left)) } @else {
                                span.badge.dead { "run out: " (number(it.expired)) }
                            }
                        }
                        td {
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

fn live_workers(workers: &[LiveWorker]) -> Markup {
    html! {
        @if workers.is_empty() {
            p.empty { "No worker has sent a heartbeat." }
        } @else {
            @let columns = [
                Text("Worker"), Text("Version"), Number("Slots"), Text("Last seen"), Text("Kinds and their limits"),
            ];
            (table(None, columns, html! {
                @for it in workers {
                    tr {
                        th scope="row" { (it.name) }
                        td { (it.version) }
                        td.number { @if let Some(slots) = it.slots { (number(slots.into())) } @else { (none()) } }
                        td { (when(it.last_seen)) @if it.expired { " " span.badge.dead { "expired" } } }
                        td { @for kind in &it.kinds { div { (kind) } } }
                    }
                }
            }))
        }
    }
}
