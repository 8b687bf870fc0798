//! Live workers: the methods of both `Queue`s.

use crate::error::Error;
use crate::features::fleet::info::LiveWorker;
use crate::features::fleet::queries::ListLiveWorkers;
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
}

/// Live workers.
#[cfg(feature = "blocking")]
impl crate::blocking::Queue {
    #[doc = include_str!("docs/live_workers.md")]
    pub fn live_workers(&self) -> Result<Vec<LiveWorker>, Error> {
        block_on(self.handle.run(ListLiveWorkers))
    }
}
