//! The metrics of real workers and queues, on both front-ends.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Once};
use std::time::Duration;

use futures_lite::future::block_on;
use metrics::{Counter, Gauge, Histogram, Key, KeyName, Metadata, Recorder, SharedString, Unit};
use parking_lot::Mutex;
use test_support::cluster;
use test_support::wait::until;
use venturi::blocking::Enqueue;
use venturi::{Metrics, RawJob, Submit, TaskError, r#async, blocking};

use super::import::{Import, Page};
use crate::harness::spare::SpareSchema;

/// The counters and gauges, by their name and the values of their labels.
static SERIES: Mutex<BTreeMap<String, Arc<AtomicU64>>> = Mutex::new(BTreeMap::new());

struct KeepSeries;

impl Recorder for KeepSeries {
    fn describe_counter(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}
    fn describe_gauge(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}
    fn describe_histogram(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

    fn register_counter(&self, key: &Key, _: &Metadata<'_>) -> Counter {
        Counter::from_arc(register(key))
    }

    fn register_gauge(&self, key: &Key, _: &Metadata<'_>) -> Gauge {
        Gauge::from_arc(register(key))
    }

    fn register_histogram(&self, _: &Key, _: &Metadata<'_>) -> Histogram {
        Histogram::noop()
    }
}

fn register(key: &Key) -> Arc<AtomicU64> {
    let labels = Vec::from_iter(key.labels().map(|label| label.value())).join(" ");
    Arc::clone(SERIES.lock().entry(format!("{} {labels}", key.name())).or_default())
}

fn observer() -> Metrics {
    static INSTALL: Once = Once::new();
    INSTALL.call_once(|| assert!(metrics::set_global_recorder(KeepSeries).is_ok()));
    Metrics::new()
}

fn await_value(series: &str, schema: &SpareSchema, expected: u64) {
    let key = format!("{series} {}", schema.name());
    until(&key, || SERIES.lock().get(&key).is_some_and(|value| value.load(Ordering::SeqCst) == expected));
}

#[test]
fn two_schemas_in_one_process_have_gauges_of_their_own() -> Result<(), TaskError> {
    let north = SpareSchema::new();
    let south = SpareSchema::new();
    let every = Duration::from_millis(100);
    let threads = blocking::Queue::builder(&north.database()).observer(observer()).watch(every).lazy();
    let futures = r#async::Queue::builder(&south.database()).observer(observer()).watch(every).lazy();
    threads.enqueue_many([Page, Page, Page])?;
    threads.pause_kind("page")?;
    block_on(futures.enqueue(Page))?;
    for (schema, ready, paused) in [(&north, 3.0, 1.0), (&south, 1.0, 0.0)] {
        await_value("venturi_jobs page ready", schema, f64::to_bits(ready));
        await_value("venturi_kind_paused page", schema, f64::to_bits(paused));
    }
    Ok(())
}

#[test]
fn counters_start_at_zero_and_count_children_and_failed_attempts() -> Result<(), TaskError> {
    for front in ["threads", "futures"] {
        let schema = SpareSchema::new();
        blocking::Queue::connect(&schema.database())?.enqueue(Import("counted".into()))?;
        let metrics = observer().label("front", front);
        if front == "threads" {
            let worker = blocking::Worker::builder(()).database(schema.database()).observer(metrics);
            worker.register::<Import>().register::<Page>().build()?.drain()?;
        } else {
            let worker = r#async::Worker::builder(()).database(schema.database()).observer(metrics);
            block_on(worker.register::<Import>().register::<Page>().build()?.drain())?;
        }
        for (series, expected) in [
            ("venturi_runs_settled_total import completed", 1),
            ("venturi_jobs_enqueued_total page", 2),
            ("venturi_step_attempts_failed_total import", 1),
            ("venturi_runs_settled_total import dead", 0),
            ("venturi_jobs_recovered_total page dead", 0),
            ("venturi_incidents_total defect", 0),
        ] {
            await_value(&format!("{series} {front}"), &schema, expected);
        }
    }
    Ok(())
}

#[test]
fn a_job_in_a_transaction_is_counted_once_and_for_its_own_schema() -> Result<(), TaskError> {
    let (north, south) = (SpareSchema::fresh(), SpareSchema::fresh());
    let queue = blocking::Queue::builder(&north.database()).observer(observer()).lazy();
    let _second = r#async::Queue::builder(&north.database()).observer(observer()).lazy();
    let _other = blocking::Queue::builder(&south.database()).observer(observer()).lazy();
    let mut client = postgres::Client::connect(&cluster::shared_url()?, postgres::NoTls)?;
    let mut tx = client.transaction()?;
    tx.batch_execute(&format!("SET search_path = {}", north.name()))?;
    for _ in 0..2 {
        tx.enqueue(Submit::new(Page).once("one", Duration::from_secs(3_600)))?;
    }
    blocking::enqueue_raw_with(&mut tx, RawJob::new("page", "null")?)?;
    queue.enqueue_with(&mut tx, Page)?;
    queue.enqueue_raw_with(&mut tx, RawJob::new("page", "null")?)?;
    queue.enqueue_many_with(&mut tx, [Page, Page])?;
    tx.batch_execute(&format!("SET search_path = {}", south.name()))?;
    tx.enqueue(Page)?;
    tx.commit()?;
    await_value("venturi_jobs_enqueued_total page", &north, 6);
    await_value("venturi_jobs_merged_total page repeated", &north, 1);
    await_value("venturi_jobs_enqueued_total page", &south, 1);
    Ok(())
}

#[test]
fn without_a_queue_a_worker_counts_the_jobs_in_transactions() -> Result<(), TaskError> {
    fn enqueue_page(_: Import, schema: &String) -> Result<(), TaskError> {
        let mut client = postgres::Client::connect(&cluster::shared_url()?, postgres::NoTls)?;
        client.batch_execute(&format!("SET search_path = {schema}"))?;
        Ok(client.enqueue(Page).map(drop)?)
    }

    let schema = SpareSchema::fresh();
    blocking::Queue::lazy(&schema.database()).enqueue(Import("one page".into()))?;
    let worker = blocking::Worker::builder(schema.name().to_owned()).database(schema.database()).observer(observer());
    worker.register_fn(enqueue_page).build()?.drain_leaving(&["page"])?;
    await_value("venturi_jobs_enqueued_total page", &schema, 1);
    Ok(())
}
