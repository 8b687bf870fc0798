//! Notifications: what this worker tells others, and what it learns from them.
//!
//! A worker that makes jobs claimable tells the others. It sends one notification for everything since the last one.

pub(super) mod busy_kinds;
pub(super) mod peers;
pub(super) mod subscription;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::mem::take;
use std::time::{Duration, Instant};

use crate::sql::notification::{self, Kinds};
use crate::sql::notify::Notify;
use crate::worker::prelude::*;

/// How many of our own notifications are remembered, to recognise them when they come back.
const MAX_ECHOES: usize = 64;

#[derive(Default)]
pub(super) struct Notifier {
    unsent: Unsent,
    /// Our latest notifications, which may still come back.
    echoes: VecDeque<String>,
}

impl Duty for Notifier {
    const CONNECTION: ConnectionId = ConnectionId::Watch;
    const LOCK_WAIT: LockWait = LockWait::Long;

    fn uses(&self, cx: &WorkerContext, connection: ConnectionId) -> bool {
        connection == Self::connection(cx)
    }

    fn next(&mut self, cx: &WorkerContext, _: ConnectionId) -> Option<Call<Self>> {
        let notify = self.unsent.next(cx.now, &cx.rules.channel)?;
        self.echoes.push_back(notify.payload.clone());
        if self.echoes.len() > MAX_ECHOES {
            self.echoes.pop_front();
        }
        Some(Call::new(notify, Self::sent).delaying_stop())
    }

    fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        match notice {
            Notice::Notified(payload) => self.heard(cx, payload),
            Notice::Announce(announcement) => self.unsent.add(announcement),
            // A notification that was sent before LISTEN does not come back.
            Notice::Rescan => self.echoes.clear(),
            _ => {}
        }
    }

    fn delays_stop(&self, cx: &WorkerContext) -> bool {
        cx.connections.is_up(Self::connection(cx)) && self.unsent != Unsent::default()
    }
}

impl Notifier {
    /// A worker that stops doesn't wait for its watch connection. That may be lost, or not up yet.
    fn connection(cx: &WorkerContext) -> ConnectionId {
        if cx.is_running() || cx.connections.is_up(Self::CONNECTION) { Self::CONNECTION } else { ConnectionId::Work }
    }

    fn heard(&mut self, cx: &WorkerContext, payload: &str) {
        if self.is_echo(payload) {
            return;
        }
        let notification = notification::parse(payload);
        if notification.peers {
            cx.out.notice(Notice::PeersChanged);
        }
        if notification.schedules {
            cx.out.notice(Notice::SchedulesChanged);
        }
        if notification.wakes {
            cx.out.notice(Notice::WakesLeft);
        }
        let kinds: BTreeSet<usize> = match &notification.kinds {
            Kinds::Some(names) => names.iter().filter_map(|name| cx.rules.kind_index(name)).collect(),
            Kinds::All => (0..cx.rules.kinds.len()).collect(),
        };
        if let (Some(lot), true) = (notification.lot, notification.is_commit) {
            // A notification for all kinds does not say which of them is frequent.
            let kinds = if notification.kinds == Kinds::All { BTreeSet::new() } else { kinds.clone() };
            cx.out.notice(Notice::Committed { lot, kinds });
        }
        match notification.lot {
            _ if kinds.is_empty() => {}
            _ if notification.is_busy => kinds.into_iter().for_each(|kind| cx.out.notice(Notice::BecameBusy(kind))),
            _ if !notification.is_about_jobs() => {
                notification.wake.into_iter().for_each(|job| cx.out.notice(Notice::MayResume(job)))
            }
            _ if !notification.due_in.is_zero() => {
                cx.out.notice(Notice::DueAt(cx.connections.clock().due_here(cx.now, &notification)))
            }
            // It may stand for a notification that has failed, also for one of a due time.
            _ if notification.kinds == Kinds::All => {
                [Notice::Claimable, Notice::PollWanted].into_iter().for_each(|it| cx.out.notice(it))
            }
            Some(lot) => kinds.into_iter().for_each(|kind| cx.out.notice(Notice::FewReady { kind, lot })),
            None => kinds.into_iter().for_each(|kind| cx.out.notice(Notice::Ready(kind))),
        }
        cx.out.notice(Notice::CancelRequested(notification.cancelled));
    }

    fn sent(&mut self, cx: &WorkerContext, sent: &Notify, reply: Replied<'_, Notify>) -> Handled {
        // If no other worker listens for these kinds, the server has sent nothing. So this notification does not come back.
        if !matches!(reply, Ok(true)) && !self.is_echo(&sent.payload) {
            // Another worker's notification had the same text, and we took it for ours.
            self.heard(cx, &sent.payload);
        }
        // It is not sent again, because workers also poll. But the next one is for all kinds.
        self.unsent.any |= reply.is_err();
        Ok(reply.map(drop)?)
    }

    /// Returns true if this is one of our own notifications that comes back.
    fn is_echo(&mut self, payload: &str) -> bool {
        let found = self.echoes.iter().position(|echo| echo == payload);
        found.and_then(|at| self.echoes.remove(at)).is_some()
    }
}

/// The announcements since the last notification.
#[derive(Default, PartialEq)]
struct Unsent {
    ready: BTreeSet<String>,
    /// Kinds with so few jobs that one worker is enough.
    few: BTreeSet<String>,
    /// Kinds with jobs for later, and when the first of them is due.
    due: BTreeMap<String, Instant>,
    any: bool,
    wakes: bool,
    cancelled: Vec<i64>,
}

impl Unsent {
    fn add(&mut self, announcement: &Announcement) {
        match announcement {
            Announcement::Ready(kind) => _ = self.ready.insert(kind.clone()),
            Announcement::FewReady(kind) => _ = self.few.insert(kind.clone()),
            Announcement::Due(kind, at) => {
                self.due.entry(kind.clone()).and_modify(|first| *first = *at.min(first)).or_insert(*at);
            }
            Announcement::Any => self.any = true,
            Announcement::Wakes => self.wakes = true,
            Announcement::Cancelled(job) => self.cancelled.push(*job),
        }
    }

    fn next(&mut self, now: Instant, channel: &str) -> Option<Notify> {
        let tell = |kinds: Vec<&str>, due_in| Some(Notify::new(channel, &kinds, due_in, &[]));
        if !self.cancelled.is_empty() {
            Some(Notify::new(channel, &[], notification::NEVER, &take(&mut self.cancelled)))
        } else if take(&mut self.wakes) {
            Some(Notify { payload: notification::encode_wakes(), ..tell(Vec::new(), notification::NEVER)? })
        } else if take(&mut self.any) {
            self.ready.clear();
            self.few.clear();
            tell(Vec::new(), Duration::ZERO)
        } else if !self.ready.is_empty() {
            tell(take(&mut self.ready).iter().map(String::as_str).collect(), Duration::ZERO)
        } else if let Some(first) = self.due.values().min() {
            // Zero would say that the jobs are ready, and then no other worker would promote them.
            let due_in = first.saturating_duration_since(now).max(Duration::from_millis(1));
            tell(take(&mut self.due).keys().map(String::as_str).collect(), due_in)
        } else {
            let kind = self.few.pop_first()?;
            Some(Notify { has_lot: true, ..tell(vec![&kind], Duration::ZERO)? })
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[expect(clippy::disallowed_methods, reason = "any instant will do")]
    fn a_due_time_that_has_passed_is_still_announced_as_one() {
        let (due, mut unsent) = (Instant::now(), Unsent::default());
        unsent.add(&Announcement::Due("a".to_owned(), due));
        let sent = unsent.next(due + Duration::from_secs(1), "channel").unwrap();
        assert!(!notification::parse(&sent.payload).due_in.is_zero());
    }
}
