//! What live output costs its worker, and how soon it reaches readers. The reference is the same jobs without output.
//!
//! ```sh
//! cargo bench --features blocking,async --bench output
//! ```
//!
//! Settings: `JOBS`, `RATE` (items a second for each job), `SECONDS`. The server is private unless `DATABASE_URL` names another one. The
//! last line is JSON. Without `--bench`, which cargo adds, it is a short trial.
#![allow(
    clippy::disallowed_methods,
    clippy::print_stdout,
    reason = "the bans are for the library; a bench measures, and prints what it measured"
)]

mod support;

use std::process::ExitCode;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::runtime::Runtime;
use venturi::r#async::{Handler, Queue, Worker};
use venturi::{CancellationToken, Context, JobId, Outcome, Task, TaskError, Update};

use support::Result;
use support::numbers::{Spread, rounded};
use support::options::Options;
use support::output::Head;
use support::process::resident_bytes;
use support::server::Server;

/// A reader keeps the delay of one item in so many. Otherwise these samples would be most of the memory.
const SAMPLE_EVERY: u32 = 97;

#[derive(Clone, Copy, Serialize, Deserialize)]
struct Talk {
    rate: u32,
    seconds: u32,
    emits: bool,
}

impl Task for Talk {
    const KIND: &'static str = "talk";
    type Carry = ();
}

/// Each item is the time at which it was emitted.
impl Handler<Instant> for Talk {
    async fn handle(&self, context: &mut Context<()>, origin: &Instant) -> std::result::Result<Outcome, TaskError> {
        let mut ticks = tokio::time::interval(Duration::from_secs(1) / self.rate);
        let total = u64::from(self.rate * self.seconds);
        for done in 1..=total {
            ticks.tick().await;
            if self.emits {
                context.emit(origin.elapsed().as_micros());
                context.progress(done, total);
            }
        }
        Ok(Outcome::completed())
    }
}

fn main() -> ExitCode {
    support::exit("output", run())
}

fn run() -> Result<()> {
    let options = Options::new();
    let jobs = options.count("JOBS", 100, 2)?;
    let rate = options.count("RATE", 100, 100)?.try_into()?;
    let seconds = options.count("SECONDS", 30, 1)?.try_into()?;
    let server = Server::start()?;
    let head = Head::print("output", &server, json!({ "jobs": jobs, "rate": rate, "seconds": seconds }))?;
    let mut cases = Vec::new();
    for emits in [false, true] {
        let case = measure(&server, jobs, Talk { rate, seconds, emits })?;
        println!("{case}");
        cases.push(case);
    }
    server.drop_schema("talk")?;
    head.finish(&cases)
}

fn measure(server: &Server, jobs: usize, talk: Talk) -> Result<Value> {
    let database = server.queue("talk")?;
    let runtime = Runtime::new()?;
    let origin = Instant::now();
    let queue = runtime.block_on(Queue::connect(&database))?;
    let enqueued = runtime.block_on(queue.enqueue_many(vec![talk; jobs]))?;
    let readers: Vec<_> = enqueued.iter().map(|job| runtime.spawn(read(queue.clone(), job.id, origin))).collect();
    let worker = Worker::builder(origin).database(database).register::<Talk>().concurrency(jobs).build()?;
    let stop = CancellationToken::new();
    let worker = runtime.spawn(worker.run(stop.clone()));

    // Only the worker writes, and each of its statements is a transaction. So these count its statements.
    let mut client = server.connect()?;
    let mut sample = |wait: Duration| -> Result<(f64, Option<u64>)> {
        std::thread::sleep(wait);
        let next = client.query_one("SELECT txid_snapshot_xmax(txid_current_snapshot())::float8", &[])?.try_get(0)?;
        Ok((next, resident_bytes().map(|bytes| bytes / 1_000)))
    };
    let tenth = Duration::from_secs(talk.seconds.into()) / 10;
    let (first, early_kb) = sample(2 * tenth)?;
    let (last, late_kb) = sample(7 * tenth)?;

    let mut delays = Spread::default();
    for reader in readers {
        let (items, samples) = runtime.block_on(reader)??;
        if talk.emits && items != talk.rate * talk.seconds {
            return Err(format!("a reader got only {items} items").into());
        }
        delays.extend(samples);
    }
    stop.cancel();
    runtime.block_on(worker)??;
    Ok(json!({
        "case": if talk.emits { "output" } else { "reference" },
        "writes_a_second": rounded((last - first) / (7 * tenth).as_secs_f64()),
        "memory_kb": [early_kb, late_kb],
        "delay": delays.json(),
    }))
}

/// The number of items, and some of their delays.
async fn read(queue: Queue, job: JobId, origin: Instant) -> std::result::Result<(u32, Vec<Duration>), venturi::Error> {
    let mut updates = queue.follow_raw(job);
    let mut items = 0;
    let mut delays = Vec::new();
    while let Some(update) = updates.next().await {
        let Update::Item(item) = update? else { continue };
        items += 1;
        if items % SAMPLE_EVERY == 0 {
            delays.push(origin.elapsed() - Duration::from_micros(item.value()?));
        }
    }
    Ok((items, delays))
}
