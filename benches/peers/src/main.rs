//! Does the same work with venturi and with other queues on PostgreSQL, and prints two tables in Markdown.
//!
//! ```sh
//! cd benches/peers
//! ../../scripts/with-server cargo run --release            # all queues
//! ../../scripts/with-server cargo run --release -- pgmq    # those with this text in their rows; commas part several
//! ../../scripts/with-server cargo run --release -- empty 'batches,pgmq'   # only their backlogs of empty jobs
//! cargo run --release -- service    # the cost of single jobs, on servers of its own; parts of the names of cases may follow
//! cargo run --release -- service features    # the price of each feature; names of cases may follow
//! cargo run --release -- service buffers     # the buffers for a job in a lane under strain; likewise
//! cargo run --release -- overload   # the highest rate of each queue; parts of names may follow
//! cargo run --release -- commits    # the commits of 32 clients that enqueue
//! cargo run --release -- night      # a restart beside millions of dead jobs; routes may follow
//! cargo run --release -- soak       # real minutes beside an open transaction; a route may follow
//! ```
//!
//! | variable | default | meaning |
//! |---|---|---|
//! | `JOBS` | 100,000 | empty jobs that wait before the first worker starts; a fifth as many take 10 ms |
//! | `SECONDS` | 10 | a slower queue is stopped after this time, and its finished jobs count; the time of a run of the service |
//! | `CALLS` | 500 | jobs that one producer enqueues, one at a time |
//! | `SAMPLES` | 70 | jobs that an idle worker gets in each round |
//! | `ROUNDS` | 3 | the table has the medians of all rounds |
//! | `STEPS` | 6 | how often `overload` halves the range of rates |
//! | `CHART` | none | the file for a chart |
//! | `BASELINE` | none | this program as built with another version of venturi, which then alternates with this one in the service |
//! | `NO_TRANSACTION` | unset | the service enqueues over each queue's own connection |
//! | `RIVER_COOLDOWN_MS` | 20 | the least time between two fetches of riverqueue in the service |
//! | `DBOS_POLL_MS` | 200 | the time between two polls of a worker of DBOS |
//!
//! `benches/README.md` has the cases of `service features`, `service buffers`, `night` and `soak`,
//! their own defaults, and further settings.

#![expect(clippy::disallowed_methods, reason = "a benchmark reads the clock")]

mod chart;
mod cpu;
mod database;
mod delay;
mod measure;
mod queues;
mod report;
mod service;

use std::env;
use std::error::Error;
use std::time::Duration;

use database::Server;
use queues::BY_HAND;
use report::Report;

/// The time of a handler in the second table.
const HANDLER: Duration = Duration::from_millis(10);

type Result<T> = std::result::Result<T, Box<dyn Error + Send + Sync>>;

#[tokio::main]
async fn main() -> Result<()> {
    let argument = |nth| env::args().nth(nth).unwrap_or_default();
    match argument(1).as_str() {
        "service" => service::tables::print(&Vec::from_iter(env::args().skip(2))),
        service::run::COMMAND => service::run::print(&argument(2), &argument(3)).await,
        "overload" => service::overload::compare(&Vec::from_iter(env::args().skip(2))),
        service::overload::COMMAND => service::overload::print(&argument(2)).await,
        "commits" => service::commits::compare().await,
        "night" => service::night::restarts::compare(&Vec::from_iter(env::args().skip(2))).await,
        "soak" => service::night::soak::run(&argument(2)).await,
        "empty" => compare_empty(&Server::from_env().await?, &argument(2)).await,
        filter => compare(&Server::from_env().await?, filter).await,
    }
}

async fn compare_empty(server: &Server, filter: &str) -> Result<()> {
    let (jobs, limit) = (count("JOBS", 100_000)?, Duration::from_secs(count("SECONDS", 10)? as u64));
    let contenders = queues::contenders(filter);
    let mut report = Report::new(&contenders);
    for _ in 0..count("ROUNDS", 3)? {
        for (row, contender) in report.rows.iter_mut().zip(&contenders) {
            row.drains.push(measure::drain(server, contender, jobs, None, limit).await?);
        }
    }
    println!("{report}");
    Ok(())
}

async fn compare(server: &Server, filter: &str) -> Result<()> {
    let (jobs, limit) = (count("JOBS", 100_000)?, Duration::from_secs(count("SECONDS", 10)? as u64));
    let (calls, samples, rounds) = (count("CALLS", 500)?, count("SAMPLES", 70)?, count("ROUNDS", 3)?);
    let (contenders, with_slots) = (queues::contenders(filter), queues::contenders_with_slots(filter));

    let (mut report, mut delayed) = (Report::new(&contenders), Report::new(&with_slots));
    for round in 1..=rounds {
        eprintln!("round {round} of {rounds}");
        for (row, contender) in report.rows.iter_mut().zip(&contenders) {
            let drained = measure::drain(server, contender, jobs, None, limit).await?;
            let enqueued = measure::enqueue(server, contender, calls).await?;
            let rate = drained.jobs_per_second;
            eprintln!("{}, {}: {rate:.0} jobs/s, {enqueued:.0} enqueued/s", row.name, row.settings);
            row.drains.push(drained);
            row.calls_per_second.push(enqueued);
        }
        for (row, contender) in delayed.rows.iter_mut().zip(&with_slots) {
            row.drains.push(measure::drain(server, contender, jobs.div_ceil(5), Some(HANDLER), limit).await?);
        }
        // The loops written by hand don't wait for jobs.
        let first = contenders.iter().filter(|it| it.name == BY_HAND).count();
        let waits = measure::latencies(server, &contenders[first..], samples).await?;
        report.rows[first..].iter_mut().zip(waits).for_each(|(row, waits)| row.waits.extend(waits));
    }

    println!("PostgreSQL {}, {}, {}", server.version().await?, versions(), processor());
    println!("{jobs} empty jobs, medians of {rounds} rounds\n\n{report}");
    println!("With 1 ms for a round trip, and handlers of {HANDLER:?}\n\n{delayed}");
    if let Ok(path) = env::var("CHART") {
        std::fs::write(path, chart::svg(&report))?;
    }
    Ok(())
}

fn versions() -> String {
    let version = |name: &str| {
        let rest = include_str!("../Cargo.lock").split_once(&format!("name = \"{name}\"\nversion = \""))?.1;
        Some(format!("{name} {}", rest.split_once('"')?.0))
    };
    Vec::from_iter(["dbos", "graphile_worker", "pgmq", "riverqueue"].into_iter().filter_map(version)).join(", ")
}

fn processor() -> String {
    let info = std::fs::read_to_string("/proc/cpuinfo").unwrap_or_default();
    let model = info.lines().find_map(|line| Some(line.strip_prefix("model name")?.split_once(": ")?.1));
    format!(
        "{} cores of {}",
        std::thread::available_parallelism().map_or(1, usize::from),
        model.unwrap_or("an unknown processor")
    )
}

/// Reads a setting such as `JOBS=100_000`.
fn count(name: &str, usual: usize) -> Result<usize> {
    let Ok(text) = env::var(name) else { return Ok(usual) };
    let count = text.replace('_', "").parse().ok().filter(|count| *count > 0);
    count.ok_or_else(|| format!("{name}={text} is not a count").into())
}
