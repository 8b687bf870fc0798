//! An event as a line of the log: its level, its message and its key-values.

use std::fmt::{self, Write};
use std::time::Duration;

use log::kv::{self, Key, Source, Value, VisitSource};
use log::{Level, Record};

use crate::job::enqueued::Effect;
use crate::job::info::JobStatus;
use crate::job::journal::JournalEvent;
use crate::job::stats::KindStats;
use crate::text::Visible;

use super::observer::{Event, Observed};

const TARGET: &str = "venturi";

impl Event {
    /// Writes the event to the log: a message for people, and the same fields as key-values for programs.
    pub(crate) fn log(&self, worker: Option<&str>) {
        let level = self.level();
        if level > log::STATIC_MAX_LEVEL || level > log::max_level() {
            return;
        }
        let fields = EventFields(Observed { worker, event: self });
        log::logger().log(
            &Record::builder()
                .level(level)
                .target(TARGET)
                .module_path_static(Some(module_path!()))
                .args(format_args!("{self}"))
                .key_values(&fields)
                .build(),
        );
    }

    /// Debug is for steps of single jobs, info for retried jobs, starts, stops and connections, and warn for events that
    /// an operator should look at. A failure has one line of info or warn.
    pub(crate) fn level(&self) -> Level {
        match self {
            Self::Settled { outcome: JournalEvent::Dead, .. } => Level::Warn,
            Self::Settled { outcome: JournalEvent::Retried, .. } => Level::Info,
            // A warning has already said that the run was not started.
            Self::Released { reason: "discarded" | "not_started", .. } => Level::Debug,
            // This happens to each job that SQL enqueues without its lane.
            Self::Released { reason: "moved_to_lane", .. } => Level::Debug,
            Self::Claimed { .. }
            | Self::Counted { .. }
            | Self::Enqueued { .. }
            | Self::Merged { .. }
            | Self::ScheduleFired { .. }
            | Self::StepStored { .. }
            | Self::ChildrenEnqueued { .. }
            | Self::Started { .. }
            | Self::Settled { .. } => Level::Debug,
            Self::WorkerStarted { .. }
            | Self::AttemptFailed { .. }
            | Self::Cooldown { .. }
            | Self::Expired { .. }
            | Self::LinkUp { .. }
            | Self::ScheduleChanged { .. }
            | Self::ShutdownState { .. } => Level::Info,
            // The timeout or the lost claim has had its line.
            Self::LateResult { .. } => Level::Info,
            // A stopping worker gives back the jobs that it has not started. This is normal.
            Self::Released { reason, .. } if *reason != "shutdown_timeout" => Level::Info,
            Self::ClaimLost { .. }
            | Self::Overruled { .. }
            | Self::SignalsUnread { .. }
            | Self::LaneStopped { .. }
            | Self::Released { .. }
            | Self::Recovered { .. }
            | Self::Degraded { .. }
            | Self::StatementFailed { .. }
            | Self::Unclaimable { .. }
            | Self::ScheduleProblem { .. }
            | Self::LinkLost { .. }
            | Self::SpawnerLost { .. }
            | Self::SlotsTaken { .. }
            | Self::RunsFailing { .. }
            | Self::Orphan { .. }
            | Self::LeftClaimed { .. }
            | Self::Missed { .. } => Level::Warn,
            Self::Defect { .. } => Level::Error,
        }
    }
}

impl fmt::Display for Event {
    #[expect(clippy::too_many_lines, reason = "one arm for each event")]
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut f = Visible(f);
        match self {
            Self::WorkerStarted { worker, slots } => write!(f, "worker {worker} started, slots: {slots}"),
            Self::Claimed { count } => write!(f, "claimed {count} jobs"),
            Self::Counted { stats } => {
                let KindStats { ready, scheduled, claimed, dead, .. } = stats.total();
                write!(f, "there are {ready} ready, {scheduled} scheduled, {claimed} claimed and {dead} dead jobs")
            }
            Self::Enqueued { job, kind } => write!(f, "job {job} ({}) enqueued", OneLine(kind)),
            Self::Merged { job, kind, effect: Effect::Repeated } => {
                write!(f, "a task was dropped, because it repeats the call for job {job} ({})", OneLine(kind))
            }
            Self::Merged { job, kind, effect } => {
                write!(f, "a task was merged into job {job} ({}): {}", OneLine(kind), effect.as_str())
            }
            Self::Started { job, run, kind, waited } => {
                write!(f, "job {job} ({kind}), run {run}: started {waited:.1?} after it was due")
            }
            Self::Settled { job, run, kind, outcome, ran, error } => {
                write!(f, "job {job} ({kind}), run {run}: ")?;
                match outcome {
                    JournalEvent::Retried => write!(f, "failed after {ran:.1?}, and will be retried")?,
                    _ => write!(f, "{outcome} after {ran:.1?}")?,
                }
                error.iter().try_for_each(|error| write!(f, ": {}", OneLine(error)))
            }
            Self::Expired { job, kind, .. } => {
                write!(f, "job {job} ({kind}): expired before it started, and cancelled")
            }
            Self::Missed { events } => write!(f, "{events} events were dropped, because the observers are too slow"),
            Self::ClaimLost { job, run, kind } => {
                write!(f, "job {job} ({kind}), run {run}: its claim is lost, so the run is cancelled")
            }
            Self::LateResult { job, run, kind } => {
                write!(
                    f,
                    "job {job} ({kind}), run {run}: its result came after a timeout or a lost claim, and is discarded"
                )
            }
            Self::Overruled { job, run, kind, outcome, error } => {
                write!(
                    f,
                    "job {job} ({kind}), run {run}: its handler had already completed the job, so its result ({outcome}) is discarded"
                )?;
                error.iter().try_for_each(|error| write!(f, ": {}", OneLine(error)))
            }
            Self::Released { job, run, kind, reason } => write!(f, "job {job} ({kind}), run {run}: released, {reason}"),
            Self::Recovered { job, run, kind, status } => {
                let status = match status {
                    JobStatus::Pending => "pending again",
                    JobStatus::Dead => "dead, because it has failed too often",
                    other => other.as_str(),
                };
                write!(
                    f,
                    "job {job} ({}), run {run}: its lease had expired, and the job is now {status}",
                    OneLine(kind)
                )
            }
            Self::Degraded { job, run, what } => write!(f, "job {job}, run {run}: {}", OneLine(what)),
            Self::StatementFailed { statement, error, retry_in } => {
                write!(f, "{statement} failed, next try {}: {}", RetryIn(*retry_in), OneLine(error))
            }
            Self::Unclaimable { job, error, retry_in } => {
                write!(
                    f,
                    "job {job}: the server rejects statements on its row, next try {}: {}",
                    RetryIn(*retry_in),
                    OneLine(error)
                )
            }
            Self::ScheduleFired { schedule, job, kind } => {
                write!(f, "schedule {}: job {job} ({})", OneLine(schedule), OneLine(kind))
            }
            Self::StepStored { job, run, kind, step } => {
                write!(f, "job {job} ({kind}), run {run}: the step {} is done", OneLine(step))
            }
            Self::AttemptFailed { job, run, kind, step, attempt, error } => {
                let step = OneLine(step);
                write!(
                    f,
                    "job {job} ({kind}), run {run}: attempt {attempt} of the step {step} failed: {}",
                    OneLine(error)
                )
            }
            Self::ChildrenEnqueued { job, run, kind, child_kind, count } => {
                write!(f, "job {job} ({kind}), run {run}: {count} children ({}) enqueued", OneLine(child_kind))
            }
            Self::SignalsUnread { job, run, kind, count } => {
                write!(f, "job {job} ({kind}), run {run}: ended without reading {count} of its signals")
            }
            Self::LaneStopped { job, kind, lane } => write!(
                f,
                "job {job} ({}) is dead, and has stopped its ordered lane {}; retry or cancel it, or resume the lane",
                OneLine(kind),
                OneLine(lane)
            ),
            Self::ScheduleChanged { schedule, change: text } | Self::ScheduleProblem { schedule, problem: text } => {
                write!(f, "schedule {}: {}", OneLine(schedule), OneLine(text))
            }
            Self::LinkLost { link, error, retry_in } => {
                write!(f, "the {link} connection failed, next try {}: {}", RetryIn(*retry_in), OneLine(error))
            }
            Self::LinkUp { link } => write!(f, "the {link} connection is up"),
            Self::Defect { what } => {
                write!(f, "the worker's bookkeeping is broken: {what}; restart it, and please report this defect")
            }
            Self::SpawnerLost { job, run, kind } => {
                write!(f, "job {job} ({kind}), run {run}: the spawner dropped it before it ended")
            }
            Self::SlotsTaken { slots, waited, job, run, kind, ran } => {
                write!(
                    f,
                    "all slots ({slots}) are taken, and no run has ended for {waited:.0?}; job {job} ({kind}), run {run}, has run for {ran:.0?}"
                )
            }
            Self::RunsFailing { kind, failed, runs, error } => {
                write!(f, "most runs of {kind} fail: {failed} of the last {runs}")?;
                error.iter().try_for_each(|error| write!(f, "; the last error: {}", OneLine(error)))
            }
            Self::Orphan { job, run } => {
                write!(f, "job {job}, run {run}: this worker did not know of its claim, and releases it")
            }
            Self::Cooldown { kind, lane: Some(lane), time } => {
                write!(f, "the lane {} of {kind} cools down for {time:.1?}", OneLine(lane))
            }
            Self::Cooldown { kind, time, .. } => write!(f, "the kind {kind} cools down for {time:.1?}"),
            Self::ShutdownState { state, asynchronous, blocking } => {
                write!(f, "shutdown: {state}, {asynchronous} async and {blocking} blocking handlers in flight")
            }
            Self::LeftClaimed { job, run, kind, reason } => {
                write!(f, "job {job} ({kind}), run {run}: left claimed until its lease expires: {reason}")
            }
        }
    }
}

/// The time until the next try, as text.
struct RetryIn(Duration);

impl fmt::Display for RetryIn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0.is_zero() { f.write_str("at once") } else { write!(f, "in {:.1?}", self.0) }
    }
}

/// Text from the database or the user. Line breaks are removed, because they could forge a line of the log.
struct OneLine<'a>(&'a str);

impl fmt::Display for OneLine<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.split(char::is_control).enumerate().try_for_each(|(nth, part)| {
            f.write_str(if nth == 0 { "" } else { " " })?;
            f.write_str(part)
        })
    }
}

/// The key-values of an event.
pub(crate) struct EventFields<'a>(pub(crate) Observed<'a>);

impl Source for EventFields<'_> {
    #[expect(clippy::too_many_lines, reason = "one arm for each event")]
    fn visit<'kvs>(&'kvs self, visitor: &mut dyn VisitSource<'kvs>) -> Result<(), kv::Error> {
        let mut pair = |key: &'static str, value: Option<Value<'kvs>>| match value {
            Some(value) => visitor.visit_pair(Key::from_str(key), value),
            None => Ok(()),
        };
        let Observed { worker: sender, event } = self.0;
        pair("event", Some(event.name().into()))?;
        pair("worker", sender.map(Value::from))?;
        pair("job", event.job().map(|job| job.get().into()))?;
        pair("run", event.run().map(Value::from))?;
        pair("kind", event.kind().map(Value::from))?;
        match event {
            Event::Claimed { count } => pair("count", Some((*count).into())),
            Event::Counted { stats } => {
                let total = stats.total();
                pair("ready", Some(total.ready.into()))?;
                pair("scheduled", Some(total.scheduled.into()))?;
                pair("claimed", Some(total.claimed.into()))?;
                pair("dead", Some(total.dead.into()))?;
                pair("oldest_ready_seconds", total.oldest_ready.map(|age| age.as_secs_f64().into()))
            }
            Event::Merged { effect, .. } => pair("effect", Some(effect.as_str().into())),
            Event::Started { waited, .. } => pair("waited_seconds", Some(waited.as_secs_f64().into())),
            Event::Settled { outcome, ran, error, .. } => {
                pair("outcome", Some(outcome.as_str().into()))?;
                pair("ran_seconds", Some(ran.as_secs_f64().into()))?;
                pair("error", error.as_deref().map(Value::from))
            }
            Event::SlotsTaken { slots, waited, ran, .. } => {
                pair("slots", Some((*slots).into()))?;
                pair("waited_seconds", Some(waited.as_secs_f64().into()))?;
                pair("ran_seconds", Some(ran.as_secs_f64().into()))
            }
            Event::RunsFailing { failed, error, .. } => {
                pair("count", Some((*failed).into()))?;
                pair("error", error.as_deref().map(Value::from))
            }
            Event::Overruled { outcome, .. } => pair("outcome", Some(outcome.as_str().into())),
            Event::Released { reason, .. } | Event::LeftClaimed { reason, .. } => {
                pair("reason", Some((*reason).into()))
            }
            Event::Recovered { status, .. } => pair("status", Some(status.as_str().into())),
            Event::Degraded { what, .. } | Event::Defect { what } => pair("what", Some(what.as_str().into())),
            Event::StatementFailed { statement: name, error, retry_in }
            | Event::LinkLost { link: name, error, retry_in } => {
                pair(if matches!(event, Event::LinkLost { .. }) { "link" } else { "statement" }, Some((*name).into()))?;
                pair("error", Some(error.as_str().into()))?;
                pair("retry_in_seconds", Some(retry_in.as_secs_f64().into()))
            }
            Event::Unclaimable { error, retry_in, .. } => {
                pair("error", Some(error.as_str().into()))?;
                pair("retry_in_seconds", Some(retry_in.as_secs_f64().into()))
            }
            Event::ScheduleFired { schedule, .. } => pair("schedule", Some(schedule.as_str().into())),
            Event::StepStored { step, .. } => pair("step", Some(step.as_str().into())),
            Event::AttemptFailed { step, attempt, error, .. } => {
                pair("step", Some(step.as_str().into()))?;
                pair("attempt", Some((*attempt).into()))?;
                pair("error", Some(error.as_str().into()))
            }
            Event::ChildrenEnqueued { child_kind, count, .. } => {
                pair("child_kind", Some(child_kind.as_str().into()))?;
                pair("count", Some((*count).into()))
            }
            Event::SignalsUnread { count, .. } => pair("count", Some((*count).into())),
            Event::LaneStopped { lane, .. } => pair("lane", Some(lane.as_str().into())),
            Event::ScheduleChanged { schedule, change } => {
                pair("schedule", Some(schedule.as_str().into()))?;
                pair("change", Some(change.as_str().into()))
            }
            Event::ScheduleProblem { schedule, problem } => {
                pair("schedule", Some(schedule.as_str().into()))?;
                pair("problem", Some(problem.as_str().into()))
            }
            Event::Cooldown { lane, time, .. } => {
                pair("lane", lane.as_deref().map(Value::from))?;
                pair("retry_in_seconds", Some(time.as_secs_f64().into()))
            }
            Event::LinkUp { link } => pair("link", Some((*link).into())),
            Event::ShutdownState { state, asynchronous, blocking } => {
                pair("state", Some((*state).into()))?;
                pair("async", Some((*asynchronous).into()))?;
                pair("blocking", Some((*blocking).into()))
            }
            Event::Missed { events } => pair("events", Some((*events).into())),
            Event::WorkerStarted { worker, slots } => {
                pair("worker", sender.is_none().then(|| worker.as_str().into()))?;
                pair("slots", Some((*slots).into()))
            }
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use std::collections::BTreeMap;
    use std::time::SystemTime;

    use super::*;
    use crate::job::id::JobId;
    use crate::job::stats::Stats;

    #[derive(Default)]
    struct TextFields(BTreeMap<String, String>);

    impl<'kvs> VisitSource<'kvs> for TextFields {
        fn visit_pair(&mut self, key: Key<'kvs>, value: Value<'kvs>) -> Result<(), kv::Error> {
            let before = self.0.insert(key.to_string(), value.to_string());
            assert_eq!(before, None, "{key} twice");
            Ok(())
        }
    }

    fn pairs(event: &Event) -> BTreeMap<String, String> {
        let mut pairs = TextFields::default();
        EventFields(Observed { worker: None, event }).visit(&mut pairs).unwrap();
        pairs.0
    }

    fn keys(event: &Event) -> String {
        pairs(event).into_keys().collect::<Vec<_>>().join(" ")
    }

    /// Counts with so many ready jobs of each kind, and one dead job of each.
    pub(crate) fn stats(ready: &[(&str, u64)]) -> Stats {
        let oldest_ready = Some(Duration::from_millis(1_500));
        let kind = |ready| KindStats { ready, dead: 1, oldest_ready, ..KindStats::default() };
        let kinds = ready.iter().map(|(name, ready)| ((*name).to_owned(), kind(*ready))).collect();
        Stats {
            at: SystemTime::UNIX_EPOCH,
            kinds,
            lacks_older_jobs: false,
            lacks_later_jobs: false,
            has_runnable_jobs: Some(true),
            dead_space: Some(crate::job::stats::DeadSpace {
                horizon_transactions: 7,
                horizon_age: Duration::from_secs(90),
                live_bytes: 8_192,
            }),
        }
    }

    pub(crate) fn one_of_each() -> Vec<Event> {
        let (job, run, kind, retry_in) = (JobId(7), 2, "resize", Duration::from_millis(150));
        vec![
            Event::WorkerStarted { worker: "host:1:00000001".to_owned(), slots: 4 },
            Event::Claimed { count: 3 },
            Event::Counted { stats: stats(&[("resize", 4)]) },
            Event::Enqueued { job, kind: kind.into() },
            Event::Merged { job, kind: kind.into(), effect: Effect::Kept },
            Event::Started { job, run, kind, waited: retry_in },
            Event::Missed { events: 5 },
            Event::Settled { job, run, kind, outcome: JournalEvent::Completed, ran: retry_in, error: None },
            Event::Expired { job, run, kind },
            Event::ClaimLost { job, run, kind },
            Event::LateResult { job, run, kind },
            Event::Overruled { job, run, kind, outcome: JournalEvent::Retried, error: None },
            Event::Released { job, run, kind, reason: "shutdown_timeout" },
            Event::Recovered { job, run, kind: "resize".into(), status: JobStatus::Pending },
            Event::Degraded { job, run, what: "the carry was not stored".to_owned() },
            Event::StatementFailed { statement: "claim", error: "disk full".to_owned(), retry_in },
            Event::LinkLost { link: "work", error: "closed".to_owned(), retry_in },
            Event::LinkUp { link: "work" },
            Event::SpawnerLost { job, run, kind },
            Event::SlotsTaken { slots: 4, waited: retry_in, job, run, kind, ran: retry_in },
            Event::Orphan { job, run },
            Event::Defect { what: "it counts 2 slots as taken, but its runs have 1".to_owned() },
            Event::Cooldown { kind, lane: Some("a\nb".to_owned()), time: retry_in },
            Event::ShutdownState { state: "draining", asynchronous: 1, blocking: 2 },
            Event::LeftClaimed { job, run, kind, reason: "not stopped" },
            Event::StepStored { job, run, kind, step: "charge".to_owned() },
            Event::AttemptFailed { job, run, kind, step: "charge".to_owned(), attempt: 1, error: "a\nb".to_owned() },
            Event::ChildrenEnqueued { job, run, kind, child_kind: "page".to_owned(), count: 2 },
            Event::SignalsUnread { job, run, kind, count: 2 },
            Event::LaneStopped { job, kind: kind.to_owned(), lane: "a\nb".to_owned() },
        ]
    }

    #[test]
    fn each_event_has_one_line_and_its_own_name() {
        let events = one_of_each();
        let mut names: Vec<String> = events.iter().map(|event| pairs(event).remove("event").unwrap()).collect();
        for event in &events {
            let line = event.to_string();
            assert!(!line.is_empty() && !line.contains('\n'), "{line}");
            event.log(Some("here"));
        }
        names.sort();
        names.dedup();
        assert_eq!(names.len(), events.len());
    }

    fn settled(outcome: JournalEvent, error: Option<&str>) -> Event {
        let (job, run, kind, ran) = (JobId(7), 2, "resize", Duration::from_millis(150));
        Event::Settled { job, run, kind, outcome, ran, error: error.map(str::to_owned) }
    }

    #[test]
    fn the_facts_of_an_event_are_key_values() {
        let completed = settled(JournalEvent::Completed, None);
        assert_eq!(keys(&completed), "event job kind outcome ran_seconds run");
        let settled = settled(JournalEvent::Retried, Some("no\nroom"));
        assert_eq!(keys(&settled), "error event job kind outcome ran_seconds run");
        assert_eq!((pairs(&settled)["outcome"].as_str(), pairs(&settled)["error"].as_str()), ("retried", "no\nroom"));
        assert_eq!(pairs(&settled)["job"], "7");
        let lost = Event::LinkLost { link: "watch", error: "closed".to_owned(), retry_in: Duration::from_millis(150) };
        assert_eq!(keys(&lost), "error event link retry_in_seconds");
        assert_eq!(pairs(&lost)["retry_in_seconds"], "0.15");
        let counted = Event::Counted { stats: stats(&[("resize", 4), ("mail", 3)]) };
        assert_eq!(keys(&counted), "claimed dead event oldest_ready_seconds ready scheduled");
        assert_eq!(counted.to_string(), "there are 7 ready, 0 scheduled, 0 claimed and 2 dead jobs");
        let left = Event::LeftClaimed { job: JobId(7), run: 2, kind: "resize", reason: "not stopped" };
        assert_eq!(keys(&left), "event job kind reason run");
    }

    #[test]
    fn what_each_job_does_is_debug_and_what_needs_a_look_is_a_warning() {
        let levels: Vec<Level> = one_of_each().iter().map(Event::level).collect();
        let count = |level| levels.iter().filter(|it| **it == level).count();
        assert_eq!((count(Level::Debug), count(Level::Info), count(Level::Warn)), (8, 7, 14));
    }

    #[test]
    fn a_dead_job_is_a_warning_and_a_retried_one_is_information() {
        let told = |outcome, error| {
            let event = settled(outcome, error);
            (event.level(), event.to_string())
        };
        let dead = "job 7 (resize), run 2: dead after 150.0ms: no room".to_owned();
        assert_eq!(told(JournalEvent::Dead, Some("no\nroom")), (Level::Warn, dead));
        let retried = "job 7 (resize), run 2: failed after 150.0ms, and will be retried: no room".to_owned();
        assert_eq!(told(JournalEvent::Retried, Some("no room")), (Level::Info, retried));
        for outcome in [JournalEvent::Completed, JournalEvent::Paused, JournalEvent::Cancelled] {
            assert_eq!(told(outcome, None).0, Level::Debug, "{outcome}");
        }
    }

    #[test]
    fn an_error_cannot_reverse_its_line_and_its_key_value_is_unchanged() {
        let event = settled(JournalEvent::Dead, Some("a\u{202e}b\u{2028}c"));
        assert!(event.to_string().ends_with(r": a\u{202e}b\u{2028}c"), "{event}");
        assert_eq!(pairs(&event)["error"], "a\u{202e}b\u{2028}c");
    }

    #[test]
    fn a_message_says_what_a_reader_needs_without_the_key_values() {
        let failed = Event::StatementFailed {
            statement: "claim",
            error: "disk full".to_owned(),
            retry_in: Duration::from_millis(150),
        };
        assert_eq!(failed.to_string(), "claim failed, next try in 150.0ms: disk full");
        let refused = Event::StatementFailed { statement: "settle", error: "no".to_owned(), retry_in: Duration::ZERO };
        assert_eq!(refused.to_string(), "settle failed, next try at once: no");
        let told = |status| Event::Recovered { job: JobId(7), run: 2, kind: "a\nb".into(), status }.to_string();
        assert_eq!(
            told(JobStatus::Dead),
            "job 7 (a b), run 2: its lease had expired, and the job is now dead, because it has failed too often"
        );
        assert_eq!(
            told(JobStatus::Cancelled),
            "job 7 (a b), run 2: its lease had expired, and the job is now cancelled"
        );
    }
}
