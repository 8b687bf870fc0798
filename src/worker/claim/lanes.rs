//! Makes searches go through lanes, and keeps what the next one has to know of the last.
//!
//! Such a search costs the server more than a plain one. So it is made only if a kind with lanes or limits may have work.

use std::time::Duration;

use super::Searched;
use super::contention::RETRY_LOCKED;
use crate::worker::prelude::*;
use crate::worker::queries::claim::{Claim, Round};
use crate::worker::queries::claim_reply::{ClaimReply, LanesReply};
use crate::worker::queries::lane_cursor::{JobBounds, LaneCursor};

/// The time until lanes are tried again that other transactions had locked. It doubles each time.
const RETRY: Duration = Duration::from_millis(2);

/// How long claims go on with one backlog without a survey of all queues, unless the worker hears of other work.
pub(super) const FAST_PATH_LASTS: Duration = Duration::from_millis(100);

/// The same for a worker that hears no notifications.
const FAST_PATH_LASTS_UNNOTIFIED: Duration = Duration::from_millis(20);

/// The least and the most by which a search is widened.
const MIN_SPARE: i32 = 4;
const MAX_SPARE: i32 = 4_096;

#[derive(Default)]
pub(super) struct Lanes {
    /// Since the last search was sent, something has happened that only a survey would see.
    pub(super) must_read_all_queues: bool,
    /// The time until the next search, if other transactions have held what the last one has left.
    pub(super) backoff: Option<Duration>,
    cursor: LaneCursor,
    /// It grows while searches only meet blocked lanes or late jobs.
    spare: i32,
}

impl Lanes {
    /// Lets this claim go through lanes.
    pub(super) fn apply(&mut self, cx: &WorkerContext, claim: &mut Claim, kinds: &[Searched]) {
        let fast_path_lasts = if std::mem::take(&mut self.must_read_all_queues) || cx.shutdown.stops_by_itself() {
            Duration::ZERO
        } else if cx.hears_notifications() {
            FAST_PATH_LASTS
        } else {
            FAST_PATH_LASTS_UNNOTIFIED
        };
        let mut bounds: Vec<(&str, Option<JobBounds>)> = Vec::new();
        for it in kinds {
            let times = it.reach.starts().map(|starts| starts.map(|start| start.map(|(at, _)| at)));
            bounds.extend(cx.rules.names_of(it.kind).map(|name| (name, times)));
        }
        let mut lingers = Vec::new();
        for rule in &cx.rules.kinds {
            lingers.extend(rule.names().filter_map(|name| Some((name, rule.lingering_batch()?))));
        }
        claim.spare = self.spare;
        // An old snapshot keeps a change for each job. It is enough that one worker steps over all those of a name.
        let rereads = |name: &str| {
            cx.rules.kind_index(name).map_or(cx.ranks.in_fleet, |kind| cx.ranks.of_kind(kind)).owns_name(name)
        };
        claim.round =
            Some(Round { cursor: Some(self.cursor.write(&bounds, rereads)), fast_path_lasts, favour: None, lingers });
    }

    pub(super) fn searched(&mut self, sent: &Claim, reply: &ClaimReply, seen: &LanesReply) {
        self.cursor.read(&sent.kinds, seen.cursor.as_deref().unwrap_or_default());
        let is_fruitless = reply.jobs.iter().all(|job| job.expired) && (seen.more || seen.busy || reply.size() > 0);
        self.spare = if is_fruitless { (2 * self.spare).clamp(MIN_SPARE, MAX_SPARE) } else { 0 };
        self.backoff = seen.busy.then(|| self.backoff.map_or(RETRY, |last| (2 * last).min(RETRY_LOCKED)));
    }

    /// For a claim by ID of these names.
    pub(super) fn first_changes(&self, names: &[&str]) -> Vec<Option<i64>> {
        names.iter().map(|name| self.cursor.first_change(name)).collect()
    }

    /// After a failover or a move, the server may give out lower transaction IDs.
    pub(super) fn forget_cursor(&mut self) {
        self.cursor = LaneCursor::default();
    }

    /// Where the last search has seen the first jobs of this kind, under any of its names.
    pub(super) fn job_bounds(&self, cx: &WorkerContext, kind: usize) -> JobBounds {
        std::array::from_fn(|priority| {
            cx.rules.names_of(kind).map(|name| *self.cursor.job_bounds(name).get(priority)?).min()?
        })
    }
}

/// The kinds of this worker that have these names.
pub(super) fn indexes(cx: &WorkerContext, names: &[impl AsRef<str>]) -> impl Iterator<Item = usize> {
    names.iter().filter_map(|name| cx.rules.kind_index(name.as_ref()))
}
