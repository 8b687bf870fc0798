//! The calls that change schedules.
#![cfg_attr(not(feature = "schedules"), allow(dead_code, unused_imports, reason = "only schedules need this"))]

use std::time::SystemTime;

use crate::error::{Error, ErrorKind};
use crate::features::schedule::queries::{ChangeSchedule, NewSchedule, PauseSchedule, RunSchedule, SetSchedule};
use crate::features::schedule::{Schedule, ScheduleBuilder, ScheduleChange, refused};
use crate::job::id::JobId;
use crate::limits::MAX_PAYLOAD;
use crate::queue::raw_job::RawJob;
use crate::queue::runner::Runner;

pub(crate) async fn set(queue: &impl Runner, schedule: &Schedule) -> Result<(), Error> {
    let new = NewSchedule { revision: None, ..NewSchedule::try_from(schedule.clone())? };
    let kind = new.job.kind.clone();
    if queue.run(SetSchedule(new)).await? {
        return Ok(());
    }
    let why = format!("it exists with another kind than {kind:?}; choose another name, or remove it first");
    Err(refused(&schedule.name, &why))
}

#[cfg(feature = "schedules")]
pub(crate) async fn change(queue: &impl Runner, name: &str, change: &ScheduleChange) -> Result<(), Error> {
    let whole = change.whole(name)?;
    if queue.run(ChangeSchedule { given: change.clone(), whole: whole.clone().try_into()? }).await? {
        return Ok(());
    }
    match (&change.kind, &change.times) {
        (Some(_), Some(_)) => set(queue, &whole).await,
        (Some(kind), None) => Err(refused(name, &format!("it has another kind than {kind:?}, or does not exist"))),
        (None, _) => Err(unknown(name)),
    }
}

pub(crate) async fn pause(queue: &impl Runner, name: &str, pause: bool) -> Result<bool, Error> {
    queue.run(PauseSchedule { name: name.to_owned(), pause }).await?.ok_or_else(|| unknown(name))
}

/// Stores a job for this time, or for now.
pub(crate) async fn run_now(queue: &impl Runner, name: &str, at: Option<SystemTime>) -> Result<JobId, Error> {
    queue.run(RunSchedule { name: name.to_owned(), at }).await?.ok_or_else(|| unknown(name))
}

fn unknown(name: &str) -> Error {
    Error::new(ErrorKind::Config, format!("there is no schedule {name:?}; `schedules` lists all"))
}

#[cfg(feature = "schedules")]
impl ScheduleBuilder {
    /// As [`of`](Self::of), for a job that is given by the name of its kind and JSON text.
    pub fn of_raw(self, job: RawJob) -> Schedule {
        self.with(job.into_job(MAX_PAYLOAD))
    }
}
