//! Sends signals to workflows, and repairs them.

use serde_json::json;
use serde_json::value::RawValue;
use venturi::blocking::Queue;
use venturi::{
    JobId, JobInfo, JobStatus, PendingState, Recipient, RequeueOptions, RequeuedWorkflow, SignalOutcome, UnreadSignal,
    WaitsFor,
};

use crate::answer::{Answer, answer};
use crate::args::{Repair, Series};
use crate::failure::Failure;
use crate::jobs::{became, has_ended, no_such};
use crate::json::Json;
use crate::retries::check_requeued;

const TAKES_NONE: &str = "has already ended, or has closed this series";

const NOT_NEEDED: &str =
    "the job has this signal already, or has stopped waiting for it; a late signal stays for a later wait";

/// The text about a job names so many of its unread signals.
const MOST_UNREAD: usize = 20;

/// A signal as the command line has it.
pub(crate) struct Signal<'a> {
    pub(crate) name: &'a str,
    pub(crate) value: &'a str,
    pub(crate) series: &'a Series,
}

impl Signal<'_> {
    fn send(&self, queue: &Queue, to: Recipient, job: Option<JobInfo>) -> Result<SignalOutcome, Failure> {
        let value = value_of(self.value)?;
        if self.series.push || job.is_some_and(|job| job.awaits_series(self.name)) {
            Ok(queue.push_signal(to, self.name, &value, self.series.signal_id.as_deref())?)
        } else {
            Ok(queue.signal_to(to, self.name, &value)?)
        }
    }

    /// The words for a signal that is not needed. That is no failure, because a script may repeat its call.
    fn not_needed(&self) -> String {
        if self.series.signal_id.is_some() {
            return NOT_NEEDED.to_owned();
        }
        format!("{NOT_NEEDED}; for a further one of a series, add --push")
    }
}

pub(crate) fn signal(queue: &Queue, id: i64, signal: &Signal<'_>, json: bool) -> Result<Answer, Failure> {
    // A job whose row can't be read still takes signals.
    let job = || queue.current_job(JobId::from(id)).ok().flatten();
    match signal.send(queue, JobId::from(id).into(), job())? {
        SignalOutcome::Sent => {
            let but = job().and_then(|job| hint(&job, signal.name));
            became(id, "sent", &format!("sent{}", but.unwrap_or_default()), json)
        }
        SignalOutcome::NotNeeded => became(id, "not_needed", &signal.not_needed(), json),
        SignalOutcome::AlreadyFinished => Err(Failure::Failed(format!("job {id} {TAKES_NONE}"))),
        _ => Err(no_such(id)),
    }
}

/// Says if the job is dead. Or it hints at a misspelt name: the job waits for signals, and this is none of them.
fn hint(job: &JobInfo, sent: &str) -> Option<String> {
    if job.status == JobStatus::Dead {
        return Some(", but the job is dead, and gets it only after a requeue".to_owned());
    }
    let awaited: Vec<&str> = job.waits().filter(|(what, _)| *what == WaitsFor::Signal).map(|(_, name)| name).collect();
    let names: Vec<String> = awaited.iter().map(|name| format!("{name:?}")).collect();
    let is_other = !awaited.is_empty() && !awaited.contains(&sent);
    is_other.then(|| format!(", but the job waits for the signal {} now", names.join(" or ")))
}

pub(crate) fn signal_key(
    queue: &Queue,
    kind: &str,
    key: &str,
    signal: &Signal<'_>,
    json: bool,
) -> Result<Answer, Failure> {
    let job = format!("job of the kind {kind:?} with the once key {key:?}");
    let found = queue.job_by_raw_key(kind, key).ok().flatten();
    let (outcome, said) = match signal.send(queue, Recipient::raw_key(kind, key), found)? {
        SignalOutcome::Sent => ("sent", "sent".to_owned()),
        SignalOutcome::NotNeeded => ("not_needed", signal.not_needed()),
        SignalOutcome::AlreadyFinished => return Err(Failure::Failed(format!("the {job} {TAKES_NONE}"))),
        _ => return Err(Failure::Failed(format!("there is no {job}"))),
    };
    answer(json, || json!({ "kind": kind, "key": key, "outcome": outcome }), || said)
}

fn value_of(signal: &str) -> Result<Box<RawValue>, Failure> {
    serde_json::from_str(signal)
        .map_err(|error| Failure::Usage(format!("the value is no JSON: {error}; put text into quotes: '\"yes\"'")))
}

/// The end of the text about a job.
pub(crate) fn unread(signals: &[UnreadSignal]) -> String {
    if signals.is_empty() {
        return String::new();
    }
    let listed = signals.iter().take(MOST_UNREAD).map(|signal| format!("{:?} {}", signal.name, signal.number));
    let more = (signals.len() > MOST_UNREAD).then(|| format!("and {} more", signals.len() - MOST_UNREAD));
    format!("\n\nsignals that it has not read: {}", Vec::from_iter(listed.chain(more)).join(", "))
}

pub(crate) fn unread_json(signal: &UnreadSignal) -> Json {
    let value = signal.value::<Box<RawValue>>().ok();
    let value = Json::stored(value.as_deref().map(RawValue::get));
    Json::from(json!({ "name": signal.name, "number": signal.number })).with("value", value)
}

pub(crate) fn set_aside(queue: &Queue, id: i64, name: &str, number: u32, json: bool) -> Result<Answer, Failure> {
    let job = queue.job(JobId::from(id))?.ok_or_else(|| no_such(id))?;
    if !queue.set_signal_aside(job.id, name, number)? {
        let what =
            format!("job {id} has no unread signal {name:?} with the number {number}; `jobs show {id}` lists them");
        return Err(Failure::Failed(what));
    }
    let has_failed = job.status == JobStatus::Dead || job.pending_state == Some(PendingState::Retrying);
    let hint = if has_failed { format!("; to let the job go on now, run `jobs retry {id}`") } else { String::new() };
    became(id, "set_aside", &format!("set aside{hint}"), json)
}

pub(crate) fn replay(queue: &Queue, id: i64, json: bool) -> Result<Answer, Failure> {
    if queue.replay(JobId::from(id))? {
        return became(id, "ready", "ready for a replay", json);
    }
    match queue.current_job(JobId::from(id))? {
        Some(job) if job.status.is_finished() => Err(has_ended(id)),
        Some(_) => became(id, "not_waiting", "it is in no wait of a workflow now, so nothing was changed", json),
        None => Err(no_such(id)),
    }
}

/// `None` means a plain requeue.
pub(crate) fn options(repair: &Repair) -> Option<RequeueOptions> {
    let mut options = RequeueOptions::new();
    if repair.with_children {
        options = options.dead_children();
    }
    if let Some(step) = &repair.from_step {
        options = options.from_step(step);
    }
    if repair.keep_signals {
        options = options.keep_signals();
    }
    if repair.dry_run {
        options = options.dry_run();
    }
    (options != RequeueOptions::new()).then_some(options)
}

pub(crate) fn requeue(
    queue: &Queue,
    id: i64,
    options: RequeueOptions,
    is_dry_run: bool,
    json: bool,
) -> Result<Answer, Failure> {
    let done = queue.requeue_workflow(JobId::from(id), options)?;
    check_requeued(id, done.outcome)?;
    let ids = |jobs: &[JobId]| jobs.iter().map(|job| job.get()).collect::<Vec<i64>>();
    let document = || {
        json!({
            "id": id,
            "outcome": if is_dry_run { "dry_run" } else { "requeued" },
            "forgotten_steps": done.forgotten_steps,
            "forgotten_signals": done.forgotten_signals,
            "children": ids(&done.children),
            "passed_children": ids(&done.passed_children),
        })
    };
    answer(json, document, || in_words(&done, is_dry_run))
}

fn in_words(done: &RequeuedWorkflow, is_dry_run: bool) -> String {
    let ids = |jobs: &[JobId]| jobs.iter().map(JobId::to_string).collect::<Vec<String>>().join(", ");
    let lists = [
        ("forgotten steps, whose effects happen again", quoted(&done.forgotten_steps)),
        ("forgotten signals", quoted(&done.forgotten_signals)),
        ("requeued children", ids(&done.children)),
        ("children that stay dead, because the job has gone on without them", ids(&done.passed_children)),
    ];
    let mut text =
        if is_dry_run { "nothing was changed, because this is a dry run" } else { "pending again" }.to_owned();
    for (what, list) in lists.iter().filter(|(_, list)| !list.is_empty()) {
        text += &format!("\n{what}: {list}");
    }
    text
}

/// The quotes also escape control characters.
fn quoted(names: &[String]) -> String {
    names.iter().map(|name| format!("{name:?}")).collect::<Vec<String>>().join(", ")
}
