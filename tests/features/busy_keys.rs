//! Keys that one transaction after another holds.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "a test starts threads")]

use std::time::Duration;

use postgres::{Client, NoTls};
use serde::{Deserialize, Serialize};
use test_support::cluster;
use test_support::wait::{for_a_while, until};
use venturi::blocking::{Handler, Queue, Worker};
use venturi::lanes::Limits;
use venturi::{CancellationToken, Context, JobId, JobStatus, Outcome, Priority, Submit, Task, TaskError};

use crate::harness::spare::SpareSchema;

/// It works for so many milliseconds.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "feed")]
struct Feed(u64);

impl Handler<()> for Feed {
    fn handle(&self, _: &mut Context<()>, _: &()) -> Result<Outcome, TaskError> {
        for_a_while(Duration::from_millis(self.0), "the handler works");
        Ok(Outcome::completed())
    }
}

/// A producer that begins its next transaction with the commit of the last one.
struct Producer {
    client: Client,
    call: String,
}

impl Producer {
    /// Also returns the job that it holds.
    fn begin(schema: &SpareSchema, options: &str) -> (Self, JobId) {
        let mut client = Client::connect(&cluster::shared_url().unwrap(), NoTls).unwrap();
        let call = format!("SELECT {}.enqueue('feed', '0', {options})", schema.name());
        let job: i64 = client.query_one(&call, &[]).unwrap().get(0);
        client.batch_execute("BEGIN").unwrap();
        assert_eq!(client.query_one(&call, &[]).unwrap().get::<_, i64>(0), job);
        (Self { client, call }, job.into())
    }

    fn go_on(&mut self) {
        for_a_while(Duration::from_millis(700), "the request works in its transaction");
        self.client.batch_execute(&format!("COMMIT; BEGIN; {}", self.call)).unwrap();
    }
}

/// A worker has said that the kind replaces.
fn declared_schema() -> SpareSchema {
    let schema = SpareSchema::new();
    Worker::builder(()).database(schema.database()).register::<Feed>().build().unwrap().drain().unwrap();
    schema
}

fn beside_a_worker(schema: &SpareSchema, work: impl FnOnce()) {
    let worker = Worker::builder(()).database(schema.database()).concurrency(1).register::<Feed>().build().unwrap();
    let stop = CancellationToken::new();
    let thread = std::thread::spawn({
        let stop = stop.clone();
        move || worker.run(stop)
    });
    work();
    stop.cancel();
    thread.join().unwrap().unwrap();
}

/// The jobs of the backlog are newer, and keep the worker busy for longer than a test waits.
fn runs_although_busy(options: &str, limits: Limits, backlog: usize) {
    let schema = declared_schema();
    let queue = Queue::connect(&schema.database()).unwrap();
    if limits != Limits::none() {
        queue.set_limits("feed", None, limits).unwrap();
    }
    let (mut producer, job) = Producer::begin(&schema, options);
    let newer = |_| if options.contains("lane") { Submit::new(Feed(300)).lane("l") } else { Submit::new(Feed(300)) };
    queue.enqueue_many((0..backlog).map(newer)).unwrap();
    beside_a_worker(&schema, || {
        until(&format!("the job with {options} runs"), || {
            producer.go_on();
            queue.job(job).unwrap().unwrap().status == JobStatus::Completed
        });
    });
}

#[test]
fn the_job_of_a_busy_key_runs_beside_an_idle_worker() {
    runs_although_busy("dedup_key => 'k'", Limits::none(), 0);
    runs_although_busy("on_duplicate => 'coalesce', notify => false", Limits::none(), 0);
}

#[test]
fn the_job_of_a_busy_key_runs_after_its_delay_or_the_bound_of_its_debounce() {
    runs_although_busy("dedup_key => 'k', on_duplicate => 'keep', delay => 1", Limits::none(), 0);
    runs_although_busy("dedup_key => 'k', debounce => 1, debounce_at_most => 2", Limits::none(), 0);
}

#[test]
fn the_job_of_a_busy_key_runs_in_a_lane() {
    runs_although_busy("dedup_key => 'k', lane => 'l'", Limits::none().ordered(), 0);
    runs_although_busy("on_duplicate => 'coalesce', lane => 'l'", Limits::none().per_lane(1), 500);
}

#[test]
fn newer_jobs_do_not_overtake_the_job_of_a_busy_key_forever() {
    runs_although_busy("dedup_key => 'k'", Limits::none(), 500);
    runs_although_busy("dedup_key => 'k'", Limits::none().in_all(1), 500);
}

#[test]
fn a_busy_key_has_one_job_while_its_lane_is_full() {
    let schema = declared_schema();
    let queue = Queue::connect(&schema.database()).unwrap();
    queue.set_limits("feed", None, Limits::none().per_lane(0)).unwrap();
    let (mut producer, job) = Producer::begin(&schema, "dedup_key => 'k', lane => 'l'");
    beside_a_worker(&schema, || (0..4).for_each(|_| producer.go_on()));
    assert_eq!(producer.client.query_one(&producer.call, &[]).unwrap().get::<_, i64>(0), job.get());
}

#[test]
fn only_another_payload_lowers_the_priority_of_a_pending_job() {
    let schema = SpareSchema::new();
    let queue = Queue::connect(&schema.database()).unwrap();
    let calls = [(1, Priority::Normal), (1, Priority::High), (1, Priority::Low), (2, Priority::Low)];
    let priorities = calls.map(|(payload, priority)| {
        let job = queue.enqueue(Submit::new(Feed(payload)).dedup_key("k").priority(priority)).unwrap().id;
        queue.job(job).unwrap().unwrap().priority
    });
    assert_eq!(priorities, [Priority::Normal, Priority::High, Priority::High, Priority::Low]);
}
