//! Turns a search into one through lanes.
//!
//! The server decides which lanes are served (`migrations/functions/claim/`). The worker only gives
//! each claim another *draw*, so that the kinds take turns at going first.
//!
//! A search that only meets locked lanes is repeated with exponential backoff, after 2, 4, 8 ms and
//! so on, and tries more lanes each time.

use std::time::Duration;

use crate::worker::claim::other_workers::contention::RETRY_LOCKED;
use crate::worker::prelude::*;
use crate::worker::queries::claim::{Claim, Round};
use crate::worker::queries::claim_reply::{ClaimReply, LanesReply};

/// The first time until lanes are tried again that other transactions had locked.
const RETRY: Duration = Duration::from_millis(2);

/// The least and the most by which a search is widened.
const MIN_SPARE: i32 = 4;
const MAX_SPARE: i32 = 4_096;

pub(in crate::worker::claim) struct Lanes {
    /// The time until the next search, if other transactions have held what the last one has left.
    pub(in crate::worker::claim) backoff: Option<Duration>,
    /// It changes with each claim that starts a job. So a claim that fails is repeated as it was.
    draw: i64,
    /// How many more queues, lanes and late jobs a search may try than its slots need.
    spare: i32,
}

impl Lanes {
    /// `phase` is random, so that workers that start together prefer different kinds.
    pub(in crate::worker::claim) fn new(phase: u64) -> Self {
        Self { backoff: None, draw: phase.cast_signed(), spare: 0 }
    }

    /// Lets this claim go through lanes.
    pub(in crate::worker::claim) fn apply(&self, cx: &WorkerContext, claim: &mut Claim) {
        let mut lingers = Vec::new();
        for rule in &cx.rules.kinds {
            if let Some(batch) = rule.lingering_batch() {
                lingers.extend(rule.names().map(|name| (name, batch)));
            }
        }
        claim.spare = self.spare;
        claim.round = Some(Round { draw: self.draw, boost: None, lingers });
    }

    pub(in crate::worker::claim) fn searched(&mut self, reply: &ClaimReply, seen: &LanesReply) {
        self.draw = self.draw.wrapping_add((reply.size() > 0).into());

        // It has met work, but only blocked lanes, or jobs that are past their deadlines. There may
        // be thousands more of those before the first job that can start.
        let has_met_work = seen.more || seen.busy || reply.size() > 0;
        let starts_nothing = reply.jobs.iter().all(|job| job.expired);
        self.spare = if has_met_work && starts_nothing { (2 * self.spare).clamp(MIN_SPARE, MAX_SPARE) } else { 0 };

        self.backoff = match self.backoff {
            _ if !seen.busy => None,
            None => Some(RETRY),
            Some(last) => Some((2 * last).min(RETRY_LOCKED)),
        };
    }
}

/// The kinds of this worker that have these names.
pub(in crate::worker::claim) fn indexes(cx: &WorkerContext, names: &[impl AsRef<str>]) -> impl Iterator<Item = usize> {
    names.iter().filter_map(|name| cx.rules.kind_index(name.as_ref()))
}
