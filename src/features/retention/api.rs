//! Retention: the methods of both `Queue`s.

use std::ops::ControlFlow;

use crate::error::Error;
use crate::features::retention::calls::Cleaned;
use crate::job::filter::Cleanup;

use super::calls;

#[cfg(feature = "blocking")]
use crate::driver::block_on;

/// Retention.
#[cfg(feature = "async")]
impl crate::r#async::Queue {
    #[doc = include_str!("docs/cleanup.md")]
    pub async fn cleanup(&self, criteria: Cleanup) -> Result<Cleaned, Error> {
        calls::cleanup(&self.handle, criteria).await
    }

    #[doc = include_str!("docs/cleanup_with.md")]
    pub async fn cleanup_with(
        &self,
        criteria: Cleanup,
        progress: impl FnMut(Cleaned) -> ControlFlow<()> + Send + 'static,
    ) -> Result<Cleaned, Error> {
        calls::cleanup_with(&self.handle, criteria, progress).await
    }

    #[doc = include_str!("docs/cleanup_count.md")]
    pub async fn cleanup_count(&self, criteria: Cleanup) -> Result<Cleaned, Error> {
        calls::cleanup_count(&self.handle, criteria).await
    }
}

/// Retention.
#[cfg(feature = "blocking")]
impl crate::blocking::Queue {
    #[doc = include_str!("docs/cleanup.md")]
    pub fn cleanup(&self, criteria: Cleanup) -> Result<Cleaned, Error> {
        block_on(calls::cleanup(&self.handle, criteria))
    }

    #[doc = include_str!("docs/cleanup_with.md")]
    pub fn cleanup_with(
        &self,
        criteria: Cleanup,
        progress: impl FnMut(Cleaned) -> ControlFlow<()> + Send + 'static,
    ) -> Result<Cleaned, Error> {
        block_on(calls::cleanup_with(&self.handle, criteria, progress))
    }

    #[doc = include_str!("docs/cleanup_count.md")]
    pub fn cleanup_count(&self, criteria: Cleanup) -> Result<Cleaned, Error> {
        block_on(calls::cleanup_count(&self.handle, criteria))
    }
}
