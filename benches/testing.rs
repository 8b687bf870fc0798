//! Measures what the tests of an application pay for their tables and workers.
//!
//! ```sh
//! cargo bench --features blocking,async,testing --bench testing
//! ```
//!
//! The reference is a new `TestSchema` that is dropped at once. Ratios are taken within a round.
//!
//! Settings: `ROUNDS`. The server is private, with `fsync = on`, unless `DATABASE_URL` names
//! another one. The last line is JSON. Without `--bench`, which cargo adds, it is a short trial
//! that only shows that it works.
#![allow(
    clippy::disallowed_methods,
    clippy::print_stdout,
    dead_code,
    reason = "the bans are for the library; a bench measures, and prints what it measured"
)]

mod support;

use std::process::ExitCode;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use serde_json::json;
use venturi::blocking::{Handler, Queue, Steps, Worker, migrate};
use venturi::testing::{CrashTest, TestSchema};
use venturi::{Context, Database, Outcome, Task, TaskError};

use support::Result;
use support::numbers::{median, median_ratio, milliseconds, rounded};
use support::options::Options;
use support::output::Head;
use support::server::Server;

type Case = fn(&Server) -> Result<Duration>;

/// The reference comes first.
const CASES: [(&str, Case); 4] = [
    ("a new schema", new_schema),
    ("a copy of a template", copy_of_template),
    ("an enqueue and a drain", enqueue_and_drain),
    ("a play of a crash test", play_of_crash_test),
];

const TEMPLATE: &str = "venturi_bench_template";
const COPY: &str = "venturi_bench_copy";

/// As in `docs/guides/testing.md`, it has two steps.
#[derive(Serialize, Deserialize)]
struct Checkout;

impl Task for Checkout {
    const KIND: &'static str = "checkout";
    type Carry = ();
}

impl Handler<()> for Checkout {
    fn handle(&self, context: &mut Context<()>, (): &()) -> std::result::Result<Outcome, TaskError> {
        context.step("key", || Ok(()))?;
        context.step("charge", || Ok(()))?;
        Ok(Outcome::completed())
    }
}

fn main() -> ExitCode {
    support::exit("testing", run())
}

fn run() -> Result<()> {
    let rounds = Options::new().count("ROUNDS", 9, 1)?;
    let server = Server::start()?;
    let head = Head::print("testing", &server, json!({ "rounds": rounds }))?;
    let mut times = CASES.map(|_| Vec::new());
    for _ in 0..rounds {
        for ((_, case), times) in CASES.iter().zip(&mut times) {
            times.push(milliseconds(case(&server)?));
        }
    }
    let [reference, ..] = &times;
    let mut cases = Vec::new();
    for ((name, _), times) in CASES.iter().zip(&times) {
        let (time, ratio) = (median(times.iter().copied()), median_ratio(times, reference));
        println!("{name}: {time:.0} ms, {ratio:.2} of a new schema");
        cases.push(json!({ "case": name, "milliseconds": rounded(time), "ratio": rounded(ratio) }));
    }
    head.finish(&cases)
}

fn new_schema(server: &Server) -> Result<Duration> {
    let began = Instant::now();
    drop(TestSchema::within(&Database::new(&server.dsn)?)?);
    Ok(began.elapsed())
}

fn copy_of_template(server: &Server) -> Result<Duration> {
    let mut client = server.connect()?;
    client.batch_execute(&format!("CREATE DATABASE {TEMPLATE}"))?;
    migrate(&database_named(server, TEMPLATE)?)?;
    // A template that is made once has long been written out, and has no session left.
    client.batch_execute("CHECKPOINT")?;
    while !client.query("SELECT FROM pg_stat_activity WHERE datname = $1", &[&TEMPLATE])?.is_empty() {}

    let began = Instant::now();
    client.batch_execute(&format!("CREATE DATABASE {COPY} TEMPLATE {TEMPLATE}"))?;
    drop(TestSchema::existing(&database_named(server, COPY)?)?);
    client.batch_execute(&format!("DROP DATABASE {COPY} WITH (FORCE)"))?;
    let took = began.elapsed();

    client.batch_execute(&format!("DROP DATABASE {TEMPLATE}"))?;
    Ok(took)
}

fn database_named(server: &Server, name: &str) -> Result<Database> {
    let mut config: tokio_postgres::Config = server.dsn.parse()?;
    config.dbname(name);
    Ok(Database::from_config(config)?)
}

fn enqueue_and_drain(server: &Server) -> Result<Duration> {
    let schema = TestSchema::within(&Database::new(&server.dsn)?)?;
    let began = Instant::now();
    scenario(&schema)?;
    Ok(began.elapsed())
}

/// The mean of all its plays, which share the cost of the schema.
fn play_of_crash_test(server: &Server) -> Result<Duration> {
    let began = Instant::now();
    let report = CrashTest::within(&Database::new(&server.dsn)?).run(|schema| Ok(scenario(schema)?))?;
    Ok(began.elapsed() / u32::try_from(1 + report.crashed.len())?)
}

fn scenario(schema: &TestSchema) -> std::result::Result<(), venturi::Error> {
    Queue::connect(&schema.database())?.enqueue(Checkout)?;
    Worker::builder(()).database(schema.database()).register::<Checkout>().build()?.drain().map(drop)
}
