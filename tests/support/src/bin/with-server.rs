//! Runs a command with a private PostgreSQL server: `scripts/with-server COMMAND ARGUMENTS…`.
//!
//! The command finds the server in `DATABASE_URL` and its programs in `VENTURI_PG_BIN`. When the command ends, the
//! server and its data are removed. If `DATABASE_URL` is already set, no server is started.
//!
//! With `--citus` before the command, the server is the coordinator of a Citus cluster with two nodes.

use std::env;
use std::ffi::OsString;
use std::os::unix::process::ExitStatusExt;
use std::process::{ExitCode, ExitStatus};

use test_support::cluster::{BINARIES_VARIABLE, Citus, Cluster, ClusterError, URL_VARIABLE, find_server_binaries};

/// The exit codes of shells for a command that was not found, and for one that a signal ended.
const NOT_FOUND: u8 = 127;
const SIGNALLED: i32 = 128;

fn main() -> ExitCode {
    let mut arguments = env::args_os().skip(1).peekable();
    let wants_citus = arguments.next_if(|argument| argument == "--citus").is_some();
    let Some(program) = arguments.next() else {
        eprintln!("usage: scripts/with-server [--citus] COMMAND ARGUMENTS…");
        return ExitCode::from(2);
    };
    match run(program, arguments, wants_citus) {
        Ok(code) => ExitCode::from(code),
        Err(error) => {
            eprintln!("cluster: {error}");
            ExitCode::FAILURE
        }
    }
}

fn run(program: OsString, arguments: impl Iterator<Item = OsString>, wants_citus: bool) -> Result<u8, ClusterError> {
    let mut command = test_support::command_outside_package(&program);
    command.args(arguments);
    if let Ok(binaries) = find_server_binaries() {
        command.env(BINARIES_VARIABLE, binaries);
    }
    let given = env::var_os(URL_VARIABLE).is_some_and(|url| !url.is_empty());
    let single = (!given && !wants_citus).then(Cluster::start).transpose()?;
    let citus = (!given && wants_citus).then(|| Citus::start(2)).transpose()?;
    let servers: Vec<&Cluster> = single.iter().chain(citus.iter().flat_map(Citus::servers)).collect();
    if let Some(cluster) = servers.first() {
        eprintln!("cluster: until the command ends, its server is at {}", cluster.url());
        command.env(URL_VARIABLE, cluster.url());
    }
    let mut child = match command.spawn() {
        Ok(child) => child,
        Err(error) => {
            eprintln!("cluster: cannot run {}: {error}", program.to_string_lossy());
            return Ok(NOT_FOUND);
        }
    };
    for cluster in servers {
        // Ctrl-C reaches both processes. This one ends at once, but the command may still need the database.
        cluster.outlive_us_for(child.id())?;
    }
    Ok(child.wait().map_or(1, code))
}

fn code(status: ExitStatus) -> u8 {
    let code = status.code().or_else(|| status.signal().map(|signal| SIGNALLED + signal));
    code.and_then(|code| u8::try_from(code).ok()).unwrap_or(1)
}
