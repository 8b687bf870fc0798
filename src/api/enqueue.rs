//! Enqueueing: the methods of both `Queue`s.

use std::time::Duration;

use crate::error::Error;
use crate::job::ended::{Attaches, Ended};
use crate::job::enqueued::Enqueued;
use crate::job::submit::Submit;
use crate::job::task::Task;
use crate::queue::raw_job::RawJob;

#[cfg(feature = "blocking")]
use crate::driver::block_on;
// Rustdoc can't follow a link with a raw identifier.
#[cfg(all(doc, feature = "async"))]
use crate::r#async as futures;

/// # Enqueueing
#[cfg(feature = "async")]
impl crate::r#async::Queue {
    /// Stores a job for `task`. Returns when it is committed. Waiting workers are notified, even if the program ends then.
    ///
    /// Takes `&task`, `task`, or a [`Submit`](crate::Submit) with a delay, a priority and so on.
    ///
    /// A task with a [dedup key](crate::Task::dedup_key) may become part of a pending job:
    /// [`Enqueued::effect`](crate::Enqueued::effect) tells. Its [`merge`](crate::Task::merge) is called by the
    /// caller of this method, not on another thread.
    ///
    /// # Errors
    /// If the job was certainly not stored and the call may be repeated:
    /// [`ErrorKind::NotEnqueued`](crate::ErrorKind::NotEnqueued) when the server could not be reached within
    /// [`timeout`], and [`ErrorKind::Overloaded`](crate::ErrorKind::Overloaded) when too
    /// many calls wait already.
    ///
    /// If the job may have been stored: [`ErrorKind::Unknown`](crate::ErrorKind::Unknown), because the connection
    /// ended before the reply arrived. That takes 12 seconds longer than the `timeout` when the server stops
    /// responding.
    ///
    /// If repeating the call does not help: [`ErrorKind::Payload`](crate::ErrorKind::Payload) when the task can't
    /// be written as JSON of at most [`max_payload`] bytes. The kinds of
    /// [`connect`](Self::connect) and [`ErrorKind::Database`](crate::ErrorKind::Database) when the server rejects
    /// it.
    ///
    /// Only with a dedup key, and then nothing was stored: [`ErrorKind::DedupKey`](crate::ErrorKind::DedupKey) when
    /// the key is not valid. [`ErrorKind::Merge`](crate::ErrorKind::Merge) when `merge` panicked.
    /// [`ErrorKind::Contended`](crate::ErrorKind::Contended) when other calls used the key all the time, or when
    /// `merge` took longer than the `timeout`.
    ///
    /// # Example
    /// ```no_run
    /// # async fn example(queue: &venturi::r#async::Queue, remind: impl venturi::Task) -> Result<(), venturi::Error> {
    /// use std::time::Duration;
    /// use venturi::Submit;
    ///
    /// queue.enqueue(&remind).await?;
    /// queue.enqueue(Submit::new(&remind).delay(Duration::from_secs(3600))).await?;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// [`timeout`]: futures::QueueBuilder::timeout
    /// [`max_payload`]: futures::QueueBuilder::max_payload
    pub async fn enqueue<'a, T: Task>(&self, task: impl Into<Submit<'a, T>>) -> Result<Enqueued, Error> {
        self.handle.store([task]).await.finish_one()
    }

    /// Stores a job as [`enqueue`](Self::enqueue) does, and waits until it has ended. Returns what it has
    /// [attached](crate::Attaches).
    ///
    /// When the `timeout` is over, the job continues, and the result is [`Ended::Late`](crate::Ended::Late) with its
    /// ID. Respond with "202 Accepted" then, continue [waiting](Self::wait), or [cancel](Self::cancel) it. The same holds
    /// when the caller stops waiting, such as an async call that is dropped.
    ///
    /// If the task becomes part of a pending job by its dedup key, or repeats a call by its
    /// [once key](crate::Submit::once), this waits for that job.
    ///
    /// Any number of callers can wait, over the queue's own connection. The queue polls the jobs of all callers
    /// together. It does so often for a new caller, and four times a second for an old one. So the result is late by
    /// a few milliseconds after a quick job, and by up to 250 ms after a long one. Workers have no extra work.
    ///
    /// # What to avoid
    /// * A worker with [`discard_completed`] keeps no results. Each of its completed
    ///   jobs is [`Ended::Gone`](crate::Ended::Gone). Use `retain_completed` instead where results matter.
    /// * Don't call from a handler. If handlers that wait take all slots, no worker is left for the jobs that they wait
    ///   for. A job that waits with [`Steps`] takes no slot.
    ///
    /// # Errors
    /// As [`enqueue`](Self::enqueue). Storing the job can take longer than `timeout`, up to the queue's own
    /// [`timeout`].
    ///
    /// If [`Error::job`](crate::Error::job) names a job, that job is stored, and only waiting for it has failed. The
    /// kind is [`ErrorKind::Payload`](crate::ErrorKind::Payload) when the job has completed, but its attachment does
    /// not fit the type. [`job`](Self::job) returns the attachment as it is. Other kinds say why the server rejects the
    /// query. A server that is unreachable is no error: the queue connects again, and the result is late at worst.
    ///
    /// # Example
    /// ```no_run
    /// # use venturi::enqueue::Attaches;
    /// # use venturi::{Error, r#async::Queue};
    /// # async fn example(queue: &Queue, thumbnail: impl Attaches<Attachment = String>) -> Result<(), Error> {
    /// use std::time::Duration;
    /// use venturi::enqueue::Ended;
    ///
    /// match queue.call(thumbnail, Duration::from_secs(10)).await? {
    ///     Ended::Completed(url) => println!("{url}"),
    ///     Ended::Dead(note) | Ended::Cancelled(note) => println!("there is none: {note:?}"),
    ///     Ended::Gone => println!("it was deleted"),
    ///     Ended::Late(job) => println!("ask for job {job} later"),
    /// }
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// [`discard_completed`]: futures::WorkerBuilder::discard_completed
    /// [`Steps`]: futures::Steps
    /// [`timeout`]: futures::QueueBuilder::timeout
    pub async fn call<'a, T: Attaches>(
        &self,
        task: impl Into<Submit<'a, T>>,
        timeout: Duration,
    ) -> Result<Ended<T::Attachment>, Error> {
        self.handle.store_and_wait(task, timeout).await
    }

    /// Stores a job for each task. The results are in the order of the tasks.
    ///
    /// It takes any number of tasks in bounded memory, in batches of up to 10,000 tasks and 1 MB. Each task counts
    /// 100 bytes besides its payload. Over a connection that has proved fast, a batch grows to up to 8 MB. All jobs
    /// of a batch are stored together, or none. The caller's thread pulls the next batch from the iterator while
    /// one is being stored. Workers start on each batch as soon as it is stored, and other calls of the queue come
    /// in between.
    ///
    /// Tasks with the same lane or the same key keep their order. Tasks with dedup keys or once keys are stored one by
    /// one, and so are those that share a lane with them. When one fails, others of its batch may be stored.
    ///
    /// # Errors
    /// As [`enqueue`](Self::enqueue), if nothing was stored. [`ErrorKind::Partly`](crate::ErrorKind::Partly) if
    /// something was stored; its source is the failure. [`ErrorKind::Unknown`](crate::ErrorKind::Unknown) if the
    /// reply to the first batch was lost. [`Error::partial`](crate::Error::partial) says which tasks are stored
    /// and which are in doubt, and so where to continue. A panic of the iterator, or of a task that is written as
    /// JSON, is an error of the kind [`ErrorKind::Payload`](crate::ErrorKind::Payload).
    ///
    /// # Example
    /// ```no_run
    /// # use venturi::{Error, Task, r#async::Queue};
    /// # async fn example(queue: &Queue, tasks: &[impl Task]) -> Result<(), Error> {
    /// if let Err(error) = queue.enqueue_many(tasks).await {
    ///     match error.partial() {
    ///         Some(partial) if partial.in_doubt == 0 => {
    ///             queue.enqueue_many(&tasks[partial.enqueued.len()..]).await?;
    ///         }
    ///         _ => return Err(error),
    ///     }
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub async fn enqueue_many<'a, T, I>(&self, tasks: I) -> Result<Vec<Enqueued>, Error>
    where
        T: Task,
        I: IntoIterator<Item: Into<Submit<'a, T>>>,
    {
        self.handle.store(tasks).await.finish()
    }

    /// Stores a job that is given by name and JSON text, if there is no [`Task`](crate::Task) type for it.
    ///
    /// # Errors
    /// As [`enqueue`](Self::enqueue).
    pub async fn enqueue_raw(&self, job: RawJob) -> Result<Enqueued, Error> {
        self.handle.enqueue_raw(job).await
    }

    /// Stores jobs that are given by name and JSON text, in their order. They may have different kinds.
    ///
    /// It takes all jobs into memory, and checks them before it stores any. It stores them in the batches of
    /// [`enqueue_many`](Self::enqueue_many). Jobs with dedup keys or once keys are stored one by one.
    ///
    /// # Errors
    /// As [`enqueue_many`](Self::enqueue_many). But a panic of the iterator reaches the caller, and nothing is stored.
    pub async fn enqueue_raw_many(&self, jobs: impl IntoIterator<Item = RawJob>) -> Result<Vec<Enqueued>, Error> {
        self.handle.enqueue_raw_many(jobs.into_iter().collect()).await
    }

    /// Stores one job over a client of the application's, in the transaction that the client is in.
    ///
    /// The job is there when the transaction commits, and the commit wakes waiting workers. If the transaction is
    /// rolled back, there has never been a job. The queue's own connection is not used. The client may be a
    /// `Client`, a `Transaction`, what the guard of a connection pool derefs to (`&mut **guard`), or the
    /// [adapter](crate::session) of another library. Outside of a transaction the job is stored at once.
    ///
    /// The client has to be connected to the schema's database, as a user with the privileges of a producer.
    ///
    /// It takes one round trip to the server, and a second one if the task is merged with a pending job.
    ///
    /// A task with a dedup key needs READ COMMITTED. The key stays locked until the transaction ends, so end it
    /// soon. Take several keys in the same order everywhere; [`enqueue_many_with`](Self::enqueue_many_with) does
    /// that for the tasks of a call.
    ///
    /// PostgreSQL rejects `PREPARE TRANSACTION` after a notification. For a two-phase commit use a queue that was
    /// built with [`notify(false)`].
    ///
    /// # Errors
    /// [`ErrorKind::Payload`](crate::ErrorKind::Payload) when the task can't be written as JSON, and
    /// [`ErrorKind::Merge`](crate::ErrorKind::Merge) when its `merge` panics. Nothing is stored then.
    /// [`ErrorKind::Isolation`](crate::ErrorKind::Isolation) when the task has a key and the transaction is not
    /// READ COMMITTED. [`ErrorKind::Conflict`](crate::ErrorKind::Conflict) when another transaction holds the key
    /// for 5 seconds (or the session's `lock_timeout`), or when two transactions wait for each other: roll back,
    /// and repeat the whole transaction. Other kinds when the server rejects it.
    ///
    /// When the server rejects the job, the transaction has failed, as after any failed statement: roll it back.
    /// After [`ErrorKind::Payload`](crate::ErrorKind::Payload),
    /// [`ErrorKind::DedupKey`](crate::ErrorKind::DedupKey) and [`ErrorKind::Merge`](crate::ErrorKind::Merge) it can
    /// continue.
    ///
    /// # Example
    /// ```no_run
    /// # use serde::{Deserialize, Serialize};
    /// # #[derive(Serialize, Deserialize)]
    /// # struct SendReceipt { order: i64 }
    /// # impl venturi::Task for SendReceipt { const KIND: &'static str = "send_receipt"; type Carry = (); }
    /// # async fn example(queue: &venturi::r#async::Queue, client: &mut tokio_postgres::Client) -> Result<(), venturi::TaskError> {
    /// let mut transaction = client.transaction().await?;
    /// let insert = "INSERT INTO customer_order DEFAULT VALUES RETURNING id";
    /// let order = transaction.query_one(insert, &[]).await?.get(0);
    /// queue.enqueue_with(&mut transaction, SendReceipt { order }).await?;
    /// transaction.commit().await?;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// [`notify(false)`]: futures::QueueBuilder::notify
    pub async fn enqueue_with<'a, T: Task>(
        &self,
        client: &mut impl crate::r#async::Session,
        task: impl Into<Submit<'a, T>>,
    ) -> Result<Enqueued, Error> {
        let mut tasks = self.handle.in_transaction([task]);
        crate::r#async::session::borrow(client, &self.handle.texts).enqueue(&mut tasks).await;
        tasks.finish_one().inspect(|enqueued| self.handle.hooks.counters.count(T::KIND, &[*enqueued]))
    }

    /// As [`enqueue_with`](Self::enqueue_with), for a job that is given by name and JSON text.
    ///
    /// # Errors
    /// As [`enqueue_with`](Self::enqueue_with).
    pub async fn enqueue_raw_with(
        &self,
        client: &mut impl crate::r#async::Session,
        job: RawJob,
    ) -> Result<Enqueued, Error> {
        self.handle.enqueue_raw_with(crate::r#async::session::borrow(client, &self.handle.texts), job).await
    }

    /// As [`enqueue_with`](Self::enqueue_with), for any number of tasks. All are stored, or none.
    ///
    /// The results are in the order of the tasks. The call takes a savepoint, so the transaction can continue after
    /// any error. That costs two more round trips than [`enqueue_with`](Self::enqueue_with).
    ///
    /// Enqueue a few thousand tasks with dedup keys at most in one transaction. Each takes a lock until the
    /// transaction ends, and the whole server has about 6,400 by default (`max_locks_per_transaction` times
    /// `max_connections`).
    ///
    /// # Errors
    /// As [`enqueue_with`](Self::enqueue_with). [`ErrorKind::Database`](crate::ErrorKind::Database) also when the
    /// server has no locks left. [`ErrorKind::Config`](crate::ErrorKind::Config) when an adapter's connection is in no transaction.
    ///
    /// # Cancellation
    /// If the future is dropped, some of the jobs may be in your transaction. Roll it back.
    pub async fn enqueue_many_with<'a, T, I>(
        &self,
        client: &mut impl crate::r#async::Session,
        tasks: I,
    ) -> Result<Vec<Enqueued>, Error>
    where
        T: Task,
        I: IntoIterator<Item: Into<Submit<'a, T>>>,
    {
        let mut tasks = self.handle.in_transaction(tasks);
        crate::r#async::session::enqueue_whole(client, &self.handle.texts, &mut tasks).await?;
        tasks.finish().inspect(|all| self.handle.hooks.counters.count(T::KIND, all))
    }
}

/// # Enqueueing
#[cfg(feature = "blocking")]
impl crate::blocking::Queue {
    /// Stores a job for `task`. Returns when it is committed. Waiting workers are notified, even if the program ends then.
    ///
    /// Takes `&task`, `task`, or a [`Submit`](crate::Submit) with a delay, a priority and so on.
    ///
    /// A task with a [dedup key](crate::Task::dedup_key) may become part of a pending job:
    /// [`Enqueued::effect`](crate::Enqueued::effect) tells. Its [`merge`](crate::Task::merge) is called by the
    /// caller of this method, not on another thread.
    ///
    /// # Errors
    /// If the job was certainly not stored and the call may be repeated:
    /// [`ErrorKind::NotEnqueued`](crate::ErrorKind::NotEnqueued) when the server could not be reached within
    /// [`timeout`], and [`ErrorKind::Overloaded`](crate::ErrorKind::Overloaded) when too
    /// many calls wait already.
    ///
    /// If the job may have been stored: [`ErrorKind::Unknown`](crate::ErrorKind::Unknown), because the connection
    /// ended before the reply arrived. That takes 12 seconds longer than the `timeout` when the server stops
    /// responding.
    ///
    /// If repeating the call does not help: [`ErrorKind::Payload`](crate::ErrorKind::Payload) when the task can't
    /// be written as JSON of at most [`max_payload`] bytes. The kinds of
    /// [`connect`](Self::connect) and [`ErrorKind::Database`](crate::ErrorKind::Database) when the server rejects
    /// it.
    ///
    /// Only with a dedup key, and then nothing was stored: [`ErrorKind::DedupKey`](crate::ErrorKind::DedupKey) when
    /// the key is not valid. [`ErrorKind::Merge`](crate::ErrorKind::Merge) when `merge` panicked.
    /// [`ErrorKind::Contended`](crate::ErrorKind::Contended) when other calls used the key all the time, or when
    /// `merge` took longer than the `timeout`.
    ///
    /// # Example
    /// ```no_run
    /// # fn example(queue: &venturi::blocking::Queue, remind: impl venturi::Task) -> Result<(), venturi::Error> {
    /// use std::time::Duration;
    /// use venturi::Submit;
    ///
    /// queue.enqueue(&remind)?;
    /// queue.enqueue(Submit::new(&remind).delay(Duration::from_secs(3600)))?;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// [`timeout`]: crate::blocking::QueueBuilder::timeout
    /// [`max_payload`]: crate::blocking::QueueBuilder::max_payload
    pub fn enqueue<'a, T: Task>(&self, task: impl Into<Submit<'a, T>>) -> Result<Enqueued, Error> {
        block_on(self.handle.store([task])).finish_one()
    }

    /// Stores a job as [`enqueue`](Self::enqueue) does, and waits until it has ended. Returns what it has
    /// [attached](crate::Attaches).
    ///
    /// When the `timeout` is over, the job continues, and the result is [`Ended::Late`](crate::Ended::Late) with its
    /// ID. Respond with "202 Accepted" then, continue [waiting](Self::wait), or [cancel](Self::cancel) it. The same holds
    /// when the caller stops waiting, such as an async call that is dropped.
    ///
    /// If the task becomes part of a pending job by its dedup key, or repeats a call by its
    /// [once key](crate::Submit::once), this waits for that job.
    ///
    /// Any number of callers can wait, over the queue's own connection. The queue polls the jobs of all callers
    /// together. It does so often for a new caller, and four times a second for an old one. So the result is late by
    /// a few milliseconds after a quick job, and by up to 250 ms after a long one. Workers have no extra work.
    ///
    /// # What to avoid
    /// * A worker with [`discard_completed`] keeps no results. Each of its completed
    ///   jobs is [`Ended::Gone`](crate::Ended::Gone). Use `retain_completed` instead where results matter.
    /// * Don't call from a handler. If handlers that wait take all slots, no worker is left for the jobs that they wait
    ///   for. A job that waits with [`Steps`] takes no slot.
    ///
    /// # Errors
    /// As [`enqueue`](Self::enqueue). Storing the job can take longer than `timeout`, up to the queue's own
    /// [`timeout`].
    ///
    /// If [`Error::job`](crate::Error::job) names a job, that job is stored, and only waiting for it has failed. The
    /// kind is [`ErrorKind::Payload`](crate::ErrorKind::Payload) when the job has completed, but its attachment does
    /// not fit the type. [`job`](Self::job) returns the attachment as it is. Other kinds say why the server rejects the
    /// query. A server that is unreachable is no error: the queue connects again, and the result is late at worst.
    ///
    /// # Example
    /// ```no_run
    /// # use venturi::enqueue::Attaches;
    /// # use venturi::{Error, blocking::Queue};
    /// # fn example(queue: &Queue, thumbnail: impl Attaches<Attachment = String>) -> Result<(), Error> {
    /// use std::time::Duration;
    /// use venturi::enqueue::Ended;
    ///
    /// match queue.call(thumbnail, Duration::from_secs(10))? {
    ///     Ended::Completed(url) => println!("{url}"),
    ///     Ended::Dead(note) | Ended::Cancelled(note) => println!("there is none: {note:?}"),
    ///     Ended::Gone => println!("it was deleted"),
    ///     Ended::Late(job) => println!("ask for job {job} later"),
    /// }
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// [`discard_completed`]: crate::blocking::WorkerBuilder::discard_completed
    /// [`Steps`]: crate::blocking::Steps
    /// [`timeout`]: crate::blocking::QueueBuilder::timeout
    pub fn call<'a, T: Attaches>(
        &self,
        task: impl Into<Submit<'a, T>>,
        timeout: Duration,
    ) -> Result<Ended<T::Attachment>, Error> {
        block_on(self.handle.store_and_wait(task, timeout))
    }

    /// Stores a job for each task. The results are in the order of the tasks.
    ///
    /// It takes any number of tasks in bounded memory, in batches of up to 10,000 tasks and 1 MB. Each task counts
    /// 100 bytes besides its payload. Over a connection that has proved fast, a batch grows to up to 8 MB. All jobs
    /// of a batch are stored together, or none. The caller's thread pulls the next batch from the iterator while
    /// one is being stored. Workers start on each batch as soon as it is stored, and other calls of the queue come
    /// in between.
    ///
    /// Tasks with the same lane or the same key keep their order. Tasks with dedup keys or once keys are stored one by
    /// one, and so are those that share a lane with them. When one fails, others of its batch may be stored.
    ///
    /// # Errors
    /// As [`enqueue`](Self::enqueue), if nothing was stored. [`ErrorKind::Partly`](crate::ErrorKind::Partly) if
    /// something was stored; its source is the failure. [`ErrorKind::Unknown`](crate::ErrorKind::Unknown) if the
    /// reply to the first batch was lost. [`Error::partial`](crate::Error::partial) says which tasks are stored
    /// and which are in doubt, and so where to continue. A panic of the iterator, or of a task that is written as
    /// JSON, is an error of the kind [`ErrorKind::Payload`](crate::ErrorKind::Payload).
    ///
    /// # Example
    /// ```no_run
    /// # fn example(queue: &venturi::blocking::Queue, tasks: &[impl venturi::Task]) -> Result<(), venturi::Error> {
    /// if let Err(error) = queue.enqueue_many(tasks) {
    ///     match error.partial() {
    ///         Some(partial) if partial.in_doubt == 0 => {
    ///             queue.enqueue_many(&tasks[partial.enqueued.len()..])?;
    ///         }
    ///         _ => return Err(error),
    ///     }
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub fn enqueue_many<'a, T, I>(&self, tasks: I) -> Result<Vec<Enqueued>, Error>
    where
        T: Task,
        I: IntoIterator<Item: Into<Submit<'a, T>>>,
    {
        block_on(self.handle.store(tasks)).finish()
    }

    /// Stores a job that is given by name and JSON text, if there is no [`Task`](crate::Task) type for it.
    ///
    /// # Errors
    /// As [`enqueue`](Self::enqueue).
    pub fn enqueue_raw(&self, job: RawJob) -> Result<Enqueued, Error> {
        block_on(self.handle.enqueue_raw(job))
    }

    /// Stores jobs that are given by name and JSON text, in their order. They may have different kinds.
    ///
    /// It takes all jobs into memory, and checks them before it stores any. It stores them in the batches of
    /// [`enqueue_many`](Self::enqueue_many). Jobs with dedup keys or once keys are stored one by one.
    ///
    /// # Errors
    /// As [`enqueue_many`](Self::enqueue_many). But a panic of the iterator reaches the caller, and nothing is stored.
    pub fn enqueue_raw_many(&self, jobs: impl IntoIterator<Item = RawJob>) -> Result<Vec<Enqueued>, Error> {
        block_on(self.handle.enqueue_raw_many(jobs.into_iter().collect()))
    }

    /// Stores one job over a client of the application's, in the transaction that the client is in.
    ///
    /// The job is there when the transaction commits, and the commit wakes waiting workers. If the transaction is
    /// rolled back, there has never been a job. The queue's own connection is not used. The client may be a
    /// `Client`, a `Transaction`, what the guard of a connection pool derefs to (`&mut **guard`), or the
    /// [adapter](crate::session) of another library. Outside of a transaction the job is stored at once.
    ///
    /// The client has to be connected to the schema's database, as a user with the privileges of a producer.
    ///
    /// It takes one round trip to the server, and a second one if the task is merged with a pending job.
    ///
    /// A task with a dedup key needs READ COMMITTED. The key stays locked until the transaction ends, so end it
    /// soon. Take several keys in the same order everywhere; [`enqueue_many_with`](Self::enqueue_many_with) does
    /// that for the tasks of a call.
    ///
    /// PostgreSQL rejects `PREPARE TRANSACTION` after a notification. For a two-phase commit use a queue that was
    /// built with [`notify(false)`].
    ///
    /// # Errors
    /// [`ErrorKind::Payload`](crate::ErrorKind::Payload) when the task can't be written as JSON, and
    /// [`ErrorKind::Merge`](crate::ErrorKind::Merge) when its `merge` panics. Nothing is stored then.
    /// [`ErrorKind::Isolation`](crate::ErrorKind::Isolation) when the task has a key and the transaction is not
    /// READ COMMITTED. [`ErrorKind::Conflict`](crate::ErrorKind::Conflict) when another transaction holds the key
    /// for 5 seconds (or the session's `lock_timeout`), or when two transactions wait for each other: roll back,
    /// and repeat the whole transaction. Other kinds when the server rejects it.
    ///
    /// When the server rejects the job, the transaction has failed, as after any failed statement: roll it back.
    /// After [`ErrorKind::Payload`](crate::ErrorKind::Payload),
    /// [`ErrorKind::DedupKey`](crate::ErrorKind::DedupKey) and [`ErrorKind::Merge`](crate::ErrorKind::Merge) it can
    /// continue.
    ///
    /// # Example
    /// ```no_run
    /// # use serde::{Deserialize, Serialize};
    /// # #[derive(Serialize, Deserialize)]
    /// # struct SendReceipt { order: i64 }
    /// # impl venturi::Task for SendReceipt { const KIND: &'static str = "send_receipt"; type Carry = (); }
    /// # fn example(queue: &venturi::blocking::Queue, client: &mut postgres::Client) -> Result<(), venturi::TaskError> {
    /// let mut transaction = client.transaction()?;
    /// let insert = "INSERT INTO customer_order DEFAULT VALUES RETURNING id";
    /// let order = transaction.query_one(insert, &[])?.get(0);
    /// queue.enqueue_with(&mut transaction, SendReceipt { order })?;
    /// transaction.commit()?;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// [`notify(false)`]: crate::blocking::QueueBuilder::notify
    pub fn enqueue_with<'a, T: Task>(
        &self,
        client: &mut impl crate::blocking::Session,
        task: impl Into<Submit<'a, T>>,
    ) -> Result<Enqueued, Error> {
        let mut tasks = self.handle.in_transaction([task]);
        block_on(crate::blocking::session::borrow(client, &self.handle.texts).enqueue(&mut tasks));
        tasks.finish_one().inspect(|enqueued| self.handle.hooks.counters.count(T::KIND, &[*enqueued]))
    }

    /// As [`enqueue_with`](Self::enqueue_with), for a job that is given by name and JSON text.
    ///
    /// # Errors
    /// As [`enqueue_with`](Self::enqueue_with).
    pub fn enqueue_raw_with(&self, client: &mut impl crate::blocking::Session, job: RawJob) -> Result<Enqueued, Error> {
        block_on(self.handle.enqueue_raw_with(crate::blocking::session::borrow(client, &self.handle.texts), job))
    }

    /// As [`enqueue_with`](Self::enqueue_with), for any number of tasks. All are stored, or none.
    ///
    /// The results are in the order of the tasks. The call takes a savepoint, so the transaction can continue after
    /// any error. That costs two more round trips than [`enqueue_with`](Self::enqueue_with).
    ///
    /// Enqueue a few thousand tasks with dedup keys at most in one transaction. Each takes a lock until the
    /// transaction ends, and the whole server has about 6,400 by default (`max_locks_per_transaction` times
    /// `max_connections`).
    ///
    /// # Errors
    /// As [`enqueue_with`](Self::enqueue_with). [`ErrorKind::Database`](crate::ErrorKind::Database) also when the
    /// server has no locks left. [`ErrorKind::Config`](crate::ErrorKind::Config) when an adapter's connection is in no transaction.
    pub fn enqueue_many_with<'a, T, I>(
        &self,
        client: &mut impl crate::blocking::Session,
        tasks: I,
    ) -> Result<Vec<Enqueued>, Error>
    where
        T: Task,
        I: IntoIterator<Item: Into<Submit<'a, T>>>,
    {
        let mut tasks = self.handle.in_transaction(tasks);
        crate::blocking::session::enqueue_whole(client, &self.handle.texts, &mut tasks)?;
        tasks.finish().inspect(|all| self.handle.hooks.counters.count(T::KIND, all))
    }
}
