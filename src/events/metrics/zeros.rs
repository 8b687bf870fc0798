//! Starts counters at zero. Prometheus sees no increase in a series that appears with 1, so an alarm would miss the first event.

use metrics::Label;

use super::names::*;
use super::series::Series;
use crate::job::info::JobStatus;
use crate::job::journal::JournalEvent;

const INCIDENT_NAMES: [&str; 11] = [
    "claim_lost",
    "late_result",
    "overruled",
    "degraded",
    "unclaimable",
    "schedule_problem",
    "spawner_lost",
    "slots_taken",
    "orphan",
    "defect",
    "left_claimed",
];
const OUTCOMES: [JournalEvent; 5] =
    [JournalEvent::Completed, JournalEvent::Retried, JournalEvent::Paused, JournalEvent::Dead, JournalEvent::Cancelled];

/// The reasons for a release that are worth an alarm. The many others are routine.
const ALARMING_RELEASES: [&str; 2] = ["shutdown_timeout", "batch_panicked"];

pub(super) fn start_queue(series: &Series) {
    series.counter(MISSED, &[]).increment(0);
    for link in ["queue", "stats"] {
        series.counter(LOST_LINKS, &[Label::new("link", link)]).increment(0);
    }
}

pub(super) fn start_worker(series: &Series, kinds: &[&'static str]) {
    series.gauge(WORKERS, &[]).increment(0.0);
    for name in [CLAIMED, MISSED] {
        series.counter(name, &[]).increment(0);
    }
    for link in ["work", "second", "watch"] {
        series.counter(LOST_LINKS, &[Label::new("link", link)]).increment(0);
    }
    for event in INCIDENT_NAMES {
        series.counter(INCIDENTS, &[Label::new("event", event)]).increment(0);
    }
    for kind in kinds {
        start_kind(series, kind);
    }
}

fn start_kind(series: &Series, kind: &'static str) {
    let kind = || Label::new("kind", kind);
    series.gauge(RUNS, &[kind()]).increment(0.0);
    for name in [ENQUEUED, STARTED, STEPS, FAILED_ATTEMPTS, EXPIRED] {
        series.counter(name, &[kind()]).increment(0);
    }
    for outcome in OUTCOMES {
        series.counter(SETTLED, &[kind(), Label::new("outcome", outcome.as_str())]).increment(0);
    }
    for status in [JobStatus::Pending, JobStatus::Dead, JobStatus::Cancelled] {
        series.counter(RECOVERED, &[kind(), Label::new("status", status.as_str())]).increment(0);
    }
    for reason in ALARMING_RELEASES {
        series.counter(RELEASED, &[kind(), Label::new("reason", reason)]).increment(0);
    }
}
