//! Nothing is early: no job starts before its due time or its position in the order.

use std::time::Duration;

use venturi::JournalEvent;

use super::history::{History, Run, Time, group};
use super::task::Origin;
use super::views::Snapshot;
use super::workload::{Action, Verb, ms};
use super::{Breach, Check, lost};

/// A delayed job keeps its position if it is committed by this time after it is due.
const LATE_COMMIT: Duration = Duration::from_secs(10);

pub(super) fn judge(history: &History, found: &mut Vec<Breach>) {
    found.extend(history.runs.values().filter_map(|run| starts_in_time(history, run)));
    for mut lane in group(history.runs.values(), |run| Some((run.kind, run.claim.lane.clone()?))).into_values() {
        lane.sort_by_key(|run| (run.origin, run.number));
        keeps_order(history, &lane, |run| lane.iter().all(|it| history.had_to_count(run, it)), found);
        for of_name in group(lane.iter().copied(), |run| Some(run.claim.name)).values() {
            keeps_order(history, of_name, |_| true, found);
        }
        stops_at_dead_job(history, &lane, found);
        found.extend(lane.iter().filter_map(|run| keeps_place_of_predecessor(history, &lane, run)));
    }
}

/// A child in the ordered lane of its parent would wait for ever, so it must not have been stored.
pub(super) fn judge_snapshot(history: &History, snapshot: &Snapshot, found: &mut Vec<Breach>) {
    for child in snapshot.unfinished().filter(|job| job.lane.is_some()) {
        let parent = child.parent.and_then(|id| snapshot.job(id));
        let is_behind = parent.is_some_and(|it| (it.kind, it.name, &it.lane) == (child.kind, child.name, &child.lane));
        if is_behind && history.policies[child.kind].ever(&child.lane).iter().all(|caps| caps.ordered) {
            found.push(Check::Starts.of(child.id, "it was stored behind its parent in an ordered lane"));
        }
    }
}

fn starts_in_time(history: &History, run: &Run) -> Option<Breach> {
    if run.began < run.claim.due.max(run.created) {
        return Some(Check::DueTime.of(run.job, format!("run {} began before the time in its row", run.number)));
    }
    let task = history.enqueue_of(run)?;
    let is_hurried = history.was_called(Verb::RunNow, run.kind, run.job) || history.merged.contains(&run.job);
    if !is_hurried && history.postponed.iter().any(|(job, time)| *job == run.job && time.contains(&run.claim.at)) {
        return Some(Check::DueTime.of(run.job, "it began although it was postponed"));
    }
    let delay = task.batch.delay(task.nth);
    if run.began < task.began + delay
        && !history.calls_for(Verb::RunNow, run.kind, run.job).any(|it| it.began < run.began)
    {
        return Some(Check::DueTime.of(run.job, format!("it began within its delay of {delay:?}")));
    }
    let is_late = run.number == 1 && run.claim.at > task.ended + delay + ms(task.batch.start_within?);
    (is_late && !history.may_be_postponed(run.job))
        .then(|| Check::Deadline.of(run.job, "it began after its latest start"))
}

/// `lane` has the runs in the order in which their jobs were enqueued.
fn keeps_order(history: &History, lane: &[&Run], is_judged: impl Fn(&Run) -> bool, found: &mut Vec<Breach>) {
    // Of the earlier jobs, the one that stayed unfinished for the longest time.
    let mut ahead = (Time::UNIX_EPOCH, 0);
    // The same among the earlier jobs with a delay, and its due time.
    let mut delayed = (ahead, Time::UNIX_EPOCH);
    let keeps_due_time = |run: &Run| history.calls_for(Verb::RunNow, run.kind, run.job).next().is_none();
    for runs in lane.chunk_by(|one, other| one.job == other.job) {
        let (always, (if_due, due)) = (ahead, delayed);
        for run in runs {
            let Some(task) = history.enqueue_of(run) else { continue };
            let (until, earlier) = if due <= run.claim.due { always.max(if_due) } else { always };
            if run.began < until && history.caps_of(run).iter().all(|caps| caps.ordered) && is_judged(run) {
                found.push(Check::LaneOrder.of(run.job, format!("run {} has overtaken job {earlier}", run.number)));
            }
            if task.may_be_passed {
                continue;
            }
            if task.batch.delay(task.nth).is_zero() {
                ahead = ahead.max((run.held_until, run.job));
            } else if run.number == 1
                && task.batch.dedup_keys == 0
                && keeps_due_time(run)
                && task.ended < run.claim.due + LATE_COMMIT
            {
                delayed = delayed.max(((run.held_until, run.job), run.claim.due));
            }
        }
    }
}

/// No later job of an ordered lane starts between a job and its successor.
fn keeps_place_of_predecessor(history: &History, lane: &[&Run], run: &Run) -> Option<Breach> {
    let Origin::Successor { job, life, .. } = run.origin else { return None };
    let before = history.last_run(job, life)?;
    let policies = history.policies[run.kind].between(before.claim.at, run.began);
    let stays_ordered = policies.flat_map(|it| it.caps(&run.claim.lane)).all(|caps| caps.ordered);
    if run.number > 1 || !stays_ordered || history.was_called(Verb::Cancel, run.kind, run.job) {
        return None;
    }
    let is_between = |other: &Run| before.began < other.claim.at && other.began < run.claim.at;
    let is_later = |other: &Run| other.created > before.created && history.had_to_count(other, run);
    let other = lane.iter().find(|other| is_between(other) && is_later(other))?;
    Some(Check::LaneOrder.of(other.job, format!("it began between job {job} and its successor")))
}

/// From this time on, a cancel of the dead job may have freed its lane.
fn earliest_cancel(history: &History, dead: &Run) -> Option<Time> {
    let earliest = if dead.origin.parent().is_some() {
        // Workers cancel descendants, too.
        lost::may_be_cancelled(history, dead.kind, dead.job, dead.origin).then_some(dead.began)?
    } else {
        history.calls_for(Verb::Cancel, dead.kind, dead.job).find(|call| call.ended > dead.began)?.began
    };
    history.seen_dead.get(&dead.job).copied().max(Some(earliest))
}

/// True if other limits may have applied between the death and this run. The lane has then gone on,
/// and retention may have deleted the dead job.
fn may_have_gone_on(history: &History, dead: &Run, run: &Run) -> bool {
    let policies = history.policies[dead.kind].between(dead.began, run.began);
    policies.flat_map(|it| it.caps(&dead.claim.lane)).any(|caps| !caps.stops)
}

fn stops_at_dead_job(history: &History, lane: &[&Run], found: &mut Vec<Breach>) {
    let under_stop: Vec<_> = lane.iter().filter(|run| history.caps_of(run).iter().all(|caps| caps.stops)).collect();
    for dead in under_stop.iter().filter(|run| run.is_settled_as(JournalEvent::Dead)) {
        let resumes = |it: &Action| matches!(it, Action::ResumeLane(kind, lane) if *kind == dead.kind && dead.claim.lane.as_ref() == Some(lane));
        let decides = |verb| history.calls_for(verb, dead.kind, dead.job).any(|call| call.ended > dead.began);
        if !(history.has_since(dead.began, resumes) || decides(Verb::Requeue) || decides(Verb::Delete)) {
            let erased = history.erasures.iter().find(|log| log.jobs.contains(&dead.job)).map(|log| log.time.start);
            let freed = erased.into_iter().chain(earliest_cancel(history, dead)).min();
            let is_stopped = |run: &Run| run.claim.at > dead.began && freed.is_none_or(|it| run.began < it);
            let had_to_stop = |run: &Run| history.had_to_count(run, dead) && !may_have_gone_on(history, dead, run);
            let next = under_stop.iter().find(|run| is_stopped(run) && had_to_stop(run));
            found.extend(
                next.map(|run| Check::StoppedLane.of(dead.job, format!("it is dead, and job {} began", run.job))),
            );
        }
    }
}
