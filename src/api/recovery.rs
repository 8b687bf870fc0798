//! Recovery: the methods of both `Queue`s.

use std::time::Duration;

use crate::error::Error;
use crate::queue::call::RecoveredStale;

#[cfg(feature = "blocking")]
use crate::driver::block_on;

/// # Recovery
#[cfg(feature = "async")]
impl crate::r#async::Queue {
    /// Puts jobs back whose leases have expired, because their workers are presumed dead.
    ///
    /// Workers do this by themselves. This call is for administration, and for a sweeper beside workers that are
    /// all busy. Each job counts a failure, and gets the attempts and the backoff that the workers of its kind have stored.
    ///
    /// After an outage or a step of the server's clock, the leases of live workers have expired,
    /// too. So the call first gives workers 40 seconds to renew them, and begins that grace again
    /// if the server stalls meanwhile. It returns as soon as no lease is expired.
    ///
    /// # Errors
    /// [`ErrorKind::Unavailable`](crate::ErrorKind::Unavailable) when the server could not be reached,
    /// [`ErrorKind::Database`](crate::ErrorKind::Database) when it rejects. Repeating the call is harmless.
    pub async fn recover_stale(&self) -> Result<RecoveredStale, Error> {
        self.handle.recover_stale().await
    }

    /// As [`recover_stale`](Self::recover_stale), with another grace than 40 seconds.
    ///
    /// Pass [`Duration::ZERO`] if you know that the workers are gone, as in a test.
    ///
    /// # Errors
    /// As [`recover_stale`](Self::recover_stale).
    pub async fn recover_stale_after(&self, grace: Duration) -> Result<RecoveredStale, Error> {
        self.handle.recover_stale_after(grace).await
    }
}

/// # Recovery
#[cfg(feature = "blocking")]
impl crate::blocking::Queue {
    /// Puts jobs back whose leases have expired, because their workers are presumed dead.
    ///
    /// Workers do this by themselves. This call is for administration, and for a sweeper beside workers that are
    /// all busy. Each job counts a failure, and gets the attempts and the backoff that the workers of its kind have stored.
    ///
    /// After an outage or a step of the server's clock, the leases of live workers have expired,
    /// too. So the call first gives workers 40 seconds to renew them, and begins that grace again
    /// if the server stalls meanwhile. It returns as soon as no lease is expired.
    ///
    /// # Errors
    /// [`ErrorKind::Unavailable`](crate::ErrorKind::Unavailable) when the server could not be reached,
    /// [`ErrorKind::Database`](crate::ErrorKind::Database) when it rejects. Repeating the call is harmless.
    pub fn recover_stale(&self) -> Result<RecoveredStale, Error> {
        block_on(self.handle.recover_stale())
    }

    /// As [`recover_stale`](Self::recover_stale), with another grace than 40 seconds.
    ///
    /// Pass [`Duration::ZERO`] if you know that the workers are gone, as in a test.
    ///
    /// # Errors
    /// As [`recover_stale`](Self::recover_stale).
    pub fn recover_stale_after(&self, grace: Duration) -> Result<RecoveredStale, Error> {
        block_on(self.handle.recover_stale_after(grace))
    }
}
