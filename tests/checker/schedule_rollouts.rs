//! Deploys code in which the schedule has another name or expression, or is missing.
//!
//! Each version has the full seconds as its times. The history does not count a deployment as a
//! change, so the oracle goes on expecting exactly one job for each second.

use std::thread;

use futures_lite::future::block_on;
use venturi::{Missed, Overlap, Schedule};

use super::Outcomes;
use super::crew::Crew;
use super::fronts::{Queue, ask};
use super::stage::{Stage, until};
use super::task::{Origin, with_kind};
use super::worker::Worker;
use super::workload::{Batch, Rollout, ScheduleEdit, ms};

const NAMES: [&str; 2] = ["each second", "every second"];
const EXPRESSIONS: [&str; 2] = ["* * * * * *", "0-59 * * * * *"];

/// Each state of a deployment lasts for at least one occurrence.
const STATE: u64 = 1_100;

/// The schedule as one version of the code, or an operator, has it.
#[derive(Clone)]
pub(super) struct ScheduleCode {
    pub(super) is_renamed: bool,
    pub(super) is_retimed: bool,
    pub(super) task: Batch,
    pub(super) overlaps: bool,
    /// As in [`Origin::Schedule`].
    pub(super) nth: usize,
}

pub(super) fn name(is_renamed: bool) -> &'static str {
    NAMES[usize::from(is_renamed)]
}

impl ScheduleCode {
    /// It is higher than that of each earlier definition. That of an operator counts as 1.
    pub(super) fn revision(&self) -> Outcomes<u32> {
        Ok(u32::try_from(self.nth)? + 2)
    }

    pub(super) fn schedule(&self) -> Outcomes<Schedule> {
        let times = Schedule::cron(name(self.is_renamed), self.expression())?;
        let overlap = if self.overlaps { Overlap::Allow } else { Overlap::Skip };
        let times = times.missed(Missed::Each(100)).overlap(overlap).revision(self.revision()?);
        Ok(with_kind!(K = self.task.kind, times.of(self.task.task::<K>(0, Origin::Schedule(self.nth)))))
    }

    fn expression(&self) -> &'static str {
        EXPRESSIONS[usize::from(self.is_retimed)]
    }
}

pub(super) fn deploy(stage: &Stage<'_>, crew: &mut Crew, edit: ScheduleEdit, rollout: Rollout) -> Outcomes {
    let Some(old) = crew.schedule.clone() else { return Ok(()) };
    let new = match edit {
        ScheduleEdit::Name => ScheduleCode { is_renamed: !old.is_renamed, ..old.clone() },
        ScheduleEdit::Expression => ScheduleCode { is_retimed: !old.is_retimed, ..old.clone() },
    };
    crew.retire(stage)?;
    let code = match rollout {
        Rollout::Rolling | Rollout::Withdrawn => {
            crew.schedule = Some(new.clone());
            crew.start_twins(stage)?;
            thread::sleep(ms(STATE));
            let code = if rollout == Rollout::Withdrawn { old } else { new };
            if rollout == Rollout::Withdrawn {
                crew.swap_versions();
            }
            crew.retire(stage)?;
            crew.schedule = Some(code.clone());
            forget_gone_workers(stage)?;
            // Workers that hear nothing may never look again.
            crew.replace(stage, 0, Worker::stop)?;
            code
        }
        Rollout::AfterDowntime => {
            restart_all(stage, crew, Some(new.clone()))?;
            new
        }
    };
    await_stored(stage, &code)
}

/// Deploys code without the schedule, and rolls that back. That of an operator would stay.
pub(super) fn drop_for_a_while(stage: &Stage<'_>, crew: &mut Crew) -> Outcomes {
    let Some(code) = crew.schedule.clone() else { return Ok(()) };
    let is_kept = "SELECT EXISTS (SELECT FROM venturi.schedule WHERE is_made_by_hand)";
    if block_on(stage.site.connect()?.query_one(is_kept, &[]))?.get(0) {
        return Ok(());
    }
    restart_all(stage, crew, None)?;
    until("the schedule is retired", || Ok(ask!(stage.queue, schedules())?.is_empty()))?;
    thread::sleep(ms(STATE));
    restart_all(stage, crew, Some(code.clone()))?;
    await_stored(stage, &code)
}

fn restart_all(stage: &Stage<'_>, crew: &mut Crew, code: Option<ScheduleCode>) -> Outcomes {
    let specs = crew.stop_all(stage)?;
    forget_gone_workers(stage)?;
    thread::sleep(ms(STATE));
    crew.schedule = code;
    crew.start_all(stage, &specs)
}

/// A killed worker keeps its definition until its row expires, which takes hours here.
fn forget_gone_workers(stage: &Stage<'_>) -> Outcomes {
    let gone = Vec::from_iter((0..).zip(&stage.history().workers).filter(|(_, it)| it.gone).map(|(nth, _)| nth));
    let forget = "UPDATE venturi.worker SET schedules = '{}' WHERE split_part(name, ':', 1)::int = ANY ($1)";
    block_on(stage.site.connect()?.execute(forget, &[&gone as &Vec<i32>]))?;
    Ok(())
}

fn await_stored(stage: &Stage<'_>, code: &ScheduleCode) -> Outcomes {
    let client = stage.site.connect()?;
    let is_stored = "SELECT coalesce(bool_and(name = $1 AND strpos(declared, '\"' || $2 || '\"') > 0), false)
                     FROM venturi.schedule WHERE retired_at IS NULL";
    until("the schedule is that of the running code", || {
        Ok(block_on(client.query_one(is_stored, &[&name(code.is_renamed), &code.expression()]))?.get(0))
    })?;
    stage.history().schedule.is_renamed = code.is_renamed;
    Ok(())
}
