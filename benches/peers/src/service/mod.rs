//! What single jobs cost the server in an ordinary service. Requests enqueue one empty job each, in their own transaction.

pub(crate) mod commits;
mod graphile_worker;
mod kinds;
mod meter;
mod riverqueue;
mod venturi;

use std::env;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use sqlx::postgres::PgPoolOptions;
use sqlx::{PgPool, PgTransaction};
use tokio::sync::mpsc::{UnboundedReceiver, unbounded_channel};
use tokio::task::JoinSet;
use tokio::time::{interval, sleep, timeout};

use self::meter::{Cost, Meter};
use crate::queues::{Handlers, Stop};
use crate::report::{quantile, with_spread};
use crate::{Result, count, processor, versions};

const SLOTS: usize = 16;

/// A queue in an empty database.
#[async_trait]
trait Service: Send + Sync {
    async fn start_worker(&self, kinds: usize, handlers: Handlers) -> Result<Stop>;

    async fn enqueue(&self, kind: usize, transaction: Option<&mut PgTransaction<'static>>) -> Result<()>;
}

#[derive(Clone, Copy, PartialEq)]
enum Work {
    OneKind,
    /// The other 20 kinds are idle. In venturi, one of them has a limit.
    OneOfMany,
    /// All 21 kinds get jobs in turn. In venturi, three have limits and one has batches.
    Mixed,
}

/// The queue, its workers and its work. The first two are the references.
const CASES: [(&str, usize, Work); 8] = [
    ("venturi", 1, Work::OneKind),
    ("riverqueue", 1, Work::OneOfMany),
    ("venturi", 1, Work::OneOfMany),
    ("graphile_worker", 1, Work::OneOfMany),
    ("venturi", 8, Work::OneOfMany),
    ("venturi", 8, Work::Mixed),
    ("riverqueue", 8, Work::Mixed),
    ("graphile_worker", 8, Work::Mixed),
];

struct Measured {
    cost: Cost,
    waits_ms: Vec<f64>,
}

pub(crate) async fn compare(filter: &str) -> Result<()> {
    let meter = Meter::start().await?;
    let rate = count("RATE", 125)?;
    let mut cases = CASES[..2].to_vec();
    cases.extend(CASES[2..].iter().filter(|(name, ..)| name.contains(filter)));
    let mut rounds = Vec::new();
    for _ in 0..count("ROUNDS", 3)? {
        let mut round = Vec::new();
        for case in &cases {
            round.push(measure(&meter, *case, rate).await?);
        }
        rounds.push(round);
    }

    println!("PostgreSQL {}, {}, {}", meter.server.version().await?, versions(), processor());
    println!("{rate} jobs a second, medians of {} rounds\n", rounds.len());
    println!(
        "| queue | workers | kinds with jobs | server ms | of row 1 | of row 2 | statements | WAL bytes | wait p50 / p99, ms |"
    );
    println!("|---|--:|--:|--:|--:|--:|--:|--:|--:|");
    for (nth, (name, workers, work)) in cases.into_iter().enumerate() {
        let kinds = match work {
            Work::OneKind => "1 of 1",
            Work::OneOfMany => "1 of 21",
            Work::Mixed => "21 of 21",
        };
        let median = |part: fn(Cost) -> f64| quantile(rounds.iter().map(|round| part(round[nth].cost)), 0.5);
        let against =
            |row: usize| with_spread(rounds.iter().map(|round| round[nth].cost.cpu_ms / round[row].cost.cpu_ms));
        let wait = |part| quantile(rounds.iter().flat_map(|round| &round[nth].waits_ms).copied(), part);
        println!(
            "| {name} | {workers} | {kinds} | {:.2} | {} | {} | {:.1} | {:.0} | {:.0} / {:.0} |",
            median(|cost| cost.cpu_ms),
            against(0),
            against(1),
            median(|cost| cost.statements),
            median(|cost| cost.wal_bytes),
            wait(0.5),
            wait(0.99),
        );
    }
    Ok(())
}

async fn measure(meter: &Meter, (name, workers, work): (&str, usize, Work), rate: usize) -> Result<Measured> {
    let database = meter.server.new_database("service").await?;
    let service: Arc<dyn Service> = match name {
        "riverqueue" => Arc::new(riverqueue::River::open(&database.url).await?),
        "graphile_worker" => Arc::new(graphile_worker::Graphile::open(&database.url).await?),
        _ => Arc::new(venturi::Venturi::open(&database.url, work, true).await?),
    };
    let mut fleet = Fleet::start(&*service, workers, work).await?;
    let pool = pool(&database.url, 8).await?;

    // The first second opens connections and makes plans.
    produce(&service, &pool, work, rate, rate).await?;
    fleet.waits_ms(rate).await?;
    let jobs = rate * count("SECONDS", 10)?;
    let before = meter.begin().await?;
    produce(&service, &pool, work, rate, jobs).await?;
    let waits_ms = fleet.waits_ms(jobs).await?;
    let cost = meter.for_each_job(before, jobs).await?;
    eprintln!("{name}, {workers} workers, {jobs} jobs of {:.2} ms:\n{}\n", cost.cpu_ms, meter.profile()?);

    fleet.stop().await?;
    drop(service);
    database.drop().await?;
    Ok(Measured { cost, waits_ms })
}

async fn pool(url: &str, connections: u32) -> Result<PgPool> {
    Ok(PgPoolOptions::new().max_connections(connections).connect(url).await?)
}

/// Requests come at a steady rate, whether the earlier ones have ended or not.
async fn produce(service: &Arc<dyn Service>, pool: &PgPool, work: Work, rate: usize, jobs: usize) -> Result<()> {
    let mut ticks = interval(Duration::from_secs(1).div_f64(rate as f64));
    let mut requests = JoinSet::new();
    let has_transaction = env::var_os("NO_TRANSACTION").is_none();
    for nth in 0..jobs {
        ticks.tick().await;
        let kind = if work == Work::Mixed { nth % kinds::NAMES.len() } else { 0 };
        let service = Arc::clone(service);
        let pool = pool.clone();
        requests.spawn(async move {
            if has_transaction { request(&*service, &pool, kind).await } else { service.enqueue(kind, None).await }
        });
    }
    requests.join_all().await.into_iter().collect()
}

async fn request(service: &dyn Service, pool: &PgPool, kind: usize) -> Result<()> {
    let mut transaction = pool.begin().await?;
    service.enqueue(kind, Some(&mut transaction)).await?;
    Ok(transaction.commit().await?)
}

struct Fleet {
    workers: Vec<Stop>,
    started: UnboundedReceiver<Duration>,
}

impl Fleet {
    async fn start(service: &dyn Service, count: usize, work: Work) -> Result<Self> {
        let kinds = if work == Work::OneKind { 1 } else { kinds::NAMES.len() };
        let (waits, started) = unbounded_channel();
        let mut workers = Vec::new();
        for _ in 0..count {
            workers.push(service.start_worker(kinds, Handlers { waits: waits.clone(), takes: Duration::ZERO }).await?);
        }
        sleep(Duration::from_millis(500)).await;
        Ok(Self { workers, started })
    }

    /// Returns when so many more jobs have started.
    async fn waits_ms(&mut self, jobs: usize) -> Result<Vec<f64>> {
        let mut waits = Vec::new();
        for _ in 0..jobs {
            let wait = timeout(Duration::from_secs(60), self.started.recv()).await?.ok_or("the workers have ended")?;
            waits.push(wait.as_secs_f64() * 1e3);
        }
        Ok(waits)
    }

    async fn stop(self) -> Result<()> {
        JoinSet::from_iter(self.workers).join_all().await.into_iter().collect()
    }
}
