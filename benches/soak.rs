//! Runs jobs at a steady rate beside an open REPEATABLE READ transaction, which keeps vacuum from removing any row.
//!
//! ```sh
//! cargo bench --features blocking,async --bench soak
//! ```
//!
//! Two workers run empty jobs and delete them after a minute, and autovacuum is on. The first period has no such transaction, and is the
//! reference. The last two show the recovery after it. Each line has the jobs that have started in one period, how long they waited,
//! and the backlog and the memory at its end.
//!
//! Settings: `RATE` (jobs a second), `SLOTS` (of each worker), `PERIODS` (with the transaction), `PERIOD_S`, and `LANES`, which puts the jobs into so many
//! lanes with `per_lane(3)`. The server is private, with `fsync = on`, unless
//! `DATABASE_URL` names another one. The last line is JSON. Without `--bench`, which cargo adds, it is a short trial.
#![allow(
    clippy::disallowed_methods,
    clippy::print_stdout,
    clippy::cast_precision_loss,
    dead_code,
    reason = "the bans are for the library; a bench measures, and prints what it measured"
)]

#[path = "../tests/cluster/mod.rs"]
mod cluster;
mod support;

use std::process::ExitCode;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread;
use std::time::{Duration, Instant, SystemTime};

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use venturi::blocking::{Handler, Queue, Worker};
use venturi::{CancellationToken, Context, Limits, Outcome, Submit, Task, TaskError};

use support::numbers::{Spread, milliseconds, rounded};
use support::options::Options;
use support::output::Head;
use support::server::Server;
use support::{Result, process};

/// The time between two calls that enqueue.
const TICK: Duration = Duration::from_millis(10);

/// The periods after the end of the transaction.
const RECOVERY: usize = 2;

/// When it was enqueued.
#[derive(Serialize, Deserialize)]
struct Stamp(SystemTime);

impl Task for Stamp {
    const KIND: &'static str = "stamp";
    type Carry = ();
}

impl Handler<Sender<Duration>> for Stamp {
    fn handle(&self, _: &mut Context<()>, waits: &Sender<Duration>) -> std::result::Result<Outcome, TaskError> {
        _ = waits.send(self.0.elapsed().unwrap_or_default());
        Ok(Outcome::completed())
    }
}

#[derive(Serialize)]
struct Load {
    rate: usize,
    slots: usize,
    periods: usize,
    period_s: usize,
    lanes: usize,
}

fn main() -> ExitCode {
    support::exit("soak", run())
}

fn run() -> Result<()> {
    let options = Options::new();
    let load = Load {
        rate: options.count("RATE", 1_000, 100)?,
        slots: options.count("SLOTS", 16, 2)?,
        periods: options.count("PERIODS", 10, 1)?,
        period_s: options.count("PERIOD_S", 60, 1)?,
        lanes: options.count("LANES", 0, 0)?,
    };
    let server = Server::start()?;
    let head = Head::print("soak", &server, json!(load))?;
    let database = server.queue("soak")?;
    let (queue, (sender, waits), done) = (Queue::connect(&database)?, channel(), CancellationToken::new());
    if load.lanes > 0 {
        queue.set_limits(Stamp::KIND, None, Limits::none().per_lane(3))?;
    }
    let worker = || Worker::builder(sender.clone()).database(database.clone()).concurrency(load.slots);
    let build = || worker().retain_completed(Duration::from_secs(60)).register::<Stamp>().build();
    let workers = [build()?, build()?];
    thread::scope(|scope| {
        let running = workers.map(|worker| scope.spawn(|| worker.run(done.clone())));
        let cases = measure(&server, &queue, &load, &waits);
        done.cancel();
        for worker in running {
            worker.join().map_err(|_| "a worker panicked")??;
        }
        head.finish(&cases?)
    })
}

fn measure(server: &Server, queue: &Queue, load: &Load, waits: &Receiver<Duration>) -> Result<Vec<Value>> {
    let (mut snapshot, mut watcher) = (server.connect()?, server.connect()?);
    let (began, mut enqueued, mut started) = (Instant::now(), 0, 0);
    let (mut reference, mut cases) = (None, Vec::new());
    let job = |nth: usize| {
        let job = Submit::new(Stamp(SystemTime::now()));
        if load.lanes > 0 { job.lane((nth % load.lanes).to_string()) } else { job }
    };
    for period in 0..=load.periods + RECOVERY {
        if period == 1 {
            snapshot.batch_execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1")?;
        } else if period == load.periods + 1 {
            snapshot.batch_execute("COMMIT")?;
        }
        while enqueued < (period + 1) * load.period_s * load.rate {
            let due = usize::try_from(began.elapsed().as_millis())? * load.rate / 1_000;
            enqueued += queue.enqueue_many::<Stamp, _>((enqueued..due).map(job))?.len();
            thread::sleep(TICK);
        }
        let mut waited = Spread::default();
        waited.extend(waits.try_iter());
        started += waited.len();
        let rate = waited.len() as f64 / load.period_s as f64;
        let (ratio, backlog) = (rate / *reference.get_or_insert(rate), enqueued.saturating_sub(started));
        let believed = "SELECT reltuples FROM pg_class WHERE oid = 'soak.live'::regclass";
        let believed: f32 = watcher.query_one(believed, &[])?.try_get(0)?;
        let p99 = milliseconds(waited.percentile(99));
        let phase = match period {
            0 => "clean",
            _ if period <= load.periods => "held",
            _ => "recovering",
        };
        let megabytes = process::resident_bytes().unwrap_or_default() / 1_000_000;
        println!(
            "{period} {phase}: {rate:.0} jobs/s, {ratio:.2} of the first, p99 {p99:.0} ms, backlog {backlog}, {megabytes} MB, \
             reltuples {believed}"
        );
        cases.push(json!({
            "period": period, "phase": phase, "ratio": rounded(ratio), "backlog": backlog, "waited": waited.json(), "megabytes": megabytes,
        }));
    }
    Ok(cases)
}
