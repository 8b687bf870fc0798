//! A stored step never runs again, and each replay sees the same values. A step has the attempts that it asks for.

use venturi::JournalEvent;

use super::handler::{CHILDREN, FAILED};
use super::history::{History, Line, Run, Visit, group};
use super::workload::{Op, Tries};
use super::{Breach, Check};

pub(super) fn judge(history: &History, found: &mut Vec<Breach>) {
    for visits in history.visits().values() {
        found.extend(runs_once(visits));
        found.extend(host_runs_once(visits));
        found.extend(value_stays(history, visits));
        found.extend(marker_is_right(history, visits));
        if let (_, Line { op: Op::Try(tries), .. }) = visits[0] {
            found.extend(has_its_attempts(history, visits, *tries));
            found.extend(requeue_gives_attempts(visits));
        } else {
            found.extend(is_not_dropped(visits));
        }
    }
    found.extend(history.runs.values().filter_map(|run| is_no_failure(history, run)));
}

fn value(line: &Line) -> Option<&str> {
    line.passed.as_ref().map(|(_, value)| value.as_str())
}

fn has_failed(line: &Line) -> bool {
    value(line).is_some_and(|it| it.starts_with(FAILED))
}

fn runs_once(visits: &[Visit<'_>]) -> Option<Breach> {
    let is_over = |run: &Run| {
        let mut passes = visits.iter().filter(|(earlier, line)| earlier.number < run.number && line.passed.is_some());
        passes.any(|(earlier, line)| !has_failed(line) || earlier.claim.requeues == run.claim.requeues)
    };
    let is_stored = |run: &Run, line: &Line| run.claim.stored_steps.contains(&line.name) || is_over(run);
    let (run, line) = visits.iter().find(|(run, line)| line.worked && is_stored(run, line))?;
    Some(Check::StepOnce.of(run.job, format!("run {} did {} again", run.number, line.name)))
}

/// The work of a step with a wait in it begins again, but only until the step is stored.
fn host_runs_once(visits: &[Visit<'_>]) -> Option<Breach> {
    let has_passed =
        |run: &Run| visits.iter().any(|(earlier, line)| earlier.number < run.number && line.passed.is_some());
    visits.iter().find_map(|(run, line)| {
        let host = line.host.as_ref().filter(|host| run.claim.stored_steps.contains(host) || has_passed(run))?;
        Some(Check::StepOnce.of(run.job, format!("run {} did {host} again", run.number)))
    })
}

/// A run pauses only when its running steps are stored.
fn is_not_dropped(visits: &[Visit<'_>]) -> Option<Breach> {
    let mut works = visits.iter().filter(|(_, line)| line.worked && line.op.is_step());
    let (paused, line) = works.find(|(run, _)| run.is_settled_as(JournalEvent::Paused))?;
    works.next()?;
    Some(Check::StepFinishes.of(paused.job, format!("run {} has paused and dropped {}", paused.number, line.name)))
}

fn value_stays(history: &History, visits: &[Visit<'_>]) -> Option<Breach> {
    // A requeue may change the ends of children and the last error, until a later step or wait is stored.
    let is_fixed = |run: &Run, line: &Line| {
        let Some((passed, value)) = &line.passed else { return false };
        line.is_nested
            || !(value.starts_with(CHILDREN) || value.starts_with(FAILED))
            || history.pause_of(run).is_some()
            || run
                .lines
                .iter()
                .any(|it| it.reached > *passed && (it.worked || it.host.is_some()) && it.passed.is_some())
    };
    let passes: Vec<_> = visits.iter().filter(|(_, line)| line.passed.is_some()).collect();
    let mut has_been_fixed = false;
    passes.windows(2).find_map(|pair| {
        let ((earlier, first), (run, line)) = (pair[0], pair[1]);
        has_been_fixed |= is_fixed(earlier, first);
        let has_other_winner =
            matches!(line.op, Op::FirstOf(_)) && !value(line).is_some_and(|it| it.starts_with(CHILDREN));
        let stays =
            has_been_fixed || has_other_winner || has_failed(first) && earlier.claim.requeues == run.claim.requeues;
        (stays && value(first) != value(line)).then(|| {
            Check::SameValue.of(run.job, format!("{} gave {:?}, then {:?}", line.name, value(first), value(line)))
        })
    })
}

/// `changed` always gives the same answer. It is false if the job had stored the line or paused in it, and true if no run had come to it.
/// A job that has only run the second version gets true from each marker.
fn marker_is_right(history: &History, visits: &[Visit<'_>]) -> Option<Breach> {
    let (run, line) = visits[0];
    let marker = history.markers.get(&(run.job, run.claim.life, line.name.clone()))?;
    let &(answered_in, answer) = marker.answers.first()?;
    let has_passed = |(run, line): &Visit<'_>| {
        let stored = line.passed.as_ref().map(|(at, _)| *at).filter(|_| !matches!(line.op, Op::Sleep(_)));
        let paused = history.pause_of(run).filter(|_| run.is_open(line));
        stored.or(paused).is_some_and(|at| at < marker.first_asked)
    };
    let has_run_old_code = history.runs_of(run.job).any(|it| it.number < answered_in && !it.is_second_version);
    let is_right = if answer { !visits.iter().any(has_passed) } else { has_run_old_code && run.number < answered_in };
    (!is_right || marker.answers.iter().any(|(_, other)| *other != answer))
        .then(|| Check::SameValue.of(run.job, format!("the marker before {} gave {:?}", line.name, marker.answers)))
}

fn has_its_attempts(history: &History, visits: &[Visit<'_>], tries: Tries) -> Option<Breach> {
    let most = if tries.is_permanent { 1 } else { tries.most as usize };
    let works: Vec<_> = visits.iter().filter(|(_, line)| line.worked).collect();
    let stored = works.iter().filter(|(run, line)| run.is_open(line) && history.pause_of(run).is_some());
    if let Some(many) = group(stored, |(run, _)| Some(run.claim.requeues)).values().find(|it| it.len() >= most) {
        let (run, line) = many[0];
        return Some(Check::Attempts.of(run.job, format!("{} has paused after {} attempts", line.name, many.len())));
    }
    let may_time_out = history.setup.retries.steps_hang && !tries.is_permanent && works.len() >= most;
    let timed_out = format!("{FAILED} {most} times: timed out after 20ms");
    let is_last_error = |line: &Line| {
        if may_time_out && value(line) == Some(&timed_out) {
            return true;
        }
        let mut last = works.iter().skip(most - 1);
        last.any(|(run, _)| value(line) == Some(&format!("{FAILED} {most} times: the work of run {}", run.number)))
    };
    let (run, line) = visits.iter().find(|(_, line)| has_failed(line) && !is_last_error(line))?;
    Some(Check::Attempts.of(run.job, format!("{} gave {:?} after {} attempts", line.name, value(line), works.len())))
}

/// The last error is not given again after a requeue, if no later step or wait can be stored.
fn requeue_gives_attempts(visits: &[Visit<'_>]) -> Option<Breach> {
    let may_store = |op: &Op| op.is_step() || op.is_wait() || *op == Op::StepIn;
    let is_last = |(run, line): &&Visit<'_>| {
        run.lines.iter().all(|it| !(matches!(it.op, Op::Together(..)) || it.index > line.index && may_store(&it.op)))
    };
    let (run, line) = visits.iter().enumerate().find_map(|(index, (run, line))| {
        let (before, mut same) = (&visits[..index], visits[..index].iter().filter(|(_, it)| value(it) == value(line)));
        let is_old = has_failed(line) && same.any(|(earlier, _)| earlier.claim.requeues < run.claim.requeues);
        // Each timeout has the same text, so a new one looks like the old one.
        let has_tried =
            visits[..=index].iter().any(|(it, line)| line.worked && it.claim.requeues == run.claim.requeues);
        let is_new_timeout = has_tried && value(line).is_some_and(|text| text.contains("timed out"));
        (is_old && !is_new_timeout && before.iter().all(|it| is_last(&it))).then_some((run, line))
    })?;
    Some(Check::Attempts.of(run.job, format!("{} has no new attempts after a requeue", line.name)))
}

/// Neither a wait nor a failed attempt is a failure of the job.
fn is_no_failure(history: &History, run: &Run) -> Option<Breach> {
    let error = run.error.as_ref().filter(|_| run.is_settled_as(JournalEvent::Retried) && !run.asks_for_other_type)?;
    let is_undisturbed = !history.has_outages() && !history.workers[run.worker].spec.times_out;
    (is_undisturbed && run.stopped_at().is_some_and(|op| op.is_step() || op.is_wait()))
        .then(|| Check::Attempts.of(run.job, format!("run {} counts as a failure: {error}", run.number)))
}
