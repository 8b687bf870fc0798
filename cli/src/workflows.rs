//! Sends signals to workflows, and repairs them.

use serde_json::value::RawValue;
use serde_json::{Value, json};
use venturi::blocking::Queue;
use venturi::internal::awaits_series;
use venturi::{
    JobId, JobInfo, JobStatus, PendingState, Recipient, RequeueOptions, RequeuedWorkflow, SignalOutcome, UnreadSignal,
    WaitsFor,
};

use crate::answer::{Answer, Report, answer};
use crate::args::{Repair, Series};
use crate::failure::Failure;
use crate::jobs::{became, has_ended, no_such};
use crate::json::Json;
use crate::retries::check_requeued;

const TAKES_NONE: &str = "has already ended, or has closed this series";

const SECOND: &str = "the job has a signal of this name already; for a further one of a series, add --push";

const LATE: &str = "the job has stopped waiting for this signal, and keeps it for a later wait; don't send it again";

/// The text about a job names so many of its unread signals.
const MOST_UNREAD: usize = 20;

/// A signal as the command line has it.
pub(crate) struct Signal<'a> {
    pub(crate) name: &'a str,
    pub(crate) value: &'a str,
    pub(crate) series: &'a Series,
}

impl Signal<'_> {
    /// `find` reads the job, `whom` names it in errors, and `document` names it in JSON.
    fn send(
        &self,
        queue: &Queue,
        to: Recipient,
        find: impl Fn() -> Option<JobInfo>,
        whom: &str,
        mut document: Value,
        json: bool,
    ) -> Result<Report, Failure> {
        let (value, job, signal_id) = (value_of(self.value)?, find(), self.series.signal_id.as_deref());
        let has_unread = || {
            let unread = job.as_ref().and_then(|job| queue.unread_signals(job.id).ok());
            unread.is_some_and(|unread| unread.iter().any(|it| it.name == self.name))
        };
        let is_pushed = self.series.push || job.as_ref().is_some_and(|job| awaits_series(job, self.name));
        let had_unread = !is_pushed && has_unread();
        let outcome = if is_pushed {
            queue.push_signal(to, self.name, &value, signal_id)?
        } else {
            queue.signal_to(to, self.name, &value)?
        };
        let (outcome, said, undone) = match outcome {
            SignalOutcome::Sent => {
                let but = find().and_then(|job| hint(&job, self.name));
                ("sent", format!("sent{}", but.unwrap_or_default()), None)
            }
            SignalOutcome::NotNeeded if is_pushed => ("not_needed", "the job has this signal already".to_owned(), None),
            // Without an ID, even an equal value may be a further message and no repetition.
            SignalOutcome::NotNeeded => {
                // A later wait would get a late signal twice if it were pushed, too.
                let why = if !had_unread && has_unread() { LATE } else { SECOND };
                ("not_needed", "not delivered".to_owned(), Some(why.to_owned()))
            }
            SignalOutcome::AlreadyFinished => return Err(Failure::Failed(format!("{whom} {TAKES_NONE}"))),
            _ => return Err(Failure::Failed(format!("there is no {}", whom.trim_start_matches("the ")))),
        };
        if let Some(fields) = document.as_object_mut() {
            fields.insert("outcome".to_owned(), outcome.into());
        }
        Ok(Report { answer: answer(json, || document, || said)?, undone })
    }
}

pub(crate) fn signal(queue: &Queue, id: i64, signal: &Signal<'_>, json: bool) -> Result<Report, Failure> {
    // A job whose row can't be read still takes signals.
    let find = || queue.current_job(JobId::from(id)).ok().flatten();
    signal.send(queue, JobId::from(id).into(), find, &format!("job {id}"), json!({ "id": id }), json)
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
) -> Result<Report, Failure> {
    let whom = format!("the job of the kind {kind:?} with the once key {key:?}");
    let find = || queue.current_job(Recipient::raw_key(kind, key)).ok().flatten();
    signal.send(queue, Recipient::raw_key(kind, key), find, &whom, json!({ "kind": kind, "key": key }), json)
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
            "forgotten_children": done.forgotten_children,
            "children": ids(&done.children),
            "passed_children": ids(&done.passed_children),
        })
    };
    answer(json, document, || in_words(&done, is_dry_run))
}

fn in_words(done: &RequeuedWorkflow, is_dry_run: bool) -> String {
    let ids = |jobs: &[JobId]| jobs.iter().map(JobId::to_string).collect::<Vec<String>>().join(", ");
    let repeated = Some(done.forgotten_children).filter(|children| *children > 0);
    let lists = [
        ("forgotten steps, whose effects happen again", quoted(&done.forgotten_steps)),
        ("forgotten signals", quoted(&done.forgotten_signals)),
        ("children that these steps enqueue again", repeated.map(|it| it.to_string()).unwrap_or_default()),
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
