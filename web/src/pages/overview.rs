//! The numbers of all kinds, and a chart of their runs.

use std::collections::BTreeMap;

use axum::extract::Query;
use maud::{Html, html};
use venturi::r#async::Queue;
use venturi::{Cooldown, Error, KindStats, LiveWorker, Throughput};

use super::limits::cooling;
use super::{button, notice};
use crate::access::Access;
use crate::chart::{Chart, Period};
use crate::counts::{self, Counts};
use crate::frame::Shown;
use crate::page::Page;
use crate::table::Column::{Number, Text};
use crate::table::cards;
use crate::text::{count, counted, none, number, when};
use crate::visit::Visit;
use crate::which::Which;

/// The page "Limits" has all cooldowns.
const COOLDOWNS: usize = 5;
/// The library returns no more cooldowns than this.
const LISTED_COOLDOWNS: u64 = 1_000;

#[derive(serde::Deserialize)]
pub(crate) struct Asked {
    #[serde(default)]
    pub(crate) period: Period,
    done: Option<String>,
}

/// All that the page knows.
struct Overview {
    period: Period,
    counts: Counts,
    runs: BTreeMap<String, Vec<Throughput>>,
    workers: Vec<LiveWorker>,
    cooldowns: Vec<Cooldown>,
    unserved: Vec<String>,
}

pub(crate) async fn show(visit: Visit, Query(Asked { period, done }): Query<Asked>) -> Shown {
    let all = Overview::read(&visit, period).await?;
    let body = html! {
        (notice(done.as_deref()))
        (all.sums())
        (Chart::of(period, all.counts.stats.at, all.runs.values().flatten()).large())
        @if all.counts.stats.kinds.is_empty() {
            p.empty { "There are no jobs yet. Enqueue one, and it shows up here." }
        } @else {
            @let rest = [Text("Oldest due"), Number("Finished last minute"), Text(period.pick("Last hour", "Last day")), Text("")];
            @let columns = [Text("Kind")].into_iter().chain(counts::columns()).chain(rest);
            div.counts {
                (cards(Some("Kinds"), columns, html! { @for (kind, it) in &all.counts.stats.kinds { (all.row(&visit.access, kind, it)) } }))
            }
        }
        (all.cooldowns(&visit.access))
    };
    Ok(Page { name: "overview", title: "Overview".to_owned(), refreshes: true, body })
}

pub(crate) async fn runs(queue: &Queue, period: Period) -> Result<Vec<Throughput>, Error> {
    if period == Period::Hour { queue.throughput().await } else { queue.daily_throughput().await }
}

/// The badges for abandoned jobs and stopped lanes. An empty kind means all, and `folder` is the
/// path to the pages of their queue.
pub(super) fn blockages(it: &KindStats, kind: &str, folder: &str) -> Html {
    html! {
        @if it.abandoned > 0 {
            " " a.badge.dead href={ (folder) (Which::abandoned(kind).link("jobs")) } { (number(it.abandoned)) " abandoned" }
        }
        @if it.stopped_lanes > 0 {
            " " a.badge.dead href={ (folder) "limits#lanes" } { (counted(it.stopped_lanes, "lane")) " stopped" }
        }
    }
}

impl Overview {
    async fn read(visit: &Visit, period: Period) -> Result<Self, Error> {
        let queue = visit.queue();
        let mut counts = visit.counts().await?;
        let mut by_kind = BTreeMap::<_, Vec<_>>::new();
        for minute in runs(queue, period).await? {
            by_kind.entry(minute.kind.clone()).or_default().push(minute);
        }
        let mut workers = queue.live_workers().await?;
        workers.retain(|worker| !worker.expired);
        // A healthy kind has no jobs most of the time.
        for kind in workers.iter().flat_map(|it| &it.kinds).map(|it| &it.kind).chain(by_kind.keys()) {
            counts.stats.kinds.entry(kind.clone()).or_default();
        }
        let cooldowns = queue.cooldowns().await?;
        let unserved = queue.unserved_kinds().await?;
        Ok(Self { period, counts, runs: by_kind, workers, cooldowns, unserved })
    }

    fn sums(&self) -> Html {
        let last_seen = self.workers.iter().map(|worker| worker.last_seen).max();
        html! {
            dl.sums {
                (counts::sums(&[("jobs".to_owned(), &self.counts)]))
                div.wide.bad[self.workers.is_empty()] {
                    dt { a href="workers" { "Workers" } }
                    dd { (number(self.workers.len() as u64)) @if let Some(at) = last_seen { " " small { "seen " (when(at)) } } }
                }
                div.wide.odd[!self.cooldowns.is_empty()] {
                    dt { a href="limits" { "Cooldowns" } }
                    dd { (count(self.cooldowns.len() as u64, LISTED_COOLDOWNS)) }
                }
            }
        }
    }

    fn cooldowns(&self, access: &Access) -> Html {
        let longest = self.cooldowns.get(..COOLDOWNS).unwrap_or(&self.cooldowns);
        html! {
            @if !longest.is_empty() { section { h2 { "Cooldowns" } (cooling(access, longest)) } }
            @if self.cooldowns.len() > COOLDOWNS { p { a href="limits" { "More cooldowns" } } }
        }
    }

    fn row(&self, access: &Access, kind: &str, it: &KindStats) -> Html {
        html! {
            tr {
                th scope="row" {
                    a href=(Which::of(kind, None).link("jobs")) { (kind) }
                    @if it.paused { " " span.badge.paused { "paused" } }
                    @if self.unserved.iter().any(|it| it == kind) { " " a.badge.dead href="workers" { "no worker" } }
                    (blockages(it, kind, ""))
                    @if self.cooldowns.iter().any(|it| it.kind == kind) { " " a.badge.paused href="limits" { "cooldown" } }
                }
                (self.counts.cells(Some(kind), "jobs"))
                td.age data-label="Oldest due" { (self.counts.oldest_due(Some(kind), "jobs")) }
                td.number data-label="Finished last minute" {
                    @if it.finished_last_minute == 0 { (none()) } @else {
                        a href=(self.counts.last_minute(kind).link("jobs")) { (self.counts.finished(Some(kind))) }
                    }
                }
                td { (Chart::of(self.period, self.counts.stats.at, self.runs.get(kind).into_iter().flatten()).bars()) }
                td {
                    @let (to, text) = if it.paused { ("resume", "Resume") } else { ("pause", "Pause") };
                    (button(access, "kind", &[("kind", kind), ("to", to)], text))
                }
            }
        }
    }
}
