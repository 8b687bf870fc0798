//! Runs jobs again: `retry` for those that have failed, and `requeue` for any that has ended.

use serde_json::json;
use venturi::blocking::Queue;
use venturi::internal::BulkChange;
use venturi::{JobId, JobStatus, PendingState, RequeueOutcome, RequeuedAll, RetriedAll, RetryOutcome};

use crate::answer::{Answer, answer};
use crate::args::{Consent, Target, Which};
use crate::failure::Failure;
use crate::jobs::{became, no_such};
use crate::many::{self, Done, Question};
use crate::out::confirm;
use crate::schemas::Schemas;

const STAY_DEAD: &str = "jobs that stay dead, because they were cancelled";
pub(crate) const EXPIRED: &str = "jobs that stay as they are, because they have expired";

pub(crate) fn retry(queue: &Queue, id: i64, json: bool) -> Result<Answer, Failure> {
    match queue.retry(JobId::from(id))? {
        RetryOutcome::Ready => became(id, "ready", "ready now", json),
        RetryOutcome::Requeued { children, left_behind, .. } => {
            let document =
                || json!({ "id": id, "outcome": "requeued", "children": children, "left_behind": left_behind });
            let rest = left_behind_in_words(left_behind);
            answer(json, document, || match children {
                0 => format!("pending again{rest}"),
                _ => format!("pending again, with {children} of its children{rest}"),
            })
        }
        RetryOutcome::ChildrenRequeued(children) => answer(
            json,
            || json!({ "id": id, "outcome": "children_requeued", "children": children }),
            || format!("it still waits, and {children} of its children are pending again"),
        ),
        RetryOutcome::ChildIsEnding(child) => Err(Failure::Failed(format!(
            "job {child} was cancelled with job {id} and still runs, so nothing was changed; retry when it has ended"
        ))),
        RetryOutcome::NotNeeded => became(
            id,
            "not_needed",
            "it needs no retry, so nothing was changed; `venturi jobs show` says what it does",
            json,
        ),
        RetryOutcome::AlreadyCompleted => {
            became(id, "already_completed", "it has completed, so nothing was changed", json)
        }
        RetryOutcome::Conflict(other) => Err(conflict(other)),
        RetryOutcome::Expired => Err(expired(id)),
        _ => Err(no_such(id)),
    }
}

pub(crate) fn retry_all(
    queues: &Schemas<Queue>,
    Target { which, consent, .. }: &Target,
    json: bool,
) -> Result<u8, Failure> {
    let has_other_status =
        which.statuses().iter().any(|status| matches!(status, JobStatus::Claimed | JobStatus::Completed));
    if has_other_status || which.states().any(|state| state != PendingState::Retrying) {
        let what = "only retrying, dead and cancelled jobs can be retried; choose another --status or --state";
        return Err(Failure::Usage(what.to_owned()));
    }
    let text = "Retry all failed jobs that fit, with their failed children?";
    many::change(queues, &Question { change: BulkChange::Retry, which, consent, text }, json, |queue, choice| {
        let RetriedAll {
            ready,
            requeued,
            children,
            left_behind,
            cancelled,
            dead_parents,
            conflicts,
            expired,
            skipped,
            ..
        } = queue.retry_all(choice.filter_for_retry())?;
        let document = json!({
            "ready": ready, "requeued": requeued, "children": children, "left_behind": left_behind,
            "cancelled": cancelled, "dead_parents": dead_parents, "conflicts": conflicts, "expired": expired,
            "skipped": skipped,
        });
        let again = format!("{requeued} pending again with {children} of their children");
        let text = format!("{ready} ready now, {again}, {conflicts} in conflict, {skipped} skipped")
            + &line_if_any(EXPIRED, expired)
            + &line_if_any(STAY_DEAD, cancelled)
            + &line_if_any("parents that stay dead until you retry them, too", dead_parents)
            + &left_behind_in_words(left_behind);
        Ok(Done { document, text, jobs: ready + requeued + conflicts + expired, skipped })
    })
}

pub(crate) fn line_if_any(what: &str, jobs: u64) -> String {
    if jobs == 0 { String::new() } else { format!("\n{what}: {jobs}") }
}

fn left_behind_in_words(children: u64) -> String {
    if children == 0 {
        return String::new();
    }
    format!(
        "\nchildren that stay as they are: {children}; `venturi jobs list --parent ID` shows them\n\
         if they or their parents were cancelled, retry those by ID; if a parent has gone on without them, \
         `venturi jobs requeue ID --from-step NAME --with-children` takes it back"
    )
}

/// A completed job needs a confirmation, because an earlier requeue may be what has completed it.
pub(crate) fn requeue(queue: &Queue, id: i64, consent: &Consent, json: bool) -> Result<Answer, Failure> {
    let outcome = if consent.yes {
        queue.requeue(JobId::from(id))?
    } else {
        let job = queue.job(JobId::from(id))?.ok_or_else(|| no_such(id))?;
        if job.status == JobStatus::Completed {
            confirm(consent, &format!("Job {id} has completed. Start it over, and repeat all its effects?"))?;
        }
        queue.if_still(job.status, job.run_count).requeue(job.id)?
    };
    check_requeued(id, outcome)?;
    became(id, "requeued", "pending again", json)
}

/// Without a status, these are the dead jobs.
pub(crate) fn requeue_all(
    queues: &Schemas<Queue>,
    which: &Which,
    consent: &Consent,
    json: bool,
) -> Result<u8, Failure> {
    let text = if which.statuses().contains(&JobStatus::Completed) {
        "Completed jobs start over, and repeat all their effects. Requeue all jobs that fit?"
    } else {
        "Requeue all jobs that fit?"
    };
    many::change(queues, &Question { change: BulkChange::Requeue, which, consent, text }, json, |queue, choice| {
        let RequeuedAll { requeued, cancelled, conflicts, expired, skipped, .. } =
            queue.requeue_all(choice.filter())?;
        let document = json!({
            "requeued": requeued, "cancelled": cancelled, "conflicts": conflicts, "expired": expired,
            "skipped": skipped,
        });
        let text = format!("{requeued} requeued, {conflicts} in conflict, {skipped} skipped")
            + &line_if_any(EXPIRED, expired)
            + &line_if_any(STAY_DEAD, cancelled);
        Ok(Done { document, text, jobs: requeued + conflicts + expired, skipped })
    })
}

pub(crate) fn check_requeued(id: i64, outcome: RequeueOutcome) -> Result<(), Failure> {
    match outcome {
        RequeueOutcome::Requeued => Ok(()),
        RequeueOutcome::NotFinished => Err(Failure::Failed(format!("job {id} has not ended yet"))),
        RequeueOutcome::Conflict(other) => Err(conflict(other)),
        RequeueOutcome::Expired => Err(expired(id)),
        _ => Err(no_such(id)),
    }
}

pub(crate) fn expired(id: i64) -> Failure {
    Failure::Failed(format!(
        "job {id} or a child that it waits for has expired, so nothing was changed; enqueue its task again, or cancel it"
    ))
}

fn conflict(other: JobId) -> Failure {
    if other.get() == 0 {
        let why = "a later task may have had its dedup key, so nothing was changed; enqueue it again";
        return Failure::Failed(why.to_owned());
    }
    Failure::Failed(format!("job {other} has taken its dedup key or its unique key, or is its successor"))
}
