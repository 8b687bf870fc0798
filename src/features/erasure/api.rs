//! Erasure: the methods of both `Queue`s.

use std::ops::ControlFlow;

use super::calls;
use super::erased::Erased;
use super::options::Erasure;
use crate::error::Error;
use crate::job::lane::Lane;

#[cfg(feature = "blocking")]
use crate::driver::block_on;

/// # Erasure
#[cfg(feature = "async")]
impl crate::r#async::Queue {
    /// Erases a customer: it cancels the jobs of this lane in all kinds, waits for the running ones, and deletes all of them.
    ///
    /// Their children, follow-ups, payloads, journals, output and once keys go, too. So do the lane's schedules, limits and cooldowns.
    /// The jobs that it cancels get no follow-up. **Check [`is_complete`](Erased::is_complete)**, because some jobs may have to stay for now.
    /// A mistyped name shows in [`found_nothing`](Erased::found_nothing).
    ///
    /// A completed parent loses its copy of how the erased children have ended.
    ///
    /// The lane cools down during the call, so that none of its jobs starts. After an error or an interruption, that ends within a minute.
    ///
    /// It reads all jobs in short statements, because no index has the lanes of the history. The queue's `timeout` bounds each statement,
    /// not the call. After an error or an interruption, call it again. `docs/operate/erasing.md` says what it can't find.
    ///
    /// # Errors
    /// As [`cancel_all`](Self::cancel_all). [`ErrorKind::Config`](crate::ErrorKind::Config) when the name is empty, or no lane can have it.
    /// The same when a handler calls it whose own job would be erased.
    ///
    /// # Example
    /// ```no_run
    /// # async fn example(queue: &venturi::r#async::Queue) -> Result<(), venturi::Error> {
    /// let erased = queue.erase_lane("customer-42").await?;
    /// for leftover in &erased.left {
    ///     eprintln!("{leftover}");
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub async fn erase_lane(&self, lane: impl Into<Lane>) -> Result<Erased, Error> {
        self.erase_lane_with(Erasure::of(lane), |_| ControlFlow::Continue(())).await
    }

    /// As [`erase_lane`](Self::erase_lane), with options such as a dry run. It calls `progress` after each statement or short wait.
    ///
    /// [`ControlFlow::Break`](std::ops::ControlFlow::Break) ends the call early. Give its result to [`Erasure::after`] to go on.
    ///
    /// # Errors
    /// As [`erase_lane`](Self::erase_lane).
    pub async fn erase_lane_with(
        &self,
        erasure: Erasure,
        progress: impl FnMut(&Erased) -> ControlFlow<()> + Send,
    ) -> Result<Erased, Error> {
        calls::erase(&self.handle, erasure, progress).await
    }
}

/// # Erasure
#[cfg(feature = "blocking")]
impl crate::blocking::Queue {
    /// Erases a customer: it cancels the jobs of this lane in all kinds, waits for the running ones, and deletes all of them.
    ///
    /// Their children, follow-ups, payloads, journals, output and once keys go, too. So do the lane's schedules, limits and cooldowns.
    /// The jobs that it cancels get no follow-up. **Check [`is_complete`](Erased::is_complete)**, because some jobs may have to stay for now.
    /// A mistyped name shows in [`found_nothing`](Erased::found_nothing).
    ///
    /// A completed parent loses its copy of how the erased children have ended.
    ///
    /// The lane cools down during the call, so that none of its jobs starts. After an error or an interruption, that ends within a minute.
    ///
    /// It reads all jobs in short statements, because no index has the lanes of the history. The queue's `timeout` bounds each statement,
    /// not the call. After an error or an interruption, call it again. `docs/operate/erasing.md` says what it can't find.
    ///
    /// # Errors
    /// As [`cancel_all`](Self::cancel_all). [`ErrorKind::Config`](crate::ErrorKind::Config) when the name is empty, or no lane can have it.
    /// The same when a handler calls it whose own job would be erased.
    ///
    /// # Example
    /// ```no_run
    /// # fn example(queue: &venturi::blocking::Queue) -> Result<(), venturi::Error> {
    /// let erased = queue.erase_lane("customer-42")?;
    /// for leftover in &erased.left {
    ///     eprintln!("{leftover}");
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub fn erase_lane(&self, lane: impl Into<Lane>) -> Result<Erased, Error> {
        self.erase_lane_with(Erasure::of(lane), |_| ControlFlow::Continue(()))
    }

    /// As [`erase_lane`](Self::erase_lane), with options such as a dry run. It calls `progress` after each statement or short wait.
    ///
    /// [`ControlFlow::Break`](std::ops::ControlFlow::Break) ends the call early. Give its result to [`Erasure::after`] to go on.
    ///
    /// # Errors
    /// As [`erase_lane`](Self::erase_lane).
    pub fn erase_lane_with(
        &self,
        erasure: Erasure,
        progress: impl FnMut(&Erased) -> ControlFlow<()>,
    ) -> Result<Erased, Error> {
        block_on(calls::erase(&self.handle, erasure, progress))
    }
}
