//! Tests things that only the async front-end has: a spawner, a future that can be dropped, and a handler that never
//! yields.

use std::sync::Arc;
use std::time::Duration;

use futures_lite::future;
use test_support::wait::{TIMEOUT, eventually};
use venturi::r#async::{BoxFuture, Queue, Worker, WorkerBuilder, migrate};
use venturi::{CancellationToken, Database, ErrorKind, LeftReason};

use crate::harness::front::{Front, Running, WorkerSpec};
use crate::harness::lab::Lab;
use crate::harness::probe::{Kind, Other, Plain, Probe, Step, job};
use crate::harness::stage::Stage;

const MS: Duration = Duration::from_millis(1);

fn worker(stage: &Stage<'_>) -> WorkerBuilder<Arc<Lab>> {
    Worker::builder(Arc::clone(&stage.lab)).database(stage.fixture.database()).register::<Probe<Plain>>().concurrency(1)
}

/// The spawner runs nothing, so the worker gives up. No job may suffer from that.
fn gives_up(front: &dyn Front, spawner: impl Fn(BoxFuture) + Send + Sync + 'static) {
    let stage = Stage::new(front);
    let id = stage.enqueue(job("thrown away"));
    let run = worker(&stage).spawner(spawner).build().expect("a worker").run(CancellationToken::new());
    let error = future::block_on(run).expect_err("nothing runs");
    assert_eq!(error.kind(), ErrorKind::Spawner, "{error}");
    let row = stage.fixture.job(id);
    assert_eq!((row.status.as_str(), row.failure_count, stage.starts("thrown away")), ("pending", 0, 0));
    assert!(stage.fixture.events(id).iter().all(|event| event == "released"));
}

pub(crate) fn a_spawner_that_throws_runs_away_ends_the_worker(front: &dyn Front) {
    gives_up(front, drop);
}

pub(crate) fn a_spawner_that_panics_ends_the_worker(front: &dyn Front) {
    gives_up(front, |_| panic!("no capacity"));
}

pub(crate) fn a_spawner_that_fails_now_and_then_costs_no_job_a_failure(front: &dyn Front) {
    let stage = Stage::new(front);
    let calls = std::sync::atomic::AtomicU32::new(0);
    let spawner = move |run: BoxFuture| {
        if calls.fetch_add(1, std::sync::atomic::Ordering::Relaxed) % 2 == 1 {
            drop(std::thread::spawn(|| future::block_on(run)));
        }
    };
    let id = stage.enqueue(job("second try"));
    let shutdown = CancellationToken::new();
    let run = worker(&stage).spawner(spawner).build().expect("a worker").run(shutdown.clone());
    let thread = std::thread::spawn(move || future::block_on(run));
    let row = stage.fixture.wait_status(id, "completed");
    assert_eq!((row.run_count, row.failure_count), (2, 0));
    assert_eq!(stage.fixture.events(id), ["released", "completed"]);
    shutdown.cancel();
    thread.join().expect("no panic").expect("a report");
}

/// The handler is inside the dropped future, or on its own executor.
pub(crate) fn a_worker_whose_future_is_dropped_gives_its_jobs_back(front: &dyn Front) {
    for spawning in [false, true] {
        let stage = Stage::new(front);
        let id = stage.enqueue(job("abandoned").waiting("never"));
        let mut builder = worker(&stage);
        if spawning {
            builder = builder.spawner(|run: BoxFuture| drop(std::thread::spawn(|| future::block_on(run))));
        }
        let run = builder.build().expect("a worker").run(CancellationToken::new());
        let dropped = CancellationToken::new();
        let until = dropped.clone();
        let thread =
            std::thread::spawn(move || future::block_on(future::or(async { drop(run.await) }, until.cancelled())));
        stage.wait_start("abandoned", 1);
        dropped.cancel();
        thread.join().expect("no panic");
        let row = stage.fixture.wait_status(id, "pending");
        assert_eq!((row.failure_count, stage.fixture.events(id)), (0, vec!["released".to_owned()]));
        stage.fixture.wait_no_backends();
    }
}

/// The handler keeps its own thread busy. `run` must still return in time and report the job.
pub(crate) fn a_future_that_never_yields_is_left_claimed(front: &dyn Front) {
    let stage = Stage::new(front);
    let spec = WorkerSpec { shutdown_timeout: Some(100 * MS), abort_grace: Some(400 * MS), ..WorkerSpec::serial() };
    let running = stage.work(&spec);
    let id = stage.enqueue(job("deaf").run([Step::Block(Duration::from_secs(8))]));
    stage.wait_start("deaf", 1);
    let report = running.stop();
    let left: Vec<_> = report.left_claimed.iter().map(|left| (left.job.get(), left.kind, left.reason)).collect();
    assert_eq!(left, [(id, "plain", LeftReason::NotStopped)]);
    let row = stage.fixture.job(id);
    assert_eq!((row.status.as_str(), row.failure_count), ("claimed", 0));
}

pub(crate) fn one_worker_runs_futures_and_threads_each_by_its_own_rules(front: &dyn Front) {
    let stage = Stage::new(front);
    let shutdown = CancellationToken::new();
    let builder = worker(&stage).register_blocking::<Probe<Other>>().concurrency(2).shutdown_timeout(200 * MS);
    let run = builder.build().expect("a worker").run(shutdown.clone());
    let (end, ends) = std::sync::mpsc::channel();
    std::thread::spawn(move || end.send(future::block_on(run)));
    let running = stage.keep(Running::new(shutdown, ends));
    let future = stage.enqueue(job("future").waiting("end"));
    let thread = stage.enqueue(job("thread").of(Kind::Other).waiting("end"));
    stage.wait_starts(2);
    running.tell_to_stop();
    // The future is dropped when its time is over. The worker waits for the thread.
    stage.fixture.wait_status(future, "pending");
    assert_eq!((stage.fixture.job(thread).status.as_str(), running.has_ended()), ("claimed", false));
    stage.open("end");
    let report = running.end_within(TIMEOUT).expect("a report");
    assert_eq!((report.settled, report.released, report.left_claimed.len()), (1, 1, 0), "{report:?}");
    assert_eq!(stage.fixture.job(thread).status, "completed");
    assert_eq!((stage.fixture.events(future), stage.starts("future")), (vec!["released".to_owned()], 1));
}

pub(crate) fn a_migration_that_is_dropped_leaves_no_session(front: &dyn Front) {
    let stage = Stage::new(front);
    drop_a_migration(&stage, stage.fixture.database());
}

/// Another session holds the lock of migrations, so the server lets this one wait without a limit.
pub(crate) fn drop_a_migration(stage: &Stage<'_>, database: Database) {
    let mut other = stage.fixture.session();
    let lock = "SELECT pg_advisory_lock(hashtextextended('venturi migrate ' || current_schema(), 0))";
    other.execute(lock, &[]).expect("the lock is free");
    let dropped = CancellationToken::new();
    let until = dropped.clone();
    let migration = async move { migrate(&database).await.expect("nothing goes wrong") };
    let thread = std::thread::spawn(move || future::block_on(future::or(migration, until.cancelled())));
    eventually("it waits", || (!stage.fixture.blocked_backends().is_empty()).then_some(()));
    dropped.cancel();
    thread.join().expect("no panic");
    stage.fixture.wait_no_backends();
}

pub(crate) fn an_enqueue_that_is_dropped_may_be_stored_and_one_that_never_began_is_not(front: &dyn Front) {
    let stage = Stage::new(front);
    let live = || stage.fixture.number("SELECT count(*) FROM live");
    let queue = future::block_on(Queue::connect(&stage.fixture.database())).expect("a queue");
    let task = |tag: String| Probe::<Plain>::from(job(tag).script);
    drop(queue.enqueue(task("never".to_owned())));
    let begun = Box::pin(queue.enqueue(task("begun".to_owned())));
    stage.fixture.run("BEGIN; LOCK TABLE live IN SHARE MODE");
    assert!(future::block_on(future::poll_once(begun)).is_none(), "the answer takes its time");
    stage.fixture.run("ROLLBACK");
    eventually("the job is stored all the same", || (live() == 1).then_some(()));
    let many = Box::pin(queue.enqueue_many((0..50_000).map(|nth| task(format!("{nth}")))));
    assert!(future::block_on(future::poll_once(many)).is_none(), "only the first batch has been sent");
    let first = eventually("the first batch is stored", || Some(live()).filter(|count| *count > 1));
    // This call comes after all earlier ones.
    future::block_on(queue.enqueue(task("last".to_owned()))).expect("stored");
    assert_eq!(live(), first + 1);
}
