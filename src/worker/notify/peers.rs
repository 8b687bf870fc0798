//! Keeps the ranks of this worker up to date (`src/worker/turns.rs`).
//!
//! A worker takes turns while it listens and can start jobs. It shows that with a lock of its session, so one that was killed no
//! longer counts, although it stays in the table of workers for minutes.

use std::time::{Duration, Instant};

use crate::worker::notice::Directive;
use crate::worker::prelude::*;
use crate::worker::queries::peers::{ListPeers, TakeTurns};
use crate::worker::turns::{BEAT, Ranks};

/// A worker that has had no slot to spare for this time leaves its turns to the others.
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
        let takes_turns = cx.is_running() && !self.full.has_expired(cx.now);
        if takes_turns != self.has_lock {
            let change = TakeTurns { worker: cx.rules.worker.clone(), takes_turns, channel: cx.rules.channel.clone() };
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
                self.refresh.set_sooner(cx.ranks.in_fleet.next_beat(cx, BEAT, cx.now))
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
    fn changed(&mut self, _: &WorkerContext, sent: &TakeTurns, reply: Replied<'_, TakeTurns>) -> Handled {
        reply?;
        self.has_lock = sent.takes_turns;
        Ok(())
    }

    fn listed(&mut self, cx: &WorkerContext, _: &ListPeers, reply: Replied<'_, ListPeers>) -> Handled {
        let mut peers = reply.inspect_err(|_| self.refresh.set(cx.now))?;
        // Workers that are all full still have to share the outbox.
        peers.retain(|peer| peer.takes_turns || !self.has_lock);
        self.refreshed.set(cx.after(REFRESH_EVERY));
        cx.out.direct(Directive::Rank(Ranks::new(&cx.rules, &peers)));
        Ok(())
    }
}
