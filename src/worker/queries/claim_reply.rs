//! Reading the reply to a claim.

use std::sync::Arc;
use std::time::Duration;

use log::Level;

use super::claim::{Claim, Method, Purpose};
use super::relay::OutboxState;
use crate::job::claimed::ClaimedJob;
use crate::job::id::RunId;
use crate::panic_boundary::log_safely;
use crate::sql::prelude::*;

/// The claimed jobs, and what the claim has seen.
#[derive(Debug, Default)]
pub(crate) struct ClaimReply {
    /// By priority, age and id.
    pub(crate) jobs: Vec<ClaimedJob>,
    pub(crate) malformed: Vec<Malformed>,
    /// Jobs that were fetched ahead without their payloads and carries, because those before them
    /// were too large. With their kinds.
    pub(crate) without_payload: Vec<(RunId, String)>,
    /// How many candidates a plain search has read.
    pub(crate) looked: u64,
    /// The answer to `finds_lanes`: at least one of the kinds that need them, if there are any.
    pub(crate) lane_kinds: Vec<String>,
    /// The ready jobs that a claim by ID has not taken.
    pub(crate) left: Vec<LeftJob>,
    /// Only a claim that empties the outbox has this.
    pub(crate) outbox: Option<OutboxState>,
    /// Only a claim through lanes has this.
    pub(crate) lanes: Option<LanesReply>,
}

#[derive(Debug)]
pub(crate) struct LeftJob {
    pub(crate) id: i64,
    pub(crate) kind: String,
    pub(crate) reason: LeftAs,
    /// It was in the outbox, and no other worker has heard of it.
    pub(crate) is_untold: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LeftAs {
    Locked,
    /// There was no slot for it, or it is a suspect.
    NeedsSearch,
    NeedsLanes,
    /// Its lane is full, and has a turn that covers it. So it needs no search of its own.
    QueuedInLane,
    /// Another claim or a settlement holds its lane just now.
    LaneLocked,
}

/// The lanes and limits that a claim has seen.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct LanesReply {
    /// Seconds until a claim may find more.
    pub(crate) free_in: Option<f64>,
    /// It is partial, and another one should follow at once.
    pub(crate) more: bool,
    /// It is partial, because other transactions hold lanes or jobs.
    pub(crate) busy: bool,
    /// The kinds that have limits.
    pub(crate) limited: Vec<String>,
    /// For each of them, as `parts/limited_kinds.sql` says. `None` means that any number of its jobs may run.
    pub(crate) permits: Vec<Option<i32>>,
    /// For each of them, the seconds between two starts under its rate in all. Empty without `free_in`.
    pub(crate) gaps: Vec<Option<f64>>,
    /// The kinds in which it has left work. `None` if that is not known.
    pub(crate) waiting: Option<Vec<String>>,
    /// It has met work in kinds with lanes or limits.
    pub(crate) served: bool,
    /// Kinds whose workers should hear of new turns.
    pub(crate) wakes: Vec<String>,
    /// The kinds that have a rate or an order. Only a probe asks for them.
    pub(crate) with_rate_or_order: Vec<String>,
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

    /// True if the claim has seen jobs that it did not get.
    pub(crate) fn saw_more(&self) -> bool {
        self.looked > u64::try_from(self.size()).unwrap_or(u64::MAX) || self.lanes.as_ref().is_some_and(|it| it.more)
    }

    /// Never fails, because the rows are claimed whether they can be read or not.
    pub(super) fn read(claim: &Claim, rows: &[Row]) -> Self {
        let mut reply = Self::default();
        let Some((report, jobs)) = claim.split(rows) else { return reply };
        match claim.method() {
            Method::ById => reply.outbox = get(report, "outbox_state").ok().map(OutboxState::parse),
            Method::InLanes => reply.lanes = lanes(report).ok(),
            Method::Plain | Method::Locking => {
                reply.looked = count(report, "looked").unwrap_or(0);
                reply.lane_kinds = get(report, "lane_kinds").unwrap_or_default();
            }
        }
        for row in jobs {
            match claim.by_id.as_ref().and_then(|_| get(row, "left_as").unwrap_or(None)) {
                Some(reason) => reply.left.extend(left_job(row, reason)),
                None => reply.add(claim, row),
            }
        }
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

fn left_job(row: &Row, reason: i32) -> Result<LeftJob, ReadError> {
    Ok(LeftJob {
        id: get(row, "id")?,
        kind: get(row, "kind")?,
        reason: match reason {
            code::left::LOCKED => LeftAs::Locked,
            code::left::NEEDS_LANES => LeftAs::NeedsLanes,
            code::left::QUEUED_IN_LANE => LeftAs::QueuedInLane,
            code::left::LANE_LOCKED => LeftAs::LaneLocked,
            _ => LeftAs::NeedsSearch,
        },
        is_untold: get(row, "is_untold")?,
    })
}

fn lanes(row: &Row) -> Result<LanesReply, ReadError> {
    let waiting: Option<Vec<String>> = get(row, "waiting_kinds")?;
    Ok(LanesReply {
        free_in: wait(row, "free_in")?,
        more: get(row, "more")?,
        limited: get(row, "limited_kinds")?,
        permits: get(row, "permits")?,
        gaps: get::<Option<_>>(row, "gaps")?.unwrap_or_default(),
        // The empty name stands for shared lanes, in which any kind may wait.
        waiting: waiting.filter(|kinds| !kinds.iter().any(String::is_empty)),
        served: get(row, "served")?,
        busy: get(row, "busy")?,
        wakes: get::<Option<_>>(row, "wakes")?.unwrap_or_default(),
        with_rate_or_order: get::<Option<_>>(row, "with_rate_or_order")?.unwrap_or_default(),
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
