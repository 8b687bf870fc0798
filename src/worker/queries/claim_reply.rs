//! Reading the reply to a claim.

use std::sync::Arc;
use std::time::Duration;

use log::Level;

use super::claim::{Claim, Purpose};
use crate::job::claimed::ClaimedJob;
use crate::job::id::RunId;
use crate::panic_boundary::log_safely;
use crate::sql::prelude::*;
use crate::time;

/// The claimed jobs, and what the claim has left.
#[derive(Debug, Default)]
pub(crate) struct ClaimReply {
    /// By priority, age and id.
    pub(crate) jobs: Vec<ClaimedJob>,
    pub(crate) malformed: Vec<Malformed>,
    /// Jobs that were fetched ahead without their payloads and carries, because those before them
    /// were too large. With their kinds.
    pub(crate) without_payload: Vec<(RunId, String)>,
    pub(crate) rest: Rest,
}

/// The work that a claim has left, by the names of its kinds. A name may be in several lists.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Rest {
    /// They may have jobs that can start now. The empty name stands for the shared lanes.
    pub(crate) ready: Vec<String>,
    /// Other transactions hold those.
    pub(crate) are_locked: bool,
    /// Their jobs wait for the end of a run.
    pub(crate) full: Vec<String>,
    pub(crate) timed: Vec<Timed>,
    /// Their workers should hear of new turns.
    pub(crate) wakes: Vec<String>,
    /// Some lane has another place in its round now.
    pub(crate) has_moved_turns: bool,
    /// Some of the claimed jobs have counted for a rate.
    pub(crate) has_used_rates: bool,
    /// The kinds that have a rate or an order. Only a probe asks for them.
    pub(crate) with_rate_or_order: Vec<String>,
}

/// Jobs that wait for a rate, for a cooldown, or while their lane backs off.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Timed {
    pub(crate) kind: String,
    pub(crate) opens_in: Duration,
    /// The time between two starts, if they wait for the rate of the whole kind.
    pub(crate) gap: Option<Duration>,
}

/// A claimed row that no handler can take.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Malformed {
    pub(crate) id: RunId,
    pub(crate) kind: String,
    pub(crate) why: String,
    pub(crate) failure_count: i32,
}

impl ClaimReply {
    /// How many rows were claimed.
    pub(crate) fn size(&self) -> usize {
        self.jobs.len() + self.malformed.len() + self.without_payload.len()
    }

    /// Never fails, because the rows are claimed whether they can be read or not.
    pub(super) fn read(claim: &Claim, rows: &[Row]) -> Self {
        let Some((report, jobs)) = rows.split_last() else { return Self::default() };
        let mut reply = Self { rest: rest(report).unwrap_or_default(), ..Self::default() };
        jobs.iter().for_each(|row| reply.add(claim, row));
        reply.jobs.sort_by_key(|job| (job.priority, job.created_at, job.id));
        reply
    }

    fn add(&mut self, claim: &Claim, row: &Row) {
        match run_id(row).map(|id| (id, claimed_job(claim, id, row))) {
            Ok((_, Ok(job))) => self.jobs.push(job),
            Ok((id, Err(_))) if claim.purpose == Purpose::Ahead && matches!(json(row, "payload"), Ok(None)) => {
                self.without_payload.push((id, get(row, "kind").unwrap_or_default()));
            }
            Ok((id, Err(error))) => self.malformed.push(malformed(id, row, error)),
            Err(error) => log_safely(
                Level::Warn,
                format_args!("a claimed row is left to recovery, because its ID cannot be read: {error}"),
            ),
        }
    }
}

fn rest(row: &Row) -> Result<Rest, ReadError> {
    let names = |column| get::<Option<Vec<String>>>(row, column).map(Option::unwrap_or_default);
    let times = |column| get::<Option<Vec<Option<f64>>>>(row, column).map(Option::unwrap_or_default);
    let timed = names("timed_kinds")?.into_iter().zip(times("opens_in")?).zip(times("gaps")?);
    let timed = timed.filter_map(|((kind, opens_in), gap)| {
        Some(Timed { kind, opens_in: time::seconds(opens_in?), gap: gap.map(time::seconds) })
    });
    Ok(Rest {
        ready: names("ready_kinds")?,
        are_locked: get::<Option<bool>>(row, "are_locked")?.unwrap_or(false),
        full: names("full_kinds")?,
        timed: timed.collect(),
        wakes: names("wakes")?,
        has_moved_turns: get::<Option<bool>>(row, "moved_turns")?.unwrap_or(false),
        has_used_rates: get::<Option<bool>>(row, "used_rates")?.unwrap_or(false),
        with_rate_or_order: names("with_rate_or_order")?,
    })
}

fn claimed_job(claim: &Claim, id: RunId, row: &Row) -> Result<ClaimedJob, ReadError> {
    Ok(ClaimedJob {
        id,
        kind: get(row, "kind")?,
        priority: priority(get::<i16>(row, "priority")?.into())?,
        created_at: get(row, "created_at")?,
        visible_at: get(row, "visible_at")?,
        claimed_at: get(row, "claimed_at")?,
        failure_count: get(row, "failure_count")?,
        suspect: get(row, "suspect")?,
        has_key: get(row, "has_key")?,
        fills_limit: get(row, "fills_limit")?,
        expired: get(row, "too_late")?,
        needs_record: claim.purpose != Purpose::FreeSlots && get(row, "needs_record")?,
        slot_wait: Duration::ZERO,
        batch_limit: get::<Option<i32>>(row, "batch_limit")?.and_then(|jobs| usize::try_from(jobs).ok()),
        payload: payload(row, "payload")?,
        carry: json(row, "carry")?,
        trace: get::<Option<&str>>(row, "trace")?.map(Arc::from),
        lane: get::<Option<&str>>(row, "lane")?.map(Arc::from),
        parent: get(row, "parent")?,
    })
}

fn malformed(id: RunId, row: &Row, error: ReadError) -> Malformed {
    let kind = get(row, "kind").unwrap_or_default();
    Malformed { id, kind, why: error.0, failure_count: get(row, "failure_count").unwrap_or_default() }
}
