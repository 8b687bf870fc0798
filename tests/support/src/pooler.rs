//! A private PgBouncer.

use std::fs::{self, File};
use std::io::Write;
use std::net::{Ipv4Addr, TcpListener};
use std::path::{Path, PathBuf};
use std::process::{self, Child, Command, Stdio};
use std::sync::Once;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::{env, thread};

use crate::wait::eventually;

/// PgBouncer refuses to run as root. It ends with the input of this script, so also if the test is killed.
const GUARD: &str = r#"
    if [ "$(id -u)" = 0 ]; then set -- "$1" -u nobody; fi
    "$@" pgbouncer.ini &
    read -r _
    kill -KILL $!
    wait"#;

/// The users that it knows, with their passwords.
const USERS: &str = "\"anybody\" \"\"\n\"ada\" \"secret\"\n";

/// It ends when this is dropped or the process ends.
pub struct PgBouncer {
    port: u16,
    folder: PathBuf,
    guard: Child,
}

impl PgBouncer {
    /// Starts one in transaction mode. Its database `jobs` leads to `server`, which is a list such as `host=… port=…`.
    /// It keeps no prepared statements, whatever its version. The lines of `settings` override the defaults.
    ///
    /// Returns `None` if PgBouncer is not installed. The test is skipped then, except in CI.
    pub fn start(server: &str, settings: &str) -> Option<Self> {
        let Some(program) = installed() else {
            static SAID: Once = Once::new();
            let why = "the tests behind a pooler need pgbouncer (Debian: apt-get install pgbouncer)";
            assert!(env::var_os("CI").is_none(), "{why}");
            // The harness would hide what `println!` writes, and may have begun a line.
            SAID.call_once(|| writeln!(std::io::stdout().lock(), "\nskipped: {why}").expect("an output"));
            return None;
        };
        // From 1.24 on, it keeps them by default, which would hide a client that relies on them.
        let unprepared = if can_keep_statements(&program) { "max_prepared_statements = 0" } else { "" };
        let settings = format!("{unprepared}\n{settings}");
        // Another process may take a free port first, so try again.
        let pooler = (0..10).find_map(|_| Self::on_a_free_port(&program, server, &settings));
        Some(pooler.expect("a port that stays free"))
    }

    /// The same for one that keeps prepared statements. The test is skipped if PgBouncer is too old
    /// for that.
    pub fn start_keeping_statements(server: &str, settings: &str) -> Option<Self> {
        if installed().is_some_and(|program| !can_keep_statements(&program)) {
            writeln!(std::io::stdout().lock(), "\nskipped: prepared statements need PgBouncer 1.21")
                .expect("an output");
            return None;
        }
        Self::start(server, &format!("max_prepared_statements = 100\n{settings}"))
    }

    pub fn port(&self) -> u16 {
        self.port
    }

    pub fn url(&self) -> String {
        format!("postgres://anybody@127.0.0.1:{}/jobs", self.port)
    }

    pub fn log(&self) -> String {
        fs::read_to_string(self.folder.join("log")).unwrap_or_default()
    }

    /// Returns `None` if the port was taken.
    fn on_a_free_port(program: &Path, server: &str, settings: &str) -> Option<Self> {
        static COUNT: AtomicUsize = AtomicUsize::new(0);
        let name = format!("venturi-pooler-{}-{}", process::id(), COUNT.fetch_add(1, Ordering::Relaxed));
        let folder = env::temp_dir().join(name);
        fs::create_dir_all(&folder).expect("a folder");
        let port = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).and_then(|it| it.local_addr()).expect("a port").port();
        let settings = format!(
            "[databases]\njobs = {server}\n\
             [pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = {port}\nunix_socket_dir =\n\
             auth_type = trust\nauth_file = users.txt\npool_mode = transaction\n{settings}\n"
        );
        fs::write(folder.join("users.txt"), USERS).expect("a file");
        fs::write(folder.join("pgbouncer.ini"), settings).expect("a file");
        let log = File::create(folder.join("log")).expect("a log");

        let mut command = Command::new("sh");
        command.args(["-c", GUARD, "sh"]).arg(program).current_dir(&folder);
        command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(log);
        let pooler = Self { port, folder, guard: command.spawn().expect("a shell") };
        let said = eventually("the pooler listens, or says why not", || {
            Some(pooler.log()).filter(|log| log.contains("process up") || log.contains("FATAL"))
        });
        let listens = said.contains("process up");
        assert!(listens || said.contains("in use"), "the pooler does not start");
        listens.then_some(pooler)
    }
}

impl Drop for PgBouncer {
    fn drop(&mut self) {
        // This closes its input first.
        let _ = self.guard.wait();
        if thread::panicking() {
            eprintln!("the pooler said:\n{}", self.log());
        }
        let _ = fs::remove_dir_all(&self.folder);
    }
}

fn installed() -> Option<PathBuf> {
    let path = env::var_os("PATH").unwrap_or_default();
    let folders = env::split_paths(&path).chain(["/usr/sbin".into(), "/usr/local/sbin".into()]);
    folders.map(|folder| folder.join("pgbouncer")).find(|program| program.is_file())
}

/// Versions before 1.21 refuse the setting.
fn can_keep_statements(program: &Path) -> bool {
    let output = Command::new(program).arg("--version").output().expect("pgbouncer runs");
    let text = String::from_utf8_lossy(&output.stdout);
    let version = text.split_whitespace().nth(1).expect("a first line such as `PgBouncer 1.24.1`");
    let numbers: Vec<u32> = version.split('.').map_while(|number| number.parse().ok()).collect();
    numbers >= vec![1, 21]
}
