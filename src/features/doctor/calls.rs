//! The statements of the doctor, one after the other.

use std::time::SystemTime;

use crate::error::{Error, ErrorKind};
use crate::features::admin::queries::find::ReadJob;
use crate::features::doctor::listening::ListenResult;
use crate::features::doctor::queries::history::{EstimateHistory, UncoveredKinds};
use crate::features::doctor::queries::{Diagnose, FirstReady};
use crate::features::doctor::{self, Finding, Severity};
use crate::features::fleet::queries::ListLiveWorkers;
use crate::queue::runner::Runner;
use crate::schema::inventory::TakeInventory;
use crate::schema::setup::{Cause, CheckSetup};

/// How many ready jobs to read, to find one that the server can't return.
const JOBS_TO_READ: i32 = 20;

/// Looks at the schema first, because the facts come from its tables. `wall` is the time on this machine.
pub(crate) async fn doctor(
    queue: &impl Runner,
    listening: ListenResult,
    wall: SystemTime,
) -> Result<Vec<Finding>, Error> {
    let pieces = queue.run(TakeInventory).await?;
    let facts = async { Ok((queue.run(Diagnose).await?, queue.run(ListLiveWorkers).await?)) }.await;
    let may_read = facts.is_ok();
    let mut known = Vec::new();
    if !may_read {
        // Functions that don't fit their shards make all other statements fail.
        let problems = queue.run(CheckSetup::QUICK).await.unwrap_or_default().problems;
        known.extend(problems.into_iter().filter(|it| it.cause == Cause::Misplaced).map(doctor::needs_repair));
    }
    let mut findings = doctor::findings(known, &pieces, facts, &listening, wall)?;
    if may_read {
        match queue.run(CheckSetup::DEEP).await {
            Ok(setup) => findings.extend(setup.problems.into_iter().map(doctor::needs_repair)),
            // The findings about the schema explain it.
            Err(_) if findings.iter().any(|finding| finding.severity == Severity::Error) => {}
            Err(error) => return Err(error),
        }
        findings.extend(queue.run(EstimateHistory).await?.iter().filter_map(doctor::history::of));
        findings.extend(doctor::history::uncovered(&queue.run(UncoveredKinds).await?));
        findings.sort_by_key(|finding| std::cmp::Reverse(finding.severity));
        // Workers can't start a job that can't be read.
        for job in queue.run(FirstReady(JOBS_TO_READ)).await? {
            match queue.run(ReadJob(job)).await {
                Err(error) if error.kind() == ErrorKind::Database => {
                    findings.insert(0, doctor::unreadable(job, &error))
                }
                read => drop(read?),
            }
        }
    }
    Ok(findings)
}
