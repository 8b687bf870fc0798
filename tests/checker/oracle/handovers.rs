//! A job that continues has one successor, which takes its place. A cancelled one has none.

use venturi::JournalEvent;

use super::history::{History, Run, group};
use super::task::Origin;
use super::views::{JobRow, Snapshot};
use super::workload::{Status, Verb};
use super::{Breach, Check};

pub(super) fn judge(history: &History, found: &mut Vec<Breach>) {
    let of_runs = history.runs.values().map(|run| (run.job, run.origin));
    let jobs = of_runs.chain(history.seen.values().map(|job| (job.id, job.origin)));
    for (origin, jobs) in group(jobs, |(_, origin)| origin.predecessor().and(Some(*origin))) {
        let (successor, _) = jobs[0];
        if let Some((other, _)) = jobs.iter().find(|(job, _)| *job != successor) {
            found.push(Check::OneJob.of(*other, format!("job {successor} is {origin:?} as well")));
        }
        let Origin::Successor { job, life, .. } = origin else { continue };
        let Some(before) = history.last_run(job, life).filter(|run| run.continues()) else {
            found.push(
                Check::Handover.of(job, format!("job {successor} follows it, but its last run has not continued")),
            );
            continue;
        };
        if was_cancelled_in_time(history, before) {
            found.push(Check::NoRun.of(job, format!("it was cancelled, and has continued as job {successor}")));
        }
        found.extend(history.runs_of(successor).next().and_then(|first| takes_its_place(history, before, first)));
    }
}

fn was_cancelled_in_time(history: &History, run: &Run) -> bool {
    let mut cancels = history.calls_for(Verb::Cancel, run.kind, run.job);
    run.is_settled_as(JournalEvent::Cancelled)
        || cancels.any(|it| {
            it.has_cancelled && run.began < it.began && run.lines.last().is_some_and(|line| it.ended < line.reached)
        })
}

fn takes_its_place(history: &History, before: &Run, first: &Run) -> Option<Breach> {
    let keeps_priority = (0..3).all(|nth| !history.was_called(Verb::SetPriority(nth), first.kind, first.job));
    let inherited =
        |run: &Run| (run.kind, run.claim.lane.clone(), keeps_priority.then_some(run.priority), run.trace.clone());
    let is_new =
        first.number > 1 || first.failures == 0 && first.claim.stored_steps.iter().all(|it| !it.contains("line "));
    let what = || format!("it follows {:?} with {:?} and {:?}", inherited(before), inherited(first), first.claim);
    (inherited(before) != inherited(first) || !is_new).then(|| Check::Handover.of(first.job, what()))
}

/// The unfinished children have moved on when the successor is there.
pub(super) fn judge_snapshot(history: &History, snapshot: &Snapshot, found: &mut Vec<Breach>) {
    let children = group(snapshot.unfinished().filter(|job| !job.cancel_requested), |job| job.parent);
    for successor in &snapshot.jobs {
        let left = successor.origin.predecessor().and_then(|job| children.get(&job)).into_iter().flatten();
        let mut left = left.filter(|it| it.id < successor.id && !history.was_called(Verb::Requeue, it.kind, it.id));
        let what = || format!("its parent has continued as job {}, and has left it behind", successor.id);
        found.extend(left.next().map(|child| Check::Handover.of(child.id, what())));
    }
}

/// Each handover that the server has taken has its successor, unless that may have been deleted.
pub(super) fn judge_end(history: &History, last: &Snapshot, found: &mut Vec<Breach>) {
    let may_be_deleted = history.has_retention() || history.calls.iter().any(|call| call.verb == Verb::Delete);
    for run in history.runs.values().filter(|run| run.continues()) {
        let is_completed = |job: &JobRow| (job.status, job.runs) == (Status::Completed, run.number);
        if !(run.is_settled_as(JournalEvent::Completed) || last.job(run.job).is_some_and(is_completed)) {
            continue;
        }
        let follows =
            |origin| matches!(origin, Origin::Successor { job, life, .. } if (job, life) == (run.job, run.claim.life));
        let may_end_unrun = history.calls.iter().any(|call| call.verb == Verb::Cancel && call.kind == run.kind)
            || history.setup.retries.attempts.is_some() && history.has_outages();
        let is_gone = may_be_deleted && (may_end_unrun || history.runs.values().any(|it| follows(it.origin)));
        if !is_gone && !history.is_kin_of_erased(run.job) && !last.jobs.iter().any(|job| follows(job.origin)) {
            found.push(Check::Handover.of(run.job, format!("run {} has continued, and has no successor", run.number)));
        }
    }
}

/// The parent is the job that has enqueued this one, or a successor of that.
pub(super) fn has_right_parent(history: &History, job: &JobRow) -> bool {
    let origin_of = |id| history.origin_of(id);
    let mut line = std::iter::successors(job.parent, |id| origin_of(*id)?.predecessor());
    let Some(first) = job.origin.parent() else { return job.parent.is_none() };
    // A successor may have been cancelled and deleted before anybody saw it.
    let is_unseen = job.parent.and_then(origin_of).is_none() && history.runs_of(first).any(Run::continues);
    line.any(|id| id == first) || job.parent.is_some() && is_unseen
}

/// True if a successor has taken this child over, and may have been cancelled.
pub(super) fn has_cancelled_heir(history: &History, job: &JobRow) -> bool {
    let first = job.origin.parent().and_then(|parent| history.runs_of(parent).next());
    first.zip(job.parent).is_some_and(|(first, heir)| history.was_called(Verb::Cancel, first.kind, heir))
}
