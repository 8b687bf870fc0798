//! One run of one queue in one case. It has a process and a server of its own, so that two builds
//! of venturi can alternate.

use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::cases::{Beside, Case, Work};
use super::dbos::Dbos;
use super::fleet::Fleet;
use super::graphile_worker::Graphile;
use super::jobs::Start;
use super::kinds::NAMES;
use super::meter::{Cost, Meter, Order};
use super::requests::produce;
use super::riverqueue::{FetchCooldown, River};
use super::tables::case_named;
use super::venturi::Venturi;
use super::venturi_feature::VenturiFeature;
use super::{Service, pool, wait_until};
use crate::database::{Database, connect};
use crate::{Result, count};

pub(crate) const COMMAND: &str = "service-run";

/// The measurement begins with the tenth minute of a dump.
const HELD: Duration = Duration::from_secs(9 * 60);
/// So many rows make an index cheaper than a scan of the table.
pub(super) const HISTORY: i32 = 20_000;
/// The requests and the starts of a measurement may differ by this share, because jobs wait at both of its ends.
const LAG: f64 = 0.05;

#[derive(Serialize, Deserialize)]
pub(super) struct Measured {
    pub(super) server_version: String,
    pub(super) seconds: u64,
    pub(super) cost: Cost,
    pub(super) waits_ms: Vec<f64>,
    /// The share of the worker that has started most jobs.
    pub(super) busiest: f64,
}

pub(super) fn in_process(program: &Path, queue: &str, case: Case) -> Result<Measured> {
    ask_process(program, &[COMMAND, queue, case.name])
}

pub(super) fn ask_process<T: DeserializeOwned>(program: &Path, arguments: &[&str]) -> Result<T> {
    let output = Command::new(program).args(arguments).stderr(Stdio::inherit()).output();
    let output = output.map_err(|error| format!("{}: {error}", program.display()))?;
    if !output.status.success() {
        return Err(format!("{} has failed with {arguments:?}", program.display()).into());
    }
    Ok(serde_json::from_slice(&output.stdout)?)
}

/// The other side of [`in_process`].
pub(crate) async fn print(queue: &str, case: &str) -> Result<()> {
    println!("{}", serde_json::to_string(&measure(queue, case_named(case)?).await?)?);
    Ok(())
}

async fn measure(queue: &str, case: Case) -> Result<Measured> {
    let (time, dearest) = (seconds("SECONDS", case.time)?, count("PROFILE", 0)?);
    let meter = Meter::start().await?;
    let (database, service) = prepare(&meter, queue, case).await?;
    let mut fleet = Fleet::start(&*service, case.workers, NAMES.len()).await?;
    let pool = pool(&database.url, 10).await?;
    if let Some(beside) = case.beside {
        service.set_up(beside).await?;
    }

    let warming = produce(&service, &pool, case, warm_up(&*service, case)?).await?;
    let before = meter.begin().await?;
    let early = waits_ms(&fleet.take_starts()).len();

    let requests = produce(&service, &pool, case, time).await?;
    let server_version = meter.server.version().await?;
    if case.workers == 0 {
        let cost = meter.for_each_job(before, requests).await?;
        return Ok(Measured { server_version, seconds: time.as_secs(), cost, waits_ms: vec![0.0], busiest: 0.0 });
    }
    let starts = fleet.take_starts();
    let cost = meter.for_each_job(before, starts.len()).await?;
    eprintln!("  {} jobs of {:.2} ms and {:.0} buffers", starts.len(), cost.cpu_ms, cost.buffers);
    if dearest > 0 {
        eprintln!("\n{}", meter.profile(starts.len(), dearest, Order::Time).await?);
    }

    // The jobs that still wait may be those that wait longest.
    let mut waits = waits_ms(&starts);
    if requests.abs_diff(waits.len()) as f64 > LAG * requests as f64 {
        eprintln!("  warning: {requests} requests, but {} starts, so the queue has not kept pace", waits.len());
    }
    let timed = warming + requests;
    waits.extend(fleet.waits_ms(timed.saturating_sub(early + waits.len())).await?);
    wait_until_completed(&database, &*service, case).await?;
    let started = early + waits.len() + waits_ms(&fleet.take_starts()).len();
    if started != timed {
        return Err(format!("{timed} jobs have had {started} first runs").into());
    }
    fleet.stop().await?;

    let busiest = busiest(&starts, case.workers);
    Ok(Measured { server_version, seconds: time.as_secs(), cost, waits_ms: waits, busiest })
}

/// The queue in a new database.
pub(super) async fn prepare<'a>(meter: &'a Meter, queue: &str, case: Case) -> Result<(Database<'a>, Arc<dyn Service>)> {
    let database = meter.server.new_database("service").await?;
    let service = open(queue, case, &database.url).await?;
    if let (Work::Every(_), Some(insert)) = (case.work, service.history()) {
        connect(&database.url).await?.execute(insert, &[&HISTORY]).await?;
        database.tidy_up().await?;
    }
    Ok((database, service))
}

async fn open(queue: &str, case: Case, url: &str) -> Result<Arc<dyn Service>> {
    let work = case.work;
    Ok(match (queue, work) {
        ("venturi", Work::Every(feature) | Work::OneKind(feature)) => {
            Arc::new(VenturiFeature::open(url, feature, &NAMES[work.kinds()]).await?)
        }
        ("venturi", _) => Arc::new(Venturi::open(url, work, true).await?.fetching_ahead(case.fetch_ahead)),
        ("dbos", Work::Every(feature)) => Arc::new(Dbos::open(url, feature).await?),
        ("riverqueue", _) => Arc::new(River::open(url, FetchCooldown::Short).await?),
        ("riverqueue with its defaults", _) => Arc::new(River::open(url, FetchCooldown::Default).await?),
        ("graphile_worker", _) => Arc::new(Graphile::open(url).await?),
        _ => return Err(format!("there is no queue {queue:?} for this case").into()),
    })
}

fn warm_up(service: &dyn Service, case: Case) -> Result<Duration> {
    match case.beside {
        Some(Beside::Dump) => seconds("HELD", HELD),
        _ => seconds("WARM_UP", case.warm_up.max(service.least_warm_up())),
    }
}

/// Fails unless the database shows each job as completed, apart from those that the case holds back.
async fn wait_until_completed(database: &Database<'_>, service: &dyn Service, case: Case) -> Result<()> {
    let held_back = match case.beside {
        // It is meant to outlast the run.
        Some(Beside::Import { .. } | Beside::ImportInLanes { .. }) => return Ok(()),
        Some(Beside::Cooldown) => 1,
        Some(Beside::Snapshot { .. } | Beside::Dump) | None => 0,
    };
    let what = format!("the number of jobs that have not completed is {held_back}");
    wait_until(&what, || async { Ok(database.count(service.unfinished()).await? == held_back) }).await
}

fn waits_ms(starts: &[Start]) -> Vec<f64> {
    starts.iter().filter_map(|start| start.wait_ms).collect()
}

fn busiest(starts: &[Start], workers: usize) -> f64 {
    let started_by = |worker| starts.iter().filter(|start| start.worker == worker).count();
    (0..workers).map(started_by).max().unwrap_or(0) as f64 / starts.len() as f64
}

pub(super) fn seconds(name: &str, usual: Duration) -> Result<Duration> {
    Ok(Duration::from_secs(count(name, usual.as_secs().try_into()?)? as u64))
}
