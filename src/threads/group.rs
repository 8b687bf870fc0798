//! A group of threads that can be waited for with a deadline.

use std::convert::Infallible;
use std::io;
use std::time::Instant;

use crossbeam_channel::RecvTimeoutError;
use log::Level;

use crate::panic_boundary::{guarded, log_safely};

use super::primitives::thread::{self, JoinHandle};
use super::primitives::{Receiver, Sender, bounded};

/// Dropping the group doesn't end its threads.
pub(crate) struct Threads {
    handles: Vec<JoinHandle<()>>,
    /// Each thread holds a clone until it ends. So the channel is disconnected when all have ended.
    alive: Sender<Infallible>,
    ended: Receiver<Infallible>,
}

impl Threads {
    pub(crate) fn new() -> Self {
        let (alive, ended) = bounded(0);
        Self { handles: Vec::new(), alive, ended }
    }

    /// Starts a thread. It also drops the values that `body` owns.
    pub(crate) fn spawn(&mut self, name: String, body: impl FnOnce() + Send + 'static) -> io::Result<()> {
        let alive = self.alive.clone();
        let handle = thread::Builder::new().name(name).spawn(move || {
            let alive = alive;
            contained(body);
            drop(alive);
        })?;
        self.handles.push(handle);
        Ok(())
    }

    /// Waits until all threads have ended, at most until `deadline`.
    pub(crate) fn end_by(self, deadline: Instant) {
        let Self { handles, alive, ended } = self;
        drop(alive);
        let all_ended = matches!(ended.recv_deadline(deadline), Err(RecvTimeoutError::Disconnected));
        for handle in handles {
            if all_ended || handle.is_finished() {
                // Panics are caught in the thread, so the result says nothing.
                let _ = handle.join();
            }
        }
    }
}

fn contained(body: impl FnOnce()) {
    if let Err(panic) = guarded(body) {
        let name = thread::current().name().unwrap_or("without a name").to_owned();
        log_safely(
            Level::Error,
            format_args!("the thread {name} {panic}; this is a defect in venturi, please report it"),
        );
    }
}
