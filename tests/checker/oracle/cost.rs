//! Nothing costs more than its work, and idle workers rest. Costs are counts. A slow play only gets a larger budget.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use super::history::{History, Run, Time};
use super::views::Cost;
use super::worker::POLL;
use super::workload::{Action, Batch, KINDS, Op, Via, is_shared};
use super::{Breach, Check};

/// The budget for each piece of work, and for each look at the queue. It is a few times what the costliest seeds need.
const EACH: Cost = Cost { statements: 5.0, rows: 50.0, buffers: 300.0 };
/// A worker's new sessions read the catalog, which counts as this much work.
const START: usize = 30;
const STATEMENTS_OF_AN_IDLE_LOOK: f64 = 10.0;
/// A claim checks at least so many lanes that have changed.
const LANES_OF_A_CLAIM: usize = 100;

pub(super) fn judge_end(history: &History, since: Time, cost: Cost, found: &mut Vec<Breach>) {
    // Each worker may look after each action and each commit. It also promotes or cancels jobs that never run.
    let causes_a_look = |it: &Batch| {
        matches!(it.via, None | Some(Via::Sql))
            || it.dedup_keys + it.once_keys > 0
            || it.delay > 0
            || it.start_within.is_some()
    };
    let tasks = history.tasks.iter().filter(|task| causes_a_look(&task.batch)).count();
    // Workers don't hear of a mark.
    let actions = history.actions.iter().filter(|(_, it)| !matches!(it, Action::Mark(_))).count();
    let events = (tasks + actions + history.calls.len()) * history.workers.len();
    // Claims step over cancelled jobs, and retention deletes them.
    let passed = history.tasks.len() / 4;
    let checks = checks_for_limits(history);
    let units = work(history, since)
        + (events + passed + checks / LANES_OF_A_CLAIM + START * history.workers.len()) as f64
        + looks(history, since);
    // Claims must step over the index entries that a snapshot keeps.
    let buffers = if history.has(|it| *it == Action::HoldSnapshot || it.holds_transaction_id()) {
        f64::INFINITY
    } else {
        EACH.buffers
    };
    // A rename reads fewer rows for a limit than its checks do.
    let renames = history.actions.iter().filter(|(_, it)| matches!(it, Action::Rename(_))).count();
    // Two names share the order and the stops of a lane, so each check covers both. It then reads about 30 rows instead of 12,
    // however many lanes there are.
    let twelfths = if history.setup.names.is_some() { 12 } else { 3 };
    let reads = units
        + (checks * (twelfths + renames) / 12) as f64
        + lanes_without_runs(history)
        + requeued(history) / 2.0
        + checks_for_other_kinds(history, since);
    let counts = [
        (Check::Statements, cost.statements, EACH.statements * units + time_slices(history, since)),
        (Check::Rows, cost.rows, EACH.rows * reads),
        (Check::Buffers, cost.buffers, buffers * reads),
    ];
    for (check, count, budget) in counts.into_iter().filter(|(_, count, budget)| count > budget) {
        found.push(check.broken(format!("the workers needed {count}, with a budget of {budget:.0}")));
    }
}

pub(in super::super) fn judge_idle(
    history: &History,
    since: Time,
    calls: &BTreeMap<String, f64>,
    ended: &BTreeSet<i64>,
) -> Option<Breach> {
    let statements: f64 = calls.values().sum();
    // Workers end late jobs without a run. Behind a slow rate, `rest` does not wait for that.
    let late = ended.iter().filter(|job| history.runs_of(**job).next().is_none()).count() as f64;
    let units = looks(history, since) + work(history, since) + lane_checks(history);
    let most = STATEMENTS_OF_AN_IDLE_LOOK * units + EACH.statements * late + time_slices(history, since);
    (statements > most)
        .then(|| Check::Idle.broken(format!("{statements} statements, with a budget of {most:.0}: {calls:?}")))
}

/// A kind stays busy for up to three seconds after frequent commits. A worker that knows of no
/// others then claims 50 times a second, and asks 10 times which kinds are busy.
fn time_slices(history: &History, since: Time) -> f64 {
    let commits = history.tasks.iter().filter(|task| matches!(task.batch.via, Some(Via::Sql | Via::Commit)));
    let recent = commits.filter(|task| task.ended + Duration::from_secs(5) >= since).count();
    let openings = history.actions.iter().filter(|(at, it)| matches!(it, Action::MakeBusy(_)) && *at >= since).count();
    (60 * history.workers.len() * (3 * recent.min(1) + 2 * openings)) as f64
}

/// Runs, their lines, their children, and the pages of large results.
fn work(history: &History, since: Time) -> f64 {
    let size =
        |op: &Op| if let Op::Step(bytes) = op { bytes / 100_000 } else { op.children().map_or(0, |it| it.count) };
    let runs = history.runs.values().filter(|run| run.began >= since);
    runs.map(|run| 1 + run.lines.iter().map(|line| 1 + size(&line.op)).sum::<usize>()).sum::<usize>() as f64
}

/// A claim checks a shared lane for each kind that may wait in it, although it starts only one job.
fn checks_for_other_kinds(history: &History, since: Time) -> f64 {
    let runs = history.runs.values().filter(|run| run.began >= since);
    (runs.filter(|run| run.claim.lane.as_deref().is_some_and(is_shared)).count() * (KINDS.len() - 1)) as f64
}

/// The lanes of each batch with a job that never ran. Claims check such a lane when the job comes and when it goes, and no run pays
/// for that. A check reads about 12 rows. In a burst, a claim also reads up to 25 changes for each lane that it takes.
fn lanes_without_runs(history: &History) -> f64 {
    let unrun = history.tasks.iter().filter(|task| task.job.is_some_and(|job| !history.runs.contains_key(&(job, 1))));
    let lanes = unrun.filter_map(|task| Some((Arc::as_ptr(&task.batch), task.batch.lane(task.nth)?)));
    lanes.collect::<BTreeSet<_>>().len() as f64
}

/// Such a job comes to its lane again, and may go again without a run.
fn requeued(history: &History) -> f64 {
    history.calls.iter().map(|call| call.requeued).sum::<u64>() as f64
}

/// A new limit lets claims check its lane for three priorities and two names.
fn checks_for_limits(history: &History) -> usize {
    history.actions.iter().map(|(_, it)| if let Action::ManyLimits(_, lanes) = it { 6 * lanes } else { 0 }).sum()
}

/// The claims that check changed lanes. No job waits for these if the lanes are blocked, so they may go on when the workers owe nothing.
/// A measurement that follows another one gets no such budget.
fn lane_checks(history: &History) -> f64 {
    if matches!(history.actions[..], [.., (_, Action::Idle), _]) {
        return 0.0;
    }
    claims_for_changes(history) as f64
}

/// How many claims it may take to check all lanes that have changed.
pub(super) fn claims_for_changes(history: &History) -> usize {
    let batches = history.tasks.iter().filter(|task| task.nth == 0).map(|task| &*task.batch);
    let stops = history.runs.values().filter_map(Run::stopped_at);
    let children = stops.filter_map(Op::children);
    let lanes: usize = batches.chain(children).map(|batch| batch.count.min(batch.lanes)).sum();
    (lanes + checks_for_limits(history)) / LANES_OF_A_CLAIM
}

/// Polls, and once a second the other duties of each worker.
fn looks(history: &History, since: Time) -> f64 {
    let polls = if history.setup.polls { 1.0 / POLL.as_secs_f64() } else { 0.0 };
    (1.0 + since.elapsed().unwrap_or_default().as_secs_f64() * (1.0 + polls)) * history.workers.len() as f64
}
