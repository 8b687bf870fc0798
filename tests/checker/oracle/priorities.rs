//! A lone worker starts the jobs of a kind without limits by priority, then by age.

use std::time::Duration;

use super::history::{Enqueue, History, Run, Time, group};
use super::task::Origin;
use super::workload::{Action, Caps, Kind, SLOTS_FOR_TWO_CONNECTIONS, WorkerSpec, ms};
use super::{Breach, Check};

/// Beside a backlog in lanes, a worker may see a new job 0.2 seconds late.
const UNSEEN: Duration = ms(250);

type Start<'a> = (&'a Run, &'a Enqueue);
/// A run, and the job that it has overtaken.
type Overtaking<'a> = (&'a Run, i64);

pub(super) fn judge(history: &History, found: &mut Vec<Breach>) {
    for (kind, mut runs) in group(history.runs.values(), |run| Some(run.kind)) {
        let Some(worker) = undisturbed_worker(history, kind, &runs) else { continue };
        if history.has(|it| matches!(it, Action::LockOldestLow(locked, _) if *locked == kind)) {
            continue;
        }
        runs.sort_by_key(|run| run.origin);
        let starts: Vec<_> = runs.into_iter().filter_map(|run| free_start(history, run)).collect();
        let mut all = Vec::new();
        // A lane has a turn for each name.
        let queue = |(run, _): &Start<'_>| Some((run.claim.lane.clone(), run.claim.name));
        for ((lane, _), starts) in group(starts.iter().copied(), queue) {
            all.extend(by_age(&starts, worker.strict_priority && lane.is_none()));
        }
        if worker.strict_priority {
            all.extend((1..3).flat_map(|priority| by_urgency(&starts, priority)));
        }
        let first_call = first_call(history, kind);
        let first = all.into_iter().find(|(run, _)| first_call.is_none_or(|it| run.began < it));
        found.extend(first.map(|(run, job)| Check::PriorityOrder.of(run.job, format!("it has overtaken job {job}"))));
    }
}

/// The time of the first admin call or signal. These can change due times, so later starts are not judged.
pub(super) fn first_call(history: &History, kind: Kind) -> Option<Time> {
    let calls = history.calls.iter().filter(|it| it.kind == kind).map(|it| it.began);
    calls.chain(history.signals.iter().map(|it| it.began)).min()
}

/// A claim passes over rows that others have locked. It may also miss a job that was committed after a younger one.
pub(super) fn undisturbed_worker<'a>(history: &'a History, kind: Kind, runs: &[&Run]) -> Option<&'a WorkerSpec> {
    let worker = history.lone_worker(kind)?;
    let is_undisturbed = worker.slots < SLOTS_FOR_TWO_CONNECTIONS
        && !history.has_outages()
        && !history.has(|it| matches!(it, Action::LockRows(..)))
        && runs.iter().all(|run| matches!(run.origin, Origin::Producer(_)));
    is_undisturbed.then_some(worker)
}

/// The first run of a job that was due and committed at once, and was never merged.
pub(super) fn first_start<'a>(history: &'a History, run: &'a Run) -> Option<Start<'a>> {
    let task = history.enqueue_of(run).filter(|task| !task.may_be_passed)?;
    (run.number == 1 && task.batch.delay == 0 && task.batch.dedup_keys + task.batch.once_keys == 0)
        .then_some((run, task))
}

/// The same, if the job has only waited for a slot.
fn free_start<'a>(history: &'a History, run: &'a Run) -> Option<Start<'a>> {
    let lane = &run.claim.lane;
    let is_free = history.policies[run.kind].ever(lane).iter().all(|caps| *caps == Caps::default())
        && !history.cooldowns.iter().any(|it| it.lane.is_some() && it.covers(run.kind, lane));
    first_start(history, run).filter(|_| is_free)
}

/// No job overtakes an older one of its lane and priority. If `is_strict`, it overtakes no older, more urgent one, either.
fn by_age<'a>(starts: &[Start<'a>], is_strict: bool) -> impl Iterator<Item = Overtaking<'a>> {
    // By priority: of the older jobs, the one that was claimed last.
    let mut ahead = [(Time::UNIX_EPOCH, 0); 3];
    starts.iter().filter_map(move |&(run, task)| {
        let priority = task.batch.priority(task.nth);
        let &(claimed, older) = ahead[if is_strict { 0 } else { priority }..=priority].iter().max()?;
        ahead[priority] = ahead[priority].max((run.claim.at, run.job));
        (run.began < claimed).then_some((run, older))
    })
}

/// No job of this priority overtakes a more urgent one that the worker could see, in any lane.
fn by_urgency<'a>(starts: &[Start<'a>], priority: usize) -> impl Iterator<Item = Overtaking<'a>> {
    // After each enqueue: of the more urgent jobs so far, the one that was claimed last.
    let mut ahead = vec![(Time::UNIX_EPOCH, (Time::UNIX_EPOCH, 0))];
    for (run, task) in starts.iter().filter(|(_, task)| task.batch.priority(task.nth) < priority) {
        let (seen, last) = ahead[ahead.len() - 1];
        ahead.push((seen.max(task.ended + UNSEEN), last.max((run.claim.at, run.job))));
    }
    starts.iter().filter(move |(_, task)| task.batch.priority(task.nth) == priority).filter_map(move |&(run, _)| {
        let &(_, (claimed, urgent)) = ahead[..ahead.partition_point(|(seen, _)| *seen < run.claim.at)].last()?;
        (run.began < claimed).then_some((run, urgent))
    })
}
