//! Finding claims of other workers whose lease has run out, and taking them back.

use std::sync::Arc;
use std::time::SystemTime;

use log::Level;

use crate::job::backoff::Backoff;
use crate::job::id::RunId;
use crate::job::info::JobStatus;
use crate::job::lost_claim::{ClaimRecovery, LostClaim};
use crate::job::output::END_OF_LOST_RUN;
use crate::job::policy::Policy;
use crate::panic_boundary::log_safely;
use crate::sql::prelude::*;
use crate::time;

/// Claims of other workers that have run out.
#[derive(Clone, Debug)]
pub(crate) struct Stale {
    pub(crate) worker: Arc<str>,
    pub(crate) most: i32,
}

impl Operation for Stale {
    type Output = Vec<LostClaim>;
    const TEXT: Text = sql!("stale");

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(self.most), param(&*self.worker)]
    }

    /// Leaves out a row that cannot be read, so that the others are recovered.
    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let warn = |error: &ReadError| {
            log_safely(Level::Warn, format_args!("a claim whose lease has expired cannot be read: {error}"));
        };
        Ok(rows.iter().filter_map(|row| stale_row(row).inspect_err(warn).ok()).collect())
    }

    fn server_time(claims: &Self::Output) -> Option<SystemTime> {
        claims.first().map(|claim| claim.found_at)
    }
}

fn stale_row(row: &Row) -> Result<LostClaim, ReadError> {
    Ok(LostClaim {
        id: run_id(row)?,
        kind: get(row, "kind")?,
        failure_count: get(row, "failure_count")?,
        resets: get(row, "resets")?,
        was_suspect: get(row, "was_suspect")?,
        claimed_by: get(row, "claimed_by")?,
        found_at: get(row, "at")?,
        policy: policy(row)?,
    })
}

fn policy(row: &Row) -> Result<Policy, ReadError> {
    let Some(delay) = get(row, "delay")? else { return Ok(Policy::default()) };
    Ok(Policy {
        attempts: get::<Option<i32>>(row, "attempts")?.map(i32::unsigned_abs),
        backoff: Backoff::stored(time::seconds(delay), time::seconds(get(row, "least_delay")?)),
        jitter: get(row, "jitter")?,
        in_a_row: get(row, "in_a_row")?,
        ..Policy::default()
    })
}

#[derive(Clone, Debug)]
pub(crate) struct Recover {
    pub(crate) rows: Vec<ClaimRecovery>,
}

/// A job whose lost claim has ended.
#[derive(Debug, PartialEq)]
pub(crate) struct Recovered {
    /// The run that was lost.
    pub(crate) id: RunId,
    pub(crate) kind: String,
    /// Its status now.
    pub(crate) status: JobStatus,
    /// Seconds.
    pub(crate) delay: f64,
    /// It counted for a limit, so another job of this kind may start now. `*` means of any kind.
    pub(crate) vacated: Option<String>,
    /// The job that may go on, because this one has ended.
    pub(crate) parent: Option<i64>,
}

impl Operation for Recover {
    type Output = Vec<Recovered>;
    const TEXT: Text = sql!("recover");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        let mut rows: Vec<&ClaimRecovery> = self.rows.iter().collect();
        rows.sort_by_key(|row| row.id);
        vec![
            column(&rows, |row| row.id.job),
            column(&rows, |row| row.id.run),
            column(&rows, |row| row.claimed_by.as_str()),
            column(&rows, |row| row.dead),
            column(&rows, |row| seconds(row.delay)),
            column(&rows, |row| row.suspect),
            column(&rows, |row| row.resets),
            param(END_OF_LOST_RUN),
        ]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| {
            Ok(Recovered {
                id: run_id(row)?,
                kind: get(row, "kind")?,
                status: status(get(row, "status")?)?,
                delay: get(row, "delay")?,
                vacated: get(row, "vacated")?,
                parent: get(row, "parent")?,
            })
        })
    }
}

#[cfg(test)]
mod tests;
