//! Turns events into metrics of the `metrics` crate.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use metrics::{Unit, counter, describe_counter, describe_gauge, describe_histogram, gauge, histogram};
use parking_lot::Mutex;

use crate::events::observer::{Event, Observed, Observer};
use crate::job::id::JobId;
use crate::job::journal::JournalEvent;
use crate::job::stats::{KindStats, Stats};

const ENQUEUED: &str = "venturi_jobs_enqueued_total";
const MERGED: &str = "venturi_jobs_merged_total";
const CLAIMED: &str = "venturi_jobs_claimed_total";
const RECOVERED: &str = "venturi_jobs_recovered_total";
const STARTED: &str = "venturi_runs_started_total";
const SETTLED: &str = "venturi_runs_settled_total";
const STEPS: &str = "venturi_steps_total";
const EXPIRED: &str = "venturi_jobs_expired_total";
const RELEASED: &str = "venturi_runs_released_total";
const WAIT: &str = "venturi_wait_seconds";
const RUN: &str = "venturi_run_seconds";
const RUNS: &str = "venturi_runs";
const WORKERS: &str = "venturi_workers";
const JOBS: &str = "venturi_jobs";
const OLDEST: &str = "venturi_oldest_ready_seconds";
const INCIDENTS: &str = "venturi_incidents_total";
const REFUSED: &str = "venturi_statements_failed_total";
const LOST_LINKS: &str = "venturi_connections_lost_total";
const MISSED: &str = "venturi_events_missed_total";

/// The descriptions for the recorder. docs/operate/monitoring.md lists the metrics with their labels.
const COUNTERS: &[(&str, &str)] = &[
    (ENQUEUED, "Jobs that queues of this process have stored."),
    (MERGED, "Tasks that were merged into another job."),
    (CLAIMED, "Jobs that workers have claimed."),
    (RECOVERED, "Jobs whose lease had run out."),
    (EXPIRED, "Jobs that were cancelled, because they should have started earlier."),
    (STARTED, "Runs that were handed to their handlers."),
    (STEPS, "Steps whose result was stored."),
    (SETTLED, "Runs whose result was stored."),
    (RELEASED, "Jobs that were given back without a failure."),
    (INCIDENTS, "Events that should not happen, by name."),
    (REFUSED, "Statements that the server refused."),
    (LOST_LINKS, "Connections that were lost or could not be made."),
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
    (OLDEST, Unit::Seconds, "Time for which the oldest ready job has been due."),
];

/// The most kinds with gauges of their own for the jobs in the database. Any producer can invent kinds, and each takes five
/// series. An application has some dozens.
const MOST_KINDS: usize = 200;

/// Stands for all further kinds. No job has it.
const OTHER_KINDS: &str = "";

/// Turns events into metrics of the `metrics` crate. They go to the recorder that your application has installed.
///
/// Give one to [`observer`](Observer) when you build a worker or a queue. `docs/operate/monitoring.md` lists the names,
/// types and labels. A label has few different values, such as a kind or an outcome. Job IDs and worker names are
/// never labels.
///
/// The gauges of the jobs in the database need a queue that is built with `watch`.
///
/// Without a recorder, nothing is counted. With one, each event costs some hundred nanoseconds on the thread of the
/// observers.
///
/// ```
/// use venturi::Metrics;
///
/// // Install a recorder first, for example the one of metrics-exporter-prometheus.
/// let metrics = Metrics::new();
/// // Then: Worker::builder(app).observer(metrics) and Queue::builder(&database).observer(Metrics::new())
/// # fn observer(_: impl venturi::Observer) {}
/// # observer(metrics);
/// ```
#[derive(Debug, Default)]
pub struct Metrics {
    /// The runs that the gauges count. Each must be subtracted only once.
    runs: Mutex<RunsByWorker>,
    /// The kinds that have gauges of their own for the jobs in the database.
    kinds: Mutex<BTreeSet<String>>,
}

// A panic leaves the locked data complete.
impl std::panic::RefUnwindSafe for Metrics {}

/// The runs of each worker, with their kinds.
type RunsByWorker = BTreeMap<String, BTreeMap<(JobId, u32), &'static str>>;

impl Metrics {
    /// Creates an observer, and describes each metric to the recorder. So install the recorder first.
    #[must_use]
    pub fn new() -> Self {
        COUNTERS.iter().for_each(|(name, help)| describe_counter!(*name, Unit::Count, *help));
        HISTOGRAMS.iter().for_each(|(name, help)| describe_histogram!(*name, Unit::Seconds, *help));
        GAUGES.iter().for_each(|(name, unit, help)| describe_gauge!(*name, *unit, *help));
        Self::default()
    }

    fn worker_started(&self, worker: &str) {
        if self.runs.lock().insert(worker.to_owned(), BTreeMap::new()).is_none() {
            gauge!(WORKERS).increment(1.0);
        }
    }

    fn worker_stopped(&self, worker: &str) {
        self.forget_runs(worker);
        if self.runs.lock().remove(worker).is_some() {
            gauge!(WORKERS).decrement(1.0);
        }
    }

    fn run_started(&self, worker: &str, run: (JobId, u32), kind: &'static str) {
        counter!(STARTED, "kind" => kind).increment(1);
        if self.runs.lock().get_mut(worker).is_some_and(|runs| runs.insert(run, kind).is_none()) {
            gauge!(RUNS, "kind" => kind).increment(1.0);
        }
    }

    fn run_ended(&self, worker: &str, run: (JobId, u32)) {
        if let Some(kind) = self.runs.lock().get_mut(worker).and_then(|runs| runs.remove(&run)) {
            gauge!(RUNS, "kind" => kind).decrement(1.0);
        }
    }

    fn forget_runs(&self, worker: &str) {
        let runs = self.runs.lock().get_mut(worker).map(std::mem::take).unwrap_or_default();
        let kinds: BTreeSet<&str> = runs.values().copied().collect();
        for kind in kinds {
            let count = u32::try_from(runs.values().filter(|it| **it == kind).count()).unwrap_or(u32::MAX);
            gauge!(RUNS, "kind" => kind).decrement(f64::from(count));
        }
    }

    /// Kinds without jobs are missing in `stats`, and their gauges become 0.
    fn counted(&self, stats: &Stats) {
        let mut known = self.kinds.lock();
        for kind in stats.kinds.keys() {
            if known.len() < MOST_KINDS && !known.contains(kind) {
                known.insert(kind.clone());
            }
        }
        for kind in known.iter() {
            count_jobs(kind, &stats.kinds.get(kind).copied().unwrap_or_default());
        }
        if known.len() >= MOST_KINDS {
            let mut others = stats.clone();
            others.kinds.retain(|kind, _| !known.contains(kind));
            count_jobs(OTHER_KINDS, &others.total());
        }
    }

    /// Updates the gauges.
    fn gauge(&self, worker: &str, event: &Event) {
        match event {
            Event::WorkerStarted { .. } => self.worker_started(worker),
            Event::ShutdownState { state: "stopped", .. } => self.worker_stopped(worker),
            // The missed events may include the ends of runs. Forget all runs, so that none stays in the gauge.
            Event::Missed { .. } => self.forget_runs(worker),
            Event::Settled { job, run, .. }
            | Event::Released { job, run, .. }
            | Event::ClaimLost { job, run, .. }
            | Event::LeftClaimed { job, run, .. } => self.run_ended(worker, (*job, *run)),
            _ => {}
        }
    }
}

impl Observer for Metrics {
    fn observe(&self, observed: &Observed<'_>) {
        let worker = observed.worker.unwrap_or_default();
        self.gauge(worker, observed.event);
        match observed.event {
            Event::Enqueued { kind, .. } => counter!(ENQUEUED, "kind" => kind.to_string()).increment(1),
            Event::ScheduleFired { kind, .. } => counter!(ENQUEUED, "kind" => kind.clone()).increment(1),
            Event::Merged { kind, effect, .. } => {
                counter!(MERGED, "kind" => kind.to_string(), "effect" => effect.as_str()).increment(1);
            }
            Event::Claimed { count } => counter!(CLAIMED).increment(*count as u64),
            Event::Counted { stats } => self.counted(stats),
            Event::Started { job, run, kind, waited } => {
                self.run_started(worker, (*job, *run), kind);
                histogram!(WAIT, "kind" => *kind).record(*waited);
            }
            Event::Settled { kind, outcome, ran, .. } => settled(kind, *outcome, *ran),
            Event::StepStored { kind, .. } => counter!(STEPS, "kind" => *kind).increment(1),
            Event::Expired { kind, .. } => counter!(EXPIRED, "kind" => *kind).increment(1),
            Event::Released { kind, reason, .. } => {
                counter!(RELEASED, "kind" => *kind, "reason" => *reason).increment(1);
            }
            Event::Recovered { kind, status, .. } => {
                counter!(RECOVERED, "kind" => kind.to_string(), "status" => status.as_str()).increment(1);
            }
            Event::StatementFailed { statement, .. } => counter!(REFUSED, "statement" => *statement).increment(1),
            Event::LinkLost { link, .. } => counter!(LOST_LINKS, "link" => *link).increment(1),
            Event::Missed { events } => counter!(MISSED).increment(*events),
            Event::ClaimLost { .. }
            | Event::LateResult { .. }
            | Event::Overruled { .. }
            | Event::Degraded { .. }
            | Event::Unclaimable { .. }
            | Event::ScheduleProblem { .. }
            | Event::SpawnerLost { .. }
            | Event::SlotsTaken { .. }
            | Event::Orphan { .. }
            | Event::Defect { .. }
            | Event::LeftClaimed { .. } => counter!(INCIDENTS, "event" => observed.event.name()).increment(1),
            Event::WorkerStarted { .. }
            | Event::LinkUp { .. }
            | Event::ShutdownState { .. }
            | Event::Cooldown { .. } => {}
        }
    }
}

fn count_jobs(kind: &str, jobs: &KindStats) {
    let counts = [("ready", jobs.ready), ("scheduled", jobs.scheduled), ("claimed", jobs.claimed), ("dead", jobs.dead)];
    for (status, count) in counts {
        gauge!(JOBS, "kind" => kind.to_owned(), "status" => status).set(u32::try_from(count).unwrap_or(u32::MAX));
    }
    gauge!(OLDEST, "kind" => kind.to_owned()).set(jobs.oldest_ready.unwrap_or_default());
}

fn settled(kind: &'static str, outcome: JournalEvent, ran: Duration) {
    counter!(SETTLED, "kind" => kind, "outcome" => outcome.as_str()).increment(1);
    histogram!(RUN, "kind" => kind, "outcome" => outcome.as_str()).record(ran);
}

#[cfg(test)]
mod tests;
