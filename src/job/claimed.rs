//! A claimed job, and the part of it that its handler may see.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use crate::hash::Hash;
use crate::job::id::RunId;
use crate::job::task::Priority;
use crate::text::Json;

/// A row that this worker has claimed.
#[derive(Debug)]
pub(crate) struct ClaimedJob {
    pub(crate) id: RunId,
    pub(crate) kind: String,
    pub(crate) priority: Priority,
    pub(crate) created_at: SystemTime,
    pub(crate) visible_at: SystemTime,
    pub(crate) claimed_at: SystemTime,
    /// Failures before this run.
    pub(crate) failure_count: i32,
    /// `true` when this job may have ended a worker, or made its batch panic.
    pub(crate) suspect: bool,
    /// It has a dedup key, so the next job with that key may wait for its end.
    pub(crate) has_key: bool,
    /// It has taken the last permit of its lane or its kind.
    pub(crate) fills_limit: bool,
    /// `true` when the job should have started earlier. It must not start any more.
    pub(crate) expired: bool,
    /// If it was fetched ahead, the server has to store its start before its handler begins.
    pub(crate) needs_record: bool,
    /// How long it has waited in the worker for a slot. `claimed_at` is later by that time.
    pub(crate) slot_wait: Duration,
    /// The most jobs in its batch, after a call has failed as a whole.
    pub(crate) batch_limit: Option<usize>,
    pub(crate) trace: Option<Arc<str>>,
    /// Empty means that it has none.
    pub(crate) lane: Option<Arc<str>>,
    /// The job that waits for the end of this one.
    pub(crate) parent: Option<i64>,
    pub(crate) payload: Json,
    /// `None` means that no run has stored one. The handler then gets the default.
    pub(crate) carry: Option<Json>,
}

impl ClaimedJob {
    pub(crate) fn has_lane(&self) -> bool {
        self.lane.as_ref().is_some_and(|lane| !lane.is_empty())
    }

    /// True if jobs of other kinds may wait in its lane.
    pub(crate) fn shares_lane(&self) -> bool {
        self.lane.as_ref().is_some_and(|lane| lane.starts_with('/'))
    }

    /// The time from the due time to the claim. Both are read from the database's clock.
    pub(crate) fn waited(&self) -> Duration {
        self.claimed_at.duration_since(self.visible_at).unwrap_or_default()
    }

    pub(crate) fn bytes(&self) -> usize {
        self.payload.get().len()
    }

    pub(crate) fn bytes_with_carry(&self) -> usize {
        self.bytes() + self.carry.as_ref().map_or(0, |carry| carry.get().len())
    }
}

/// The facts of a claimed row that handlers and observers see.
#[derive(Clone, Debug)]
pub(crate) struct JobFacts {
    pub(crate) id: RunId,
    pub(crate) kind: &'static str,
    pub(crate) priority: Priority,
    pub(crate) created_at: SystemTime,
    pub(crate) visible_at: SystemTime,
    pub(crate) claimed_at: SystemTime,
    pub(crate) slot_wait: Duration,
    pub(crate) failure_count: i32,
    pub(crate) trace: Option<Arc<str>>,
    pub(crate) lane: Option<Arc<str>>,
    pub(crate) parent: Option<i64>,
    /// The run begins with a carry that an earlier one has stored.
    pub(crate) has_carry: bool,
    /// `Task::LOSSY` of its kind.
    pub(crate) is_lossy: bool,
    /// For its idempotency keys.
    pub(crate) task_hash: Hash,
}

/// Takes the kind and the payload as they are stored, so that no deployment changes the hash.
pub(crate) fn task_hash(kind: &str, payload: &str) -> Hash {
    Hash::default().bytes(kind).bytes(payload)
}

impl JobFacts {
    pub(crate) fn new(job: &ClaimedJob, kind: &'static str, is_lossy: bool) -> Self {
        Self {
            id: job.id,
            kind,
            priority: job.priority,
            created_at: job.created_at,
            visible_at: job.visible_at,
            claimed_at: job.claimed_at,
            slot_wait: job.slot_wait,
            failure_count: job.failure_count,
            trace: job.trace.clone(),
            lane: job.lane.clone().filter(|lane| !lane.is_empty()),
            parent: job.parent,
            has_carry: job.carry.as_ref().is_some_and(|carry| carry.get() != "null"),
            is_lossy,
            task_hash: task_hash(&job.kind, job.payload.get()),
        }
    }

    /// The number that users see. The column may be negative if a person changed it.
    pub(crate) fn failures(&self) -> u32 {
        self.failure_count.max(0).unsigned_abs()
    }
}
