//! The trace contexts that `trace_with` gives to jobs.

use std::cell::Cell;

use futures_lite::future::block_on;
use serde::{Deserialize, Serialize};
use test_support::alone::in_own_process;
use test_support::cluster;
use venturi::blocking::Enqueue;
use venturi::{Context, JobFilter, RawJob, Submit, Task, TaskError, r#async, blocking};

use crate::harness::spare::SpareSchema;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "mail")]
struct Mail;

thread_local!(static CALLS: Cell<u32> = const { Cell::new(0) });

/// Numbers the calls on this thread.
fn next_context() -> Option<String> {
    CALLS.set(CALLS.get() + 1);
    Some(CALLS.get().to_string())
}

fn three_mails() -> [Submit<'static, Mail>; 3] {
    [Submit::new(Mail), Submit::new(Mail).trace("own"), Submit::new(Mail)]
}

fn stored_contexts(schema: &SpareSchema) -> Result<String, TaskError> {
    let mut jobs = schema.jobs(JobFilter::new())?;
    jobs.sort_by_key(|job| job.id);
    Ok(Vec::from_iter(jobs.iter().map(|job| job.trace.as_deref().unwrap_or("none"))).join(" "))
}

const EXPECTED: &str = "1 2 own 2 3 4 own 5 6 own 6";

#[test]
fn each_call_of_a_blocking_queue_asks_its_caller_once() -> Result<(), TaskError> {
    let schema = SpareSchema::new();
    let queue = blocking::Queue::builder(&schema.database()).trace_with(next_context).connect()?;
    let raw = RawJob::new("mail", "null")?;
    queue.enqueue(Submit::new(Mail).dedup_key("key"))?;
    queue.enqueue_many::<Mail, _>(three_mails())?;
    queue.enqueue_raw(raw.clone())?;
    queue.enqueue_raw_many([raw.clone(), raw.trace("own")?])?;
    let mut client = postgres::Client::connect(&cluster::shared_url()?, postgres::NoTls)?;
    let mut transaction = client.transaction()?;
    queue.enqueue_with(&mut transaction, Mail)?;
    queue.enqueue_many_with::<Mail, _>(&mut transaction, three_mails())?;
    transaction.commit()?;
    assert_eq!((stored_contexts(&schema)?.as_str(), CALLS.take()), (EXPECTED, 6));
    Ok(())
}

#[test]
fn each_call_of_a_lazy_async_queue_asks_its_caller_once() -> Result<(), TaskError> {
    let schema = SpareSchema::new();
    let queue = r#async::Queue::builder(&schema.database()).trace_with(next_context).lazy();
    let raw = RawJob::new("mail", "null")?;
    let url = cluster::shared_url()?;
    tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
        queue.enqueue(Submit::new(Mail).dedup_key("key")).await?;
        queue.enqueue_many::<Mail, _>(three_mails()).await?;
        queue.enqueue_raw(raw.clone()).await?;
        queue.enqueue_raw_many([raw.clone(), raw.trace("own")?]).await?;
        let (mut client, connection) = tokio_postgres::connect(&url, postgres::NoTls).await?;
        tokio::spawn(connection);
        let mut transaction = client.transaction().await?;
        queue.enqueue_with(&mut transaction, Mail).await?;
        queue.enqueue_many_with::<Mail, _>(&mut transaction, three_mails()).await?;
        Ok::<_, TaskError>(transaction.commit().await?)
    })?;
    assert_eq!((stored_contexts(&schema)?.as_str(), CALLS.take()), (EXPECTED, 6));
    Ok(())
}

#[test]
fn a_panic_or_an_invalid_context_loses_the_trace_and_not_the_job() -> Result<(), TaskError> {
    let schema = SpareSchema::new();
    let hooks: [fn() -> Option<String>; 5] =
        [|| panic!("no span"), || Some("x".repeat(513)), || Some("a\0b".into()), || Some(String::new()), || None];
    for hook in hooks {
        blocking::Queue::builder(&schema.database()).trace_with(hook).lazy().enqueue(Mail)?;
        block_on(r#async::Queue::builder(&schema.database()).trace_with(hook).lazy().enqueue(Mail))?;
    }
    assert_eq!(stored_contexts(&schema)?, ["none"; 10].join(" "));
    Ok(())
}

#[test]
fn a_call_without_a_queue_asks_the_function_of_a_queue_while_that_lives() {
    in_own_process(|| {
        let schema = SpareSchema::fresh();
        let mut client = connect_with_path(schema.name()).unwrap();
        let queue = r#async::Queue::builder(&schema.database()).trace_with(next_context).lazy();
        let _without_a_function = blocking::Queue::lazy(&schema.database());
        for mail in three_mails() {
            client.enqueue(mail).unwrap();
        }
        blocking::enqueue_raw_with(&mut client, RawJob::new("mail", "null").unwrap()).unwrap();
        drop(queue);
        client.enqueue(Mail).unwrap();
        assert_eq!(stored_contexts(&schema).unwrap(), "1 own 3 4 none");
    });
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "order")]
struct Order;

#[test]
fn a_job_that_a_handler_enqueues_continues_its_trace() {
    fn on_a_thread(_: Order, _: &mut Context, (schema, queue): &(String, blocking::Queue)) -> Result<(), TaskError> {
        let mut client = connect_with_path(schema)?;
        client.enqueue(Mail)?;
        client.enqueue(Submit::new(Mail).trace("own"))?;
        queue.enqueue(Mail)?;
        Ok(())
    }

    async fn in_a_future(_: Order, _: &mut Context, queue: &r#async::Queue) -> Result<(), TaskError> {
        queue.enqueue(Mail).await?;
        queue.enqueue(Mail).await?;
        Ok(())
    }

    // The function of another test's queue would take precedence.
    in_own_process(|| {
        let schema = SpareSchema::fresh();
        let queue = r#async::Queue::lazy(&schema.database());
        block_on(queue.enqueue(Submit::new(Order).trace("a"))).unwrap();
        let state = (schema.name().to_owned(), blocking::Queue::lazy(&schema.database()));
        let threads = blocking::Worker::builder(state).database(schema.database()).register_fn(on_a_thread);
        threads.build().unwrap().drain_leaving(&["mail"]).unwrap();
        block_on(queue.enqueue(Submit::new(Order).trace("b"))).unwrap();
        let futures = r#async::Worker::builder(queue.clone()).database(schema.database()).register_fn(in_a_future);
        block_on(futures.build().unwrap().drain_leaving(&["mail"])).unwrap();
        block_on(queue.enqueue(Mail)).unwrap();
        assert_eq!(stored_contexts(&schema).unwrap(), "a a own a b b b none");
    });
}

impl blocking::BatchHandler<blocking::Queue> for Order {
    fn handle_batch(jobs: &mut [venturi::BatchJob<Self>], queue: &blocking::Queue) -> Result<(), TaskError> {
        queue.enqueue(Mail)?;
        jobs.iter_mut().for_each(venturi::BatchJob::complete);
        Ok(())
    }
}

#[test]
fn a_job_that_a_batch_enqueues_continues_a_trace_that_all_its_jobs_have() {
    let schema = SpareSchema::fresh();
    let queue = blocking::Queue::lazy(&schema.database());
    for traces in [["a", "a"], ["b", "c"]] {
        queue.enqueue_many(traces.map(|trace| Submit::new(Order).trace(trace))).unwrap();
        let worker = blocking::Worker::builder(queue.clone()).database(schema.database()).concurrency(1);
        worker.register_batch::<Order>(venturi::Batch::up_to(2)).build().unwrap().drain_leaving(&["mail"]).unwrap();
    }
    assert_eq!(stored_contexts(&schema).unwrap(), "a a a b c none");
}

fn connect_with_path(schema: &str) -> Result<postgres::Client, TaskError> {
    let mut client = postgres::Client::connect(&cluster::shared_url()?, postgres::NoTls)?;
    client.batch_execute(&format!("SET search_path = {schema}"))?;
    Ok(client)
}
