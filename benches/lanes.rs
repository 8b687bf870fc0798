//! The cost of blocked lanes and of many kinds, and the delivered part of a rate.
//!
//! ```sh
//! cargo bench --features blocking,async --bench lanes -- blocked/rate
//! ```
//!
//! | case | measures | compared with |
//! |---|---|---|
//! | `blocked/REASON` | the wait and the buffers of a job in a free lane, and the statements of an idle worker | the first number of `BLOCKED` lanes; an empty queue |
//! | `kinds` | the time of an exchange for each job, with limits on all kinds | the first number of `KINDS` |
//! | `rates` | the starts under a backlog, and the most in any period | the limit |
//! | `renames` | the time to withdraw a name, if each lane has a limit | the first number of `BLOCKED` lanes |
//!
//! Settings: `BLOCKED`, `KINDS`, `SAMPLES`, `SECONDS`, `WARM_UP`. The server is private, with `fsync = on`, unless `DATABASE_URL` names another
//! one. The last line is JSON. Without `--bench`, which cargo adds, it is a short trial.
#![allow(
    clippy::disallowed_methods,
    clippy::print_stdout,
    clippy::cast_precision_loss,
    dead_code,
    reason = "the bans are for the library; a bench measures, and prints what it measured"
)]

#[path = "lanes/blocked.rs"]
mod blocked;
#[path = "lanes/kinds.rs"]
mod kinds;
#[path = "lanes/rates.rs"]
mod rates;
#[path = "lanes/renames.rs"]
mod renames;
mod support;

use std::process::ExitCode;

use serde::Serialize;
use serde_json::json;

use support::Result;
use support::options::Options;
use support::output::Head;
use support::server::Server;

#[derive(Serialize)]
struct Settings {
    blocked: Vec<usize>,
    kinds: Vec<usize>,
    samples: usize,
    seconds: u64,
    warm_up: u64,
}

fn main() -> ExitCode {
    support::exit("lanes", run())
}

fn run() -> Result<()> {
    let options = Options::new();
    let settings = Settings {
        blocked: options.counts("BLOCKED", &[1_000, 1_000_000], &[10])?,
        kinds: options.counts("KINDS", &[15, 150], &[2])?,
        samples: options.count("SAMPLES", 20, 2)?,
        seconds: options.count("SECONDS", 5, 1)?.try_into()?,
        warm_up: options.count("WARM_UP", 12, 1)?.try_into()?,
    };
    let server = Server::start()?;
    let head = Head::print("lanes", &server, json!(settings))?;
    let mut cases = blocked::measure(&server, &settings, &options.filter)?;
    if "kinds".contains(&options.filter) {
        cases.extend(kinds::measure(&server, &settings)?);
    }
    if "rates".contains(&options.filter) {
        cases.extend(rates::measure(&server, &settings)?);
    }
    if "renames".contains(&options.filter) {
        cases.extend(renames::measure(&server, &settings)?);
    }
    head.finish(&cases)
}
