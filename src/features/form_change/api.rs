//! A change that a form has confirmed. Only for `venturi-web`.

use std::time::Duration;

use super::queries::{BeginChange, ChangeLease, ReadChange, ResumeChange, SaveChange, StopChange, StoredChange};
use crate::r#async::Queue;
use crate::error::Error;
use crate::queue::runner::Runner;

/// One process works on a change at a time, under a lease. Its progress is any text.
#[derive(Debug)]
pub struct FormChange {
    queue: Queue,
    hold: ChangeLease,
}

impl FormChange {
    /// A page waits this long before it says that the process has died. A mistake costs little,
    /// because a process that has lost its lease begins no further part.
    pub const LEASE: Duration = Duration::from_secs(10);

    /// `holder` is a random number that tells this attempt from all others.
    #[must_use]
    pub fn new(queue: &Queue, token: &str, holder: i64) -> Self {
        Self { queue: queue.clone(), hold: ChangeLease { token: token.to_owned(), holder, lease: Self::LEASE } }
    }

    /// Stores the change, and takes its lease. Returns `false` if it was stored before.
    ///
    /// # Errors
    /// As [`Queue::cancel`].
    pub async fn begin(&self, progress: String) -> Result<bool, Error> {
        self.queue.handle.run(BeginChange { hold: self.hold.clone(), progress }).await
    }

    /// Takes the lease, and returns the progress. `None` means that somebody else has the lease.
    ///
    /// # Errors
    /// As [`Queue::cancel`].
    pub async fn resume(&self) -> Result<Option<String>, Error> {
        self.queue.handle.run(ResumeChange(self.hold.clone())).await
    }

    /// Renews the lease, and stores the progress if there is any. Returns `false` if the holder has
    /// to stop, because a user wants that or the lease is somebody else's.
    ///
    /// # Errors
    /// As [`Queue::cancel`].
    pub async fn renew(&self, progress: Option<String>) -> Result<bool, Error> {
        self.queue.handle.run(SaveChange { hold: self.hold.clone(), progress, is_last: false }).await
    }

    /// Stores the progress, and gives the lease up.
    ///
    /// # Errors
    /// As [`Queue::cancel`].
    pub async fn release(&self, progress: String) -> Result<(), Error> {
        let save = SaveChange { hold: self.hold.clone(), progress: Some(progress), is_last: true };
        self.queue.handle.run(save).await.map(|_| ())
    }

    /// Asks the holder of a change to stop after its current part.
    ///
    /// # Errors
    /// As [`Queue::cancel`].
    pub async fn stop(queue: &Queue, token: &str) -> Result<(), Error> {
        queue.handle.run(StopChange(token.to_owned())).await
    }

    /// The newest change whose token begins with this text.
    ///
    /// # Errors
    /// As [`Queue::job`].
    pub async fn newest(queue: &Queue, prefix: &str) -> Result<Option<StoredChange>, Error> {
        queue.handle.run(ReadChange(prefix.to_owned())).await
    }
}
