//! The statements that a handler sends about its own job, and those for its steps, signals and children.

pub(crate) mod children;
pub(crate) mod claims;
pub(crate) mod signals;
pub(crate) mod steps;
pub(crate) mod wake;

use std::sync::Arc;

use tokio_postgres::types::Json as AsJson;

use crate::connection::batch_size::PORTION;
use crate::job::id::RunId;
use crate::job::journal::JournalEntry;
use crate::job::next_jobs::NextJobs;
use crate::sql::job_rows::readable;
use crate::sql::prelude::*;
use crate::text::Json;
use crate::worker::queries::settle::{Settled, answer};

#[derive(Clone, Debug)]
pub(crate) struct Checkpoint {
    pub(crate) worker: Arc<str>,
    pub(crate) id: RunId,
    pub(crate) carry: Json,
}

impl Operation for Checkpoint {
    /// `true` means that the run still had its claim.
    type Output = bool;
    const TEXT: Text = sql!("checkpoint");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&*self.worker), param(self.id.job), param(self.id.run), param(AsJson(&*self.carry))]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(!rows.is_empty())
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Complete {
    pub(crate) worker: Arc<str>,
    pub(crate) id: RunId,
    pub(crate) note: Option<String>,
    pub(crate) attachment: Option<Json>,
    /// Seconds from the claim to the start. The jobs of a batch have none.
    pub(crate) slot_wait: f64,
    /// Seconds for which the transaction may be silent from now on. `None` sets no limit.
    pub(crate) lease: Option<f64>,
    pub(crate) next_jobs: Option<Box<NextJobs>>,
}

impl Operation for Complete {
    /// The result of a completion in the caller's transaction.
    type Output = Settled;
    const TEXT: Text = sql!("complete").plain_call(&["answer"]);
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        completions(&[self])
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        answer(only(rows)?)
    }
}

/// The completions of a batch, in the order of their jobs. They have the same worker and note.
#[derive(Clone, Debug)]
pub(crate) struct CompleteAll(pub(crate) Vec<Complete>);

impl Operation for CompleteAll {
    /// The answer for the first job that can't be completed. Then none is.
    type Output = Settled;
    const TEXT: Text = Complete::TEXT;
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        completions(&Vec::from_iter(&self.0))
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        answer(only(rows)?)
    }
}

fn completions<'a>(rows: &[&'a Complete]) -> Vec<Param<'a>> {
    vec![
        param(rows.first().map(|row| &*row.worker)),
        column(rows, |row| row.id.job),
        column(rows, |row| row.id.run),
        param(rows.first().and_then(|row| row.note.as_deref())),
        column(rows, |row| row.attachment.as_deref().map(AsJson)),
        param(rows.first().map_or(0.0, |row| row.slot_wait)),
        param(rows.first().and_then(|row| row.lease)),
        column(rows, |row| row.next_jobs.as_ref().map(|it| AsJson(it.tasks()))),
    ]
}

/// Sets the limit of [`Complete::lease`], for a transaction that locks its job in another way.
#[derive(Clone, Debug)]
pub(crate) struct LimitSilence(pub(crate) Option<f64>);

impl Operation for LimitSilence {
    type Output = ();
    const TEXT: Text = sql!("limit_silence");
    /// On Citus, it has to reach the session that takes the locks.
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(self.0)]
    }

    fn read(&self, _: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(())
    }
}

/// The newest entries, for the job's own handler.
#[derive(Clone, Debug)]
pub(crate) struct History {
    pub(crate) job: i64,
    pub(crate) most: i32,
}

impl Operation for History {
    /// Oldest first.
    type Output = Vec<JournalEntry>;
    const TEXT: Text = sql!("history");

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(self.job), param(self.most), param(i64::from(PORTION))]
    }

    /// The server sends the newest entry first.
    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(rows.iter().rev().filter_map(readable).collect())
    }
}

#[cfg(test)]
mod tests;
