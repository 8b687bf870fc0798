//! Inspection: the methods of both `Queue`s.

use super::calls;
use super::failures::Failures;
use super::search::{Search, SearchPage};
use super::timeline::Timeline;
use crate::error::Error;
use crate::job::filter::Cursor;
use crate::job::id::JobId;

#[cfg(feature = "blocking")]
use crate::driver::block_on;

/// Inspection.
#[cfg(feature = "async")]
impl crate::r#async::Queue {
    #[doc = include_str!("docs/failures.md")]
    pub async fn failures(&self) -> Result<Failures, Error> {
        self.failures_up_to(calls::FAILURES).await
    }

    #[doc = include_str!("docs/failures_up_to.md")]
    pub async fn failures_up_to(&self, most: u32) -> Result<Failures, Error> {
        calls::failures(&self.handle, most).await
    }

    #[doc = include_str!("docs/search.md")]
    pub async fn search(&self, search: Search) -> Result<SearchPage, Error> {
        calls::search(&self.handle, search).await
    }

    #[doc = include_str!("docs/timeline.md")]
    pub async fn timeline(&self, id: JobId, after: Option<Cursor>) -> Result<Timeline, Error> {
        calls::timeline(&self.handle, id, after).await
    }
}

/// Inspection.
#[cfg(feature = "blocking")]
impl crate::blocking::Queue {
    #[doc = include_str!("docs/failures.md")]
    pub fn failures(&self) -> Result<Failures, Error> {
        self.failures_up_to(calls::FAILURES)
    }

    #[doc = include_str!("docs/failures_up_to.md")]
    pub fn failures_up_to(&self, most: u32) -> Result<Failures, Error> {
        block_on(calls::failures(&self.handle, most))
    }

    #[doc = include_str!("docs/search.md")]
    pub fn search(&self, search: Search) -> Result<SearchPage, Error> {
        block_on(calls::search(&self.handle, search))
    }

    #[doc = include_str!("docs/timeline.md")]
    pub fn timeline(&self, id: JobId, after: Option<Cursor>) -> Result<Timeline, Error> {
        block_on(calls::timeline(&self.handle, id, after))
    }
}
