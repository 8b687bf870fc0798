//! A worker freezes in the middle of a run, and loses its job.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "a test has threads, and waits")]

use std::sync::Mutex;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::Duration;

use postgres::{Client, NoTls};
use serde::{Deserialize, Serialize};
use test_support::cluster;
use test_support::wait::{TIMEOUT, until};
use venturi::work::{Batch, BatchJob};
use venturi::workflow::FirstOf;
use venturi::{Context, JobFilter, JobId, JobStatus, Outcome, Submit, Task, TaskError, r#async, blocking};

use super::site::{self, Running};

const HOUR: Duration = Duration::from_secs(3_600);
const LEASE: Duration = Duration::from_secs(2);
const IDLE_TIMEOUT: &str = "idle_in_transaction_session_timeout";

/// What a handler does in its transaction, before it freezes.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, Task)]
#[task(kind = "book")]
enum Book {
    Completion,
    Step,
    /// It completes the job first, and then asks for more rows than the network holds.
    CompletionAndExport,
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "book_together")]
struct BookTogether;

/// What a handler does after it has thawed.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, Task)]
#[task(kind = "call")]
enum Call {
    CoolsLane,
    CoolsKind,
    CompletesAndCoolsLane,
}

/// Lets a test stop a handler's thread, and with it an executor.
struct Freezer {
    frozen: Sender<()>,
    thaw: Mutex<Receiver<()>>,
}

impl Freezer {
    fn freeze(&self) {
        _ = self.frozen.send(());
        _ = self.thaw.lock().unwrap().recv();
    }
}

fn client() -> Client {
    Client::connect(&cluster::shared_url().unwrap(), NoTls).unwrap()
}

async fn async_client() -> tokio_postgres::Client {
    let (client, connection) = tokio_postgres::connect(&cluster::shared_url().unwrap(), NoTls).await.unwrap();
    tokio::spawn(connection);
    client
}

const EXPORT: &str = "COPY (SELECT repeat('x', 100000) FROM generate_series(1, 10000)) TO STDOUT";

impl blocking::Handler<Freezer> for Book {
    fn handle(&self, context: &mut Context<()>, freezer: &Freezer) -> Result<Outcome, TaskError> {
        use blocking::{CompleteIn, Steps};
        let mut client = client();
        let mut transaction = client.transaction()?;
        match self {
            Self::Completion | Self::CompletionAndExport => context.complete_in(&mut transaction)?,
            Self::Step => context.step_in(&mut transaction, "book", |_| Ok(()))?,
        }
        let rows = matches!(self, Self::CompletionAndExport).then(|| transaction.copy_out(EXPORT)).transpose()?;
        freezer.freeze();
        drop(rows);
        transaction.commit()?;
        Ok(Outcome::completed())
    }
}

impl r#async::Handler<Freezer> for Book {
    async fn handle(&self, context: &mut Context<()>, freezer: &Freezer) -> Result<Outcome, TaskError> {
        use r#async::{CompleteIn, Steps};
        let mut client = async_client().await;
        let transaction = client.transaction().await?;
        match self {
            Self::Completion | Self::CompletionAndExport => context.complete_in(&transaction).await?,
            Self::Step => context.step_in(&transaction, "book", || async { Ok(()) }).await?,
        }
        let rows = match self {
            Self::CompletionAndExport => Some(transaction.copy_out(EXPORT).await?),
            _ => None,
        };
        freezer.freeze();
        drop(rows);
        transaction.commit().await?;
        Ok(Outcome::completed())
    }
}

impl blocking::BatchHandler<Freezer> for BookTogether {
    fn handle_batch(jobs: &mut [BatchJob<Self>], freezer: &Freezer) -> Result<(), TaskError> {
        let mut client = client();
        let mut transaction = client.transaction()?;
        blocking::CompleteIn::complete_in(jobs, &mut transaction)?;
        freezer.freeze();
        Ok(transaction.commit()?)
    }
}

impl r#async::BatchHandler<Freezer> for BookTogether {
    async fn handle_batch(jobs: &mut [BatchJob<Self>], freezer: &Freezer) -> Result<(), TaskError> {
        let mut client = async_client().await;
        let transaction = client.transaction().await?;
        r#async::CompleteIn::complete_in(jobs, &transaction).await?;
        freezer.freeze();
        Ok(transaction.commit().await?)
    }
}

impl blocking::Handler<Freezer> for Call {
    fn handle(&self, context: &mut Context<()>, freezer: &Freezer) -> Result<Outcome, TaskError> {
        if context.run_count() > 1 {
            return Ok(Outcome::completed());
        }
        freezer.freeze();
        if matches!(self, Self::CompletesAndCoolsLane) {
            let mut client = client();
            let mut transaction = client.transaction()?;
            blocking::CompleteIn::complete_in(context, &mut transaction)?;
            transaction.commit()?;
        }
        match self {
            Self::CoolsLane | Self::CompletesAndCoolsLane => context.cool_down_lane(HOUR),
            Self::CoolsKind => context.cool_down_kind(HOUR),
        }
        Ok(Outcome::completed())
    }
}

/// Waits for its child or a signal, and then cancels the child. Its second run freezes.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "auction")]
struct Auction;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "bid")]
struct Bid;

fn auction(_: Auction, context: &mut Context<()>, freezer: &Freezer) -> Result<(), TaskError> {
    match context.run_count() {
        1 => _ = freezer.frozen.send(()),
        2 => freezer.freeze(),
        _ => return Err(TaskError::permanent("only the second run may cancel the child")),
    }
    let first = FirstOf::new().signal("sold", |(): ()| ()).children::<Bid, _>("bids", [Bid], |_| ());
    blocking::Steps::first_of(context, "end", first.cancel_losers())
}

type Site = site::Site<()>;

/// A worker whose handler has frozen. It thaws and stops when this is dropped.
struct Frozen {
    thaw: Option<Sender<()>>,
    has_frozen: Receiver<()>,
    _worker: Running,
}

impl Site {
    /// The worker renews no lease, as if it had frozen with its handler.
    fn freeze_worker(&self, lease: Duration, discards: bool) -> Frozen {
        let ((frozen, has_frozen), (thaw, thawed)) = (channel(), channel());
        let freezer = Freezer { frozen, thaw: Mutex::new(thawed) };
        let (database, is_async) = (self.schema.database(), self.is_async());
        macro_rules! builder {
            ($front:ident) => {{
                let builder = $front::Worker::builder(freezer)
                    .database(database)
                    .concurrency(1)
                    .renew_leases(false)
                    .lease(lease)
                    .register::<Book>()
                    .register_batch::<BookTogether>(Batch::up_to(2))
                    .register_fn(auction);
                if discards { builder.discard_completed() } else { builder }
            }};
        }
        let worker = Running::start(move |stop| {
            if is_async {
                let worker = builder!(r#async).register_blocking::<Call>().build().unwrap();
                let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
                runtime.block_on(worker.run(stop)).unwrap();
            } else {
                builder!(blocking).register::<Call>().build().unwrap().run(stop).unwrap();
            }
        });
        has_frozen.recv_timeout(TIMEOUT).unwrap();
        Frozen { thaw: Some(thaw), has_frozen, _worker: worker }
    }

    /// Waits until the job is pending, or runs again.
    fn recover(&self, job: JobId) {
        until("the job is taken from its worker", || {
            self.queue.recover_stale_after(Duration::ZERO).unwrap();
            self.job(job).failure_count > 0
        });
    }

    fn enqueue_in_lane(&self, task: Call) -> JobId {
        self.queue.enqueue(Submit::new(task).lane("ann@example.com")).unwrap().id
    }

    fn count_cooldowns(&self) -> usize {
        self.queue.cooldowns().unwrap().len()
    }

    /// Keeps workers from storing the cooldown of a lane, but not from storing results.
    fn refuse_cooldowns(&self) -> Client {
        let mut client = self.client();
        let insert = "BEGIN; INSERT INTO lane (kind, lane) VALUES ('call', 'ann@example.com')";
        client.batch_execute(insert).unwrap();
        client
    }
}

#[test]
fn the_job_of_a_worker_that_freezes_in_its_transaction_is_recovered() {
    for task in [Book::Completion, Book::Step] {
        site::on_both(|site: &Site| {
            let job = site.queue.enqueue(task).unwrap().id;
            let _frozen = site.freeze_worker(LEASE, false);
            site.recover(job);
        });
    }
}

#[test]
fn the_jobs_of_a_batch_that_freezes_in_its_transaction_are_recovered() {
    site::on_both(|site: &Site| {
        let jobs = site.queue.enqueue_many([BookTogether, BookTogether]).unwrap();
        let _frozen = site.freeze_worker(LEASE, false);
        jobs.iter().for_each(|job| site.recover(job.id));
    });
}

/// The session is not idle then, because the server is still sending.
#[test]
fn the_job_of_a_worker_that_freezes_in_a_large_reply_is_recovered() {
    test_support::not_on_citus!("the coordinator sends the reply");
    site::on_both(|site: &Site| {
        if !site.value::<bool>("SELECT inet_client_addr() IS NOT NULL AND version() LIKE '%linux%'") {
            return test_support::skipped("a frozen reply needs TCP, and a server on Linux");
        }
        let job = site.queue.enqueue(Book::CompletionAndExport).unwrap().id;
        let _frozen = site.freeze_worker(LEASE, false);
        site.recover(job);
    });
}

#[test]
fn a_lease_limits_the_pauses_of_one_transaction_unless_the_application_has_chosen_a_limit() {
    test_support::not_on_citus!("the limit is set on the schema's node");
    // The session's default, the first statement of the transaction, and the limit after the call.
    let cases = [
        ("0", "SELECT", "15min"),
        ("1d", "SELECT", "15min"),
        ("5min", "SELECT", "5min"),
        ("0", "SET LOCAL {name} = '1h'", "1h"),
        ("1d", "SET LOCAL {name} = '1h'", "1h"),
        ("1d", "SET LOCAL {name} = 0", "15min"),
    ];
    for (default, first, expected) in cases {
        let (shown, after_commit) = channel::<String>();
        let handler = move |_: Book, context: &mut Context<()>| -> Result<(), TaskError> {
            let mut config: postgres::Config = cluster::shared_url().unwrap().parse()?;
            let mut client = config.options(&format!("-c {IDLE_TIMEOUT}={default}")).connect(NoTls)?;
            let show = format!("SHOW {IDLE_TIMEOUT}");
            let mut transaction = client.transaction()?;
            transaction.batch_execute(&first.replace("{name}", IDLE_TIMEOUT))?;
            blocking::Steps::step_in(context, &mut transaction, "book", |_| Ok(()))?;
            assert_eq!(transaction.query_one(&show, &[])?.get::<_, &str>(0), expected);
            blocking::CompleteIn::complete_in(context, &mut transaction)?;
            assert_eq!(transaction.query_one(&show, &[])?.get::<_, &str>(0), expected);
            transaction.commit()?;
            Ok(shown.send(client.query_one(&show, &[])?.get(0))?)
        };
        let site = Site::of(false);
        let job = site.queue.enqueue(Book::Step).unwrap().id;
        let worker = blocking::Worker::builder(()).database(site.schema.database()).register_fn(handler);
        worker.build().unwrap().drain().unwrap();
        assert_eq!(site.job(job).status, JobStatus::Completed, "{default}, {first}: {:?}", site.job(job));
        assert_eq!(after_commit.try_recv().unwrap(), default, "the session has its own limit back");
    }
}

#[test]
fn a_run_that_has_lost_its_job_cancels_no_child() {
    let site = Site::of(false);
    let job = site.queue.enqueue(Auction).unwrap().id;
    let mut frozen = site.freeze_worker(HOUR, false);
    until("the job waits", || site.job(job).status == JobStatus::Pending);
    site.queue.signal(job, "sold", &()).unwrap();
    frozen.has_frozen.recv_timeout(TIMEOUT).unwrap();
    site.sql("UPDATE live SET claim_expires_at = now() WHERE state = 2");
    site.recover(job);
    frozen.thaw = None;
    site.sql("UPDATE live SET visible_at = now()");
    until("the third run has ended", || site.job(job).status == JobStatus::Dead);
    let children = site.queue.jobs(JobFilter::new().parent(job)).unwrap().jobs;
    assert_eq!(Vec::from_iter(children.iter().map(|child| child.status)), [JobStatus::Pending]);
}

#[test]
fn a_run_that_has_lost_its_job_stores_no_cooldown() {
    for (site, task) in site::sites_for::<(), _>([Call::CoolsLane, Call::CoolsKind]) {
        let job = site.enqueue_in_lane(task);
        let frozen = site.freeze_worker(HOUR, false);
        site.sql("UPDATE live SET claim_expires_at = now()");
        site.recover(job);
        drop(frozen);
        assert_eq!(site.count_cooldowns(), 0, "{task:?}");
    }
}

#[test]
fn a_run_that_thaws_after_an_erasure_does_not_store_the_name_of_its_lane() {
    for (site, discards) in site::sites_for::<(), _>([false, true]) {
        let job = site.enqueue_in_lane(Call::CoolsLane);
        let frozen = site.freeze_worker(HOUR, discards);
        site.sql("UPDATE live SET claim_expires_at = now()");
        site.recover(job);
        assert!(site.queue.erase_lane("ann@example.com").unwrap().is_complete());
        drop(frozen);
        assert_eq!(site.value::<i64>("SELECT count(*) FROM lane"), 0);
    }
}

#[test]
fn a_run_that_has_completed_its_job_itself_still_stores_its_cooldown() {
    let site = Site::of(false);
    site.enqueue_in_lane(Call::CompletesAndCoolsLane);
    drop(site.freeze_worker(HOUR, false));
    assert_eq!(site.count_cooldowns(), 1);
}

#[test]
fn a_cooldown_that_comes_after_the_result_of_its_run_is_stored() {
    for (site, discards) in site::sites_for::<(), _>([false, true]) {
        site.enqueue_in_lane(Call::CoolsLane);
        let mut frozen = site.freeze_worker(HOUR, discards);
        let obstacle = site.refuse_cooldowns();
        frozen.thaw = None;
        until("the result is stored", || site.value::<i64>("SELECT count(*) FROM live") == 0);
        drop(obstacle);
        until("the cooldown is stored", || site.count_cooldowns() == 1);
    }
}

#[test]
fn a_cooldown_that_comes_after_the_deletion_of_its_job_is_not_stored() {
    let site = Site::of(false);
    site.enqueue_in_lane(Call::CoolsLane);
    let mut frozen = site.freeze_worker(HOUR, false);
    let obstacle = site.refuse_cooldowns();
    frozen.thaw = None;
    until("the result is stored", || site.value::<i64>("SELECT count(*) FROM live") == 0);
    site.sql("DELETE FROM finished");
    let running = "SELECT count(*) FROM pg_stat_activity
        WHERE state = 'active' AND query LIKE '%{schema}%' AND pid <> pg_backend_pid()";
    until("no attempt has seen the job", || site.value::<i64>(running) == 0);
    drop(obstacle);
    // The worker claims this job only when it is done with the cooldown.
    let next = site.queue.enqueue(Call::CoolsKind).unwrap().id;
    until("the next job starts", || site.job(next).run_count > 0);
    assert_eq!(site.value::<i64>("SELECT count(*) FROM lane"), 0);
}
