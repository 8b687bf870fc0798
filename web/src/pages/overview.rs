//! The numbers of all kinds, and a chart of the last hour.

use axum::extract::Query;
use maud::{Markup, html};
use venturi::{JobStatus, KindStats, Stats, Throughput};

use super::{After, button, notice};
use crate::access::Access;
use crate::chart::LastHour;
use crate::frame::Shown;
use crate::page::Page;
use crate::table::Column::{Number, Text};
use crate::table::table;
use crate::text::{age, count, none, number, when};
use crate::visit::Visit;
use crate::which::Which;

/// Counting the jobs of a kind stops here, so that the page is quick and harmless.
pub(crate) const MOST: u32 = 1_000;

pub(crate) async fn show(visit: Visit, Query(after): Query<After>) -> Shown {
    let (stats, throughput) = (visit.queue().stats_up_to(MOST).await?, visit.queue().throughput().await?);
    let body = html! {
        (notice(after.done.as_deref()))
        (sums(&stats))
        (LastHour::of(stats.at, &throughput).large())
        @if stats.kinds.is_empty() {
            p.empty { "There are no jobs yet. Enqueue one, and it shows up here." }
        } @else {
            @let columns = [
                Text("Kind"), Number("Ready"), Number("Running"), Number("Scheduled"), Number("Dead"),
                Text("Oldest ready"), Number("Last minute"), Text("Last hour"), Text(""),
            ];
            (table(Some("Kinds"), columns, html! {
                @for (kind, it) in &stats.kinds { (row(&visit.access, kind, it, &stats, &throughput)) }
            }))
        }
        p.small { "Counted at " (when(stats.at)) " UTC. “Last minute” is the number of jobs that ended then." }
    };
    Ok(Page { name: "overview", title: "Overview".to_owned(), refreshes: true, body })
}

/// The number of all kinds, such as `1,200+`.
pub(crate) fn sum(stats: &Stats, of: fn(&KindStats) -> u64) -> String {
    let is_more = stats.kinds.values().any(|it| of(it) >= MOST.into());
    count(of(&stats.total()), if is_more { 0 } else { u64::MAX })
}

pub(crate) fn sums(stats: &Stats) -> Markup {
    let all = stats.total();
    let sum = |of| sum(stats, of);
    let oldest = all.oldest_ready.map_or("–".to_owned(), age);
    html! {
        dl.sums {
            div { dt { "Ready" } dd { (sum(|it| it.ready)) } }
            div { dt { "Running" } dd { (sum(|it| it.claimed)) } }
            div { dt { "Scheduled" } dd { (sum(|it| it.scheduled)) } }
            div.bad[all.dead > 0] { dt { "Dead" } dd { (sum(|it| it.dead)) } }
            div { dt { "Oldest ready" } dd { (oldest) } }
            div { dt { "Ended last minute" } dd { (number(all.finished_last_minute)) } }
        }
    }
}

fn row(access: &Access, kind: &str, it: &KindStats, stats: &Stats, throughput: &[Throughput]) -> Markup {
    let jobs = |jobs: u64, status: JobStatus| {
        html! {
            td.number {
                @if jobs == 0 { (none()) } @else {
                    a href=(Which::of(kind, Some(status)).link("jobs")) { (count(jobs, MOST.into())) }
                }
            }
        }
    };
    html! {
        tr {
            th scope="row" {
                a href=(Which::of(kind, None).link("jobs")) { (kind) }
                @if it.paused { " " span.badge.paused { "paused" } }
            }
            (jobs(it.ready, JobStatus::Pending)) (jobs(it.claimed, JobStatus::Claimed))
            (jobs(it.scheduled, JobStatus::Pending)) (jobs(it.dead, JobStatus::Dead))
            td { @if let Some(oldest) = it.oldest_ready { (age(oldest)) } @else { (none()) } }
            td.number { (number(it.finished_last_minute)) }
            td { (LastHour::of(stats.at, throughput.iter().filter(|it| it.kind == kind)).bars()) }
            td {
                @let (to, text) = if it.paused { ("resume", "Resume") } else { ("pause", "Pause") };
                (button(access, "kind", &[("kind", kind), ("to", to)], text))
            }
        }
    }
}
