//! What does a key cost that all requests share, and does its job still run?
//!
//! ```sh
//! cargo bench --features blocking,async --bench keys
//! ```
//!
//! Each client enqueues the same task, works for 20 ms and commits, beside one worker. The reference is that task without a key.
//! The import stores many different tasks in one transaction, without a worker. The last line is JSON.
#![allow(
    clippy::disallowed_methods,
    clippy::print_stdout,
    clippy::cast_precision_loss,
    reason = "the bans are for the library; a bench measures, and prints what it measured"
)]

mod support;

use std::process::ExitCode;
use std::sync::mpsc::{Sender, channel};
use std::thread;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use serde_json::json;
use support::numbers::{median, median_ratio, rounded};
use support::options::Options;
use support::output::Head;
use support::server::Server;
use support::{Result, each_on_a_thread};
use venturi::blocking::{Handler, Queue, Worker};
use venturi::{CancellationToken, Context, Outcome, Submit, Task, TaskError};

const SCHEMA: &str = "bench_keys";
const CLIENTS: usize = 8;
const WORK: Duration = Duration::from_millis(20);

#[derive(Serialize, Deserialize)]
struct Refresh<const COALESCE: bool>(usize);

impl<const COALESCE: bool> Task for Refresh<COALESCE> {
    const KIND: &'static str = "refresh";
    const COALESCE: bool = COALESCE;
    type Carry = ();
}

impl Handler<Sender<Instant>> for Refresh<false> {
    fn handle(&self, _: &mut Context<()>, starts: &Sender<Instant>) -> std::result::Result<Outcome, TaskError> {
        starts.send(Instant::now())?;
        Ok(Outcome::completed())
    }
}

/// One case, with a figure for each round.
#[derive(Default)]
struct Figures {
    commits: Vec<f64>,
    runs: Vec<f64>,
    longest_gap: Duration,
}

fn main() -> ExitCode {
    support::exit("keys", run())
}

fn run() -> Result<()> {
    let options = Options::new();
    let (rounds, seconds) = (options.count("ROUNDS", 3, 1)?, options.count("SECONDS", 10, 1)?);
    let (jobs, time) = (options.count("JOBS", 100_000, 100)?, Duration::from_secs(seconds.try_into()?));
    let server = Server::start()?;
    let head = Head::print("keys", &server, json!({ "rounds": rounds, "seconds": seconds, "jobs": jobs }))?;
    let [mut plain, mut coalesced, mut keyed] = <[Figures; 3]>::default();
    for _ in 0..rounds {
        requests(&server, time, &mut plain, || Submit::new(Refresh::<false>(0)))?;
        requests(&server, time, &mut coalesced, || Submit::new(Refresh::<true>(0)))?;
        requests(&server, time, &mut keyed, || Submit::new(Refresh::<false>(0)).dedup_key("feed"))?;
    }

    let mut cases = Vec::new();
    println!("{:<10} {:>10} {:>15} {:>7} {:>15}", "", "commits/s", "against no key", "runs/s", "longest gap, s");
    for (name, case) in [("no key", &plain), ("coalesce", &coalesced), ("dedup key", &keyed)] {
        let [commits, runs] = [&case.commits, &case.runs].map(|rounds| rounded(median(rounds.iter().copied())));
        let (ratio, gap) = (rounded(median_ratio(&case.commits, &plain.commits)), case.longest_gap.as_secs_f64());
        println!("{name:<10} {commits:>10.0} {ratio:>15.2} {runs:>7.1} {gap:>15.1}");
        cases.push(json!({ "name": name, "commits": commits, "ratio": ratio, "runs": runs, "longest_gap": gap }));
    }
    let (plain, coalesced) = (import::<false>(&server, jobs)?, import::<true>(&server, jobs)?);
    println!("{jobs} tasks that coalesce, in one transaction: {coalesced:.1} s; without a key: {plain:.1} s");
    cases.push(json!({ "name": "import", "seconds": rounded(coalesced), "ratio": rounded(coalesced / plain) }));
    head.finish(&cases)
}

fn requests<T: Task>(
    server: &Server,
    time: Duration,
    figures: &mut Figures,
    task: impl Fn() -> Submit<'static, T> + Sync,
) -> Result<()> {
    let (database, stop, (started, starts)) = (server.queue(SCHEMA)?, CancellationToken::new(), channel());
    let queue = Queue::lazy(&database);
    let worker = Worker::builder(started).database(database).register::<Refresh<false>>().build()?;
    let shutdown = stop.clone();
    let worker = thread::spawn(move || worker.run(shutdown));
    let began = Instant::now();
    let commits = each_on_a_thread(CLIENTS, |_| {
        let (mut client, mut commits) = (server.connect()?, 0.0);
        while began.elapsed() < time {
            let mut transaction = client.transaction()?;
            queue.enqueue_with(&mut transaction, task())?;
            thread::sleep(WORK);
            transaction.commit()?;
            commits += 1.0;
        }
        Ok(commits)
    });
    let (starts, ended) = (Vec::from_iter(starts.try_iter()), Instant::now());
    stop.cancel();
    worker.join().map_err(|_| "the worker panicked")??;

    let seconds = (ended - began).as_secs_f64();
    figures.commits.push(commits?.iter().sum::<f64>() / seconds);
    figures.runs.push(starts.len() as f64 / seconds);
    let gaps = starts.iter().chain([&ended]).zip([&began].into_iter().chain(&starts)).map(|(next, last)| *next - *last);
    figures.longest_gap = gaps.fold(figures.longest_gap, Duration::max);
    server.drop_schema(SCHEMA)
}

/// Returns the seconds.
fn import<const COALESCE: bool>(server: &Server, jobs: usize) -> Result<f64> {
    let (queue, mut client) = (Queue::lazy(&server.queue(SCHEMA)?), server.connect()?);
    let began = Instant::now();
    queue.enqueue_many_with(&mut client, (0..jobs).map(Refresh::<COALESCE>))?;
    let seconds = began.elapsed().as_secs_f64();
    server.drop_schema(SCHEMA).map(|()| seconds)
}
