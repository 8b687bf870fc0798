//! The numbers of several queues.

use std::sync::Arc;

use axum::extract::{Query, State};
use futures_util::future::join_all;
use maud::{Markup, html};
use venturi::r#async::Queue;
use venturi::{Error, Throughput};

use super::overview::{Asked, runs};
use crate::chart::{Chart, Period};
use crate::counts::{self, Counts};
use crate::failure::Failure;
use crate::frame::Shown;
use crate::mounts::Mount;
use crate::page::Page;
use crate::table::Column::Text;
use crate::table::cards;

/// The queues, in the order in which they are shown.
pub(crate) type Queues = Vec<(Mount, Queue)>;

type Numbers = Result<(Counts, Vec<Throughput>), Error>;

pub(crate) async fn show(State(queues): State<Arc<Queues>>, Query(Asked { period, .. }): Query<Asked>) -> Shown {
    // At the same time, so that a server that is away delays the page only once.
    let numbers = join_all(queues.iter().map(|(_, queue)| numbers(queue, period))).await;
    let with_list = queues.iter().map(|(mount, _)| format!("{}/jobs", mount.folder)).zip(&numbers);
    let answered = Vec::from_iter(with_list.filter_map(|(list, numbers)| Some((list, &numbers.as_ref().ok()?.0))));
    let body = html! {
        @if let Some((_, first)) = answered.first() {
            dl.sums.of-queues { (counts::sums(&answered)) }
            (Chart::of(period, first.stats.at, numbers.iter().flatten().flat_map(|(_, throughput)| throughput)).large())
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

async fn numbers(queue: &Queue, period: Period) -> Numbers {
    Ok((Counts::read(queue).await?, runs(queue, period).await?))
}

fn row(mount: &Mount, numbers: Numbers, period: Period) -> Markup {
    let link = |page: &str| format!("{}/{page}", mount.folder);
    html! {
        tr {
            th scope="row" { a href=(link("overview")) { (mount.name) } }
            @match numbers {
                Ok((counts, throughput)) => {
                    @let stats = &counts.stats;
                    (counts.cells(None, &link("jobs")))
                    td.age data-label="Oldest due" { (counts::oldest_ready(&stats.total())) }
                    td { (Chart::of(period, stats.at, &throughput).bars()) }
                }
                // Its own page says what to do.
                Err(error) => td colspan="8" { span.badge.error { (Failure::from(error).title()) } }
            }
        }
    }
}
