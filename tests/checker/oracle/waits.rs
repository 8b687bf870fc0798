//! A wait ends when it is over, and not before. The first of several waits wins. Meanwhile the job makes no runs.

use std::time::Duration;

use venturi::{JournalEvent, SignalOutcome};

use super::handler::{CHILDREN, TIMED_OUT};
use super::history::{History, Line, Run, Signal, Time, Visit};
use super::views::{JobRow, Snapshot};
use super::workload::{Action, Batch, Op, SOON, Status, Verb, ms};
use super::{Breach, Check, Debt, TIMEOUT_ROUNDS};

/// Times travel as seconds in a float.
const ROUNDING: Duration = Duration::from_micros(10);

pub(super) fn judge(history: &History, found: &mut Vec<Breach>) {
    for visits in history.visits().values().filter(|visits| visits[0].1.op.is_wait()) {
        let Some(first_pass) = visits.iter().position(|(_, line)| line.passed.is_some()) else { continue };
        let visits = &visits[..=first_pass];
        found.extend(waits_in_full(history, visits));
        found.extend(signal_arrives(history, visits));
        found.extend(first_wins(history, visits));
    }
    found.extend((0..history.signals.len()).filter_map(|nth| is_answered(history, nth)));
    found.extend(history.runs.values().filter_map(|run| has_a_reason(history, run)));
}

/// The earliest and the latest moment at which the time of a wait may have run out. `None` means that it has not begun.
fn timeout(history: &History, visits: &[Visit<'_>]) -> Option<(Time, Time)> {
    let (first, line) = visits.first()?;
    let waiting = visits.iter().filter(|(run, line)| run.is_open(line));
    let pauses: Vec<_> = waiting.filter_map(|(run, _)| Some((run.claim.at, history.pause_of(run)?))).collect();
    let since = match line.op {
        _ if line.op.has_date() => first.created,
        Op::HearOrClose(0) => line.reached,
        _ => pauses.first()?.1,
    };
    // The server refuses late signals by the time that was left at the last pause. That ends later by the way of the pause.
    let known = pauses.iter().skip(1).filter(|_| matches!(line.op, Op::Signal(_)));
    let delays: Duration = known.map(|(claimed, paused)| paused.duration_since(*claimed).unwrap_or_default()).sum();
    let end = since + ms(line.op.timeout()?);
    Some((end - ROUNDING, end + delays + ROUNDING))
}

/// Only `run_now` for this very job shortens a sleep. Nothing shortens another timeout.
fn waits_in_full(history: &History, visits: &[Visit<'_>]) -> Option<Breach> {
    let ((run, line), (_, last)) = (visits.first()?, visits.last()?);
    let (passed, _) = last.passed.as_ref().filter(|(_, value)| value == TIMED_OUT)?;
    let mut hurries = history.calls_for(Verb::RunNow, run.kind, run.job);
    let is_excused = match line.op {
        Op::Sleep(_) | Op::SleepUntil(_) => {
            hurries.any(|it| it.job.is_some() && it.ended > line.reached && it.began < *passed)
        }
        // A merged task takes over the wait of the one before it.
        Op::Signal(_) => history.merged.contains(&run.job),
        _ => false,
    };
    (!is_excused && timeout(history, visits).is_none_or(|(earliest, _)| *passed < earliest))
        .then(|| Check::FullWait.of(run.job, format!("{:?} in {} ended early", line.op, line.name)))
}

/// `signal` returns the signal that was accepted for it, and none that was sent after its timeout.
fn signal_arrives(history: &History, visits: &[Visit<'_>]) -> Option<Breach> {
    let (run, line) = visits.last().filter(|(_, line)| matches!(line.op, Op::Signal(_)))?;
    let (sent, (_, value)) = (history.signals_for(run, line).next(), line.passed.as_ref()?);
    // After the timeout, a signal is still accepted for a `first_of` with the same name.
    let is_late = |it: &Signal| timeout(history, visits).is_some_and(|(earliest, _)| it.ended > earliest);
    let sent = sent.filter(|it| !(value == TIMED_OUT && line.owner != line.index && is_late(it)));
    if value != sent.map_or(TIMED_OUT, |it| &it.value) {
        return Some(Check::SignalArrives.of(run.job, format!("{} got {value}, and {sent:?} was accepted", line.name)));
    }
    let (_, latest) = timeout(history, visits).filter(|_| !history.merged.contains(&run.job))?;
    (sent?.began > latest).then(|| Check::FirstWins.of(run.job, format!("{} got {value} after its timeout", line.name)))
}

/// The first signal of a name is accepted, unless its wait may have timed out. No other one is.
fn is_answered(history: &History, nth: usize) -> Option<Breach> {
    let (signal, key) = (&history.signals[nth], |it: &Signal| (it.job, it.life, it.line, it.nth));
    let is_second = history.signals[..nth].iter().any(|it| it.counts() && key(it) == key(signal));
    let lines = history.runs_of(signal.job).flat_map(|run| &run.lines);
    let mut lines = lines.filter(|line| line.signals.contains(&(signal.line, signal.nth)));
    let is_late = |line: &Line| matches!(line.op, Op::Signal(time) if line.reached + ms(time) < signal.ended);
    let is_wrong = match signal.answer {
        SignalOutcome::Sent => is_second,
        SignalOutcome::NotNeeded => !is_second && !lines.any(is_late),
        _ => false,
    };
    is_wrong.then(|| Check::SignalAnswer.of(signal.job, format!("{signal:?}")))
}

/// Nothing that was certainly over before the winner of `first_of` has lost.
fn first_wins(history: &History, visits: &[Visit<'_>]) -> Option<Breach> {
    let (run, line) = visits.last().filter(|(_, line)| matches!(line.op, Op::FirstOf(_)))?;
    let ((_, value), timeout) = (line.passed.as_ref()?, timeout(history, visits));
    let won = if value == TIMED_OUT {
        timeout?.0
    } else if value.starts_with(CHILDREN) {
        // Their ends may be those of a repair after they have won.
        let is_repaired = |batch: &Batch| run.is_decided(line) && has_requeues(history, batch.kind, Time::UNIX_EPOCH);
        line.last_end.filter(|_| !line.op.children().is_some_and(is_repaired))?
    } else if let Some(signal) = history.signals_for(run, line).find(|it| it.value == *value) {
        signal.began
    } else {
        return Some(Check::SignalArrives.of(run.job, format!("{} got {value}, which was not accepted", line.name)));
    };
    // The first run after the last pause may have stored the winner. It need not see what has happened while it ran.
    let after_pauses = visits.iter().rev().skip(1).take_while(|(run, _)| history.pause_of(run).is_none());
    let seen = after_pauses.last().map_or(run.began, |(run, _)| run.began);
    let signals = history.signals_for(run, line).map(|it| (it.value.as_str(), it.ended));
    let others = signals.chain(children_have_ended(history, run, line).map(|it| (CHILDREN, it)));
    let mut rivals = others.filter(|(_, over)| *over < seen).chain(timeout.map(|(_, latest)| (TIMED_OUT, latest)));
    let (first, _) = rivals.find(|(_, over)| *over < won)?;
    Some(Check::FirstWins.of(run.job, format!("{} got {value}, but this was first: {first}", line.name)))
}

/// A time at which all children of this line had ended for good.
fn children_have_ended(history: &History, run: &Run, line: &Line) -> Option<Time> {
    let batch = line.op.children().filter(|batch| !has_requeues(history, batch.kind, Time::UNIX_EPOCH))?;
    let settled = history.runs.values().filter(|it| run.has_child(line, it.origin)).filter_map(|it| it.settled);
    let is_end = |event| matches!(event, JournalEvent::Completed | JournalEvent::Dead | JournalEvent::Cancelled);
    let ends: Vec<_> = settled.filter(|(_, event)| is_end(*event)).map(|(at, _)| at).collect();
    ends.iter().copied().max().filter(|_| ends.len() == batch.count)
}

fn has_requeues(history: &History, kind: usize, since: Time) -> bool {
    history.calls.iter().any(|it| it.verb == Verb::Requeue && it.kind == kind && it.ended > since)
}

/// A run that pauses for the same waits as the one before it was caused by a call, a merge or a dead child.
fn has_a_reason(history: &History, run: &Run) -> Option<Breach> {
    let earlier = history.runs.get(&(run.job, run.number - 1))?;
    history.pause_of(run).and(history.pause_of(earlier))?;
    let is_same = run.open_lines().map(|it| &it.name).eq(earlier.open_lines().map(|it| &it.name));
    let is_hurried = history
        .calls_for(Verb::RunNow, run.kind, run.job)
        .any(|it| it.job.is_some() && it.ended > earlier.began && it.began < run.began);
    let is_merged = history.tasks.iter().any(|it| it.job == Some(run.job) && it.has_met && it.ended > earlier.began);
    let has_event = |line: &Line| {
        let is_dead = |it: &Run| run.has_child(line, it.origin) && it.ended.is_some() && may_die(it);
        line.worked
            || line.op.children().is_some_and(|batch| has_requeues(history, batch.kind, earlier.began))
            || matches!(line.op, Op::ChildrenOrCancel(_)) && history.runs.values().any(is_dead)
    };
    let is_requeued = run.claim.requeues != earlier.claim.requeues;
    let is_replayed = history.has_since(earlier.began, |it| *it == Action::Replay(run.kind));
    (is_same && !is_hurried && !is_replayed && !is_merged && !is_requeued && !run.open_lines().any(has_event))
        .then(|| Check::Runs.of(run.job, format!("run {} found none of its waits over", run.number)))
}

/// A worker may not hear that the server has taken a result.
fn may_die(run: &Run) -> bool {
    run.settled.is_none_or(|(_, event)| event == JournalEvent::Dead)
}

/// A job is due once one of its waits is over. A worker of its kind sees to that.
pub(super) fn debts(history: &History, snapshot: &Snapshot, debts: &mut Vec<Debt>) {
    let is_served = |job: &&JobRow| history.workers.iter().any(|it| it.serves(job));
    for job in snapshot.with(Status::Pending).filter(is_served) {
        let Some(run) = waiting_run(history, snapshot, job) else { continue };
        let is_over = |line: &&Line| {
            let has_come =
                line.op.timeout().is_some_and(|time| time <= SOON) || history.signals_for(run, line).next().is_some();
            matches!(line.op, Op::Try(_))
                || has_come && !run.is_decided(line)
                || line.op.children().is_some()
                    && !snapshot.unfinished().any(|it| run.has_child(line, it.origin))
                    && (history.setup.polls || !has_child_in_held_batch(history, run, line))
        };
        if let Some(line) = run.open_lines().find(is_over) {
            debts.push(Check::Wakes.of(job.id, format!("{} is over: {}", line.name, job.note)).after(TIMEOUT_ROUNDS));
        }
    }
}

/// If a child has completed in its own transaction, only a poll can wake the parent before the child's handler returns.
fn has_child_in_held_batch(history: &History, run: &Run, line: &Line) -> bool {
    let children = history.runs.values().filter(|it| run.has_child(line, it.origin));
    let mut completed_inside = children.filter(|it| it.lines.last().is_some_and(|last| last.op == Op::CompleteIn));
    completed_inside.any(|child| {
        history.slot_of((child.job, child.number)).iter().filter_map(|it| history.runs.get(it)).any(Run::is_at_gate)
    })
}

/// The causes that the column `waits` must have, sorted. `None` means that the job is in no long wait.
pub(super) fn causes(history: &History, snapshot: &Snapshot, job: &JobRow) -> Option<Vec<&'static str>> {
    let mut causes = Vec::new();
    let run = waiting_run(history, snapshot, job)?;
    for line @ Line { op, .. } in run.open_lines() {
        if run.is_decided(line) {
            causes.push("children");
            continue;
        }
        causes.extend(line.signals.iter().map(|_| "signal").chain(op.children().map(|_| "children")));
        match op {
            Op::Sleep(_) | Op::SleepUntil(_) => causes.push("sleep"),
            Op::Hear(_) | Op::HearOrClose(_) => causes.extend(["signal", "timeout"]),
            Op::FirstOf(race) => causes.extend(race.timeout.map(|_| "timeout")),
            _ => {}
        }
    }
    causes.sort_unstable();
    Some(causes)
}

/// The last run of a job that is not due soon.
fn waiting_run<'a>(history: &'a History, snapshot: &Snapshot, job: &JobRow) -> Option<&'a Run> {
    let is_far = job.status == Status::Pending && job.due > snapshot.at + ms(60 * SOON);
    // A job whose values no worker can read waits for other code, and for nothing that it has asked
    // for.
    history.runs.get(&(job.id, job.runs)).filter(|run| is_far && run.origin == job.origin && !run.asks_for_other_type)
}
