//! How many transactions 32 clients commit if each enqueues a job, with notifications and without.
//!
//! Eight workers run the jobs in both cases, because they share the cores with the server. Without notifications they poll.

use std::sync::Arc;
use std::time::{Duration, Instant};

use sqlx::PgPool;
use tokio::task::JoinSet;

use super::cases::Work;
use super::fleet::Fleet;
use super::jobs::Payload;
use super::kinds::NAMES;
use super::meter::Meter;
use super::pool;
use super::requests::Request;
use super::venturi::Venturi;
use crate::report::{quantile, with_spread};
use crate::{Result, count};

const CLIENTS: u32 = 32;

pub(crate) async fn compare() -> Result<()> {
    let meter = Meter::start().await?;
    println!("| enqueued from | commits/s | against no notifications | wait p50 / p99, ms |\n|---|--:|--:|--:|");
    for (name, by_sql) in [("Rust, with sqlx", false), ("SQL", true)] {
        let mut rates = Vec::new();
        let mut ratios = Vec::new();
        let mut all_waits = Vec::new();
        for _ in 0..count("ROUNDS", 3)? {
            let (reference, _) = measure(&meter, by_sql, false).await?;
            let (rate, waits) = measure(&meter, by_sql, true).await?;
            rates.push(rate);
            ratios.push(rate / reference);
            all_waits.extend(waits);
        }
        let [p50, p99] = [0.5, 0.99].map(|part| quantile(all_waits.iter().copied(), part));
        println!("| {name} | {:.0} | {} | {p50:.0} / {p99:.0} |", quantile(rates, 0.5), with_spread(ratios));
    }
    Ok(())
}

/// The commits of a second, and the waits of their jobs.
async fn measure(meter: &Meter, by_sql: bool, notify: bool) -> Result<(f64, Vec<f64>)> {
    let database = meter.server.new_database("commits").await?;
    let service = Venturi::open(&database.url, Work::Plain, notify).await?;
    let mut fleet = Fleet::start(&service, 8, 1).await?;
    let clients = Arc::new(Clients { service, pool: pool(&database.url, CLIENTS).await?, by_sql, notify });

    fleet.waits_ms(clients.commit_for(Duration::from_secs(1)).await?).await?;
    let time = Duration::from_secs(count("SECONDS", 10)? as u64);
    let commits = clients.commit_for(time).await?;
    let waits = fleet.waits_ms(commits).await?;

    fleet.stop().await?;
    drop(clients);
    database.drop().await?;
    Ok((commits as f64 / time.as_secs_f64(), waits))
}

struct Clients {
    service: Venturi,
    pool: PgPool,
    by_sql: bool,
    notify: bool,
}

impl Clients {
    async fn commit_for(self: &Arc<Self>, time: Duration) -> Result<usize> {
        let end = Instant::now() + time;
        JoinSet::from_iter((0..CLIENTS).map(|_| Arc::clone(self).commit_until(end))).join_all().await.into_iter().sum()
    }

    async fn commit_until(self: Arc<Self>, end: Instant) -> Result<usize> {
        let mut commits = 0;
        while Instant::now() < end {
            if self.by_sql {
                let query = sqlx::query("SELECT venturi.enqueue($1, $2::text::json, notify => $3)");
                query
                    .bind(NAMES[0])
                    .bind(serde_json::to_string(&Payload::empty())?)
                    .bind(self.notify)
                    .execute(&self.pool)
                    .await?;
            } else {
                Request::empty().commit(&self.service, &self.pool).await?;
            }
            commits += 1;
        }
        Ok(commits)
    }
}
