//! Each failure counts once. If only failures in a row count, a new step or a pause resets them, and nothing else does.

use super::history::{History, Line, Run};
use super::views::Snapshot;
use super::workload::{Op, Status};
use super::{Breach, Check};

/// Whether a run has stored something that resets the failures.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Reset {
    No,
    Perhaps,
    Yes,
}

impl Reset {
    /// The failures that may count after it.
    fn leaves(self, failures: u32) -> Vec<u32> {
        match self {
            Self::No => vec![failures],
            Self::Perhaps => vec![0, failures],
            Self::Yes => vec![0],
        }
    }
}

pub(super) fn judge(history: &History, found: &mut Vec<Breach>) {
    found.extend(history.runs.values().filter_map(|run| begins_with_right_count(history, run)));
}

fn begins_with_right_count(history: &History, run: &Run) -> Option<Breach> {
    let before = history.runs.get(&(run.job, run.number - 1))?;
    // A requeue and a merge have their own rules.
    if before.claim.requeues != run.claim.requeues || history.merged.contains(&run.job) {
        return None;
    }
    let end = run.claim.last_end.as_deref()?;
    let (reset, added): (_, &[u32]) = match end {
        "paused" => (if history.setup.retries.in_a_row { Reset::Yes } else { Reset::No }, &[0]),
        // Nobody knows which jobs of a lost window have begun, so none of them has failed.
        "stale-recovered" if run.claim.was_lost_ahead && history.workers[before.worker].spec.fetch_ahead > 0 => {
            (reset_by(history, before, |line| is_stored(history, before, line)), &[0])
        }
        "stale-recovered" => (reset_by(history, before, |line| is_stored(history, before, line)), &[1]),
        // A job is spared if its whole batch fails in its last attempt.
        "retried" if history.slot_of((before.job, before.number)).len() > 1 => (known_reset(history, before), &[0, 1]),
        // A value that the worker can't decode uses no attempt, but the run may fail otherwise.
        "retried" if before.asks_for_other_type => (known_reset(history, before), &[0, 1]),
        "retried" => (known_reset(history, before), &[1]),
        _ => (reset_by(history, before, |_| false), &[0]),
    };
    let is_right = reset.leaves(before.failures).iter().any(|left| added.iter().any(|it| left + it == run.failures));
    let what = || {
        let Run { number, failures, .. } = before;
        format!("run {number} began with {failures} failures, was {end} (reset: {reset:?}), and left {}", run.failures)
    };
    (!is_right).then(|| Check::Attempts.of(run.job, what()))
}

/// A run that has reset the failures has its first one, so it can't have used up several attempts.
pub(super) fn judge_end(history: &History, last: &Snapshot, found: &mut Vec<Breach>) {
    for job in last.with(Status::Dead).filter(|_| history.setup.retries.attempts > Some(1)) {
        let Some(run) = history.runs.get(&(job.id, job.runs)) else { continue };
        let may_be_permanent = |it: &Line| matches!(it.op, Op::Die | Op::ContinueAs(_)) || it.op.children().is_some();
        let is_lost = job.note.starts_with("lease expired");
        let reset =
            if is_lost { reset_by(history, run, |it| is_stored(history, run, it)) } else { known_reset(history, run) };
        if reset == Reset::Yes && (is_lost || !run.open_lines().any(may_be_permanent)) {
            found.push(Check::Attempts.of(job.id, format!("it is dead, although run {} stored a step", run.number)));
        }
    }
}

/// True if `is_last_attempt` may give this answer to a run that has come so far.
pub(in super::super) fn may_be_told_last(history: &History, run: (i64, u32), is_last: bool) -> bool {
    let Some(run) = history.runs.get(&run) else { return false };
    // A handler learns only later whether the transaction of a step was committed.
    let reset = reset_by(history, run, |line| line.op != Op::StepIn && is_stored(history, run, line));
    reset
        .leaves(run.failures)
        .iter()
        .any(|left| is_last == history.setup.retries.attempts.is_some_and(|most| left + 1 >= most))
}

/// The reset that the worker knows of when it stores the result. A timeout may come before the
/// worker hears of the reset, and a cut may hide a commit.
fn known_reset(history: &History, run: &Run) -> Reset {
    let is_heard = |line: &Line| line.op != Op::StepIn || !history.has_outages();
    let times_out = history.workers[run.worker].spec.times_out;
    reset_by(history, run, |line| !times_out && is_heard(line) && is_stored(history, run, line))
}

fn reset_by(history: &History, run: &Run, is_certain: impl Fn(&Line) -> bool) -> Reset {
    // A wait stores its result, and a requeue lets it store the ends of its children again.
    let may_store = |line: &Line| {
        let is_replayed = visits_before(history, run, line).any(|it| it.passed.is_some()) && run.claim.requeues == 0;
        line.worked || line.host.is_some() || line.op.is_wait() && !is_replayed
    };
    if !history.setup.retries.in_a_row {
        Reset::No
    } else if run.lines.iter().any(is_certain) {
        Reset::Yes
    } else if run.is_second_version || run.lines.iter().any(may_store) {
        Reset::Perhaps
    } else {
        Reset::No
    }
}

/// True if this very run has stored a step or children in this line, and has gone on.
fn is_stored(history: &History, run: &Run, line: &Line) -> bool {
    let has_new_children = line.op.children().is_some_and(|batch| batch.count > 0)
        && line.owner == line.index
        && visits_before(history, run, line).next().is_none();
    line.passed.is_some() && (line.worked && !matches!(line.op, Op::Try(_)) || has_new_children)
}

fn visits_before<'a>(history: &'a History, run: &'a Run, line: &'a Line) -> impl Iterator<Item = &'a Line> {
    let earlier = history.runs_of(run.job).filter(|it| it.number < run.number && it.claim.life == run.claim.life);
    earlier.filter_map(|it| it.lines.get(line.index)).filter(|it| it.name == line.name)
}
