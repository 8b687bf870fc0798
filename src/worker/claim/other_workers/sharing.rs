//! Takes slots from a pool that several workers of a program share, and gives them back.
//!
//! A slot counts as taken from the moment when a claim is sent for it, because the worker has to
//! run whatever that claim brings. Say two workers share 16 slots. If one took all 16 for a claim
//! that brings one job, the other could not claim during that round trip.
//!
//! So a worker takes only half of the free slots, unless its next claim is likely to fill more.
//! That estimate is one job at first, and doubles after each full claim, as in TCP's slow start.
//! Here, a worker that knows of no backlog takes 8 slots at most.
//!
//! This file is one worker's side. `shared_slots.rs` decides how many slots each may have.

use std::time::Duration;

use crate::time::later;
use crate::worker::claim::Fullness;
use crate::worker::context::WorkerContext;
use crate::worker::shared_slots::{Membership, Usage};
use crate::worker::timer::Timer;
use crate::worker::{ConnectionId, Rules};

/// How long others leave slots to this worker while it waits for the server. A healthy server
/// replies earlier.
const TIMEOUT: Duration = Duration::from_millis(20);

pub(in crate::worker::claim) struct Sharing {
    membership: Membership,
    /// The most jobs that this worker can run.
    most: usize,
    /// How many jobs the next claim may find.
    likely: usize,
    /// How many runs have ended.
    ended: u64,
}

impl Sharing {
    /// `None` if this worker shares no slots.
    pub(in crate::worker::claim) fn new(rules: &Rules, wake: impl Fn() + Send + Sync + 'static) -> Option<Self> {
        let membership = rules.config.shared_slots.as_ref()?.join(wake);
        // If all its kinds have caps, it can't use more slots than their sum.
        let caps = rules.kinds.iter().map(|kind| kind.cap.unwrap_or(usize::MAX));
        let most = caps.fold(0, usize::saturating_add).min(rules.config.concurrency);
        Some(Self { membership, most, likely: 1, ended: 0 })
    }

    /// When it expires, other workers no longer leave slots to this one.
    pub(in crate::worker::claim) fn timeout(cx: &WorkerContext) -> Timer {
        Timer::at(cx.connections.busy_since(ConnectionId::Work).map(|since| later(since, TIMEOUT)))
    }

    pub(in crate::worker::claim) fn handler_stopped(&mut self) {
        self.ended += 1;
    }

    /// Takes slots for a claim, and returns how many. The worker itself has capacity for `most` jobs.
    pub(in crate::worker::claim) fn take(&mut self, cx: &WorkerContext, most: usize) -> usize {
        if most == 0 { 0 } else { self.membership.take(cx.runs.handlers(), most, self.likely) }
    }

    /// Learns from a claim how many jobs there may be.
    pub(in crate::worker::claim) fn claimed(&mut self, fullness: Fullness, may_be_more: bool) {
        match fullness {
            Fullness::Full => self.likely = self.likely.saturating_mul(2),
            // A claim for a lower priority may be empty in the middle of a backlog.
            Fullness::Partial if may_be_more => {}
            Fullness::Partial => self.likely = 1,
        }
    }

    /// Tells the other workers what this one has, and how many more slots it could fill at once.
    /// `capacity` is `None` if it doesn't want to claim.
    pub(in crate::worker::claim) fn report(&mut self, cx: &WorkerContext, claiming: usize, capacity: Option<usize>) {
        let taken = cx.runs.handlers() + claiming;
        let wanted = match capacity {
            Some(slots) if cx.connections.is_idle(ConnectionId::Work) => slots,
            // The slots of the results in flight will be free.
            Some(_) if Self::timeout(cx).is_running(cx.now) => self.most.saturating_sub(taken),
            // A slow server must not keep slots from the workers of other databases.
            Some(_) | None => 0,
        };
        let hung = if cx.runs.all_hang(cx.now) { cx.runs.handlers() } else { 0 };
        self.membership.report(Usage { taken, wanted: wanted.min(self.likely), hung, ended: self.ended });
    }
}
