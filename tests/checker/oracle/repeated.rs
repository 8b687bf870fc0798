//! Nothing is repeated: no stored step, no transactional effect, no job. Each replay sees the same values.

use std::collections::BTreeMap;

use super::history::{History, Line, Run, group};
use super::task::Origin;
use super::views::Snapshot;
use super::workload::{Merging, Op, Status};
use super::{Breach, Check};

pub(super) fn judge(history: &History, found: &mut Vec<Breach>) {
    for visits in history.visits().values() {
        found.extend(step_runs_once(visits));
        found.extend(value_stays(visits));
    }
    tasks_have_one_job(history, found);
}

fn step_runs_once(visits: &[(&Run, &Line)]) -> Option<Breach> {
    let first_pass = visits.iter().find(|(_, line)| line.passed.is_some()).map_or(u32::MAX, |(run, _)| run.number);
    let is_stored = |run: &Run, line: &Line| run.number > first_pass || run.claim.stored_steps.contains(&line.name);
    let (run, line) = visits.iter().find(|(run, line)| line.worked && is_stored(run, line))?;
    Some(Check::StepOnce.of(run.job, format!("run {} did {} again", run.number, line.name)))
}

fn value_stays(visits: &[(&Run, &Line)]) -> Option<Breach> {
    // A child may be requeued, so the answer of `children` is only fixed once a later step is stored.
    let is_fixed = |run: &Run, line: &Line| {
        line.op.children().is_none()
            || run.lines.iter().any(|it| it.reached > line.reached && it.worked && it.passed.is_some())
    };
    let passes = visits.iter().filter_map(|(run, line)| Some((run, line, &line.passed.as_ref()?.1)));
    let mut passes = passes.skip_while(|(run, line, _)| !is_fixed(run, line));
    let (_, _, first) = passes.next()?;
    let (run, line, other) = passes.find(|(_, _, value)| *value != first)?;
    let op = if line.op.children().is_some() { "Children".to_owned() } else { format!("{:?}", line.op) };
    Some(Check::SameValue.of(run.job, format!("{op} in {} gave {first:?}, then {other:?}", line.name)))
}

/// A task, a once key, a child and a time of the schedule have one job each. A rollback leaves none.
fn tasks_have_one_job(history: &History, found: &mut Vec<Breach>) {
    for task in &history.tasks {
        if let Some((job, first)) =
            task.job.zip(task.repeats).filter(|(_, first)| history.tasks[*first].job != task.job)
        {
            found.push(Check::OneJob.of(job, format!("its once key has the job {:?}", history.tasks[first].job)));
        }
    }
    let mut jobs = BTreeMap::new();
    for run in history.runs.values() {
        let expected = match run.origin {
            Origin::Producer(task) => history.tasks[task].job.filter(|_| !history.tasks[task].is_dropped()),
            Origin::Child { .. } => Some(*jobs.entry((run.origin, None)).or_insert(run.job)),
            Origin::Schedule(_) => Some(*jobs.entry((run.origin, Some(run.created))).or_insert(run.job)),
        };
        if expected != Some(run.job) {
            found.push(Check::OneJob.of(run.job, format!("it ran {:?}, whose job is {expected:?}", run.origin)));
        }
    }
}

pub(super) fn judge_snapshot(history: &History, snapshot: &Snapshot, found: &mut Vec<Breach>) {
    for pair in snapshot.jobs.windows(2).filter(|pair| pair[0].id == pair[1].id) {
        found.push(Check::OneJob.of(pair[0].id, "it is in the view twice"));
    }
    let new =
        snapshot.with(Status::Pending).filter(|job| job.runs == 0 && history.signals.iter().all(|it| it.job != job.id));
    let independent = history.tasks.iter().filter(|it| it.batch.merging == Some(Merging::Independent));
    let independent: Vec<_> = independent.filter_map(|it| it.job).collect();
    let new = new.filter(|job| !independent.contains(&job.id));
    for jobs in group(new, |job| Some((job.kind, job.dedup_key.clone()?))).values().filter(|jobs| jobs.len() > 1) {
        found.push(Check::OneJob.of(jobs[1].id, format!("job {} is pending with the same dedup key", jobs[0].id)));
    }
}

pub(super) fn judge_effects(history: &History, effects: &[(i64, i64, String)], found: &mut Vec<Breach>) {
    let effects = group(effects, |&(job, life, name)| Some((*job, *life, name.as_str())));
    for (key @ (job, _, name), visits) in history.visits() {
        let is_due =
            visits.iter().any(|(_, line)| matches!(line.op, Op::StepIn | Op::CompleteIn) && line.passed.is_some());
        let count = effects.get(&key).map_or(0, Vec::len);
        if count > 1 || is_due && count == 0 {
            found.push(Check::EffectOnce.of(job, format!("{name} has {count} effects")));
        }
    }
}
