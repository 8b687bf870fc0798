//! Tells other workers when a kind or a lane has capacity again.
//!
//! A worker that ends a job of a full lane mostly takes the next one itself. If all its slots are taken before it comes to that
//! lane, it tells the others. A claim also returns the other kinds that wait in a shared lane. If no claim follows the end of such a
//! job, all workers are told.

use std::collections::BTreeSet;
use std::mem::take;
use std::time::{Duration, Instant};

use crate::job::claimed::ClaimedJob;
use crate::sql::notification::ALL;
use crate::worker::kinds::KindRule;
use crate::worker::prelude::*;
use crate::worker::queries::claim::LanesReply;

/// The least time between two notifications.
const ANNOUNCE_EVERY: Duration = Duration::from_millis(100);

#[derive(Default)]
pub(super) struct Vacancies {
    /// The kinds that had limits at the last claim.
    limited: BTreeSet<usize>,
    /// Kinds that have had jobs in shared lanes, where other kinds may have limits.
    sharing: BTreeSet<usize>,
    /// Kinds of which jobs have ended that counted for a limit.
    vacated: BTreeSet<usize>,
    /// The claim of the exchange whose notices are being delivered.
    claim: Option<Left>,
    unsent: BTreeSet<String>,
    announced: Timer,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Left {
    Nothing,
    /// They wait for a slot, a lock or a rate. This worker may have no slot when that wait ends.
    Jobs,
}

impl Vacancies {
    /// True if the end of a job of this kind may let another one start.
    pub(super) fn counts(&self, kind: usize) -> bool {
        self.limited.contains(&kind) || self.sharing.contains(&kind)
    }

    pub(super) fn shares_lanes(&self, kind: usize) -> bool {
        self.sharing.contains(&kind)
    }

    /// `has_seen_all` says that the claim has left no job that could start, and that no job in a lane has come since.
    pub(super) fn claimed(&mut self, cx: &WorkerContext, jobs: &[ClaimedJob], seen: &LanesReply, has_seen_all: bool) {
        self.limited = seen.limited.iter().filter_map(|name| cx.rules.kind_index(name)).collect();
        self.sharing
            .extend(jobs.iter().filter(|job| job.shares_lane()).filter_map(|job| cx.rules.kind_index(&job.kind)));
        self.announce(&seen.wakes);
        self.claim =
            Some(if !has_seen_all || seen.busy || seen.free_in.is_some() { Left::Jobs } else { Left::Nothing });
    }

    pub(super) fn announce(&mut self, kinds: &[String]) {
        self.unsent.extend(kinds.iter().cloned());
    }

    pub(super) fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        match notice {
            Notice::Stored(result) => {
                let Some(kind) = result.kind.filter(|kind| self.counts(*kind)) else { return };
                self.vacated.insert(kind);
                // A worker that stops may be the last one with a former name.
                let concerns_others = self.sharing.contains(&kind) || !cx.is_running();
                self.unsent.extend((self.claim.is_none() && concerns_others).then(|| ALL.to_owned()));
            }
            Notice::Claimed { .. } => {
                let has_taken_all = self.claim.take() == Some(Left::Nothing);
                // The claim may have left out a kind that lingers.
                self.vacated.retain(|kind| !has_taken_all || cx.rules.lingers(*kind));
            }
            _ => {}
        }
    }

    pub(super) fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        self.announced.after(cx.now).filter(|_| !self.is_empty())
    }

    /// Announces the kinds that have capacity again, and returns those of this worker.
    pub(super) fn tick(&mut self, cx: &WorkerContext) -> BTreeSet<usize> {
        if self.is_empty() || self.announced.is_running(cx.now) && cx.is_running() {
            return BTreeSet::new();
        }
        self.announced.set(cx.after(ANNOUNCE_EVERY));
        let own = self.vacated.iter().filter_map(|kind| cx.rules.kind(*kind)).flat_map(KindRule::names);
        for name in own.map(str::to_owned).chain(take(&mut self.unsent)) {
            cx.out.notice(Notice::Announce(Announcement::Ready(name)));
        }
        take(&mut self.vacated)
    }

    fn is_empty(&self) -> bool {
        self.vacated.is_empty() && self.unsent.is_empty()
    }
}
