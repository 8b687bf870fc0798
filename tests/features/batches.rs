//! Batch handlers on a real server: on threads, as futures, and on threads of an async worker.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "a test has threads, and waits")]

use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use futures_lite::future::block_on;
use postgres::{Client, NoTls};
use serde::{Deserialize, Serialize};
use test_support::cluster;
use test_support::wait::TIMEOUT;
use venturi::{
    Backoff, Batch, BatchJob, CancellationToken, JobId, Limits, Outcome, PanicPolicy, Priority, ShutdownReport, Submit,
    Task, TaskError, r#async, blocking,
};

use super::site;

const HOUR: Duration = Duration::from_secs(3_600);

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Task)]
#[task(kind = "item")]
enum Item {
    Completes,
    /// Its batch works for a while before it completes any job.
    Lasts,
    Large(String),
    Fails,
    Dies,
    Pauses,
    IsLeftOut,
    Panics,
    /// The handler returns an error when it comes to this job.
    Refuses,
    /// The handler waits for the gate when it comes to this job.
    Waits,
    /// The handler returns the error of its wait.
    Sleeps,
    /// The batch is completed in a transaction, which is committed or not.
    Stores(bool),
}

struct State {
    calls: Sender<Vec<JobId>>,
    gate: CancellationToken,
    url: String,
    insert: String,
}

/// Returns the plan for a transaction.
async fn end_all(jobs: &mut [BatchJob<Item>], state: &State) -> Result<Option<bool>, TaskError> {
    state.calls.send(jobs.iter().map(|job| job.context().job_id()).collect())?;
    if jobs.iter().any(|job| *job.task() == Item::Lasts) {
        thread::sleep(Duration::from_millis(20));
    }
    let mut commits = None;
    for job in jobs {
        let id = job.context().job_id().get();
        job.context_mut().set_attachment(&id)?;
        match job.task().clone() {
            Item::Completes | Item::Lasts | Item::Large(_) => job.complete(),
            Item::Fails => job.end(Err(TaskError::retryable("no luck").after(HOUR))),
            Item::Dies => job.end(Err(TaskError::permanent("never"))),
            Item::Pauses => job.end(Ok(Outcome::pause_in(HOUR))),
            Item::IsLeftOut => {}
            Item::Panics => std::panic::resume_unwind(Box::new("oh")),
            Item::Refuses => return Err(TaskError::retryable("503").after(HOUR)),
            Item::Waits => {
                state.gate.cancelled().await;
                job.complete();
            }
            Item::Sleeps => r#async::Steps::sleep(job.context(), "nap", HOUR).await?,
            Item::Stores(it) => commits = Some(it),
        }
    }
    Ok(commits)
}

impl blocking::BatchHandler<State> for Item {
    fn handle_batch(jobs: &mut [BatchJob<Self>], state: &State) -> Result<(), TaskError> {
        let Some(commits) = block_on(end_all(jobs, state))? else { return Ok(()) };
        let mut client = Client::connect(&state.url, NoTls)?;
        let mut transaction = client.transaction()?;
        transaction.batch_execute(&state.insert)?;
        blocking::CompleteIn::complete_via_with(jobs, &mut transaction, "stored")?;
        Ok(if commits { transaction.commit() } else { transaction.rollback() }?)
    }
}

impl r#async::BatchHandler<State> for Item {
    async fn handle_batch(jobs: &mut [BatchJob<Self>], state: &State) -> Result<(), TaskError> {
        let Some(commits) = end_all(jobs, state).await? else { return Ok(()) };
        let (mut client, connection) = tokio_postgres::connect(&state.url, NoTls).await?;
        tokio::spawn(connection);
        let mut transaction = client.transaction().await?;
        transaction.batch_execute(&state.insert).await?;
        r#async::CompleteIn::complete_via_with(jobs, &mut transaction, "stored").await?;
        Ok(if commits { transaction.commit().await } else { transaction.rollback().await }?)
    }
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Front {
    Threads,
    Futures,
    ThreadsBesideFutures,
}

#[derive(Clone, Copy)]
struct Setup {
    batch: Batch,
    slots: usize,
    timeout: Option<Duration>,
    shutdown_timeout: Duration,
    /// It stops when no job may start.
    drains: bool,
    /// Replaces the default.
    priority_ratio: Option<u32>,
}

fn of(batch: Batch) -> Setup {
    Setup { batch, slots: 1, timeout: None, shutdown_timeout: HOUR, drains: false, priority_ratio: None }
}

struct Batches {
    front: Front,
    client: Client,
    sender: Sender<Vec<JobId>>,
    calls: Receiver<Vec<JobId>>,
    gate: CancellationToken,
    stop: CancellationToken,
}

type Site = site::Site<Batches>;

fn on_both(test: impl Fn(&mut Site)) {
    test_support::front_ends([Front::Threads, Front::Futures])
        .into_iter()
        .for_each(|front| test(&mut Site::new(front)));
}

impl Site {
    fn new(front: Front) -> Self {
        Self::with(false, |schema| {
            let (sender, calls) = channel();
            let mut client = site::client_of(schema);
            client.batch_execute("CREATE TABLE effect ()").unwrap();
            Batches { front, client, sender, calls, gate: CancellationToken::new(), stop: CancellationToken::new() }
        })
    }

    fn enqueue(&self, items: impl IntoIterator<Item = Item>) -> Vec<JobId> {
        self.queue.enqueue_many(items).unwrap().into_iter().map(|it| it.id).collect()
    }

    /// A panic makes a job dead, and any other failure is retried when the test is over.
    fn start(&self, setup: Setup) -> JoinHandle<Option<ShutdownReport>> {
        let (url, insert) =
            (cluster::shared_url().unwrap(), format!("INSERT INTO {}.effect DEFAULT VALUES", self.schema.name()));
        let state = State { calls: self.sender.clone(), gate: self.gate.clone(), url, insert };
        let (front, database, stop) = (self.front, self.schema.database(), self.stop.clone());
        macro_rules! build {
            ($front:ident, $register:ident) => {{
                let worker = $front::Worker::builder(state).database(database).$register::<Item>(setup.batch);
                let worker =
                    worker.concurrency(setup.slots).timeout(setup.timeout).shutdown_timeout(setup.shutdown_timeout);
                let worker = worker.poll_max(HOUR).panic_policy(PanicPolicy::Dead);
                let worker = match setup.priority_ratio {
                    Some(ratio) => worker.priority_ratio(Some(ratio)),
                    None => worker,
                };
                worker.backoff(Backoff::delays([HOUR])).build().unwrap()
            }};
        }
        thread::spawn(move || {
            let worker = match front {
                Front::Threads if setup.drains => {
                    return build!(blocking, register_batch).drain().map(|_| None).unwrap();
                }
                Front::Threads => return Some(build!(blocking, register_batch).run(stop).unwrap()),
                Front::Futures => build!(r#async, register_batch),
                Front::ThreadsBesideFutures => build!(r#async, register_blocking_batch),
            };
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
            if setup.drains {
                runtime.block_on(worker.drain()).map(|_| None)
            } else {
                runtime.block_on(worker.run(stop)).map(Some)
            }
            .unwrap()
        })
    }

    /// Returns the jobs of each call.
    fn drain(&self, setup: Setup) -> Vec<Vec<JobId>> {
        self.start(Setup { drains: true, ..setup }).join().unwrap();
        self.calls.try_iter().collect()
    }

    fn call(&self) -> Vec<JobId> {
        self.calls.recv_timeout(TIMEOUT).unwrap()
    }

    fn stop(&self, worker: JoinHandle<Option<ShutdownReport>>) -> ShutdownReport {
        self.stop.cancel();
        worker.join().unwrap().unwrap()
    }

    fn texts(&mut self, sql: &str) -> Vec<String> {
        self.client.query(sql, &[]).unwrap().iter().map(|row| row.get(0)).collect()
    }

    /// The status of each job, its failures and the events of its runs.
    fn jobs(&mut self) -> Vec<String> {
        self.texts(
            "SELECT concat_ws(' ', status, failure_count, \
               (SELECT string_agg(e.event, ' ' ORDER BY e.run_no) FROM journal_entries e WHERE e.job_id = j.id AND e.run_no > 0)) \
             FROM jobs j ORDER BY id",
        )
    }

    fn wait_for(&mut self, jobs: &[&str]) {
        let began = Instant::now();
        while self.jobs() != jobs {
            assert!(began.elapsed() < TIMEOUT, "{:?} instead of {jobs:?} on {:?}", self.jobs(), self.front);
            thread::sleep(Duration::from_millis(30));
        }
    }
}

const COMPLETED: &str = "completed 0 completed";
const RETRIED: &str = "pending 1 retried";

fn sizes(calls: &[Vec<JobId>]) -> Vec<usize> {
    calls.iter().map(Vec::len).collect()
}

#[test]
fn a_backlog_runs_in_full_batches_and_each_job_once() {
    for front in [Front::Threads, Front::Futures, Front::ThreadsBesideFutures] {
        let mut site = Site::new(front);
        let ids = site.enqueue(vec![Item::Completes; 250]);
        let calls = site.drain(of(Batch::up_to(100)));
        assert_eq!((sizes(&calls), calls.concat()), (vec![100, 100, 50], ids));
        assert_eq!(site.jobs(), [COMPLETED; 250]);
    }
}

#[test]
fn each_job_has_its_own_outcome_and_one_without_has_failed() {
    on_both(|site| {
        site.enqueue([Item::Completes, Item::Fails, Item::Dies, Item::Pauses, Item::IsLeftOut]);
        site.client.batch_execute("SELECT enqueue('item', '42')").unwrap();
        site.enqueue([Item::Completes]);
        assert_eq!(sizes(&site.drain(of(Batch::up_to(10)))), [6], "the job that can't be decoded is not in the call");
        let (dead, paused, unread) = ("dead 1 dead", "pending 0 paused", "pending 0 retried");
        assert_eq!(site.jobs(), [COMPLETED, RETRIED, dead, paused, RETRIED, unread, COMPLETED]);
        let notes = site.texts("SELECT note FROM journal_entries WHERE event = 'retried' ORDER BY job_id");
        assert!(
            notes[0] == "no luck" && notes[1].contains("without an outcome") && notes[2].contains("decode"),
            "{notes:?}"
        );
    });
}

#[test]
fn the_error_of_a_call_is_the_result_of_its_jobs_without_an_outcome() {
    on_both(|site| {
        site.enqueue([Item::Completes, Item::Refuses, Item::Completes]);
        site.drain(of(Batch::up_to(10)));
        assert_eq!(site.jobs(), [COMPLETED, RETRIED, RETRIED]);
        assert_eq!(site.texts("SELECT note FROM journal_entries WHERE event = 'retried'"), ["503"; 2]);
    });
}

#[test]
fn the_wait_of_one_job_is_no_failure_of_the_others() {
    let mut site = Site::new(Front::Futures);
    site.enqueue([Item::Completes, Item::Sleeps, Item::Completes]);
    site.drain(of(Batch::up_to(10)));
    assert_eq!(site.jobs(), [COMPLETED, "pending 0 paused", "completed 0 released completed"]);
}

#[test]
fn after_a_panic_jobs_run_alone_and_only_the_cause_fails() {
    on_both(|site| {
        let ids = site.enqueue([Item::Completes, Item::IsLeftOut, Item::Panics, Item::Completes]);
        let calls = site.drain(Setup { slots: 4, ..of(Batch::up_to(10)) });
        assert_eq!((sizes(&calls), &calls[1..].concat()[..]), (vec![4, 1, 1, 1], &ids[1..]));
        let again = ["pending 1 released retried", "dead 1 released dead", "completed 0 released completed"];
        assert_eq!(site.jobs(), [&[COMPLETED], &again[..]].concat());
    });
}

#[test]
fn a_batch_has_no_more_bytes_than_allowed() {
    on_both(|site| {
        let lengths = [10, 10, 900, 10, 3_000, 400, 400, 400, 10];
        let ids = site.enqueue(lengths.map(|length| Item::Large("x".repeat(length))));
        let calls = site.drain(of(Batch::up_to(100).max_bytes(1_000)));
        let bytes = |id: &JobId| lengths[ids.iter().position(|it| it == id).unwrap()] + r#"{"Large":""}"#.len();
        assert!(
            calls.iter().all(|call| call.len() == 1 || call.iter().map(bytes).sum::<usize>() <= 1_000),
            "{calls:?}"
        );
        assert!(calls.len() < ids.len() && calls.concat().len() == ids.len(), "{calls:?}");
        assert!(site.jobs().iter().all(|job| job.starts_with("completed 0")));
    });
}

#[test]
fn jobs_that_do_not_fit_use_up_little_of_a_rate() {
    let mut site = Site::new(Front::Threads);
    site.queue.set_limits("item", None, Limits::none().rate_in_all(250, HOUR).burst(250)).unwrap();
    site.enqueue((0..200).map(|nth| Item::Large("x".repeat(if nth < 20 { 1 } else { 500 }))));
    site.drain(of(Batch::up_to(500).max_bytes(10_000)));
    assert!(site.jobs().iter().all(|job| job.starts_with("completed 0")));
}

#[test]
fn limits_count_jobs_and_ordered_lanes_keep_their_order() {
    on_both(|site| {
        site.queue.set_limits("item", None, Limits::none().in_all(7).ordered()).unwrap();
        let jobs = (0..60).map(|nth| Submit::new(Item::Completes).lane((nth % 10).to_string()));
        let first = site.queue.enqueue_many(jobs).unwrap()[0].id.get();
        let calls = site.drain(of(Batch::up_to(100)));
        assert_eq!(sizes(&calls).into_iter().max(), Some(7));
        for lane in 0..10 {
            let of_lane =
                |call: &Vec<JobId>| Vec::from_iter(call.iter().map(|id| id.get() - first).filter(|it| it % 10 == lane));
            let each: Vec<_> = calls.iter().map(of_lane).filter(|jobs| !jobs.is_empty()).collect();
            assert_eq!(each, Vec::from_iter((0..6).map(|nth| vec![10 * nth + lane])));
        }
    });
}

#[test]
fn batches_share_a_limit_among_priorities() {
    // The limit cuts each batch short, or lets it fill while a slot stays free.
    for (size, limit, slots) in [(50, 20, 2), (10, 10, 2)] {
        // The core decides the shares.
        for front in test_support::front_ends([Front::Threads, Front::Futures]) {
            let site = &mut Site::new(front);
            site.queue.set_limits("item", None, Limits::none().in_all(limit)).unwrap();
            let tiers = [Priority::High, Priority::Normal, Priority::Low].into_iter().cycle();
            let jobs = tiers.take(6_000).map(|tier| Submit::new(Item::Lasts).priority(tier));
            let first = site.queue.enqueue_many(jobs).unwrap()[0].id.get();
            let worker = site.start(Setup { slots, priority_ratio: Some(2), ..of(Batch::up_to(size)) });
            let mut shares = [0_usize; 3];
            for id in std::iter::repeat_with(|| site.call()).flatten().take(2_000) {
                shares[usize::try_from((id.get() - first) % 3).unwrap()] += 1;
            }
            site.stop(worker);
            // Chance decides which priority gets the larger claims.
            let are_kept = shares.iter().zip([1_000, 500, 500]).all(|(found, wanted)| *found >= wanted * 2 / 5);
            assert!(are_kept, "batches of {size}, a limit of {limit}, {slots} slots: {shares:?}");
        }
    }
}

#[test]
fn a_batch_that_lingers_starts_when_it_is_full_and_leaves_cancelled_jobs_out() {
    on_both(|site| {
        let worker = site.start(of(Batch::up_to(3).linger(HOUR)));
        let mut ids = site.enqueue([Item::Completes, Item::Completes]);
        site.queue.cancel(ids.remove(0)).unwrap();
        ids.extend(site.enqueue(vec![Item::Completes; 3]));
        assert_eq!(site.call(), ids[..3]);
        site.wait_for(&["cancelled 0", COMPLETED, COMPLETED, COMPLETED, "pending 0"]);
        assert_eq!(site.stop(worker).released, 0);
        assert!(site.calls.try_recv().is_err());
    });
}

#[test]
fn a_job_with_a_deadline_shortens_the_linger() {
    for lane in [None, Some("7")] {
        let site = Site::new(Front::Threads);
        let worker = site.start(of(Batch::up_to(3).linger(HOUR)));
        let patient = site.queue.enqueue(lane.into_iter().fold(Submit::new(Item::Completes), Submit::lane)).unwrap().id;
        let urgent = || Submit::new(Item::Completes).start_within(Duration::from_secs(2));
        // On a busy machine, the job may expire before its claim.
        let call = (0..20).find_map(|_| {
            site.queue.enqueue(lane.into_iter().fold(urgent(), Submit::lane)).unwrap();
            site.calls.recv_timeout(Duration::from_secs(5)).ok()
        });
        assert!(call.is_some_and(|call| call.contains(&patient) && call.len() < 3), "it starts before it is full");
        site.stop(worker);
    }
}

#[test]
fn a_batch_completes_in_its_transaction_or_not_at_all() {
    on_both(|site| {
        site.enqueue([Item::Stores(true), Item::Dies, Item::Stores(true), Item::Stores(false), Item::Stores(false)]);
        site.drain(of(Batch::up_to(3)));
        assert_eq!(site.jobs(), [COMPLETED, "dead 1 dead", COMPLETED, RETRIED, RETRIED]);
        assert_eq!(site.texts("SELECT count(*)::text FROM effect"), ["1"]);
        let stored = "SELECT note FROM jobs WHERE status = 'completed' AND attachment::text = id::text";
        assert_eq!(site.texts(stored), ["stored"; 2]);
    });
}

#[test]
fn a_batch_that_has_lost_a_job_does_not_complete_in_its_transaction() {
    on_both(|site| {
        let ids = site.enqueue([Item::Waits, Item::Stores(true), Item::Stores(true)]);
        let worker = site.start(of(Batch::up_to(3).linger(HOUR)));
        site.call();
        site.client.execute("UPDATE live SET claimed_by = 'another' WHERE id = $1", &[&ids[2].get()]).unwrap();
        site.gate.cancel();
        site.wait_for(&[COMPLETED, RETRIED, "claimed 0"]);
        assert_eq!(site.texts("SELECT count(*)::text FROM effect"), ["0"]);
        site.stop(worker);
    });
}

#[test]
fn a_timeout_fails_the_jobs_without_an_outcome() {
    on_both(|site| {
        site.enqueue([Item::Completes, Item::Waits, Item::Completes]);
        let worker = site.start(Setup { timeout: Some(Duration::from_secs(3)), ..of(Batch::up_to(3).linger(HOUR)) });
        site.wait_for(&[COMPLETED, RETRIED, RETRIED]);
        site.gate.cancel();
        assert_eq!(site.stop(worker).timed_out, 2);
    });
}

#[test]
fn a_shutdown_drops_a_future_and_waits_for_a_thread() {
    on_both(|site| {
        site.enqueue([Item::Completes, Item::Waits, Item::Completes]);
        let worker = site.start(Setup { shutdown_timeout: Duration::ZERO, ..of(Batch::up_to(3).linger(HOUR)) });
        site.wait_for(&[COMPLETED, "claimed 0", "claimed 0"]);
        site.stop.cancel();
        if site.front == Front::Threads {
            site.gate.cancel();
        }
        site.stop(worker);
        let rest = if site.front == Front::Threads { COMPLETED } else { "pending 0 released" };
        assert_eq!(site.jobs(), [COMPLETED, rest, rest]);
    });
}
