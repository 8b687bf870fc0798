//! Throughput: the methods of both `Queue`s.

use crate::error::Error;
use crate::features::throughput::queries::{ReadDailyThroughput, ReadThroughput};
use crate::job::stats::Throughput;
use crate::queue::runner::Runner;

#[cfg(feature = "blocking")]
use crate::driver::block_on;

/// Throughput.
#[cfg(feature = "async")]
impl crate::r#async::Queue {
    #[doc = include_str!("docs/throughput.md")]
    pub async fn throughput(&self) -> Result<Vec<Throughput>, Error> {
        self.handle.run(ReadThroughput).await
    }

    #[doc = include_str!("docs/daily_throughput.md")]
    pub async fn daily_throughput(&self) -> Result<Vec<Throughput>, Error> {
        self.handle.run(ReadDailyThroughput).await
    }
}

/// Throughput.
#[cfg(feature = "blocking")]
impl crate::blocking::Queue {
    #[doc = include_str!("docs/throughput.md")]
    pub fn throughput(&self) -> Result<Vec<Throughput>, Error> {
        block_on(self.handle.run(ReadThroughput))
    }

    #[doc = include_str!("docs/daily_throughput.md")]
    pub fn daily_throughput(&self) -> Result<Vec<Throughput>, Error> {
        block_on(self.handle.run(ReadDailyThroughput))
    }
}
