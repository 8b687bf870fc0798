//! Nothing is lost: each committed job ends exactly once, or can still run.

use venturi::JournalEvent;

use super::history::{History, Line, Run, group};
use super::retries::fatal_failures;
use super::task::{Origin, float};
use super::views::{JobRow, Snapshot};
use super::workload::{Batch, Erase, Kind, Merging, NEVER, Op, Race, Status, Verb, ms};
use super::{Breach, Check, Debt, LONG_TIMEOUT_ROUNDS, handovers};

pub(super) fn judge(history: &History, found: &mut Vec<Breach>) {
    steps_keep_their_task(history, found);
    for run in history.runs.values() {
        let Run { job, number, ref claim, .. } = *run;
        if claim.ends > claim.requeues || claim.requeues > 0 && !history.was_called(Verb::Requeue, run.kind, job) {
            found.push(Check::EndsOnce.of(job, format!("run {number} came after its end")));
        }
        if claim.recorded_runs + 1 != i64::from(number) {
            found
                .push(Check::RunRecorded.of(job, format!("run {number} found {} in the journal", claim.recorded_runs)));
        }
        if run.float.to_bits() != float(run.origin).to_bits() {
            found.push(
                Check::SameValue.of(job, format!("its payload has {:?}, not {:?}", run.float, float(run.origin))),
            );
        }
        found.extend(carry_is_kept(history, run));
        found.extend(merges_are_kept(history, run));
        found.extend(schedule_is_kept(history, run));
    }
}

/// A run begins with the last carry that was certainly stored, or with a later one that may have been.
fn carry_is_kept(history: &History, run: &Run) -> Option<Breach> {
    // A completion clears the carry, and so does a task that replaces another.
    let hands_on = |it: &&Run| {
        it.number < run.number
            && it.claim.life == run.claim.life
            && (it.origin == run.origin || run.absorbed.contains(&it.origin))
    };
    let mut allowed = vec![None];
    for earlier in history.runs_of(run.job).filter(hands_on) {
        let has_failed = matches!(earlier.stopped_at(), Some(Op::Fail(_)))
            && earlier.is_settled_as(JournalEvent::Retried)
            && !history.workers[earlier.worker].spec.times_out;
        let drops_changes = earlier.stopped_at() == Some(&Op::Panic) || earlier.is_settled_as(JournalEvent::Paused);
        for (index, line) in earlier.lines.iter().enumerate() {
            let carry = Some((earlier.number, index, float((run.job, earlier.number, index)).to_bits()));
            match line.op {
                Op::Checkpoint if line.passed.is_some() => allowed = vec![carry],
                Op::Carry if has_failed => allowed = vec![carry],
                Op::Carry if drops_changes => {}
                Op::Checkpoint | Op::Carry => allowed.push(carry),
                _ => {}
            }
        }
    }
    let carry = run.carry.map(|(number, index, float)| (number, index, float.to_bits()));
    let what = || format!("run {} began with the carry {carry:?}, not with one of {allowed:?}", run.number);
    (!allowed.contains(&carry)).then(|| Check::CarryKept.of(run.job, what()))
}

/// A task that is made of both has all tasks of its job since the last replacement.
fn merges_are_kept(history: &History, run: &Run) -> Option<Breach> {
    let Origin::Producer(mut task) = run.origin else { return None };
    if history.tasks[task].was_merged(Merging::Independent) {
        return Some(Check::MergeKept.of(run.job, format!("task {task} has no job of its own")));
    }
    let mut expected = Vec::new();
    while history.tasks[task].was_merged(Merging::Both) {
        task = history.tasks[..task].iter().rposition(|it| it.job == Some(run.job) && !it.is_dropped())?;
        expected.insert(0, Origin::Producer(task));
    }
    (run.absorbed != expected)
        .then(|| Check::MergeKept.of(run.job, format!("it has {:?}, not {expected:?}", run.absorbed)))
}

/// A dedup key doesn't find a job that has steps or signals. A job that completes and is requeued has none again.
fn steps_keep_their_task(history: &History, found: &mut Vec<Breach>) {
    for task in history.tasks.iter().filter(|task| task.has_met) {
        let Some(job) = task.job else { continue };
        let has_stored = |line: &&Line| line.worked || line.op.children().is_some();
        let steps = history.runs_of(job).flat_map(|run| &run.lines).filter(has_stored);
        let signals = history.signals.iter().filter(|it| it.job == job && it.counts()).map(|it| it.ended);
        let last =
            steps.filter_map(|line| Some(line.passed.as_ref()?.0)).chain(signals).filter(|it| *it < task.began).max();
        let mut requeues = history.calls_for(Verb::Requeue, task.batch.kind, job);
        if last.is_some_and(|last| !requeues.any(|it| it.ended > last && it.began < task.began)) {
            found.push(Check::MergeKept.of(job, "a dedup key has found it, although it has steps or signals"));
        }
    }
}

/// No worker brings an old definition back when it starts.
fn schedule_is_kept(history: &History, run: &Run) -> Option<Breach> {
    let Origin::Schedule(nth) = run.origin else { return None };
    (run.created > *history.schedule.stored.get(nth + 1)?)
        .then(|| Check::ScheduleKept.of(run.job, format!("definition {nth} was replaced before its time")))
}

/// Each claim ends, unless its handler is held at the gate, perhaps for another job of its batch.
pub(super) fn debts(history: &History, snapshot: &Snapshot, debts: &mut Vec<Debt>) {
    let is_held = |run: &Run| run.is_at_gate() && !history.workers[run.worker].spec.times_out;
    let waits =
        |job: &JobRow| history.slot_of((job.id, job.runs)).iter().filter_map(|it| history.runs.get(it)).any(is_held);
    for job in snapshot.with(Status::Claimed).filter(|job| !waits(job)) {
        debts.push(
            Check::ClaimEnds
                .of(job.id, format!("it stays claimed by worker {:?}", job.worker))
                .after(LONG_TIMEOUT_ROUNDS),
        );
    }
}

pub(super) fn judge_end(history: &History, last: &Snapshot, found: &mut Vec<Breach>) {
    found.extend(last.jobs.iter().filter_map(|job| end_has_cause(history, job)));
    found.extend(last.jobs.iter().filter_map(|job| family_is_shown(history, job)));
    tasks_have_run(history, last, found);
    times_have_jobs(history, last, found);
}

fn end_has_cause(history: &History, job: &JobRow) -> Option<Breach> {
    let run = history.runs.get(&(job.id, job.runs));
    let children = || run.into_iter().flat_map(Run::open_lines).filter_map(|line| line.op.children());
    let is_exhausted = || fatal_failures(history, job.id, job.runs).is_some_and(|it| it.contains(&job.failures));
    let (check, has_cause) = match (job.status, run.and_then(Run::stopped_at)) {
        (Status::Pending | Status::Claimed, _) => (Check::EndsOnce, false),
        (Status::Completed, _) => (Check::EndHasCause, run.is_some_and(|run| run.completes)),
        (Status::Cancelled, _) => (
            Check::EndHasCause,
            may_be_cancelled(history, job.kind, job.id, job.origin) || handovers::has_cancelled_heir(history, job),
        ),
        (Status::Dead, _) if is_exhausted() => (Check::EndHasCause, true),
        (Status::Dead, _) if job.note.contains("a child could never run") => {
            (Check::EndHasCause, children().any(|batch| has_ordered_lane(history, batch)))
        }
        (Status::Dead, _) if children().next().is_some() => {
            let is_deleted =
                |batch: &Batch| history.calls.iter().any(|it| it.verb == Verb::Delete && it.kind == batch.kind);
            // An erasure keeps the children of an unfinished parent, so only a requeued one may miss them.
            let is_erased = |batch: &Batch| {
                let has_child_in =
                    |erase: &Erase| (0..batch.count).any(|nth| erase.covers(batch.kind, &batch.lane(nth)));
                run.is_some_and(|run| run.claim.requeues > 0)
                    && (history.was_erased(job.id) || history.erasures.iter().any(|log| has_child_in(&log.erase)))
            };
            (Check::ChildrenKept, children().any(|batch| is_deleted(batch) || is_erased(batch)))
        }
        (Status::Dead, Some(Op::ContinueAs(_))) => (Check::EndHasCause, job.origin.parent().is_some()),
        (Status::Dead, op) => (Check::EndHasCause, op == Some(&Op::Die)),
    };
    (!has_cause).then(|| check.of(job.id, format!("it is {:?} in the end: {}", job.status, job.note)))
}

/// True if one of these children has a lane that has ever been ordered.
fn has_ordered_lane(history: &History, batch: &Batch) -> bool {
    let mut all = (0..batch.count).flat_map(|nth| history.policies[batch.kind].ever(&batch.lane(nth)));
    all.any(|caps| caps.ordered)
}

/// The view names the parent, and counts the children since the job has last begun.
fn family_is_shown(history: &History, job: &JobRow) -> Option<Breach> {
    let life = history.runs_of(job.id).next_back().map(|run| run.claim.life);
    let lines = history.runs_of(job.id).filter(|run| Some(run.claim.life) == life).flat_map(|run| &run.lines);
    let (mut least, mut most) = (0, 0);
    for lines in group(lines, |&line| (line.owner == line.index).then_some(&line.name)).values() {
        let count = lines[0].op.children().map_or(0, |batch| batch.count);
        most += count;
        least += if job.status == Status::Completed && lines.iter().any(|it| it.passed.is_some()) { count } else { 0 };
    }
    let children = usize::try_from(job.children?).ok()?;
    (!handovers::has_right_parent(history, job) || !(least..=most).contains(&children))
        .then(|| Check::FamilyShown.of(job.id, format!("it has the parent {:?} and {children} children", job.parent)))
}

pub(super) fn may_be_cancelled(history: &History, kind: Kind, job: i64, origin: Origin) -> bool {
    let may_expire = |batch: &Batch| batch.start_within.is_some_and(|time| time < NEVER);
    history.was_called(Verb::Cancel, kind, job)
        || history.was_erased(job)
        || match origin {
            Origin::Producer(task) if !history.merged.contains(&job) => may_expire(&history.tasks[task].batch),
            Origin::Producer(_) => history.tasks.iter().any(|it| it.job == Some(job) && may_expire(&it.batch)),
            Origin::Schedule(_) | Origin::Successor { .. } => false,
            Origin::Child { parent, line, .. } => history.runs_of(parent).any(|run| {
                let op = run.lines.get(line).map(|line| &line.op);
                matches!(op, Some(Op::ChildrenOrCancel(_) | Op::FirstOf(Race { cancels_losers: true, .. })))
                    || op.and_then(Op::children).is_some_and(may_expire)
                    || may_be_cancelled(history, run.kind, parent, run.origin)
            }),
        }
}

/// Each task has run to its end, or a later one that has replaced it. Its job stays until it is deleted.
fn tasks_have_run(history: &History, last: &Snapshot, found: &mut Vec<Breach>) {
    let has_retention = history.has_retention();
    for (number, task) in history.tasks.iter().enumerate().filter(|(_, task)| !task.is_dropped()) {
        let (Some(job), kind, origin) = (task.job, task.batch.kind, Origin::Producer(number)) else { continue };
        let stands_for_it = |run: &Run| run.origin == origin || run.origin > origin && task.batch.dedup_keys > 0;
        let ends =
            |run: &Run| run.completes || run.open_lines().any(|it| it.op == Op::Die || it.op.children().is_some());
        if !history.runs_of(job).any(|run| stands_for_it(run) && ends(run))
            && !may_be_cancelled(history, kind, job, origin)
            && !super::retries::may_be_exhausted(history, last, job)
        {
            found.push(Check::TaskRuns.of(job, format!("task {number} has not run to its end")));
        }
        let may_be_deleted = || has_retention || history.was_called(Verb::Delete, kind, job) || history.was_erased(job);
        if last.job(job).is_none() && !may_be_deleted() {
            found.push(Check::EndsOnce.of(job, "it has vanished"));
        }
    }
}

/// A schedule that may overlap has one job for each time, unless an operator changes it. That also
/// holds across deployments, and across a short retirement.
fn times_have_jobs(history: &History, last: &Snapshot, found: &mut Vec<Breach>) {
    if history.has_retention() || history.calls.iter().any(|call| call.verb == Verb::Delete) {
        return;
    }
    let log = &history.schedule;
    let counts = |job: &JobRow| {
        matches!(job.origin, Origin::Schedule(nth) if log.overlaps[nth])
            && !log.by_hand.contains(&job.id)
            && !history.was_erased(job.id)
    };
    for pair in group(&last.jobs, |job| counts(job).then_some(job.origin)).values().flat_map(|jobs| jobs.windows(2)) {
        let (from, to) = (pair[0].created, pair[1].created);
        let is_changed = log.changes.iter().any(|(began, ended)| *began <= to && *ended >= from);
        if to == from || to != from + ms(1_000) && !is_changed {
            found.push(
                Check::TimeHasJob.of(pair[1].id, format!("it came {:?} after the last one", to.duration_since(from))),
            );
        }
    }
}
