//! Compares two schemas whose workers share slots with one schema and as many slots.
//!
//! ```sh
//! cargo bench --features blocking,async --bench shared_slots
//! ```
//!
//! Each round runs the same number of jobs in three ways: in one schema, in two schemas with equal parts, and in two schemas of which
//! one has no jobs. Ratios are taken within a round. The clock runs from the start of the workers to the last job.
//!
//! Settings: `JOBS`, `SLOTS=16,256`, `TAKES_US` (how long each job sleeps), `ROUNDS`. The server is private, with `fsync = on`, unless
//! `DATABASE_URL` names another one. The last line is JSON. Without `--bench`, which cargo adds, it is a short trial that only shows
//! that it works.
#![allow(
    clippy::disallowed_methods,
    clippy::print_stdout,
    clippy::cast_precision_loss,
    dead_code,
    reason = "the bans are for the library; a bench measures, and prints what it measured"
)]

mod support;

use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::thread;
use std::time::{Duration, Instant};

use serde_json::json;
use venturi::blocking::{Handler, Queue, Worker};
use venturi::{CancellationToken, Context, Outcome, SharedSlots, TaskError};

use support::Result;
use support::nothing::Nothing;
use support::numbers::{median, rounded};
use support::options::Options;
use support::output::Head;
use support::server::Server;

/// The number of jobs that one call enqueues.
const AT_ONCE: usize = 1_000;

/// The jobs in each schema, as parts of all.
const CASES: [(&str, &[usize]); 3] = [("one", &[2]), ("two", &[1, 1]), ("one busy of two", &[2, 0])];

fn main() -> ExitCode {
    support::exit("shared_slots", run())
}

/// Counts the jobs that are left. The last one stops all workers.
struct Countdown {
    left: AtomicUsize,
    takes: Duration,
    done: CancellationToken,
}

impl Handler<Arc<Countdown>> for Nothing {
    fn handle(&self, _: &mut Context<()>, countdown: &Arc<Countdown>) -> std::result::Result<Outcome, TaskError> {
        if !countdown.takes.is_zero() {
            thread::sleep(countdown.takes);
        }
        if countdown.left.fetch_sub(1, SeqCst) == 1 {
            countdown.done.cancel();
        }
        Ok(Outcome::completed())
    }
}

fn run() -> Result<()> {
    let options = Options::new();
    let (jobs, rounds) = (options.count("JOBS", 40_000, 40)?, options.count("ROUNDS", 5, 1)?);
    let (slots, takes) = (options.counts("SLOTS", &[16, 256], &[4])?, options.count("TAKES_US", 0, 0)?);
    let server = Server::start()?;
    let settings = json!({ "jobs": jobs, "slots": slots, "takes_us": takes, "rounds": rounds });
    let head = Head::print("shared_slots", &server, settings)?;
    let mut cases = Vec::new();
    for slots in slots {
        let mut rates = CASES.map(|_| Vec::new());
        for _ in 0..rounds {
            for ((_, parts), rates) in CASES.iter().zip(&mut rates) {
                let parts: Vec<usize> = parts.iter().map(|part| part * jobs / 2).collect();
                let took = measure(&server, &parts, slots, Duration::from_micros(takes.try_into()?))?;
                rates.push(jobs as f64 / took.as_secs_f64());
            }
        }
        let one = rates[0].clone();
        for ((name, _), rates) in CASES.iter().zip(rates) {
            let ratio = median(rates.iter().zip(&one).map(|(rate, one)| rate / one));
            let rate = median(rates.iter().copied());
            println!("{slots} slots, {name}: {rate:.0} jobs/s, {ratio:.2} of one schema");
            cases.push(
                json!({ "case": name, "slots": slots, "jobs_per_second": rounded(rate), "ratio": rounded(ratio) }),
            );
        }
    }
    head.finish(&cases)
}

/// Runs these numbers of jobs, each in a schema of its own.
fn measure(server: &Server, jobs: &[usize], slots: usize, takes: Duration) -> Result<Duration> {
    let (slots, done) = ((slots, SharedSlots::new(slots)), CancellationToken::new());
    let is_alone = jobs.len() == 1;
    let countdown = Arc::new(Countdown { left: jobs.iter().sum::<usize>().into(), takes, done: done.clone() });
    let mut workers = Vec::new();
    for (nth, jobs) in jobs.iter().enumerate() {
        let schema = format!("shared_slots_{nth}");
        let database = server.queue(&schema)?;
        let queue = Queue::connect(&database)?;
        for _ in 0..jobs.div_ceil(AT_ONCE) {
            queue.enqueue_many((0..AT_ONCE.min(*jobs)).map(|_| Nothing::new()))?;
        }
        server.tidy_up(&schema)?;
        let worker = Worker::builder(Arc::clone(&countdown)).database(database).register::<Nothing>();
        // A single worker has slots of its own, as most programs do.
        let worker = if is_alone { worker.concurrency(slots.0) } else { worker.shared_slots(&slots.1) };
        workers.push(worker.build()?);
    }
    let began = Instant::now();
    thread::scope(|scope| {
        let running: Vec<_> = workers.into_iter().map(|worker| scope.spawn(|| worker.run(done.clone()))).collect();
        done.wait();
        let took = began.elapsed();
        for worker in running {
            worker.join().map_err(|_| "a worker panicked")??;
        }
        Ok(took)
    })
}
