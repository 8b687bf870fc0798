//! A job has no more attempts than its kind allows, none before the time in its error, and one follow-up for each bad end.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use venturi::JournalEvent;

use super::erasures::is_cancelled_by_erasure;
use super::history::{History, Run, group};
use super::task::Obituary;
use super::views::Snapshot;
use super::workload::{Op, Status, Verb, ms};
use super::{Breach, Check};

pub(super) fn judge(history: &History, found: &mut Vec<Breach>) {
    for run in history.runs.values() {
        if fatal_failures(history, run.job, run.number).is_some_and(|fatal| run.failures >= *fatal.end()) {
            found
                .push(Check::Attempts.of(run.job, format!("run {} began after {} failures", run.number, run.failures)));
        }
        found.extend(
            is_too_soon(history, run)
                .then(|| Check::RetryAfter.of(run.job, format!("run {} came too soon", run.number))),
        );
    }
}

/// The numbers of failures with which a job may die after so many runs. If only failures in a row
/// count, a crash on the last attempt is followed by a run alone.
pub(super) fn fatal_failures(history: &History, job: i64, runs: u32) -> Option<RangeInclusive<u32>> {
    let most = history.setup.retries.attempts?;
    let follows_crash = |run: &Run| run.number <= runs && run.claim.last_end.as_deref() == Some("stale-recovered");
    let may_have_extra = history.setup.retries.in_a_row && most > 1 && history.runs_of(job).any(follows_crash);
    Some(most..=most + u32::from(may_have_extra))
}

fn is_too_soon(history: &History, run: &Run) -> bool {
    let Some((after, before)) = history.setup.retries.after.zip(history.runs.get(&(run.job, run.number - 1))) else {
        return false;
    };
    let has_asked = matches!(before.stopped_at(), Some(Op::Fail(_)))
        && before.is_settled_as(JournalEvent::Retried)
        && !history.workers[before.worker].spec.times_out;
    let is_hurried =
        [Verb::RunNow, Verb::Retry, Verb::Requeue].into_iter().any(|verb| history.was_called(verb, run.kind, run.job));
    has_asked && !is_hurried && before.ended.is_some_and(|ended| run.began < ended + ms(after))
}

/// A job that was deleted may have lost its last attempts before any handler began.
pub(super) fn may_be_exhausted(history: &History, last: &Snapshot, job: i64) -> bool {
    let Some(most) = history.setup.retries.attempts else { return false };
    last.job(job).is_none_or(|it| it.failures >= most) || history.runs_of(job).any(|run| run.claim.requeues > 0)
}

pub(in super::super) fn judge_follow_ups(
    history: &History,
    last: &Snapshot,
    follow_ups: &[Obituary],
    revivals: &BTreeMap<i64, i64>,
) -> Vec<Breach> {
    let retries = history.setup.retries;
    let by_job = group(follow_ups, |it| Some(it.0.id().get()));
    let first_claims: BTreeMap<_, _> = group(history.runs.values(), |run| Some((run.kind, run.claim.name)))
        .into_iter()
        .map(|(kind, runs)| (kind, runs.iter().map(|run| run.began).min()))
        .collect();
    let mut found = Vec::new();
    for job in &last.jobs {
        let told = by_job.get(&job.id).map_or(&[][..], Vec::as_slice);
        let is_due = job.status == Status::Dead && retries.on_dead
            || job.status == Status::Cancelled && retries.on_cancel && !is_cancelled_by_erasure(job);
        let revived = usize::try_from(revivals.get(&job.id).copied().unwrap_or(0)).unwrap_or(0);
        let most = usize::from(is_due) + if retries.on_dead { revived } else { 0 };
        // The policy is certainly stored when a job with that name has begun. An erasure may have deleted the follow-ups.
        let stored = first_claims.get(&(job.kind, job.name)).copied().flatten();
        let is_known = |time| stored.is_some_and(|stored| stored < time) && !history.is_kin_of_erased(job.id);
        // If it has not run since its retry, the follow-up of the end before may stand.
        let may_have_none = revived > 0 && job.note == "expired";
        let is_owed = is_due && job.finished.is_some_and(is_known) && !may_have_none;
        // A retry cancels the follow-up of the earlier end, which retention may then delete.
        let are_all_kept = retries.on_cancel && is_known(job.created) && !history.deletes_cancelled_jobs();
        let least = if are_all_kept { most.saturating_sub(may_have_none.into()) } else { is_owed.into() };
        let fits = |it: &&Obituary| {
            it.0.was_cancelled() == (job.status == Status::Cancelled)
                && it.0.error().unwrap_or_default() == job.note
                && it.0.task().is_ok_and(|task| task.0.origin == job.origin)
        };
        if !(least..=most).contains(&told.len()) || is_owed && !told.last().is_some_and(fits) {
            let told: Vec<_> = told.iter().map(|it| &it.0).collect();
            found.push(
                Check::FollowUp
                    .of(job.id, format!("it is {:?} and needs {least} to {most} follow-ups: {told:?}", job.status)),
            );
        }
    }
    found
}
