//! Schedules: the methods of both `Queue`s.

use crate::error::Error;
use crate::features::schedule::queries::{ListSchedules, RemoveSchedule};
use crate::features::schedule::{Schedule, ScheduleChange, ScheduleInfo};
use crate::job::id::JobId;
use crate::queue::runner::Runner;

use super::calls;

#[cfg(feature = "blocking")]
use crate::driver::block_on;

/// # Schedules
#[cfg(feature = "async")]
#[cfg_attr(docsrs, doc(cfg(feature = "schedules")))]
impl crate::r#async::Queue {
    /// Stores a schedule, or changes the one with this name. Workers follow at once.
    ///
    /// New times or a new zone count from now. Occurrences of the old ones that are due still get
    /// their jobs, to which the other changes apply. If code declares the schedule, each changed
    /// part stays until the code changes that part, and the schedule stays when the code drops it.
    ///
    /// # Errors
    /// As [`cancel`](Self::cancel). [`ErrorKind::Config`](crate::ErrorKind::Config) when a schedule of this name
    /// has jobs of another kind, or when the job has a time or a once key of its own. The errors of the task that
    /// [`enqueue`](Self::enqueue) would return.
    pub async fn set_schedule(&self, schedule: &Schedule) -> Result<(), Error> {
        calls::set(&self.handle, schedule).await
    }

    /// Replaces the given parts of a schedule. The others stay, also if someone changes them at the same time.
    ///
    /// If there is no such schedule, a change with a kind and times stores a new one. New times count from now, as with
    /// [`set_schedule`](Self::set_schedule). A change with a kind and times also keeps a schedule
    /// that the code drops later.
    ///
    /// # Errors
    /// As [`cancel`](Self::cancel). [`ErrorKind::Config`](crate::ErrorKind::Config) when a part is not valid, when the schedule
    /// has another kind, when there is no such schedule, or when there is one and the change is
    /// [only for a new one](crate::ScheduleChange::only_new). The errors of [`RawJob`](crate::RawJob) for the parts of its job.
    pub async fn change_schedule(&self, name: &str, change: &ScheduleChange) -> Result<(), Error> {
        calls::change(&self.handle, name, change).await
    }

    /// Stops a schedule until it is resumed. Returns `false` if it was paused before.
    ///
    /// The pause is stored, so it outlives every process. Jobs that are stored already run.
    ///
    /// # Errors
    /// As [`cancel`](Self::cancel). [`ErrorKind::Config`](crate::ErrorKind::Config) when there is no such schedule.
    pub async fn pause_schedule(&self, name: &str) -> Result<bool, Error> {
        calls::pause(&self.handle, name, true).await
    }

    /// Lets a schedule continue from now. The times in its pause have no jobs. Returns `false` if it was not paused.
    ///
    /// # Errors
    /// As [`pause_schedule`](Self::pause_schedule).
    pub async fn resume_schedule(&self, name: &str) -> Result<bool, Error> {
        calls::pause(&self.handle, name, false).await
    }

    /// Stores a job of a schedule now, even if the schedule is paused. Its other times stay.
    ///
    /// Returns the job, or the pending one with the same dedup key.
    ///
    /// # Errors
    /// As [`pause_schedule`](Self::pause_schedule).
    pub async fn run_schedule_now(&self, name: &str) -> Result<JobId, Error> {
        calls::run_now(&self.handle, name, None).await
    }

    /// Deletes a schedule. Returns `false` if there is none with this name. Its jobs stay.
    ///
    /// A worker whose code still declares it stores it again when it starts.
    ///
    /// # Errors
    /// As [`cancel`](Self::cancel).
    pub async fn remove_schedule(&self, name: &str) -> Result<bool, Error> {
        self.handle.run(RemoveSchedule(name.to_owned())).await
    }

    /// All schedules, by name. Those that the code has dropped are not among them.
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub async fn schedules(&self) -> Result<Vec<ScheduleInfo>, Error> {
        self.handle.run(ListSchedules).await
    }
}

/// # Schedules
#[cfg(feature = "blocking")]
#[cfg_attr(docsrs, doc(cfg(feature = "schedules")))]
impl crate::blocking::Queue {
    /// Stores a schedule, or changes the one with this name. Workers follow at once.
    ///
    /// New times or a new zone count from now. Occurrences of the old ones that are due still get
    /// their jobs, to which the other changes apply. If code declares the schedule, each changed
    /// part stays until the code changes that part, and the schedule stays when the code drops it.
    ///
    /// # Errors
    /// As [`cancel`](Self::cancel). [`ErrorKind::Config`](crate::ErrorKind::Config) when a schedule of this name
    /// has jobs of another kind, or when the job has a time or a once key of its own. The errors of the task that
    /// [`enqueue`](Self::enqueue) would return.
    pub fn set_schedule(&self, schedule: &Schedule) -> Result<(), Error> {
        block_on(calls::set(&self.handle, schedule))
    }

    /// Replaces the given parts of a schedule. The others stay, also if someone changes them at the same time.
    ///
    /// If there is no such schedule, a change with a kind and times stores a new one. New times count from now, as with
    /// [`set_schedule`](Self::set_schedule). A change with a kind and times also keeps a schedule
    /// that the code drops later.
    ///
    /// # Errors
    /// As [`cancel`](Self::cancel). [`ErrorKind::Config`](crate::ErrorKind::Config) when a part is not valid, when the schedule
    /// has another kind, when there is no such schedule, or when there is one and the change is
    /// [only for a new one](crate::ScheduleChange::only_new). The errors of [`RawJob`](crate::RawJob) for the parts of its job.
    pub fn change_schedule(&self, name: &str, change: &ScheduleChange) -> Result<(), Error> {
        block_on(calls::change(&self.handle, name, change))
    }

    /// Stops a schedule until it is resumed. Returns `false` if it was paused before.
    ///
    /// The pause is stored, so it outlives every process. Jobs that are stored already run.
    ///
    /// # Errors
    /// As [`cancel`](Self::cancel). [`ErrorKind::Config`](crate::ErrorKind::Config) when there is no such schedule.
    pub fn pause_schedule(&self, name: &str) -> Result<bool, Error> {
        block_on(calls::pause(&self.handle, name, true))
    }

    /// Lets a schedule continue from now. The times in its pause have no jobs. Returns `false` if it was not paused.
    ///
    /// # Errors
    /// As [`pause_schedule`](Self::pause_schedule).
    pub fn resume_schedule(&self, name: &str) -> Result<bool, Error> {
        block_on(calls::pause(&self.handle, name, false))
    }

    /// Stores a job of a schedule now, even if the schedule is paused. Its other times stay.
    ///
    /// Returns the job, or the pending one with the same dedup key.
    ///
    /// # Errors
    /// As [`pause_schedule`](Self::pause_schedule).
    pub fn run_schedule_now(&self, name: &str) -> Result<JobId, Error> {
        block_on(calls::run_now(&self.handle, name, None))
    }

    /// Deletes a schedule. Returns `false` if there is none with this name. Its jobs stay.
    ///
    /// A worker whose code still declares it stores it again when it starts.
    ///
    /// # Errors
    /// As [`cancel`](Self::cancel).
    pub fn remove_schedule(&self, name: &str) -> Result<bool, Error> {
        block_on(self.handle.run(RemoveSchedule(name.to_owned())))
    }

    /// All schedules, by name. Those that the code has dropped are not among them.
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub fn schedules(&self) -> Result<Vec<ScheduleInfo>, Error> {
        block_on(self.handle.run(ListSchedules))
    }
}
