//! Nothing outlives its cancellation: a cancel reaches the whole family, and a run that must end begins no step.

use venturi::CancelReason;

use super::handler::CHILDREN;
use super::history::{Call, History, Line, Run, Time};
use super::views::{JobRow, Snapshot};
use super::workload::{Op, Race, Status, Verb};
use super::{Breach, Check, Debt, TIMEOUT_ROUNDS};

pub(super) fn judge(history: &History, found: &mut Vec<Breach>) {
    for run in history.runs.values() {
        for line in run.lines.iter().filter(|line| line.worked || line.host.is_some()) {
            if let Some(reason) = reason_to_end(history, run, line) {
                found.push(
                    Check::NoStep.of(run.job, format!("run {} began {} after {reason:?}", run.number, line.name)),
                );
            }
        }
        if history.calls_for(Verb::Cancel, run.kind, run.job).any(|cancel| forbids(history, cancel, run)) {
            found.push(Check::NoRun.of(run.job, format!("run {} was claimed after the cancel", run.number)));
        }
    }
}

/// A reason that was there before the run came to this line, even if the run had not heard of it.
fn reason_to_end(history: &History, run: &Run, line: &Line) -> Option<CancelReason> {
    let mut cancels = history.calls_for(Verb::Cancel, run.kind, run.job);
    if cancels.any(|it| it.has_cancelled && run.began < it.began && it.ended < line.reached) {
        Some(CancelReason::Requested)
    } else if history.runs_of(run.job).any(|it| it.number > run.number && it.began < line.reached) {
        Some(CancelReason::ClaimLost)
    } else {
        line.told
    }
}

fn forbids(history: &History, cancel: &Call, run: &Run) -> bool {
    let was_there = cancel.job.is_some() || history.enqueue_of(run).is_some_and(|task| task.ended < cancel.began);
    let is_undone = || history.calls_for(Verb::Requeue, run.kind, run.job).any(|it| it.began > cancel.began);
    cancel.has_cancelled && was_there && run.claim.at > cancel.ended && !is_undone()
}

pub(super) fn debts(history: &History, snapshot: &Snapshot, debts: &mut Vec<Debt>) {
    for job in snapshot.unfinished() {
        if job.cancel_requested {
            if history.runs.get(&(job.id, job.runs)).is_some_and(Run::is_at_gate) {
                debts.push(Check::RunIsTold.of(job.id, "its run has not heard of the cancel").after(TIMEOUT_ROUNDS));
            }
        } else if let Some(why) = reason_to_cancel(history, snapshot, job) {
            debts.push(Check::Family.of(job.id, why).after(TIMEOUT_ROUNDS));
        }
    }
}

/// A cancel goes down through all generations, also through jobs that have ended. A requeue undoes it from there on.
fn reason_to_cancel(history: &History, snapshot: &Snapshot, job: &JobRow) -> Option<String> {
    let (mut child, mut requeued) = (job, None);
    loop {
        requeued = history.calls_for(Verb::Requeue, child.kind, child.id).map(|it| it.ended).max().max(requeued);
        let parent = child.origin.parent()?;
        let is_later = |run: &&Run| requeued < Some(run.claim.at);
        // Children that have ended are no losers, so this reaches none of their descendants.
        if child.id == job.id && has_lost(history, parent, child, requeued) {
            return Some(format!("it outlives the race that it has lost in job {parent}"));
        }
        // A successor of the parent may have taken the child over.
        let parent = child.parent?;
        child = snapshot.job(parent)?;
        let is_cancelled = child.status == Status::Cancelled || child.cancel_requested;
        if is_cancelled && history.runs_of(parent).next_back().filter(is_later).is_some() {
            return Some(format!("it outlives its ancestor {parent}"));
        }
    }
}

fn has_lost(history: &History, parent: i64, child: &JobRow, requeued: Option<Time>) -> bool {
    let visits = history.runs_of(parent).flat_map(|run| run.lines.iter().filter(|it| run.has_child(it, child.origin)));
    let mut races = visits.filter(|it| matches!(it.op, Op::FirstOf(Race { cancels_losers: true, .. }))).peekable();
    races.peek().is_some_and(|first| requeued < Some(first.reached))
        && races.any(|it| it.passed.as_ref().is_some_and(|(_, value)| !value.starts_with(CHILDREN)))
}
