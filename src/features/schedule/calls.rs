//! The calls that change schedules.
#![cfg_attr(not(feature = "schedules"), allow(dead_code, unused_imports, reason = "only schedules need this"))]

use std::time::SystemTime;

use crate::error::{Error, ErrorKind};
use crate::features::schedule::change::Times;
use crate::features::schedule::queries::{
    ChangeSchedule, ListSchedules, NewSchedule, PauseSchedule, RunSchedule, SetSchedule,
};
use crate::features::schedule::{Schedule, ScheduleBuilder, ScheduleChange, refused};
use crate::job::id::JobId;
use crate::limits::MAX_PAYLOAD;
use crate::queue::queries::missing_key::{FindMissingKey, GivenKeys};
use crate::queue::raw_job::RawJob;
use crate::queue::runner::Runner;
use crate::text::quoted;

pub(crate) async fn set(queue: &impl Runner, schedule: &Schedule) -> Result<(), Error> {
    let new = NewSchedule::try_from(schedule.clone())?;
    let kind = new.job.kind.clone();
    if new.job.dedup_key.is_none() && needs_key(queue, &kind).await? {
        return Err(missing_key(&schedule.name, &kind));
    }
    if queue.run(SetSchedule(new)).await? { Ok(()) } else { Err(other_kind(&schedule.name, &kind)) }
}

#[cfg(feature = "schedules")]
pub(crate) async fn change(queue: &impl Runner, name: &str, change: &ScheduleChange) -> Result<(), Error> {
    let whole = change.whole(name)?.try_into()?;
    if change.is_new && (change.kind.is_none() || change.times.is_none()) {
        return Err(refused(name, "a new schedule needs a kind and times"));
    }
    if let (Some(kind), Some(_), None | Some(None)) = (&change.kind, &change.times, &change.dedup_key)
        && needs_key(queue, kind).await?
    {
        let stored = queue.run(ListSchedules).await?;
        let has_key = stored.iter().any(|it| it.name == name && it.dedup_key.is_some());
        if !has_key || change.dedup_key.is_some() {
            return Err(missing_key(name, kind));
        }
    }
    match (queue.run(ChangeSchedule { given: change.clone(), whole }).await?, &change.kind, &change.times) {
        (true, ..) => Ok(()),
        _ if change.is_new => Err(refused(name, "it exists already; choose another name")),
        (false, Some(kind), Some(_)) => Err(other_kind(name, kind)),
        (false, Some(kind), None) => {
            Err(refused(name, &format!("it has another kind than {kind:?}, or does not exist")))
        }
        (false, None, _) => Err(unknown(name)),
    }
}

pub(crate) async fn pause(queue: &impl Runner, name: &str, pause: bool) -> Result<bool, Error> {
    queue.run(PauseSchedule { name: name.to_owned(), pause }).await?.ok_or_else(|| unknown(name))
}

/// Stores a job for this time, or for now.
pub(crate) async fn run_now(queue: &impl Runner, name: &str, at: Option<SystemTime>) -> Result<JobId, Error> {
    queue.run(RunSchedule { name: name.to_owned(), at }).await?.ok_or_else(|| unknown(name))
}

async fn needs_key(queue: &impl Runner, kind: &str) -> Result<bool, Error> {
    // The jobs of schedules never get a unique key, so they don't lack it.
    let given = GivenKeys { kind: kind.to_owned(), has_dedup_key: false, has_once_key: true };
    Ok(queue.run(FindMissingKey(vec![given])).await?.is_some())
}

fn missing_key(name: &str, kind: &str) -> Error {
    refused(name, &format!("each task of the kind {kind} has a dedup key, but its job has none; pass its key"))
}

fn other_kind(name: &str, kind: &str) -> Error {
    refused(name, &format!("it exists with another kind than {kind:?}; choose another name, or remove it first"))
}

fn unknown(name: &str) -> Error {
    Error::new(ErrorKind::Config, format!("there is no schedule {}; `schedules` lists all", quoted(name)))
}

#[cfg(feature = "schedules")]
impl ScheduleBuilder {
    /// As [`of`](Self::of), for a job that is given by the name of its kind and JSON text.
    pub fn of_raw(self, job: RawJob) -> Schedule {
        self.with(job.into_job(MAX_PAYLOAD))
    }
}

#[cfg(feature = "schedules")]
impl ScheduleChange {
    /// Checks the given parts, as those of a whole schedule. The other parts get defaults or placeholders.
    fn whole(&self, name: &str) -> Result<Schedule, Error> {
        let rule = match &self.times {
            Some(Times::Cron(expression)) => Schedule::cron(name, expression),
            Some(Times::Every(interval)) => Schedule::every(name, *interval),
            None => Schedule::cron(name, "@daily"),
        };
        let rule = self.zone.iter().try_fold(rule?, |rule, zone| rule.zone(zone))?;
        let job =
            RawJob::new(self.kind.as_deref().unwrap_or("scheduled job"), self.payload.as_deref().unwrap_or("null"))?;
        let job = job.priority(self.priority.unwrap_or_default());
        let job = self.start_within.flatten().into_iter().fold(job, RawJob::start_within);
        let job = self.lane.iter().flatten().try_fold(job, |job, lane| job.lane(lane))?;
        let job = self.dedup_key.iter().flatten().try_fold(job, |job, key| job.dedup_key(key.as_str()))?;
        Ok(rule.missed(self.missed.unwrap_or_default()).overlap(self.overlap.unwrap_or_default()).of_raw(job))
    }
}
