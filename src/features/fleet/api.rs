//! Live workers: the methods of both `Queue`s.

use crate::error::Error;
use crate::features::fleet::info::LiveWorker;
use crate::features::fleet::queries::{ListLiveWorkers, ListUnservedKinds};
use crate::queue::runner::Runner;

#[cfg(feature = "blocking")]
use crate::driver::block_on;

/// Live workers.
#[cfg(feature = "async")]
impl crate::r#async::Queue {
    #[doc = include_str!("docs/live_workers.md")]
    pub async fn live_workers(&self) -> Result<Vec<LiveWorker>, Error> {
        self.handle.run(ListLiveWorkers).await
    }

    #[doc = include_str!("docs/unserved_kinds.md")]
    pub async fn unserved_kinds(&self) -> Result<Vec<String>, Error> {
        self.handle.run(ListUnservedKinds).await
    }
}

/// Live workers.
#[cfg(feature = "blocking")]
impl crate::blocking::Queue {
    #[doc = include_str!("docs/live_workers.md")]
    pub fn live_workers(&self) -> Result<Vec<LiveWorker>, Error> {
        block_on(self.handle.run(ListLiveWorkers))
    }

    #[doc = include_str!("docs/unserved_kinds.md")]
    pub fn unserved_kinds(&self) -> Result<Vec<String>, Error> {
        block_on(self.handle.run(ListUnservedKinds))
    }
}
