//! Starts counters at zero. Prometheus sees no increase in a series that appears with 1, so an alarm would miss the first event.

use super::facades::Label;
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
    series.count(MISSED, &[], 0);
    for link in ["queue", "stats"] {
        series.count(LOST_CONNECTIONS, &[Label::new("link", link)], 0);
    }
}

pub(super) fn start_worker(series: &Series, kinds: &[&'static str]) {
    series.add_to_gauge(WORKERS, &[], 0.0);
    for name in [CLAIMED, MISSED] {
        series.count(name, &[], 0);
    }
    for link in ["work", "second", "watch"] {
        series.count(LOST_CONNECTIONS, &[Label::new("link", link)], 0);
    }
    for event in INCIDENT_NAMES {
        series.count(INCIDENTS, &[Label::new("event", event)], 0);
    }
    for kind in kinds {
        start_kind(series, kind);
    }
}

fn start_kind(series: &Series, kind: &'static str) {
    let kind = || Label::new("kind", kind);
    series.add_to_gauge(RUNS, &[kind()], 0.0);
    for name in [ENQUEUED, STARTED, STEPS, FAILED_ATTEMPTS, UNREAD, EXPIRED] {
        series.count(name, &[kind()], 0);
    }
    for outcome in OUTCOMES {
        series.count(SETTLED, &[kind(), Label::new("outcome", outcome.as_str())], 0);
    }
    for status in [JobStatus::Pending, JobStatus::Dead, JobStatus::Cancelled] {
        series.count(RECOVERED, &[kind(), Label::new("status", status.as_str())], 0);
    }
    for reason in ALARMING_RELEASES {
        series.count(RELEASED, &[kind(), Label::new("reason", reason)], 0);
    }
}
