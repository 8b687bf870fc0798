//! Counts of jobs, and of the claims that workers hold.

use std::collections::BTreeMap;

use crate::job::id::JobId;
use crate::job::stats::{DeadSpace, KindStats, OldestRun, Stats, WorkerClaims};
use crate::sql::prelude::*;
use crate::time;

#[derive(Clone, Debug)]
pub(crate) struct CountJobs;

impl Operation for CountJobs {
    type Output = Stats;
    const TEXT: Text = sql!("stats");
    const DOING: &'static str = "counting jobs";

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        stats(rows)
    }
}

/// The counts for the observers of a watched queue.
#[derive(Clone, Debug)]
pub(crate) struct WatchJobs;

impl Operation for WatchJobs {
    type Output = Stats;
    const TEXT: Text = CountJobs::TEXT;
    const DOING: &'static str = CountJobs::DOING;

    fn commands(&self) -> Vec<Command<'_>> {
        [sql!("any_runnable"), sql!("dead_space"), Self::TEXT].map(|text| Command::new(text, Vec::new())).into()
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        stats(rows)
    }

    fn read_all(&self, results: &[Vec<Row>]) -> Result<Self::Output, ReadError> {
        let [runnable, space, counts] = results else {
            return Err(ReadError::new(format!("{} results for the counts", results.len())));
        };
        Ok(Stats {
            has_runnable_jobs: get(only(runnable)?, "found")?,
            dead_space: Some(dead_space(only(space)?)?),
            ..self.read(counts)?
        })
    }
}

fn dead_space(row: &Row) -> Result<DeadSpace, ReadError> {
    Ok(DeadSpace {
        horizon_transactions: count(row, "transactions")?,
        horizon_age: time::seconds(get(row, "seconds")?),
        live_bytes: count(row, "bytes")?,
    })
}

/// Each count stops at this number.
#[derive(Clone, Debug)]
pub(crate) struct CountJobsUpTo(pub(crate) i32);

impl Operation for CountJobsUpTo {
    type Output = Stats;
    const TEXT: Text = sql!("stats_up_to");
    const DOING: &'static str = CountJobs::DOING;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(self.0)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        stats(rows)
    }
}

fn stats(rows: &[Row]) -> Result<Stats, ReadError> {
    let first = rows.first().ok_or_else(|| ReadError::new("no instant"))?;
    let mut stats = Stats {
        at: get(first, "at")?,
        kinds: BTreeMap::new(),
        lacks_older_jobs: get(first, "lacks_older")?,
        lacks_later_jobs: get(first, "lacks_later")?,
        has_runnable_jobs: None,
        dead_space: None,
    };
    for row in rows {
        let kind = kind_stats(row)?;
        // The row that brings the instant has no jobs, nor has a kind whose jobs were all cancelled.
        if kind != KindStats::default() {
            stats.kinds.insert(get(row, "kind")?, kind);
        }
    }
    Ok(stats)
}

fn kind_stats(row: &Row) -> Result<KindStats, ReadError> {
    let waits_for_worker = get::<Option<f64>>(row, "waits_for_worker")?.map(time::seconds);
    Ok(KindStats {
        ready: count(row, "ready")?,
        scheduled: count(row, "scheduled")?,
        retrying: count(row, "retrying")?,
        claimed: count(row, "claimed")?,
        abandoned: count(row, "abandoned")?,
        dead: count(row, "dead")?,
        stopped_lanes: count(row, "stopped_lanes")?,
        finished_last_minute: count(row, "finished")?,
        is_finished_estimated: get(row, "is_estimate")?,
        // A bounded count reads only a sample, which may miss the job that the search through the lanes has found.
        oldest_ready: get::<Option<f64>>(row, "waits")?.map(time::seconds).max(waits_for_worker),
        waits_for_worker,
        paused: get(row, "paused")?,
    })
}

#[derive(Clone, Debug)]
pub(crate) struct ListWorkers;

impl Operation for ListWorkers {
    type Output = Vec<WorkerClaims>;
    const TEXT: Text = sql!("workers");
    const DOING: &'static str = "listing workers";

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| {
            // A claim that was written by hand may lack its worker or its lease.
            let lease_left: Option<f64> = get(row, "lease_left")?;
            Ok(WorkerClaims {
                worker: get::<Option<String>>(row, "worker")?.unwrap_or_default(),
                is_live: get::<Option<bool>>(row, "is_live")?.unwrap_or(false),
                claims: count(row, "claims")?,
                expired: count(row, "expired")?,
                lease_left: lease_left.filter(|left| *left >= 0.0).map(time::seconds),
                kinds: get(row, "kinds")?,
                oldest_run: oldest_run(row)?,
            })
        })
    }
}

fn oldest_run(row: &Row) -> Result<Option<OldestRun>, ReadError> {
    let Some(ran) = get::<Option<f64>>(row, "oldest_ran")? else { return Ok(None) };
    Ok(Some(OldestRun { job: JobId(get(row, "oldest_job")?), kind: get(row, "oldest_kind")?, ran: time::seconds(ran) }))
}
