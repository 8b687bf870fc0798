//! Workflows: the methods of both `Queue`s.

use serde::Serialize;

use crate::error::Error;
use crate::features::workflow::queries::SignalOutcome;
use crate::job::id::JobId;

use super::calls;

#[cfg(feature = "blocking")]
use crate::driver::block_on;

/// Workflows.
#[cfg(feature = "async")]
impl crate::r#async::Queue {
    #[doc = include_str!("docs/signal.md")]
    ///
    /// # Example
    /// ```no_run
    /// # async fn example(queue: &venturi::r#async::Queue) -> Result<(), venturi::Error> {
    /// # let id = venturi::JobId::from(1);
    /// queue.signal(id, "approved", &true).await?;
    /// # Ok(())
    /// # }
    /// ```
    pub async fn signal(&self, id: JobId, name: &str, value: &(impl Serialize + Sync)) -> Result<SignalOutcome, Error> {
        calls::signal(&self.handle, id, name, value).await
    }
}

/// Workflows.
#[cfg(feature = "blocking")]
impl crate::blocking::Queue {
    #[doc = include_str!("docs/signal.md")]
    ///
    /// # Example
    /// ```no_run
    /// # fn example(queue: &venturi::blocking::Queue) -> Result<(), venturi::Error> {
    /// # let id = venturi::JobId::from(1);
    /// queue.signal(id, "approved", &true)?;
    /// # Ok(())
    /// # }
    /// ```
    pub fn signal(&self, id: JobId, name: &str, value: &(impl Serialize + Sync)) -> Result<SignalOutcome, Error> {
        block_on(calls::signal(&self.handle, id, name, value))
    }
}
