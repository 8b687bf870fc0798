//! Shows how long the runs of each kind take, and how long their jobs wait.

use std::time::{Duration, SystemTime};

use serde_json::{Value, json};
use venturi::blocking::Queue;
use venturi::internal::slowdown_since;
use venturi::{Histogram, KindTimings, TimedRuns};

use crate::answer::{Answer, Table, answer};
use crate::args::Times;
use crate::failure::Failure;
use crate::show::instant;

const MINUTE: Duration = Duration::from_secs(60);

const TIMES: [&str; 5] = ["RUNS", "RUN TIME", "RUN P95", "WAIT", "WAIT P95"];

pub(crate) fn run(queue: &Queue, asked: &Times, as_json: bool) -> Result<Answer, Failure> {
    let (hours, days) = (queue.timings()?, queue.daily_timings()?);
    let slowdown = |kind: &str| {
        let [hour, day] = [&hours, &days].map(|all| all.iter().find(|it| it.kind == kind));
        slowdown_since(&hour?.whole.run_times, &day?.whole.run_times)
    };
    let all = if asked.day { &days } else { &hours };
    let chosen = all.iter().filter(|it| asked.kind.as_ref().is_none_or(|kind| *kind == it.kind));
    let mut kinds: Vec<(&KindTimings, Option<f64>)> = chosen.map(|it| (it, slowdown(&it.kind))).collect();
    kinds.sort_by(|(_, one), (_, other)| other.unwrap_or(1.0).total_cmp(&one.unwrap_or(1.0)));
    let documents = || Value::from_iter(kinds.iter().map(|(it, slowdown)| document(it, *slowdown)));
    answer(as_json, documents, || {
        let (period, step) = if asked.day { ("day", 30 * MINUTE) } else { ("hour", MINUTE) };
        let below = match kinds.as_slice() {
            [] if asked.kind.is_some() => format!("\n\nno run of this kind has ended in the last {period}"),
            [] => format!("\n\nno worker has reported a run in the last {period}"),
            _ => format!("\n\nmedians and p95 of the last {period}"),
        };
        let table = if asked.kind.is_some() { parts(kinds.first().map(|(it, _)| *it), step) } else { of_kinds(&kinds) };
        Answer::Table(table, below)
    })
}

fn of_kinds(kinds: &[(&KindTimings, Option<f64>)]) -> Table {
    let row = |(it, slowdown): &(&KindTimings, Option<f64>)| {
        let change = slowdown.map(|factor| format!("{factor:.1}x slower")).unwrap_or_default();
        [vec![it.kind.clone()], cells(&it.whole), vec![change]].concat()
    };
    Table::new(&[&["KIND"], TIMES.as_slice(), &["HOUR TO DAY"]].concat(), kinds.iter().map(row))
        .optional(&["HOUR TO DAY"])
        .cuts(&[("KIND", 16)])
        .drops(&["RUNS", "WAIT"])
}

/// A row for each minute or half hour. The start of a worker stands in the first row that it may have changed.
fn parts(kind: Option<&KindTimings>, step: Duration) -> Table {
    let (parts, mut starts) = kind.map_or((&[][..], &[][..]), |it| (&it.parts, &it.worker_starts));
    let mut rows = Vec::new();
    for part in parts {
        let (before, later) = starts.split_at(starts.partition_point(|start| *start < part.since + step));
        let mark = if before.is_empty() { "" } else { "workers started" };
        rows.push([vec![minute(part.since)], cells(part), vec![mark.to_owned()]].concat());
        starts = later;
    }
    Table::new(&[&["FROM (UTC)"], TIMES.as_slice(), &["NOTE"]].concat(), rows)
        .optional(&["NOTE"])
        .drops(&["RUNS", "WAIT"])
}

/// Such as `2027-01-01 14:05`.
fn minute(at: SystemTime) -> String {
    instant(at).replace('T', " ").chars().take("2027-01-01 14:05".len()).collect()
}

fn cells(it: &TimedRuns) -> Vec<String> {
    let times = [it.run_times.median(), it.run_times.p95(), it.waits.median(), it.waits.p95()];
    let cell = |time: Option<Duration>| time.map_or_else(|| "-".to_owned(), venturi_web::length);
    [it.waits.count().to_string()].into_iter().chain(times.map(cell)).collect()
}

fn document(it: &KindTimings, slowdown: Option<f64>) -> Value {
    let seconds = |times: &Histogram| json!({ "median": times.median().map(|it| it.as_secs_f64()), "p95": times.p95().map(|it| it.as_secs_f64()) });
    let timing = |it: &TimedRuns| {
        json!({
            "since": instant(it.since), "runs": it.waits.count(),
            "run_seconds": seconds(&it.run_times), "wait_seconds": seconds(&it.waits),
        })
    };
    json!({
        "kind": it.kind, "slowdown": slowdown, "whole": timing(&it.whole), "parts": Value::from_iter(it.parts.iter().map(timing)),
        "worker_starts": Value::from_iter(it.worker_starts.iter().copied().map(instant)),
    })
}
