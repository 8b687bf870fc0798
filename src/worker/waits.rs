//! Wakes jobs that have paused for a signal, or for the ends of their children.
//!
//! A signal may come after the handler has looked for it, and before the pause is stored. So this worker asks for such jobs when it
//! has stored the pause, and also when it has stored the end of a child. A queue does so when it has stored a signal. The later one
//! sees both. If a process dies before it asks, the next look of any worker finds the job.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use crate::features::workflow::queries::{ForgetChildren, Wake};
use crate::job::id::RunId;
use crate::job::info::WaitsFor;
use crate::job::journal::JournalEvent;
use crate::sql::statement::Statement;
use crate::time::later;

use super::Engine;
use super::in_flight::Sent;
use super::timers::Timer;

/// The time between two looks for jobs that should have been woken.
const LOOK_EVERY: Duration = Duration::from_secs(45);
pub(super) const FIRST_LOOK: Duration = Duration::from_secs(10);

/// A look finds what was missed within so many seconds. A job that was missed for longer looks by itself after an hour.
const LOOK_BACK: f64 = 300.0;

#[derive(Debug, Default)]
pub(super) struct Waits {
    /// The jobs to ask for.
    jobs: BTreeSet<i64>,
    /// Deleted jobs whose children are to be deleted.
    deleted: BTreeSet<i64>,
}

impl Waits {
    pub(super) fn has_any(&self) -> bool {
        !self.jobs.is_empty()
    }

    pub(super) fn wake(&mut self, jobs: impl IntoIterator<Item = i64>) {
        self.jobs.extend(jobs);
    }
}

impl Engine {
    /// The end of a run is stored, and others may wait for it.
    pub(super) fn wake_after(&mut self, id: RunId, outcome: JournalEvent, note: Option<&str>) {
        let run = self.runs.get(id);
        match outcome {
            JournalEvent::Paused if note.and_then(WaitsFor::from_note).is_some() => self.waits.wake([id.job]),
            JournalEvent::Completed | JournalEvent::Dead | JournalEvent::Cancelled => {
                self.waits.wake(run.and_then(|run| run.parent));
                let is_deleted = self.rules.config.discard_completed && outcome == JournalEvent::Completed;
                if is_deleted && run.is_some_and(|run| run.has_children && run.parent.is_none()) {
                    self.waits.deleted.insert(id.job);
                }
            }
            _ => {}
        }
    }

    pub(super) fn next_wake(&mut self, now: Instant) -> Option<(Statement, Sent)> {
        if self.is_running() && self.timers.take(Timer::MissedWakes, now) {
            self.timers.set(Timer::MissedWakes, later(now, LOOK_EVERY));
            return Some(self.ask_for_waits(LOOK_BACK));
        }
        if !self.waits.jobs.is_empty() {
            return Some(self.ask_for_waits(0.0));
        }
        let deleted: Vec<i64> = std::mem::take(&mut self.waits.deleted).into_iter().collect();
        (!deleted.is_empty()).then(|| (ForgetChildren(deleted).into(), Sent::ForgetChildren))
    }

    fn ask_for_waits(&mut self, look_back: f64) -> (Statement, Sent) {
        let jobs: Vec<i64> = std::mem::take(&mut self.waits.jobs).into_iter().collect();
        (Wake { jobs: jobs.clone(), look_back }.into(), Sent::Wake(jobs))
    }

    pub(super) fn woken(&mut self, now: Instant, jobs: &[(i64, String)]) {
        for (_, kind) in jobs {
            self.announce_pending(now, kind, 0.0);
        }
    }
}
