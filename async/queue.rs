//! Enqueues and manages jobs. All tasks of a program can share one connection.
//!
//! Each folder of `src/features/` adds methods in its `api.rs`.

use crate::connection::database::Database;
use crate::driver::queue::QueueHandle;
use crate::error::Error;
use crate::events::observer::Observers;
use crate::queue::settings::{QueueSettings, queue_knobs};
use crate::queue::trace_hook::TraceHook;

/// Enqueues and manages jobs. A clone is another handle to the same connection.
///
/// Calls that arrive while a statement is in flight share the next statement and its commit. A lost connection is
/// opened again when the next call needs it. When the last handle is dropped, waiting calls still get their results,
/// and then the connection is closed.
///
/// ```no_run
/// # async fn example(remind: impl venturi::Task) -> Result<(), venturi::Error> {
/// use std::time::Duration;
/// use venturi::r#async::Queue;
///
/// let database = venturi::Database::from_env()?;
/// let queue = Queue::builder(&database).timeout(Duration::from_secs(2)).connect().await?;
/// queue.enqueue(&remind).await?;
/// # Ok(())
/// # }
/// ```
///
/// # Cancellation
/// If you drop the future of a method before it is first polled, nothing has happened. If you drop it later, a call
/// that only reads leaves nothing behind. A call that writes may do all of its work, a part of it, or nothing:
///
/// * [`enqueue_many`](Self::enqueue_many) has stored the batches before the current one, and stores none after it.
/// * [`enqueue_with`](Self::enqueue_with) and [`enqueue_many_with`](Self::enqueue_many_with) may leave jobs or an open
///   savepoint in your transaction. Roll it back.
#[derive(Clone, Debug)]
pub struct Queue {
    pub(crate) handle: QueueHandle,
}

/// # Connecting
impl Queue {
    /// Connects, and checks that the tables are there.
    ///
    /// If there is only a standby, the queue can read from it. Calls that write fail with
    /// [`ErrorKind::ReadOnly`](crate::ErrorKind::ReadOnly).
    ///
    /// # Errors
    /// [`ErrorKind::Unavailable`](crate::ErrorKind::Unavailable) when no server could be reached.
    /// [`ErrorKind::Authentication`](crate::ErrorKind::Authentication),
    /// [`ErrorKind::Permission`](crate::ErrorKind::Permission) or [`ErrorKind::Config`](crate::ErrorKind::Config)
    /// when the server rejects the connection. [`ErrorKind::SchemaMissing`](crate::ErrorKind::SchemaMissing) or
    /// [`ErrorKind::SchemaTooOld`](crate::ErrorKind::SchemaTooOld) when `migrate` has to run first.
    /// [`ErrorKind::SchemaTooNew`](crate::ErrorKind::SchemaTooNew) when this program has to be updated first.
    #[rustfmt::skip] // The compiler quotes the next line, with its comment, if the argument has the wrong type.
    pub async fn connect( // With a pool of sqlx, pass `&venturi_queue_sqlx::database(&pool)?`.
        database: &Database,
    ) -> Result<Self, Error> {
        Self::builder(database).connect().await
    }

    /// Returns at once. The first call that needs a connection opens it.
    ///
    /// [`enqueue_with`](Self::enqueue_with) and [`enqueue_many_with`](Self::enqueue_many_with) never do, because
    /// they use your client. So a program that enqueues only in its own transactions has no connection here.
    ///
    /// If the server rejects the connection or the tables, the first call fails with the error that
    /// [`connect`](Self::connect) would have returned. The next call tries again.
    #[must_use]
    #[rustfmt::skip] // The compiler quotes the next line, with its comment, if the argument has the wrong type.
    pub fn lazy( // With a pool of sqlx, pass `&venturi_queue_sqlx::database(&pool)?`.
        database: &Database,
    ) -> Self {
        Self::builder(database).lazy()
    }

    /// Sets up a queue whose settings differ from the defaults.
    #[must_use]
    pub fn builder(database: &Database) -> QueueBuilder {
        QueueBuilder {
            database: database.clone(),
            settings: Default::default(),
            observers: Default::default(),
            trace_hook: Default::default(),
        }
    }
}

/// Sets up a [`Queue`].
#[derive(Clone, Debug)]
pub struct QueueBuilder {
    database: Database,
    settings: QueueSettings,
    observers: Observers,
    trace_hook: TraceHook,
}

impl QueueBuilder {
    queue_knobs!();

    /// Connects, and checks that the tables are there.
    ///
    /// # Errors
    /// As [`Queue::connect`].
    ///
    /// # Cancellation
    /// If you drop the future, the connection is closed.
    pub async fn connect(self) -> Result<Queue, Error> {
        let Self { database, settings, observers, trace_hook } = self;
        QueueHandle::connect(database, settings, observers, trace_hook).await.map(|handle| Queue { handle })
    }

    /// Returns at once. The first call that needs a connection opens it: see [`Queue::lazy`].
    #[must_use]
    pub fn lazy(self) -> Queue {
        let Self { database, settings, observers, trace_hook } = self;
        Queue { handle: QueueHandle::lazy(database, settings, observers, trace_hook) }
    }
}

#[cfg(test)]
mod tests {
    use serde::{Deserialize, Serialize};

    use super::*;
    use crate::error::ErrorKind;
    use crate::job::ended::Attaches;
    use crate::job::filter::{Cleanup, JobFilter};
    use crate::job::id::JobId;
    use crate::job::task::Task;

    #[derive(Serialize, Deserialize)]
    struct Noop;

    impl Task for Noop {
        const KIND: &'static str = "noop";
        type Carry = ();
    }

    impl Attaches for Noop {
        type Attachment = ();
    }

    #[test]
    fn handles_can_be_shared_and_their_futures_spawned() {
        fn shared<T: Clone + Send + Sync + 'static>() {}
        fn spawnable(_: impl Future + Send) {}
        shared::<Queue>();
        let _ = |queue: &Queue, client: &mut tokio_postgres::Transaction<'_>| {
            spawnable(queue.enqueue_with(client, &Noop));
            spawnable(queue.enqueue_many_with(client, [Noop]));
        };
        let _ = |queue: &Queue, database: &Database| {
            spawnable(Queue::connect(database));
            spawnable(queue.enqueue(Noop));
            spawnable(queue.enqueue(&Noop));
            spawnable(queue.enqueue_many([&Noop, &Noop]));
            spawnable(queue.call(&Noop, std::time::Duration::ZERO));
            spawnable(queue.wait::<Noop>(JobId(1), std::time::Duration::ZERO));
            spawnable(queue.doctor());
            spawnable(queue.jobs(JobFilter::new()));
            spawnable(queue.cancel(JobId(1)));
            spawnable(queue.cancel_all(JobFilter::new()));
            spawnable(queue.cleanup(Cleanup::new()));
            spawnable(queue.signal(JobId(1), "paid", &1));
            spawnable(super::super::migrate(database));
        };
    }

    #[test]
    fn a_queue_without_a_server_is_an_error() {
        let database = Database::new("host=/nowhere user=nobody").unwrap();
        let error = futures_lite::future::block_on(Queue::connect(&database)).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::Unavailable);
    }
}
