//! The watch link: it listens for notifications, renews leases, and sends what should not delay claims.
//!
//! A new connection does three things in this order: it announces this worker's kinds (`src/sql/interest.rs`), it listens, and
//! then the worker looks for jobs. So each new job is either found by this look, or its queue sees that a worker is
//! interested and sends a notification.
//!
//! If the server refuses to announce some kinds, the worker listens anyway. It hears notifications for others, finds the rest
//! when it polls, and announces the kinds again later. This happens while a queue looks for interested workers, or when the
//! server has no memory for locks.

use std::time::{Duration, Instant};

use crate::schema::check::CheckVersion;
use crate::sql::interest;
use crate::sql::notify::{Listen, ShowInterest};
use crate::sql::statement::Statement;
use crate::time::later;

use super::in_flight::Sent;
use super::timers::Timer;
use super::work_link::SchemaCheck;
use super::{Engine, Link, Output};

/// How long the link may be silent. Then it sends a small statement, to notice a hung server or a broken network.
pub(super) const SILENCE: Duration = Duration::from_secs(30);

/// The longest time until refused kinds are announced again.
pub(super) const MAX_INTEREST_RETRY: Duration = Duration::from_secs(1);

/// The first such time. A queue that looks for interested workers holds the lock only for a moment.
const FIRST_INTEREST_RETRY: Duration = Duration::from_millis(20);

/// The state of our announcement to the server that we want notifications.
#[derive(Debug, Default)]
pub(super) struct Subscription {
    /// The kinds that are not announced yet, as keys of locks.
    unannounced: Vec<i64>,
    /// The time until they are announced again if the server refuses some.
    retry_in: Duration,
    listens: bool,
}

impl Engine {
    /// Says whether the watch link that comes up next can listen. Each connection may take another way to the server.
    pub(crate) fn set_listening(&mut self, now: Instant, listen: bool) {
        self.rules.listen = listen;
        self.timers.stop(Timer::Interest);
        if !self.runs.is_empty() {
            self.watch_for_cancellations(now);
        }
    }

    pub(super) fn watch_link_up(&mut self, now: Instant) {
        self.timers.set(Timer::Pulse, later(now, SILENCE));
        self.subscription = Subscription {
            unannounced: interest::of_worker(&self.rules.channel, &self.all_kinds()),
            retry_in: FIRST_INTEREST_RETRY,
            listens: false,
        };
        if self.rules.listen {
            self.timers.set(Timer::Interest, now);
        }
        self.announcements.forget_echoes();
        self.first_look.forget();
        self.look_at_schedules(now);
    }

    /// The kinds are announced, except for the refused ones.
    pub(super) fn interested(&mut self, now: Instant, refused: Vec<i64>) {
        let subscription = &mut self.subscription;
        let has_new = refused.len() < subscription.unannounced.len();
        if !refused.is_empty() {
            self.timers.set(Timer::Interest, later(now, subscription.retry_in));
            subscription.retry_in = (2 * subscription.retry_in).min(MAX_INTEREST_RETRY);
        }
        subscription.unannounced = refused;
        if has_new && subscription.listens {
            self.look_for_missed();
        }
    }

    pub(super) fn interest_failed(&mut self, now: Instant) {
        self.timers.set(Timer::Interest, later(now, MAX_INTEREST_RETRY));
    }

    pub(super) fn listens(&mut self) {
        self.subscription.listens = true;
        self.look_for_missed();
    }

    pub(super) fn listen_failed(&mut self) {
        self.subscription.listens = false;
    }

    /// We may have missed notifications, so look for jobs and cancellations now.
    fn look_for_missed(&mut self) {
        self.search_everything();
        self.cancelling.look_at_all(&self.runs);
    }

    pub(super) fn drive_watch(&mut self, now: Instant) {
        if self.is_stopped() || self.schema_check != SchemaCheck::Done {
            return;
        }
        if let Some(epoch) = self.watch.connect(now) {
            self.outbox.push_back(Output::Connect(Link::Watch, epoch));
        }
        if let Some((statement, sent)) = self.next_for_watch_link(now) {
            self.timers.set(Timer::Pulse, later(now, SILENCE));
            self.execute(now, Link::Watch, statement, sent);
        }
    }

    /// The most urgent statement.
    fn next_for_watch_link(&mut self, now: Instant) -> Option<(Statement, Sent)> {
        if let Some(renewal) = self.next_renewal(now, Link::Watch) {
            return Some(renewal);
        }
        if !self.watch.is_idle() {
            return None;
        }
        if self.timers.take(Timer::Interest, now) {
            return Some((ShowInterest { keys: self.subscription.unannounced.clone() }.into(), Sent::Interest));
        }
        if self.rules.listen && !self.subscription.listens {
            return Some((Listen.into(), Sent::Listen));
        }
        self.next_cancellations(now)
            .or_else(|| self.next_notification(now))
            .or_else(|| self.next_for_schedules(now))
            .or_else(|| self.next_throughput(now))
            .or_else(|| self.next_cleanup(now))
            .or_else(|| self.timers.take(Timer::Pulse, now).then_some((CheckVersion.into(), Sent::Pulse)))
    }

    fn next_notification(&mut self, now: Instant) -> Option<(Statement, Sent)> {
        let notify = self.announcements.next(now, &self.rules.channel).or_else(|| self.next_taken(now))?;
        let payload = notify.payload.clone();
        self.announcements.sent(payload.clone());
        Some((notify.into(), Sent::Notify(payload)))
    }

    fn next_cleanup(&mut self, now: Instant) -> Option<(Statement, Sent)> {
        if !self.is_running() || !self.timers.take(Timer::Cleanup, now) {
            return None;
        }
        Some((self.cleanup.batch()?, Sent::Cleanup))
    }
}
