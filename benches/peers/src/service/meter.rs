//! A private server whose commits take 2 ms, and what it spends.

use serde::{Deserialize, Serialize};
use test_support::cluster::Cluster;
use tokio_postgres::Client;

use crate::database::{Server, connect};
use crate::{Result, cpu};

const SETTINGS: [&str; 5] = [
    "commit_delay = 2000",
    "commit_siblings = 0",
    "max_connections = 400",
    "shared_preload_libraries = pg_stat_statements",
    // A run is too short for a fair share of the vacuums.
    "autovacuum = off",
];

const COUNTS: &str = "
SELECT coalesce(sum(calls), 0)::float8, coalesce(sum(shared_blks_hit + shared_blks_read), 0)::float8,
       (pg_current_wal_insert_lsn() - '0/0')::float8, (SELECT dealloc > 0 FROM pg_stat_statements_info)
FROM pg_stat_statements(false)";

/// Lines of a table, for `$1` jobs. Statements that begin alike are one line. `$3` orders them by
/// buffers.
const DEAREST: &str = r"
SELECT format('| %s | %s | %s | `%s` |',
              round(sum(calls) / $1::int8, 3), round(sum(total_exec_time)::numeric / $1, 3),
              round(sum(shared_blks_hit + shared_blks_read) / $1, 1), beginning)
FROM pg_stat_statements, left(btrim(regexp_replace(query, '[\s|`]+', ' ', 'g')), 90) beginning
GROUP BY beginning
ORDER BY sum(CASE WHEN $3 THEN shared_blks_hit + shared_blks_read ELSE total_exec_time END) DESC
LIMIT $2";

pub(super) struct Meter {
    pub(super) server: Server,
    client: Client,
    cluster: Cluster,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) struct Cost {
    pub(super) cpu_ms: f64,
    pub(super) statements: f64,
    /// Those that statements touch while they run.
    pub(super) buffers: f64,
    pub(super) wal_bytes: f64,
}

/// What makes a statement dear.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Order {
    Time,
    Buffers,
}

impl Meter {
    pub(super) async fn start() -> Result<Self> {
        let cluster = Cluster::start()?;
        for setting in SETTINGS {
            cluster.psql(&format!("ALTER SYSTEM SET {setting}"))?;
        }
        cluster.stop_fast()?;
        cluster.restart()?;
        cluster.psql("CREATE EXTENSION pg_stat_statements")?;
        Ok(Self { server: Server::at(cluster.url()).await?, client: connect(&cluster.url()).await?, cluster })
    }

    pub(super) fn set(&self, name: &str, value: &str) -> Result<()> {
        Ok(self.cluster.set(name, value)?)
    }

    /// Begins a measurement. A full table of statements would drop some, so it is emptied.
    pub(super) async fn begin(&self) -> Result<Cost> {
        self.client.batch_execute("SELECT pg_stat_statements_reset()").await?;
        self.read().await
    }

    pub(super) async fn for_each_job(&self, before: Cost, jobs: usize) -> Result<Cost> {
        let now = self.read().await?;
        let jobs = jobs as f64;
        Ok(Cost {
            cpu_ms: (now.cpu_ms - before.cpu_ms) / jobs,
            statements: (now.statements - before.statements) / jobs,
            buffers: (now.buffers - before.buffers) / jobs,
            wal_bytes: (now.wal_bytes - before.wal_bytes) / jobs,
        })
    }

    /// A table of the dearest statements, and their costs for each job.
    pub(super) async fn profile(&self, jobs: usize, statements: usize, order: Order) -> Result<String> {
        let mut table = String::from("| calls | ms | buffers | statement |\n|--:|--:|--:|---|\n");
        let (jobs, statements) = (i64::try_from(jobs)?, i64::try_from(statements)?);
        for row in self.client.query(DEAREST, &[&jobs, &statements, &(order == Order::Buffers)]).await? {
            table.extend([row.try_get(0)?, "\n"]);
        }
        Ok(table)
    }

    pub(super) async fn read(&self) -> Result<Cost> {
        let row = self.client.query_one(COUNTS, &[]).await?;
        if row.try_get(3)? {
            return Err("pg_stat_statements has dropped statements, so its sums are too low".into());
        }
        Ok(Cost {
            cpu_ms: cpu::server_ms(self.cluster.pid().ok_or("the server has stopped")?)?,
            statements: row.try_get(0)?,
            buffers: row.try_get(1)?,
            wal_bytes: row.try_get(2)?,
        })
    }
}
