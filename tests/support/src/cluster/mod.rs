//! Private PostgreSQL servers for tests, benches and the demo.
//!
//! A [`Cluster`] has its own folder and port. Its server runs with `fsync = on`, like production. It is removed with its
//! owner, even if the owner was killed. See `guardian.rs`.

mod account;
mod binaries;
mod citus;
mod error;
mod guardian;
mod port;
mod psql;
mod server;
mod settings;

use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::{Duration, Instant};

pub use self::binaries::{BINARIES_VARIABLE, find_server_binaries};
pub use self::citus::{Citus, is_shared_server_citus};
pub use self::error::ClusterError;
pub use self::psql::psql_at;
pub use self::server::signal;

use self::account::Account;
use self::guardian::Guardian;
use self::psql::{percent_encoded, quoted_identifier};
use self::server::{Server, Site, StartFailure, Stop};

/// The superuser of every cluster. A new cluster has no other role.
pub const USER: &str = "venturi";
/// The superuser's password. TCP connections need it, so tests can give a wrong one. The socket needs none.
pub const PASSWORD: &str = "not-a-secret";
/// The database in [`Cluster::url`].
pub const DATABASE: &str = "venturi";
/// If this variable is set, tests use its server instead of a private one.
pub const URL_VARIABLE: &str = "DATABASE_URL";
/// If this variable is set, clusters are made in its folder.
pub const FOLDER_VARIABLE: &str = "VENTURI_PG_FOLDER";
/// If this variable is set, clusters copy the [`template`] of another process.
pub const TEMPLATE_VARIABLE: &str = "VENTURI_PG_TEMPLATE";

/// A restart may wait for the port of the last server, and for the shared memory of its orphaned backends.
const RESTART_WITHIN: Duration = Duration::from_secs(30);
/// The number of ports to try. One is nearly always enough.
const PORTS_TRIED: usize = 10;

/// The server for tests. It is `DATABASE_URL`, or else one cluster that this process starts and keeps until it ends.
pub fn shared_url() -> Result<String, ClusterError> {
    static SHARED: OnceLock<Result<Cluster, String>> = OnceLock::new();
    if let Some(url) = std::env::var(URL_VARIABLE).ok().filter(|url| !url.is_empty()) {
        return Ok(url);
    }
    // A static is never dropped. The guardian notices the end of the process and cleans up.
    match SHARED.get_or_init(|| Cluster::start().map_err(|error| error.to_string())) {
        Ok(cluster) => Ok(cluster.url()),
        Err(message) => Err(ClusterError::new(message.clone())),
    }
}

/// The folder whose data each new cluster copies. It lasts as long as this process.
pub fn template() -> Result<PathBuf, ClusterError> {
    Guardian::template(&find_server_binaries()?, Account::for_servers()?)
}

/// A running PostgreSQL server with its data. Both are removed on drop.
///
/// Every method takes `&self`, so that one thread can stop the server while others use it.
#[derive(Debug)]
pub struct Cluster {
    // Keep this before the guardian. Fields are dropped in this order, and the folder must go last.
    server: Mutex<Option<Server>>,
    guardian: Guardian,
    site: Site,
    port: u16,
}

impl Cluster {
    /// Makes a cluster. Returns when its server accepts connections, in a second or two.
    pub fn start() -> Result<Self, ClusterError> {
        let (guardian, site) = make_site()?;
        let (server, port) = start_on_a_free_port(&site, &guardian)?;
        Ok(Self { server: Mutex::new(Some(server)), guardian, site, port })
    }

    /// Starts a synchronous standby of this server. This server restarts for that, and its commits then wait for the
    /// standby.
    pub fn start_standby(&self) -> Result<Self, ClusterError> {
        let (guardian, site) = make_site()?;
        self.stop_fast()?;
        site.follow(&self.site, self.port)?;
        self.restart()?;
        let (server, port) = start_on_a_free_port(&site, &guardian)?;
        let standby = Self { server: Mutex::new(Some(server)), guardian, site, port };
        self.psql("ALTER SYSTEM SET synchronous_standby_names = '*'")?;
        self.psql("SELECT pg_reload_conf()")?;
        let deadline = Instant::now() + RESTART_WITHIN;
        while self.psql("SELECT sync_state FROM pg_stat_replication")? != "sync" {
            if Instant::now() >= deadline {
                return Err(ClusterError::new(format!("the standby does not follow: {}", standby.log()?)));
            }
            std::thread::sleep(Duration::from_millis(20));
        }
        Ok(standby)
    }

    /// A connection string over TCP, with the password.
    pub fn url(&self) -> String {
        self.url_of(DATABASE)
    }

    /// A connection string over the Unix socket, which needs no password.
    pub fn socket_url(&self) -> String {
        self.socket_url_of(DATABASE)
    }

    /// The port on 127.0.0.1. It stays the same after a [`restart`](Self::restart).
    pub fn port(&self) -> u16 {
        self.port
    }

    /// The folder with the data, the socket and the log.
    pub fn folder(&self) -> &Path {
        &self.site.folder
    }

    /// The postmaster's process id. `None` means that no server runs.
    pub fn pid(&self) -> Option<u32> {
        self.slot().as_ref().map(Server::pid)
    }

    /// Stops the server like an operator. It ends all sessions and writes out its data. Does nothing if the server is
    /// stopped.
    pub fn stop_fast(&self) -> Result<(), ClusterError> {
        self.stop(Stop::Fast)
    }

    /// Stops the server without writing out its data, so the next start must recover. Does nothing if the server is
    /// stopped.
    pub fn stop_immediate(&self) -> Result<(), ClusterError> {
        self.stop(Stop::Immediate)
    }

    /// Kills the postmaster with SIGKILL, as the kernel does when memory runs out. Does nothing if the server is
    /// stopped.
    ///
    /// A backend notices this when it next waits for something. One that computes goes on until then, and a restart
    /// waits for it.
    pub fn kill(&self) -> Result<(), ClusterError> {
        self.stop(Stop::Kill)
    }

    /// Starts the server again on the same port. If it runs, it is stopped first.
    pub fn restart(&self) -> Result<(), ClusterError> {
        let mut slot = self.slot();
        self.stop_in(&mut slot, Stop::Fast)?;
        let deadline = Instant::now() + RESTART_WITHIN;
        loop {
            match Server::start(&self.site, self.port, &self.guardian) {
                Ok(server) => {
                    *slot = Some(server);
                    return Ok(());
                }
                Err(StartFailure::Occupied(error)) if Instant::now() >= deadline => return Err(error),
                Err(StartFailure::Occupied(_)) => std::thread::sleep(Duration::from_millis(50)),
                Err(StartFailure::Other(error)) => return Err(error),
            }
        }
    }

    /// Creates an empty database and returns its connection string over TCP.
    pub fn create_database(&self, name: &str) -> Result<String, ClusterError> {
        let sql = format!("CREATE DATABASE {}", quoted_identifier(name));
        psql_at(&self.site.binaries, &self.socket_url_of("postgres"), &sql)?;
        Ok(self.url_of(name))
    }

    /// Runs statements in [`DATABASE`] through the socket. Returns the rows, with `|` between columns.
    ///
    /// Each statement is its own transaction. The first error ends the run.
    pub fn psql(&self, sql: &str) -> Result<String, ClusterError> {
        psql_at(&self.site.binaries, &self.socket_url(), sql)
    }

    /// Returns the server's whole log, from all its starts.
    pub fn log(&self) -> Result<String, ClusterError> {
        self.site.log()
    }

    /// Keeps the cluster alive after this process has ended, until the process `pid` has ended, too.
    ///
    /// A child may still need the database after Ctrl-C, to end in good order.
    pub fn outlive_us_for(&self, pid: u32) -> Result<(), ClusterError> {
        self.guardian.hold_for(pid)
    }

    fn stop(&self, how: Stop) -> Result<(), ClusterError> {
        self.stop_in(&mut self.slot(), how)
    }

    /// Holds the lock the whole time, so that several threads can stop and restart the server one
    /// after another.
    fn stop_in(&self, slot: &mut Option<Server>, how: Stop) -> Result<(), ClusterError> {
        let Some(server) = slot.take() else {
            return Ok(());
        };
        server.stop(how)?;
        self.guardian.note_stopped()
    }

    /// A connection string over TCP to another database.
    pub fn url_of(&self, database: &str) -> String {
        let (port, database) = (self.port, percent_encoded(database));
        format!("postgres://{USER}:{PASSWORD}@127.0.0.1:{port}/{database}")
    }

    fn socket_url_of(&self, database: &str) -> String {
        let host = percent_encoded(&self.site.folder.to_string_lossy());
        let (port, database) = (self.port, percent_encoded(database));
        format!("postgres://{USER}@{host}:{port}/{database}")
    }

    fn slot(&self) -> MutexGuard<'_, Option<Server>> {
        self.server.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        // Reap our own child. If this fails, the guardian ends the server. It removes the folder in any case.
        let _ = self.stop_immediate();
    }
}

fn make_site() -> Result<(Guardian, Site), ClusterError> {
    let binaries = find_server_binaries()?;
    let account = Account::for_servers()?;
    let guardian = Guardian::start(&binaries, account)?;
    let site = Site { folder: guardian.folder().to_owned(), binaries, account };
    Ok((guardian, site))
}

/// Another process may take the port before the server does. Then try the next one.
fn start_on_a_free_port(site: &Site, guardian: &Guardian) -> Result<(Server, u16), ClusterError> {
    let mut last = ClusterError::new("no port was tried");
    for _ in 0..PORTS_TRIED {
        let port = port::free()?;
        match Server::start(site, port, guardian) {
            Ok(server) => return Ok((server, port)),
            Err(StartFailure::Occupied(error)) => last = error,
            Err(StartFailure::Other(error)) => return Err(error),
        }
    }
    Err(last)
}
