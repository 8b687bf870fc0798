use std::io::{Read, Write};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::{Mutex, OnceLock, PoisonError};

use super::account::Account;
use super::error::ClusterError;
use super::psql::without_postgres_variables;
use super::{DATABASE, FOLDER_VARIABLE, TEMPLATE_VARIABLE, USER, port};

const SCRIPT: &str = include_str!("guardian.sh");

/// [`PASSWORD`](super::PASSWORD) as the server stores it, with one round of hashing instead of 4,096. The tests connect
/// thousands of times. The roles that they create have the usual rounds.
const VERIFIER: &str = "SCRAM-SHA-256$1:dmVudHVyaS1jbHVzdGVyIQ==$\
    QeGqKyI+sr2MUbANvqV86BBa2Fr7ZZl05FVfR/CdLFE=:znxD7kSXDmsl9tms9JULCP0uvIDQZ1zcrk8wkQ66S/Q=";

/// `fsync` stays on, so that tests and benches behave like production. PL/pgSQL is loaded once, not by each session.
/// The role has the name of the queue's schema, so the default `search_path` would put an application's tables there.
const SETTINGS: &str = "\
listen_addresses = '127.0.0.1'
max_connections = 200
shared_buffers = '128MB'
shared_preload_libraries = plpgsql
fsync = on
search_path = public
logging_collector = off
log_line_prefix = '%m [%p] %a '
";

/// The longest folder that leaves room for the socket's name, `/.s.PGSQL.12345`. A socket's path has 104 bytes on macOS
/// and 108 on Linux, with its end mark.
const LONGEST_FOLDER: usize = 85;

/// A process that stops our server and removes its folder after we have ended.
///
/// `Drop` does not run if we are killed or interrupted. But the system always closes our end of a pipe, and the
/// guardian reads the other end. It has its own process group, so Ctrl-C does not reach it. It runs as the server's
/// user, so it can only signal and remove what belongs to that user.
#[derive(Debug)]
pub(super) struct Guardian {
    folder: PathBuf,
    child: Child,
    // The standard library opens it with close-on-exec, so no server or other child keeps it open.
    line: Mutex<Option<ChildStdin>>,
}

impl Guardian {
    /// Starts the guardian. Returns when the folder and its data exist.
    pub(super) fn start(binaries: &Path, account: Account) -> Result<Self, ClusterError> {
        Self::start_from(Some(&Self::template(binaries, account)?), binaries, account)
    }

    /// The folder whose data a new cluster copies, which costs much less than `initdb`.
    pub(super) fn template(binaries: &Path, account: Account) -> Result<PathBuf, ClusterError> {
        // No server runs on it, and it goes with this process.
        static TEMPLATE: OnceLock<Result<Guardian, ClusterError>> = OnceLock::new();
        if let Some(inherited) = std::env::var_os(TEMPLATE_VARIABLE) {
            return Ok(inherited.into());
        }
        match TEMPLATE.get_or_init(|| Self::start_from(None, binaries, account)) {
            Ok(template) => Ok(template.folder().to_owned()),
            Err(error) => Err(ClusterError::new(error.to_string())),
        }
    }

    fn start_from(template: Option<&Path>, binaries: &Path, account: Account) -> Result<Self, ClusterError> {
        let folder = unused_folder(account)?;
        let mut child = spawn(&folder, template, binaries, account)
            .map_err(ClusterError::io("cannot run `sh`, to guard a cluster"))?;
        let line = Mutex::new(child.stdin.take());
        let answers = child.stdout.take();
        let guardian = Self { folder, child, line };
        let mut answer = String::new();
        if let Some(mut answers) = answers {
            // Read to the end. The guardian closes it when the cluster is ready.
            answers.read_to_string(&mut answer).map_err(ClusterError::io("cannot hear the guardian"))?;
        }
        match answer.trim_end() {
            "ready" => Ok(guardian),
            trouble => Err(ClusterError::new(format!("cannot make a cluster:\n{trouble}"))),
        }
    }

    pub(super) fn folder(&self) -> &Path {
        &self.folder
    }

    pub(super) fn note_running(&self) -> Result<(), ClusterError> {
        self.tell("running\n")
    }

    pub(super) fn note_stopped(&self) -> Result<(), ClusterError> {
        self.tell("stopped\n")
    }

    pub(super) fn hold_for(&self, pid: u32) -> Result<(), ClusterError> {
        self.tell(&format!("hold {pid}\n"))
    }

    fn tell(&self, words: &str) -> Result<(), ClusterError> {
        let mut line = self.line.lock().unwrap_or_else(PoisonError::into_inner);
        match line.as_mut() {
            Some(line) => line.write_all(words.as_bytes()),
            None => Ok(()),
        }
        .map_err(ClusterError::io("the cluster's guardian has gone"))
    }
}

impl Drop for Guardian {
    fn drop(&mut self) {
        // This is a normal drop without a signal, so no other process needs the cluster.
        let _ = self.tell("hold\n");
        self.line.lock().unwrap_or_else(PoisonError::into_inner).take();
        let _ = self.child.wait();
    }
}

fn spawn(folder: &Path, template: Option<&Path>, binaries: &Path, account: Account) -> std::io::Result<Child> {
    let mut command = Command::new("sh");
    command.args(["-c", SCRIPT, "venturi-guardian"]).arg(folder).arg(binaries);
    command.args([USER, VERIFIER, DATABASE, SETTINGS]).arg(template.unwrap_or(Path::new(""))).current_dir("/");
    // Fix the language of messages. Fix the time zone, too, because `initdb` takes long to find it.
    command.env("LC_ALL", "C").env("TZ", "UTC");
    without_postgres_variables(&mut command);
    account.apply(&mut command);
    // Do not let it inherit stderr. A program that reads ours to the end would wait for the guardian, too.
    command.process_group(0).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
    command.spawn()
}

/// A new name in the first folder that the server can use: the chosen one, that for temporary files, or `/tmp`.
fn unused_folder(account: Account) -> Result<PathBuf, ClusterError> {
    let name = format!("venturi-{}-{:08x}", std::process::id(), port::random() & 0xffff_ffff);
    [std::env::var_os(FOLDER_VARIABLE).unwrap_or_default().into(), std::env::temp_dir(), PathBuf::from("/tmp")]
        .iter()
        .filter(|parent| parent.is_absolute() && is_usable(parent, account))
        .map(|parent| parent.join(&name))
        .find(|folder| folder.as_os_str().len() <= LONGEST_FOLDER)
        .ok_or_else(|| {
            ClusterError::new(format!(
                "the server's user can't write to {} or /tmp, or the name is too long for a socket",
                std::env::temp_dir().display()
            ))
        })
}

/// The server's user may have no access to root's own `TMPDIR`.
fn is_usable(parent: &Path, account: Account) -> bool {
    let mut command = Command::new("sh");
    command.args(["-c", r#"[ -w "$1" ] && [ -x "$1" ]"#, "sh"]).arg(parent).current_dir("/");
    account.apply(&mut command);
    command.status().is_ok_and(|status| status.success())
}
