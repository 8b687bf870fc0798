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
    /// How many runs ended in each minute of the last hour, by kind and minute.
    ///
    /// Workers report them every 10 seconds. The runs of a worker that is killed meanwhile are missing.
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub async fn throughput(&self) -> Result<Vec<Throughput>, Error> {
        self.handle.run(ReadThroughput).await
    }

    /// As [`throughput`](Self::throughput), for each half hour of the last day. `minute` is the beginning of that half hour.
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub async fn daily_throughput(&self) -> Result<Vec<Throughput>, Error> {
        self.handle.run(ReadDailyThroughput).await
    }
}

/// Throughput.
#[cfg(feature = "blocking")]
impl crate::blocking::Queue {
    /// How many runs ended in each minute of the last hour, by kind and minute.
    ///
    /// Workers report them every 10 seconds. The runs of a worker that is killed meanwhile are missing.
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub fn throughput(&self) -> Result<Vec<Throughput>, Error> {
        block_on(self.handle.run(ReadThroughput))
    }

    /// As [`throughput`](Self::throughput), for each half hour of the last day. `minute` is the beginning of that half hour.
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub fn daily_throughput(&self) -> Result<Vec<Throughput>, Error> {
        block_on(self.handle.run(ReadDailyThroughput))
    }
}
