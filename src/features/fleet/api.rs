//! Live workers: the methods of both `Queue`s.

use crate::error::Error;
use crate::features::fleet::calls;
use crate::features::fleet::info::{EndedLeases, LiveWorker};
use crate::features::fleet::queries::{ListLiveWorkers, ListUnservedKinds};
use crate::queue::runner::Runner;

#[cfg(feature = "blocking")]
use crate::driver::block_on;

/// # Live workers
#[cfg(feature = "async")]
impl crate::r#async::Queue {
    /// The workers that run, busy or idle, by name. Each has its version, slots, kinds and the limits in its code.
    ///
    /// A worker sends a heartbeat every 30 to 60 seconds, or about every `poll_max` if that is longer. It leaves the list when it stops. A killed
    /// worker stays for about three minutes, or for three times a long `poll_max`. The list has no effect on recovery:
    /// [`workers`](Self::workers) shows the claims and their leases.
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub async fn live_workers(&self) -> Result<Vec<LiveWorker>, Error> {
        self.handle.run(ListLiveWorkers).await
    }

    /// The kinds that have pending or claimed jobs, and that no [live worker](Self::live_workers) runs. They come by name.
    ///
    /// A killed worker counts until that list shows it as expired.
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub async fn unserved_kinds(&self) -> Result<Vec<String>, Error> {
        self.handle.run(ListUnservedKinds).await
    }

    /// Ends the leases of a worker that is no longer [live](Self::live_workers), so that its jobs don't wait for them.
    ///
    /// A running worker then recovers each job as usual: the lost run counts as a failure, and the job runs again after its backoff.
    /// If the worker has no claims, or there is none of this name, the result counts no job.
    ///
    /// Make sure that the process is gone. One that is only frozen or cut off can store no result any more, but its handlers may go on
    /// beside the next runs.
    ///
    /// # Errors
    /// [`ErrorKind::Conflict`](crate::ErrorKind::Conflict) when the worker is live. Otherwise as [`cancel`](Self::cancel).
    ///
    /// # Example
    /// ```no_run
    /// # async fn example(queue: &venturi::r#async::Queue) -> Result<(), venturi::Error> {
    /// for claims in queue.workers().await?.iter().filter(|claims| !claims.is_live) {
    ///     queue.end_leases(&claims.worker).await?;
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub async fn end_leases(&self, worker: &str) -> Result<EndedLeases, Error> {
        calls::end_leases(&self.handle, worker).await
    }
}

/// # Live workers
#[cfg(feature = "blocking")]
impl crate::blocking::Queue {
    /// The workers that run, busy or idle, by name. Each has its version, slots, kinds and the limits in its code.
    ///
    /// A worker sends a heartbeat every 30 to 60 seconds, or about every `poll_max` if that is longer. It leaves the list when it stops. A killed
    /// worker stays for about three minutes, or for three times a long `poll_max`. The list has no effect on recovery:
    /// [`workers`](Self::workers) shows the claims and their leases.
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub fn live_workers(&self) -> Result<Vec<LiveWorker>, Error> {
        block_on(self.handle.run(ListLiveWorkers))
    }

    /// The kinds that have pending or claimed jobs, and that no [live worker](Self::live_workers) runs. They come by name.
    ///
    /// A killed worker counts until that list shows it as expired.
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub fn unserved_kinds(&self) -> Result<Vec<String>, Error> {
        block_on(self.handle.run(ListUnservedKinds))
    }

    /// Ends the leases of a worker that is no longer [live](Self::live_workers), so that its jobs don't wait for them.
    ///
    /// A running worker then recovers each job as usual: the lost run counts as a failure, and the job runs again after its backoff.
    /// If the worker has no claims, or there is none of this name, the result counts no job.
    ///
    /// Make sure that the process is gone. One that is only frozen or cut off can store no result any more, but its handlers may go on
    /// beside the next runs.
    ///
    /// # Errors
    /// [`ErrorKind::Conflict`](crate::ErrorKind::Conflict) when the worker is live. Otherwise as [`cancel`](Self::cancel).
    ///
    /// # Example
    /// ```no_run
    /// # fn example(queue: &venturi::blocking::Queue) -> Result<(), venturi::Error> {
    /// for claims in queue.workers()?.iter().filter(|claims| !claims.is_live) {
    ///     queue.end_leases(&claims.worker)?;
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub fn end_leases(&self, worker: &str) -> Result<EndedLeases, Error> {
        block_on(calls::end_leases(&self.handle, worker))
    }
}
