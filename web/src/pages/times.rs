//! How long the runs of each kind take, and how long their jobs wait.

use axum::extract::Query;
use maud::{Html, html};
use serde::Deserialize;
use venturi::internal::slowdown_since;
use venturi::{Histogram, KindTimings, TimedRuns};

use crate::chart::Period;
use crate::distribution::distribution;
use crate::frame::Shown;
use crate::page::Page;
use crate::table::Column::{Number, Text};
use crate::table::cards;
use crate::text::{length, none, number};
use crate::time_chart::{Measure, TimeChart};
use crate::visit::Visit;
use crate::which::Which;

#[derive(Deserialize)]
pub(crate) struct Asked {
    #[serde(default)]
    period: Period,
    /// The kind whose charts are large.
    kind: Option<String>,
}

/// A kind that has had runs in the last day.
struct Kind<'a> {
    hour: Option<&'a KindTimings>,
    day: &'a KindTimings,
}

pub(crate) async fn show(visit: Visit, Query(Asked { period, kind }): Query<Asked>) -> Shown {
    let (hours, days) = (visit.queue().timings().await?, visit.queue().daily_timings().await?);
    let with_hour = |day| Kind { day, hour: hours.iter().find(|hour| hour.kind == day.kind) };
    let mut kinds: Vec<Kind<'_>> = days.iter().map(with_hour).collect();
    kinds.sort_by(|one, other| other.slowdown().unwrap_or(1.0).total_cmp(&one.slowdown().unwrap_or(1.0)));
    let chosen = kind.as_deref().map(|name| (name, kinds.iter().find(|it| it.day.kind == name)));
    let other = if period == Period::Hour { Period::Day } else { Period::Hour };
    let body = html! {
        p {
            "The last " (period.pick("hour", "day")) ". "
            a href=(link(kind.as_deref(), other)) { "Show the last " (other.pick("hour", "day")) }
        }
        @if let Some((name, it)) = chosen { (details(name, it.and_then(|it| it.of(period)), period)) }
        @if kinds.is_empty() {
            p.empty { "No worker has reported a run in the last day." }
        } @else {
            @let times = ["Run time", "Run p95", "Wait", "Wait p95"].map(Number);
            @let columns = [Text("Kind"), Number("Runs")].into_iter().chain(times).chain([Text("Run times")]);
            (cards(Some("Kinds"), columns, html! { @for it in &kinds { (it.row(period)) } }))
        }
        p.small {
            "Run time and wait are medians, and 95 % of the runs stay below p95. Failed runs have no run time. A wait lasts from a job's due time to its claim. "
            "“Slower” compares the run times of the last hour with those of the last day. Dotted lines mark where workers have started."
        }
    };
    Ok(Page { name: "times", title: "Times".to_owned(), refreshes: true, body })
}

fn link(kind: Option<&str>, period: Period) -> String {
    let fields = kind.map(|kind| ("kind", kind)).into_iter().chain([("period", period.pick("hour", "day"))]);
    format!("times?{}", serde_urlencoded::to_string(Vec::from_iter(fields)).unwrap_or_default())
}

fn details(kind: &str, timings: Option<&KindTimings>, period: Period) -> Html {
    html! {
        section.timings {
            h2 { a href=(Which::of(kind, None).link("jobs")) { (kind) } }
            @if let Some(timings) = timings {
                (TimeChart::of(timings, Measure::RunTime, period).large())
                (TimeChart::of(timings, Measure::Wait, period).large())
                (distribution(&timings.whole.run_times))
            } @else {
                p.empty { "No run of this kind has ended in the last " (period.pick("hour", "day")) "." }
            }
        }
    }
}

impl Kind<'_> {
    fn of(&self, period: Period) -> Option<&KindTimings> {
        if period == Period::Hour { self.hour } else { Some(self.day) }
    }

    fn slowdown(&self) -> Option<f64> {
        slowdown_since(&self.hour?.whole.run_times, &self.day.whole.run_times)
    }

    fn row(&self, period: Period) -> Html {
        let timings = self.of(period);
        let time = |label: &str, of: fn(&TimedRuns) -> &Histogram, quantile: fn(&Histogram) -> Option<_>| {
            let time = timings.and_then(|it| quantile(of(&it.whole)));
            html! { td.number data-label=(label) { @if let Some(time) = time { (length(time)) } @else { (none()) } } }
        };
        html! {
            tr {
                th scope="row" {
                    a href=(link(Some(&self.day.kind), period)) { (self.day.kind) }
                    @if let Some(factor) = self.slowdown() { " " span.badge.warning { (format!("{factor:.1}× slower")) } }
                }
                td.number data-label="Runs" { (number(timings.map_or(0, |it| it.whole.waits.count()))) }
                (time("Run time", |it| &it.run_times, Histogram::median))
                (time("Run p95", |it| &it.run_times, Histogram::p95))
                (time("Wait", |it| &it.waits, Histogram::median))
                (time("Wait p95", |it| &it.waits, Histogram::p95))
                td { @if let Some(timings) = timings { (TimeChart::of(timings, Measure::RunTime, period).lines()) } }
            }
        }
    }
}
