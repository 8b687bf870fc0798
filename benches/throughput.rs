//! How many empty jobs do the front-ends run in a second, compared with SQL loops written by hand?
//!
//! ```sh
//! cargo bench --features blocking,async --bench throughput
//! JOBS=40000 ROUNDS=5 cargo bench --features blocking,async --bench throughput
//! JOBS=1000000 ROUNDS=1 cargo bench --features blocking,async --bench throughput -- async/256/1    # memory
//! ```
//!
//! Each round runs every case once, and alternates between references and front-ends. So a
//! disturbance of the machine affects all alike. Ratios are taken within a round, and the numbers
//! are medians over the rounds. A reference has a process of its own, and so has each worker.
//!
//! There are three references:
//!
//! * `same` uses as many connections as the workers, with as many jobs at a time.
//! * `single` takes one job at a time on 16 connections.
//! * `batched` takes 256 jobs at a time on 4 connections.
//!
//! The clock runs from the first started job to the last started one. In that time all jobs are claimed except those of
//! the first claims, and all are settled except those of the last.
//!
//! The last three cases run beside processes that compute without a pause, one more than there are cores. They show how
//! much a worker loses on a busy machine.
//!
//! Some cases have jobs with lanes, limits or 20 kinds. They are compared with the same worker without them.
//!
//! Memory is measured for all workers together, when a tenth of the jobs is done and at the end. Equal numbers mean
//! that it does not grow.
//!
//! Settings:
//!
//! * `JOBS`, `ROUNDS`, `CONCURRENCY=1,16,64,256`, `PROCESSES=1,2`.
//! * `BUSY`: the number of processes that compute.
//! * `SECONDS`: a round does not start if it would probably take longer.
//! * `SYNCHRONOUS_COMMIT=off`, for all sessions. A crash of the server then loses the last commits.
//! * Parts of the names of the cases, with commas between them. `$` stands for the end of a name.
//!
//! The server is private, with `fsync = on`, unless `DATABASE_URL` names another one. The last line is JSON. Without
//! `--bench`, which cargo adds, it is a short trial that only shows that it works.
#![allow(
    clippy::disallowed_methods,
    clippy::print_stdout,
    reason = "the bans are for the library; a bench measures, and prints what it measured"
)]

#[path = "throughput/cases.rs"]
mod cases;
#[path = "throughput/crew.rs"]
mod crew;
#[path = "throughput/drain.rs"]
mod drain;
#[path = "throughput/measured.rs"]
mod measured;
#[path = "throughput/neighbours.rs"]
mod neighbours;
mod support;
#[path = "throughput/table.rs"]
mod table;
#[path = "throughput/tally.rs"]
mod tally;

use std::env;
use std::process::ExitCode;
use std::time::Instant;

use cases::Settings;
use measured::Measured;
use support::Result;
use support::meter::Meter;
use support::options::Options;
use support::output::Head;
use support::server::Server;
use table::Table;

fn main() -> ExitCode {
    let words: Vec<String> = env::args().skip(1).collect();
    support::exit(
        "throughput",
        match words.split_first() {
            Some((first, rest)) if first == "--drain" => drain::serve(rest),
            Some((first, _)) if first == "--compute" => neighbours::compute(),
            _ => run(),
        },
    )
}

fn run() -> Result<()> {
    let settings = Settings::new(&Options::new())?;
    let server = Server::start()?;
    let mut meter = Meter::new(&server)?;
    let head = Head::print("throughput", &server, settings.json())?;
    let mut table = Table::new(&settings);
    let began = Instant::now();
    for round in 1..=settings.rounds {
        let round_began = Instant::now();
        for case in settings.cases() {
            table.add(case, Measured::take(&server, &mut meter, case, settings.jobs(case))?);
        }
        eprintln!("round {round} of {}: {:.0?}", settings.rounds, round_began.elapsed());
        if began.elapsed() + round_began.elapsed() > settings.at_most {
            break;
        }
    }
    head.finish(&table.print())
}
