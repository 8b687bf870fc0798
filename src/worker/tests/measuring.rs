//! Measures how many steps a second the engine takes, with a server and handlers that take no time. This is not a test,
//! but only tests can reach the engine. `scripts/bench engine` runs it.
#![allow(
    clippy::disallowed_methods,
    clippy::print_stdout,
    clippy::cast_precision_loss,
    reason = "the bans are for the library; this measures, and prints what it measured"
)]

use std::collections::BTreeMap;
use std::hint::black_box;
use std::time::{Duration, Instant, SystemTime};

use crate::connection::pooler::Route;
use crate::handler::report::{RunEnd, RunReport};
use crate::job::claimed::ClaimedJob;
use crate::job::id::RunId;
use crate::job::task::Priority;
use crate::sql::notify::ShowInterest;
use crate::sql::statement::{AnyStatement, Reply};
use crate::worker::engine::Engine;
use crate::worker::queries::claim::Claim;
use crate::worker::queries::claim_reply::{ClaimReply, Rest};
use crate::worker::queries::exchange::{Exchanged, SettleAndClaim};
use crate::worker::queries::next_work::{NextWork, WorkAhead};
use crate::worker::queries::renew::Renew;
use crate::worker::queries::settle::Settled;
use crate::worker::{Input, Output, Rules};

use super::server::json;
use super::world::{config, kind};

const CONCURRENCIES: [usize; 3] = [1, 16, 256];
const KIND: &str = "nothing";

#[test]
#[ignore = "a measurement: `scripts/bench engine`"]
fn engine_steps() {
    let number = |name, usual| std::env::var(name).map_or(usual, |text| text.parse().unwrap());
    let (jobs, rounds) = (number("JOBS", 200_000), number("ROUNDS", 5));
    println!("jobs = {jobs}, rounds = {rounds}, profile = {}", if cfg!(debug_assertions) { "dev" } else { "release" });
    let head = ("n", "steps/s", "jobs/s", "steps/job", "ns/job", "map ns/job", "ratio");
    println!("{:>5} {:>12} {:>10} {:>9} {:>8} {:>10} {:>6}", head.0, head.1, head.2, head.3, head.4, head.5, head.6);
    let mut cases = Vec::new();
    for concurrency in CONCURRENCIES {
        // They alternate, so that other load on the machine slows both.
        let both: Vec<_> = (0..rounds).map(|_| (drive(concurrency, jobs), keep_book(concurrency, jobs))).collect();
        let steps = both.first().unwrap().0.steps as f64;
        let per_job = |time: Duration| time.as_secs_f64() * 1e9 / jobs as f64;
        let engine = median(both.iter().map(|(run, _)| per_job(run.time)));
        let map = median(both.iter().map(|(_, time)| per_job(*time)));
        let ratio = median(both.iter().map(|(run, time)| run.time.as_secs_f64() / time.as_secs_f64()));
        let (steps_per_job, jobs_per_second) = (steps / jobs as f64, 1e9 / engine);
        let steps_per_second = jobs_per_second * steps_per_job;
        println!(
            "{concurrency:>5} {steps_per_second:>12.0} {jobs_per_second:>10.0} {steps_per_job:>9.2} {engine:>8.0} \
             {map:>10.0} {ratio:>6.2}"
        );
        cases.push(serde_json::json!({
            "concurrency": concurrency, "steps_per_second": steps_per_second.round(),
            "jobs_per_second": jobs_per_second.round(), "steps_per_job": steps_per_job, "ns_per_job": engine.round(),
            "map_ns_per_job": map.round(), "ratio": ratio,
        }));
    }
    let settings = serde_json::json!({ "jobs": jobs, "rounds": rounds });
    println!("{}", serde_json::json!({ "bench": "engine", "settings": settings, "cases": cases }));
}

#[test]
fn the_measured_engine_needs_few_steps_for_a_job() {
    assert!(CONCURRENCIES.iter().all(|slots| drive(*slots, 300).steps < 6_000));
}

fn median(figures: impl Iterator<Item = f64>) -> f64 {
    let mut figures: Vec<f64> = figures.collect();
    figures.sort_by(f64::total_cmp);
    figures[figures.len() / 2]
}

struct Run {
    time: Duration,
    /// Inputs taken and outputs given.
    steps: u64,
}

/// The driver's loop. The server replies at once, and handlers end when they start.
fn drive(concurrency: usize, jobs: usize) -> Run {
    let began = Instant::now();
    let mut server = Server::default();
    let mut engine = Engine::new(rules(concurrency), crate::features::registry::duties, began, Box::new(|| {}));
    let (mut steps, mut done, mut inputs) = (0, 0, Vec::new());
    while done < jobs {
        let now = Instant::now();
        while let Some(output) = engine.output(now) {
            steps += 1;
            match output {
                Output::Connect(connection, epoch) => inputs.push(Input::Connected(connection, epoch, Route::Direct)),
                Output::Execute(_, id, statement, _) => inputs.push(Input::Reply(id, Ok(server.answer(&statement)))),
                Output::Start(start) => {
                    done += 1;
                    black_box(start.job);
                    inputs.push(Input::Finished(start.id, completed()));
                }
                Output::Observe(event) => drop(black_box(event)),
                other => panic!("nothing goes wrong here: {other:?}"),
            }
        }
        assert!(!inputs.is_empty(), "there is always something to do");
        assert!(steps < 1_000 + 100 * done as u64, "it sends statements, but starts no jobs");
        steps += inputs.len() as u64;
        inputs.drain(..).for_each(|input| engine.input(now, input));
        black_box(engine.deadline());
    }
    Run { time: began.elapsed(), steps }
}

/// The least work that the same replies can cause: remember each run, and forget it.
fn keep_book(concurrency: usize, jobs: usize) -> Duration {
    let began = Instant::now();
    let (mut server, mut running) = (Server::default(), BTreeMap::new());
    let mut done = 0;
    while done < jobs {
        for job in server.jobs(concurrency) {
            running.insert(job.id, Instant::now());
            done += 1;
            black_box((job, completed()));
        }
        let ended: Vec<RunId> = running.keys().copied().collect();
        for (id, answer) in accepted(ended.iter().copied()) {
            black_box((running.remove(&id), answer));
        }
    }
    began.elapsed()
}

fn rules(concurrency: usize) -> Rules {
    let (config, kinds) = (config(concurrency), vec![kind(KIND)]);
    Rules {
        config,
        kinds,
        worker: "host:1:sim".into(),
        channel: "venturi".to_owned(),
        listen: true,
        seed: 1,
        installed_at: Default::default(),
    }
}

fn completed() -> RunReport {
    RunReport::new(RunEnd::Completed { note: None })
}

fn accepted(ids: impl Iterator<Item = RunId>) -> Vec<(RunId, Settled)> {
    ids.map(|id| (id, Settled::Accepted)).collect()
}

/// A server with an endless supply of jobs.
#[derive(Default)]
struct Server {
    next: i64,
    /// It replies to the rare statements.
    model: super::server::Server,
}

impl Server {
    fn answer(&mut self, statement: &AnyStatement) -> Reply {
        if let Some(SettleAndClaim { settle, claim }) = statement.get() {
            Reply::new::<SettleAndClaim>(Exchanged {
                freed_kinds: Vec::new(),
                unread: Default::default(),
                successors: Default::default(),
                settled: accepted(settle.iter().flat_map(|settle| settle.rows.iter().map(|row| row.id))),
                claim: claim.as_ref().map(|claim| self.claim(claim)),
            })
        } else if statement.is::<NextWork>() {
            let at = SystemTime::UNIX_EPOCH;
            Reply::new::<NextWork>(WorkAhead {
                due: false,
                stale: false,
                wakes: false,
                next_due: None,
                next_expiry: None,
                at,
            })
        } else if let Some(renew) = statement.get::<Renew>() {
            Reply::new::<Renew>((renew.rows.iter().map(|(id, _)| (*id, false)).collect(), None))
        } else if statement.is::<ShowInterest>() {
            Reply::new::<ShowInterest>(Vec::new())
        } else {
            self.model.execute(statement)
        }
    }

    fn claim(&mut self, claim: &Claim) -> ClaimReply {
        let jobs = self.jobs(usize::try_from(claim.want).unwrap());
        ClaimReply { rest: Rest { ready: vec![KIND.to_owned()], ..Rest::default() }, jobs, ..ClaimReply::default() }
    }

    fn jobs(&mut self, count: usize) -> Vec<ClaimedJob> {
        let job = |id| ClaimedJob {
            suspect: false,
            has_key: false,
            fills_limit: false,
            expired: false,
            needs_record: false,
            slot_wait: Duration::ZERO,
            batch_limit: None,
            id: RunId { job: id, run: 1 },
            kind: KIND.to_owned(),
            priority: Priority::Normal,
            created_at: SystemTime::UNIX_EPOCH,
            visible_at: SystemTime::UNIX_EPOCH,
            claimed_at: SystemTime::UNIX_EPOCH,
            lane: None,
            trace: None,
            failure_count: 0,
            parent: None,
            payload: json("null"),
            carry: None,
        };
        let first = self.next + 1;
        self.next += i64::try_from(count).unwrap();
        (first..=self.next).map(job).collect()
    }
}
