//! The parts of the worker that a duty may read.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::{Duration, Instant};

use super::ConnectionId;
use super::Rules;
use super::connections::Connections;
use super::notice::{Announcement, Mailbox, Notice};
use super::runs::Runs;
use super::shutdown::Shutdown;
use super::time_slices::Ranks;
use super::timer::Timer;
use crate::sql::notification::{ALL, FEW_JOBS};
use crate::time::{later, seconds};

/// Only the engine has it mutably.
pub(crate) struct WorkerContext {
    pub(crate) now: Instant,
    pub(crate) rules: Rc<Rules>,
    pub(crate) connections: Connections,
    pub(crate) runs: Runs,
    pub(crate) ranks: Ranks,
    pub(crate) shutdown: Shutdown,
    pub(crate) out: Mailbox,
}

impl WorkerContext {
    pub(super) fn new(rules: Rules, now: Instant) -> Self {
        let (rules, out) = (Rc::new(rules), Mailbox::default());
        let (runs, shutdown) = (Runs::new(&rules, &out), Shutdown::new(&rules, &out));
        Self {
            now,
            connections: Connections::new(&rules, &out, now),
            runs,
            ranks: Ranks::default(),
            shutdown,
            rules,
            out,
        }
    }

    pub(crate) fn after(&self, wait: Duration) -> Instant {
        later(self.now, wait)
    }

    pub(crate) fn since(&self, earlier: Instant) -> Duration {
        self.now.saturating_duration_since(earlier)
    }

    /// The first of these timers that is still to expire. The others have had their effect, or wait for something to happen.
    pub(crate) fn soonest(&self, timers: impl IntoIterator<Item = Timer>) -> Option<Instant> {
        timers.into_iter().filter_map(|timer| timer.after(self.now)).min()
    }

    /// False once the shutdown has begun.
    pub(crate) fn is_running(&self) -> bool {
        self.shutdown.is_running()
    }

    /// Timers that only find jobs need not wake a worker that can't take one, in a free slot or in an open batch.
    pub(crate) fn can_start_jobs(&self) -> bool {
        self.is_running() && (self.runs.free_slots() > 0 || self.runs.open_batches().next().is_some())
    }

    /// The free slots that no other worker of this program has taken.
    pub(crate) fn usable_slots(&self) -> usize {
        let shared = self.rules.config.shared_slots.as_ref();
        self.runs.free_slots().min(shared.map_or(usize::MAX, |slots| slots.occupancy().free))
    }

    pub(crate) fn hears_notifications(&self) -> bool {
        self.connections.listens() && self.connections.is_up(ConnectionId::Watch)
    }

    /// This worker has made these jobs ready. It claims a few itself, or tells one worker of their
    /// kind. If they are many, it tells all workers of their kinds.
    pub(crate) fn made_ready(&self, jobs: &[(i64, String)]) {
        let are_few = jobs.len() <= FEW_JOBS;
        let mut others: BTreeSet<&str> = BTreeSet::new();
        for (_, name) in jobs {
            match self.rules.kind_index(name) {
                Some(kind) if are_few => self.out.notice(Notice::MadeReady(kind)),
                None if are_few => self.out.notice(Notice::Announce(Announcement::FewReady(name.clone()))),
                _ => _ = others.insert(name),
            }
        }
        others.into_iter().for_each(|name| self.announce(name, 0.0));
    }

    /// Tells all workers, this one too, that a job of this kind is due after `delay` seconds.
    pub(crate) fn announce(&self, kind: &str, delay: f64) {
        let (ours, theirs) = if delay > 0.0 {
            let at = self.after(seconds(delay));
            (Notice::DueAt(at), Announcement::Due(kind.to_owned(), at))
        } else {
            (self.rules.kind_index(kind).map_or(Notice::Claimable, Notice::Ready), Announcement::Ready(kind.to_owned()))
        };
        self.out.notice(Notice::Announce(theirs));
        if kind == ALL || self.rules.kind_index(kind).is_some() {
            self.out.notice(ours);
        }
    }
}
