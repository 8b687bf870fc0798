//! Keeps the ranks of this worker up to date (`src/worker/time_slices.rs`).
//!
//! A worker has a rank while it listens and can start jobs. It shows that with a lock of its
//! session, so one that was killed no longer counts, although it stays in the table of workers for
//! minutes.

use std::time::{Duration, Instant};

use crate::worker::notice::Directive;
use crate::worker::prelude::*;
use crate::worker::queries::peers::{HoldRank, ListPeers};
use crate::worker::time_slices::{Ranks, TIME_SLICE};

/// A worker that has had no slot to spare for this time leaves its time slices to the others.
const FULL_FOR: Duration = Duration::from_secs(2);

/// How often a worker with jobs checks for killed workers, which send no notification.
const REFRESH_EVERY: Duration = Duration::from_secs(30);

#[derive(Default)]
pub(in crate::worker) struct Peers {
    is_listed: bool,
    has_lock: bool,
    has_backlog: bool,
    full: Timer,
    refresh: Timer,
    refreshed: Timer,
}

impl Duty for Peers {
    const CONNECTION: ConnectionId = ConnectionId::Watch;

    fn next(&mut self, cx: &WorkerContext, _: ConnectionId) -> Option<Call<Self>> {
        if !self.is_listed || !cx.hears_notifications() || cx.shutdown.stops_by_itself() {
            return None;
        }
        let has_rank = cx.is_running() && !self.full.has_expired(cx.now);
        if has_rank != self.has_lock {
            let change = HoldRank { worker: cx.rules.worker.clone(), has_rank, channel: cx.rules.channel.clone() };
            return Some(Call::new(change, Self::changed));
        }
        (cx.is_running() && self.refresh.take(cx.now))
            .then(|| Call::new(ListPeers(cx.rules.worker.clone()), Self::listed))
    }

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        cx.soonest([self.full, self.refresh])
    }

    fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        match *notice {
            Notice::Declared(_) => self.is_listed = true,
            Notice::Connected(ConnectionId::Watch) => self.has_lock = false,
            Notice::PeersChanged | Notice::Rescan => {
                self.refresh.set_sooner(cx.ranks.in_fleet.next_slice(cx, TIME_SLICE, cx.now))
            }
            Notice::Claimed { jobs, may_be_more } => {
                self.has_backlog = may_be_more;
                if jobs > 0 && !cx.ranks.in_fleet.is_alone() && self.refreshed.take(cx.now) {
                    self.refresh.set(cx.now);
                }
            }
            _ => {}
        }
    }

    fn tick(&mut self, cx: &WorkerContext) {
        let is_full = cx.runs.free_slots() == 0 || self.has_backlog;
        if is_full && !cx.ranks.in_fleet.is_alone() {
            self.full.set_sooner(cx.after(FULL_FOR));
        } else {
            self.full.stop();
        }
    }
}

impl Peers {
    fn changed(&mut self, _: &WorkerContext, sent: &HoldRank, reply: Replied<'_, HoldRank>) -> Handled {
        reply?;
        self.has_lock = sent.has_rank;
        Ok(())
    }

    fn listed(&mut self, cx: &WorkerContext, _: &ListPeers, reply: Replied<'_, ListPeers>) -> Handled {
        let mut peers = reply.inspect_err(|_| self.refresh.set(cx.now))?;
        // Workers that are all full still have to share the time slices.
        peers.retain(|peer| peer.has_rank || !self.has_lock);
        self.refreshed.set(cx.after(REFRESH_EVERY));
        cx.out.direct(Directive::Rank(Ranks::new(&cx.rules, &peers)));
        Ok(())
    }
}
