//! A trace that reaches from the code that enqueues a job into the job's runs, exported to OpenTelemetry.
//!
//! Run `DATABASE_URL=postgres://… cargo run` in this folder. It needs a collector that takes OTLP over HTTP, on the
//! usual port or where `OTEL_EXPORTER_OTLP_ENDPOINT` says. docs/operate/tracing.md shows the traces.

mod jobs;
mod propagation;

use std::error::Error;

use opentelemetry::trace::TracerProvider;
use opentelemetry_otlp::{Protocol, SpanExporter, WithExportConfig};
use opentelemetry_sdk::trace::SdkTracerProvider;
use tracing::{Instrument, Level};
use tracing_subscriber::filter::Targets;
use tracing_subscriber::layer::SubscriberExt;
use venturi::r#async::prelude::*;
use venturi::monitor::Tracing;

use jobs::{Ship, label, ship, survey};
use propagation::{continue_trace, current_trace};

async fn trade() -> Result<(), Box<dyn Error>> {
    let database = Database::from_env()?;
    migrate(&database).await?;
    let queue = Queue::builder(&database).trace_with(current_trace).connect().await?;
    queue.enqueue(Ship { order: 7 }).instrument(tracing::info_span!("checkout")).await?;

    let done = CancellationToken::new();
    let token = done.clone();
    ctrlc::set_handler(move || token.cancel())?;
    let tracing = Tracing::new().on_start(continue_trace);
    let worker = Worker::recommended(done.clone()).database(database).middleware(tracing);
    let worker = worker.register_fn(ship).register_fn(label).register_fn(survey);
    let report = worker.build()?.run(done).await?;
    println!("{} runs settled", report.settled);
    Ok(())
}

fn main() -> Result<(), Box<dyn Error>> {
    let exporter = SpanExporter::builder().with_http().with_protocol(Protocol::HttpJson).build()?;
    let provider = SdkTracerProvider::builder().with_batch_exporter(exporter).build();
    let spans = tracing_opentelemetry::layer().with_tracer(provider.tracer("venturi-with-opentelemetry"));
    // Leave out the spans of the exporter itself.
    let targets = Targets::new().with_target("venturi::run", Level::INFO).with_target(module_path!(), Level::INFO);
    tracing::subscriber::set_global_default(tracing_subscriber::registry().with(targets).with(spans))?;

    let traded = futures_lite::future::block_on(trade());
    provider.shutdown()?;
    traded
}
