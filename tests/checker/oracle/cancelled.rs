//! Nothing outlives its cancellation: a cancel reaches the whole family, and a run that must end begins no step.

use venturi::CancelReason;

use super::history::{Call, History, Line, Run};
use super::views::{JobRow, Snapshot};
use super::workload::{Status, Verb};
use super::{Breach, Check, Debt, PATIENCE};

pub(super) fn judge(history: &History, found: &mut Vec<Breach>) {
    for run in history.runs.values() {
        for line in run.lines.iter().filter(|line| line.worked) {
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
    let is_cancelled = |job: &&JobRow| job.status == Status::Cancelled || job.cancel_requested;
    for job in snapshot.unfinished() {
        if job.cancel_requested {
            if history.runs.get(&(job.id, job.runs)).is_some_and(Run::is_at_gate) {
                debts.push(Check::RunIsTold.of(job.id, "its run has not heard of the cancel").after(PATIENCE));
            }
        } else if !history.was_called(Verb::Requeue, job.kind, job.id) {
            let parent = job.origin.parent().and_then(|id| snapshot.job(id)).filter(is_cancelled);
            debts.extend(
                parent.map(|it| Check::Family.of(job.id, format!("it outlives its parent {}", it.id)).after(PATIENCE)),
            );
        }
    }
}
