//! `tx.enqueue(task)`.

use diesel::PgConnection;
use venturi::blocking::enqueue_with;
use venturi::enqueue::Enqueued;
use venturi::{Error, Submit, Task};

use crate::Diesel;

/// Adds `tx.enqueue(task)` to the transactions and connections of diesel.
pub trait Enqueue {
    /// Stores a job in this transaction. The job appears, and wakes a worker, when you commit.
    ///
    /// This is [`enqueue_with`], which needs no `Queue`. It uses the first schema of venturi on the connection's
    /// `search_path`, or else `venturi`.
    ///
    /// # Errors
    /// As [`enqueue_with`].
    fn enqueue<'a, T: Task>(&mut self, task: impl Into<Submit<'a, T>>) -> Result<Enqueued, Error>;
}

impl Enqueue for PgConnection {
    fn enqueue<'a, T: Task>(&mut self, task: impl Into<Submit<'a, T>>) -> Result<Enqueued, Error> {
        enqueue_with(&mut Diesel(self), task)
    }
}
