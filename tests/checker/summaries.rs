//! Judges the answers that sum jobs up: a parent's progress, the lanes of failures, the largest lanes, and the wait for a worker.

use std::collections::{BTreeMap, BTreeSet};

use venturi::{FailureGroup, KindStats, LaneStats, Progress, Stats};

use super::Outcomes;
use super::fronts::{Queue, ask};
use super::history::{History, group};
use super::oracle::{Breach, Check};
use super::stage::Stage;
use super::task::Origin;
use super::views::JobRow;
use super::workload::{Action, Caps, Kind, Status, is_shared};

/// The most parents that a check reads.
const SAMPLES: usize = 20;
/// `lanes` lists no more.
const MOST_LANES: usize = 100;
/// From so many incomplete children on, the progress is an estimate.
const ESTIMATED: usize = 1_000;

/// The jobs that have not changed while the questions were asked.
pub(super) type Steady<'a> = BTreeMap<i64, &'a JobRow>;

pub(super) struct Summaries {
    progress: BTreeMap<i64, Option<Progress>>,
    lanes: Vec<LaneStats>,
    stats: [Stats; 2],
}

impl Summaries {
    pub(super) fn ask(stage: &Stage<'_>, jobs: &[JobRow]) -> Outcomes<Self> {
        let mut progress = BTreeMap::new();
        for job in jobs.iter().rev().filter(|job| job.children > Some(0)).take(SAMPLES) {
            progress.extend(ask!(stage.queue, job(venturi::JobId::from(job.id)))?.map(|info| (job.id, info.progress)));
        }
        ask!(stage.queue, timings())?;
        ask!(stage.queue, daily_timings())?;
        let stats = [ask!(stage.queue, stats())?, ask!(stage.queue, stats_up_to(10))?];
        Ok(Self { progress, lanes: ask!(stage.queue, lanes())?, stats })
    }

    pub(super) fn judge(&self, history: &History, steady: &Steady<'_>, retrying: &BTreeSet<i64>) -> Vec<Breach> {
        let parents = self.progress.iter().filter_map(|(job, it)| counts_children(history, steady, *job, *it));
        let kinds = self.stats.iter().flat_map(|stats| &stats.kinds);
        let waits = kinds.filter_map(|(name, stats)| waits_for_worker(history, name, stats));
        parents.chain(waits).chain(self.lists_retrying(steady, retrying)).collect()
    }

    fn lists_retrying(&self, steady: &Steady<'_>, retrying: &BTreeSet<i64>) -> Option<Breach> {
        let jobs = retrying.iter().filter_map(|job| steady.get(job)).filter(|_| self.lanes.len() < MOST_LANES);
        let lanes = group(jobs, |job| Some((job.name.texts(job.kind)[0], job.lane.clone()?)));
        lanes.into_iter().find_map(|((kind, lane), jobs)| {
            let listed = self.lanes.iter().find(|it| it.kind == kind && it.lane == lane);
            let what = || format!("{} jobs of its lane are retrying, and `lanes` has {listed:?}", jobs.len());
            listed.is_none_or(|it| it.retrying < jobs.len() as u64).then(|| Check::Answers.of(jobs[0].id, what()))
        })
    }
}

/// `jobs` are those that the group's filter lists.
pub(super) fn judge_lanes_of(failures: &FailureGroup, jobs: &[i64], steady: &Steady<'_>) -> Option<Breach> {
    let rows = jobs.iter().map(|job| steady.get(job)).collect::<Option<Vec<_>>>()?;
    (rows.len() as u64 == failures.jobs).then_some(())?;
    let lanes = group(rows, |job| job.lane.clone()).into_iter().map(|(lane, jobs)| (lane, jobs.len() as u64));
    let (expected, mut said) = (Vec::from_iter(lanes), failures.lanes.clone());
    let is_in_order = said.is_sorted_by(|one, next| one.1 >= next.1);
    said.sort();
    (said != expected || !is_in_order)
        .then(|| Check::Answers.broken(format!("{expected:?} are the lanes of {failures:?}")))
}

/// For a job that has reported no progress, and still has all its children.
fn counts_children(history: &History, steady: &Steady<'_>, job: i64, said: Option<Progress>) -> Option<Breach> {
    let total = u64::try_from(steady.get(&job)?.children?).ok().filter(|_| !history.setup.writes_output)?;
    let last_life = history.runs_of(job).next_back()?.claim.life;
    let is_child = |it: &&&JobRow| {
        it.parent == Some(job)
            && matches!(it.origin, Origin::Child { parent, life, .. } if (parent, life) == (job, last_life))
    };
    let children = Vec::from_iter(steady.values().filter(is_child));
    let done = children.iter().filter(|it| it.status == Status::Completed).count();
    (children.len() as u64 == total && children.len() - done < ESTIMATED).then_some(())?;
    (said != Some(Progress { done: done as u64, total })).then(|| {
        Check::Answers.of(job, format!("{done} of its {total} children have completed, and it shows {said:?}"))
    })
}

fn waits_for_worker(history: &History, name: &str, stats: &KindStats) -> Option<Breach> {
    let kind = name.parse::<Kind>().ok();
    let is_right = if stats.paused || kind.is_some_and(|kind| history.policies[kind].current().paused) {
        stats.waits_for_worker.is_none()
    } else if is_never_held_back(history, kind) {
        stats.waits_for_worker == stats.oldest_ready
    } else {
        stats.waits_for_worker <= stats.oldest_ready
    };
    (!is_right).then(|| Check::Answers.broken(format!("the wait for a worker of kind {name} is wrong: {stats:?}")))
}

/// True if the kind has never had a limit or a cooldown. `None` is one that no worker serves.
fn is_never_held_back(history: &History, kind: Option<Kind>) -> bool {
    let limits = |it: &Action| matches!(it, Action::Limit(of, ..) | Action::ManyLimits(of, _) if Some(*of) == kind);
    let mut declared = kind.into_iter().flat_map(|kind| history.policies[kind].ever(&Some(String::new())));
    declared.all(|caps| caps == Caps::default())
        && !history.has(limits)
        && !history.cooldowns.iter().any(|it| Some(it.kind) == kind || it.lane.as_deref().is_some_and(is_shared))
}
