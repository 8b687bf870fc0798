//! An erasure removes the jobs that belong to its lane or names them as left, and touches no other job.

use std::collections::BTreeSet;
use std::ops::Range;

use venturi::{Erased, Lane, Leftover};

use super::history::{ErasureLog, History, Run, Time};
use super::views::{JobRow, Snapshot};
use super::workload::{Erase, Kind, Status};
use super::{Breach, Check};

/// The note of a pending job that an erasure has cancelled.
const BY_ERASURE: &str = "by erase_lane";

/// An erasure from its first call to the end of its last one.
pub(in super::super) struct ErasureSeen {
    pub(in super::super) erase: Erase,
    pub(in super::super) time: Range<Time>,
    pub(in super::super) before: Snapshot,
    /// During its interruption.
    pub(in super::super) between: Option<Snapshot>,
    pub(in super::super) after: Snapshot,
    /// The jobs that have a follow-up afterwards.
    pub(in super::super) followed: BTreeSet<i64>,
    pub(in super::super) erased: Erased,
    /// How many jobs its calls have said that they deleted.
    pub(in super::super) deleted: u64,
}

/// A job, whether it counts by itself, and the jobs through which it counts otherwise.
type Lineage = (i64, bool, [Option<i64>; 2]);

pub(super) fn judge(history: &History, found: &mut Vec<Breach>) {
    for log in &history.erasures {
        let late = log.gone.iter().flat_map(|job| history.runs_of(*job)).find(|run| run.began > log.time.end);
        found.extend(late.map(|run| Check::NoRun.of(run.job, format!("run {} began after its erasure", run.number))));
        let mut later = history.tasks.iter().filter(|task| task.began > log.time.end);
        let stale = later.find_map(|task| task.job.filter(|job| log.keyless.contains(job)));
        found.extend(stale.map(|job| Check::Erased.of(job, "it is erased, and yet its key has dropped a task")));
    }
}

/// Between these looks, an erasure has neither cancelled nor deleted a job other than its `members`.
pub(in super::super) fn judge_bystanders(
    history: &History,
    before: &Snapshot,
    after: &Snapshot,
    members: &BTreeSet<i64>,
) -> Vec<Breach> {
    let has_retention = history.has_retention();
    let judge = |job: &JobRow| match after.job(job.id) {
        None if !has_retention => Some(Check::Bystander.of(job.id, "it has vanished during an erasure")),
        // Workers finish what an earlier erasure has begun with a locked child.
        Some(now) if is_cancelled_by_erasure(now) && !history.was_erased(job.id) => {
            Some(Check::Bystander.of(job.id, "an erasure has cancelled it"))
        }
        _ => None,
    };
    before.jobs.iter().filter(|job| !members.contains(&job.id)).filter_map(judge).collect()
}

pub(super) fn is_cancelled_by_erasure(job: &JobRow) -> bool {
    job.status == Status::Cancelled && job.note == BY_ERASURE
}

impl ErasureSeen {
    pub(in super::super) fn log(&self, history: &History) -> ErasureLog {
        let rows = || [&self.before, &self.after].into_iter().chain(&self.between).flat_map(|it| &it.jobs);
        let of_rows = || rows().map(|job| self.lineage(job.id, job.kind, &job.lane, [job.parent, job.origin.parent()]));
        let of_run = |run: &Run| self.lineage(run.job, run.kind, &run.claim.lane, [run.origin.parent(), None]);
        let of_tasks = |since: Time| {
            let tasks = history.tasks.iter().filter(move |task| task.began >= since && task.repeats.is_none());
            tasks.filter_map(|it| Some(self.lineage(it.job?, it.batch.kind, &it.batch.lane(it.nth), [None, None])))
        };
        // The children of a job still belong to its lane when its row was deleted.
        let has_no_row = |run: &&Run| run.began >= self.before.at || self.before.job(run.job).is_none();
        let recent = history.runs.values().filter(has_no_row).map(of_run);
        let jobs = closure(of_rows().chain(recent).chain(of_tasks(self.time.start)));
        let kin = closure(of_rows().chain(history.runs.values().map(of_run)).chain(of_tasks(Time::UNIX_EPOCH)));
        let (mut gone, mut keyless) = (BTreeSet::new(), BTreeSet::new());
        if self.erased.is_finished() && self.erased.left.iter().all(|it| matches!(it, Leftover::SharedLane(_))) {
            gone = self.with_heirs(history, &self.owed(history));
            // A merge may have taken a key to the job of another lane.
            let earlier = history.tasks.iter().filter(|it| it.ended < self.time.start && it.repeats.is_none());
            let own = earlier.filter(|it| self.erase.covers(it.batch.kind, &it.batch.lane(it.nth)));
            keyless.extend(own.filter_map(|task| task.job).filter(|job| !history.merged.contains(job)));
        }
        let keeps_rules =
            self.erased.left.iter().any(|it| !matches!(it, Leftover::DeclaredSchedule(_) | Leftover::SharedLane(_)));
        ErasureLog { erase: self.erase.clone(), time: self.time.clone(), keeps_rules, jobs, kin, gone, keyless }
    }

    pub(in super::super) fn judge(&self, history: &History, log: &ErasureLog) -> Vec<Breach> {
        let Self { before, after, erased, .. } = self;
        let mut found = judge_bystanders(history, before, after, &log.jobs);
        let named = BTreeSet::from_iter(erased.left.iter().filter_map(job_of));
        let owed = &self.owed(history) | &log.gone;
        let unnamed =
            Vec::from_iter(after.jobs.iter().filter(|job| owed.contains(&job.id) && !named.contains(&job.id)));
        if let Some(job) = unnamed.first().filter(|_| unnamed.len() as u64 > erased.more_left) {
            found.push(Check::Erased.of(job.id, format!("it is left as {:?}, and not named: {erased:?}", job.status)));
        }
        if let Some(job) = log.gone.intersection(&self.followed).next() {
            found.push(Check::Erased.of(*job, "it is erased, but its follow-up is left"));
        }
        found.extend(erased.left.iter().filter_map(|leftover| self.has_a_cause(leftover)));
        found.extend(self.names_shared_lane(log));
        let vanished = before.jobs.iter().filter(|job| after.job(job.id).is_none()).count() as u64;
        if !erased.is_finished() || !history.has_retention() && vanished > self.deleted {
            found.push(Check::Answers.broken(format!("{vanished} jobs have vanished, and the answer is {erased:?}")));
        }
        found
    }

    /// The jobs that belonged to the lane before the call. If retention may delete a parent first, nothing shows whose its children are.
    fn owed(&self, history: &History) -> BTreeSet<i64> {
        let members = |snapshot: &Snapshot| {
            closure(snapshot.jobs.iter().map(|job| self.lineage(job.id, job.kind, &job.lane, [job.parent, None])))
        };
        let mut owed = members(&self.before);
        if history.has_retention() {
            let still = members(&self.after);
            let has_lane = |job: &JobRow| self.erase.covers(job.kind, &job.lane);
            owed.retain(|job| still.contains(job) || self.before.job(*job).is_some_and(has_lane));
        }
        owed
    }

    /// Adds the successors and the children that these jobs have got during the call.
    fn with_heirs(&self, history: &History, jobs: &BTreeSet<i64>) -> BTreeSet<i64> {
        let rows = self.after.jobs.iter().map(|job| (job.id, job.origin));
        let all = rows.chain(history.runs.values().map(|run| (run.job, run.origin)));
        let newest = self.before.jobs.last().map_or(0, |job| job.id);
        let has_retention = history.has_retention();
        let heirs = all
            .filter(|(job, _)| *job > newest)
            .map(|(job, origin)| (job, false, [origin.predecessor(), origin.parent().filter(|_| !has_retention)]));
        closure(jobs.iter().map(|job| (*job, true, [None, None])).chain(heirs))
    }

    /// Only the thread that erases requeues jobs, so a job that had ended can't run, and one that had completed needs no child.
    fn has_a_cause(&self, leftover: &Leftover) -> Option<Breach> {
        let cause = match leftover {
            Leftover::Running(job) | Leftover::LeaseExpired(job) => self.before.job(job.get())?,
            Leftover::NeededByParent { parent, .. } => {
                self.before.job(parent.get()).filter(|it| it.status == Status::Completed)?
            }
            Leftover::SharedLane(lane) if *lane != self.namesake() => {
                return Some(Check::Answers.broken(format!("the erasure of {:?} names {lane:?}", self.erase.lane)));
            }
            _ => return None,
        };
        cause.finished.map(|_| Check::Answers.of(cause.id, format!("it had ended, and the erasure says {leftover:?}")))
    }

    fn namesake(&self) -> String {
        Lane::shared("customer", &self.erase.lane).as_str().to_owned()
    }

    /// The shared lane of the same customer is named, if it has a job throughout that the erasure does not take.
    fn names_shared_lane(&self, log: &ErasureLog) -> Option<Breach> {
        let (lane, own) = (self.namesake(), Some(self.erase.lane.clone()));
        let is_in_it = |job: &JobRow| job.lane.as_ref() == Some(&lane) && self.erase.covers(job.kind, &own);
        let mut others = self.before.jobs.iter().filter(|job| !log.kin.contains(&job.id));
        let job = others.find(|job| is_in_it(job) && self.after.job(job.id).is_some_and(is_in_it))?;
        let is_named = self.erased.left.contains(&Leftover::SharedLane(lane));
        (!is_named).then(|| Check::Erased.of(job.id, "its shared lane is not named as left"))
    }

    fn lineage(&self, job: i64, kind: Kind, lane: &Option<String>, parents: [Option<i64>; 2]) -> Lineage {
        (job, self.erase.covers(kind, lane), parents)
    }
}

fn job_of(leftover: &Leftover) -> Option<i64> {
    match leftover {
        Leftover::Running(job)
        | Leftover::LeaseExpired(job)
        | Leftover::Locked(job)
        | Leftover::ParentOfLeftover(job)
        | Leftover::NeededByParent { job, .. } => Some(job.get()),
        _ => None,
    }
}

/// The jobs that count by themselves, and all that lead to them.
fn closure(lineages: impl Iterator<Item = Lineage>) -> BTreeSet<i64> {
    let (lineages, mut jobs) = (Vec::from_iter(lineages), BTreeSet::new());
    loop {
        let known = jobs.len();
        for (job, counts, others) in &lineages {
            if *counts || others.iter().flatten().any(|other| jobs.contains(other)) {
                jobs.insert(*job);
            }
        }
        if jobs.len() == known {
            return jobs;
        }
    }
}
