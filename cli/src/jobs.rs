//! Lists, shows and changes jobs.

use std::cmp::Reverse;

use serde_json::json;
use venturi::blocking::Queue;
use venturi::internal::{BulkChange, with_preview};
use venturi::{
    CancelOutcome, CancelledAll, DeleteOutcome, DeletedAll, JobFilter, JobId, JobInfo, JobStatus, PendingState,
    RunNowAll, RunNowOutcome, WaitsFor,
};

use crate::answer::{Answer, answer};
use crate::args::{Consent, Dead, Jobs, Target, Which, WhichDead};
use crate::choice::{Choice, without_note_and_error};
use crate::failure::Failure;
use crate::json::Json;
use crate::many::{self, Done, Question};
use crate::out::{self, confirm};
use crate::schemas::Schemas;
use crate::workflows::Signal;
use crate::{follow, inspection, output, pending, retries, show, timeline, workflows, wrap};

pub(crate) fn on_dead_jobs(queues: &Schemas<Queue>, command: &Dead, json: bool) -> Result<u8, Failure> {
    match command {
        Dead::List { which, limit } => queues.each(|queue| list(queue, vec![dead(which)], *limit, json)),
        Dead::Requeue { which, consent } => {
            let which = Which { kind: which.kind.clone(), parent: which.parent, ..Which::default() };
            retries::requeue_all(queues, &which, consent, json)
        }
    }
}

pub(crate) fn on_jobs(queues: &Schemas<Queue>, command: &Jobs, json: bool) -> Result<u8, Failure> {
    match command {
        Jobs::Cancel(it)
        | Jobs::Retry(it)
        | Jobs::Run(it)
        | Jobs::Requeue { target: it, .. }
        | Jobs::Replay(it)
        | Jobs::Priority { target: it, .. }
        | Jobs::Delete(it)
            if it.which.note.as_deref() == Some("") =>
        {
            Err(Failure::Usage("--note is empty, and each note contains that; give a text, or leave it out".to_owned()))
        }
        Jobs::List { which, limit } => {
            let choice = Choice::new(queues, which)?;
            queues.each(|queue| list(queue, choice.filters(), *limit, json))
        }
        Jobs::Search(searched) => queues.each(|queue| inspection::search(queue, searched, json)),
        Jobs::Show { id } => queues.each(|queue| show_job(queue, *id, json)),
        Jobs::Follow(asked) => match queues.iter().next() {
            Some((_, queue)) => follow::follow(queue, asked, json),
            None => Err(no_such(asked.id)),
        },
        Jobs::Signal { id, name, value, series } => {
            queues.each(|queue| workflows::signal(queue, *id, &Signal { name, value, series }, json))
        }
        Jobs::SignalKey { kind, key, name, value, series } => {
            queues.each(|queue| workflows::signal_key(queue, kind, key, &Signal { name, value, series }, json))
        }
        Jobs::SetAside { id, name, number } => {
            queues.each(|queue| workflows::set_aside(queue, *id, name, *number, json))
        }
        Jobs::Cancel(target) => match target.id {
            Some(id) => queues.each(|queue| cancel(queue, id, json)),
            None => cancel_all(queues, target, json),
        },
        Jobs::Retry(target) => match target.id {
            Some(id) => queues.each(|queue| retries::retry(queue, id, json)),
            None => retries::retry_all(queues, target, json),
        },
        Jobs::Run(target) => match target.id {
            Some(id) => queues.each(|queue| run(queue, id, &target.consent, json)),
            None => run_all(queues, target, json),
        },
        Jobs::Priority { target, to } => match target.id {
            Some(id) => queues.each(|queue| pending::set_priority(queue, id, (*to).into(), json)),
            None => pending::set_priority_all(queues, target, (*to).into(), json),
        },
        Jobs::Postpone { id, delay } => queues.each(|queue| pending::postpone(queue, *id, *delay, json)),
        Jobs::Replay(target) => match target.id {
            Some(id) => queues.each(|queue| workflows::replay(queue, id, json)),
            None => replay_all(queues, target, json),
        },
        Jobs::Requeue { target, repair } => match target.id {
            Some(id) => queues.each(|queue| match workflows::options(repair) {
                Some(options) => workflows::requeue(queue, id, options, repair.dry_run, json),
                None => retries::requeue(queue, id, &target.consent, json),
            }),
            None => retries::requeue_all(queues, &target.which, &target.consent, json),
        },
        Jobs::Delete(target) => match target.id {
            Some(id) => queues.each(|queue| delete(queue, id, json)),
            None => delete_all(queues, target, json),
        },
    }
}

pub(crate) fn became(id: i64, outcome: &str, said: &str, json: bool) -> Result<Answer, Failure> {
    answer(json, || json!({ "id": id, "outcome": outcome }), || said.to_owned())
}

fn cancel(queue: &Queue, id: i64, json: bool) -> Result<Answer, Failure> {
    match queue.cancel(JobId::from(id))? {
        CancelOutcome::Cancelled => became(id, "cancelled", "cancelled", json),
        CancelOutcome::Requested => became(id, "requested", "its handler has been asked to end", json),
        CancelOutcome::AlreadyFinished => match queue.current_job(JobId::from(id))? {
            Some(job) if job.cancel_requested_at.is_some() => became(
                id,
                "recorded",
                "the cancel is recorded; the job stays dead, and only a retry with its ID brings it back",
                json,
            ),
            _ => Err(has_ended(id)),
        },
        _ => Err(no_such(id)),
    }
}

/// A sleep needs a confirmation, because an earlier call may have ended the wait that was meant.
fn run(queue: &Queue, id: i64, consent: &Consent, json: bool) -> Result<Answer, Failure> {
    let outcome = if consent.yes {
        queue.run_now(JobId::from(id))?
    } else {
        let job = queue.current_job(JobId::from(id))?.ok_or_else(|| no_such(id))?;
        let sleeps = job.waits().filter(|(what, _)| *what == WaitsFor::Sleep);
        let names = Vec::from_iter(sleeps.map(|(_, name)| format!("{name:?}")));
        if !names.is_empty() {
            confirm(consent, &format!("End the sleep {} of job {}?", names.join(" and "), job.id))?;
        }
        queue.if_still(job.status, job.run_count).run_now(job.id)?
    };
    match outcome {
        RunNowOutcome::Ready => became(id, "ready", "ready now", json),
        RunNowOutcome::AlreadyReady => {
            became(id, "already_ready", "it was already ready; `venturi jobs show` says what it waits for", json)
        }
        RunNowOutcome::Running => became(id, "running", "it is already running", json),
        RunNowOutcome::Expired => Err(retries::expired(id)),
        RunNowOutcome::AlreadyFinished => {
            Err(Failure::Failed(format!("{}; if it has failed, use `venturi jobs retry {id}`", has_ended(id))))
        }
        _ => Err(no_such(id)),
    }
}

fn delete(queue: &Queue, id: i64, json: bool) -> Result<Answer, Failure> {
    match queue.delete(JobId::from(id))? {
        DeleteOutcome::Deleted => became(id, "deleted", "deleted", json),
        DeleteOutcome::NotFinished => {
            Err(Failure::Failed(format!("job {id} has not ended yet; to end it, use `venturi jobs cancel {id}`")))
        }
        _ => Err(no_such(id)),
    }
}

fn cancel_each(queue: &Queue, filters: Vec<JobFilter>) -> Result<CancelledAll, venturi::Error> {
    let mut all = CancelledAll::default();
    for filter in filters {
        let done = queue.cancel_all(filter)?;
        all.cancelled += done.cancelled;
        all.requested += done.requested;
        all.cancelled_children += done.cancelled_children;
        all.requested_children += done.requested_children;
        all.dead += done.dead;
        all.dead_children += done.dead_children;
        all.skipped += done.skipped;
    }
    Ok(all)
}

fn cancel_all(queues: &Schemas<Queue>, Target { which, consent, .. }: &Target, json: bool) -> Result<u8, Failure> {
    let text = "Cancel all jobs that fit, and their children?";
    many::change(queues, &Question { change: BulkChange::Cancel, which, consent, text }, json, |queue, choice| {
        let CancelledAll {
            cancelled,
            requested,
            cancelled_children,
            requested_children,
            dead,
            dead_children,
            skipped,
            ..
        } = cancel_each(queue, choice.filters())?;
        let document = json!({
            "cancelled": cancelled, "requested": requested, "cancelled_children": cancelled_children,
            "requested_children": requested_children, "dead": dead, "dead_children": dead_children,
            "skipped": skipped,
        });
        let (cancelled, requested) =
            (cancelled.saturating_sub(cancelled_children), requested.saturating_sub(requested_children));
        let text = format!("{cancelled} cancelled, {requested} asked to end, {skipped} skipped")
            + &retries::line_if_any("children that were cancelled with them", cancelled_children)
            + &retries::line_if_any("children that were asked to end", requested_children)
            + &retries::line_if_any("dead jobs that no retry of all brings back any more", dead)
            + &retries::line_if_any("dead children that none brings back either", dead_children)
            + &retries::line_if_any("jobs that go on, unless you add `--status running`", escaped(queue, which)?);
        Ok(Done { document, text, jobs: cancelled + requested + dead, skipped })
    })
}

/// Failing jobs are pending and running in turn, so a cancel of the pending ones misses some.
fn escaped(queue: &Queue, which: &Which) -> Result<u64, venturi::Error> {
    let names_states = !which.status.is_empty() || !which.state.is_empty();
    if !names_states || !which.allows_state(PendingState::Retrying) {
        return Ok(0);
    }
    let running =
        queue.jobs(without_note_and_error(which).status(JobStatus::Claimed).without_content().limit(1_000))?;
    Ok(running.jobs.iter().filter(|job| job.cancel_requested_at.is_none()).count() as u64)
}

fn run_all(queues: &Schemas<Queue>, Target { which, consent, .. }: &Target, json: bool) -> Result<u8, Failure> {
    if !which.names_only_pending() {
        return Err(Failure::Usage(
            "only pending jobs wait; to run failed jobs again, use `venturi jobs retry`".to_owned(),
        ));
    }
    let text = "Run all jobs that fit now?";
    many::change(queues, &Question { change: BulkChange::Run, which, consent, text }, json, |queue, choice| {
        let RunNowAll { ready, expired, skipped, .. } = queue.run_now_all(choice.filter())?;
        let document = json!({ "ready": ready, "expired": expired, "skipped": skipped });
        let text = format!("{ready} ready now, {skipped} skipped") + &retries::line_if_any(retries::EXPIRED, expired);
        Ok(Done { document, text, jobs: ready + expired, skipped })
    })
}

fn replay_all(queues: &Schemas<Queue>, Target { which, consent, .. }: &Target, json: bool) -> Result<u8, Failure> {
    if !which.names_only_pending() {
        return Err(Failure::Usage("only pending jobs wait, so leave out --status".to_owned()));
    }
    let text = "Replay all waiting workflows that fit?";
    many::change(queues, &Question { change: BulkChange::Replay, which, consent, text }, json, |queue, choice| {
        let RunNowAll { ready, expired, skipped, .. } = queue.replay_all(choice.filter())?;
        let document = json!({ "ready": ready, "expired": expired, "skipped": skipped });
        let text =
            format!("{ready} ready for a replay, {skipped} skipped") + &retries::line_if_any(retries::EXPIRED, expired);
        Ok(Done { document, text, jobs: ready + expired, skipped })
    })
}

fn delete_all(queues: &Schemas<Queue>, Target { which, consent, .. }: &Target, json: bool) -> Result<u8, Failure> {
    let statuses = which.statuses();
    if statuses.is_empty() || !statuses.iter().all(|status| status.is_finished()) {
        let what = "say which jobs to delete: add --status completed, dead or cancelled, and no other";
        return Err(Failure::Usage(what.to_owned()));
    }
    let text = "Delete all jobs that fit? This can't be undone.";
    many::change(queues, &Question { change: BulkChange::Delete, which, consent, text }, json, |queue, choice| {
        let DeletedAll { deleted, skipped, .. } = queue.delete_all(choice.filter())?;
        let document = json!({ "deleted": deleted, "skipped": skipped });
        Ok(Done { document, text: format!("{deleted} deleted, {skipped} skipped"), jobs: deleted, skipped })
    })
}

pub(crate) fn has_ended(id: i64) -> Failure {
    Failure::Failed(format!("job {id} has already ended"))
}

pub(crate) fn no_such(id: i64) -> Failure {
    Failure::Failed(format!("there is no job {id}"))
}

fn dead(which: &WhichDead) -> JobFilter {
    let filter = which.kind.iter().fold(JobFilter::new().status(JobStatus::Dead), |filter, kind| filter.kind(kind));
    which.parent.map(JobId::from).into_iter().fold(filter, JobFilter::parent)
}

fn list(queue: &Queue, filters: Vec<JobFilter>, limit: u32, json: bool) -> Result<Answer, Failure> {
    let mut jobs = Vec::new();
    for filter in filters {
        jobs.extend(newest(queue, if json { filter } else { with_preview(filter) }, limit)?);
    }
    jobs.sort_by_key(|job| Reverse(job.id));
    // A job may have changed its state between two reads.
    jobs.dedup_by_key(|job| job.id);
    jobs.truncate(usize::try_from(limit).unwrap_or(usize::MAX));
    answer(json, || Json::from_iter(jobs.iter().map(show::job_json)), || show::jobs(&jobs))
}

/// A page may have fewer jobs than exist, so it reads pages until there are at least `limit`.
pub(crate) fn newest(queue: &Queue, filter: JobFilter, limit: u32) -> Result<Vec<JobInfo>, venturi::Error> {
    let wanted = usize::try_from(limit).unwrap_or(usize::MAX);
    let (mut jobs, mut filter) = (Vec::new(), filter.limit(limit));
    loop {
        let page = queue.jobs(filter.clone())?;
        jobs.extend(page.jobs);
        match page.next.filter(|_| jobs.len() < wanted) {
            Some(next) => filter = filter.after(next),
            None => return Ok(jobs),
        }
    }
}

/// Each job that is enqueued from now on has a higher ID.
pub(crate) fn newest_id(queue: &Queue) -> Result<JobId, venturi::Error> {
    let page = queue.jobs(JobFilter::new().without_content().limit(1))?;
    Ok(page.jobs.first().map(|job| job.id).or(page.unreadable.first().copied()).unwrap_or(JobId::from(0)))
}

fn show_job(queue: &Queue, id: i64, json: bool) -> Result<Answer, Failure> {
    let job = match queue.job(JobId::from(id))? {
        Some(job) => job,
        None => queue.current_job(JobId::from(id))?.ok_or_else(|| no_such(id))?,
    };
    let id = job.id;
    let mut past = queue.timeline(id, None)?;
    while let Some(next) = past.next {
        let page = queue.timeline(id, Some(next))?;
        past.spans.extend(page.spans);
        past.next = page.next;
    }
    let unread = queue.unread_signals(id)?;
    let items = queue.recent_output(id, output::NEWEST_ITEMS)?;
    let is_abandoned = job.status == JobStatus::Claimed
        && queue.workers()?.iter().any(|it| !it.is_live && Some(&it.worker) == job.claimed_by.as_ref());
    if !json {
        let is_unserved = job.waits_for == Some(WaitsFor::FreeWorker) && queue.unserved_kinds()?.contains(&job.kind);
        let facts = show::job(&job, &past, is_unserved || is_abandoned);
        let unread = wrap::lines(&workflows::unread(&unread), out::width());
        return Ok(Answer::Unwrapped(facts + &unread + &output::latest(&items)));
    }
    let mut journal = queue.journal(id, None)?;
    while let Some(next) = journal.next {
        let page = queue.journal(id, Some(next))?;
        journal.entries.extend(page.entries);
        journal.next = page.next;
    }
    let spans = Vec::from_iter(past.spans.iter().map(timeline::span_json));
    let children = timeline::children_json(past.children);
    let document = Json::from(json!({ "timeline": spans, "children": children, "abandoned": is_abandoned }));
    let entries = journal.entries.iter().map(show::entry_json).collect();
    let document = document.with("unread_signals", unread.iter().map(workflows::unread_json).collect());
    let document = document.with("output", items.iter().filter_map(output::update_json).collect());
    Ok(Answer::Json(document.with("job", show::job_json(&job)).with("journal", entries)))
}
