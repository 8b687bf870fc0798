//! Steps, children and timeouts in a trace.

use std::sync::LazyLock;
use std::time::Duration;

use futures_lite::future::block_on;
use serde::{Deserialize, Serialize};
use test_support::wait::eventually;
use venturi::{Batch, BatchJob, Context, JobFilter, Outcome, Submit, Task, TaskError, Tracing, r#async, blocking};

use super::{Fields, SEEN};
use crate::features::import::{Import, Page};
use crate::harness::spare::SpareSchema;

/// Some fields of each closed span in which the field `key` begins with `start`.
fn spans(key: &str, start: &str, fields: &[&str]) -> Vec<String> {
    let line = |span: &Fields| Vec::from_iter(fields.iter().filter_map(|name| span.get(*name).cloned())).join(", ");
    let all = SEEN.spans.lock().expect("whole");
    all.iter().filter(|span| span.get(key).is_some_and(|value| value.starts_with(start))).map(line).collect()
}

#[test]
fn executed_steps_have_spans_and_children_inherit_the_trace() -> Result<(), TaskError> {
    LazyLock::force(&SEEN);
    for front in ["threads", "futures"] {
        let schema = SpareSchema::new();
        let queue = blocking::Queue::connect(&schema.database())?;
        queue.enqueue(Submit::new(Import(front.into())).trace("request"))?;
        if front == "threads" {
            let worker = blocking::Worker::builder(()).database(schema.database()).middleware(Tracing::new());
            worker.register::<Import>().register::<Page>().build()?.drain()?;
        } else {
            let worker = r#async::Worker::builder(()).database(schema.database()).middleware(Tracing::new());
            block_on(worker.register::<Import>().register::<Page>().build()?.drain())?;
        }
        let expected = [
            "nested, step, completed",
            "read, run, completed",
            "charge, run, 1, failed, ERROR, busy",
            "charge, run, 2, completed",
        ];
        let steps = spans("step", front, &["step", "parent", "attempt", "outcome", "otel.status_code", "error"]);
        assert_eq!(steps, expected.map(|rest| format!("{front} {rest}")));
        let mut pages = schema.jobs(JobFilter::new().kind("page"))?;
        pages.sort_by_key(|page| page.id);
        assert_eq!(Vec::from_iter(pages.iter().map(|page| page.trace.as_deref())), [Some("request"), Some("own")]);
    }
    Ok(())
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "hang", attempts = 1)]
struct Hang;

impl blocking::Handler<()> for Hang {
    fn handle(&self, context: &mut Context<()>, (): &()) -> Result<Outcome, TaskError> {
        context.token().wait();
        Ok(Outcome::completed())
    }
}

impl r#async::Handler<()> for Hang {
    async fn handle(&self, _: &mut Context<()>, (): &()) -> Result<Outcome, TaskError> {
        std::future::pending().await
    }
}

impl r#async::BatchHandler<()> for Hang {
    async fn handle_batch(_: &mut [BatchJob<Self>], (): &()) -> Result<(), TaskError> {
        std::future::pending().await
    }
}

#[test]
fn a_timeout_is_an_error_in_the_span() -> Result<(), TaskError> {
    LazyLock::force(&SEEN);
    let timeout = Some(Duration::from_millis(200));
    for name in ["hung-thread", "hung-future", "hung-batch"] {
        let schema = SpareSchema::new();
        blocking::Queue::connect(&schema.database())?.enqueue(Hang)?;
        if name == "hung-thread" {
            let worker = blocking::Worker::builder(()).database(schema.database()).register::<Hang>();
            worker.claimed_by(name).timeout(timeout).middleware(Tracing::new()).build()?.drain()?;
        } else {
            let worker = r#async::Worker::builder(()).database(schema.database());
            let worker = if name == "hung-batch" {
                worker.register_batch::<Hang>(Batch::up_to(2))
            } else {
                worker.register::<Hang>()
            };
            block_on(worker.claimed_by(name).timeout(timeout).middleware(Tracing::new()).build()?.drain())?;
        }
        let fields = ["otel.name", "messaging.system", "outcome", "error.type", "otel.status_code"];
        let span = eventually("the span closes", || spans("worker", name, &fields).pop());
        assert_eq!(span, "process hang, venturi, timed_out, timed_out, ERROR", "{name}");
    }
    Ok(())
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "explode", attempts = 1)]
struct Explode;

impl blocking::Handler<()> for Explode {
    fn handle(&self, context: &mut Context<()>, (): &()) -> Result<Outcome, TaskError> {
        blocking::Steps::step::<()>(context, "explode", || panic!("in a step"))?;
        Ok(Outcome::completed())
    }
}

impl r#async::Handler<()> for Explode {
    async fn handle(&self, context: &mut Context<()>, (): &()) -> Result<Outcome, TaskError> {
        r#async::Steps::step::<(), _>(context, "explode", || async { panic!("in a step") }).await?;
        Ok(Outcome::completed())
    }
}

#[test]
fn a_panic_is_an_error_in_the_span_of_its_step() -> Result<(), TaskError> {
    LazyLock::force(&SEEN);
    let schema = SpareSchema::new();
    let queue = blocking::Queue::connect(&schema.database())?;
    queue.enqueue(Explode)?;
    let worker = blocking::Worker::builder(()).database(schema.database()).middleware(Tracing::new());
    worker.register::<Explode>().build()?.drain()?;
    queue.enqueue(Explode)?;
    let worker = r#async::Worker::builder(()).database(schema.database()).middleware(Tracing::new());
    block_on(worker.register::<Explode>().build()?.drain())?;
    assert_eq!(spans("step", "explode", &["outcome", "otel.status_code"]), ["panicked, ERROR"; 2]);
    Ok(())
}
