//! Notifications: what this worker tells others, and what it learns from them.
//!
//! A worker that makes jobs claimable tells the others. It sends one notification for everything since the last one.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::{Duration, Instant};

use crate::features::admin::queries::cancel::CancelAnswer;
use crate::job::journal::JournalEvent;
use crate::sql::notification::{self, Kinds};
use crate::sql::notify::Notify;
use crate::time::{later, seconds};
use crate::worker::kinds::KindRule;
use crate::worker::queries::settle::Settlement;

use super::Engine;

/// How many of our own notifications are remembered, to recognise them when they come back.
const MAX_ECHOES: usize = 64;

#[derive(Debug, Default)]
pub(super) struct Announcements {
    /// Kinds with jobs that are ready.
    ready: BTreeSet<String>,
    /// Kinds with jobs for later, and when the first of them is due.
    due: BTreeMap<String, Instant>,
    /// Jobs of an unknown kind are ready, so all workers have to look.
    all: bool,
    /// Running jobs that were asked to end.
    cancelled: Vec<i64>,
    /// Our latest notifications, which may still come back.
    echoes: VecDeque<String>,
}

impl Announcements {
    pub(super) fn is_empty(&self) -> bool {
        !self.all && self.ready.is_empty() && self.due.is_empty() && self.cancelled.is_empty()
    }

    /// Drops all that was not sent.
    fn clear(&mut self) {
        self.all = false;
        self.ready.clear();
        self.due.clear();
        self.cancelled.clear();
    }

    /// On a new connection no earlier notification comes back.
    pub(super) fn forget_echoes(&mut self) {
        self.echoes.clear();
    }

    pub(super) fn cancelled(&mut self, answers: &[(i64, CancelAnswer)]) {
        let requested = answers.iter().filter(|(_, answer)| *answer == CancelAnswer::Requested);
        self.cancelled.extend(requested.map(|(job, _)| *job));
    }

    /// The next notification to send.
    pub(super) fn next(&mut self, now: Instant, channel: &str) -> Option<Notify> {
        let tell = |kinds: &[&str], due_in| Notify::new(channel, kinds, due_in, &[]);
        if !self.cancelled.is_empty() {
            Some(Notify::new(channel, &[], notification::NEVER, &std::mem::take(&mut self.cancelled)))
        } else if self.all {
            self.clear();
            Some(tell(&[], Duration::ZERO))
        } else if !self.ready.is_empty() {
            let ready = std::mem::take(&mut self.ready);
            Some(tell(&borrowed(ready.iter()), Duration::ZERO))
        } else {
            let due = std::mem::take(&mut self.due);
            let first = due.values().min()?;
            // Zero would say that the jobs are ready, and then no other worker would promote them.
            Some(tell(&borrowed(due.keys()), first.saturating_duration_since(now).max(Duration::from_millis(1))))
        }
    }

    /// This notification of ours may come back.
    pub(super) fn sent(&mut self, payload: String) {
        self.echoes.push_back(payload);
        if self.echoes.len() > MAX_ECHOES {
            self.echoes.pop_front();
        }
    }

    /// Returns true if this is one of our own notifications that comes back.
    fn is_echo(&mut self, payload: &str) -> bool {
        let found = self.echoes.iter().position(|echo| echo == payload);
        found.and_then(|at| self.echoes.remove(at)).is_some()
    }
}

fn borrowed<'a>(kinds: impl Iterator<Item = &'a String>) -> Vec<&'a str> {
    kinds.map(String::as_str).collect()
}

impl Engine {
    /// A notification from a queue or another worker.
    pub(super) fn notified(&mut self, now: Instant, payload: &str) {
        let is_ours = self.announcements.is_echo(payload);
        let news = notification::parse(payload);
        self.heard_who_looks(&news, is_ours);
        if is_ours {
            return;
        }
        self.heard_cancelled(&news.cancelled);
        if news.schedules {
            self.look_at_schedules(now);
        }
        let concerns_us = match &news.kinds {
            Kinds::All => true,
            Kinds::Some(kinds) => kinds.iter().any(|kind| self.kind_index(kind).is_some()),
        };
        if !news.is_about_jobs() || !concerns_us {
            return;
        }
        if news.due_in.is_zero() {
            match (news.job, &news.kinds) {
                (Some(job), Kinds::Some(kinds)) if self.leaves_to_others(now, job, kinds) => {}
                _ => self.claiming.wake(),
            }
        } else {
            let at = self.due_here(now, &news);
            self.due_jobs.due_at(at, &mut self.timers);
        }
    }

    /// No other worker listens for these kinds, so the server sent nothing, and this notification does not come back.
    pub(super) fn notified_nobody(&mut self, now: Instant, payload: &str) {
        let is_echo = self.announcements.is_echo(payload);
        if notification::parse(payload).looks.is_some() {
            self.first_look.is_alone(now);
        } else if !is_echo {
            // Another worker's notification had the same text, and we took it for ours.
            self.notified(now, payload);
        }
    }

    /// The notification is not sent again, because workers also poll. But the next one is for all kinds.
    pub(super) fn notification_failed(&mut self, now: Instant, payload: &str) {
        self.notified_nobody(now, payload);
        self.announcements.all = true;
    }

    /// A result was stored. If that makes the job claimable again, all workers must know, including this one.
    pub(super) fn announce_settlement(&mut self, now: Instant, kind: Option<usize>, settlement: &Settlement) {
        if !matches!(settlement.outcome, JournalEvent::Retried | JournalEvent::Paused | JournalEvent::Released) {
            return;
        }
        match kind.and_then(|kind| self.rule(kind)).map(KindRule::names) {
            // We don't know under which name the job is stored.
            Some(names) => names.for_each(|name| self.announce_pending(now, name, settlement.delay)),
            None => {
                self.announcements.all = true;
                self.claiming.wake();
            }
        }
    }

    /// A job of this kind is pending again, and will be due after `delay` seconds.
    pub(super) fn announce_pending(&mut self, now: Instant, kind: &str, delay: f64) {
        let is_ours = self.kind_index(kind).is_some();
        if delay > 0.0 {
            let at = later(now, seconds(delay));
            let first = self.announcements.due.entry(kind.to_owned()).or_insert(at);
            *first = at.min(*first);
            if is_ours {
                self.due_jobs.due_at(at, &mut self.timers);
            }
        } else {
            self.announcements.ready.insert(kind.to_owned());
            if is_ours {
                self.claiming.wake();
            }
        }
    }

    /// This worker has made jobs ready. If it may lack room, other workers should take some. We don't know their kinds.
    pub(super) fn announce_promoted(&mut self, promoted: u64) {
        let open = self.open_kinds(&[], self.usable_slots()).kinds;
        let with_room = open.iter().filter(|kind| promoted <= u64::try_from(kind.room).unwrap_or(u64::MAX)).count();
        if with_room < self.rules.kinds.len() {
            let kinds = self.all_kinds();
            self.announcements.ready.extend(kinds.into_iter().map(str::to_owned));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[expect(clippy::disallowed_methods, reason = "any instant will do")]
    fn a_due_time_that_has_passed_is_still_announced_as_one() {
        let due = Instant::now();
        let mut announcements = Announcements { due: [("a".to_owned(), due)].into(), ..Announcements::default() };
        let sent = announcements.next(later(due, Duration::from_secs(1)), "channel").unwrap();
        assert!(!notification::parse(&sent.payload).due_in.is_zero());
    }
}
