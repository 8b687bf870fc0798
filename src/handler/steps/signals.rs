//! The signals of a job, and which of them its waits have taken. `migrations/functions/workflows/signal_rows.sql` describes their rows.
//!
//! The signals of a name are numbered, and waits take them in that order. So the number of the last taken one says which are left.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::SystemTime;

use super::{Part, Step};
use crate::error::Error;
use crate::handler::queries::steps::StepEntry;
use crate::handler::request::{Answer, HandlerRequest};
use crate::job::journal::JournalEvent;
use crate::job::wait::{Cause, Wait};
use crate::text::Json;

#[derive(Default)]
pub(super) struct Signals {
    /// By their notes.
    known: BTreeMap<String, Signal>,
    /// By their names.
    last_taken: BTreeMap<String, u32>,
    /// What each wait `signal` has returned. `None` means its timeout.
    results: BTreeMap<String, Option<u32>>,
    /// The notes of those for which a run has failed.
    unreadable: BTreeSet<String>,
    /// The notes of pushed ones that a requeue has forgotten, and of those that an operator has set aside.
    forgotten: BTreeSet<String>,
    /// The waits that have chosen a signal, and take it when they are first in line. A wait may be
    /// dropped before that, as in `select!`.
    reserved: BTreeMap<Arc<str>, (String, u32)>,
}

#[derive(Clone)]
pub(crate) struct Signal {
    /// `None` means that the job has stopped waiting.
    pub(crate) value: Option<Json>,
    pub(crate) at: SystemTime,
    pub(crate) is_pushed: bool,
    /// The number of its entry, if the run has read it with the journal.
    pub(crate) entry: Option<usize>,
}

/// Fails if a value is not of the type that a wait asks for.
pub(crate) type Fits = fn(&str, &Json) -> Result<(), Error>;

/// The signal that a wait would get.
pub(crate) struct Next {
    pub(crate) nth: u32,
    /// `None` means that it has not come, as far as the run knows.
    pub(crate) signal: Option<Signal>,
    /// The earlier ones that the wait can't decode, by their numbers.
    pub(crate) unreadable: Vec<(u32, Error)>,
}

/// The two kinds of waits for a signal.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Wanted {
    /// For `signal`: the first one that counts, even if a `first_of` has it, or a stored timeout. Pushed ones still come only once.
    First,
    Untaken,
}

/// As the SQL function `signal_note`.
pub(crate) fn note(name: &str, nth: u32) -> String {
    if nth == 1 { name.to_owned() } else { format!("{name} (signal {nth})") }
}

/// The name and the number in the note of a signal.
pub(super) fn name_and_number(entry: &StepEntry) -> (&str, u32) {
    let parts = entry.name.strip_suffix(')').and_then(|it| it.rsplit_once(" (signal "));
    parts.and_then(|(name, nth)| Some((name, nth.parse().ok()?))).unwrap_or((&entry.name, 1))
}

impl Signal {
    /// True if a wait has closed the series with this entry.
    pub(crate) fn closes_series(&self) -> bool {
        self.is_pushed && self.value.is_none()
    }

    fn of(entry: &StepEntry) -> Self {
        Self { value: entry.result.clone(), at: entry.at, is_pushed: entry.part_of.is_some(), entry: None }
    }
}

impl Signals {
    pub(super) fn add(&mut self, note: String, signal: Signal) {
        self.known.insert(note, signal);
    }

    pub(super) fn take(&mut self, name: &str, nth: u32) {
        let last = self.last_taken.entry(name.to_owned()).or_default();
        *last = nth.max(*last);
    }

    pub(super) fn forget(&mut self, name: &str, nth: u32) {
        self.forgotten.insert(note(name, nth));
    }

    /// The wait `signal` of this name has returned.
    pub(super) fn end_wait(&mut self, name: String, nth: Option<u32>) {
        if let Some(nth) = nth {
            self.take(&name, nth);
        }
        self.results.insert(name, nth);
    }

    pub(super) fn mark_unreadable(&mut self, note: String) {
        self.unreadable.insert(note);
    }

    pub(super) fn release(&mut self, wait: &str) {
        self.reserved.remove(wait);
    }

    pub(super) fn has_timed_out(&self, wait: &Wait) -> bool {
        wait.cause == Cause::Signal && self.known.get(&note(&wait.name, wait.nth)).is_some_and(|it| it.value.is_none())
    }

    /// The number of the signal after which a wait looks for its own.
    fn passed(&self, name: &str, wanted: Wanted) -> u32 {
        let reserved = self.reserved.values().filter(|(of, _)| of == name).map(|(_, nth)| *nth);
        let last = reserved.chain(self.last_taken.get(name).copied()).max().unwrap_or(0);
        let is_pushed = self.known.get(&note(name, last)).is_some_and(|it| it.is_pushed);
        if wanted == Wanted::Untaken || is_pushed { last } else { 0 }
    }
}

impl Step {
    pub(crate) fn signal(&self, name: &str, nth: u32) -> Option<Signal> {
        self.steps.state().past.signals.known.get(&note(name, nth)).cloned()
    }

    /// The signal that this wait would get, among those that the run knows.
    ///
    /// It passes over a value that it can't decode, because a later one may be meant to replace it. But it never passes over a pushed
    /// one, because those keep their order.
    pub(crate) fn next_signal(&self, name: &str, wanted: Wanted, fits: Fits) -> Next {
        let passed = self.steps.state().past.signals.passed(name, wanted);
        let mut next = Next { nth: passed.saturating_add(1), signal: None, unreadable: Vec::new() };
        while let Some(signal) = self.signal(name, next.nth) {
            let counts = match &signal.value {
                None => wanted == Wanted::First && !self.is_forgotten_timeout(name, next.nth, &signal),
                Some(_) if self.steps.state().past.signals.forgotten.contains(&note(name, next.nth)) => false,
                Some(_) if signal.is_pushed => true,
                Some(_) if passed > 0 => false,
                Some(value) => fits(name, value).map_err(|error| next.unreadable.push((next.nth, error))).is_ok(),
            };
            if counts {
                next.signal = Some(signal);
                break;
            }
            next.nth += 1;
        }
        next
    }

    /// True if a requeue has forgotten the wait of this timeout. The timeout stays in the journal if a late value is numbered after it.
    fn is_forgotten_timeout(&self, name: &str, nth: u32, timeout: &Signal) -> bool {
        let has_paused = self.steps.state().past.deadline(Cause::Signal, name).is_some();
        let has_late_value = self.signal(name, nth + 1).is_some_and(|it| it.value.is_some() && !it.is_pushed);
        has_late_value && !has_paused && timeout.entry.is_some_and(|entry| !self.was_passed_after(entry))
    }

    /// What this wait `signal` has returned in an earlier run: the number of its signal, or `None` for its timeout.
    pub(crate) fn stored_signal(&self) -> Option<Option<u32>> {
        self.steps.state().past.signals.results.get(&*self.name).copied()
    }

    /// Keeps the other waits of this run from choosing this signal.
    pub(crate) fn reserve_signal(&self, name: &str, nth: u32) {
        self.steps.state().past.signals.reserved.insert(Arc::clone(&self.name), (name.to_owned(), nth));
    }

    pub(crate) fn take_signal(&self, name: &str, nth: u32) {
        self.steps.state().past.signals.take(name, nth);
    }

    pub(crate) fn is_marked_unreadable(&self, name: &str, nth: u32) -> bool {
        self.steps.state().past.signals.unreadable.contains(&note(name, nth))
    }

    /// Asks for signals that may have come since the journal was read.
    pub(crate) fn find_signals(&self, notes: Vec<String>) -> Answer<Vec<StepEntry>> {
        self.steps.ask(|sender| HandlerRequest::Signals { notes, sender })
    }

    /// Takes an entry of the answer to that question: a signal, or the mark that sets it aside.
    pub(crate) fn learn_found(&self, entry: &StepEntry) {
        if entry.event == JournalEvent::Signal {
            self.learn_signal(entry.name.clone(), Signal::of(entry));
        } else if let Some(Part::Forgotten(Some((name, nth)))) = entry.result.as_ref().and_then(Part::decode) {
            self.steps.state().past.signals.forget(&name, nth);
        }
    }

    pub(crate) fn learn_signal(&self, note: String, signal: Signal) {
        self.steps.state().past.signals.add(note, signal);
    }
}
