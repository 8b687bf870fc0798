//! Lanes and limits: the methods of both `Queue`s.

use crate::error::Error;
use crate::features::lanes::queries::{ListLanes, ListLimits};
use crate::job::limits::{Limits, LimitsInfo};
use crate::job::stats::LaneStats;
use crate::queue::runner::Runner;

use super::calls;

#[cfg(feature = "blocking")]
use crate::driver::block_on;

/// Lanes and limits.
#[cfg(feature = "async")]
impl crate::r#async::Queue {
    #[doc = include_str!("docs/set_limits.md")]
    ///
    /// # Example
    /// ```no_run
    /// # async fn example(queue: &venturi::r#async::Queue) -> Result<(), venturi::Error> {
    /// use venturi::Limits;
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

    #[doc = include_str!("docs/reset_limits.md")]
    pub async fn reset_limits(&self, kind: &str, lane: Option<&str>) -> Result<bool, Error> {
        calls::reset(&self.handle, kind, lane).await
    }

    #[doc = include_str!("docs/limits.md")]
    pub async fn limits(&self) -> Result<Vec<LimitsInfo>, Error> {
        self.handle.run(ListLimits).await
    }

    #[doc = include_str!("docs/limits_for.md")]
    pub async fn limits_for(&self, kind: &str, lane: Option<&str>) -> Result<Vec<LimitsInfo>, Error> {
        calls::read(&self.handle, kind, lane).await
    }

    #[doc = include_str!("docs/resume_lane.md")]
    pub async fn resume_lane(&self, kind: &str, lane: &str) -> Result<bool, Error> {
        calls::resume_lane(&self.handle, kind, lane).await
    }

    #[doc = include_str!("docs/lanes.md")]
    pub async fn lanes(&self) -> Result<Vec<LaneStats>, Error> {
        self.handle.run(ListLanes).await
    }
}

/// Lanes and limits.
#[cfg(feature = "blocking")]
impl crate::blocking::Queue {
    #[doc = include_str!("docs/set_limits.md")]
    ///
    /// # Example
    /// ```no_run
    /// # fn example(queue: &venturi::blocking::Queue) -> Result<(), venturi::Error> {
    /// use venturi::Limits;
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

    #[doc = include_str!("docs/reset_limits.md")]
    pub fn reset_limits(&self, kind: &str, lane: Option<&str>) -> Result<bool, Error> {
        block_on(calls::reset(&self.handle, kind, lane))
    }

    #[doc = include_str!("docs/limits.md")]
    pub fn limits(&self) -> Result<Vec<LimitsInfo>, Error> {
        block_on(self.handle.run(ListLimits))
    }

    #[doc = include_str!("docs/limits_for.md")]
    pub fn limits_for(&self, kind: &str, lane: Option<&str>) -> Result<Vec<LimitsInfo>, Error> {
        block_on(calls::read(&self.handle, kind, lane))
    }

    #[doc = include_str!("docs/resume_lane.md")]
    pub fn resume_lane(&self, kind: &str, lane: &str) -> Result<bool, Error> {
        block_on(calls::resume_lane(&self.handle, kind, lane))
    }

    #[doc = include_str!("docs/lanes.md")]
    pub fn lanes(&self) -> Result<Vec<LaneStats>, Error> {
        block_on(self.handle.run(ListLanes))
    }
}
