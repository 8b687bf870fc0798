//! The server for the bench.

use std::env;

use postgres::{Client, Config, NoTls};
use serde_json::Value;
use test_support::cluster::{Cluster, DATABASE, URL_VARIABLE};
use venturi::Database;

use super::Result;

/// The setting of every session, if this variable is set: `on` (the default), `off`, `local` and others.
const SYNCHRONOUS_COMMIT: &str = "SYNCHRONOUS_COMMIT";

pub(crate) struct Server {
    pub(crate) dsn: String,
    private: Option<Cluster>,
}

impl Server {
    /// Uses the server in `DATABASE_URL`, or starts a private one with `fsync = on`.
    pub(crate) fn start() -> Result<Self> {
        if let Some(dsn) = env::var(URL_VARIABLE).ok().filter(|dsn| !dsn.is_empty()) {
            return Ok(Self { dsn, private: None });
        }
        let cluster = Cluster::start()?;
        let server = Self { dsn: cluster.url(), private: Some(cluster) };
        server.set_synchronous_commit()?;
        Ok(server)
    }

    /// Sets it for all sessions, to keep the comparison fair. Only a private server may be changed.
    fn set_synchronous_commit(&self) -> Result<()> {
        let Ok(value) = env::var(SYNCHRONOUS_COMMIT) else { return Ok(()) };
        let mut client = self.connect()?;
        let sql = "SELECT format('ALTER DATABASE %I SET synchronous_commit = %L', current_database(), $1::text)";
        let alter: String = client.query_one(sql, &[&value])?.try_get(0)?;
        Ok(client.batch_execute(&alter)?)
    }

    pub(crate) fn connect(&self) -> Result<Client> {
        let config: Config = self.dsn.parse()?;
        Ok(config.connect(NoTls)?)
    }

    /// Makes an empty queue in a schema with this name.
    pub(crate) fn queue(&self, schema: &str) -> Result<Database> {
        self.drop_schema(schema)?;
        let database = Database::new(&self.dsn)?.schema(schema)?;
        venturi::blocking::migrate(&database)?;
        Ok(database)
    }

    pub(crate) fn drop_schema(&self, schema: &str) -> Result<()> {
        let mut client = self.connect()?;
        client.batch_execute("SET client_min_messages = warning")?;
        Ok(client.batch_execute(&format!("DROP SCHEMA IF EXISTS {schema} CASCADE"))?)
    }

    /// Brings the tables into the state that they have some time after they were filled.
    pub(crate) fn tidy_up(&self, schema: &str) -> Result<()> {
        let mut client = self.connect()?;
        let sql = "SELECT format('VACUUM (ANALYZE) %I.%I', schemaname, tablename) FROM pg_tables WHERE schemaname = $1";
        for row in client.query(sql, &[&schema])? {
            client.batch_execute(row.try_get(0)?)?;
        }
        Ok(())
    }

    /// Lets all new sessions of a private server write their statements into its log, or not.
    pub(crate) fn log_statements(&self, is_on: bool) -> Result<()> {
        if self.private.is_none() {
            return Ok(());
        }
        let value = if is_on { "all" } else { "none" };
        Ok(self.connect()?.batch_execute(&format!("ALTER DATABASE {DATABASE} SET log_statement = '{value}'"))?)
    }

    /// The statements in the log. `None` means that the server is not ours.
    pub(crate) fn logged_statements(&self) -> Result<Option<i64>> {
        let Some(cluster) = &self.private else { return Ok(None) };
        let log = cluster.log()?;
        let is_statement = |line: &&str| ["LOG:  execute ", "LOG:  statement: "].iter().any(|mark| line.contains(mark));
        Ok(Some(i64::try_from(log.lines().filter(is_statement).count())?))
    }

    /// The postmaster of a private server. Only its process times can be read.
    pub(crate) fn pid(&self) -> Option<u32> {
        self.private.as_ref().and_then(Cluster::pid)
    }

    /// The server's settings that influence the results, as a JSON object.
    pub(crate) fn settings(&self) -> Result<Value> {
        let names = ["server_version", "fsync", "synchronous_commit", "shared_buffers", "max_wal_size"];
        let mut client = self.connect()?;
        let mut settings = serde_json::Map::new();
        for name in names {
            let value: String = client.query_one("SELECT current_setting($1)", &[&name])?.try_get(0)?;
            settings.insert(name.to_owned(), value.into());
        }
        Ok(settings.into())
    }
}
