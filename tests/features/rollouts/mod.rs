//! Several versions or programs work in one schema, and no operator helps them.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "a test has threads, and waits")]

mod empty_payloads;
mod retention;
mod unreadable;

use std::thread::{self, JoinHandle};
use std::time::Duration;

use venturi::CancellationToken;

const HOUR: Duration = Duration::from_secs(3_600);
const DAY: Duration = Duration::from_secs(86_400);

/// A worker on its own thread. Dropping it stops the worker.
struct Running(CancellationToken, Option<JoinHandle<()>>);

impl Running {
    fn start(work: impl FnOnce(CancellationToken) + Send + 'static) -> Self {
        let stop = CancellationToken::new();
        Self(stop.clone(), Some(thread::spawn(move || work(stop))))
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.0.cancel();
        drop(self.1.take().map(JoinHandle::join));
    }
}
