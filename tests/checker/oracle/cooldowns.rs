//! No job starts while its lane or its kind cools down.

use std::ops::Range;

use super::history::{Cooldown, History, Run, Time};
use super::obstacles::Holds;
use super::views::JobRow;
use super::workload::{NEVER, SLOTS_FOR_TWO_CONNECTIONS, is_shared, ms};
use super::{Breach, Check};

pub(super) fn judge(history: &History, found: &mut Vec<Breach>) {
    for cooldown in &history.cooldowns {
        let lifts = lifts(history, cooldown).filter(|(lift, _)| lift.end > cooldown.asked);
        let end = lifts.map(|(lift, _)| lift.start).fold(cooldown.asked + ms(cooldown.time), Time::min);
        let is_early = |run: &&Run| {
            run.claim.at < end && cooldown.covers(run.kind, &run.claim.lane) && had_to_know(history, cooldown, run)
        };
        let early = history.runs.values().find(is_early);
        found.extend(early.map(|run| Check::Cooldown.of(run.job, format!("run {} began in {cooldown:?}", run.number))));
    }
}

/// The calls that may end this cooldown, and whether each certainly does. An erasure for one kind may leave that of a shared lane.
fn lifts<'a>(history: &'a History, cooldown: &'a Cooldown) -> impl Iterator<Item = (&'a Range<Time>, bool)> {
    let erasures =
        history.erasures.iter().filter(|log| !log.keeps_rules && log.erase.may_reset(cooldown.kind, &cooldown.lane));
    let erasures = erasures.map(|log| (&log.time, log.erase.of_kind.is_none() || !is_shared(&log.erase.lane)));
    history.lifts.iter().map(|lift| (lift, true)).chain(erasures)
}

/// A claim that is on its way may ignore a cooldown. A worker with few slots has one such claim at most.
fn had_to_know(history: &History, cooldown: &Cooldown, run: &Run) -> bool {
    let slots = history.workers[run.worker].spec.slots;
    if run.worker == cooldown.worker && slots == 1 && !history.has_outages() {
        return run.claim.at > cooldown.asked;
    }
    let Some(stored) = cooldown.stored.filter(|it| slots < SLOTS_FOR_TWO_CONNECTIONS && run.claim.at > *it) else {
        return false;
    };
    let is_earlier = |it: &Run| it.worker == run.worker && it.claim.at > stored && it.began < run.claim.at;
    run.worker == cooldown.worker && !history.has_outages() || history.runs.values().any(is_earlier)
}

/// How far the cooldowns of the job's lane, or of its kind, hold it back at this time.
pub(super) fn holds(history: &History, job: &JobRow, of_lane: bool, at: Time) -> Holds {
    let each = history.cooldowns.iter().filter(|it| it.lane.is_some() == of_lane && it.covers(job.kind, &job.lane));
    let holds = |it: &Cooldown| match it.stored {
        _ if it.time < NEVER && at < it.stored.unwrap_or(it.asked) + ms(it.time) => Holds::Briefly,
        _ if it.time < NEVER => Holds::No,
        Some(stored) if lifts(history, it).any(|(lift, is_sure)| is_sure && lift.start > stored) => Holds::No,
        Some(_) if lifts(history, it).all(|(lift, _)| lift.end < it.asked) => Holds::Yes,
        _ => Holds::Perhaps,
    };
    each.map(holds).max().unwrap_or(Holds::No)
}
