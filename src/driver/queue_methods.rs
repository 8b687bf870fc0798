//! The methods of `Queue`, written once for both front-ends.

// The macro uses these names, so both front-ends import all of this module.
pub(crate) use crate::connection::database::Database;
pub(crate) use crate::error::Error;
pub(crate) use crate::features::doctor::Finding;
pub(crate) use crate::job::ended::{Attaches, Ended};
pub(crate) use crate::job::enqueued::Enqueued;
pub(crate) use crate::job::filter::{Cleanup, Cursor, JobFilter, JobPage, JournalPage};
pub(crate) use crate::job::id::JobId;
pub(crate) use crate::job::info::JobInfo;
pub(crate) use crate::job::limits::{Limits, LimitsInfo};
pub(crate) use crate::job::stats::{LaneStats, PausedKind, Stats, Throughput, WorkerClaims};
pub(crate) use crate::job::submit::Submit;
pub(crate) use crate::job::task::Task;
pub(crate) use crate::queue::admin_results::{
    CancelOutcome, CancelledAll, Cleaned, DeleteOutcome, DeletedAll, RecoveredStale, RequeueOutcome, RequeuedAll,
    RunNowAll, RunNowOutcome, SignalOutcome,
};
pub(crate) use crate::queue::raw_job::RawJob;
pub(crate) use crate::queue::runner::Runner;

/// The methods of a `Queue` that has a field `handle: QueueHandle`.
///
/// `queue_methods!(threads)` makes them block the calling thread. `queue_methods!(futures)` makes them `async`.
macro_rules! queue_methods {
    (threads) => {
        $crate::driver::queue_methods::queue_methods! {
            [] [$crate::driver::block_on] [] impl postgres::GenericClient,
            "" "fn example(queue: &venturi::blocking::Queue) -> Result<(), venturi::Error> {"
            "fn example(queue: &venturi::blocking::Queue, client: &mut postgres::Client) -> Result<(), venturi::TaskError> {"
        }
    };
    (futures) => {
        $crate::driver::queue_methods::queue_methods! {
            [async] [] [.await] (impl tokio_postgres::GenericClient + Send + Sync),
            ".await" "async fn example(queue: &venturi::r#async::Queue) -> Result<(), venturi::Error> {"
            "async fn example(queue: &venturi::r#async::Queue, client: &mut tokio_postgres::Client) -> Result<(), venturi::TaskError> {"
        }
    };
    // The last three parts are text for the examples.
    ([$($async:tt)?] [$($block_on:tt)*] [$($await:tt)*] $client:ty, $dot_await:literal $example:literal $with_client:literal) => {
        /// Connects, and checks that the tables are there.
        ///
        /// If there is only a standby, the queue can read from it. Calls that write fail with
        /// [`ErrorKind::ReadOnly`](crate::ErrorKind::ReadOnly).
        ///
        /// # Errors
        /// [`ErrorKind::Unavailable`](crate::ErrorKind::Unavailable) when no server could be reached.
        /// [`ErrorKind::Authentication`](crate::ErrorKind::Authentication),
        /// [`ErrorKind::Permission`](crate::ErrorKind::Permission) or [`ErrorKind::Config`](crate::ErrorKind::Config)
        /// when the server refuses the connection. [`ErrorKind::SchemaMissing`](crate::ErrorKind::SchemaMissing) or
        /// [`ErrorKind::SchemaTooOld`](crate::ErrorKind::SchemaTooOld) when `migrate` has to run first.
        /// [`ErrorKind::SchemaTooNew`](crate::ErrorKind::SchemaTooNew) when this program has to be updated first.
        pub $($async)? fn connect(database: &Database) -> Result<Self, Error> {
            Self::builder(database).connect() $($await)*
        }

        /// Returns at once. The first call that needs a connection opens it.
        ///
        /// [`enqueue_with`](Self::enqueue_with) and [`enqueue_many_with`](Self::enqueue_many_with) never do, because
        /// they use your client. So a program that enqueues only in its own transactions has no connection here.
        ///
        /// If the server refuses the connection or the tables, the first call fails with the error that
        /// [`connect`](Self::connect) would have returned. The next call tries again.
        #[must_use]
        pub fn lazy(database: &Database) -> Self {
            Self::builder(database).lazy()
        }

        /// Sets up a queue whose settings differ from the defaults.
        #[must_use]
        pub fn builder(database: &Database) -> QueueBuilder {
            QueueBuilder { database: database.clone(), settings: Default::default(), observers: Default::default() }
        }

        /// Stores a job for `task`. Returns when it is committed. Waiting workers are notified, even if the program ends then.
        ///
        /// Takes `&task`, `task`, or a [`Submit`](crate::Submit) with a delay, a priority and so on.
        ///
        /// A task with a [dedup key](crate::Task::dedup_key) may become part of a pending job:
        /// [`Enqueued::effect`](crate::Enqueued::effect) tells. Its [`merge`](crate::Task::merge) is called by the
        /// caller of this method, not on another thread.
        ///
        /// ```no_run
        /// # use serde::{Deserialize, Serialize};
        /// # #[derive(Serialize, Deserialize)]
        /// # struct Remind { who: String }
        /// # impl venturi::Task for Remind { const KIND: &'static str = "remind"; type Carry = (); }
        #[doc = concat!("# ", $example)]
        /// use std::time::Duration;
        /// use venturi::Submit;
        ///
        /// let remind = Remind { who: "Ada".into() };
        #[doc = concat!("queue.enqueue(&remind)", $dot_await, "?;")]
        #[doc = concat!("queue.enqueue(Submit::new(&remind).delay(Duration::from_secs(3600)))", $dot_await, "?;")]
        /// # Ok(())
        /// # }
        /// ```
        ///
        /// # Errors
        /// If the job was certainly not stored and the call may be repeated:
        /// [`ErrorKind::NotEnqueued`](crate::ErrorKind::NotEnqueued) when the server could not be reached within
        /// [`timeout`](QueueBuilder::timeout), and [`ErrorKind::Overloaded`](crate::ErrorKind::Overloaded) when too
        /// many calls wait already.
        ///
        /// If the job may have been stored: [`ErrorKind::Unknown`](crate::ErrorKind::Unknown), because the connection
        /// ended before the answer came. That takes 12 seconds longer than the `timeout` when the server stops
        /// answering.
        ///
        /// If repeating the call does not help: [`ErrorKind::Payload`](crate::ErrorKind::Payload) when the task can't
        /// be written as JSON of at most [`max_payload`](QueueBuilder::max_payload) bytes. The kinds of
        /// [`connect`](Self::connect) and [`ErrorKind::Database`](crate::ErrorKind::Database) when the server refuses
        /// it.
        ///
        /// Only with a dedup key, and then nothing was stored: [`ErrorKind::DedupKey`](crate::ErrorKind::DedupKey) when
        /// the key is not valid. [`ErrorKind::Merge`](crate::ErrorKind::Merge) when `merge` panicked.
        /// [`ErrorKind::Contended`](crate::ErrorKind::Contended) when other calls used the key all the time, or when
        /// `merge` took longer than the `timeout`.
        pub $($async)? fn enqueue<'a, T: Task>(
            &self,
            task: impl Into<Submit<'a, T>>,
        ) -> Result<Enqueued, Error> {
            $($block_on)* (self.handle.store([task])) $($await)* .finish_one()
        }

        /// Stores a job as [`enqueue`](Self::enqueue) does, and waits until it has ended. Returns what it has
        /// [attached](crate::Attaches).
        ///
        /// When the `timeout` is over, the job goes on, and the result is [`Ended::Late`](crate::Ended::Late) with its
        /// number. Answer "202 Accepted" then, go on [waiting](Self::wait), or [cancel](Self::cancel) it. The same holds
        /// when the caller stops waiting, such as an async call that is dropped.
        ///
        /// If the task becomes part of a pending job by its dedup key, or repeats a call by its
        /// [once key](crate::Submit::once), this waits for that job.
        ///
        /// Any number of callers can wait, over the queue's own connection. The queue looks for the jobs of all callers
        /// together. It does so often for a new caller, and four times a second for an old one. So the answer is late by
        /// some milliseconds after a quick job, and by up to 250 ms after a long one. Workers have no extra work.
        ///
        /// # What to avoid
        /// * A worker with [`discard_completed`](super::WorkerBuilder::discard_completed) keeps no results. Each of its completed
        ///   jobs is [`Ended::Gone`](crate::Ended::Gone). Use `retain_completed` instead where results matter.
        /// * Don't call from a handler. If handlers that wait take all slots, no worker is left for the jobs that they wait
        ///   for. A job that waits with [`Steps`](super::Steps) takes no slot.
        ///
        /// ```no_run
        /// # use serde::{Deserialize, Serialize};
        /// # #[derive(Serialize, Deserialize)]
        /// # struct Thumbnail { picture: u64 }
        /// # impl venturi::Task for Thumbnail { const KIND: &'static str = "thumbnail"; type Carry = (); }
        #[doc = concat!("# ", $example)]
        /// use std::time::Duration;
        /// use venturi::{Attaches, Ended};
        ///
        /// impl Attaches for Thumbnail {
        ///     type Attachment = String; // the handler calls `context.set_attachment(&url)`
        /// }
        ///
        #[doc = concat!("match queue.call(Thumbnail { picture: 7 }, Duration::from_secs(10))", $dot_await, "? {")]
        ///     Ended::Completed(url) => println!("{url}"),
        ///     Ended::Dead(note) | Ended::Cancelled(note) => println!("there is none: {note:?}"),
        ///     Ended::Gone => println!("it was deleted"),
        ///     Ended::Late(job) => println!("ask for job {job} later"),
        /// }
        /// # Ok(())
        /// # }
        /// ```
        ///
        /// # Errors
        /// As [`enqueue`](Self::enqueue). Storing the job can take longer than `timeout`, up to the queue's own
        /// [`timeout`](QueueBuilder::timeout).
        ///
        /// If [`Error::job`](crate::Error::job) names a job, that job is stored, and only waiting for it has failed. The
        /// kind is [`ErrorKind::Payload`](crate::ErrorKind::Payload) when the job has completed, but its attachment does
        /// not fit the type. [`job`](Self::job) returns the attachment as it is. Other kinds say why the server refuses to
        /// answer. A server that is away is no error: the queue connects again, and the result is late at worst.
        pub $($async)? fn call<'a, T: Attaches>(
            &self,
            task: impl Into<Submit<'a, T>>,
            timeout: std::time::Duration,
        ) -> Result<Ended<T::Attachment>, Error> {
            $($block_on)* (self.handle.store_and_wait(task, timeout)) $($await)*
        }

        /// Waits until a job of this task has ended, as [`call`](Self::call) does. Any process can wait.
        ///
        /// With a `timeout` of zero it looks once, which takes a second at most. Wait for a job only after the transaction
        /// that stores it is committed. Until then it is [`Ended::Gone`](crate::Ended::Gone).
        ///
        /// ```no_run
        /// # use serde::{Deserialize, Serialize};
        /// # #[derive(Serialize, Deserialize)]
        /// # struct Thumbnail { picture: u64 }
        /// # impl venturi::Task for Thumbnail { const KIND: &'static str = "thumbnail"; type Carry = (); }
        /// # impl venturi::Attaches for Thumbnail { type Attachment = String; }
        #[doc = concat!("# ", $example)]
        /// # let job = venturi::JobId::from(7);
        /// use std::time::Duration;
        /// use venturi::Ended;
        ///
        #[doc = concat!("if let Ended::Completed(url) = queue.wait::<Thumbnail>(job, Duration::from_secs(60))", $dot_await, "? {")]
        ///     println!("{url}");
        /// }
        /// # Ok(())
        /// # }
        /// ```
        ///
        /// # Errors
        /// As [`call`](Self::call) after the job is stored.
        pub $($async)? fn wait<T: Attaches>(
            &self,
            job: JobId,
            timeout: std::time::Duration,
        ) -> Result<Ended<T::Attachment>, Error> {
            $($block_on)* (self.handle.wait_for::<T>(job, timeout)) $($await)*
        }

        /// Stores a job for each task. The results are in the order of the tasks.
        ///
        /// It takes any number of tasks in bounded memory, in batches of up to 10,000 tasks and 1 MB. Each task counts
        /// 100 bytes besides its payload. Over a connection that has proved fast, a batch grows to up to 8 MB. All jobs
        /// of a batch are stored together, or none. The caller's thread pulls the next batch from the iterator while
        /// one is being stored. Workers start on each batch as soon as it is stored, and other calls of the queue come
        /// in between.
        ///
        /// Tasks with dedup keys are stored one by one, so when one fails, others of its batch may be stored. Tasks
        /// with the same key keep their order.
        ///
        /// ```no_run
        /// # use serde::{Deserialize, Serialize};
        /// # #[derive(Serialize, Deserialize)]
        /// # struct Remind { who: String }
        /// # impl venturi::Task for Remind { const KIND: &'static str = "remind"; type Carry = (); }
        #[doc = concat!("# ", $example)]
        /// # let names: Vec<String> = Vec::new();
        /// let tasks = |from| names[from..].iter().map(|who| Remind { who: who.clone() });
        #[doc = concat!("if let Err(error) = queue.enqueue_many(tasks(0))", $dot_await, " {")]
        ///     match error.partial() {
        ///         Some(partial) if partial.in_doubt == 0 => {
        #[doc = concat!("            queue.enqueue_many(tasks(partial.enqueued.len()))", $dot_await, "?;")]
        ///         }
        ///         _ => return Err(error),
        ///     }
        /// }
        /// # Ok(())
        /// # }
        /// ```
        ///
        /// # Errors
        /// As [`enqueue`](Self::enqueue), if nothing was stored. [`ErrorKind::Partly`](crate::ErrorKind::Partly) if
        /// something was stored; its source is the failure. [`ErrorKind::Unknown`](crate::ErrorKind::Unknown) if the
        /// answer to the first batch was lost. [`Error::partial`](crate::Error::partial) says which tasks are stored
        /// and which are in doubt, and so where to go on. A panic of the iterator, or of a task that is written as
        /// JSON, is an error of the kind [`ErrorKind::Payload`](crate::ErrorKind::Payload).
        pub $($async)? fn enqueue_many<'a, T, I>(&self, tasks: I) -> Result<Vec<Enqueued>, Error>
        where
            T: Task,
            I: IntoIterator<Item: Into<Submit<'a, T>>>,
        {
            $($block_on)* (self.handle.store(tasks)) $($await)* .finish()
        }

        /// Stores a job that is given by name and JSON text, if there is no [`Task`](crate::Task) type for it.
        ///
        /// # Errors
        /// As [`enqueue`](Self::enqueue).
        pub $($async)? fn enqueue_raw(&self, job: RawJob) -> Result<Enqueued, Error> {
            $($block_on)* (self.handle.enqueue_raw(job)) $($await)*
        }

        /// Stores one job over a client of the application's, in the transaction that the client is in.
        ///
        /// The job is there when the transaction commits, and the commit wakes waiting workers. If the transaction is
        /// rolled back, there has never been a job. The queue's own connection is not used. The client may be a
        /// `Client`, a `Transaction`, or what the guard of a connection pool derefs to (`&mut **guard`). Outside of a
        /// transaction the job is stored at once.
        ///
        /// The client has to be connected to the schema's database, as a user with the rights of a producer.
        ///
        /// It takes one round trip to the server, and a second one if the task is merged with a pending job.
        ///
        /// A task with a dedup key needs READ COMMITTED. The key stays locked until the transaction ends, so end it
        /// soon. Take several keys in the same order everywhere; [`enqueue_many_with`](Self::enqueue_many_with) does
        /// that for the tasks of a call.
        ///
        /// PostgreSQL refuses `PREPARE TRANSACTION` after a notification. For a two-phase commit use a queue that was
        /// built with [`notify(false)`](QueueBuilder::notify).
        ///
        /// ```no_run
        /// # use serde::{Deserialize, Serialize};
        /// # #[derive(Serialize, Deserialize)]
        /// # struct SendReceipt { order: i64 }
        /// # impl venturi::Task for SendReceipt { const KIND: &'static str = "send_receipt"; type Carry = (); }
        #[doc = concat!("# ", $with_client)]
        #[doc = concat!("let mut transaction = client.transaction()", $dot_await, "?;")]
        /// let insert = "INSERT INTO customer_order DEFAULT VALUES RETURNING id";
        #[doc = concat!("let order = transaction.query_one(insert, &[])", $dot_await, "?.get(0);")]
        #[doc = concat!("queue.enqueue_with(&mut transaction, SendReceipt { order })", $dot_await, "?;")]
        #[doc = concat!("transaction.commit()", $dot_await, "?;")]
        /// # Ok(())
        /// # }
        /// ```
        ///
        /// # Errors
        /// [`ErrorKind::Payload`](crate::ErrorKind::Payload) when the task can't be written as JSON, and
        /// [`ErrorKind::Merge`](crate::ErrorKind::Merge) when its `merge` panics. Nothing is stored then.
        /// [`ErrorKind::Isolation`](crate::ErrorKind::Isolation) when the task has a key and the transaction is not
        /// READ COMMITTED. [`ErrorKind::Conflict`](crate::ErrorKind::Conflict) when another transaction holds the key
        /// for 5 seconds (or the session's `lock_timeout`), or when two transactions wait for each other: roll back,
        /// and repeat the whole transaction. Other kinds when the server refuses it.
        ///
        /// When the server refuses the job, the transaction has failed, as after any failed statement: roll it back.
        /// After [`ErrorKind::Payload`](crate::ErrorKind::Payload),
        /// [`ErrorKind::DedupKey`](crate::ErrorKind::DedupKey) and [`ErrorKind::Merge`](crate::ErrorKind::Merge) it can
        /// go on.
        pub $($async)? fn enqueue_with<'a, T: Task>(
            &self,
            client: &mut $client,
            task: impl Into<Submit<'a, T>>,
        ) -> Result<Enqueued, Error> {
            let mut tasks = self.handle.in_transaction([task]);
            super::in_transaction::enqueue(client, &self.handle.texts, &mut tasks) $($await)*;
            tasks.finish_one()
        }

        /// As [`enqueue_with`](Self::enqueue_with), for any number of tasks. All are stored, or none.
        ///
        /// The results are in the order of the tasks. The call takes a savepoint, so the transaction can go on after
        /// any error. That costs two more round trips than [`enqueue_with`](Self::enqueue_with).
        ///
        /// Enqueue a few thousand tasks with dedup keys at most in one transaction. Each takes a lock until the
        /// transaction ends, and the whole server has about 6,400 by default (`max_locks_per_transaction` times
        /// `max_connections`).
        ///
        /// # Errors
        /// As [`enqueue_with`](Self::enqueue_with). [`ErrorKind::Database`](crate::ErrorKind::Database) also when the
        /// server has no locks left.
        pub $($async)? fn enqueue_many_with<'a, T, I>(
            &self,
            client: &mut $client,
            tasks: I,
        ) -> Result<Vec<Enqueued>, Error>
        where
            T: Task,
            I: IntoIterator<Item: Into<Submit<'a, T>>>,
        {
            let mut tasks = self.handle.in_transaction(tasks);
            super::in_transaction::enqueue_whole(client, &self.handle.texts, &mut tasks) $($await)* ?;
            tasks.finish()
        }

        /// Puts jobs back whose leases have run out, because their workers are presumed dead.
        ///
        /// Workers do this by themselves. This call is for administration, and for a sweeper beside workers that are
        /// all busy. Each job counts a failure, waits for the default backoff, and is dead with the 20th failure. The
        /// settings of tasks and workers are not known here.
        ///
        /// Don't call it within half a minute after an outage of the server or the network, or after a step of the
        /// server's clock. Live workers then have claims whose leases have run out, and need that time to renew them.
        /// Workers wait for them. This call doesn't, so such a job would run twice at the same time.
        ///
        /// # Errors
        /// [`ErrorKind::Unavailable`](crate::ErrorKind::Unavailable) when the server could not be reached,
        /// [`ErrorKind::Database`](crate::ErrorKind::Database) when it refuses. Repeating the call is harmless.
        pub $($async)? fn recover_stale(&self) -> Result<RecoveredStale, Error> {
            $($block_on)* (self.handle.recover_stale()) $($await)*
        }

        /// Cancels a job. A pending one is cancelled at once. The handler of a running one is asked to end.
        ///
        /// The request to a running job is stored in its row, and its worker is notified. The run's context is
        /// cancelled with [`CancelReason::Requested`](crate::CancelReason::Requested) within a second, at the latest
        /// when its lease is renewed. The handler may ignore it. The job ends as completed if the handler completes it,
        /// else as cancelled, even when it pauses or fails. A handler with steps begins no further step.
        ///
        /// A worker that doesn't listen for notifications looks as often as it polls, at most once a second. A worker
        /// with `renew_leases(false)` that misses the notification doesn't learn of the request. The job still ends as
        /// cancelled.
        ///
        /// ```no_run
        #[doc = concat!("# ", $example)]
        /// # let id = venturi::JobId::from(7);
        /// use venturi::CancelOutcome;
        ///
        #[doc = concat!("match queue.cancel(id)", $dot_await, "? {")]
        ///     CancelOutcome::Cancelled => println!("it never runs"),
        ///     CancelOutcome::Requested => println!("its handler has been told"),
        ///     _ => println!("too late"),
        /// }
        /// # Ok(())
        /// # }
        /// ```
        ///
        /// # Errors
        /// [`ErrorKind::Unavailable`](crate::ErrorKind::Unavailable) when the server could not be reached in time, or
        /// when another session held the job's row all that time. [`ErrorKind::Database`](crate::ErrorKind::Database)
        /// when the server refuses. Nothing was changed then. [`ErrorKind::Unknown`](crate::ErrorKind::Unknown) when
        /// the connection ended before the answer came. Repeating the call is harmless.
        pub $($async)? fn cancel(&self, id: JobId) -> Result<CancelOutcome, Error> {
            $($block_on)* ($crate::features::admin::calls::cancel(&self.handle, id)) $($await)*
        }

        /// Cancels all jobs that match, pending or running, as [`cancel`](Self::cancel) does. An empty filter matches
        /// all jobs.
        ///
        /// It cancels the jobs that exist when it begins, newest first, in batches of 500. Each batch is a transaction.
        /// Rows that other sessions hold are skipped and counted. The queue's `timeout` bounds each batch, not the call.
        ///
        /// To show the progress, give the filter a [`limit`](JobFilter::limit). The call then ends after that many jobs,
        /// or after a search of some 0.1 seconds, and its result says where the next one goes on:
        ///
        /// ```no_run
        #[doc = concat!("# ", $example)]
        /// use venturi::JobFilter;
        ///
        /// let mut filter = JobFilter::new().kind("remind").limit(1_000);
        /// loop {
        #[doc = concat!("    let done = queue.cancel_all(filter.clone())", $dot_await, "?;")]
        ///     println!("{} more jobs are cancelled", done.cancelled);
        ///     let Some(next) = done.next else { break };
        ///     filter = filter.after(next);
        /// }
        /// # Ok(())
        /// # }
        /// ```
        ///
        /// # Errors
        /// As [`cancel`](Self::cancel). If batches were done before, the message begins with "after" and says how many
        /// jobs they had; repeating the call goes on. [`ErrorKind::Config`](crate::ErrorKind::Config) when the filter
        /// is not valid.
        pub $($async)? fn cancel_all(&self, filter: JobFilter) -> Result<CancelledAll, Error> {
            $($block_on)* ($crate::features::admin::calls::cancel_all(&self.handle, filter)) $($await)*
        }

        /// Makes a dead, cancelled or completed job pending again, and wakes a worker.
        ///
        /// The job keeps its number, its age, and so its place in the order. Its runs are counted on, its failures
        /// start from 0. A dead or cancelled job goes on from its carry. A completed one starts from the beginning. Its
        /// former end becomes an entry of its journal, followed by an entry `requeued`.
        ///
        /// A job with a dedup key stays as it is while another pending job of its kind has the key. The answer is
        /// [`RequeueOutcome::Conflict`](crate::RequeueOutcome::Conflict) then.
        ///
        /// # Errors
        /// As [`cancel`](Self::cancel). [`ErrorKind::Unavailable`](crate::ErrorKind::Unavailable) also when another
        /// session held the dedup key all the time.
        pub $($async)? fn requeue(&self, id: JobId) -> Result<RequeueOutcome, Error> {
            $($block_on)* ($crate::features::admin::calls::requeue(&self.handle, id)) $($await)*
        }

        /// Makes all jobs that match pending again, as [`requeue`](Self::requeue) does. Without a status in the filter,
        /// these are the dead ones.
        ///
        /// It works in batches, and with a `limit` in parts, as [`cancel_all`](Self::cancel_all) does.
        ///
        /// ```no_run
        #[doc = concat!("# ", $example)]
        /// use venturi::{JobFilter, JobStatus};
        ///
        /// let filter = JobFilter::new().kind("remind").status(JobStatus::Dead);
        #[doc = concat!("println!(\"{} jobs run again\", queue.requeue_all(filter)", $dot_await, "?.requeued);")]
        /// # Ok(())
        /// # }
        /// ```
        ///
        /// # Errors
        /// As [`cancel_all`](Self::cancel_all).
        pub $($async)? fn requeue_all(&self, filter: JobFilter) -> Result<RequeuedAll, Error> {
            $($block_on)* ($crate::features::admin::calls::requeue_all(&self.handle, filter)) $($await)*
        }

        /// Makes a job ready that waits for its due time or its next try, and wakes a worker.
        ///
        /// The job keeps its age, and so its place in the order. It also keeps its failures and its carry. If its kind
        /// is paused, it runs when the kind is resumed.
        ///
        /// ```no_run
        #[doc = concat!("# ", $example)]
        /// # let id = venturi::JobId::from(7);
        /// use venturi::RunNowOutcome;
        ///
        #[doc = concat!("if queue.run_now(id)", $dot_await, "? == RunNowOutcome::AlreadyFinished {")]
        #[doc = concat!("    queue.requeue(id)", $dot_await, "?;")]
        /// }
        /// # Ok(())
        /// # }
        /// ```
        ///
        /// # Errors
        /// As [`cancel`](Self::cancel).
        pub $($async)? fn run_now(&self, id: JobId) -> Result<RunNowOutcome, Error> {
            $($block_on)* ($crate::features::admin::calls::run_now(&self.handle, id)) $($await)*
        }

        /// Makes all jobs that match and wait ready, as [`run_now`](Self::run_now) does. For example, call it when a
        /// service is back that many jobs have failed for.
        ///
        /// It works in batches, and with a `limit` in parts, as [`cancel_all`](Self::cancel_all) does.
        ///
        /// # Errors
        /// As [`cancel_all`](Self::cancel_all).
        pub $($async)? fn run_now_all(&self, filter: JobFilter) -> Result<RunNowAll, Error> {
            $($block_on)* ($crate::features::admin::calls::run_now_all(&self.handle, filter)) $($await)*
        }

        /// Sends a signal to a job, which may wait for it with `Steps::signal`.
        ///
        /// The first signal of a name counts. The job gets it whenever it asks, even if it has not started yet. A signal
        /// that is sent to a job that never asks does nothing.
        ///
        /// ```no_run
        #[doc = concat!("# ", $example)]
        /// # let id = venturi::JobId::from(1);
        #[doc = concat!("queue.signal(id, \"approved\", &true)", $dot_await, "?;")]
        /// # Ok(())
        /// # }
        /// ```
        ///
        /// # Errors
        /// As [`cancel`](Self::cancel). [`ErrorKind::Payload`](crate::ErrorKind::Payload) when the value can't be encoded
        /// as JSON, or has more than 1 MB. [`ErrorKind::Config`](crate::ErrorKind::Config) when the name is empty, longer
        /// than 200 bytes, or has a control character.
        pub $($async)? fn signal(
            &self,
            id: JobId,
            name: &str,
            value: &(impl serde::Serialize + Sync),
        ) -> Result<SignalOutcome, Error> {
            $($block_on)* ($crate::features::workflow::calls::signal(&self.handle, id, name, value)) $($await)*
        }

        /// Deletes a job that has ended, with its payload and its journal. This can't be undone.
        ///
        /// If a dead job has [stopped its lane](crate::OnDead::Stop), the lane goes on. A [once key](crate::Submit::once) of
        /// the job stays, so a repeated call still stores no second job and returns the number of the deleted one.
        ///
        /// # Errors
        /// As [`cancel`](Self::cancel).
        pub $($async)? fn delete(&self, id: JobId) -> Result<DeleteOutcome, Error> {
            $($block_on)* ($crate::features::admin::calls::delete(&self.handle, id)) $($await)*
        }

        /// Deletes all jobs that match, as [`delete`](Self::delete) does. The filter must name their statuses, so that a
        /// forgotten one does not delete the whole history. To delete jobs by their age, use [`cleanup`](Self::cleanup).
        ///
        /// It works in batches, and with a `limit` in parts, as [`cancel_all`](Self::cancel_all) does.
        ///
        /// ```no_run
        #[doc = concat!("# ", $example)]
        /// use venturi::{JobFilter, JobStatus};
        ///
        /// let filter = JobFilter::new().kind("remind").status(JobStatus::Dead).note("no such user");
        #[doc = concat!("println!(\"{} jobs deleted\", queue.delete_all(filter)", $dot_await, "?.deleted);")]
        /// # Ok(())
        /// # }
        /// ```
        ///
        /// # Errors
        /// As [`cancel_all`](Self::cancel_all). [`ErrorKind::Config`](crate::ErrorKind::Config) also when the filter has no
        /// status, or one of jobs that have not ended.
        pub $($async)? fn delete_all(&self, filter: JobFilter) -> Result<DeletedAll, Error> {
            $($block_on)* ($crate::features::admin::calls::delete_all(&self.handle, filter)) $($await)*
        }

        /// Returns the same queue for one of your users. The journal names them for each job that they cancel or requeue.
        ///
        /// ```no_run
        #[doc = concat!("# ", $example)]
        /// # let id = venturi::JobId::from(7);
        #[doc = concat!("queue.as_user(\"ada\").requeue(id)", $dot_await, "?; // the note of this entry is `by ada`")]
        /// # Ok(())
        /// # }
        /// ```
        #[must_use]
        pub fn as_user(&self, name: &str) -> Self {
            Self { handle: self.handle.as_user(name) }
        }

        /// Leaves the jobs of a kind pending until the kind is resumed. Returns `false` if it was paused before.
        ///
        /// No worker claims one from here on. Runs that have begun go on. The pause is stored, so it outlives every
        /// process.
        ///
        /// # Errors
        /// As [`cancel`](Self::cancel). [`ErrorKind::Config`](crate::ErrorKind::Config) when the name is not valid for
        /// a kind.
        pub $($async)? fn pause_kind(&self, kind: &str) -> Result<bool, Error> {
            $($block_on)* ($crate::features::admin::calls::pause_kind(&self.handle, kind)) $($await)*
        }

        /// Lets workers claim the jobs of a kind again, and wakes them. Returns `false` if the kind was not paused.
        ///
        /// # Errors
        /// As [`pause_kind`](Self::pause_kind).
        pub $($async)? fn resume_kind(&self, kind: &str) -> Result<bool, Error> {
            $($block_on)* ($crate::features::admin::calls::resume_kind(&self.handle, kind)) $($await)*
        }

        /// The kinds that are paused, by name.
        ///
        /// # Errors
        /// As [`job`](Self::job).
        pub $($async)? fn paused_kinds(&self) -> Result<Vec<PausedKind>, Error> {
            $($block_on)* (self.handle.run($crate::features::admin::queries::kinds::ListPausedKinds)) $($await)*
        }

        /// Limits how many jobs of a kind may run or start, or of one of its lanes. Workers follow at once.
        ///
        /// They count instead of those that [`Task::limits`](crate::Task::limits) declares, until
        /// [`reset_limits`](Self::reset_limits). Limits of a lane replace [those](Limits::of_one_lane) that the kind gives
        /// each lane. Runs that have begun go on.
        ///
        /// ```no_run
        #[doc = concat!("# ", $example)]
        /// use venturi::Limits;
        ///
        #[doc = concat!("queue.set_limits(\"sync_account\", None, Limits::none().per_lane(3).in_all(40))", $dot_await, "?;")]
        /// // This customer pays for more:
        #[doc = concat!("queue.set_limits(\"sync_account\", Some(\"customer-42\"), Limits::none().per_lane(10))", $dot_await, "?;")]
        /// # Ok(())
        /// # }
        /// ```
        ///
        /// # Errors
        /// As [`cancel`](Self::cancel). [`ErrorKind::Config`](crate::ErrorKind::Config) when the kind, the lane or the
        /// limits make no sense.
        pub $($async)? fn set_limits(&self, kind: &str, lane: Option<&str>, limits: Limits) -> Result<(), Error> {
            $($block_on)* ($crate::features::lanes::calls::set(&self.handle, kind, lane, limits)) $($await)*
        }

        /// Removes limits that were set. Those in the code count again. Returns `false` if none were set.
        ///
        /// # Errors
        /// As [`set_limits`](Self::set_limits).
        pub $($async)? fn reset_limits(&self, kind: &str, lane: Option<&str>) -> Result<bool, Error> {
            $($block_on)* ($crate::features::lanes::calls::reset(&self.handle, kind, lane)) $($await)*
        }

        /// All limits that count, by kind and lane.
        ///
        /// # Errors
        /// As [`job`](Self::job).
        pub $($async)? fn limits(&self) -> Result<Vec<LimitsInfo>, Error> {
            $($block_on)* (self.handle.run($crate::features::lanes::queries::ListLimits)) $($await)*
        }

        /// Lets a lane go on that a dead job has stopped. The dead job stays dead. Returns `false` if none had stopped it.
        ///
        /// To run the dead job again instead, [`requeue`](Self::requeue) it.
        ///
        /// # Errors
        /// As [`set_limits`](Self::set_limits).
        pub $($async)? fn resume_lane(&self, kind: &str, lane: &str) -> Result<bool, Error> {
            $($block_on)* ($crate::features::lanes::calls::resume_lane(&self.handle, kind, lane)) $($await)*
        }

        /// Stores a schedule, or changes the one with this name. Workers follow at once.
        ///
        /// A change counts from now, so it never makes up for earlier times. It survives restarts of workers whose code
        /// declares the schedule, until that code changes.
        ///
        /// ```no_run
        /// # use serde::{Deserialize, Serialize};
        /// # #[derive(Serialize, Deserialize)]
        /// # struct Report;
        /// # impl venturi::Task for Report { const KIND: &'static str = "report"; type Carry = (); }
        #[doc = concat!("# ", $example)]
        /// use venturi::Schedule;
        ///
        /// let daily = Schedule::cron("daily-report", "0 7 * * mon-fri")?.zone("Europe/Berlin")?.of(Report);
        #[doc = concat!("queue.set_schedule(&daily)", $dot_await, "?;")]
        /// # Ok(())
        /// # }
        /// ```
        ///
        /// # Errors
        /// As [`cancel`](Self::cancel). [`ErrorKind::Config`](crate::ErrorKind::Config) when a schedule of this name
        /// has jobs of another kind, or when the job has a time or a once key of its own. The errors of the task that
        /// [`enqueue`](Self::enqueue) would return.
        #[cfg(feature = "schedules")]
        #[cfg_attr(docsrs, doc(cfg(feature = "schedules")))]
        pub $($async)? fn set_schedule(&self, schedule: &$crate::features::schedule::Schedule) -> Result<(), Error> {
            $($block_on)* ($crate::features::schedule::calls::set(&self.handle, schedule)) $($await)*
        }

        /// Stops a schedule until it is resumed. Returns `false` if it was paused before.
        ///
        /// The pause is stored, so it outlives every process. Jobs that are stored already run.
        ///
        /// # Errors
        /// As [`cancel`](Self::cancel). [`ErrorKind::Config`](crate::ErrorKind::Config) when there is no such schedule.
        #[cfg(feature = "schedules")]
        #[cfg_attr(docsrs, doc(cfg(feature = "schedules")))]
        pub $($async)? fn pause_schedule(&self, name: &str) -> Result<bool, Error> {
            $($block_on)* ($crate::features::schedule::calls::pause(&self.handle, name, true)) $($await)*
        }

        /// Lets a schedule go on from now. The times in its pause have no jobs. Returns `false` if it was not paused.
        ///
        /// # Errors
        /// As [`pause_schedule`](Self::pause_schedule).
        #[cfg(feature = "schedules")]
        #[cfg_attr(docsrs, doc(cfg(feature = "schedules")))]
        pub $($async)? fn resume_schedule(&self, name: &str) -> Result<bool, Error> {
            $($block_on)* ($crate::features::schedule::calls::pause(&self.handle, name, false)) $($await)*
        }

        /// Stores a job of a schedule now, even if the schedule is paused. Its other times stay.
        ///
        /// Returns the job, or the pending one with the same dedup key.
        ///
        /// # Errors
        /// As [`pause_schedule`](Self::pause_schedule).
        #[cfg(feature = "schedules")]
        #[cfg_attr(docsrs, doc(cfg(feature = "schedules")))]
        pub $($async)? fn run_schedule_now(&self, name: &str) -> Result<JobId, Error> {
            $($block_on)* ($crate::features::schedule::calls::run_now(&self.handle, name, None)) $($await)*
        }

        /// Deletes a schedule. Returns `false` if there is none with this name. Its jobs stay.
        ///
        /// A worker whose code still declares it stores it again when it starts.
        ///
        /// # Errors
        /// As [`cancel`](Self::cancel).
        #[cfg(feature = "schedules")]
        #[cfg_attr(docsrs, doc(cfg(feature = "schedules")))]
        pub $($async)? fn remove_schedule(&self, name: &str) -> Result<bool, Error> {
            $($block_on)* (self.handle.run($crate::features::schedule::queries::RemoveSchedule(name.to_owned()))) $($await)*
        }

        /// All schedules, by name.
        ///
        /// # Errors
        /// As [`job`](Self::job).
        #[cfg(feature = "schedules")]
        #[cfg_attr(docsrs, doc(cfg(feature = "schedules")))]
        pub $($async)? fn schedules(&self) -> Result<Vec<$crate::features::schedule::ScheduleInfo>, Error> {
            $($block_on)* (self.handle.run($crate::features::schedule::queries::ListSchedules)) $($await)*
        }

        /// One job, whatever its status. `None` means that there is no job with this number.
        ///
        /// ```no_run
        /// # use serde::{Deserialize, Serialize};
        /// # #[derive(Serialize, Deserialize)]
        /// # struct Remind { who: String }
        /// # impl venturi::Task for Remind { const KIND: &'static str = "remind"; type Carry = (); }
        #[doc = concat!("# ", $example)]
        /// # let id = venturi::JobId::from(7);
        #[doc = concat!("if let Some(job) = queue.job(id)", $dot_await, "? {")]
        ///     println!("{:?}, for {}", job.status, job.payload::<Remind>()?.who);
        /// }
        /// # Ok(())
        /// # }
        /// ```
        ///
        /// # Errors
        /// [`ErrorKind::Unavailable`](crate::ErrorKind::Unavailable) when the server could not be reached in time,
        /// [`ErrorKind::Database`](crate::ErrorKind::Database) when it refuses.
        pub $($async)? fn job(&self, id: JobId) -> Result<Option<JobInfo>, Error> {
            $($block_on)* ($crate::features::admin::calls::job(&self.handle, id)) $($await)*
        }

        /// The jobs that match, newest first.
        ///
        /// Give [`JobPage::next`](crate::JobPage::next) to the filter to get the next page. No job is skipped or
        /// repeated, whatever happens between the calls, because jobs are ordered by their numbers. Jobs that are
        /// enqueued later are newer than the first page.
        ///
        /// Dead and cancelled jobs have an index. For other filters the server reads jobs from the newest on, which
        /// takes some 0.7 ms per 1,000 jobs. After 40,000 to 160,000 jobs it returns the page as it is, even if it is not full.
        ///
        /// ```no_run
        #[doc = concat!("# ", $example)]
        /// use venturi::{JobFilter, JobStatus};
        ///
        /// let mut filter = JobFilter::new().kind("remind").status(JobStatus::Dead);
        /// loop {
        #[doc = concat!("    let page = queue.jobs(filter.clone())", $dot_await, "?;")]
        ///     page.jobs.iter().for_each(|job| println!("{}: {:?}", job.id, job.note));
        ///     let Some(next) = page.next else { break };
        ///     filter = filter.after(next);
        /// }
        /// # Ok(())
        /// # }
        /// ```
        ///
        /// # Errors
        /// As [`job`](Self::job). [`ErrorKind::Config`](crate::ErrorKind::Config) when the filter holds a NUL, or a
        /// cursor that is not of a list of jobs.
        pub $($async)? fn jobs(&self, filter: JobFilter) -> Result<JobPage, Error> {
            $($block_on)* ($crate::features::admin::calls::jobs(&self.handle, filter)) $($await)*
        }

        /// The history of a job, oldest entry first. There is an entry for each run and event. A page has at most
        /// 1,000.
        ///
        /// `after` is `None` for the first page, and the [`JournalPage::next`](crate::JournalPage::next) of the last
        /// page for the next one. A job that doesn't exist has no entries.
        ///
        /// # Errors
        /// As [`job`](Self::job). [`ErrorKind::Config`](crate::ErrorKind::Config) when the cursor is not of this job's
        /// journal.
        pub $($async)? fn journal(
            &self,
            id: JobId,
            after: Option<Cursor>,
        ) -> Result<JournalPage, Error> {
            $($block_on)* ($crate::features::admin::calls::journal(&self.handle, id, after)) $($await)*
        }

        /// How many jobs of each kind there are, all as of one instant.
        ///
        /// It reads everything that is pending, claimed, dead or cancelled, and what ended within the last minute. That
        /// takes some 1 ms per 1,000 jobs. The number of completed jobs does not matter.
        ///
        /// # Errors
        /// As [`job`](Self::job).
        pub $($async)? fn stats(&self) -> Result<Stats, Error> {
            $($block_on)* (self.handle.run($crate::features::admin::queries::stats::CountJobs)) $($await)*
        }

        /// As [`stats`](Self::stats), but each count stops at `most`. So it is quick, however many jobs are pending.
        ///
        /// `finished_last_minute` is about the last full minute, and `oldest_ready` may be too short if there are over
        /// 10,000 older jobs.
        ///
        /// # Errors
        /// As [`job`](Self::job).
        pub $($async)? fn stats_up_to(&self, most: u32) -> Result<Stats, Error> {
            $($block_on)* ($crate::features::admin::calls::stats_up_to(&self.handle, most)) $($await)*
        }

        /// The 100 lanes with the most ready jobs, the largest first.
        ///
        /// With more than some 50,000 jobs, the numbers of ready jobs are estimates from a sample.
        ///
        /// # Errors
        /// As [`job`](Self::job).
        pub $($async)? fn lanes(&self) -> Result<Vec<LaneStats>, Error> {
            $($block_on)* (self.handle.run($crate::features::lanes::queries::ListLanes)) $($await)*
        }

        /// How many runs ended in each minute of the last hour, by kind and minute.
        ///
        /// Workers report them every 10 seconds. The runs of a worker that is killed meanwhile are missing.
        ///
        /// # Errors
        /// As [`job`](Self::job).
        pub $($async)? fn throughput(&self) -> Result<Vec<Throughput>, Error> {
            $($block_on)* (self.handle.run($crate::features::throughput::queries::ReadThroughput)) $($await)*
        }

        /// The workers that hold claims, and how long their leases have left. Workers without claims are not listed.
        ///
        /// # Errors
        /// As [`job`](Self::job).
        pub $($async)? fn workers(&self) -> Result<Vec<WorkerClaims>, Error> {
            $($block_on)* (self.handle.run($crate::features::admin::queries::stats::ListWorkers)) $($await)*
        }

        /// Looks for what is wrong with the queue and its server. The worst finding comes first. Nothing is changed.
        ///
        /// A reader's rights are enough. If the role may not see something, that becomes a finding. `docs/cli.md` lists
        /// all findings.
        ///
        /// It reads all ready, scheduled and claimed jobs, and those that ended within 10 minutes. So call it by hand,
        /// or every few minutes for an alarm.
        ///
        /// It also tests whether notifications arrive where a worker would listen. That takes up to 5 seconds if none
        /// arrives. No worker reacts to the test.
        ///
        /// # Errors
        /// As [`job`](Self::job).
        pub $($async)? fn doctor(&self) -> Result<Vec<Finding>, Error> {
            $($block_on)* (self.handle.doctor()) $($await)*
        }

        /// Deletes finished jobs of the given ages, with their payloads and journals. Returns how many.
        ///
        /// It works in batches of 500, oldest first. Each batch is a transaction. Rows that other sessions hold are
        /// skipped. The queue's `timeout` bounds each batch, not the call. A worker can do the same by itself: see
        /// `retain_completed`.
        ///
        /// With a [`kind`](crate::Cleanup::kind), it reads all finished jobs in short statements, because no index has
        /// kinds and ages. That takes some 0.5 ms per 1,000 jobs.
        ///
        /// ```no_run
        #[doc = concat!("# ", $example)]
        /// use std::time::Duration;
        /// use venturi::Cleanup;
        ///
        /// let week = Duration::from_secs(7 * 86_400);
        #[doc = concat!("let deleted = queue.cleanup(Cleanup::new().completed(week).dead(4 * week))", $dot_await, "?;")]
        /// println!("{} jobs deleted", deleted.total());
        /// # Ok(())
        /// # }
        /// ```
        ///
        /// # Errors
        /// As [`cancel_all`](Self::cancel_all).
        pub $($async)? fn cleanup(&self, criteria: Cleanup) -> Result<Cleaned, Error> {
            $($block_on)* ($crate::features::retention::calls::cleanup(&self.handle, criteria)) $($await)*
        }

        /// As [`cleanup`](Self::cleanup), and calls `progress` after each batch with the number of jobs deleted so far.
        ///
        /// [`ControlFlow::Break`](std::ops::ControlFlow::Break) ends the call early.
        ///
        /// # Errors
        /// As [`cleanup`](Self::cleanup).
        pub $($async)? fn cleanup_with(
            &self,
            criteria: Cleanup,
            progress: impl FnMut(Cleaned) -> std::ops::ControlFlow<()> + Send + 'static,
        ) -> Result<Cleaned, Error> {
            $($block_on)* ($crate::features::retention::calls::cleanup_with(&self.handle, criteria, progress)) $($await)*
        }

        /// How many jobs this [`cleanup`](Self::cleanup) would delete now. Takes some 0.1 ms per 1,000 of them. With a
        /// kind, it reads all finished jobs, as `cleanup` does.
        ///
        /// # Errors
        /// As [`job`](Self::job). [`ErrorKind::Database`](crate::ErrorKind::Database) also when counting takes over 10
        /// seconds, which can't happen with a kind. [`ErrorKind::Config`](crate::ErrorKind::Config) when the kind has a
        /// NUL character.
        pub $($async)? fn cleanup_count(&self, criteria: Cleanup) -> Result<Cleaned, Error> {
            $($block_on)* ($crate::features::retention::calls::cleanup_count(&self.handle, criteria)) $($await)*
        }
    };
}
pub(crate) use queue_methods;
