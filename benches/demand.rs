//! How long `demand()` takes beside a large backlog, compared with counting the due jobs.
//!
//! ```sh
//! cargo bench --features blocking,async --bench demand -- lanes
//! ```
//!
//! Settings: `JOBS`, `SAMPLES`. The server is private unless `DATABASE_URL` names another one. The last line is JSON. Without `--bench`,
//! which cargo adds, it is a short trial.
#![allow(
    clippy::disallowed_methods,
    clippy::print_stdout,
    reason = "the bans are for the library; a bench measures, and prints what it measured"
)]

mod support;

use std::process::ExitCode;
use std::time::Instant;

use postgres::Client;
use serde_json::{Value, json};

use support::Result;
use support::numbers::{median, milliseconds, rounded};
use support::options::Options;
use support::output::Head;
use support::server::Server;

const DEMAND: &str = "SELECT backlog.demand()";
const REFERENCE: &str = "SELECT count(*)::int FROM backlog.live WHERE visible_at <= now() + interval '1 minute'";

/// The name of each backlog, and the state, lane and due time of its job number `n`.
const BACKLOGS: [(&str, &str); 5] = [
    ("plain", "0, NULL, now()"),
    ("ten lanes", "-1, n % 10, now()"),
    // The most lanes that are all checked.
    ("999 lanes", "-1, n % 999, now()"),
    ("lanes of one job", "-1, n, now()"),
    ("scheduled", "1, n % 100, now() + n * interval '10 ms'"),
];

/// Each rule is added to those before it.
const RULES: [(&str, &str); 4] = [
    ("free", ""),
    ("per_lane", "INSERT INTO backlog.limits (kind, per_lane) VALUES ('tick', 3)"),
    ("ordered", "UPDATE backlog.limits SET per_lane = NULL, ordered = true, stops = true"),
    ("paused", "UPDATE backlog.kind_state SET paused_at = now()"),
];

fn main() -> ExitCode {
    support::exit("demand", run())
}

fn run() -> Result<()> {
    let options = Options::new();
    let jobs = options.count("JOBS", 1_000_000, 100)?;
    let samples = options.count("SAMPLES", 9, 1)?;
    let server = Server::start()?;
    let head = Head::print("demand", &server, json!({ "jobs": jobs, "samples": samples }))?;
    let mut cases = Vec::new();
    for (backlog, columns) in BACKLOGS.into_iter().filter(|(name, _)| name.contains(&options.filter)) {
        fill(&server, columns, jobs)?;
        let (_, reference) = time(&mut server.connect()?, REFERENCE, samples)?;
        for (rule, sql) in RULES {
            server.connect()?.batch_execute(sql)?;
            cases.push(measure(&server, &format!("{backlog}/{rule}"), samples, reference)?);
        }
    }
    server.drop_schema("backlog")?;
    head.finish(&cases)
}

/// The triggers only tell workers of the jobs, and would take most of the time.
fn fill(server: &Server, columns: &str, jobs: usize) -> Result<()> {
    server.queue("backlog")?;
    server.connect()?.batch_execute(&format!(
        "ALTER TABLE backlog.live DISABLE TRIGGER USER;
         INSERT INTO backlog.live (kind, payload, state, lane, visible_at) SELECT 'tick', 'null', {columns} FROM generate_series(1, {jobs}) n"
    ))?;
    server.tidy_up("backlog")
}

fn measure(server: &Server, case: &str, samples: usize, reference: f64) -> Result<Value> {
    let mut client = server.connect()?;
    let (_, first) = time(&mut client, DEMAND, 1)?;
    let (demand, usual) = time(&mut client, DEMAND, samples)?;
    println!("{case}: {demand} in {usual:.1} ms, {first:.1} ms in a new session; counting takes {reference:.1} ms");
    Ok(json!({ "case": case, "demand": demand, "ms": usual, "first_ms": first, "reference_ms": reference }))
}

/// The answer, and the median of the times in milliseconds.
fn time(client: &mut Client, sql: &str, samples: usize) -> Result<(i32, f64)> {
    let mut answer = 0;
    let mut times = Vec::new();
    for _ in 0..samples {
        let began = Instant::now();
        answer = client.query_one(sql, &[])?.try_get(0)?;
        times.push(milliseconds(began.elapsed()));
    }
    Ok((answer, rounded(median(times))))
}
