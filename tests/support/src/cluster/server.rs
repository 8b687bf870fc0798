use std::fs::File;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use super::USER;
use super::account::Account;
use super::error::ClusterError;
use super::guardian::Guardian;
use super::psql::without_postgres_variables;

/// Long enough for recovery after a crash on a busy machine.
const READY_WITHIN: Duration = Duration::from_secs(60);
/// A fast stop writes a checkpoint. An immediate stop waits 5 s for its backends and then kills them.
const STOPPED_WITHIN: Duration = Duration::from_secs(60);
const LOOK_EVERY: Duration = Duration::from_millis(5);

/// The server's messages when another process still has its port or its memory.
const OCCUPIED: &[&str] = &["Address already in use", "pre-existing shared memory block"];

/// A cluster's folder and programs, and the user that runs it.
#[derive(Debug)]
pub(super) struct Site {
    pub(super) folder: PathBuf,
    pub(super) binaries: PathBuf,
    pub(super) account: Account,
}

impl Site {
    pub(super) fn log(&self) -> Result<String, ClusterError> {
        let bytes = std::fs::read(self.log_file()).map_err(ClusterError::io("cannot read the server's log"))?;
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    }

    fn log_file(&self) -> PathBuf {
        self.folder.join("log")
    }

    fn data(&self) -> PathBuf {
        self.folder.join("data")
    }

    /// Turns these data into a standby of another server, from a copy of its data. That server must be stopped.
    pub(super) fn follow(&self, primary: &Self, port: u16) -> Result<(), ClusterError> {
        let settings = format!("primary_conninfo = 'host={} port={port} user={USER}'\n", primary.folder.display());
        let mut command = Command::new("sh");
        command.args(["-c", FOLLOW, "sh"]).arg(self.data()).arg(primary.data()).arg(settings).current_dir("/");
        self.account.apply(&mut command);
        let copied = command.output().map_err(ClusterError::io("cannot copy a server's data"))?;
        let said = String::from_utf8_lossy(&copied.stderr);
        if copied.status.success() { Ok(()) } else { Err(ClusterError::new(format!("no standby: {said}"))) }
    }
}

/// Copies the files of a stopped server. Some packages lack the program for copying a running one.
const FOLLOW: &str = r#"rm -r "$1" && cp -a "$2" "$1" && rm -f "$1/postmaster.pid" && touch "$1/standby.signal" &&
    printf '%s' "$3" >>"$1/postgresql.auto.conf""#;

/// A reason why a server did not start.
#[derive(Debug)]
pub(super) enum StartFailure {
    /// Another process is in the way. It may work later or on another port.
    Occupied(ClusterError),
    Other(ClusterError),
}

impl From<ClusterError> for StartFailure {
    fn from(error: ClusterError) -> Self {
        Self::Other(error)
    }
}

#[derive(Debug, Clone, Copy)]
pub(super) enum Stop {
    Fast,
    Immediate,
    Kill,
}

impl Stop {
    /// The signal that makes the postmaster stop this way.
    fn signal(self) -> &'static str {
        match self {
            Self::Fast => "INT",
            Self::Immediate => "QUIT",
            Self::Kill => "KILL",
        }
    }
}

/// A postmaster that is our child. Only its parent can tell if it has ended or is slow.
#[derive(Debug)]
pub(super) struct Server {
    child: Child,
}

impl Server {
    /// Starts a server. Returns when it accepts connections.
    pub(super) fn start(site: &Site, port: u16, guardian: &Guardian) -> Result<Self, StartFailure> {
        let logged_before = site.log().map_or(0, |log| log.len());
        // Tell the guardian first. If we are killed right after that, it still looks for a server.
        guardian.note_running()?;
        let mut server = Self { child: spawn(site, port)? };
        match server.await_ready(site) {
            Ok(()) => Ok(server),
            Err(error) => Err(server.failure(site, logged_before, error)),
        }
    }

    pub(super) fn pid(&self) -> u32 {
        self.child.id()
    }

    pub(super) fn stop(mut self, how: Stop) -> Result<(), ClusterError> {
        signal(self.pid(), how.signal())?;
        let deadline = Instant::now() + STOPPED_WITHIN;
        while self.ended()?.is_none() {
            if Instant::now() >= deadline {
                return Err(ClusterError::new(format!(
                    "the server did not stop within {STOPPED_WITHIN:?} ({how:?}); it was killed"
                )));
            }
            std::thread::sleep(LOOK_EVERY);
        }
        Ok(())
    }

    fn await_ready(&mut self, site: &Site) -> Result<(), ClusterError> {
        let deadline = Instant::now() + READY_WITHIN;
        while !self.is_ready(site) {
            if let Some(status) = self.ended()? {
                return Err(ClusterError::new(format!("the server ended at its start ({status})")));
            }
            if Instant::now() >= deadline {
                return Err(ClusterError::new(format!("the server was not ready within {READY_WITHIN:?}")));
            }
            std::thread::sleep(LOOK_EVERY);
        }
        Ok(())
    }

    /// Reads the state from the eighth line of `postmaster.pid`, as `pg_ctl` does. The first line is the process,
    /// because the file may be an old one after a crash.
    fn is_ready(&self, site: &Site) -> bool {
        let text = std::fs::read_to_string(site.data().join("postmaster.pid")).unwrap_or_default();
        let mut lines = text.lines().map(str::trim);
        let state = |line| matches!(line, "ready" | "standby");
        lines.next() == Some(self.pid().to_string().as_str()) && lines.nth(6).is_some_and(state)
    }

    fn ended(&mut self) -> Result<Option<ExitStatus>, ClusterError> {
        self.child.try_wait().map_err(ClusterError::io("cannot wait for the server"))
    }

    fn failure(self, site: &Site, logged_before: usize, error: ClusterError) -> StartFailure {
        // End the server before reading its log, so that the log is complete.
        drop(self);
        let log = site.log().unwrap_or_default();
        let said = log.get(logged_before..).unwrap_or(&log);
        let error = ClusterError::new(format!("{error}; it said:\n{}", said.trim_end()));
        if OCCUPIED.iter().any(|phrase| said.contains(phrase)) {
            StartFailure::Occupied(error)
        } else {
            StartFailure::Other(error)
        }
    }
}

impl Drop for Server {
    /// For returns that did not stop it. A child that has already ended is only reaped.
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn spawn(site: &Site, port: u16) -> Result<Child, ClusterError> {
    let log = File::options()
        .append(true)
        .create(true)
        .open(site.log_file())
        .map_err(ClusterError::io("cannot open the server's log"))?;
    let log_too = log.try_clone().map_err(ClusterError::io("cannot open the server's log"))?;
    let mut command = Command::new(site.binaries.join("postgres"));
    command.arg("-D").arg(site.data()).arg("-p").arg(port.to_string());
    command.arg("-k").arg(&site.folder).current_dir(&site.folder);
    command.env("LC_ALL", "C");
    without_postgres_variables(&mut command);
    site.account.apply(&mut command);
    // Use an own process group. Otherwise Ctrl-C would also shut down the postmaster.
    command.process_group(0).stdin(Stdio::null()).stdout(log).stderr(log_too);
    command.spawn().map_err(ClusterError::io("cannot run `postgres`"))
}

/// Uses the shell's built-in, because some systems have no program `kill`.
pub fn signal(pid: u32, name: &str) -> Result<(), ClusterError> {
    let doing = || format!("cannot send SIG{name} to process {pid}");
    let status = Command::new("sh")
        .args(["-c", r#"kill -s "$1" "$2""#, "sh", name, &pid.to_string()])
        .stderr(Stdio::null())
        .status()
        .map_err(ClusterError::io(doing()))?;
    // The server may have ended by itself. Until we reap it, no other process gets its id.
    if status.success() { Ok(()) } else { Err(ClusterError::new(doing())) }
}
