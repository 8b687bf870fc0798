//! The numbers of several queues.

use std::sync::Arc;

use axum::extract::{Query, State};
use futures_util::future::join_all;
use maud::{Html, html};
use venturi::r#async::Queue;
use venturi::{Error, Throughput};

use super::overview::{Asked, blockages, runs};
use crate::chart::{Chart, Period};
use crate::counts::{self, Counts};
use crate::failure::Failure;
use crate::frame::Shown;
use crate::mounts::Mount;
use crate::page::Page;
use crate::table::Column::Text;
use crate::table::cards;
use crate::text::counted;

/// The queues, in the order in which they are shown.
pub(crate) type Queues = Vec<(Mount, Queue)>;

/// All that the page knows of a queue.
struct Numbers {
    counts: Counts,
    runs: Vec<Throughput>,
    has_worker: bool,
    unserved: Vec<String>,
}

pub(crate) async fn show(State(queues): State<Arc<Queues>>, Query(Asked { period, .. }): Query<Asked>) -> Shown {
    // At the same time, so that a server that is away delays the page only once.
    let numbers = join_all(queues.iter().map(|(_, queue)| Numbers::read(queue, period))).await;
    let (mut answered, mut missing) = (Vec::new(), Vec::new());
    for ((mount, _), numbers) in queues.iter().zip(&numbers) {
        match numbers {
            Ok(numbers) => answered.push((format!("{}/jobs", mount.folder), &numbers.counts)),
            Err(_) => missing.push(mount.name.as_str()),
        }
    }
    let body = html! {
        @if let Some((_, first)) = answered.first() {
            @if !missing.is_empty() {
                p.failure { "The sums and the chart leave out " (missing.join(", ")) ". " a href="#queues" { "The table says why." } }
            }
            dl.sums.of-queues { (counts::sums(&answered)) }
            (Chart::of(period, first.stats.at, numbers.iter().flatten().flat_map(|it| &it.runs)).large())
        }
        @let rest = [Text("Oldest due"), Text(period.pick("Last hour", "Last day"))];
        @let columns = [Text("Queue")].into_iter().chain(counts::columns()).chain(rest);
        div.counts #queues {
            (cards(Some("Queues"), columns, html! {
                @for ((mount, _), numbers) in queues.iter().zip(numbers) { (row(mount, numbers, period)) }
            }))
        }
    };
    Ok(Page { name: "overview", title: "All queues".to_owned(), refreshes: true, body })
}

fn row(mount: &Mount, numbers: Result<Numbers, Error>, period: Period) -> Html {
    let folder = format!("{}/", mount.folder);
    let list = format!("{folder}jobs");
    html! {
        tr {
            th scope="row" {
                a href={ (folder) "overview" } { (mount.name) }
                @if let Ok(numbers) = &numbers { (numbers.badges(&folder)) }
            }
            @match numbers {
                Ok(Numbers { counts, runs, .. }) => {
                    (counts.cells(None, &list))
                    td.age data-label="Oldest due" { (counts.oldest_due(None, &list)) }
                    td { (Chart::of(period, counts.stats.at, &runs).bars()) }
                }
                // Its own page says what to do.
                Err(error) => td colspan="8" { span.badge.error { (Failure::from(error).title()) } }
            }
        }
    }
}

impl Numbers {
    async fn read(queue: &Queue, period: Period) -> Result<Self, Error> {
        Ok(Self {
            counts: Counts::read(queue).await?,
            runs: runs(queue, period).await?,
            has_worker: queue.live_workers().await?.iter().any(|worker| !worker.expired),
            unserved: queue.unserved_kinds().await?,
        })
    }

    /// What keeps jobs of this queue from running.
    fn badges(&self, folder: &str) -> Html {
        let paused = self.counts.stats.kinds.values().filter(|it| it.paused).count() as u64;
        html! {
            @if paused > 0 { " " a.badge.paused href={ (folder) "overview" } { (counted(paused, "kind")) " paused" } }
            @if !self.has_worker {
                " " a.badge.dead href={ (folder) "workers" } { "no worker" }
            } @else if !self.unserved.is_empty() {
                " " a.badge.dead href={ (folder) "workers" } { (counted(self.unserved.len() as u64, "kind")) " without a worker" }
            }
            (blockages(&self.counts.stats.total(), "", folder))
        }
    }
}
