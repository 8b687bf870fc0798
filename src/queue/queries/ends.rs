//! How jobs have ended, for callers that wait for them.

use std::collections::{BTreeMap, BTreeSet};

use crate::connection::batch_size::PORTION;
use crate::job::ended::Ended;
use crate::job::id::JobId;
use crate::job::info::JobStatus;
use crate::queue::queries::output::{OutputPage, Reader};
use crate::sql::prelude::*;
use crate::text::Json;

#[derive(Clone, Debug)]
pub(crate) struct ReadEnds(pub(crate) BTreeSet<i64>);

/// How a job has ended.
#[derive(Clone, Debug)]
pub(crate) enum JobEnd {
    Known(Ended<Option<Json>>),
    /// A follower goes on with its successor, and a caller that only waits with the current job of its chain.
    Continued {
        successor: JobId,
        current: JobId,
    },
    /// Its note and attachment did not fit into the answer. Ask again.
    TooLarge,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Ends {
    /// The jobs that have ended, or that don't exist.
    pub(crate) ended: BTreeMap<i64, JobEnd>,
    /// When each job that exists was created, in seconds. It tells a job from a later one with the same ID.
    pub(crate) created_at: BTreeMap<i64, f64>,
    /// The names of the kind of each job that exists or has left output, its own name first.
    pub(crate) kinds: BTreeMap<i64, Vec<String>>,
    /// Only for callers that follow their jobs.
    pub(crate) output: BTreeMap<Reader, OutputPage>,
}

impl Operation for ReadEnds {
    type Output = Ends;
    const TEXT: Text = sql!("ends");

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(self.0.iter().copied().collect::<Vec<i64>>()), param(i64::from(PORTION))]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let mut ends = Ends::default();
        for row in rows {
            let id = get(row, "id")?;
            if let Some(created_at) = get(row, "created_at")? {
                ends.created_at.insert(id, created_at);
            }
            if let Some(names) = get(row, "kinds")? {
                ends.kinds.insert(id, names);
            }
            if !get::<bool>(row, "is_live")? {
                ends.ended.insert(id, end(row)?);
            }
        }
        Ok(ends)
    }
}

fn end(row: &Row) -> Result<JobEnd, ReadError> {
    if let Some(successor) = get(row, "successor")? {
        return Ok(JobEnd::Continued { successor, current: get(row, "current_id")? });
    } else if !get::<bool>(row, "has_room")? {
        return Ok(JobEnd::TooLarge);
    }
    let Some(code) = get::<Option<i16>>(row, "status")? else { return Ok(JobEnd::Known(Ended::Gone)) };
    let note = get(row, "note")?;
    Ok(JobEnd::Known(match status(code)? {
        JobStatus::Completed => Ended::Completed(json(row, "attachment")?),
        JobStatus::Dead => Ended::Dead(note),
        JobStatus::Cancelled => Ended::Cancelled(note),
        other => return Err(ReadError::new(format!("a finished job is {other}"))),
    }))
}
