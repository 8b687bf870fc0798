//! What does a job cost the servers of Citus, and so how many single servers do its nodes replace?
//!
//! ```sh
//! cargo bench --features blocking,async --bench citus
//! ```
//!
//! It needs Citus, and Linux for the CPU times. The cluster has a coordinator and one node, and the reference is a single server.
//!
//! `requests` enqueues `RATE` jobs a second, each in a transaction of its own and in one of 100 lanes. Eight workers with 16 slots
//! have 20 kinds, half of them with `per_lane(3)`, and the handlers wait 100 ms. It measures after `WARM_UP` seconds. `backlog`
//! enqueues `JOBS` empty jobs in calls of 1,000, for one worker with 64 slots.
//!
//! The figures are ms of CPU for a job, with its enqueue. The capacities are derived from them, for servers of one size: the nodes
//! share their part of the work evenly, and the coordinator does all of its own.
//!
//! Settings: `RATE`, `WARM_UP`, `SECONDS`, `JOBS`, `ROUNDS`. The last line is JSON.
#![allow(
    clippy::disallowed_methods,
    clippy::print_stdout,
    clippy::cast_precision_loss,
    reason = "the bans are for the library; a bench measures, and prints what it measured"
)]

mod support;

use std::process::ExitCode;
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::{Duration, Instant};

use futures_lite::future::block_on;
use postgres::{Client, NoTls};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use test_support::cluster::{Citus, Cluster};
use test_support::dice::Dice;
use venturi::r#async::{Handler, Worker};
use venturi::blocking::Queue;
use venturi::{CancellationToken, Context, Database, Limits, Outcome, Submit, Task, TaskError};

use support::front::{Front, Lab, Spec, Tick};
use support::numbers::{median, milliseconds, rounded};
use support::options::Options;
use support::output::Head;
use support::server::Server;
use support::{Result, each_on_a_thread, process};

const WORKERS: usize = 8;
/// The connections of the application.
const SESSIONS: usize = 6;
const CALL: usize = 1_000;
const NODES: [f64; 3] = [2.0, 8.0, 32.0];

const KINDS: [&str; 20] =
    ["a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k", "l", "m", "n", "o", "p", "q", "r", "s", "t"];

/// Evaluates `$body` with the constant `$name` set to `$kind`.
macro_rules! with_kind {
    ($name:ident = $kind:expr, $body:expr) => {
        with_kind!($name = $kind, $body, 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19)
    };
    ($name:ident = $kind:expr, $body:expr, $($nth:literal)*) => {
        match $kind {
            $($nth => { const $name: usize = $nth; $body })*
            _ => { const $name: usize = 0; $body }
        }
    };
}

#[derive(Serialize, Deserialize)]
struct Job<const KIND: usize>;

impl<const KIND: usize> Task for Job<KIND> {
    #[expect(clippy::indexing_slicing, reason = "the compiler evaluates it")]
    const KIND: &'static str = KINDS[KIND];
    type Carry = ();
}

impl<const KIND: usize> Handler<Arc<Lab>> for Job<KIND> {
    async fn handle(&self, context: &mut Context<()>, lab: &Arc<Lab>) -> std::result::Result<Outcome, TaskError> {
        lab.note(context.job_id().get());
        smol::Timer::after(Duration::from_millis(100)).await;
        Ok(Outcome::completed())
    }
}

fn main() -> ExitCode {
    support::exit("citus", run())
}

struct Settings {
    rate: usize,
    warm_up: usize,
    seconds: usize,
    jobs: usize,
    rounds: usize,
}

/// A schema, and the servers that its programs use.
struct Case {
    name: &'static str,
    /// For workers and queues.
    database: Database,
    /// For the application's transactions.
    url: String,
    /// The postmasters. A single server counts as a node.
    coordinator: Option<u32>,
    node: u32,
}

/// Milliseconds of CPU for a job.
#[derive(Clone, Copy)]
struct Cost {
    coordinator: f64,
    node: f64,
}

fn run() -> Result<()> {
    let options = Options::new();
    let settings = Settings {
        rate: options.count("RATE", 100, 20)?,
        warm_up: options.count("WARM_UP", 20, 1)?,
        seconds: options.count("SECONDS", 10, 1)?,
        jobs: options.count("JOBS", 20_000, 2_000)?,
        rounds: options.count("ROUNDS", 3, 1)?,
    };
    let (single, citus) = (Server::start()?, Citus::start(1)?);
    let (coordinator, node) = (citus.coordinator(), citus.nodes().first().ok_or("there is no node")?);
    let on_citus = |name, workers: &Cluster, requests: &Cluster| -> Result<Case> {
        venturi::blocking::migrate(&Database::new(&coordinator.url())?.schema(name)?)?;
        let database = Database::new(&workers.url())?.schema(name)?;
        Ok(Case { name, database, url: requests.url(), coordinator: coordinator.pid(), node: node.pid().unwrap_or(0) })
    };
    let database = Database::new(&single.dsn)?;
    venturi::blocking::migrate(&database)?;
    let pid = single.pid().ok_or("this bench needs private servers, so unset DATABASE_URL")?;
    let cases = [
        Case { name: "single server", database, url: single.dsn.clone(), coordinator: None, node: pid },
        on_citus("all at the node", node, node)?,
        on_citus("workers at the node", node, coordinator)?,
        on_citus("all at the coordinator", coordinator, coordinator)?,
    ];
    let Settings { rate, warm_up, seconds, jobs, rounds } = settings;
    let shown = json!({ "rate": rate, "warm_up": warm_up, "seconds": seconds, "jobs": jobs, "rounds": rounds });
    let head = Head::print("citus", &single, shown)?;
    let mut results = Vec::new();
    for (name, load) in
        [("requests", Case::requests as fn(&Case, &Settings) -> Result<Cost>), ("backlog", Case::backlog)]
    {
        let round = |_| cases.iter().map(|case| load(case, &settings)).collect::<Result<Vec<Cost>>>();
        results.extend(report(name, &cases, &(0..rounds).map(round).collect::<Result<Vec<_>>>()?));
    }
    head.finish(&results)
}

/// Each round has a cost for each case. The first case is the reference.
fn report(load: &str, cases: &[Case], rounds: &[Vec<Cost>]) -> Vec<Value> {
    println!(
        "\n{load:<23} coordinator   node  both against one server  the coordinator's part  derived for {NODES:?} nodes"
    );
    let row = |(nth, case): (usize, &Case)| {
        let figure = |of: fn(&Cost, &Cost) -> f64| {
            median(rounds.iter().filter_map(|round| Some(of(round.get(nth)?, round.first()?))))
        };
        let (coordinator, node) = (figure(|cost, _| cost.coordinator), figure(|cost, _| cost.node));
        let ratio = figure(|cost, single| (cost.coordinator + cost.node) / single.node);
        let part = figure(|cost, single| cost.coordinator / single.node);
        let node_part = figure(|cost, single| cost.node / single.node);
        let servers = NODES.map(|nodes| (nodes / node_part).min(1.0 / part));
        println!("{:<23} {coordinator:>11.3} {node:>6.3} {ratio:>24.2} {part:>23.2}  {servers:.1?}", case.name);
        json!({
            "load": load, "case": case.name, "coordinator_ms": rounded(coordinator), "node_ms": rounded(node),
            "ratio": rounded(ratio), "coordinator_ratio": rounded(part), "derived_servers": servers.map(rounded),
        })
    };
    cases.iter().enumerate().map(row).collect()
}

impl Case {
    /// `work` returns how many jobs it has run.
    fn cost(&self, work: impl FnOnce() -> Result<usize>) -> Result<Cost> {
        let time = |server| process::time_of_family(server).map(milliseconds).ok_or("this system tells no CPU times");
        let times = || -> Result<(f64, f64)> { Ok((self.coordinator.map_or(Ok(0.0), time)?, time(self.node)?)) };
        let before = times()?;
        let jobs = work()? as f64;
        let after = times()?;
        Ok(Cost { coordinator: (after.0 - before.0) / jobs, node: (after.1 - before.1) / jobs })
    }

    fn requests(&self, settings: &Settings) -> Result<Cost> {
        let (lab, stop, queue) = (Lab::new(), CancellationToken::new(), Queue::connect(&self.database)?);
        for kind in KINDS.iter().step_by(2) {
            queue.set_limits(kind, None, Limits::none().per_lane(3))?;
        }
        let mut workers = Vec::new();
        for _ in 0..WORKERS {
            let mut builder = Worker::builder(Arc::clone(&lab)).database(self.database.clone()).concurrency(16);
            for kind in 0..KINDS.len() {
                builder = with_kind!(KIND = kind, builder.register::<Job<KIND>>());
            }
            let run = builder.build()?.run(stop.clone());
            workers.push(thread::spawn(move || block_on(run)));
        }
        let session = |nth| Ok(Mutex::new((Client::connect(&self.url, NoTls)?, Dice::scrambled(nth as u64))));
        let sessions = (0..SESSIONS).map(session).collect::<Result<Vec<_>>>()?;
        let between = Duration::from_secs_f64(SESSIONS as f64 / settings.rate as f64);
        let mut enqueued = 0;
        let mut serve = |seconds: usize| -> Result<usize> {
            let share = (settings.rate * seconds).div_ceil(SESSIONS);
            each_on_a_thread(SESSIONS, |nth| {
                let mut session = sessions.get(nth).and_then(|it| it.lock().ok()).ok_or("there is no such session")?;
                let (client, dice) = &mut *session;
                request(&queue, client, dice, share, between)
            })?;
            enqueued += share * SESSIONS;
            lab.wait_starts(enqueued)?;
            Ok(share * SESSIONS)
        };
        serve(settings.warm_up)?;
        let cost = self.cost(|| serve(settings.seconds));
        stop.cancel();
        for worker in workers {
            worker.join().map_err(|_| "a worker has panicked")??;
        }
        cost
    }

    fn backlog(&self, settings: &Settings) -> Result<Cost> {
        let (lab, queue) = (Lab::new(), Queue::connect(&self.database)?);
        let worker = Front::Async.start(&self.database, &lab, Spec { concurrency: 64, ..Spec::default() })?;
        let mut enqueued = 0;
        let mut import = |jobs: usize| -> Result<usize> {
            for first in (0..jobs).step_by(CALL) {
                queue.enqueue_many((first..jobs.min(first + CALL)).map(|_| Tick::default()))?;
            }
            enqueued += jobs;
            lab.wait_starts(enqueued)?;
            Ok(jobs)
        };
        // New sessions first have to prepare their statements.
        import(settings.jobs / 3)?;
        let cost = self.cost(|| import(settings.jobs));
        worker.stop()?;
        cost
    }
}

/// Enqueues each job in a transaction of its own. `between` is the mean time between two.
fn request(queue: &Queue, client: &mut Client, dice: &mut Dice, jobs: usize, between: Duration) -> Result<()> {
    let mut due = Instant::now();
    for _ in 0..jobs {
        due += between.mul_f64(dice.roll(2_001) as f64 / 1_000.0);
        thread::sleep(due.saturating_duration_since(Instant::now()));
        let (kind, lane) = (dice.roll(KINDS.len() as u64), dice.roll(100).to_string());
        let mut transaction = client.transaction()?;
        with_kind!(KIND = kind, queue.enqueue_with(&mut transaction, Submit::new(Job::<KIND>).lane(lane))?);
        transaction.commit()?;
    }
    Ok(())
}
