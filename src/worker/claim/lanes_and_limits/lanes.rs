//! Turns a search into one through lanes, and carries its state from one such search to the next.
//!
//! The server decides which lanes are served (`migrations/functions/lanes/claim.sql`), but keeps
//! nothing for a worker. Three things would go wrong without the state here:
//!
//! * The jobs without a lane, and the lanes with old jobs, would lose their positions in the round.
//!   The *cursor* keeps them.
//! * In an import, each claim would read the heads of all queues, which are 60 for 20 kinds, only
//!   to find the same backlog. The server's *fast path* skips that read for up to 100 ms. The
//!   worker forbids it when it hears of other work.
//! * A search that only meets locked lanes would be repeated at once, and in the same way. It is
//!   repeated with exponential backoff, after 2, 4, 8 ms and so on, and tries more lanes each time.

use std::time::Duration;

use crate::worker::claim::other_workers::contention::RETRY_LOCKED;
use crate::worker::prelude::*;
use crate::worker::queries::claim::{Claim, Round};
use crate::worker::queries::claim_reply::{ClaimReply, LanesReply};
use crate::worker::queries::lane_cursor::LaneCursor;

/// The first time until lanes are tried again that other transactions had locked.
const RETRY: Duration = Duration::from_millis(2);

/// How long after a read of all queues the fast path may be taken.
pub(in crate::worker::claim) const FAST_PATH_LASTS: Duration = Duration::from_millis(100);

/// The same for a worker without notifications, which would not hear of other work.
const FAST_PATH_LASTS_UNNOTIFIED: Duration = Duration::from_millis(20);

/// The least and the most by which a search is widened.
const MIN_SPARE: i32 = 4;
const MAX_SPARE: i32 = 4_096;

#[derive(Default)]
pub(in crate::worker::claim) struct Lanes {
    /// Since the last search was sent, something has happened that the fast path would not see.
    pub(in crate::worker::claim) must_read_all_queues: bool,
    /// The time until the next search, if other transactions have held what the last one has left.
    pub(in crate::worker::claim) backoff: Option<Duration>,
    cursor: LaneCursor,
    /// How many more queues, lanes and late jobs a search may try than its slots need.
    spare: i32,
}

impl Lanes {
    /// Lets this claim go through lanes.
    pub(in crate::worker::claim) fn apply(&mut self, cx: &WorkerContext, claim: &mut Claim) {
        let mut lingers = Vec::new();
        for rule in &cx.rules.kinds {
            if let Some(batch) = rule.lingering_batch() {
                lingers.extend(rule.names().map(|name| (name, batch)));
            }
        }
        claim.spare = self.spare;
        claim.round = Some(Round {
            cursor: Some(self.cursor.write(&claim.kinds)),
            fast_path_lasts: self.take_fast_path_time(cx),
            boost: None,
            lingers,
        });
    }

    fn take_fast_path_time(&mut self, cx: &WorkerContext) -> Duration {
        // In a test, the order of the jobs must not depend on the machine's speed.
        if std::mem::take(&mut self.must_read_all_queues) || cx.shutdown.stops_by_itself() {
            Duration::ZERO
        } else if cx.hears_notifications() {
            FAST_PATH_LASTS
        } else {
            FAST_PATH_LASTS_UNNOTIFIED
        }
    }

    pub(in crate::worker::claim) fn searched(&mut self, sent: &Claim, reply: &ClaimReply, seen: &LanesReply) {
        self.cursor.read(&sent.kinds, seen.cursor.as_deref().unwrap_or_default());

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
