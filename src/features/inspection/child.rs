//! The children that a timeline shows below the step that has enqueued them.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use crate::job::id::JobId;
use crate::job::info::JobStatus;
use crate::job::pending_state::PendingState;

/// Enough to see whether children run side by side. The list of jobs has the others.
pub(super) const CHILDREN_OF_A_STEP: i32 = 8;

/// Each of these steps costs two index scans, and a page may have 200.
pub(super) const STEPS_WITH_CHILDREN: i32 = 4;

/// The life of one child, for the dashboard.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ChildSpan {
    /// The job ID.
    pub id: JobId,
    /// Its kind.
    pub kind: String,
    /// Its status.
    pub status: JobStatus,
    /// `None` means that it is not pending.
    pub pending_state: Option<PendingState>,
    /// When it was enqueued.
    pub created_at: SystemTime,
    /// When its last run began. `None` means that it is pending, or has never run.
    pub claimed_at: Option<SystemTime>,
    /// Its end, or else the present.
    pub until: SystemTime,
}

/// The ID, the kind, the state, and three times in seconds.
type Fields = (i64, String, String, f64, Option<f64>, f64);

impl ChildSpan {
    /// Leaves out a child that a person has spoilt, such as with an infinite time.
    pub(super) fn all_of(json: &str) -> Vec<Self> {
        let children: Vec<serde_json::Value> = serde_json::from_str(json).unwrap_or_default();
        children.into_iter().filter_map(|child| Self::of(serde_json::from_value(child).ok()?)).collect()
    }

    fn of((id, kind, state, created, claimed, until): Fields) -> Option<Self> {
        let status = JobStatus::from_word(&state);
        Some(Self {
            id: JobId(id),
            kind,
            status: status.unwrap_or(JobStatus::Pending),
            pending_state: if status.is_none() { Some(state.parse().ok()?) } else { None },
            created_at: time(created)?,
            claimed_at: claimed.and_then(time),
            until: time(until)?,
        })
    }
}

fn time(seconds: f64) -> Option<SystemTime> {
    UNIX_EPOCH.checked_add(Duration::try_from_secs_f64(seconds).ok()?)
}
