//! A private server whose commits take 2 ms, and what it spends.

use std::fs;

use serde::{Deserialize, Serialize};
use test_support::cluster::Cluster;
use tokio_postgres::Client;

use crate::Result;
use crate::database::{Server, connect};

const SETTINGS: [&str; 5] = [
    "commit_delay = 2000",
    "commit_siblings = 0",
    "max_connections = 400",
    "shared_preload_libraries = pg_stat_statements",
    // A run is too short for a fair share of the vacuums.
    "autovacuum = off",
];

const COUNTS: &str = "SELECT coalesce(sum(calls), 0)::float8, (pg_current_wal_insert_lsn() - '0/0')::float8 FROM pg_stat_statements(false)";

pub(super) struct Meter {
    pub(super) server: Server,
    client: Client,
    cluster: Cluster,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) struct Cost {
    pub(super) cpu_ms: f64,
    pub(super) statements: f64,
    pub(super) wal_bytes: f64,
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
            wal_bytes: (now.wal_bytes - before.wal_bytes) / jobs,
        })
    }

    /// The dearest statements, with their calls and their time of execution.
    pub(super) fn profile(&self) -> Result<String> {
        Ok(self.cluster.psql(
            "SELECT calls, round(total_exec_time) || ' ms', left(split_part(btrim(query, E' \\n'), E'\\n', 1), 60) \
             FROM pg_stat_statements ORDER BY total_exec_time DESC LIMIT 9",
        )?)
    }

    async fn read(&self) -> Result<Cost> {
        let row = self.client.query_one(COUNTS, &[]).await?;
        Ok(Cost { cpu_ms: self.cpu_ms()?, statements: row.try_get(0)?, wal_bytes: row.try_get(1)? })
    }

    /// The time of all processes of the server, as Linux counts it. Those that have ended count in ticks of 10 ms.
    fn cpu_ms(&self) -> Result<f64> {
        let postmaster = self.cluster.pid().ok_or("the server has stopped")?;
        let field = |pid: &str, file: &str, nth: usize| -> Option<f64> {
            fs::read_to_string(format!("/proc/{pid}/{file}")).ok()?.split(' ').nth(nth)?.parse().ok()
        };
        let mut total: f64 = [15, 16].into_iter().filter_map(|nth| field(&postmaster.to_string(), "stat", nth)).sum();
        total *= 10.0;
        for entry in fs::read_dir("/proc")? {
            let pid = entry?.file_name().to_string_lossy().into_owned();
            if field(&pid, "stat", 3) == Some(postmaster.into()) {
                total += field(&pid, "schedstat", 0).unwrap_or(0.0) / 1e6;
            }
        }
        Ok(total)
    }
}
