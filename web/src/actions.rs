//! The changes that forms ask for. `frame::around` has checked the rights of the user.

use axum::Form;
use axum::http::StatusCode;
use axum::response::Redirect;
use serde::Deserialize;
use serde_json::value::RawValue;
use venturi::internal::awaits_series;
use venturi::{
    CancelOutcome, DeleteOutcome, Effect, JobFilter, JobId, JobStatus, Recipient, RequeueOutcome, RetryOutcome,
    RunNowOutcome, SignalOutcome,
};

use crate::failure::Failure;
use crate::pages::change::What;
use crate::pages::job::{id_of, signal_form};
use crate::pages::{enqueue, limits, repair, schedule, signal_key};
use crate::pending;
use crate::seen::Seen;
use crate::unknown_kind;
use crate::visit::Visit;

type Done = Result<Redirect, Failure>;

fn unknown(what: &str) -> Failure {
    Failure::of_input(format!("There is no action {what:?}."))
}

#[derive(Deserialize)]
pub(crate) struct ChangeJob {
    id: String,
    what: What,
    seen: Option<Seen>,
}

pub(crate) async fn change_job(visit: Visit, Form(ChangeJob { id, what, seen }): Form<ChangeJob>) -> Done {
    // A cancel is for the whole chain, so a handover since the page was shown does not matter.
    let has_handed_over = what == What::Cancel && meant_job(&visit, &id, None).await? != id_of(&id)?;
    let seen = seen.filter(|_| !has_handed_over);
    let id = match what {
        What::Requeue | What::Delete => id_of(&id)?,
        _ => meant_job(&visit, &id, seen).await?,
    };
    let state = Seen::check(&visit, id, seen).await?;
    let queue = if has_handed_over { visit.queue_as_user() } else { state.queue(&visit) };
    let gone = || Failure::no_job(id);
    let done = match what {
        What::Cancel => match queue.cancel(id).await? {
            CancelOutcome::Cancelled => "cancelled",
            CancelOutcome::Requested => "requested",
            CancelOutcome::AlreadyFinished if state.status == JobStatus::Dead => "cancel_recorded",
            CancelOutcome::AlreadyFinished => "ended",
            _ => return Err(gone()),
        },
        What::Run => match queue.run_now(id).await? {
            RunNowOutcome::Ready => "ready",
            RunNowOutcome::AlreadyReady => "already_ready",
            RunNowOutcome::Running => "running",
            RunNowOutcome::Expired => return Err(expired(id)),
            RunNowOutcome::AlreadyFinished => "ended",
            _ => return Err(gone()),
        },
        What::SetPriority(priority) => pending::set_priority(&visit, id, priority).await?,
        What::Replay if queue.replay(id).await? => "replayed",
        What::Replay => "none",
        What::Retry => match queue.retry(id).await? {
            RetryOutcome::Ready => "ready",
            RetryOutcome::ChildrenRequeued(_) => "children_requeued",
            RetryOutcome::ChildIsEnding(_) => "child_is_ending",
            RetryOutcome::Requeued { left_behind: 1.., .. } => "requeued_without",
            RetryOutcome::Requeued { children: 0, .. } => "requeued",
            RetryOutcome::Requeued { .. } => "requeued_family",
            RetryOutcome::NotNeeded | RetryOutcome::AlreadyCompleted => "none",
            RetryOutcome::Expired => return Err(expired(id)),
            RetryOutcome::Conflict(other) => return Err(conflict(other)),
            _ => return Err(gone()),
        },
        // Only the question on the job's page says that the user has seen it completed.
        What::Requeue if state.status == JobStatus::Completed && seen.is_none() => "completed",
        What::Requeue => requeued(id, queue.requeue(id).await?)?,
        What::Delete => match queue.delete(id).await? {
            DeleteOutcome::Deleted => {
                visit.note(&format!("deleted job {id}"));
                return Ok(Redirect::to("jobs?done=deleted"));
            }
            DeleteOutcome::NotFinished => "not_ended",
            _ => return Err(gone()),
        },
    };
    visit.note(&format!("asked to {} job {id} ({done})", what.name()));
    Ok(Redirect::to(&format!("job?id={id}&done={done}")))
}

/// A form means the job that its page has shown. A script means the current job of the chain.
async fn meant_job(visit: &Visit, id: &str, seen: Option<Seen>) -> Result<JobId, Failure> {
    let id = id_of(id)?;
    let current = if seen.is_none() { visit.queue().current_job(id).await? } else { None };
    Ok(current.map_or(id, |job| job.id))
}

fn requeued(id: JobId, outcome: RequeueOutcome) -> Result<&'static str, Failure> {
    match outcome {
        RequeueOutcome::Requeued => Ok("requeued"),
        RequeueOutcome::NotFinished => Ok("none"),
        RequeueOutcome::Expired => Err(expired(id)),
        RequeueOutcome::Conflict(other) => Err(conflict(other)),
        _ => Err(Failure::no_job(id)),
    }
}

fn expired(id: JobId) -> Failure {
    let message = format!(
        "Job {id} or a child that it waits for has expired. Nothing was changed. Enqueue its task again, or cancel it."
    );
    Failure::new(StatusCode::CONFLICT, message)
}

fn conflict(other: JobId) -> Failure {
    if other.get() == 0 {
        let message = "A later task may have had its dedup key. Nothing was changed. Enqueue it again.";
        return Failure::new(StatusCode::CONFLICT, message.to_owned());
    }
    let message =
        format!("Job {other} has taken its dedup key or its unique key, or is its successor. Nothing was changed.");
    Failure::new(StatusCode::CONFLICT, message)
}

pub(crate) async fn repair(visit: Visit, Form(form): Form<repair::Fields>) -> Done {
    let id = id_of(&form.id)?;
    let queue = Seen::check(&visit, id, form.seen).await?.queue(&visit);
    form.check_preview(&visit, id).await?;
    let repaired = queue.requeue_workflow(id, form.options()).await?;
    let done = match requeued(id, repaired.outcome)? {
        "requeued" if !repaired.children.is_empty() => "requeued_family",
        done => done,
    };
    let (steps, children) = (repaired.forgotten_steps, repaired.children.len());
    visit.note(&format!("asked to requeue job {id} with {children} children, and to forget {steps:?} ({done})"));
    Ok(Redirect::to(&format!("job?id={id}&done={done}")))
}

#[derive(Deserialize)]
pub(crate) struct SendSignal {
    id: String,
    name: String,
    value: String,
    /// With this field, a script adds it to a series for which the job does not wait yet.
    push: Option<String>,
    seen: Option<Seen>,
}

pub(crate) async fn signal(visit: Visit, Form(SendSignal { id, name, value, push, seen }): Form<SendSignal>) -> Done {
    let id = meant_job(&visit, &id, seen).await?;
    let job = Seen::job(&visit, id, seen).await?;
    let json = value_of(&value).map_err(|failure| failure.with(signal_form(id, Seen::of(&job), &name, &value)))?;
    let is_pushed = push.is_some() || awaits_series(&job, &name);
    let had_unread = signal_key::has_unread(&visit, Some(id), &name).await;
    let done = match send(&visit, id.into(), &name, &json, is_pushed).await? {
        SignalOutcome::Sent => "signalled",
        SignalOutcome::NotNeeded => {
            let is_late = !had_unread && signal_key::has_unread(&visit, Some(id), &name).await;
            let job = [("id", &*id.to_string())];
            return Err(signal_key::not_delivered(&visit.access, is_late, "signal", &job, &name, &value));
        }
        SignalOutcome::AlreadyFinished => "takes_none",
        _ => return Err(Failure::no_job(id)),
    };
    visit.note(&format!("sent the signal {name:?} to job {id} ({done})"));
    Ok(Redirect::to(&format!("job?id={id}&done={done}")))
}

pub(crate) async fn signal_by_key(visit: Visit, Form(form): Form<signal_key::Fields>) -> Done {
    let form = form.trimmed(&visit).await;
    let again = |failure: Failure| failure.with(signal_key::form(&form));
    let signal_key::Fields { kind, key, name, value, push } = &form;
    let json = value_of(value).map_err(again)?;
    let job = format!("job of the kind {kind:?} with the once key {key:?}");
    let found =
        visit.queue().current_job(Recipient::raw_key(kind, key.as_str())).await.map_err(|error| again(error.into()))?;
    let id = found.as_ref().map(|job| job.id);
    let had_unread = signal_key::has_unread(&visit, id, name).await;
    let is_pushed = push.is_some() || found.is_some_and(|job| awaits_series(&job, name));
    let sent = send(&visit, Recipient::raw_key(kind, key.as_str()), name, &json, is_pushed).await;
    let done = match sent.map_err(again)? {
        SignalOutcome::Sent => "signalled_key",
        SignalOutcome::NotNeeded => {
            let is_late = !had_unread && signal_key::has_unread(&visit, id, name).await;
            let job = [("kind", kind.as_str()), ("key", key)];
            return Err(signal_key::not_delivered(&visit.access, is_late, "signal_key", &job, name, value));
        }
        SignalOutcome::AlreadyFinished => "takes_none",
        _ => return Err(again(Failure::new(StatusCode::NOT_FOUND, format!("There is no {job}.")))),
    };
    visit.note(&format!("sent the signal {name:?} to the {job} ({done})"));
    Ok(Redirect::to(&format!("signal_key?done={done}")))
}

async fn send(
    visit: &Visit,
    to: Recipient,
    name: &str,
    value: &RawValue,
    is_pushed: bool,
) -> Result<SignalOutcome, Failure> {
    if is_pushed {
        Ok(visit.queue().push_signal(to, name, &value, None).await?)
    } else {
        Ok(visit.queue().signal_to(to, name, &value).await?)
    }
}

#[derive(Deserialize)]
pub(crate) struct SetAside {
    id: String,
    name: String,
    number: u32,
}

pub(crate) async fn set_aside(visit: Visit, Form(SetAside { id, name, number }): Form<SetAside>) -> Done {
    let id = id_of(&id)?;
    let done = if visit.queue().set_signal_aside(id, &name, number).await? { "set_aside" } else { "not_unread" };
    visit.note(&format!("asked to set the signal {name:?} {number} of job {id} aside ({done})"));
    Ok(Redirect::to(&format!("job?id={id}&done={done}")))
}

fn value_of(signal: &str) -> Result<Box<RawValue>, Failure> {
    let wrong = |error| {
        Failure::of_input(format!(
            "{} is no JSON: {error}. Put text into double quotes.",
            venturi::internal::quoted(signal)
        ))
    };
    serde_json::from_str(signal.trim()).map_err(wrong)
}

#[derive(Deserialize)]
pub(crate) struct ChangeKind {
    kind: String,
    to: String,
}

pub(crate) async fn change_kind(visit: Visit, Form(ChangeKind { kind, to }): Form<ChangeKind>) -> Done {
    let done = match to.as_str() {
        "pause" if visit.queue().pause_kind(&kind).await? => {
            if is_unknown(&visit, &kind).await {
                "paused_unknown"
            } else {
                "paused"
            }
        }
        "resume" if visit.queue().resume_kind(&kind).await? => "resumed",
        "pause" | "resume" => "none",
        other => return Err(unknown(other)),
    };
    visit.note(&format!("has {to}d the kind {kind:?}"));
    Ok(Redirect::to(&format!("overview?done={done}")))
}

/// `true` if there is certainly no job of this kind.
async fn is_unknown(visit: &Visit, kind: &str) -> bool {
    let found = visit.queue().jobs(JobFilter::new().kind(kind).without_content().limit(1)).await;
    found.is_ok_and(|it| it.jobs.is_empty() && it.unreadable.is_empty() && it.next.is_none())
}

#[derive(Deserialize)]
pub(crate) struct EndLeases {
    worker: String,
}

pub(crate) async fn end_leases(visit: Visit, Form(EndLeases { worker }): Form<EndLeases>) -> Done {
    let leases = visit.queue().end_leases(&worker).await?;
    let done = match (leases.ended, leases.skipped) {
        (_, 1..) => "leases_locked",
        (0, _) => "none",
        _ => "leases_ended",
    };
    visit.note(&format!("asked to end the leases of the worker {worker:?} ({done})"));
    let holder = leases.held_by.map(|process| format!("&process={process}")).unwrap_or_default();
    Ok(Redirect::to(&format!("workers?done={done}{holder}")))
}

#[derive(Deserialize)]
pub(crate) struct ResumeLane {
    kind: String,
    lane: String,
}

pub(crate) async fn resume_lane(visit: Visit, Form(ResumeLane { kind, lane }): Form<ResumeLane>) -> Done {
    let done = if visit.queue().resume_lane(&kind, &lane).await? { "resumed" } else { "none" };
    visit.note(&format!("asked to resume the lane {lane:?} of {kind:?} ({done})"));
    Ok(Redirect::to(&format!("limits?done={done}")))
}

pub(crate) async fn change_limits(visit: Visit, Form(mut form): Form<limits::Fields>) -> Done {
    let lane = form.lane();
    let done = match form.what.as_str() {
        "reset" if visit.queue().reset_limits(&form.kind, lane).await? => "changed",
        "lift" if visit.queue().lift_cooldown(&form.kind, lane).await? => "resumed",
        "reset" | "lift" => "none",
        "set" => {
            form.store(&visit).await.map_err(|failure| failure.with(limits::form(&form)))?;
            "changed"
        }
        other => return Err(unknown(other)),
    };
    visit.note(&format!("asked to {} the limits of {:?}, lane {:?} ({done})", form.what, form.kind, form.lane));
    Ok(Redirect::to(&format!("limits?done={done}")))
}

#[derive(Deserialize)]
pub(crate) struct ChangeSchedule {
    name: String,
    what: String,
}

pub(crate) async fn change_schedule(visit: Visit, Form(ChangeSchedule { name, what }): Form<ChangeSchedule>) -> Done {
    let done = match what.as_str() {
        "run" => return run_schedule(&visit, &name).await,
        "pause" if visit.queue().pause_schedule(&name).await? => "paused",
        "resume" if visit.queue().resume_schedule(&name).await? => "resumed",
        "remove" if visit.queue().remove_schedule(&name).await? => "removed",
        "pause" | "resume" | "remove" => "none",
        other => return Err(unknown(other)),
    };
    visit.note(&format!("asked to {what} the schedule {name:?} ({done})"));
    Ok(Redirect::to(&format!("schedules?done={done}")))
}

async fn run_schedule(visit: &Visit, name: &str) -> Done {
    // A pending job with the schedule's dedup key stands for a new one, and has an older ID.
    let newest = visit.queue().jobs(JobFilter::new().without_content().limit(1)).await?.jobs.pop();
    let job = visit.queue().run_schedule_now(name).await?;
    let done = if newest.is_some_and(|newest| job <= newest.id) { "was_pending" } else { "enqueued" };
    visit.note(&format!("ran the schedule {name:?} as job {job} ({done})"));
    Ok(Redirect::to(&format!("job?id={job}&done={done}")))
}

pub(crate) async fn set_schedule(visit: Visit, Form(mut form): Form<schedule::Fields>) -> Done {
    form.store(&visit).await.map_err(|failure| failure.with(schedule::form(&visit.access, &form)))?;
    visit.note(&format!("stored the schedule {:?}: {:?} {:?}", form.name, form.times, form.zone));
    Ok(Redirect::to("schedules?done=stored"))
}

pub(crate) async fn enqueue(visit: Visit, Form(mut form): Form<enqueue::Fields>) -> Done {
    let is_known = unknown_kind::point_out(&visit, &form.kind, &mut form.accepted_kind).await;
    let again = |failure: Failure| failure.with(enqueue::form(&form));
    is_known.map_err(again)?;
    let job = form.job().map_err(again)?;
    let stored = visit.queue().enqueue_raw(job).await.map_err(|error| again(error.into()))?;
    let done = match stored.effect {
        Effect::Inserted => "enqueued",
        Effect::Repeated => "has_unique_key",
        _ => "replaced",
    };
    visit.note(&format!("enqueued job {} of {:?} ({done})", stored.id, form.kind));
    Ok(Redirect::to(&format!("job?id={}&done={done}", stored.id)))
}
