//! The updates of a job, as an iterator.

use std::future::poll_fn;
use std::time::Duration;

use serde::de::DeserializeOwned;

use crate::driver::block_on;
use crate::error::Error;
use crate::features::output::calls::Follower;
use crate::job::output::{OutputCursor, Update};

/// The progress, the output and the end of a job, as an iterator. [`Queue::follow`](super::Queue::follow) returns it.
///
/// It ends after [`Update::Ended`] or an error. It waits through retries and lost connections, and reads only as fast as you do.
#[derive(Debug)]
#[must_use = "it reads nothing until you ask for the next update"]
pub struct Follow<R>(pub(crate) Follower<R>);

impl<R: DeserializeOwned> Follow<R> {
    /// Begins behind the item with this cursor, such as after a browser has reconnected. The current progress comes again.
    pub fn after(self, cursor: OutputCursor) -> Self {
        Self(self.0.after(cursor))
    }

    /// Ends with [`Ended::Late`](crate::Ended::Late) after this time, counted from now. What is stored already still comes
    /// before that, so zero reads the output so far. That last read waits up to 5 seconds for the server.
    pub fn timeout(self, timeout: Duration) -> Self {
        Self(self.0.timeout(timeout))
    }
}

impl<R: DeserializeOwned> Iterator for Follow<R> {
    type Item = Result<Update<R>, Error>;

    fn next(&mut self) -> Option<Self::Item> {
        block_on(poll_fn(|cx| self.0.poll_next(cx)))
    }
}
