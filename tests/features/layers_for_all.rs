//! A layer surrounds each handler of its worker, or `build` refuses the worker.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::fmt::Debug;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use venturi::r#async::{self, Worker, WorkerBuilder};
use venturi::{
    Batch, BatchJob, Context, Database, Error, ErrorKind, Outcome, RunInfo, Task, TaskError, Tracing, blocking,
};

use super::site::Site;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "export")]
struct Export;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "mail")]
struct Mail;

impl blocking::Handler<()> for Export {
    fn handle(&self, _: &mut Context<()>, (): &()) -> Result<Outcome, TaskError> {
        Ok(Outcome::completed())
    }
}

impl blocking::BatchHandler<()> for Export {
    fn handle_batch(_: &mut [BatchJob<Self>], (): &()) -> Result<(), TaskError> {
        Ok(())
    }
}

impl r#async::BatchHandler<()> for Export {
    async fn handle_batch(_: &mut [BatchJob<Self>], (): &()) -> Result<(), TaskError> {
        Ok(())
    }
}

/// Holds back each job for an hour. It knows nothing of batches.
struct Suspended;

impl r#async::Middleware for Suspended {
    async fn around(&self, _: &RunInfo<'_>, _: r#async::Next<'_>) -> Result<Outcome, TaskError> {
        Ok(Outcome::pause_in(Duration::from_secs(3_600)))
    }
}

fn suspended(_: &RunInfo<'_>, _: blocking::Next<'_>) -> Result<Outcome, TaskError> {
    Ok(Outcome::pause_in(Duration::from_secs(3_600)))
}

fn unused_database() -> Database {
    Database::new("host=localhost").unwrap()
}

fn builder() -> WorkerBuilder {
    Worker::recommended(()).database(unused_database()).register_fn(async |_: Mail| ())
}

#[track_caller]
fn assert_refused(built: Result<impl Debug, Error>, advice: &str) {
    let error = built.unwrap_err();
    let message = error.to_string();
    assert_eq!(error.kind(), ErrorKind::Config);
    assert!(message.contains("\"export\"") && message.contains(advice), "{message}");
    assert!(message.to_lowercase().contains("suspended"), "{message}");
}

#[test]
fn a_layer_that_would_skip_a_handler_on_a_thread_is_refused() {
    let registrations: [fn(WorkerBuilder) -> WorkerBuilder; 5] = [
        |builder| builder.register_fn(|_: Export| ()),
        |builder| builder.register_blocking::<Export>(),
        |builder| builder.register_blocking_capped::<Export>(1),
        |builder| builder.register_blocking_reserved::<Export>(1),
        |builder| builder.register_blocking_batch::<Export>(Batch::up_to(2)),
    ];
    for register in registrations {
        assert_refused(register(builder().middleware(Suspended)).build(), "blocking_middleware");
        let traced = register(builder()).blocking_middleware(Tracing::new());
        assert_refused(traced.middleware(Suspended).build(), "blocking_middleware");
    }
    let two = builder().middleware(Suspended).middleware(Suspended).blocking_middleware(suspended);
    assert_refused(two.register_blocking::<Export>().build(), "blocking_middleware");
}

#[test]
fn a_layer_that_would_skip_a_batch_is_refused() {
    let batch = Batch::up_to(2);
    assert_refused(builder().middleware(Suspended).register_batch::<Export>(batch).build(), "around_batch");
    let on_threads = builder().blocking_middleware(suspended).register_blocking_batch::<Export>(batch);
    assert_refused(on_threads.build(), "around_batch");
    let threads = blocking::Worker::recommended(()).database(unused_database()).middleware(suspended);
    assert_refused(threads.register_batch::<Export>(batch).build(), "around_batch");
}

#[test]
fn a_layer_with_its_counterpart_holds_back_the_jobs_of_both_sorts_of_handler() {
    let site = Site::<()>::of(true);
    let jobs = [site.queue.enqueue(Export).unwrap().id, site.queue.enqueue(Mail).unwrap().id];
    let builder = builder().database(site.schema.database()).register_fn(|_: Export| ());
    let worker = builder.middleware(Tracing::new()).middleware(Suspended).blocking_middleware(suspended).build();
    futures_lite::future::block_on(worker.unwrap().drain()).unwrap();
    assert_eq!(jobs.map(|job| site.hours_until(job)), [1, 1]);
}
