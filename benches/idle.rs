//! What does an idle worker cost?
//!
//! ```sh
//! cargo bench --features blocking,async --bench idle
//! ```
//!
//! `alone` counts the commits of a worker with an empty queue in each `poll_max`, and its CPU time.
//!
//! `foreign traffic` counts the commits and statements of the server for `TRAFFIC` jobs of a kind that none of the
//! `WORKERS` listening workers runs. The jobs are enqueued one by one, and the producer counts, too. A session reports
//! its counters late. So the bench compares two whole lives of the workers, one with the jobs and one without.
//!
//! `own traffic` does the same with jobs that all of these workers run. Each listening session has a commit for each
//! notification, but no statement.
//!
//! `enqueueing` measures jobs in a second from `PRODUCERS` queues with a connection each, with and without these
//! workers. The reference is INSERT on as many connections, without a notification.
//!
//! Settings: `POLLS` (periods of `poll_max`), `POLL_MAX_MS`, `WORKERS`, `TRAFFIC`, `PRODUCERS`, `JOBS`, `ROUNDS`. The
//! server is private, with `fsync = on`, unless `DATABASE_URL` names another one, whose statements can't be counted.
//! The last line is JSON. Without `--bench`, which cargo adds, it is a short trial that only shows that it works.
#![allow(
    clippy::disallowed_methods,
    clippy::print_stdout,
    clippy::cast_precision_loss,
    reason = "the bans are for the library; a bench measures, and prints what it measured"
)]

mod support;

use std::process::ExitCode;
use std::thread;
use std::time::Duration;

use serde_json::{Value, json};
use venturi::Database;

use support::front::{Foreign, Front, Lab, Producer, Running, Spec, Tick};
use support::meter::Meter;
use support::numbers::{cell, median, median_ratio, rounded};
use support::options::Options;
use support::output::Head;
use support::reference::{self, Reference};
use support::server::Server;
use support::{Result, at_once, process};

const SCHEMA: &str = "idle";
/// In this time a worker has looked at everything once.
const SETTLED: Duration = Duration::from_secs(1);
/// The time between two jobs that are enqueued one by one.
const BETWEEN: Duration = Duration::from_millis(50);

fn main() -> ExitCode {
    support::exit("idle", run())
}

#[derive(Debug)]
struct Settings {
    polls: usize,
    poll_max: Duration,
    workers: usize,
    traffic: usize,
    producers: usize,
    jobs: usize,
    rounds: usize,
}

fn run() -> Result<()> {
    let settings = Settings::new(&Options::new())?;
    let server = Server::start()?;
    let head = Head::print("idle", &server, settings.json())?;
    let bench = Bench { meter: Meter::new(&server)?, server: &server, settings: &settings };
    head.finish(&bench.run()?)
}

impl Settings {
    fn new(options: &Options) -> Result<Self> {
        Ok(Self {
            polls: options.count("POLLS", 10, 2)?,
            poll_max: Duration::from_millis(options.count("POLL_MAX_MS", 500, 100)?.try_into()?),
            workers: options.count("WORKERS", 10, 2)?,
            traffic: options.count("TRAFFIC", 20, 3)?,
            producers: options.count("PRODUCERS", 8, 2)?,
            jobs: options.count("JOBS", 4_000, 50)?,
            rounds: options.count("ROUNDS", 5, 1)?,
        })
    }

    fn json(&self) -> Value {
        json!({
            "polls": self.polls, "poll_max_ms": u64::try_from(self.poll_max.as_millis()).ok(), "workers": self.workers,
            "traffic": self.traffic, "producers": self.producers, "jobs": self.jobs, "rounds": self.rounds,
        })
    }

    /// Workers that poll so rarely that almost all their work comes from the traffic.
    fn listening(&self) -> Spec {
        Spec { poll_max: Duration::from_secs(60), ..Spec::default() }
    }
}

struct Bench<'a> {
    meter: Meter,
    server: &'a Server,
    settings: &'a Settings,
}

impl Bench<'_> {
    fn run(mut self) -> Result<Vec<Value>> {
        let mut cases = Vec::new();
        for front in Front::BOTH {
            cases.push(self.alone(front)?);
            self.server.log_statements(true)?;
            cases.push(self.traffic(front, "foreign traffic", |queue| queue.enqueue(Foreign))?);
            cases.push(self.traffic(front, "own traffic", |queue| queue.enqueue(Tick::default()))?);
            self.server.log_statements(false)?;
        }
        cases.extend(self.enqueueing()?);
        Ok(cases)
    }

    fn alone(&mut self, front: Front) -> Result<Value> {
        let Settings { polls, poll_max, .. } = *self.settings;
        let period = poll_max * u32::try_from(polls)?;
        let mut cpu = Duration::ZERO;
        let spec = Spec { poll_max, ..Spec::default() };
        let short = self.life(front, 1, spec, |_| Ok(()))?;
        let long = self.life(front, 1, spec, |_| {
            let before = process::time_of_threads();
            thread::sleep(period);
            cpu = process::time_of_threads().zip(before).map_or(cpu, |(now, then)| now.saturating_sub(then));
            Ok(())
        })?;
        let commits = (long - short) as f64 / polls as f64;
        let cpu_us = cpu.as_secs_f64() * 1e6 / polls as f64;
        println!("alone, {}: {commits:.1} commits and {cpu_us:.0} µs of CPU a poll_max", front.name());
        Ok(json!({
            "case": "alone", "who": front.name(), "commits_per_poll_max": rounded(commits),
            "cpu_us_per_poll_max": rounded(cpu_us),
        }))
    }

    /// Counts what jobs cost that are enqueued one by one beside idle workers. `send` enqueues a job.
    fn traffic(&mut self, front: Front, case: &str, send: fn(&Producer) -> Result<i64>) -> Result<Value> {
        let Settings { workers, traffic, .. } = *self.settings;
        let listening = self.settings.listening();
        let mut life = |is_busy: bool| -> Result<_> {
            let before = self.server.logged_statements()?;
            let commits = self.life(front, workers, listening, |database| {
                let queue = front.queue(database)?;
                for _ in 0..traffic {
                    if is_busy {
                        send(&queue)?;
                    }
                    thread::sleep(BETWEEN);
                }
                thread::sleep(SETTLED);
                Ok(())
            })?;
            let statements = self.server.logged_statements()?.zip(before).map(|(now, then)| now - then);
            Ok((commits, statements))
        };
        let (quiet, busy) = (life(false)?, life(true)?);
        let a_job = |busy: i64, quiet: i64| (busy - quiet) as f64 / traffic as f64;
        let commits = a_job(busy.0, quiet.0);
        let statements = busy.1.zip(quiet.1).map(|(busy, quiet)| a_job(busy, quiet));
        println!(
            "{case}, {}: a job beside {workers} idle workers costs {} statements and {commits:.1} commits",
            front.name(),
            cell(statements, 1),
        );
        Ok(json!({
            "case": case, "who": front.name(), "statements_per_job": statements.map(rounded),
            "commits_per_job": rounded(commits),
        }))
    }

    /// Counts all commits from before the workers start until they have ended.
    fn life(
        &mut self,
        front: Front,
        workers: usize,
        spec: Spec,
        meanwhile: impl FnOnce(&Database) -> Result<()>,
    ) -> Result<i64> {
        let database = self.server.queue(SCHEMA)?;
        let before = self.meter.read()?;
        let crew = Crew::start(front, &database, workers, spec)?;
        thread::sleep(SETTLED);
        meanwhile(&database)?;
        crew.stop()?;
        Ok(self.meter.read()?.since(&before).commits)
    }

    fn enqueueing(&self) -> Result<Vec<Value>> {
        let mut cases: Vec<Enqueueing> = Enqueueing::all().collect();
        for _ in 0..self.settings.rounds {
            for case in &mut cases {
                let rate = match case.front {
                    None => self.insert()?,
                    Some(front) => self.enqueue(front, case.workers)?,
                };
                case.rates.push(rate);
            }
        }
        Ok(cases.iter().map(|case| case.print(&cases, self.settings)).collect())
    }

    fn insert(&self) -> Result<f64> {
        reference::create(self.server)?;
        let Settings { producers, jobs, .. } = *self.settings;
        rate(producers, jobs, || Reference::connect(self.server), |reference| reference.insert(&Foreign, false))
    }

    fn enqueue(&self, front: Front, workers: bool) -> Result<f64> {
        let Settings { producers, jobs, workers: count, .. } = *self.settings;
        let database = self.server.queue(SCHEMA)?;
        let crew = Crew::start(front, &database, if workers { count } else { 0 }, self.settings.listening())?;
        thread::sleep(SETTLED);
        let rate = rate(producers, jobs, || front.queue(&database), |queue| queue.enqueue(Foreign))?;
        crew.stop()?;
        Ok(rate)
    }
}

/// Returns the jobs in a second. Each producer uses its own value from `connect`.
fn rate<P>(
    producers: usize,
    jobs: usize,
    connect: impl Fn() -> Result<P> + Sync,
    one: impl Fn(&mut P) -> Result<i64> + Sync,
) -> Result<f64> {
    let each = jobs / producers;
    let time = at_once(producers, each, connect, |producer| one(producer).map(drop))?;
    Ok((each * producers) as f64 / time.as_secs_f64())
}

/// Idle workers.
struct Crew(Vec<Running>);

impl Crew {
    fn start(front: Front, database: &Database, workers: usize, spec: Spec) -> Result<Self> {
        let lab = Lab::new();
        Ok(Self((0..workers).map(|_| front.start(database, &lab, spec)).collect::<Result<_>>()?))
    }

    fn stop(self) -> Result<()> {
        self.0.into_iter().try_for_each(Running::stop)
    }
}

/// One way to enqueue, with its jobs in a second for each round.
struct Enqueueing {
    /// `None` means the reference.
    front: Option<Front>,
    workers: bool,
    rates: Vec<f64>,
}

impl Enqueueing {
    fn all() -> impl Iterator<Item = Self> {
        let of = |(front, workers)| Self { front, workers, rates: Vec::new() };
        let fronts = Front::BOTH.into_iter().flat_map(|front| [(Some(front), false), (Some(front), true)]);
        [(None, false)].into_iter().chain(fronts).map(of)
    }

    fn print(&self, all: &[Self], settings: &Settings) -> Value {
        let rate = median(self.rates.iter().copied());
        let to = |wanted: &dyn Fn(&Self) -> bool| {
            let theirs = all.iter().find(|it| wanted(it)).into_iter().flat_map(|it| &it.rates);
            median_ratio(&self.rates, theirs)
        };
        let to_reference = to(&|it| it.front.is_none());
        let to_silence = to(&|it| it.front == self.front && !it.workers);
        let who = self.front.map_or("reference", Front::name);
        let workers = if self.workers { settings.workers } else { 0 };
        println!(
            "enqueueing, {who}, {} producers, {workers} workers: {rate:.0} jobs/s, :reference {}, :no workers {}",
            settings.producers,
            cell(Some(to_reference), 2),
            cell(Some(to_silence), 2),
        );
        json!({
            "case": "enqueueing", "who": who, "workers": workers, "jobs_per_second": rounded(rate),
            "ratio_reference": rounded(to_reference), "ratio_no_workers": rounded(to_silence),
        })
    }
}
