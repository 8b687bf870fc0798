//! Schedules: the methods of both `Queue`s.

use crate::error::Error;
use crate::features::schedule::queries::{ListSchedules, RemoveSchedule};
use crate::features::schedule::{Schedule, ScheduleChange, ScheduleInfo};
use crate::job::id::JobId;
use crate::queue::runner::Runner;

use super::calls;

#[cfg(feature = "blocking")]
use crate::driver::block_on;

/// Schedules.
#[cfg(feature = "async")]
#[cfg_attr(docsrs, doc(cfg(feature = "schedules")))]
impl crate::r#async::Queue {
    #[doc = include_str!("docs/set_schedule.md")]
    pub async fn set_schedule(&self, schedule: &Schedule) -> Result<(), Error> {
        calls::set(&self.handle, schedule).await
    }

    #[doc = include_str!("docs/change_schedule.md")]
    pub async fn change_schedule(&self, name: &str, change: &ScheduleChange) -> Result<(), Error> {
        calls::change(&self.handle, name, change).await
    }

    #[doc = include_str!("docs/pause_schedule.md")]
    pub async fn pause_schedule(&self, name: &str) -> Result<bool, Error> {
        calls::pause(&self.handle, name, true).await
    }

    #[doc = include_str!("docs/resume_schedule.md")]
    pub async fn resume_schedule(&self, name: &str) -> Result<bool, Error> {
        calls::pause(&self.handle, name, false).await
    }

    #[doc = include_str!("docs/run_schedule_now.md")]
    pub async fn run_schedule_now(&self, name: &str) -> Result<JobId, Error> {
        calls::run_now(&self.handle, name, None).await
    }

    #[doc = include_str!("docs/remove_schedule.md")]
    pub async fn remove_schedule(&self, name: &str) -> Result<bool, Error> {
        self.handle.run(RemoveSchedule(name.to_owned())).await
    }

    #[doc = include_str!("docs/schedules.md")]
    pub async fn schedules(&self) -> Result<Vec<ScheduleInfo>, Error> {
        self.handle.run(ListSchedules).await
    }
}

/// Schedules.
#[cfg(feature = "blocking")]
#[cfg_attr(docsrs, doc(cfg(feature = "schedules")))]
impl crate::blocking::Queue {
    #[doc = include_str!("docs/set_schedule.md")]
    pub fn set_schedule(&self, schedule: &Schedule) -> Result<(), Error> {
        block_on(calls::set(&self.handle, schedule))
    }

    #[doc = include_str!("docs/change_schedule.md")]
    pub fn change_schedule(&self, name: &str, change: &ScheduleChange) -> Result<(), Error> {
        block_on(calls::change(&self.handle, name, change))
    }

    #[doc = include_str!("docs/pause_schedule.md")]
    pub fn pause_schedule(&self, name: &str) -> Result<bool, Error> {
        block_on(calls::pause(&self.handle, name, true))
    }

    #[doc = include_str!("docs/resume_schedule.md")]
    pub fn resume_schedule(&self, name: &str) -> Result<bool, Error> {
        block_on(calls::pause(&self.handle, name, false))
    }

    #[doc = include_str!("docs/run_schedule_now.md")]
    pub fn run_schedule_now(&self, name: &str) -> Result<JobId, Error> {
        block_on(calls::run_now(&self.handle, name, None))
    }

    #[doc = include_str!("docs/remove_schedule.md")]
    pub fn remove_schedule(&self, name: &str) -> Result<bool, Error> {
        block_on(self.handle.run(RemoveSchedule(name.to_owned())))
    }

    #[doc = include_str!("docs/schedules.md")]
    pub fn schedules(&self) -> Result<Vec<ScheduleInfo>, Error> {
        block_on(self.handle.run(ListSchedules))
    }
}
