//! A worker with metrics for Prometheus, and a few jobs to count.
//!
//! Run `DATABASE_URL=postgres://… cargo run` in this folder, then `curl localhost:9000/metrics`. `ADDRESS` sets where
//! to listen. SIGTERM and Ctrl-C stop the worker in good order. `alerts.yml` has alert rules for these metrics.

use std::env;
use std::error::Error;
use std::net::SocketAddr;
use std::time::Duration;

use metrics_exporter_prometheus::{Matcher, PrometheusBuilder};
use serde::{Deserialize, Serialize};
use venturi::blocking::prelude::*;
use venturi::monitor::Metrics;

/// In seconds, because jobs wait and run from milliseconds to hours.
const BUCKETS: &[f64] = &[0.001, 0.01, 0.1, 1.0, 10.0, 60.0, 600.0, 3_600.0];

/// The first retry comes at once, so that the first scrapes show it.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "resize", backoff = ["0s", "1m"])]
struct Resize {
    width: u32,
}

fn resize(task: Resize, context: &Context) -> Result<(), TaskError> {
    match task.width {
        0 => Err(TaskError::permanent("an image without a width")),
        13 if context.run_count() == 1 => Err("the disk is busy".into()),
        _ => Ok(()),
    }
}

fn main() -> Result<(), Box<dyn Error>> {
    let address: SocketAddr = env::var("ADDRESS").as_deref().unwrap_or("127.0.0.1:9000").parse()?;
    // Install the recorder first, because earlier metrics are lost. If you serve the metrics from a route of your own with
    // `install_recorder`, call its `run_upkeep` every few seconds. `install` does that by itself.
    let seconds = Matcher::Suffix("_seconds".to_owned());
    PrometheusBuilder::new().with_http_listener(address).set_buckets_for_metric(seconds, BUCKETS)?.install()?;
    println!("listening on {address}");

    let database = Database::from_env()?;
    migrate(&database)?;
    // Only one process of an application needs to watch the queue.
    let queue = Queue::builder(&database).observer(Metrics::new()).watch(Duration::from_secs(5)).connect()?;
    queue.enqueue_many([640, 0, 13, 800, 1_024].map(|width| Resize { width }))?;

    let shutdown = CancellationToken::new();
    let token = shutdown.clone();
    ctrlc::set_handler(move || token.cancel())?;
    let builder = Worker::recommended(()).database(database).observer(Metrics::new()).register_fn(resize);
    let report = builder.build()?.run(shutdown)?;
    println!("{} runs settled", report.settled);
    Ok(())
}
