//! The steps and waits in the journal of a job. A replay depends on nothing else.
//!
//! Two answers are provisional until a later step or wait is stored, so that an operator can repair their cause. The ends of
//! children are read again until then. A requeue gives a failed step new attempts.

use std::collections::BTreeMap;
use std::time::SystemTime;

use super::pairing::StoredTasks;
use super::part::{Part, is_marker};
use super::positions::StoredPositions;
use super::signals::{Signal, Signals};
use super::winner::Winner;
use crate::error::{Error, ErrorKind};
use crate::handler::queries::steps::StepEntry;
use crate::handler::steps::attempts::StepFailed;
use crate::job::journal::JournalEvent;
use crate::job::wait::{Cause, Limit, Wait};
use crate::limits::{MAX_JOURNAL_BYTES, MAX_JOURNAL_ENTRIES};
use crate::text::Json;

#[derive(Default)]
pub(super) struct Past {
    results: BTreeMap<String, Json>,
    pub(super) signals: Signals,
    pub(super) positions: StoredPositions,
    /// The answers of `changed`.
    markers: BTreeMap<String, bool>,
    deadlines: BTreeMap<(Cause, String), Deadline>,
    tasks: BTreeMap<String, StoredTasks>,
    ends: BTreeMap<String, Ends>,
    failures: BTreeMap<String, Failure>,
    /// The order in which concurrent waits have returned.
    return_order: BTreeMap<String, usize>,
    entries: usize,
    bytes: usize,
    /// The number of the last entry that is a step or a wait.
    last_step: usize,
}

#[derive(Clone, Copy)]
pub(super) enum Deadline {
    At(SystemTime),
    /// Only the beginning of the wait is known.
    Since(SystemTime),
}

struct Ends {
    pages: Vec<Json>,
    of: usize,
    entry: usize,
}

struct Failure {
    attempt: u32,
    last_error: Option<String>,
    entry: usize,
}

impl Past {
    pub(super) fn of(entries: impl IntoIterator<Item = StepEntry>) -> Self {
        let mut past = Self::default();
        for entry in entries {
            past.add(entry);
        }
        past
    }

    pub(super) fn add(&mut self, StepEntry { event, name, result, at, part_of, waits, .. }: StepEntry) {
        self.count(result.as_ref());
        match (event, result, part_of) {
            // It was requeued after that, and has begun again.
            (JournalEvent::Completed, ..) => *self = Self::default(),
            (JournalEvent::Requeued, ..) => {
                self.failures.retain(|_, it| it.last_error.is_some() && it.entry < self.last_step);
            }
            (JournalEvent::Paused, ..) => waits.into_iter().for_each(|wait| self.add_wait(wait, at)),
            (JournalEvent::Signal, value, part_of) => {
                self.last_step = if value.is_some() { self.last_step } else { self.entries };
                self.signals.add(name, Signal { value, at, is_pushed: part_of.is_some(), entry: Some(self.entries) });
            }
            (_, Some(json), Some(step)) => {
                if let Some(part) = Part::decode(&json) {
                    self.add_position_of(&step, &part);
                    self.add_part(step, part, Some(at));
                }
            }
            (_, Some(result), None) => {
                self.last_step = self.entries;
                self.positions.add(&name, self.entries);
                if let Some(winner) = Winner::signal_in(&result) {
                    self.signals.take(&winner.name, winner.nth);
                }
                // The fingerprints of children follow them. Earlier ones are of children that were
                // forgotten by a program of schema 50, which does not know such entries.
                self.tasks.remove(&name);
                self.results.insert(name, result);
            }
            (_, None, _) => {}
        }
    }

    fn add_position_of(&mut self, step: &str, part: &Part) {
        match part {
            Part::Failed { .. } => self.positions.add(step, self.entries),
            Part::Took { .. } => self.positions.add_late(step, self.entries),
            _ => {}
        }
    }

    /// A step of this run. Its name is not used again, so the result is not kept.
    pub(super) fn add_own(&mut self, result: Option<&Json>) {
        self.count(result);
        self.last_step = self.entries;
    }

    /// `first_of` may name these children again.
    pub(super) fn add_own_children(&mut self, name: &str, range: Json) {
        self.add_own(Some(&range));
        self.results.insert(name.to_owned(), range);
    }

    pub(super) fn add_own_part(&mut self, step: &str, part: Part, json: &Json) {
        self.count(Some(json));
        self.add_part(step.to_owned(), part, None);
    }

    /// Treats the ends of these children as fixed for the rest of this run, as if a step had followed them.
    pub(super) fn keep_ends(&mut self, name: &str) {
        self.ends.get_mut(name).into_iter().for_each(|ends| ends.entry = 0);
    }

    fn count(&mut self, result: Option<&Json>) {
        self.entries += 1;
        self.bytes += result.map_or(0, |json| json.get().len());
    }

    fn add_wait(&mut self, wait: Wait, paused_at: SystemTime) {
        self.last_step = self.entries;
        self.positions.add(wait.step(), self.entries);
        let Wait { cause, name, limit, until, .. } = wait;
        // An older worker stores no other entry for a requeued child.
        if cause == Cause::Children && self.ends.remove(&name).is_some() {
            self.return_order.remove(&name);
        }
        let deadline = match limit {
            Limit::AfterPause(_) => Deadline::At(until.unwrap_or(paused_at)),
            Limit::Unknown => Deadline::Since(paused_at),
            Limit::Never | Limit::AfterClaim(_) => return,
        };
        let first = self.deadlines.entry((cause, name)).or_insert(deadline);
        if let (Deadline::Since(_), Deadline::At(_)) = (*first, deadline) {
            *first = deadline;
        }
    }

    fn add_part(&mut self, step: String, part: Part, at: Option<SystemTime>) {
        let entry = self.entries;
        match part {
            Part::Tasks(tasks) => _ = self.tasks.insert(step, tasks),
            Part::Ends { nth, of, page } => {
                let mut pages = self.ends.remove(&step).filter(|_| nth > 1).map(|it| it.pages).unwrap_or_default();
                pages.push(page);
                self.ends.insert(step, Ends { pages, of, entry });
            }
            Part::Failed { attempt, is_last, error, retry_in } => {
                self.last_step = entry;
                let next = (Cause::Attempt, step.clone());
                match at.zip(retry_in).and_then(|(at, time)| at.checked_add(time)) {
                    Some(due) => self.deadlines.insert(next, Deadline::At(due)),
                    None => self.deadlines.remove(&next),
                };
                self.failures.insert(step, Failure { attempt, last_error: is_last.then_some(error), entry });
            }
            Part::WentFirst => _ = self.return_order.entry(step).or_insert(entry),
            Part::Reopened => {
                self.ends.remove(&step);
                self.return_order.remove(&step);
            }
            Part::Due => _ = self.deadlines.remove(&(Cause::Attempt, step)),
            Part::Took { nth, .. } => self.signals.end_wait(step, nth),
            // Workers of schema 37 take a marker for a position.
            Part::Ahead if is_marker(&step) => {}
            Part::Ahead => _ = self.positions.add_ahead(step),
            Part::Carried(positions) => self.positions.add_carried(positions),
            Part::Within(outer) => self.positions.add_nested(step, outer),
            Part::Unreadable => self.signals.mark_unreadable(step),
            Part::Changed(answer) => _ = self.markers.insert(step, answer),
            Part::Forgotten(Some((signal, nth))) => self.signals.forget(&signal, nth),
            Part::Forgotten(None) => {}
        }
    }

    pub(super) fn result(&self, name: &str) -> Option<Json> {
        self.results.get(name).cloned()
    }

    pub(super) fn marker(&self, name: &str) -> Option<bool> {
        self.markers.get(name).copied()
    }

    pub(super) fn deadline(&self, cause: Cause, name: &str) -> Option<Deadline> {
        self.deadlines.get(&(cause, name.to_owned())).copied()
    }

    pub(super) fn return_position(&self, name: &str) -> Option<usize> {
        self.return_order.get(name).copied()
    }

    pub(super) fn tasks(&self, name: &str) -> Option<&StoredTasks> {
        self.tasks.get(name)
    }

    /// The pages of the ends of these children, and whether a later step or wait has fixed them.
    pub(super) fn ends(&self, name: &str) -> Option<(&[Json], bool)> {
        self.ends.get(name).filter(|it| it.pages.len() == it.of).map(|it| (&*it.pages, it.entry < self.last_step))
    }

    pub(super) fn failed_attempts(&self, name: &str) -> Result<u32, StepFailed> {
        match self.failures.get(name) {
            Some(Failure { attempt, last_error: Some(error), .. }) => {
                Err(StepFailed { step: name.to_owned(), attempts: *attempt, error: error.clone() })
            }
            other => Ok(other.map_or(0, |it| it.attempt)),
        }
    }

    pub(super) fn check_capacity(&self, name: &str) -> Result<(), Error> {
        if self.entries < MAX_JOURNAL_ENTRIES && self.bytes < MAX_JOURNAL_BYTES {
            return Ok(());
        }
        let what = format!(
            "the journal has no capacity for the step {name:?}: it has {} steps, waits and signals with {} bytes, and the limits are \
             {MAX_JOURNAL_ENTRIES} and {MAX_JOURNAL_BYTES}; continue in a new job, or keep large results elsewhere",
            self.entries, self.bytes
        );
        Err(Error::new(ErrorKind::Payload, what))
    }
}
