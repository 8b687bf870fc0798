//! Moves and notifications on a Citus cluster, on both front-ends. `scripts/test-citus` runs this.
#![allow(clippy::expect_used, clippy::disallowed_methods, reason = "the bans are for the library; a test may panic")]

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::Duration;

use postgres::{Client, NoTls};
use serde::{Deserialize, Serialize};
use test_support::cluster;
use test_support::wait::until;
use venturi::blocking::Queue;
use venturi::testing::TestSchema;
use venturi::{CancellationToken, Context, Database, ErrorKind, JobId, JobStatus, Outcome, Task, TaskError};

#[derive(Serialize, Deserialize)]
struct Invoice;

impl Task for Invoice {
    const KIND: &'static str = "invoice";
    type Carry = ();
}

const HOUR: Duration = Duration::from_secs(3_600);

/// How often each job has run.
type Runs = Arc<Mutex<BTreeMap<JobId, usize>>>;

fn note(context: &Context<()>, runs: &Runs) -> Outcome {
    *runs.lock().expect("no panic").entry(context.job_id()).or_default() += 1;
    Outcome::completed()
}

impl venturi::blocking::Handler<Runs> for Invoice {
    fn handle(&self, context: &mut Context<()>, runs: &Runs) -> Result<Outcome, TaskError> {
        Ok(note(context, runs))
    }
}

impl venturi::r#async::Handler<Runs> for Invoice {
    async fn handle(&self, context: &mut Context<()>, runs: &Runs) -> Result<Outcome, TaskError> {
        Ok(note(context, runs))
    }
}

fn on_threads(database: Database, runs: Runs, done: CancellationToken) {
    let worker = venturi::blocking::Worker::builder(runs).database(database).register::<Invoice>().concurrency(64);
    worker.poll_max(HOUR).build().expect("a worker").run(done).expect("it stops well");
}

fn in_futures(database: Database, runs: Runs, done: CancellationToken) {
    let worker = venturi::r#async::Worker::builder(runs).database(database).register::<Invoice>().concurrency(64);
    let worker = worker.poll_max(HOUR).build().expect("a worker");
    tokio::runtime::Runtime::new().expect("a runtime").block_on(worker.run(done)).expect("it stops well");
}

/// Stops the worker, even if the test fails.
struct End<'a>(&'a CancellationToken);

impl Drop for End<'_> {
    fn drop(&mut self) {
        self.0.cancel();
    }
}

/// A schema with a worker, which ends with the test.
fn serve(test: impl Fn(&TestSchema, &Queue, &Runs)) {
    let url = cluster::shared_url().expect("a server");
    for serve in [on_threads, in_futures] {
        let schema = TestSchema::within(&Database::new(&url).expect("a DSN")).expect("a schema");
        let queue = Queue::connect(&schema.database()).expect("a queue");
        let (runs, done) = (Runs::default(), CancellationToken::new());
        thread::scope(|threads| {
            threads.spawn(|| serve(schema.database(), Arc::clone(&runs), done.clone()));
            let _end = End(&done);
            test(&schema, &queue, &runs);
        });
    }
}

#[test]
#[ignore = "it needs Citus: scripts/test-citus"]
fn a_waiting_worker_hears_of_a_job_at_once() {
    serve(|_, queue, runs| {
        queue.enqueue(Invoice).expect("enqueued");
        until("the worker is at work", || runs.lock().expect("no panic").len() == 1);
        // Let it fall idle. It would look by itself after an hour.
        thread::sleep(Duration::from_secs(1));
        queue.enqueue(Invoice).expect("enqueued");
        until("the job runs", || runs.lock().expect("no panic").len() == 2);
    });
}

#[test]
#[ignore = "it needs Citus: scripts/test-citus"]
fn no_job_is_lost_while_the_schema_moves_to_another_node() {
    serve(|schema, queue, runs| {
        let mut client = Client::connect(&cluster::shared_url().expect("a server"), NoTls).expect("a connection");
        let moves = format!(
            "SELECT citus_schema_move('{0}', n.nodename, n.nodeport) FROM pg_dist_node n \
             WHERE n.shouldhaveshards AND n.nodeport <> (SELECT s.nodeport FROM citus_shards s \
             WHERE s.table_name = '{0}.live'::regclass) LIMIT 1",
            schema.name()
        );
        let mut enqueued = 0;
        thread::scope(|threads| {
            let moving = threads.spawn(|| client.query(&moves, &[]).expect("it moves").len());
            while !moving.is_finished() {
                // While the schema is locked, this waits. On a busy machine it may time out, and must then have stored nothing.
                match queue.enqueue_many((0..50).map(|_| Invoice)) {
                    Ok(jobs) => enqueued += jobs.len(),
                    Err(error) => assert_eq!(error.kind(), ErrorKind::NotEnqueued, "{error}"),
                }
            }
            assert_eq!(moving.join().expect("it ends"), 1, "there is another node");
        });
        enqueued += queue.enqueue_many((0..50).map(|_| Invoice)).expect("enqueued").len();
        let completed = || {
            let kinds = queue.stats().expect("an answer").kinds;
            kinds.values().all(|kind| kind.ready + kind.claimed == 0)
        };
        until("all jobs have run", completed);
        let runs = runs.lock().expect("no panic");
        assert_eq!(runs.len(), enqueued);
        let again = runs.values().filter(|runs| **runs > 1).count();
        assert_eq!(again, 0, "of {enqueued} jobs");
        let dead = queue.jobs(venturi::JobFilter::new().status(JobStatus::Dead)).expect("an answer").jobs;
        assert!(dead.is_empty());
    });
}
