//! The table of results, with one row for each file, in a schema beside the queue's.
//!
//! Both front-ends use the blocking client. The async handlers read files on a thread for blocking work anyway.

use std::collections::{HashMap, HashSet};
use std::env;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::SystemTime;

use postgres::{Client, Config, NoTls, Statement};
use venturi::Task;

use crate::Result;
use crate::content::Digest;
use crate::folder::Found;
use crate::task::{DigestFile, Run};

/// PostgreSQL cuts longer names.
const MAX_NAME: usize = 63;

/// The table of results, and some queries on the queue. Clones share the connections.
#[derive(Clone)]
pub(crate) struct Results(Arc<Inner>);

struct Inner {
    config: Config,
    /// Idle connections. There are never more than were used at once.
    idle: Mutex<Vec<Connection>>,
    /// The name of the queue's schema, plain and as SQL.
    name: String,
    queue: String,
    /// The table's schema, as SQL.
    own: String,
}

struct Connection {
    client: Client,
    store: Option<Statement>,
}

/// A stored digest.
#[derive(Debug)]
pub(crate) struct Row {
    pub(crate) digest: Digest,
    pub(crate) digested_at: SystemTime,
}

impl Row {
    /// Compares size and time only, so the file need not be read.
    pub(crate) fn is_of(&self, file: &Found) -> bool {
        self.digest.size == file.size && self.digest.mtime == file.mtime
    }
}

/// The number of this program's jobs in each status.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Counts {
    pub(crate) pending: i64,
    pub(crate) claimed: i64,
    pub(crate) completed: i64,
    pub(crate) dead: i64,
}

/// The right to plan and enqueue. It ends with its connection, even if the program is killed.
pub(crate) struct PlanningLock {
    _connection: Client,
}

impl Results {
    pub(crate) fn open(schema: &str) -> Result<Self> {
        let own = format!("{schema}_results");
        if own.len() > MAX_NAME {
            return Err(format!("the schema's name is too long: {own} has more than {MAX_NAME} bytes").into());
        }
        let mut config: Config = env::var("DATABASE_URL")?.parse()?;
        config.application_name("digest");
        let (queue, own) = (quoted(schema), quoted(&own));
        Ok(Self(Arc::new(Inner { config, idle: Mutex::default(), name: schema.to_owned(), queue, own })))
    }

    /// Waits until no other process plans and enqueues here. Two at once would enqueue the same files.
    pub(crate) fn lock_planning(&self) -> Result<PlanningLock> {
        let mut client = self.connect()?.client;
        client.execute("SELECT pg_advisory_lock(hashtextextended('digest ' || $1, 0))", &[&self.0.name])?;
        Ok(PlanningLock { _connection: client })
    }

    pub(crate) fn create_table(&self) -> Result<()> {
        let own = &self.0.own;
        self.with(|it| {
            it.client.batch_execute(&format!(
                "CREATE SCHEMA IF NOT EXISTS {own};
                 CREATE TABLE IF NOT EXISTS {own}.files (
                   path        text        COLLATE \"C\" PRIMARY KEY,
                   size        bigint      NOT NULL,
                   lines       bigint      NOT NULL,
                   sha256      bytea       NOT NULL CHECK (octet_length(sha256) = 32),
                   mtime       bigint      NOT NULL,
                   job         bigint      NOT NULL,
                   run         int         NOT NULL,
                   front       text        NOT NULL,
                   digested_at timestamptz NOT NULL);
                 COMMENT ON COLUMN {own}.files.path IS 'Bytes that are not UTF-8, and %, are written as %XX';
                 COMMENT ON COLUMN {own}.files.mtime IS 'Nanoseconds since 1970'"
            ))
        })
    }

    /// Writes the row of a file, or replaces it.
    pub(crate) fn store(&self, path: &str, digest: &Digest, run: &Run) -> Result<()> {
        let sql = format!(
            "INSERT INTO {}.files (path, size, lines, sha256, mtime, job, run, front, digested_at)
             VALUES ($1, $2, $3, $4, $5, $6, $7, $8, clock_timestamp())
             ON CONFLICT (path) DO UPDATE SET
               size = EXCLUDED.size, lines = EXCLUDED.lines, sha256 = EXCLUDED.sha256, mtime = EXCLUDED.mtime,
               job = EXCLUDED.job, run = EXCLUDED.run, front = EXCLUDED.front, digested_at = EXCLUDED.digested_at",
            self.0.own
        );
        let (size, lines) = (i64::try_from(digest.size)?, i64::try_from(digest.lines)?);
        let (number, front) = (i32::try_from(run.number)?, run.front.name());
        self.with(|it| {
            let statement = match &it.store {
                Some(statement) => statement.clone(),
                None => it.store.insert(it.client.prepare(&sql)?).clone(),
            };
            let sha256 = digest.sha256.as_slice();
            it.client.execute(&statement, &[&path, &size, &lines, &sha256, &digest.mtime, &run.job, &number, &front])
        })?;
        Ok(())
    }

    /// Returns all rows by path.
    pub(crate) fn rows(&self) -> Result<HashMap<String, Row>> {
        let sql = format!("SELECT path, size, lines, sha256, mtime, digested_at FROM {}.files", self.0.own);
        let rows = self.with(|it| it.client.query(&sql, &[]))?;
        let mut by_path = HashMap::with_capacity(rows.len());
        for row in rows {
            let path: String = row.try_get("path")?;
            let sha256: Vec<u8> = row.try_get("sha256")?;
            let digest = Digest {
                size: u64::try_from(row.try_get::<_, i64>("size")?)?,
                lines: u64::try_from(row.try_get::<_, i64>("lines")?)?,
                sha256: sha256.as_slice().try_into()?,
                mtime: row.try_get("mtime")?,
            };
            let row = Row { digest, digested_at: row.try_get("digested_at")? };
            if by_path.insert(path.clone(), row).is_some() {
                return Err(format!("{path} has more than one row").into());
            }
        }
        Ok(by_path)
    }

    /// Returns the files whose jobs are pending or running.
    pub(crate) fn underway(&self) -> Result<HashSet<String>> {
        let sql = format!(
            "SELECT payload ->> 'path' AS path FROM {}.jobs WHERE kind = $1 AND status IN ('pending', 'claimed')",
            self.0.queue
        );
        let rows = self.with(|it| it.client.query(&sql, &[&DigestFile::KIND]))?;
        Ok(rows.iter().filter_map(|row| row.get("path")).collect())
    }

    /// Returns the files whose jobs have died since this time, with the reasons.
    pub(crate) fn dead_since(&self, then: SystemTime) -> Result<HashMap<String, String>> {
        let sql = format!(
            "SELECT payload ->> 'path' AS path, coalesce(note, 'no reason') AS note FROM {}.jobs
             WHERE kind = $1 AND status = 'dead' AND finished_at >= $2 AND payload ->> 'path' IS NOT NULL",
            self.0.queue
        );
        let rows = self.with(|it| it.client.query(&sql, &[&DigestFile::KIND, &then]))?;
        Ok(rows.iter().map(|row| (row.get("path"), row.get("note"))).collect())
    }

    pub(crate) fn counts(&self) -> Result<Counts> {
        let sql = format!("SELECT status, count(*) AS count FROM {}.jobs WHERE kind = $1 GROUP BY 1", self.0.queue);
        let rows = self.with(|it| it.client.query(&sql, &[&DigestFile::KIND]))?;
        let mut counts = Counts::default();
        for row in rows {
            match row.get("status") {
                "pending" => counts.pending = row.get("count"),
                "claimed" => counts.claimed = row.get("count"),
                "completed" => counts.completed = row.get("count"),
                "dead" => counts.dead = row.get("count"),
                _ => {}
            }
        }
        Ok(counts)
    }

    /// Returns the server's time, because the rows have that, too.
    pub(crate) fn now(&self) -> Result<SystemTime> {
        self.with(|it| it.client.query_one("SELECT clock_timestamp()", &[])?.try_get(0))
    }

    /// Uses an idle connection, or a new one.
    fn with<T>(&self, work: impl FnOnce(&mut Connection) -> std::result::Result<T, postgres::Error>) -> Result<T> {
        let mut connection = self.idle().map_or_else(|| self.connect(), Ok)?;
        let result = work(&mut connection);
        if !connection.client.is_closed() {
            self.0.idle.lock().unwrap_or_else(PoisonError::into_inner).push(connection);
        }
        Ok(result?)
    }

    /// Skips connections that the server has closed.
    fn idle(&self) -> Option<Connection> {
        let mut idle = self.0.idle.lock().unwrap_or_else(PoisonError::into_inner);
        idle.retain(|connection| !connection.client.is_closed());
        idle.pop()
    }

    fn connect(&self) -> Result<Connection> {
        let mut client = self.0.config.connect(NoTls)?;
        // This is safe, because the write-ahead log is one sequence. The job's completion comes later and waits for the
        // disk. If it survives a crash, so does this row.
        client.batch_execute("SET synchronous_commit = off")?;
        Ok(Connection { client, store: None })
    }
}

/// Quotes a name as an SQL identifier.
fn quoted(name: &str) -> String {
    format!("\"{}\"", name.replace('"', "\"\""))
}
