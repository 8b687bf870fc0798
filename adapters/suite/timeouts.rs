//! A run exceeds its timeout while its transaction, from the client's usual pool, has locked the job.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use test_support::wait::until;
use tokio::sync::Notify;
use tokio::task::block_in_place;
use venturi::enqueue::Enqueued;
use venturi::{Context, Error, JobId, JobStatus, TaskError};

use super::stage::{Stage, block_on};
use super::tasks::{Order, effect};
use super::worker::Worker;
use crate::client::{self, Session};
use crate::front::{self, Queue, wait};
use crate::pool::{FIRST_STATEMENT, UsualPool};

/// On a busy machine, other runs than the hanging one may exceed it, too. They only add retries.
const TIMEOUT: Duration = Duration::from_secs(2);

/// The lease is longer than the test, so these stand in for the limit that it sets.
pub(crate) const SERVER_TIMEOUTS: &str =
    "SET LOCAL statement_timeout = '3s'; SET LOCAL idle_in_transaction_session_timeout = '3s'";

/// Fails unless the server would end the transaction of a frozen handler.
const HAS_LIMIT: &str = "SELECT 1 / (current_setting('idle_in_transaction_session_timeout') <> '0')::int";

#[test]
fn a_run_that_hangs_after_a_step_is_rolled_back_and_retried() {
    assert_retried::<UsualPool>(Call::Step, Hang::InHandler, FIRST_STATEMENT);
}

#[test]
fn a_run_that_hangs_after_its_completion_is_rolled_back_and_retried() {
    assert_retried::<UsualPool>(Call::Completion, Hang::InHandler, FIRST_STATEMENT);
}

#[test]
fn with_server_timeouts_a_run_whose_statement_hangs_after_a_step_is_retried() {
    assert_retried::<UsualPool>(Call::Step, Hang::InStatement, Some(SERVER_TIMEOUTS));
}

#[test]
fn with_server_timeouts_a_run_whose_statement_hangs_after_its_completion_is_retried() {
    assert_retried::<UsualPool>(Call::Completion, Hang::InStatement, Some(SERVER_TIMEOUTS));
}

/// A pool of the client's connections.
pub(crate) trait Pool: Clone + Send + Sync + 'static {
    async fn open(url: &str) -> Self;

    async fn with_one_connection(url: &str) -> Self;

    /// A transaction of the application, with a query. That of a thread can't be dropped, so it
    /// panics.
    async fn request(&self);

    /// Enqueues in the shortest way that the client has, without a transaction.
    async fn enqueue_alone(&self, order: Order) -> Result<Enqueued, Error>;

    /// Takes a connection, and commits [`Work::run`] as the example of the adapter would.
    fn commit(&self, work: &Work, context: &mut Context<()>) -> impl Future<Output = Result<(), TaskError>> + Send;
}

pub(crate) enum Call {
    Step,
    Completion,
    Signal(Box<Queue>, JobId),
}

#[derive(PartialEq)]
pub(crate) enum Hang {
    InHandler,
    InStatement,
}

/// The content of a transaction. The first run that gets through its call hangs before the commit.
pub(crate) struct Work {
    call: Call,
    hang: Hang,
    first_statement: Option<&'static str>,
    hanging_run: OnceLock<u32>,
    release: Notify,
}

impl Work {
    /// No run hangs in it.
    pub(crate) fn prompt(call: Call) -> Self {
        let hanging_run = OnceLock::from(0);
        Self { call, hang: Hang::InHandler, first_statement: None, hanging_run, release: Notify::new() }
    }

    pub(crate) async fn run(&self, tx: &mut Session<'_>, context: &mut Context<()>) -> Result<(), TaskError> {
        if let Some(sql) = self.first_statement {
            client::execute(tx, sql).await?;
        }
        let change = effect("change", context);
        match &self.call {
            Call::Signal(queue, job) => {
                let name = format!("of job {}", context.job_id());
                return Ok(block_in_place(|| wait(queue.signal_with(tx, *job, &name, &1))).map(drop)?);
            }
            Call::Step => front::step(context, tx, &change).await?,
            Call::Completion => {
                client::execute(tx, &change).await?;
                front::complete(context, tx).await?;
            }
        }
        client::execute(tx, HAS_LIMIT).await?;
        if self.hanging_run.set(context.run_count()).is_ok() {
            if self.hang == Hang::InStatement {
                // The run must end by its timeout, even if the server cancels the statement first.
                _ = client::execute(tx, "SELECT pg_sleep(3600)").await;
            }
            self.release.notified().await;
        }
        Ok(())
    }
}

/// Only handlers use the pool, and the lease is longer than the test. So nothing else can free the job.
pub(crate) fn assert_retried<P: Pool>(call: Call, hang: Hang, first_statement: Option<&'static str>) {
    let stage = Stage::new();
    let pool = block_on(P::open(&stage.url));
    let work = Arc::new(Work { call, hang, first_statement, hanging_run: OnceLock::new(), release: Notify::new() });
    let id = stage.enqueue(Order::plain());
    // A worker whose thread hangs leaves the retry to another worker.
    let workers = [start_worker(&stage, &pool, &work), start_worker(&stage, &pool, &work)];
    until("a retry completes the job", || stage.job(id).status == JobStatus::Completed);

    // A blocking handler is still there, and now tries to commit.
    work.release.notify_one();
    drop(workers);
    until("each handler has ended", || Arc::strong_count(&work) == 1);

    let hanging_run = work.hanging_run.get().unwrap();
    let effects = stage.effects();
    assert_eq!(effects.len(), 1, "{effects:?}");
    assert_ne!(effects, [format!("change in run {hanging_run}")]);
    let notes = stage.sql(&format!("SELECT note FROM venturi.journal WHERE run_no = {hanging_run}"));
    assert!(matches!(notes.as_slice(), [note] if note.contains("timed out")), "{notes:?}");
}

fn start_worker(stage: &Stage, pool: &impl Pool, work: &Arc<Work>) -> Worker {
    let pool = pool.clone();
    let work = Arc::clone(work);
    Worker::start_with(stage, Some(TIMEOUT), move |_, context| {
        let pool = pool.clone();
        let work = Arc::clone(&work);
        Box::pin(async move { pool.commit(&work, context).await })
    })
}
