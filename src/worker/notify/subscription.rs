//! Subscribes to notifications.
//!
//! A new watch connection does three things in this order: it announces this worker's kinds (`src/sql/interest.rs`), it listens, and
//! then the worker scans for jobs. So each new job is either found by this scan, or its queue sees that a worker is
//! interested and sends a notification.
//!
//! If the server rejects some kinds, the worker listens anyway. It hears notifications for others, finds the rest when it polls, and
//! announces the kinds again later. This happens while a queue checks for interested workers, or when the server has no memory for
//! locks.

use std::time::{Duration, Instant};

use crate::sql::interest;
use crate::sql::notify::{Listen, ShowInterest};
use crate::worker::prelude::*;

/// The first time until rejected kinds are announced again, and the longest. A queue holds the lock only for a moment.
const FIRST_RETRY: Duration = Duration::from_millis(20);
const MAX_RETRY: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(crate) struct Subscription {
    /// The kinds that are not announced yet, as keys of locks.
    unannounced: Vec<i64>,
    announce: Timer,
    retry_in: Duration,
    listens: bool,
}

impl Duty for Subscription {
    const CONNECTION: ConnectionId = ConnectionId::Watch;
    const LOCK_WAIT: LockWait = LockWait::Long;

    fn next(&mut self, cx: &WorkerContext, _: ConnectionId) -> Option<Call<Self>> {
        if !cx.connections.listens() {
            None
        } else if self.announce.take(cx.now) {
            Some(Call::new(ShowInterest { keys: self.unannounced.clone() }, Self::announced))
        } else {
            (!self.listens).then(|| Call::new(Listen, Self::listening))
        }
    }

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        cx.soonest([self.announce])
    }

    fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        if let Notice::Connected(ConnectionId::Watch) = notice {
            let unannounced = interest::of_worker(&cx.rules.channel, &cx.rules.names());
            *self = Self { unannounced, announce: Timer::at(cx.now), retry_in: FIRST_RETRY, listens: false };
        }
    }
}

impl Subscription {
    fn announced(&mut self, cx: &WorkerContext, sent: &ShowInterest, reply: Replied<'_, ShowInterest>) -> Handled {
        let Ok(rejected) = reply else {
            self.announce.set(cx.after(MAX_RETRY));
            return Err(Resend::In(MAX_RETRY));
        };
        if !rejected.is_empty() {
            self.announce.set(cx.after(self.retry_in));
            self.retry_in = (2 * self.retry_in).min(MAX_RETRY);
        }
        if self.listens && rejected.len() < sent.keys.len() {
            cx.out.notice(Notice::Rescan);
        }
        self.unannounced = rejected;
        Ok(())
    }

    fn listening(&mut self, cx: &WorkerContext, _: &Listen, reply: Replied<'_, Listen>) -> Handled {
        reply?;
        self.listens = true;
        cx.out.notice(Notice::Rescan);
        Ok(())
    }
}
