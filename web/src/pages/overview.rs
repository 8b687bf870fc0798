//! The numbers of all kinds, and a chart of their runs.

use std::collections::BTreeMap;

use axum::extract::Query;
use maud::{Markup, html};
use venturi::r#async::Queue;
use venturi::{Error, Failures, JobStatus, KindStats, PendingState, Stats, Throughput};

use super::{button, notice};
use crate::access::Access;
use crate::chart::{Chart, Period};
use crate::frame::Shown;
use crate::page::Page;
use crate::table::Column::{Number, Text};
use crate::table::cards;
use crate::text::{age, count, none, number, when};
use crate::visit::Visit;
use crate::which::Which;

/// Counting the jobs of a kind stops here, so that the page is quick and harmless.
pub(crate) const MOST: u32 = 1_000;

#[derive(serde::Deserialize)]
pub(crate) struct Asked {
    #[serde(default)]
    pub(crate) period: Period,
    done: Option<String>,
}

/// All that the page knows.
struct Overview {
    period: Period,
    stats: Stats,
    runs: BTreeMap<String, Vec<Throughput>>,
    failures: Failures,
    unserved: Vec<String>,
}

pub(crate) async fn show(visit: Visit, Query(Asked { period, done }): Query<Asked>) -> Shown {
    let all = Overview::read(visit.queue(), period).await?;
    let body = html! {
        (notice(done.as_deref()))
        (sums(&all.stats, all.retrying(None).as_deref().or(Some("0"))))
        (Chart::of(period, all.stats.at, all.runs.values().flatten()).large())
        @if all.stats.kinds.is_empty() {
            p.empty { "There are no jobs yet. Enqueue one, and it shows up here." }
        } @else {
            @let columns = [
                Text("Kind"), Number("Ready"), Number("Running"), Number("Scheduled"), Number("Retrying"), Number("Dead"),
                Text("Oldest ready"), Number("Last minute"), Text(period.pick("Last hour", "Last day")), Text(""),
            ];
            (cards(Some("Kinds"), columns, html! { @for (kind, it) in &all.stats.kinds { (all.row(&visit.access, kind, it)) } }))
        }
        p.small {
            "Counted at " (when(all.stats.at)) " UTC. “Last minute” is the number of jobs that ended then. "
            "A retrying job also counts as ready or scheduled."
        }
    };
    Ok(Page { name: "overview", title: "Overview".to_owned(), refreshes: true, body })
}

pub(crate) async fn runs(queue: &Queue, period: Period) -> Result<Vec<Throughput>, Error> {
    if period == Period::Hour { queue.throughput().await } else { queue.daily_throughput().await }
}

/// The number of all kinds, such as `1,200+`.
pub(crate) fn sum(stats: &Stats, of: fn(&KindStats) -> u64) -> String {
    let is_more = stats.kinds.values().any(|it| of(it) >= MOST.into());
    count(of(&stats.total()), if is_more { 0 } else { u64::MAX })
}

pub(crate) fn sums(stats: &Stats, retrying: Option<&str>) -> Markup {
    let all = stats.total();
    let sum = |of| sum(stats, of);
    let oldest = all.oldest_ready.map_or("–".to_owned(), age);
    html! {
        dl.sums {
            div { dt { "Ready" } dd { (sum(|it| it.ready)) } }
            div { dt { "Running" } dd { (sum(|it| it.claimed)) } }
            div { dt { "Scheduled" } dd { (sum(|it| it.scheduled)) } }
            @if let Some(jobs) = retrying { div.odd[!jobs.starts_with('0')] { dt { "Retrying" } dd { (jobs) } } }
            div.bad[all.dead > 0] { dt { "Dead" } dd { (sum(|it| it.dead)) } }
            div { dt { "Oldest ready" } dd { (oldest) } }
            div { dt { "Ended last minute" } dd { (number(all.finished_last_minute)) } }
        }
    }
}

impl Overview {
    async fn read(queue: &Queue, period: Period) -> Result<Self, Error> {
        let (mut stats, mut by_kind) = (queue.stats_up_to(MOST).await?, BTreeMap::<_, Vec<_>>::new());
        runs(queue, period).await?.into_iter().for_each(|it| by_kind.entry(it.kind.clone()).or_default().push(it));
        // A healthy kind has no jobs most of the time.
        let workers = queue.live_workers().await?.into_iter().filter(|it| !it.expired);
        for kind in workers.flat_map(|it| it.kinds).map(|it| it.kind).chain(by_kind.keys().cloned()) {
            stats.kinds.entry(kind).or_default();
        }
        let (failures, unserved) = (queue.failures_up_to(MOST).await?, queue.unserved_kinds().await?);
        Ok(Self { period, stats, runs: by_kind, failures, unserved })
    }

    /// The number of retrying jobs, of one kind or of all. `None` means that there are none.
    fn retrying(&self, kind: Option<&str>) -> Option<String> {
        let groups = self.failures.groups.iter().filter(|it| !it.is_dead && kind.is_none_or(|kind| it.kind == kind));
        let jobs: u64 = groups.map(|it| it.jobs).sum();
        // Other jobs may have used up the limit. A retrying job also counts as ready or scheduled.
        let is_exact = self.failures.has_all_retrying;
        let may_have_some = !is_exact
            && kind.is_none_or(|kind| self.stats.kinds.get(kind).is_some_and(|it| it.ready + it.scheduled > 0));
        (jobs > 0 || may_have_some).then(|| count(jobs, if is_exact { u64::MAX } else { 0 }))
    }

    fn row(&self, access: &Access, kind: &str, it: &KindStats) -> Markup {
        let cell = |label: &str, jobs: Option<String>, which: Which| {
            html! { td.number data-label=(label) { @if let Some(jobs) = jobs { a href=(which.link("jobs")) { (jobs) } } @else { (none()) } } }
        };
        let jobs = |label, jobs: u64, status| {
            cell(label, (jobs > 0).then(|| count(jobs, MOST.into())), Which::of(kind, Some(status)))
        };
        html! {
            tr {
                th scope="row" {
                    a href=(Which::of(kind, None).link("jobs")) { (kind) }
                    @if it.paused { " " span.badge.paused { "paused" } }
                    @if self.unserved.iter().any(|it| it == kind) { " " a.badge.dead href="workers" { "no worker" } }
                }
                (jobs("Ready", it.ready, JobStatus::Pending)) (jobs("Running", it.claimed, JobStatus::Claimed))
                (jobs("Scheduled", it.scheduled, JobStatus::Pending))
                (cell("Retrying", self.retrying(Some(kind)), Which::in_state(kind, PendingState::Retrying)))
                (jobs("Dead", it.dead, JobStatus::Dead))
                td data-label="Oldest ready" { @if let Some(oldest) = it.oldest_ready { (age(oldest)) } @else { (none()) } }
                td.number data-label="Last minute" { (number(it.finished_last_minute)) }
                td { (Chart::of(self.period, self.stats.at, self.runs.get(kind).into_iter().flatten()).bars()) }
                td {
                    @let (to, text) = if it.paused { ("resume", "Resume") } else { ("pause", "Pause") };
                    (button(access, "kind", &[("kind", kind), ("to", to)], text))
                }
            }
        }
    }
}
