//! The numbers of several queues.

use std::sync::Arc;

use axum::extract::{Query, State};
use futures_util::future::join_all;
use maud::{Markup, html};
use venturi::r#async::Queue;
use venturi::{Error, JobStatus, KindStats, Stats, Throughput};

use super::overview::{Asked, MOST, runs, sum, sums};
use crate::chart::{Chart, Period};
use crate::failure::Failure;
use crate::frame::Shown;
use crate::page::Page;
use crate::places::Place;
use crate::table::Column::{Number, Text};
use crate::table::table;
use crate::text::{age, none, when};
use crate::which::Which;

/// The queues, in the order in which they are shown.
pub(crate) type Queues = Vec<(Place, Queue)>;

type Numbers = Result<(Stats, Vec<Throughput>), Error>;

pub(crate) async fn show(State(queues): State<Arc<Queues>>, Query(Asked { period, .. }): Query<Asked>) -> Shown {
    // At the same time, so that a server that is away delays the page only once.
    let numbers = join_all(queues.iter().map(|(_, queue)| numbers(queue, period))).await;
    let whole = whole(numbers.iter().flatten().map(|(stats, _)| stats));
    let body = html! {
        @if let Some(whole) = &whole {
            (sums(whole, None))
            (Chart::of(period, whole.at, numbers.iter().flatten().flat_map(|(_, throughput)| throughput)).large())
        }
        @let columns = [
            Text("Queue"), Number("Ready"), Number("Running"), Number("Scheduled"), Number("Dead"),
            Text("Oldest ready"), Text(period.pick("Last hour", "Last day")),
        ];
        (table(Some("Queues"), columns, html! {
            @for ((place, _), numbers) in queues.iter().zip(numbers) { (row(place, numbers, period)) }
        }))
        @if let Some(whole) = whole { p.small { "Counted at " (when(whole.at)) " UTC." } }
    };
    Ok(Page { name: "overview", title: "All queues".to_owned(), refreshes: true, body })
}

/// The kinds of all queues that have answered. `None` if none has.
fn whole<'a>(queues: impl Iterator<Item = &'a Stats> + Clone) -> Option<Stats> {
    let mut whole = queues.clone().next()?.clone();
    // Two queues may have the same kind, so its name gets a number.
    let named =
        |(nth, stats): (usize, &'a Stats)| stats.kinds.iter().map(move |(kind, it)| (format!("{nth} {kind}"), *it));
    whole.kinds = queues.enumerate().flat_map(named).collect();
    Some(whole)
}

async fn numbers(queue: &Queue, period: Period) -> Numbers {
    Ok((queue.stats_up_to(MOST).await?, runs(queue, period).await?))
}

fn row(place: &Place, numbers: Numbers, period: Period) -> Markup {
    let link = |page: &str| format!("{}/{page}", place.folder);
    let jobs = |stats: &Stats, of: fn(&KindStats) -> u64, status: JobStatus| {
        html! {
            td.number {
                @if of(&stats.total()) == 0 { (none()) } @else {
                    a href=(Which::of("", Some(status)).link(&link("jobs"))) { (sum(stats, of)) }
                }
            }
        }
    };
    html! {
        tr {
            th scope="row" { a href=(link("overview")) { (place.name) } }
            @match numbers {
                Ok((stats, throughput)) => {
                    (jobs(&stats, |it| it.ready, JobStatus::Pending)) (jobs(&stats, |it| it.claimed, JobStatus::Claimed))
                    (jobs(&stats, |it| it.scheduled, JobStatus::Pending)) (jobs(&stats, |it| it.dead, JobStatus::Dead))
                    td { @if let Some(oldest) = stats.total().oldest_ready { (age(oldest)) } @else { (none()) } }
                    td { (Chart::of(period, stats.at, &throughput).bars()) }
                }
                // Its own page says what to do.
                Err(error) => td colspan="6" { span.badge.error { (Failure::from(error).title()) } }
            }
        }
    }
}
