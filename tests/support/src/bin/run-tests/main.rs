//! Runs the tests of all packages in one schedule. `scripts/test` builds and starts it:
//! `run-tests FOLDER [--full] [--odd-defaults] [--nocapture] [--skip NAME]… [NAME]…`, with an empty
//! folder for its files.
//!
//! Each test is a process of its own, so the tests of all programs can share the threads. They also
//! share a server and a pool of schemas. `tests/schedule/` says which tests belong to the full
//! tier, and which take long.
#![expect(clippy::disallowed_methods, reason = "it starts threads and processes, and measures their time")]

mod listing;
mod plan;
mod report;
mod running;

use std::error::Error;
use std::ffi::OsString;
use std::num::NonZero;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::{env, fs, thread};

use postgres::{Client, NoTls};
use test_support::cluster::{self, BINARIES_VARIABLE, Cluster, TEMPLATE_VARIABLE, URL_VARIABLE};
use test_support::spare_schemas::{self, POOL_VARIABLE};
use test_support::tier::FULL_VARIABLE;

use plan::{Plan, Selection};
use report::Report;
use running::Threads;

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// More cores would need more connections than the server has.
const MOST_CORES: usize = 4;

fn main() -> ExitCode {
    match run() {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("scripts/test: {error}");
            ExitCode::from(2)
        }
    }
}

/// Returns true if all tests have passed.
fn run() -> Result<bool> {
    let mut arguments = env::args().skip(1);
    let folder = PathBuf::from(arguments.next().ok_or("start this program with scripts/test")?);
    let selection = Selection::parse(arguments)?;
    let mut plan = Plan::new(listing::all_tests()?, &selection)?;

    let users_url = env::var(URL_VARIABLE).ok().filter(|url| !url.is_empty());
    let is_users_server = users_url.is_some();
    let (url, _private_server) = match users_url {
        Some(url) => (url, None),
        None => start_server().map(|server| (server.url(), Some(server)))?,
    };
    // Before the tests, so that a wrong URL is one error and not thousands.
    Client::connect(&url, NoTls).map_err(|error| format!("cannot use the server in {URL_VARIABLE}: {error:?}"))?;
    let pool = folder.join("pool");
    fs::create_dir(&pool)?;
    let usual = variables(&url, &pool, &selection)?;
    // A server of the user's stays the only one, because that is what they want to test.
    let odd_server = (selection.has_odd_defaults && !is_users_server).then(start_server).transpose()?;
    if let Some(server) = &odd_server {
        server.use_odd_defaults()?;
        let odd_pool = folder.join("odd_pool");
        fs::create_dir(&odd_pool)?;
        plan.set_variables(&variables(&server.url(), &odd_pool, &selection)?, &usual);
    } else {
        plan.set_variables(&usual, &usual);
    }

    let mut report = Report::new(selection.shows_output);
    running::run(plan, threads(is_users_server)?, &folder, &mut report);
    let has_passed = report.conclude();
    if is_users_server {
        spare_schemas::drop_all(&mut Client::connect(&url, NoTls)?, &pool);
    }
    Ok(has_passed)
}

/// All tests share it, so it needs more connections than the server of a single one.
fn start_server() -> Result<Cluster> {
    let server = Cluster::start()?;
    server.psql("ALTER SYSTEM SET max_connections = 500")?;
    server.restart()?;
    Ok(server)
}

/// What each test finds in its environment.
fn variables(url: &str, pool: &Path, selection: &Selection) -> Result<Vec<(&'static str, OsString)>> {
    let mut variables = vec![
        (URL_VARIABLE, url.into()),
        (POOL_VARIABLE, pool.into()),
        (BINARIES_VARIABLE, cluster::find_server_binaries()?.into()),
        (TEMPLATE_VARIABLE, cluster::template()?.into()),
    ];
    if selection.is_full {
        variables.push((FULL_VARIABLE, "1".into()));
    }
    if selection.shows_output {
        variables.push(("RUST_TEST_NOCAPTURE", "1".into()));
    }
    if selection.names.is_empty() {
        // Many tests panic on purpose, and a process takes long for its first backtrace.
        variables.push(("RUST_BACKTRACE", "0".into()));
    }
    Ok(variables)
}

fn threads(is_users_server: bool) -> Result<Threads> {
    let cores = thread::available_parallelism().map_or(1, NonZero::get).min(MOST_CORES);
    if let Ok(given) = env::var("RUST_TEST_THREADS") {
        let given: NonZero<usize> = given.parse().map_err(|_| "RUST_TEST_THREADS must be a number above 0")?;
        return Ok(Threads { for_any: given.get(), for_sleepers: 0 });
    }
    if is_users_server {
        // It may have only the usual 100 connections.
        return Ok(Threads { for_any: 2 * cores, for_sleepers: 0 });
    }
    // A test that works still waits most of the time, for a timer or a reply.
    Ok(Threads { for_any: 4 * cores, for_sleepers: 4 * cores })
}
