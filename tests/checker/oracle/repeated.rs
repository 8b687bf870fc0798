//! Nothing is repeated: no transactional effect, and no job.

use std::collections::BTreeMap;

use super::history::{History, group};
use super::task::Origin;
use super::views::Snapshot;
use super::workload::{Merging, Op, Status, Verb};
use super::{Breach, Check};

pub(super) fn judge(history: &History, found: &mut Vec<Breach>) {
    tasks_have_one_job(history, found);
}

/// A task, a once key, a child, a handover and a time of the schedule have one job each. A rollback leaves none.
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
            Origin::Child { .. } | Origin::Successor { .. } => Some(*jobs.entry((run.origin, None)).or_insert(run.job)),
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
    let new = snapshot
        .with(Status::Pending)
        .filter(|job| job.runs == 0 && history.signals.iter().all(|it| it.job != job.id || !it.counts()));
    let independent = history.tasks.iter().filter(|it| it.batch.merging == Some(Merging::Independent));
    let independent: Vec<_> = independent.filter_map(|it| it.job).collect();
    let new = new.filter(|job| !independent.contains(&job.id));
    // These kinds combine, so a retry brings back each task of a key.
    let new = new.filter(|job| {
        let mut retries =
            [Verb::Retry, Verb::Requeue].into_iter().flat_map(|it| history.calls_for(it, job.kind, job.id));
        !retries.any(|call| call.ended > job.created)
    });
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
