//! The journal of a job as an operator's call sees it: its unread signals, its children, and what a requeue from a step forgets.

use std::collections::BTreeSet;

use super::children::Range;
use super::part::Part;
use super::past::Past;
use super::signals::name_and_number;
use super::winner::Winner;
use crate::error::{Error, ErrorKind};
use crate::features::admin::queries::requeue::Forgotten;
use crate::features::workflow::queries::steps::StepEntry;
use crate::features::workflow::unread::UnreadSignal;
use crate::job::journal::JournalEvent;
use crate::job::wait::{Cause, Wait};

/// So many steps are named in the error about an unknown one.
const MOST_NAMES: usize = 20;

/// The entries since the job last began, oldest first.
pub(crate) struct Record(Vec<StepEntry>);

/// The children of one step.
pub(crate) struct ChildrenStep {
    pub(crate) range: Range,
    /// A replay would read their ends again.
    pub(crate) is_awaited: bool,
    /// A dead one has cancelled the others.
    pub(crate) cancels_siblings: bool,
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

    pub(crate) fn unread_signals(&self) -> Vec<UnreadSignal> {
        let past = Past::of(self.0.iter().cloned());
        let signals = self.0.iter().filter(|it| it.event == JournalEvent::Signal);
        signals.filter_map(|it| past.signals.unread(it)).collect()
    }

    pub(crate) fn children(&self) -> Vec<ChildrenStep> {
        let past = Past::of(self.0.iter().cloned());
        let last = self.0.iter().rfind(|it| !places(it).is_empty());
        let describe = |entry: &StepEntry| {
            let names = |it: &Wait| it.cause == Cause::Children && it.name == entry.name;
            let is_last = last.is_some_and(|last| last.id == entry.id || last.waits.iter().any(names));
            Some(ChildrenStep {
                range: range(entry)?,
                is_awaited: past.ends(&entry.name).map_or(is_last, |(_, is_fixed)| !is_fixed),
                cancels_siblings: self.0.iter().flat_map(|it| &it.waits).any(|it| names(it) && it.or_dead),
            })
        };
        self.0.iter().filter_map(describe).collect()
    }

    /// Removes the step and all later ones from this record.
    pub(crate) fn cut(&mut self, step: &str, keeps_signals: bool) -> Result<Cut, Error> {
        let first = self.0.iter().position(|it| places(it).contains(&step)).ok_or_else(|| self.unknown(step))?;
        let (earlier, later) = self.0.split_at(first);
        let series: BTreeSet<&str> = self.0.iter().filter_map(series_of).collect();
        let mut cut = Cut::default();
        let mut seen = BTreeSet::new();
        // The signals of these names go as a whole, so that the next one is the first.
        let mut emptied = BTreeSet::new();
        for entry in later.iter().filter(|it| is_written_by_runs(it)) {
            let taken = taken_by(entry).filter(|_| !keeps_signals);
            cut.signals.extend(taken.iter().map(|(name, _)| name.clone()));
            let (pushed, single): (Vec<_>, Vec<_>) = taken.into_iter().partition(|(name, _)| series.contains(&**name));
            emptied.extend(single.into_iter().map(|(name, _)| name));
            cut.entries.push(forget(entry, pushed.into_iter().next())?);
            cut.children.extend(range(entry));
            cut.steps.extend(places(entry).into_iter().filter(|it| seen.insert(*it)).map(str::to_owned));
        }
        if !keeps_signals {
            for name in read_by_older_workers(later) {
                if emptied.insert(name.to_owned()) {
                    cut.signals.push(name.to_owned());
                }
            }
        }
        for (nth, entry) in earlier.iter().chain(later).enumerate().filter(|(_, it)| it.event == JournalEvent::Signal) {
            let (name, number) = name_and_number(entry);
            // Without the timeout, the job waits again. Only the last signal of a name can go, because their numbers have no gap.
            let is_followed = || self.0.iter().any(|it| series_of(it) == Some(name) && name_and_number(it).1 > number);
            if emptied.contains(name) || nth >= first && entry.result.is_none() && !is_followed() {
                cut.entries.push(forget(entry, None)?);
            }
        }
        self.0.truncate(first);
        Ok(cut)
    }

    fn unknown(&self, step: &str) -> Error {
        let mut seen = BTreeSet::new();
        let stored = self.0.iter().rev().flat_map(places).filter(|it| seen.insert(*it)).take(MOST_NAMES);
        let mut stored: Vec<String> = stored.map(|name| format!("{name:?}")).collect();
        stored.reverse();
        let known = if stored.is_empty() {
            "it has none".to_owned()
        } else {
            format!("its last ones are {}", stored.join(", "))
        };
        Error::new(
            ErrorKind::Config,
            format!("requeueing from the step {step:?}: the job has not stored that step; {known}"),
        )
    }
}

fn part(entry: &StepEntry) -> Option<Part> {
    let is_part = entry.event == JournalEvent::Step && entry.part_of.is_some();
    Part::decode(entry.result.as_ref().filter(|_| is_part)?)
}

/// The steps and waits that an entry says the job has come to.
fn places(entry: &StepEntry) -> Vec<&str> {
    match (entry.event, &entry.part_of) {
        (JournalEvent::Paused, _) => entry.waits.iter().map(Wait::step).collect(),
        (JournalEvent::Step | JournalEvent::Children, None) => vec![&entry.name],
        (_, Some(step)) if matches!(part(entry), Some(Part::Failed { .. } | Part::Took(_))) => vec![step],
        _ => Vec::new(),
    }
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
        (Some(name), Some(Part::Took(nth))) => Some((name.clone(), nth?)),
        (None, _) => Winner::signal_in(entry.result.as_ref()?).map(|winner| (winner.name, winner.nth)),
        _ => None,
    }
}

/// Workers of schema 31 store nothing when they read a signal. These are the ones that the job has paused for, and gone on after.
fn read_by_older_workers(entries: &[StepEntry]) -> Vec<&str> {
    let mut awaited = BTreeSet::new();
    let mut come = Vec::new();
    let mut read = Vec::new();
    for entry in entries {
        if entry.event != JournalEvent::Signal {
            if !places(entry).is_empty() {
                read.append(&mut come);
            }
            awaited.extend(entry.waits.iter().filter(|it| it.cause == Cause::Signal).map(|it| it.name.as_str()));
        } else if !entry.is_tracked && entry.result.is_some() && awaited.contains(&*entry.name) {
            come.push(entry.name.as_str());
        }
    }
    read
}

fn range(entry: &StepEntry) -> Option<Range> {
    serde_json::from_str(entry.result.as_ref().filter(|_| entry.event == JournalEvent::Children)?.get()).ok()
}

/// `stays_taken` is a pushed signal that must not be delivered again.
fn forget(entry: &StepEntry, stays_taken: Option<(String, u32)>) -> Result<Forgotten, Error> {
    Ok(Forgotten { entry: entry.id, mark: Part::Forgotten(stays_taken).encode()? })
}
