//! The private server, with a database for each play.

use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};

use futures_lite::future::block_on;
use test_support::cluster::{Cluster, USER};
use tokio::runtime::{Builder, Handle, Runtime};
use tokio_postgres::{Client, NoTls};
use venturi::Database;

use super::Outcomes;

/// The role of workers. The server counts its statements apart from the checker's own.
pub(super) const WORKER: &str = "worker";

/// The server never crashes here, so it need not wait for the disk.
const SETTINGS: [&str; 5] = [
    "fsync = off",
    "full_page_writes = off",
    "jit = off",
    "max_connections = 600",
    "shared_preload_libraries = pg_stat_statements",
];

const TEMPLATE: &str = "
    CREATE EXTENSION pg_stat_statements;
    CREATE TABLE public.effect (job bigint, life bigint, name text)";

pub(super) struct Server {
    cluster: Cluster,
    runtime: Runtime,
    databases: AtomicUsize,
}

/// A database with an empty queue. It is removed on drop.
pub(super) struct Site<'a> {
    pub(super) server: &'a Server,
    pub(super) name: String,
}

impl Server {
    pub(super) fn start() -> Outcomes<Self> {
        let runtime = Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
        let server = Self { cluster: Cluster::start()?, runtime, databases: AtomicUsize::new(0) };
        for setting in SETTINGS {
            server.execute("postgres", &format!("ALTER SYSTEM SET {setting}"))?;
        }
        server.cluster.restart()?;
        server
            .execute("postgres", &format!("CREATE ROLE {WORKER} LOGIN IN ROLE pg_read_all_data, pg_write_all_data"))?;
        server.execute("postgres", &format!("ALTER ROLE {WORKER} SET pg_stat_statements.track_utility = off"))?;
        server.execute("postgres", &format!("ALTER ROLE {USER} SET pg_stat_statements.track = none"))?;
        server.execute("postgres", &format!("ALTER ROLE {USER} SET track_counts = off"))?;
        venturi::blocking::migrate(&Database::new(&server.dsn("template1"))?)?;
        server.execute("template1", TEMPLATE)?;
        Ok(server)
    }

    pub(super) fn site(&self) -> Outcomes<Site<'_>> {
        let name = format!("play_{}", self.databases.fetch_add(1, Ordering::Relaxed));
        self.execute("postgres", &format!("CREATE DATABASE {name}"))?;
        Ok(Site { server: self, name })
    }

    /// Replaces a text in a function of the schema, for all later plays.
    pub(super) fn plant(&self, function: &str, right: &str, wrong: &str) -> Outcomes {
        let mut client = postgres::Client::connect(&self.dsn("template1"), NoTls)?;
        let sql = "SELECT pg_get_functiondef(oid) FROM pg_proc WHERE proname = $1 AND strpos(prosrc, $2) > 0";
        let found = client.query_opt(sql, &[&function, &right])?.ok_or(format!("{function} lacks {right:?}"))?;
        client.batch_execute("SET check_function_bodies = off")?;
        Ok(client.batch_execute(&found.get::<_, &str>(0).replace(right, wrong))?)
    }

    pub(super) fn socket(&self) -> PathBuf {
        self.cluster.folder().join(format!(".s.PGSQL.{}", self.cluster.port()))
    }

    pub(super) fn runtime(&self) -> &Handle {
        self.runtime.handle()
    }

    fn dsn(&self, database: &str) -> String {
        format!("host='{}' port={} user={USER} dbname={database}", self.cluster.folder().display(), self.cluster.port())
    }

    fn execute(&self, database: &str, sql: &str) -> Outcomes {
        Ok(postgres::Client::connect(&self.dsn(database), NoTls)?.batch_execute(sql)?)
    }
}

impl Site<'_> {
    pub(super) fn dsn(&self) -> String {
        self.server.dsn(&self.name)
    }

    pub(super) fn connect(&self) -> Outcomes<Client> {
        block_on(connect(self.server.runtime(), self.dsn()))
    }
}

impl Drop for Site<'_> {
    fn drop(&mut self) {
        // This only saves disk space. The rest is removed with the cluster.
        let forget = "SELECT pg_stat_statements_reset(0, oid, 0) FROM pg_database WHERE datname = current_database()";
        let _ = self.server.execute(&self.name, forget);
        let _ = self.server.execute("postgres", &format!("DROP DATABASE {} WITH (FORCE)", self.name));
    }
}

/// The client works on any executor.
pub(super) async fn connect(runtime: &Handle, dsn: String) -> Outcomes<Client> {
    let (client, connection) = runtime.spawn(async move { tokio_postgres::connect(&dsn, NoTls).await }).await??;
    runtime.spawn(connection);
    Ok(client)
}
