//! Nothing waits without a reason: if a slot is free and a job may start, it starts. Each lane gets its turn.

use super::history::{History, Run, group};
use super::obstacles::{Holds, Obstacles};
use super::task::Origin;
use super::views::{JobRow, Said, Snapshot};
use super::workload::{Action, Caps, Status};
use super::{Breach, Check, Debt, LONG_TIMEOUT_ROUNDS, TIMEOUT_ROUNDS, cooldowns, cost, waits};

pub(super) fn debts(history: &History, snapshot: &Snapshot, said: &[Said], debts: &mut Vec<Debt>) {
    let obstacles = Obstacles::new(history, snapshot);
    for ((kind, ..), jobs) in group(snapshot.with(Status::Pending), |job| Some((job.kind, job.name, job.is_suspect))) {
        let Some(worker) = obstacles.free_worker(jobs[0]) else { continue };
        let may_start = |job: &&JobRow| obstacles.of(job).iter().flatten().all(|(_, holds)| *holds == Holds::Briefly);
        for job in jobs.into_iter().filter(may_start) {
            let what =
                format!("it may start in lane {:?} of kind {kind}, and worker {worker} has a free slot", job.lane);
            // One cooldown may follow another, so the timeout for the start begins after each.
            let cools = [false, true].iter().any(|it| cooldowns::holds(history, job, *it, snapshot.at) != Holds::No);
            let (check, timeout) =
                if cools { (Check::Cooldown, LONG_TIMEOUT_ROUNDS) } else { (Check::Starts, TIMEOUT_ROUNDS) };
            debts.push(check.of(job.id, what).after(timeout));
        }
    }
    debts.extend(said.iter().filter_map(|said| says_why(history, snapshot, &obstacles, said)));
    debts.extend(fires(history, snapshot));
}

fn says_why(history: &History, snapshot: &Snapshot, obstacles: &Obstacles<'_>, said: &Said) -> Option<Debt> {
    let (job, waits, said) = (snapshot.job(said.job)?, &said.waits, said.waits_for.as_deref()?);
    let causes = waits::causes(history, snapshot, job);
    if causes.as_ref().is_some_and(|causes| causes != waits) {
        return Some(
            Check::WaitsFor
                .of(job.id, format!("the view has the waits {waits:?}, the oracle {causes:?}"))
                .after(TIMEOUT_ROUNDS),
        );
    }
    // After a merge, the view may still name the waits of the earlier task.
    if let Some(first) = ["signal", "children", "sleep"].into_iter().find(|it| waits.iter().any(|wait| wait == it)) {
        return (said != first).then(|| {
            Check::WaitsFor.of(job.id, format!("the view says {said:?} for {waits:?}")).after(TIMEOUT_ROUNDS)
        });
    }
    // The server knows no limits of code that has never run, and a name without workers may have other ones.
    history.policies[job.kind].current().covers(job.name).then_some(())?;
    let reasons = obstacles.of(job);
    let has_lost_claims = snapshot.with(Status::Claimed).any(|it| it.worker.is_some_and(|it| history.workers[it].gone));
    let is_right = reasons.iter().any(|reasons| match said {
        "free worker" => reasons.iter().all(|(_, holds)| *holds < Holds::Yes),
        "abandoned job" => has_lost_claims && reasons.iter().any(|(reason, _)| reason.starts_with("full ")),
        _ => reasons.iter().any(|(reason, _)| *reason == said),
    });
    (!is_right).then(|| {
        Check::WaitsFor.of(job.id, format!("the view says {said:?}, the oracle {reasons:?}")).after(TIMEOUT_ROUNDS)
    })
}

/// The schedule stores a job after its last change, unless an earlier one is in its way.
fn fires(history: &History, snapshot: &Snapshot) -> Option<Debt> {
    let log = &history.schedule;
    let (_, changed) = log.changes.last().filter(|_| log.exists && !log.paused)?;
    let is_ours = |origin| matches!(origin, Origin::Schedule(_));
    let has_fired = history.runs.values().any(|run| is_ours(run.origin) && run.created > *changed)
        || snapshot
            .unfinished()
            .any(|job| is_ours(job.origin) && (job.created > *changed || log.overlaps.last() == Some(&false)));
    let is_heard =
        !history.has_outages() && history.workers.iter().any(|it| !(it.gone || it.spec.deaf || it.spec.pooled));
    let timeout = if is_heard { TIMEOUT_ROUNDS } else { history.setup.patient.then_some(LONG_TIMEOUT_ROUNDS)? };
    (!has_fired).then(|| Check::Fires.broken("the schedule stores no job").after(timeout))
}

/// While a lane without limits waits, a lone worker takes only a few claims' worth from another lane of that priority.
/// The claims that read the changes before its own come on top.
pub(super) fn judge(history: &History, found: &mut Vec<Breach>) {
    // A claim passes over the rows that others have locked.
    if history.has_outages()
        || !history.calls.is_empty()
        || history.has(|it| matches!(it, Action::LockRows(..) | Action::LockOldestLow(..)))
    {
        return;
    }
    let in_lanes = history.runs.values().filter(|run| run.claim.lane.is_some());
    for ((kind, _), runs) in group(in_lanes, |run| Some((run.kind, run.priority.as_str()))) {
        let Some(worker) = history.lone_worker(kind) else { continue };
        let lanes = group(runs, |run| run.claim.lane.clone());
        let most = (3 + cost::claims_for_changes(history)) * worker.slots * worker.batch_size() + 3;
        let rivals: Vec<_> = lanes.values().filter(|runs| runs.len() > most).collect();
        for lane in lanes.values() {
            let has_cooled =
                history.cooldowns.iter().any(|it| it.lane.is_some() && it.covers(kind, &lane[0].claim.lane));
            if !has_cooled
                && history.policies[kind].ever(&lane[0].claim.lane).iter().all(|caps| *caps == Caps::default())
            {
                found.extend(gets_turns(history, lane, &rivals, most));
            }
        }
    }
}

fn gets_turns(history: &History, lane: &[&Run], rivals: &[&Vec<&Run>], most: usize) -> Option<Breach> {
    let mut lane = lane.to_vec();
    lane.sort_by_key(|run| run.claim.at);
    // The first turns tell enough.
    lane.iter().enumerate().take(20).find_map(|(index, run)| {
        let task = history.enqueue_of(run).filter(|task| task.batch.delay == 0 && run.number == 1)?;
        let since = lane[..index].last().map_or(task.ended, |last| last.claim.at.max(task.ended));
        let turns = rivals
            .iter()
            .map(|runs| runs.iter().filter(|it| it.claim.at > since && it.claim.at < run.claim.at).count())
            .max()?;
        (turns > most)
            .then(|| Check::Turn.of(run.job, format!("another lane had {turns} starts while its lane had none")))
    })
}
