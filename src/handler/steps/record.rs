//! The journal of a job as an operator's call sees it: its children, and what a requeue from a step forgets.

use std::collections::BTreeSet;
use std::time::SystemTime;

use super::children::Range;
use super::part::Part;
use super::past::Past;
use super::signals::name_and_number;
use super::winner::Winner;
use crate::error::{Error, ErrorKind};
use crate::handler::queries::steps::Forgotten;
use crate::handler::queries::steps::StepEntry;
use crate::job::journal::JournalEvent;
use crate::job::wait::{Cause, Wait};
use crate::text::quoted;

/// So many steps are named in the error about an unknown one.
const MOST_NAMES: usize = 20;

/// The entries since the job last began, oldest first.
pub(crate) struct Record(Vec<StepEntry>);

/// The children of one step.
pub(crate) struct ChildrenStep {
    pub(crate) range: Range,
    /// A replay would read their ends again.
    pub(crate) is_awaited: bool,
    /// A dead one cancels the others.
    pub(crate) cancels_siblings: bool,
    /// That has happened, even if the dead one was retried since.
    pub(crate) has_cancelled_siblings: bool,
}

/// What a requeue from a step forgets.
#[derive(Default)]
pub(crate) struct Cut {
    pub(crate) entries: Vec<Forgotten>,
    pub(crate) steps: Vec<String>,
    pub(crate) signals: Vec<String>,
    pub(crate) children: Vec<Range>,
}

impl Record {
    pub(crate) fn new(mut entries: Vec<StepEntry>) -> Self {
        let last_end = entries.iter().rposition(|it| it.event == JournalEvent::Completed);
        Self(entries.split_off(last_end.map_or(0, |end| end + 1)))
    }

    pub(crate) fn children(&self) -> Vec<ChildrenStep> {
        let past = Past::of(self.0.iter().cloned());
        let last = self.0.iter().rfind(|it| !positions(it).is_empty());
        let describe = |entry: &StepEntry| {
            let names = |it: &Wait| it.cause == Cause::Children && it.name == entry.name;
            let is_last = last.is_some_and(|last| last.id == entry.id || last.waits.iter().any(names));
            let waits = || self.0.iter().flat_map(|it| &it.waits).filter(|it| names(it));
            Some(ChildrenStep {
                range: range(entry)?,
                is_awaited: past.ends(&entry.name).map_or(is_last, |(_, is_fixed)| !is_fixed),
                cancels_siblings: waits().any(|it| it.or_dead),
                has_cancelled_siblings: waits().any(|it| it.has_cancelled),
            })
        };
        self.0.iter().filter_map(describe).collect()
    }

    /// Removes the step, all that is in its work, and all later steps from this record, apart from
    /// those that have run beside it.
    pub(crate) fn cut(&mut self, step: &str, keeps_signals: bool) -> Result<Cut, Error> {
        let past = Past::of(self.0.iter().cloned());
        let names = self.names_of(step);
        let is_nested = |position: &str| past.positions.around(position).any(|outer| outer == step);
        let is_own = |entry: &StepEntry| positions(entry).iter().any(|position| names.contains(position));
        let is_in_its_work = |entry: &StepEntry| is_own(entry) || positions(entry).into_iter().any(is_nested);
        let first = self.0.iter().position(is_in_its_work).ok_or_else(|| self.unknown(step))?;
        let ended = self.0.iter().filter(|it| is_in_its_work(it)).map(|it| it.at).max();
        let beside = self.steps_beside(&past, &names, ended);
        let later = self.0.get(first..).unwrap_or_default();
        // Nested steps are stored before the step itself. Other entries among them are not later.
        let earlier: BTreeSet<i64> = later
            .iter()
            .take(later.iter().position(is_own).unwrap_or(0))
            .filter(|it| !is_in_its_work(it) && !step_of(it).is_some_and(is_nested))
            .map(|it| it.id)
            .collect();
        let stays =
            |entry: &StepEntry| earlier.contains(&entry.id) || step_of(entry).is_some_and(|step| beside.contains(step));
        let series: BTreeSet<&str> = self.0.iter().filter_map(series_of).collect();
        let mut cut = Cut::default();
        let mut seen = BTreeSet::new();
        // The signals of these names go as a whole, so that the next one is the first.
        let mut emptied = BTreeSet::new();
        for entry in later.iter().filter(|it| is_written_by_runs(it) && late_receipt(it).is_none() && !stays(it)) {
            let mut stays_taken = None;
            if let Some((name, nth)) = taken_by(entry).filter(|_| !keeps_signals) {
                cut.signals.push(name.clone());
                if series.contains(&*name) {
                    stays_taken = Some((name, nth));
                } else {
                    emptied.insert(name);
                }
            }
            cut.entries.push(forget(entry, stays_taken)?);
            cut.children.extend(range(entry));
            let steps = positions(entry).into_iter().filter(|it| !beside.contains(*it) && seen.insert(*it));
            cut.steps.extend(steps.map(str::to_owned));
        }
        if !keeps_signals {
            let names = self.read_by_older_workers(later).into_iter().chain(self.only_too_late(later));
            for name in names.filter(|name| !series.contains(name)) {
                if emptied.insert(name.to_owned()) {
                    cut.signals.push(name.to_owned());
                }
            }
        }
        for entry in self.signal_entries(first, &emptied) {
            cut.entries.push(forget(entry, None)?);
        }
        let later = self.0.split_off(first);
        self.0.extend(later.into_iter().filter(stays));
        Ok(cut)
    }

    /// A `first_of` begins with its children, which have names of their own.
    fn names_of<'a>(&'a self, step: &'a str) -> BTreeSet<&'a str> {
        let waits = self.0.iter().flat_map(|it| &it.waits);
        let children = waits.filter(|it| it.cause == Cause::Children && it.step() == step).map(|it| it.name.as_str());
        children.chain([step]).collect()
    }

    /// The steps that began before the step with these names had `ended`, with all that is in their work. They can't depend on its result.
    ///
    /// That is not true of a step around it, which began earlier, too.
    fn steps_beside(&self, past: &Past, names: &BTreeSet<&str>, ended: Option<SystemTime>) -> BTreeSet<String> {
        let around = |step: &str| Vec::from_iter(past.positions.around(step).map(String::as_str));
        let outer: BTreeSet<&str> = names.iter().flat_map(|name| around(name)).collect();
        let is_within =
            |step: &str, of: &BTreeSet<&str>| of.contains(step) || around(step).iter().any(|it| of.contains(it));
        let early = self.0.iter().filter(|it| it.began_at.is_some() && it.began_at < ended).flat_map(positions);
        let beside: BTreeSet<&str> = early.filter(|step| !outer.contains(step) && !is_within(step, names)).collect();
        self.0.iter().filter_map(step_of).filter(|step| is_within(step, &beside)).map(str::to_owned).collect()
    }

    /// All signals of the `emptied` names with their marks, the timeouts from the entry `first` on, and the late receipts for either.
    fn signal_entries(&self, first: usize, emptied: &BTreeSet<String>) -> Vec<&StepEntry> {
        let mut found = Vec::new();
        let mut names = BTreeSet::new();
        for (nth, entry) in self.0.iter().enumerate().filter(|(_, it)| it.event == JournalEvent::Signal) {
            let (name, _) = name_and_number(entry);
            // Only the last signal of a name can go, because their numbers have no gap.
            if emptied.contains(name) || nth >= first && entry.result.is_none() && !self.is_followed(entry) {
                found.push(entry);
                names.insert(name);
            }
        }
        found.extend(self.0.iter().filter(|it| late_receipt(it).is_some_and(|name| names.contains(name))));
        let is_emptied =
            |it: &&StepEntry| matches!(part(it), Some(Part::Forgotten(Some((name, _)))) if emptied.contains(&name));
        found.extend(self.0.iter().filter(is_emptied));
        found
    }

    /// True if a later signal has the name of this one.
    fn is_followed(&self, signal: &StepEntry) -> bool {
        let (name, nth) = name_and_number(signal);
        self.0.iter().any(|it| it.event == JournalEvent::Signal && name_and_number(it) == (name, nth + 1))
    }

    /// The names with a timeout among these entries and a value after it, if no `first_of` has asked for that value.
    /// Its sender was refused, so the value goes with the timeout, and the job waits anew.
    fn only_too_late<'a>(&self, entries: &'a [StepEntry]) -> Vec<&'a str> {
        let is_asked_for = |name: &str| {
            let asks = |it: &Wait| it.cause == Cause::Signal && it.name == name && it.part_of.is_some();
            self.0.iter().any(|it| it.waits.iter().any(asks) || taken_by(it).is_some_and(|(taken, _)| taken == name))
        };
        let timeouts = entries.iter().filter(|it| it.event == JournalEvent::Signal && it.result.is_none());
        let names = timeouts.filter(|it| self.is_followed(it)).map(|it| name_and_number(it).0);
        names.filter(|name| !is_asked_for(name)).collect()
    }

    /// Workers of schema 31 store nothing when they read a signal. So one without a receipt counts as read if it is among these entries,
    /// and the job has gone on after it. Since schema 33, the job must also have paused for it.
    fn read_by_older_workers<'a>(&self, entries: &'a [StepEntry]) -> Vec<&'a str> {
        let receipts = self.0.iter().filter(|it| late_receipt(it).is_none()).filter_map(taken_by);
        let has_receipt: BTreeSet<String> = receipts.map(|(name, _)| name).collect();
        let mut awaited = Vec::new();
        let mut come: Vec<&str> = Vec::new();
        let mut read = Vec::new();
        for entry in entries {
            if entry.event != JournalEvent::Signal {
                // A job that still waits for it has not read it. A `first_of` stores its winner, so its waits don't count.
                let waits = entry.waits.iter().filter(|it| it.cause == Cause::Signal && it.part_of.is_none());
                let waits: Vec<&str> = waits.map(|it| &*it.name).collect();
                if !positions(entry).is_empty() {
                    read.extend(come.iter().filter(|name| !waits.contains(name)));
                    come.retain(|name| waits.contains(name));
                }
                if !entry.waits.is_empty() {
                    awaited = waits;
                }
            } else if entry.result.is_some() && (!entry.is_tracked || awaited.contains(&entry.name.as_str())) {
                come.push(entry.name.as_str());
            }
        }
        read.retain(|name| !has_receipt.contains(*name));
        read
    }

    fn unknown(&self, step: &str) -> Error {
        let mut seen = BTreeSet::new();
        let stored = self.0.iter().rev().flat_map(positions).filter(|it| seen.insert(*it)).take(MOST_NAMES);
        let mut stored: Vec<String> = stored.map(|name| format!("{name:?}")).collect();
        stored.reverse();
        let known = if stored.is_empty() {
            "it has none".to_owned()
        } else {
            format!("its last ones are {}", stored.join(", "))
        };
        Error::new(
            ErrorKind::Config,
            format!("requeueing from the step {}: the job has not stored that step; {known}", quoted(step)),
        )
    }
}

fn part(entry: &StepEntry) -> Option<Part> {
    let is_part = entry.event == JournalEvent::Step && entry.part_of.is_some();
    Part::decode(entry.result.as_ref().filter(|_| is_part)?)
}

/// The steps and waits that an entry says the job has come to.
fn positions(entry: &StepEntry) -> Vec<&str> {
    match (entry.event, &entry.part_of) {
        (JournalEvent::Paused, _) => entry.waits.iter().map(Wait::step).collect(),
        (JournalEvent::Step | JournalEvent::Children, None) => vec![&entry.name],
        (_, Some(step)) if matches!(part(entry), Some(Part::Failed { .. } | Part::Took { is_late: false, .. })) => {
            vec![step]
        }
        _ => Vec::new(),
    }
}

/// The step or the children that an entry is about.
fn step_of(entry: &StepEntry) -> Option<&str> {
    let is_of_step = matches!(entry.event, JournalEvent::Step | JournalEvent::Children);
    is_of_step.then(|| entry.part_of.as_deref().unwrap_or(&entry.name))
}

/// False for signals, their senders' IDs, requeues, and entries that are forgotten already.
fn is_written_by_runs(entry: &StepEntry) -> bool {
    match entry.event {
        JournalEvent::Paused | JournalEvent::Children => true,
        JournalEvent::Step => {
            entry.part_of.is_none() || part(entry).is_some_and(|it| !matches!(it, Part::Forgotten(_)))
        }
        _ => false,
    }
}

/// The name of a pushed signal.
fn series_of(entry: &StepEntry) -> Option<&str> {
    entry.part_of.as_deref().filter(|_| entry.event == JournalEvent::Signal)
}

/// The name and the number of the signal that a wait has taken with this entry.
fn taken_by(entry: &StepEntry) -> Option<(String, u32)> {
    match (&entry.part_of, part(entry)) {
        (Some(name), Some(Part::Took { nth, .. })) => Some((name.clone(), nth?)),
        (None, _) => Winner::signal_in(entry.result.as_ref()?).map(|winner| (winner.name, winner.nth)),
        _ => None,
    }
}

/// The name of the signal, if the entry is a receipt that was written long after its wait. Its
/// position in the journal says nothing.
fn late_receipt(entry: &StepEntry) -> Option<&str> {
    entry.part_of.as_deref().filter(|_| matches!(part(entry), Some(Part::Took { is_late: true, .. })))
}

fn range(entry: &StepEntry) -> Option<Range> {
    serde_json::from_str(entry.result.as_ref().filter(|_| entry.event == JournalEvent::Children)?.get()).ok()
}

/// `stays_taken` is a pushed signal that must not be delivered again.
fn forget(entry: &StepEntry, stays_taken: Option<(String, u32)>) -> Result<Forgotten, Error> {
    Ok(Forgotten { entry: entry.id, mark: Part::Forgotten(stays_taken).encode()? })
}
