//! One run of one queue in one case. It has a process and a server of its own, so that two builds of venturi can take turns.

use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::cases::{CASES, Case};
use super::fleet::Fleet;
use super::graphile_worker::Graphile;
use super::kinds::NAMES;
use super::meter::{Cost, Meter};
use super::requests::produce;
use super::riverqueue::River;
use super::venturi::Venturi;
use super::{Service, pool};
use crate::{Result, count};

pub(crate) const COMMAND: &str = "service-run";

#[derive(Serialize, Deserialize)]
pub(super) struct Measured {
    pub(super) server_version: String,
    pub(super) cost: Cost,
    pub(super) waits_ms: Vec<f64>,
    /// The share of the worker that has started most jobs.
    pub(super) busiest: f64,
}

pub(super) fn in_process(program: &Path, queue: &str, case: Case) -> Result<Measured> {
    let output = Command::new(program).args([COMMAND, queue, case.name]).stderr(Stdio::inherit()).output();
    let output = output.map_err(|error| format!("{}: {error}", program.display()))?;
    if !output.status.success() {
        return Err(format!("{queue} has failed with {}", case.name).into());
    }
    Ok(serde_json::from_slice(&output.stdout)?)
}

/// The other side of [`in_process`].
pub(crate) async fn print(queue: &str, case: &str) -> Result<()> {
    let case = CASES.into_iter().find(|it| it.name == case).ok_or_else(|| format!("there is no case {case:?}"))?;
    println!("{}", serde_json::to_string(&measure(queue, case).await?)?);
    Ok(())
}

async fn measure(queue: &str, case: Case) -> Result<Measured> {
    let meter = Meter::start().await?;
    let database = meter.server.new_database("service").await?;
    let service: Arc<dyn Service> = match queue {
        "venturi" => Arc::new(Venturi::open(&database.url, case.work, true).await?),
        "riverqueue" => Arc::new(River::open(&database.url).await?),
        "graphile_worker" => Arc::new(Graphile::open(&database.url).await?),
        other => return Err(format!("there is no queue {other:?}").into()),
    };
    let mut fleet = Fleet::start(&*service, case.workers, NAMES.len()).await?;
    let pool = pool(&database.url, 10).await?;
    if let Some(beside) = case.beside {
        service.set_up(beside).await?;
    }

    let mut timed = produce(&service, &pool, case, case.warm_up).await?;
    let before = meter.begin().await?;
    timed -= fleet.take_starts().iter().filter(|start| start.wait_ms.is_some()).count();

    timed += produce(&service, &pool, case, Duration::from_secs(count("SECONDS", 10)? as u64)).await?;
    let starts = fleet.take_starts();
    let cost = meter.for_each_job(before, starts.len()).await?;
    eprintln!("{queue}, {}: {} jobs of {:.2} ms\n{}\n", case.name, starts.len(), cost.cpu_ms, meter.profile()?);

    // The jobs that still wait may be those that wait longest.
    let mut waits_ms: Vec<f64> = starts.iter().filter_map(|start| start.wait_ms).collect();
    waits_ms.extend(fleet.waits_ms(timed - waits_ms.len()).await?);
    fleet.stop().await?;

    let started_by = |worker| starts.iter().filter(|start| start.worker == worker).count();
    let busiest = (0..case.workers).map(started_by).max().unwrap_or(0) as f64 / starts.len() as f64;
    Ok(Measured { server_version: meter.server.version().await?, cost, waits_ms, busiest })
}
