//! Enqueues that find their schema through the connection.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test fails by panicking")]

mod guessing;
mod round_trips;

use postgres::{Client, NoTls};
use serde::{Deserialize, Serialize};
use test_support::cluster;
use venturi::enqueue::{Effect, RawJob};
use venturi::{ErrorKind, JobFilter, Task, r#async, blocking};

use crate::harness::spare::SpareSchema;
use crate::harness::text_only::either_way;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "greet", dedup_key = "k")]
struct Greet;

fn raw() -> RawJob {
    RawJob::new("greet", "null").unwrap()
}

fn jobs(schema: &SpareSchema) -> usize {
    schema.jobs(JobFilter::new()).unwrap().len()
}

#[test]
fn jobs_go_into_the_first_schema_of_venturi_on_the_search_path_with_the_commit() {
    let (first, second) = (SpareSchema::new(), SpareSchema::new());
    let mut client = Client::connect(&cluster::shared_url().unwrap(), NoTls).unwrap();
    client.batch_execute(&format!("SET search_path = public, {}, {}", first.name(), second.name())).unwrap();
    for (is_text, end, stored) in [(false, "ROLLBACK", 0), (true, "COMMIT", 2)] {
        client.batch_execute("BEGIN").unwrap();
        let effects = either_way!(is_text, &mut client, |session| [
            blocking::enqueue_with(session, Greet).unwrap().effect,
            blocking::enqueue_raw_with(
                session,
                raw().dedup_key("k").unwrap().on_duplicate(venturi::OnDuplicate::Replace)
            )
            .unwrap()
            .effect,
            blocking::enqueue_raw_with(session, raw()).unwrap().effect,
        ]);
        assert_eq!(effects, [Effect::Inserted, Effect::Replaced, Effect::Inserted]);
        client.batch_execute(end).unwrap();
        assert_eq!([jobs(&first), jobs(&second)], [stored, 0]);
    }
}

#[test]
fn the_futures_can_be_spawned() {
    let schema = SpareSchema::new();
    let (path, queue) = (format!("SET search_path = {}", schema.name()), r#async::Queue::lazy(&schema.database()));
    let url = cluster::shared_url().unwrap();
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let spawned = runtime.spawn(async move {
        let (mut client, connection) = tokio_postgres::connect(&url, NoTls).await.unwrap();
        tokio::spawn(connection);
        client.batch_execute(&path).await.unwrap();
        r#async::enqueue_with(&mut client, &Greet).await.unwrap();
        r#async::enqueue_raw_with(&mut client, raw()).await.unwrap();
        queue.enqueue_raw_with(&mut client, raw()).await.unwrap();
    });
    runtime.block_on(spawned).unwrap();
    assert_eq!(jobs(&schema), 3);
}

/// The pools of tokio-postgres lend a client as it has come back.
#[test]
fn a_job_is_stored_after_a_request_was_dropped_in_its_begin() {
    let schema = SpareSchema::new();
    let (path, url) = (format!("SET search_path = {}", schema.name()), cluster::shared_url().unwrap());
    // With one thread, the connection can't answer before the request is dropped.
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(async {
        let (mut client, connection) = tokio_postgres::connect(&url, NoTls).await.unwrap();
        tokio::spawn(connection);
        client.batch_execute(&path).await.unwrap();
        assert!(futures_lite::future::poll_once(client.transaction()).await.is_none());
        r#async::enqueue_with(&mut client, &Greet).await.unwrap();
        client.transaction().await.unwrap().rollback().await.unwrap();
    });
    assert_eq!(jobs(&schema), 1);
}

#[test]
fn the_default_schema_needs_no_search_path_and_is_named_if_it_is_missing() {
    let server = cluster::Cluster::start().unwrap();
    let mut client = Client::connect(&server.url(), NoTls).unwrap();
    let error = blocking::enqueue_with(&mut client, Greet).unwrap_err();
    assert!(error.kind() == ErrorKind::SchemaMissing && error.to_string().contains("search_path"), "{error}");

    let database = venturi::Database::new(&server.url()).unwrap();
    blocking::migrate(&database).unwrap();
    let job = blocking::enqueue_with(&mut client, Greet).unwrap().id;
    assert_eq!(blocking::Queue::lazy(&database).job(job).unwrap().unwrap().kind, "greet");
}
