//! Measures the price of a step, of a child, of a replay and of waiting.
//!
//! ```sh
//! cargo bench --features blocking,async --bench workflows
//! cargo bench --features blocking,async --bench workflows -- wakes
//! ```
//!
//! `steps` runs `JOBS` jobs with `STEPS` steps on a worker with `SLOTS` slots, and the same jobs without steps. The difference is
//! the price of the steps.
//!
//! `children` is one job with `CHILDREN` children on `WORKERS` workers, from its start until it has their results. The reference is
//! the same number of jobs without a parent, from the first call until the last one has run.
//!
//! The files in `workflows/` describe `replays`, `waiting` and `wakes`. A word after `--` chooses one of these, or `prices` for the
//! two above.
//!
//! Settings: `JOBS`, `STEPS`, `SLOTS`, `CHILDREN`, `WORKERS`, `TURNS`, `WAITING`, `POLLS`, `ENDED`, `ROUNDS`. The server is private, with `fsync = on`, unless
//! `DATABASE_URL` names another one. The last line is JSON. Without `--bench`, which cargo adds, it is a short trial that only shows
//! that it works.
#![allow(
    clippy::disallowed_methods,
    clippy::print_stdout,
    clippy::cast_precision_loss,
    dead_code,
    reason = "the bans are for the library; a bench measures, and prints what it measured"
)]

#[path = "workflows/replays.rs"]
mod replays;
mod support;
#[path = "workflows/waiting.rs"]
mod waiting;
#[path = "workflows/wakes.rs"]
mod wakes;

use std::process::ExitCode;
use std::sync::Mutex;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use venturi::blocking::{Handler, Queue, Steps, Worker};
use venturi::{CancellationToken, Context, Database, Outcome, Task, TaskError};

use support::Result;
use support::numbers::{median, rounded};
use support::options::Options;
use support::output::Head;
use support::server::Server;

const SCHEMA: &str = "workflows";
const TIMEOUT: Duration = Duration::from_secs(300);

fn main() -> ExitCode {
    support::exit("workflows", run())
}

/// Does so many steps.
#[derive(Serialize, Deserialize)]
struct Work {
    steps: usize,
}

impl Task for Work {
    const KIND: &'static str = "work";
    type Carry = ();
}

/// Has so many children, which do no steps.
#[derive(Serialize, Deserialize)]
struct Parent {
    children: usize,
}

impl Task for Parent {
    const KIND: &'static str = "parent";
    type Carry = ();
}

/// Hears of each job that is done, and how many results it has.
type Done = Mutex<Sender<usize>>;

fn tell(done: &Done, results: usize) -> std::result::Result<Outcome, TaskError> {
    done.lock().map_err(|_| "a handler has panicked")?.send(results)?;
    Ok(Outcome::completed())
}

impl Handler<Done> for Work {
    fn handle(&self, context: &mut Context<()>, done: &Done) -> std::result::Result<Outcome, TaskError> {
        for step in 0..self.steps {
            context.step(&step.to_string(), || Ok(step))?;
        }
        tell(done, 0)
    }
}

impl Handler<Done> for Parent {
    fn handle(&self, context: &mut Context<()>, done: &Done) -> std::result::Result<Outcome, TaskError> {
        let ends = context.children("work", (0..self.children).map(|_| Work { steps: 0 }))?;
        tell(done, ends.len())
    }
}

#[derive(Serialize)]
struct Settings {
    jobs: usize,
    steps: usize,
    slots: usize,
    children: usize,
    workers: usize,
    turns: Vec<usize>,
    waiting: usize,
    polls: usize,
    ended: usize,
    rounds: usize,
}

type Part = fn(&Server, &Settings) -> Result<Vec<Value>>;

fn run() -> Result<()> {
    let options = Options::new();
    let settings = Settings {
        jobs: options.count("JOBS", 5_000, 20)?,
        steps: options.count("STEPS", 10, 2)?,
        slots: options.count("SLOTS", 16, 4)?,
        children: options.count("CHILDREN", 10_000, 50)?,
        workers: options.count("WORKERS", 8, 2)?,
        turns: options.counts("TURNS", &[100, 1_000], &[2, 5])?,
        waiting: options.count("WAITING", 100_000, 30)?,
        polls: options.count("POLLS", 20, 1)?,
        ended: options.count("ENDED", 50_000, 50)?,
        rounds: options.count("ROUNDS", 3, 1)?,
    };
    let server = Server::start()?;
    let head = Head::print("workflows", &server, serde_json::to_value(&settings)?)?;
    let parts: [(&str, Part); 4] =
        [("prices", prices), ("replays", replays::run), ("waiting", waiting::run), ("wakes", wakes::run)];
    let mut cases = Vec::new();
    for (_, part) in parts.into_iter().filter(|(name, _)| name.contains(&options.filter)) {
        cases.extend(part(&server, &settings)?);
    }
    head.finish(&cases)
}

fn prices(server: &Server, settings: &Settings) -> Result<Vec<Value>> {
    let Settings { jobs, steps, slots, children, workers, rounds, .. } = *settings;
    let mut times = [const { Vec::new() }; 4];
    for _ in 0..rounds {
        let case = |workers, enqueue: &dyn Fn(&Queue) -> Result<()>, is_last: &dyn Fn(usize, usize) -> bool| {
            measure(&server.queue(SCHEMA)?, workers, slots, enqueue, is_last).map(|took| took.as_secs_f64())
        };
        let many = |jobs: usize, steps: usize| {
            move |queue: &Queue| Ok(queue.enqueue_many((0..jobs).map(|_| Work { steps })).map(drop)?)
        };
        let parent = |queue: &Queue| Ok(queue.enqueue(Parent { children }).map(drop)?);
        times[0].push(case(1, &many(jobs, 0), &|done, _| done == jobs)?);
        times[1].push(case(1, &many(jobs, steps), &|done, _| done == jobs)?);
        times[2].push(case(workers, &many(children, 0), &|done, _| done == children)?);
        times[3].push(case(workers, &parent, &|_, results| results == children)?);
    }
    let [plain, stepped, alone, family] = times.map(median);
    let step = (stepped - plain) / (jobs * steps) as f64;
    println!("steps: {:.0} µs for each, and {:.0} µs for a job without", step * 1e6, plain / jobs as f64 * 1e6);
    println!("children: {:.0} ms for {children}, and {:.0} ms without a parent", family * 1e3, alone * 1e3);
    Ok(vec![
        json!({ "case": "steps", "step_us": rounded(step * 1e6), "job_us": rounded(plain / jobs as f64 * 1e6) }),
        json!({ "case": "children", "ms": rounded(family * 1e3), "alone_ms": rounded(alone * 1e3), "ratio": rounded(family / alone) }),
    ])
}

/// Runs a worker until `meanwhile` returns.
fn beside<S: Send + Sync + 'static>(worker: Worker<S>, meanwhile: impl FnOnce() -> Result<()>) -> Result<()> {
    let stop = CancellationToken::new();
    thread::scope(|scope| {
        let running = scope.spawn(|| worker.run(stop.clone()));
        let done = meanwhile();
        stop.cancel();
        running.join().map_err(|_| "a worker has panicked")??;
        done
    })
}

/// Runs workers until a job reports that all is done. Returns the time since the jobs were enqueued.
fn measure(
    database: &Database,
    workers: usize,
    slots: usize,
    enqueue: &dyn Fn(&Queue) -> Result<()>,
    is_last: &dyn Fn(usize, usize) -> bool,
) -> Result<Duration> {
    let (sender, done): (Sender<usize>, Receiver<usize>) = channel();
    let (queue, stop) = (Queue::connect(database)?, CancellationToken::new());
    thread::scope(|scope| {
        let crew = (0..workers).map(|_| {
            let builder = Worker::builder(Mutex::new(sender.clone())).database(database.clone()).concurrency(slots);
            let worker = builder.register::<Work>().register::<Parent>().build()?;
            let stop = stop.clone();
            Ok(scope.spawn(move || worker.run(stop)))
        });
        let crew = crew.collect::<Result<Vec<_>>>()?;
        let began = Instant::now();
        let took = enqueue(&queue).and_then(|()| {
            let mut count = 0;
            loop {
                let results = done.recv_timeout(TIMEOUT)?;
                count += 1;
                if is_last(count, results) {
                    return Ok(began.elapsed());
                }
            }
        });
        stop.cancel();
        for worker in crew {
            worker.join().map_err(|_| "a worker has panicked")??;
        }
        took
    })
}
