//! The names and descriptions of the metrics.

use super::facades::{Shape, Unit, describe};

pub(super) const ENQUEUED: &str = "venturi_jobs_enqueued_total";
pub(super) const MERGED: &str = "venturi_jobs_merged_total";
pub(super) const CLAIMED: &str = "venturi_jobs_claimed_total";
pub(super) const RECOVERED: &str = "venturi_jobs_recovered_total";
pub(super) const STARTED: &str = "venturi_runs_started_total";
pub(super) const SETTLED: &str = "venturi_runs_settled_total";
pub(super) const STEPS: &str = "venturi_steps_total";
pub(super) const FAILED_ATTEMPTS: &str = "venturi_step_attempts_failed_total";
pub(super) const UNREAD: &str = "venturi_signals_unread_total";
pub(super) const EXPIRED: &str = "venturi_jobs_expired_total";
pub(super) const RELEASED: &str = "venturi_runs_released_total";
pub(super) const WAIT: &str = "venturi_wait_seconds";
pub(super) const RUN: &str = "venturi_run_seconds";
pub(super) const RUNS: &str = "venturi_runs";
pub(super) const WORKERS: &str = "venturi_workers";
pub(super) const JOBS: &str = "venturi_jobs";
pub(super) const RETRYING: &str = "venturi_retrying_jobs";
pub(super) const ABANDONED: &str = "venturi_abandoned_jobs";
pub(super) const STOPPED_LANES: &str = "venturi_stopped_lanes";
pub(super) const OLDEST: &str = "venturi_oldest_ready_seconds";
pub(super) const WORKER_WAIT: &str = "venturi_waits_for_worker_seconds";
pub(super) const PAUSED: &str = "venturi_kind_paused";
pub(super) const RUNNABLE: &str = "venturi_has_runnable_jobs";
pub(super) const COUNTED_AT: &str = "venturi_counted_timestamp_seconds";
pub(super) const PARTIAL: &str = "venturi_counts_are_partial";
pub(super) const HORIZON_TRANSACTIONS: &str = "venturi_horizon_age_transactions";
pub(super) const HORIZON_AGE: &str = "venturi_horizon_age_seconds";
pub(super) const LIVE_SIZE: &str = "venturi_live_size_bytes";
pub(super) const INCIDENTS: &str = "venturi_incidents_total";
pub(super) const REFUSED: &str = "venturi_statements_failed_total";
pub(super) const LOST_CONNECTIONS: &str = "venturi_connections_lost_total";
pub(super) const MISSED: &str = "venturi_events_missed_total";

/// The descriptions for the recorder. docs/operate/monitoring.md lists the metrics with their labels.
const COUNTERS: &[(&str, &str)] = &[
    (ENQUEUED, "Jobs that this process has stored, including children and the jobs of schedules."),
    (MERGED, "Tasks that were merged into another job."),
    (CLAIMED, "Jobs that workers have claimed."),
    (RECOVERED, "Jobs whose lease had run out."),
    (EXPIRED, "Jobs that were cancelled, because they should have started earlier."),
    (STARTED, "Runs that were handed to their handlers."),
    (STEPS, "Steps whose result was stored."),
    (FAILED_ATTEMPTS, "Attempts of steps that have failed."),
    (UNREAD, "Signals that their jobs had not read when they ended."),
    (SETTLED, "Runs whose result was stored."),
    (RELEASED, "Jobs that were given back without a failure."),
    (INCIDENTS, "Events that should not happen, by name."),
    (REFUSED, "Statements that the server refused."),
    (LOST_CONNECTIONS, "Connections that were lost or could not be made."),
    (MISSED, "Events that were dropped because observers were too slow."),
];
const HISTOGRAMS: &[(&str, &str)] = &[
    (WAIT, "Time from the due time of a job to its claim, by the database's clock."),
    (RUN, "Time from the start of a handler to its end."),
];
const GAUGES: &[(&str, Unit, &str)] = &[
    (RUNS, Unit::Count, "Runs that have started and are not settled."),
    (WORKERS, Unit::Count, "Workers that have started and not stopped."),
    (JOBS, Unit::Count, "Jobs in the database that are not completed or cancelled."),
    (RETRYING, Unit::Count, "Pending jobs whose last run or step has failed."),
    (ABANDONED, Unit::Count, "Claimed jobs whose workers are no longer live."),
    (STOPPED_LANES, Unit::Count, "Ordered lanes that a dead job has stopped."),
    (OLDEST, Unit::Seconds, "Time for which the oldest ready job has been due."),
    (
        WORKER_WAIT,
        Unit::Seconds,
        "Time for which the oldest job has been due that no pause, limit or cooldown holds back.",
    ),
    (PAUSED, Unit::Count, "1 if the kind is paused, and otherwise 0."),
    (
        RUNNABLE,
        Unit::Count,
        "1 if a job runs or could start now, or a schedule or a workflow waits for a worker, and otherwise 0.",
    ),
    (COUNTED_AT, Unit::Seconds, "When the jobs in the database were last counted, as a Unix time."),
    (PARTIAL, Unit::Count, "1 if the last count may have missed jobs among very many dead rows, and otherwise 0."),
    (HORIZON_TRANSACTIONS, Unit::Count, "Transactions whose dead rows vacuum has to keep for a snapshot or a slot."),
    (HORIZON_AGE, Unit::Seconds, "Age of the oldest visible transaction that keeps vacuum from removing rows."),
    (LIVE_SIZE, Unit::Bytes, "Size of the table of unfinished jobs, with its indexes and dead rows."),
];

pub(super) fn describe_all() {
    COUNTERS.iter().for_each(|(name, help)| describe(name, Shape::Counter, Unit::Count, help));
    HISTOGRAMS.iter().for_each(|(name, help)| describe(name, Shape::Histogram, Unit::Seconds, help));
    GAUGES.iter().for_each(|(name, unit, help)| describe(name, Shape::Gauge, *unit, help));
}
