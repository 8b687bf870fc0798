//! Turns events into metrics of the `metrics` crate.

mod facades;
mod names;
mod series;
mod zeros;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use parking_lot::Mutex;

use crate::events::observer::{Event, EventSource, Observed, Observer};
use crate::job::enqueued::Effect;
use crate::job::id::JobId;
use crate::job::journal::JournalEvent;
use crate::job::stats::{KindStats, Stats};

use facades::Label;
use names::*;
use series::Series;

/// The most kinds with gauges of their own for the jobs in the database. Any producer can invent kinds, and each takes six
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
/// All series have the label `schema`, unless the schema is the default `venturi`. A worker starts the counters of its
/// kinds at zero, so that an alarm sees the first event.
///
/// The gauges of the jobs in the database need a queue that is built with `watch`.
///
/// Without a recorder, nothing is counted. With one, each event costs some hundred nanoseconds on the thread of the
/// observers.
///
/// ```
/// use venturi::monitor::Metrics;
///
/// // Install a recorder first, for example the one of metrics-exporter-prometheus.
/// let metrics = Metrics::new();
/// // Then: Worker::builder(app).observer(metrics) and Queue::builder(&database).observer(Metrics::new())
/// # fn observer(_: impl venturi::monitor::Observer) {}
/// # observer(metrics);
/// ```
#[derive(Debug, Default)]
pub struct Metrics {
    series: Series,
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
        describe_all();
        Self::default()
    }

    /// Adds a label to all series of this observer, for example to tell apart two databases whose schemas have the same name.
    ///
    /// A label named `schema` replaces the automatic one. A metric's own labels, such as `kind`, can't be replaced.
    #[must_use]
    pub fn label(mut self, name: &'static str, value: impl AsRef<str>) -> Self {
        self.series.set_label(name, value.as_ref());
        self
    }

    fn worker_started(&self, worker: &str) {
        if self.runs.lock().insert(worker.to_owned(), BTreeMap::new()).is_none() {
            self.series.add_to_gauge(WORKERS, &[], 1.0);
        }
    }

    fn worker_stopped(&self, worker: &str) {
        self.forget_runs(worker);
        if self.runs.lock().remove(worker).is_some() {
            self.series.add_to_gauge(WORKERS, &[], -1.0);
        }
    }

    fn run_started(&self, worker: &str, run: (JobId, u32), kind: &'static str) {
        self.series.count(STARTED, &[Label::new("kind", kind)], 1);
        if self.runs.lock().get_mut(worker).is_some_and(|runs| runs.insert(run, kind).is_none()) {
            self.series.add_to_gauge(RUNS, &[Label::new("kind", kind)], 1.0);
        }
    }

    fn run_ended(&self, worker: &str, run: (JobId, u32)) {
        if let Some(kind) = self.runs.lock().get_mut(worker).and_then(|runs| runs.remove(&run)) {
            self.series.add_to_gauge(RUNS, &[Label::new("kind", kind)], -1.0);
        }
    }

    fn forget_runs(&self, worker: &str) {
        let runs = self.runs.lock().get_mut(worker).map(std::mem::take).unwrap_or_default();
        let kinds: BTreeSet<&str> = runs.values().copied().collect();
        for kind in kinds {
            let count = u32::try_from(runs.values().filter(|it| **it == kind).count()).unwrap_or(u32::MAX);
            self.series.add_to_gauge(RUNS, &[Label::new("kind", kind)], -f64::from(count));
        }
    }

    /// Kinds without jobs are missing in `stats`, and their gauges become 0.
    fn counted(&self, stats: &Stats) {
        self.series.set_gauge(COUNTED_AT, &[], stats.at.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs_f64());
        if let Some(has_runnable_jobs) = stats.has_runnable_jobs {
            self.series.set_gauge(RUNNABLE, &[], has_runnable_jobs);
        }
        self.series.set_gauge(PARTIAL, &[], stats.lacks_older_jobs || stats.lacks_later_jobs);
        if let Some(space) = stats.dead_space {
            self.series.set_gauge(HORIZON_TRANSACTIONS, &[], space.horizon_transactions as f64);
            self.series.set_gauge(HORIZON_AGE, &[], space.horizon_age.as_secs_f64());
            self.series.set_gauge(LIVE_SIZE, &[], space.live_bytes as f64);
        }
        let mut known = self.kinds.lock();
        for kind in stats.kinds.keys() {
            if known.len() < MOST_KINDS && !known.contains(kind) {
                known.insert(kind.clone());
            }
        }
        for kind in known.iter() {
            self.count_jobs(kind, &stats.kinds.get(kind).copied().unwrap_or_default());
        }
        if known.len() >= MOST_KINDS {
            let mut others = stats.clone();
            others.kinds.retain(|kind, _| !known.contains(kind));
            // One paused kind must not silence the alarms for all others.
            self.count_jobs(OTHER_KINDS, &KindStats { paused: false, ..others.total() });
        }
    }

    fn count_jobs(&self, kind: &str, jobs: &KindStats) {
        let counts =
            [("ready", jobs.ready), ("scheduled", jobs.scheduled), ("claimed", jobs.claimed), ("dead", jobs.dead)];
        for (status, count) in counts {
            self.series.set_gauge(
                JOBS,
                &[Label::new("kind", kind.to_owned()), Label::new("status", status)],
                u32::try_from(count).unwrap_or(u32::MAX),
            );
        }
        for (name, wait) in [(OLDEST, jobs.oldest_ready), (WORKER_WAIT, jobs.waits_for_worker)] {
            self.series.set_gauge(name, &[Label::new("kind", kind.to_owned())], wait.unwrap_or_default().as_secs_f64());
        }
        let retrying = u32::try_from(jobs.retrying).unwrap_or(u32::MAX);
        self.series.set_gauge(RETRYING, &[Label::new("kind", kind.to_owned())], retrying);
        let abandoned = u32::try_from(jobs.abandoned).unwrap_or(u32::MAX);
        self.series.set_gauge(ABANDONED, &[Label::new("kind", kind.to_owned())], abandoned);
        let stopped = u32::try_from(jobs.stopped_lanes).unwrap_or(u32::MAX);
        self.series.set_gauge(STOPPED_LANES, &[Label::new("kind", kind.to_owned())], stopped);
        self.series.set_gauge(PAUSED, &[Label::new("kind", kind.to_owned())], u8::from(jobs.paused));
    }

    fn settled(&self, kind: &'static str, outcome: JournalEvent, ran: Duration) {
        self.series.count(SETTLED, &[Label::new("kind", kind), Label::new("outcome", outcome.as_str())], 1);
        self.series.record(RUN, &[Label::new("kind", kind), Label::new("outcome", outcome.as_str())], ran);
    }

    fn update_gauges(&self, worker: &str, event: &Event) {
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

fn count_task(series: &Series, kind: &str, effect: Effect) {
    let kind = Label::new("kind", kind.to_owned());
    match effect {
        Effect::Inserted => series.count(ENQUEUED, &[kind], 1),
        _ => series.count(MERGED, &[kind, Label::new("effect", effect.as_str())], 1),
    }
}

impl Observer for Metrics {
    fn attach_to(&self, source: &EventSource<'_>) {
        self.series.set_schema(source.schema);
        let series = self.series.clone();
        source.counters.add(Arc::new(move |kind, effect| count_task(&series, kind, effect)));
        if source.kinds.is_empty() {
            zeros::start_queue(&self.series);
        } else {
            zeros::start_worker(&self.series, source.kinds);
        }
    }

    fn observe(&self, observed: &Observed<'_>) {
        let worker = observed.worker.unwrap_or_default();
        self.update_gauges(worker, observed.event);
        match observed.event {
            Event::Enqueued { kind, .. } => count_task(&self.series, kind, Effect::Inserted),
            Event::ScheduleFired { kind, .. } => self.series.count(ENQUEUED, &[Label::new("kind", kind.clone())], 1),
            Event::ChildrenEnqueued { child_kind, count, .. } => {
                self.series.count(ENQUEUED, &[Label::new("kind", child_kind.clone())], *count as u64);
            }
            Event::Merged { kind, effect, .. } => count_task(&self.series, kind, *effect),
            Event::Claimed { count } => self.series.count(CLAIMED, &[], *count as u64),
            Event::Counted { stats } => self.counted(stats),
            Event::Started { job, run, kind, waited } => {
                self.run_started(worker, (*job, *run), kind);
                self.series.record(WAIT, &[Label::new("kind", *kind)], *waited);
            }
            Event::Settled { kind, outcome, ran, .. } => self.settled(kind, *outcome, *ran),
            Event::StepStored { kind, .. } => self.series.count(STEPS, &[Label::new("kind", *kind)], 1),
            Event::AttemptFailed { kind, .. } => self.series.count(FAILED_ATTEMPTS, &[Label::new("kind", *kind)], 1),
            Event::SignalsUnread { kind, count, .. } => self.series.count(UNREAD, &[Label::new("kind", *kind)], *count),
            Event::Expired { kind, .. } => self.series.count(EXPIRED, &[Label::new("kind", *kind)], 1),
            Event::Released { kind, reason, .. } => {
                self.series.count(RELEASED, &[Label::new("kind", *kind), Label::new("reason", *reason)], 1);
            }
            Event::Recovered { kind, status, .. } => {
                self.series.count(
                    RECOVERED,
                    &[Label::new("kind", kind.to_string()), Label::new("status", status.as_str())],
                    1,
                );
            }
            Event::StatementFailed { statement, .. } => {
                self.series.count(REFUSED, &[Label::new("statement", *statement)], 1)
            }
            Event::LinkLost { link, .. } => self.series.count(LOST_CONNECTIONS, &[Label::new("link", *link)], 1),
            Event::Missed { events } => self.series.count(MISSED, &[], *events),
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
            | Event::LeftClaimed { .. } => {
                self.series.count(INCIDENTS, &[Label::new("event", observed.event.name())], 1)
            }
            Event::WorkerStarted { .. }
            | Event::LinkUp { .. }
            | Event::ShutdownState { .. }
            | Event::LaneStopped { .. }
            | Event::RunsFailing { .. }
            | Event::ScheduleChanged { .. }
            | Event::Cooldown { .. } => {}
        }
    }
}

#[cfg(test)]
#[cfg(feature = "metrics")]
mod tests;
