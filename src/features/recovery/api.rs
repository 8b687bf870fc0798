//! Recovery: the methods of both `Queue`s.

use crate::error::Error;
use crate::queue::call::RecoveredStale;

#[cfg(feature = "blocking")]
use crate::driver::block_on;

/// Recovery.
#[cfg(feature = "async")]
impl crate::r#async::Queue {
    #[doc = include_str!("docs/recover_stale.md")]
    pub async fn recover_stale(&self) -> Result<RecoveredStale, Error> {
        self.handle.recover_stale().await
    }
}

/// Recovery.
#[cfg(feature = "blocking")]
impl crate::blocking::Queue {
    #[doc = include_str!("docs/recover_stale.md")]
    pub fn recover_stale(&self) -> Result<RecoveredStale, Error> {
        block_on(self.handle.recover_stale())
    }
}
