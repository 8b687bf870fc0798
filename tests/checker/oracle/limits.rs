//! Nothing exceeds a limit. While limits change, a claim may follow the old ones or the new ones.

use super::history::{ErasureLog, History, Run, group};
use super::task::Origin;
use super::views::{JobRow, Snapshot};
use super::workload::{Caps, Rate, Verb, is_shared, ms};
use super::{Breach, Check};

pub(super) fn judge(history: &History, found: &mut Vec<Breach>) {
    let mut runs: Vec<_> = history.runs.values().collect();
    runs.sort_by_key(|run| run.began);
    let runs = || runs.iter().copied();
    for kind in group(runs(), |run| Some(run.kind)).values() {
        found.extend(width(history, kind, "kind", |caps| caps.in_all));
        found.extend(rate(history, kind, "kind", |caps| caps.kind_rate));
    }
    let lane_of = |run: &&Run| run.claim.lane.clone().map(|lane| ((!is_shared(&lane)).then_some(run.kind), lane));
    for lane in group(runs(), lane_of).values() {
        found.extend(width(history, lane, "lane", Caps::lane_width));
        found.extend(rate(history, lane, "lane", |caps| caps.lane_rate));
    }
    found.extend(group(runs(), |run| Some(run.worker)).values().filter_map(|runs| slots(history, runs)));
    found.extend(shared_slots(history, runs()));
    for run in runs().filter(|run| history.policies[run.kind].between(run.claim.at, run.began).all(|it| it.paused)) {
        found.push(Check::Paused.of(run.job, "it began while its kind was paused"));
    }
}

/// Of the runs that have their jobs at one moment, the last to be claimed had to count all others.
fn width(history: &History, runs: &[&Run], scope: &str, limit: fn(&Caps) -> Option<u32>) -> Option<Breach> {
    let mut together: Vec<(&Run, usize)> = Vec::new();
    for run in runs {
        let limits: Vec<_> = history.caps_of(run).iter().map(limit).collect();
        // A claim that is on its way may ignore the first limit.
        if limits.contains(&None) && limits.iter().any(Option::is_some) {
            continue;
        }
        let most = limits.into_iter().flatten().max().map_or(usize::MAX, |it| it as usize);
        together.retain(|(other, _)| other.held_until >= run.began);
        together.push((run, most));
        let exceeds = |run, most| {
            together.len() > most && together.iter().filter(|it| history.had_to_count(run, it.0)).count() > most
        };
        if together.iter().all(|(other, most)| exceeds(other, *most) || other.began < run.claim.at) {
            let jobs: Vec<_> = together.iter().map(|(run, _)| run.job).collect();
            return Some(Check::Width.of(run.job, format!("its {scope} allows {most}, and ran {jobs:?} at once")));
        }
    }
    None
}

fn rate(history: &History, runs: &[&Run], scope: &str, limit: fn(&Caps) -> Option<Rate>) -> Option<Breach> {
    let mut runs = runs.to_vec();
    runs.sort_by_key(|run| run.claim.at);
    let rates_of = |run: &Run| {
        let policy = history.policies[run.kind].between(run.claim.at, run.began).next();
        policy.map(|it| it.rates(&run.claim.lane, limit)).unwrap_or_default()
    };
    let mut windows =
        (0..runs.len()).flat_map(|index| rates_of(runs[index]).into_iter().map(move |rate| (index, rate)));
    windows.find_map(|(index, rate)| {
        let first = runs[index];
        let window = runs.get(index..=index + rate.starts as usize)?;
        let last = window.last().filter(|last| last.claim.at < first.claim.at + ms(rate.period))?;
        let has_stayed = |run: &&Run| {
            let mut policies = history.policies[run.kind].between(first.claim.at, run.began);
            policies.all(|it| it.rates(&run.claim.lane, limit).contains(&rate))
                && window.iter().all(|it| history.had_to_count(run, it))
        };
        let forgets = |log: &ErasureLog| {
            !log.keeps_rules
                && log.erase.may_reset(first.kind, &first.claim.lane)
                && log.time.end > first.claim.at
                && log.time.start < last.began
        };
        (window.iter().all(has_stayed) && !(scope == "lane" && history.erasures.iter().any(forgets)))
            .then(|| Check::Rate.of(last.job, format!("one start too many for {rate:?} of its {scope}")))
    })
}

fn slots(history: &History, runs: &[&Run]) -> Option<Breach> {
    let spec = &history.workers[runs.first()?.worker].spec;
    let mut together: Vec<&Run> = Vec::new();
    runs.iter().find_map(|run| {
        together.retain(|other| has_slot_beside(other, run));
        together.push(run);
        let of_first = slots_taken(history, together.iter().filter(|it| it.kind == spec.kinds[0]));
        (!spec.fits(of_first, slots_taken(history, &together) - of_first))
            .then(|| Check::Slots.of(run.job, format!("worker {} ran {} jobs at once", run.worker, together.len())))
    })
}

fn shared_slots<'a>(history: &History, runs: impl Iterator<Item = &'a Run>) -> Option<Breach> {
    let mut together: Vec<&Run> = Vec::new();
    runs.filter(|run| history.workers[run.worker].spec.shares_slots).find_map(|run| {
        together.retain(|other| has_slot_beside(other, run));
        together.push(run);
        (slots_taken(history, &together) > history.setup.shared_slots)
            .then(|| Check::Slots.of(run.job, format!("{} jobs ran in the shared slots", together.len())))
    })
}

fn slots_taken<'a>(history: &History, runs: impl IntoIterator<Item = &'a &'a Run>) -> usize {
    history.slots(runs.into_iter().map(|run| (run.job, run.number)))
}

fn has_slot_beside(earlier: &Run, run: &Run) -> bool {
    earlier.held_until > run.began && earlier.ended.is_none_or(|end| end > run.began)
}

pub(super) fn judge_snapshot(history: &History, snapshot: &Snapshot, found: &mut Vec<Breach>) {
    let log = &history.schedule;
    let stored = snapshot.unfinished().filter_map(|job| match job.origin {
        Origin::Schedule(nth) if !history.was_called(Verb::Requeue, job.kind, job.id) => Some((job, nth)),
        _ => None,
    });
    let stored: Vec<_> = stored.collect();
    for (job, nth) in stored.iter().filter(|(job, nth)| !log.overlaps[*nth] && !log.by_hand.contains(&job.id)) {
        // A merge may have moved the payload of another definition to a job that the schedule has not stored.
        let is_known = |(other, its): &&(&JobRow, usize)| {
            other.id < job.id && (its == nth || log.lives[*its] == log.lives[*nth] && other.dedup_key.is_none())
        };
        if let Some((other, _)) = stored.iter().find(is_known) {
            found.push(Check::Overlap.of(job.id, format!("the schedule stored it beside job {}", other.id)));
        }
    }
}
