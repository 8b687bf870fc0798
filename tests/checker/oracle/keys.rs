//! A debounced job starts after its quiet time, or at its bound. A unique job is alone with its key, and frees it at its end.

use std::collections::BTreeSet;

use venturi::JournalEvent;

use super::history::{Enqueue, History, Run, group};
use super::views::{JobRow, Snapshot};
use super::workload::{Op, Verb, ms};
use super::{Breach, Check};

pub(super) fn judge(history: &History, found: &mut Vec<Breach>) {
    for (job, tasks) in group(&history.tasks, |task| task.job.filter(|_| task.repeats.is_none())) {
        found.extend(is_debounced(history, job, &tasks));
    }
    for task in history.tasks.iter().filter(|task| task.batch.until_ended && task.repeats.is_some()) {
        let Some(job) = task.job else { continue };
        let Some(last) = history.runs_of_chain(job).last() else { continue };
        if last.continues() && last.is_settled_as(JournalEvent::Completed)
            || history.was_called(Verb::Requeue, last.kind, last.job)
        {
            continue;
        }
        let ends = [JournalEvent::Completed, JournalEvent::Dead, JournalEvent::Cancelled];
        if history
            .runs_of(last.job)
            .filter_map(|run| run.settled)
            .any(|(at, how)| at < task.began && ends.contains(&how))
        {
            found.push(Check::TaskRuns.of(job, "it had ended, and yet a task with its unique key was dropped"));
        }
    }
}

fn is_debounced(history: &History, job: i64, tasks: &[&Enqueue]) -> Option<Breach> {
    let run = history.runs.get(&(job, 1)).filter(|run| run.claim.requeues == 0)?;
    let tasks: Vec<_> = tasks.iter().filter(|task| task.began < run.claim.at).collect();
    let bounds =
        tasks.iter().map(|task| Some(run.created + task.batch.debounce(task.nth)?)).collect::<Option<Vec<_>>>()?;
    let is_moved = history.was_called(Verb::RunNow, run.kind, job) || history.may_be_postponed(job);
    if is_moved || history.signals.iter().any(|it| it.job == job) {
        return None;
    }
    // Any of the calls that had not returned may be the last one. A call after the bound leaves a due job as it is.
    let last = tasks.iter().zip(&bounds).rposition(|(task, bound)| task.ended < run.claim.at.min(*bound)).unwrap_or(0);
    let quiet_ends =
        tasks.iter().zip(&bounds).skip(last).map(|(task, bound)| *bound.min(&(task.began + ms(task.batch.delay))));
    let (least, most) = (quiet_ends.min()?, *bounds.iter().max()?);
    let what = || format!("it was due at {:?}, not between {least:?} and {most:?}", run.claim.due);
    (!(least..=most).contains(&run.claim.due)).then(|| Check::Debounce.of(job, what()))
}

pub(super) fn judge_snapshot(history: &History, snapshot: &Snapshot, found: &mut Vec<Breach>) {
    // A job that was asked to end, or that `push_or_start` has replaced, may still come to its end.
    let may_overlap = |job: &JobRow| {
        let closes = |run: &Run| run.lines.iter().any(|line| matches!(line.op, Op::HearOrClose(_)));
        // A job that stops its lane comes back beside a later one with its key.
        let restarts_lane = job.lane.is_some()
            && [Verb::Retry, Verb::Requeue].into_iter().any(|verb| history.was_called(verb, job.kind, job.id))
            && history.runs_of(job.id).any(|run| history.caps_of(run).iter().any(|caps| caps.stops));
        job.cancel_requested
            || restarts_lane
            || history.replaced.contains(&history.first_job(job.id)) && history.runs_of(job.id).any(closes)
    };
    let live =
        BTreeSet::from_iter(snapshot.unfinished().filter(|job| !may_overlap(job)).map(|job| history.first_job(job.id)));
    let is_live = |first| live.contains(&first);
    let unique =
        history.tasks.iter().filter(|it| it.batch.until_ended && it.repeats.is_none() && it.job.is_some_and(is_live));
    for tasks in group(unique, |it| Some((it.batch.kind, it.batch.once_key(it.nth)?))).values() {
        for [earlier, later] in tasks.array_windows() {
            if let (Some(one), Some(other)) = (earlier.job, later.job)
                && !may_have_expired(history, earlier, later)
            {
                found.push(Check::OneJob.of(other, format!("job {one} has the same unique key, and has not ended")));
            }
        }
    }
}

/// A job that has missed its latest start frees its key at once, although a worker ends it later.
fn may_have_expired(history: &History, task: &Enqueue, at_call: &Enqueue) -> bool {
    let deadline = task.batch.start_within.map(|time| task.began + task.batch.delay(task.nth) + ms(time));
    let has_run = task.job.is_some_and(|job| history.runs.contains_key(&(job, 1)));
    !has_run && deadline.is_some_and(|deadline| deadline < at_call.ended)
}
