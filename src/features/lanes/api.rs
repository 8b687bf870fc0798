//! Lanes and limits: the methods of both `Queue`s.

use crate::error::Error;
use crate::features::lanes::queries::{ListLanes, ListLimits};
use crate::job::limits::{Limits, LimitsInfo};
use crate::job::stats::LaneStats;
use crate::queue::runner::Runner;

use super::calls;

#[cfg(feature = "blocking")]
use crate::driver::block_on;

/// # Lanes and limits
#[cfg(feature = "async")]
impl crate::r#async::Queue {
    /// Limits how many jobs of a kind may run or start, or of one of its lanes. Workers follow at once.
    ///
    /// It overrides only the limits that it names, until [`reset_limits`](Self::reset_limits). The
    /// others stay as [`Task::limits`](crate::Task::limits) declares them, or as an earlier call
    /// has set them. A lane has the rest from its kind. Runs that have begun continue.
    ///
    /// # Errors
    /// As [`cancel`](Self::cancel). [`ErrorKind::Config`](crate::ErrorKind::Config) when the kind, the lane or the
    /// limits make no sense.
    ///
    /// # Example
    /// ```no_run
    /// # async fn example(queue: &venturi::r#async::Queue) -> Result<(), venturi::Error> {
    /// use venturi::lanes::Limits;
    ///
    /// queue.set_limits("sync_account", None, Limits::none().per_lane(3).in_all(40)).await?;
    /// // This customer pays for more:
    /// queue.set_limits("sync_account", Some("customer-42"), Limits::none().per_lane(10)).await?;
    /// # Ok(())
    /// # }
    /// ```
    pub async fn set_limits(&self, kind: &str, lane: Option<&str>, limits: Limits) -> Result<(), Error> {
        calls::set(&self.handle, kind, lane, limits).await
    }

    /// As [`set_limits`](Self::set_limits), but it also removes the earlier overrides of this kind
    /// or lane. The limits in the code still apply where `limits` names none.
    ///
    /// # Errors
    /// As [`set_limits`](Self::set_limits).
    pub async fn replace_limits(&self, kind: &str, lane: Option<&str>, limits: Limits) -> Result<(), Error> {
        calls::replace(&self.handle, kind, lane, limits).await
    }

    /// Removes limits that were set. Those in the code count again. Returns `false` if none were set.
    ///
    /// # Errors
    /// As [`set_limits`](Self::set_limits).
    pub async fn reset_limits(&self, kind: &str, lane: Option<&str>) -> Result<bool, Error> {
        calls::reset(&self.handle, kind, lane).await
    }

    /// All limits that count, by kind and lane.
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub async fn limits(&self) -> Result<Vec<LimitsInfo>, Error> {
        self.handle.run(ListLimits).await
    }

    /// The entries of [`limits`](Self::limits) for a kind and for one of its lanes: at most two, that of the kind first.
    ///
    /// It reads no other lane, so it is fast with any number of limits.
    ///
    /// # Errors
    /// As [`reset_limits`](Self::reset_limits).
    pub async fn limits_for(&self, kind: &str, lane: Option<&str>) -> Result<Vec<LimitsInfo>, Error> {
        calls::read(&self.handle, kind, lane).await
    }

    /// Lets a lane continue that a dead job has stopped. The dead job stays dead. Returns `false` if none had stopped it.
    ///
    /// To run the dead job again instead, [`requeue`](Self::requeue) it.
    ///
    /// # Errors
    /// As [`set_limits`](Self::set_limits).
    pub async fn resume_lane(&self, kind: &str, lane: &str) -> Result<bool, Error> {
        calls::resume_lane(&self.handle, kind, lane).await
    }

    /// At most 100 lanes: first those that a dead job has stopped, and then those with the most
    /// ready or retrying jobs.
    ///
    /// With more than about 50,000 jobs, the numbers of ready jobs are estimates from a sample. Retrying jobs are counted
    /// among the newest ones, as for [`failures`](Self::failures).
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub async fn lanes(&self) -> Result<Vec<LaneStats>, Error> {
        self.handle.run(ListLanes).await
    }
}

/// # Lanes and limits
#[cfg(feature = "blocking")]
impl crate::blocking::Queue {
    /// Limits how many jobs of a kind may run or start, or of one of its lanes. Workers follow at once.
    ///
    /// It overrides only the limits that it names, until [`reset_limits`](Self::reset_limits). The
    /// others stay as [`Task::limits`](crate::Task::limits) declares them, or as an earlier call
    /// has set them. A lane has the rest from its kind. Runs that have begun continue.
    ///
    /// # Errors
    /// As [`cancel`](Self::cancel). [`ErrorKind::Config`](crate::ErrorKind::Config) when the kind, the lane or the
    /// limits make no sense.
    ///
    /// # Example
    /// ```no_run
    /// # fn example(queue: &venturi::blocking::Queue) -> Result<(), venturi::Error> {
    /// use venturi::lanes::Limits;
    ///
    /// queue.set_limits("sync_account", None, Limits::none().per_lane(3).in_all(40))?;
    /// // This customer pays for more:
    /// queue.set_limits("sync_account", Some("customer-42"), Limits::none().per_lane(10))?;
    /// # Ok(())
    /// # }
    /// ```
    pub fn set_limits(&self, kind: &str, lane: Option<&str>, limits: Limits) -> Result<(), Error> {
        block_on(calls::set(&self.handle, kind, lane, limits))
    }

    /// As [`set_limits`](Self::set_limits), but it also removes the earlier overrides of this kind
    /// or lane. The limits in the code still apply where `limits` names none.
    ///
    /// # Errors
    /// As [`set_limits`](Self::set_limits).
    pub fn replace_limits(&self, kind: &str, lane: Option<&str>, limits: Limits) -> Result<(), Error> {
        block_on(calls::replace(&self.handle, kind, lane, limits))
    }

    /// Removes limits that were set. Those in the code count again. Returns `false` if none were set.
    ///
    /// # Errors
    /// As [`set_limits`](Self::set_limits).
    pub fn reset_limits(&self, kind: &str, lane: Option<&str>) -> Result<bool, Error> {
        block_on(calls::reset(&self.handle, kind, lane))
    }

    /// All limits that count, by kind and lane.
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub fn limits(&self) -> Result<Vec<LimitsInfo>, Error> {
        block_on(self.handle.run(ListLimits))
    }

    /// The entries of [`limits`](Self::limits) for a kind and for one of its lanes: at most two, that of the kind first.
    ///
    /// It reads no other lane, so it is fast with any number of limits.
    ///
    /// # Errors
    /// As [`reset_limits`](Self::reset_limits).
    pub fn limits_for(&self, kind: &str, lane: Option<&str>) -> Result<Vec<LimitsInfo>, Error> {
        block_on(calls::read(&self.handle, kind, lane))
    }

    /// Lets a lane continue that a dead job has stopped. The dead job stays dead. Returns `false` if none had stopped it.
    ///
    /// To run the dead job again instead, [`requeue`](Self::requeue) it.
    ///
    /// # Errors
    /// As [`set_limits`](Self::set_limits).
    pub fn resume_lane(&self, kind: &str, lane: &str) -> Result<bool, Error> {
        block_on(calls::resume_lane(&self.handle, kind, lane))
    }

    /// At most 100 lanes: first those that a dead job has stopped, and then those with the most
    /// ready or retrying jobs.
    ///
    /// With more than about 50,000 jobs, the numbers of ready jobs are estimates from a sample. Retrying jobs are counted
    /// among the newest ones, as for [`failures`](Self::failures).
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub fn lanes(&self) -> Result<Vec<LaneStats>, Error> {
        block_on(self.handle.run(ListLanes))
    }
}
