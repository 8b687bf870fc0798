//! Erases a lane while the workers go on, and records which jobs that may have touched.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use venturi::{Erased, Erasure};

use super::crew::Crew;
use super::fronts::{Queue, ask};
use super::history::now;
use super::oracle::{self, Check, ErasureSeen};
use super::stage::Stage;
use super::task::lane_named;
use super::views::Snapshot;
use super::workload::{Erase, KINDS, ScheduleCall, Stop, ms};
use super::{Outcomes, operator, producer};

/// The progress has this text when only the limits and cooldowns are left.
const BEFORE_RULES: &str = "looking for limits and cooldowns";

pub(super) fn erase(stage: &mut Stage<'_>, crew: &mut Crew, erase: &Erase) -> Outcomes {
    let schedule = stage.history().schedule.clone();
    let has_schedule = schedule.exists && erase.covers(schedule.task.kind, &schedule.task.lane(0));
    if has_schedule {
        // A worker that has just started would store its own definition again, at a time that nobody can see.
        crew.undeclare(stage)?;
    }
    if erase.previews {
        preview(stage, erase)?;
    }
    let lane = Some(erase.lane.clone());
    let has_limit = |kind: &usize| stage.history().policies[*kind].current().set.contains_key(&lane);
    let limited = Vec::from_iter((0..KINDS.len()).filter(|kind| erase.covers(*kind, &lane)).filter(has_limit));
    let earlier = Vec::from_iter(limited.iter().map(|kind| stage.history().policies[*kind].current().clone()));
    for &kind in &limited {
        stage.history().policies[kind].begin_change(|it| _ = (it.set.remove(&lane), it.set_twice.remove(&lane)));
    }
    erase_and_judge(stage, erase)?;
    let keeps_rules = stage.history().erasures.last().is_some_and(|log| log.keeps_rules);
    for (kind, earlier) in limited.iter().zip(earlier) {
        stage.change_policy(*kind, |it| _ = keeps_rules.then(|| *it = earlier), || Ok(()))?;
    }
    judge_rules(stage, erase, has_schedule, keeps_rules && !limited.is_empty())?;
    if has_schedule {
        // The history has to know that it is gone.
        operator::schedule(stage, crew, &ScheduleCall::Remove)?;
    }
    Ok(())
}

/// The history does not hear of a dry run, so no rule makes an exception for it.
fn preview(stage: &Stage<'_>, erase: &Erase) -> Outcomes {
    let before = stage.look(true)?;
    call(stage, options(stage, erase).dry_run(), None)?;
    let after = stage.look(true)?;
    let breaches = oracle::judge_bystanders(&stage.history(), &before, &after, &BTreeSet::new());
    stage.history().breaches.extend(breaches);
    Ok(())
}

fn erase_and_judge(stage: &mut Stage<'_>, erase: &Erase) -> Outcomes {
    let (before, began, options) = (stage.look(true)?, now(), options(stage, erase));
    let (mut erased, mut deleted_earlier) = (call(stage, options.clone(), erase.stop)?, 0);
    let mut between: Option<Snapshot> = None;
    if !erased.is_finished() {
        erase.meanwhile.iter().try_for_each(|batch| producer::enqueue(stage, batch))?;
        between = Some(stage.look(true)?);
        deleted_earlier = if erase.resumes { 0 } else { erased.total() };
        erased = call(stage, if erase.resumes { options.after(erased) } else { options }, None)?;
    }
    let (time, after) = (began..now(), stage.look(true)?);
    let followed = stage.views.follow_ups()?.iter().map(|it| it.0.id().get()).collect();
    let deleted = deleted_earlier + erased.total();
    let seen = ErasureSeen { erase: erase.clone(), time, before, between, after, followed, erased, deleted };
    let mut history = stage.history();
    let log = seen.log(&history);
    let breaches = seen.judge(&history, &log);
    history.breaches.extend(breaches);
    history.erasures.push(log);
    Ok(())
}

fn options(stage: &Stage<'_>, erase: &Erase) -> Erasure {
    let names = erase.of_kind.into_iter().flat_map(|kind| operator::names(stage, kind));
    names.fold(Erasure::of(lane_named(&erase.lane)), Erasure::kind).wait_at_most(ms(erase.timeout))
}

fn call(stage: &Stage<'_>, options: Erasure, stop: Option<Stop>) -> Outcomes<Erased> {
    let mut calls = 0;
    let progress = move |so_far: &Erased| {
        calls += 1;
        match stop {
            Some(Stop::AfterCalls(most)) if calls >= most => ControlFlow::Break(()),
            Some(Stop::BeforeRules) if so_far.to_string() == BEFORE_RULES => ControlFlow::Break(()),
            _ => ControlFlow::Continue(()),
        }
    };
    Ok(ask!(stage.queue, erase_lane_with(options, progress))?)
}

/// The lane's limits are gone unless jobs are left. Its schedule is gone, and that of another lane is not.
fn judge_rules(stage: &Stage<'_>, erase: &Erase, has_schedule: bool, keeps_limits: bool) -> Outcomes {
    let (limits, schedules) = (ask!(stage.queue, limits())?, ask!(stage.queue, schedules())?);
    let mut history = stage.history();
    let limit = limits.iter().find(|it| it.kind.parse().is_ok_and(|kind| erase.covers(kind, &it.lane)));
    if limit.is_some() != keeps_limits {
        history.breaches.push(Check::Erased.broken(format!("of the lane's limits, the erasure has left {limit:?}")));
    }
    if history.schedule.exists && schedules.is_empty() != has_schedule {
        let check = if has_schedule { Check::Erased } else { Check::Bystander };
        history.breaches.push(check.broken(format!("after the erasure, the schedules are {schedules:?}")));
    }
    Ok(())
}
