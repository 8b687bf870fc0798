//! The journal of a job as spans of time.

use std::fmt;
use std::ops::Range;
use std::time::{Duration, SystemTime};

use serde::Deserialize;

use super::child::ChildSpan;
use crate::job::filter::Cursor;
use crate::job::id::JobId;
use crate::job::journal::JournalEvent;
use crate::job::wait::{Cause, Wait};

const BEGINS_AGAIN: &str = "the job begins again, so any earlier steps and signals are deleted";

const CONTINUED: &str = "continued";

const TOO_LATE: &str = "it came after the timeout, so only a later wait for this name gets it";

/// So many unfinished children are checked for failures and cooldowns, because each may cost three index probes.
pub(super) const EXAMINED_CHILDREN: u16 = 2_000;

/// One page of what a job has done and waited for.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Timeline {
    /// The spans, oldest first. A run is on the page where it ends, before its steps on that page.
    pub spans: Vec<Span>,
    /// The progress of all its children.
    pub children: ChildCounts,
    /// Where the next page begins. `None` means that this is the last page.
    pub next: Option<Cursor>,
    /// Only for the dashboard. The attempts that the job's kind has now. `None` means that they are
    /// unlimited or unknown, that its workers disagree, or that the page is empty.
    #[doc(hidden)]
    pub most_attempts: Option<u32>,
}

impl Timeline {
    pub(crate) fn empty() -> Self {
        Self { spans: Vec::new(), children: ChildCounts::default(), next: None, most_attempts: None }
    }
}

/// How far the children of a job are. It is displayed as `3 of 6 done, 1 dead, 2 retrying`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ChildCounts {
    /// All children, also those that were deleted.
    pub total: u64,
    /// Those that are pending or claimed.
    pub unfinished: u64,
    /// Those that have completed.
    pub completed: u64,
    /// Those that are dead.
    pub dead: u64,
    /// Those that were cancelled.
    pub cancelled: u64,
    /// Those that are [retrying](crate::PendingState::Retrying), among the oldest 2,000 unfinished children.
    pub retrying: u64,
    /// Those that are pending while their kind or lane cools down, among the same 2,000. They may be retrying, too.
    pub cooling_down: u64,
    /// When the last of these cooldowns ends.
    pub cools_until: Option<SystemTime>,
    /// `false` means that only 50,000 finished and 50,000 unfinished children were counted.
    pub is_exact: bool,
}

/// The kind of a [`Span`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum SpanKind {
    /// A run, from its start to its end.
    Run,
    /// A step that has succeeded. If its worker has not stored its beginning, it begins with its run or with the end of the step before it.
    Step,
    /// A failed attempt of a `step_with`. The note is its error. The error of a plain step is that of its run.
    FailedAttempt,
    /// A step that has enqueued children. The note says how many.
    Children,
    /// A signal that has come, in time or too late, or that was set aside. Or a wait for one that has timed out or closed its series.
    Signal,
    /// The time from a pause or a failure until the next run is claimed.
    Wait,
    /// Something that a caller did, such as a requeue, or the end of a job whose lease has expired.
    Event,
    /// A call of `changed`. The outcome is its answer.
    Changed,
    /// The job has continued as [another one](Span::other_job), or is the successor of that.
    Handover,
}

/// A run, a step, a wait or an event. It is displayed as its title, such as `step "charge"`.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Span {
    /// The kind of this span.
    pub kind: SpanKind,
    /// The number of its run, or of the run before it.
    pub run_count: u32,
    /// The name of the step or the signal.
    pub name: Option<String>,
    /// How it has ended. `None` means a run in progress.
    pub event: Option<JournalEvent>,
    /// When it began. `None` means that a worker of schema 17 or older has not stored that.
    pub began_at: Option<SystemTime>,
    /// `true` for a run or a wait in progress.
    pub is_open: bool,
    /// How long it took, or has taken so far. `None` means an instant, or an unknown beginning or end.
    pub duration: Option<Duration>,
    /// The worker of a run.
    pub claimed_by: Option<String>,
    /// The first 2,000 characters of its note or error.
    pub note: Option<String>,
    /// The first 2,000 characters of the JSON of a step's result, a signal's value or a run's attachment.
    pub result: Option<String>,
    /// The job on the other side of a handover. It may have been deleted.
    pub other_job: Option<JobId>,
    /// `true` if a [repair](crate::RequeueOptions::from_step) has made the job forget it. Its
    /// outcome is then `forgotten`, unless it is a failed attempt.
    pub is_forgotten: bool,
    /// Only for the dashboard. The number of a failed attempt among those of its step.
    #[doc(hidden)]
    pub attempt: Option<u32>,
    /// Only for the dashboard. The step whose error has ended this run.
    #[doc(hidden)]
    pub failed_step: Option<String>,
    /// Only for the dashboard. A few of the children that this step has enqueued.
    #[doc(hidden)]
    pub children: Vec<ChildSpan>,
    /// Only for the dashboard. How many children this step has enqueued.
    #[doc(hidden)]
    pub child_count: u64,
    waits: Vec<Wait>,
    /// The outcome, if the other fields don't tell it.
    outcome: Option<&'static str>,
}

/// What an entry of venturi's own says, if it is worth a span.
#[derive(Debug, Default, Deserialize)]
pub(crate) struct Mark {
    changed: Option<bool>,
    successor: Option<i64>,
    predecessor: Option<i64>,
    /// Who has done it. It may be empty.
    set_aside: Option<String>,
}

/// An entry of the journal, or the run that goes on, with the times around it.
#[derive(Debug)]
pub(crate) struct Entry {
    /// `None` means the job's end, or the run that goes on.
    pub(super) entry: Option<i64>,
    pub(super) run_count: u32,
    pub(super) event: Option<JournalEvent>,
    pub(super) at: SystemTime,
    pub(super) claimed_by: Option<String>,
    pub(super) note: Option<String>,
    pub(super) result: Option<String>,
    pub(super) waits: Vec<Wait>,
    /// The step that venturi has written it for.
    pub(super) part_of: Option<String>,
    pub(super) error: Option<String>,
    pub(super) failed_step: Option<String>,
    pub(super) mark: Mark,
    pub(super) is_forgotten: bool,
    /// Only the entry of a step has its own beginning here.
    pub(super) step_began: Option<SystemTime>,
    /// A signal has come after the timeout of its wait.
    pub(super) is_too_late: bool,
    /// The job's final status, if a recovery has ended it.
    pub(super) ended_as: Option<JournalEvent>,
    pub(super) run_began: Option<SystemTime>,
    /// The next claim, or else the job's end, or else the present.
    pub(super) wait_ended: Option<SystemTime>,
    /// The job is pending, and no run has followed.
    pub(super) still_waits: bool,
    /// As in [`Timeline`]. It is the same in all entries.
    pub(super) most_attempts: Option<u32>,
    pub(super) attempt: Option<u32>,
    pub(super) children: Vec<ChildSpan>,
}

/// The entries outside `page` are on other pages.
pub(super) fn spans(entries: &[Entry], page: Range<usize>) -> Vec<Span> {
    let (mut spans, mut last_step, mut last_event) = (Vec::new(), None, None);
    for (nth, entry) in entries.iter().enumerate() {
        let step_before = last_step.filter(|(run, _)| *run == entry.run_count).map(|(_, at)| at);
        let step_began = entry.step_began.or(step_before).or(entry.run_began);
        let event_before = std::mem::replace(&mut last_event, entry.event);
        if matches!(entry.event, Some(JournalEvent::Step | JournalEvent::Children)) {
            last_step = Some((entry.run_count, entry.at));
        }
        if page.contains(&nth) {
            let later = entries.get(nth + 1..).unwrap_or_default();
            let end = entry.ended_as.or_else(|| entry.end_before_requeue(entries, later.first()));
            spans.extend(entry.marked().or_else(|| entry.span(step_began, event_before)));
            spans.extend(end.map(|end| Span { event: Some(end), ..entry.instant(SpanKind::Event) }));
            spans.extend(entry.wait(later).filter(|_| end.is_none()));
        }
    }
    spans.sort_by_key(|span| (span.run_count, span.kind != SpanKind::Run, span.began_at));
    spans
}

impl Entry {
    fn instant(&self, kind: SpanKind) -> Span {
        Span {
            kind,
            run_count: self.run_count,
            name: None,
            event: self.event,
            began_at: Some(self.at),
            is_open: false,
            duration: None,
            claimed_by: None,
            note: None,
            result: None,
            other_job: None,
            is_forgotten: self.is_forgotten,
            attempt: None,
            failed_step: None,
            children: Vec::new(),
            child_count: 0,
            waits: Vec::new(),
            outcome: None,
        }
    }

    fn since(&self, kind: SpanKind, began_at: Option<SystemTime>) -> Span {
        Span { began_at, duration: between(began_at, Some(self.at)), ..self.instant(kind) }
    }

    /// The span of an entry that venturi has written for a marker, a handover or a series.
    fn marked(&self) -> Option<Span> {
        let named = |kind, outcome| Span { name: self.part_of.clone(), outcome: Some(outcome), ..self.instant(kind) };
        let handover =
            |job, outcome| Span { name: None, other_job: Some(JobId(job)), ..named(SpanKind::Handover, outcome) };
        let closes_series = self.event == Some(JournalEvent::Signal) && self.part_of.is_some() && self.result.is_none();
        Some(match &self.mark {
            Mark { changed: Some(answer), .. } => named(SpanKind::Changed, if *answer { "true" } else { "false" }),
            Mark { successor: Some(job), .. } => handover(*job, CONTINUED),
            Mark { predecessor: Some(job), .. } => handover(*job, "begun"),
            Mark { set_aside: Some(by), .. } => {
                Span { note: Some(by.clone()).filter(|by| !by.is_empty()), ..named(SpanKind::Signal, "set-aside") }
            }
            _ if closes_series => named(SpanKind::Signal, "closed"),
            _ => return None,
        })
    }

    fn span(&self, step_began: Option<SystemTime>, event_before: Option<JournalEvent>) -> Option<Span> {
        let (note, result) = (self.note.clone(), self.result.clone());
        Some(match self.event {
            // Pushed signals have a result. The other parts only steer a replay.
            _ if self.part_of.is_some() && result.is_none() => Span {
                name: self.part_of.clone(),
                note: Some(self.error.clone()?),
                attempt: self.attempt,
                ..self.since(SpanKind::FailedAttempt, step_began)
            },
            Some(JournalEvent::Step) => Span { name: note, result, ..self.since(SpanKind::Step, step_began) },
            Some(JournalEvent::Children) => {
                let range = result.and_then(|range| serde_json::from_str::<[i64; 3]>(&range).ok());
                Span {
                    name: note,
                    note: range.map(|[.., count]| format!("{count} enqueued")),
                    children: self.children.clone(),
                    child_count: range.map_or(0, |[.., count]| count.unsigned_abs()),
                    ..self.since(SpanKind::Children, step_began)
                }
            }
            Some(JournalEvent::Signal) => {
                let remark = self.is_too_late.then(|| TOO_LATE.to_owned());
                let outcome = self.is_too_late.then_some("too-late");
                Span { name: note, note: remark, result, outcome, ..self.instant(SpanKind::Signal) }
            }
            Some(JournalEvent::Requeued) if event_before == Some(JournalEvent::Completed) => {
                let note = Some(note.map_or(BEGINS_AGAIN.to_owned(), |by| format!("{by}; {BEGINS_AGAIN}")));
                Span { note, ..self.instant(SpanKind::Event) }
            }
            _ if self.claimed_by.is_none() => Span { note, ..self.instant(SpanKind::Event) },
            event => Span {
                is_open: event.is_none(),
                claimed_by: self.claimed_by.clone(),
                failed_step: self.failed_step.clone(),
                // The note of a workflow's pause only repeats its waits.
                note: note.filter(|_| self.waits.is_empty()),
                result,
                ..self.since(SpanKind::Run, self.run_began)
            },
        })
    }

    /// The status that a recovery gave the job before its requeue. The journal lacks it, but has each request to cancel.
    fn end_before_requeue(&self, all: &[Self], next: Option<&Self>) -> Option<JournalEvent> {
        let has_ended = self.event? == JournalEvent::StaleRecovered && next?.event? == JournalEvent::Requeued;
        let is_cancel = |it: &Self| {
            it.run_count == self.run_count && it.event == Some(JournalEvent::CancelRequested) && it.at <= self.at
        };
        has_ended.then(|| if all.iter().any(is_cancel) { JournalEvent::Cancelled } else { JournalEvent::Dead })
    }

    fn wait(&self, later: &[Self]) -> Option<Span> {
        let before_next_run = || later.iter().take_while(|it| it.run_count == self.run_count);
        let next = |event| before_next_run().find(|it| it.event == Some(event));
        let waits = matches!(self.event?, JournalEvent::Paused | JournalEvent::Retried | JournalEvent::StaleRecovered);
        let cancel = next(JournalEvent::Cancelled);
        waits.then(|| Span {
            is_open: self.still_waits && cancel.is_none(),
            duration: between(Some(self.at), cancel.map(|it| it.at).or(self.wait_ended)),
            waits: self.waits.clone(),
            ..self.instant(SpanKind::Wait)
        })
    }
}

fn between(began: Option<SystemTime>, ended: Option<SystemTime>) -> Option<Duration> {
    Some(ended?.duration_since(began?).unwrap_or_default())
}

impl SpanKind {
    /// The kind as words, in lower case.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Run => "run",
            Self::Step => "step",
            Self::FailedAttempt => "attempt",
            Self::Children => "children",
            Self::Signal => "signal",
            Self::Wait => "wait",
            Self::Event => "event",
            Self::Changed => "changed",
            Self::Handover => "handover",
        }
    }
}

impl Span {
    /// The step whose next attempt this wait is for.
    pub(crate) fn retried_step(&self) -> Option<&str> {
        self.waits.iter().find(|wait| wait.cause == Cause::Attempt).map(|wait| &*wait.name)
    }

    /// How it has ended, as a word such as `retried`, or that it is in progress.
    #[must_use]
    pub fn outcome(&self) -> &'static str {
        if self.is_forgotten && self.kind != SpanKind::FailedAttempt {
            return "forgotten";
        }
        self.outcome.unwrap_or(match self.kind {
            SpanKind::Run | SpanKind::Event => self.event.map_or("running", JournalEvent::as_str),
            SpanKind::Step | SpanKind::Children | SpanKind::Changed | SpanKind::Handover => "done",
            SpanKind::FailedAttempt => "failed",
            SpanKind::Signal if self.result.is_some() => "sent",
            SpanKind::Signal => "timed-out",
            SpanKind::Wait if self.is_open => "waiting",
            SpanKind::Wait => "over",
        })
    }
}

impl fmt::Display for Span {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(job) = self.other_job {
            let direction = if self.outcome == Some(CONTINUED) { "to" } else { "from" };
            return write!(f, "handover {direction} job {job}");
        }
        let waits = Vec::from_iter(self.waits.iter().map(|it| format!("{} {:?}", it.cause.as_str(), it.name)));
        match (self.kind, &self.name) {
            (SpanKind::Run, _) => write!(f, "run {}", self.run_count),
            (SpanKind::Wait, _) if !waits.is_empty() => write!(f, "wait for {}", waits.join(", ")),
            (SpanKind::Wait, _) if self.event == Some(JournalEvent::Paused) => f.write_str("pause"),
            (SpanKind::Wait, _) => f.write_str("wait for the retry"),
            (kind, Some(name)) => write!(f, "{} {name:?}", kind.as_str()),
            (kind, None) => f.write_str(kind.as_str()),
        }
    }
}

impl fmt::Display for ChildCounts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let more = if self.is_exact { "" } else { "at least " };
        write!(f, "{more}{} of {} done", self.completed, self.total)?;
        let missing = self.total.saturating_sub(self.unfinished + self.completed + self.dead + self.cancelled);
        let others =
            [(self.dead, "dead"), (self.cancelled, "cancelled"), (missing * u64::from(self.is_exact), "deleted")];
        others.into_iter().filter(|(jobs, _)| *jobs > 0).try_for_each(|(jobs, what)| write!(f, ", {jobs} {what}"))?;
        let more = if self.unfinished > EXAMINED_CHILDREN.into() { "+" } else { "" };
        for (jobs, what) in [(self.retrying, "retrying"), (self.cooling_down, "cooling down")] {
            if jobs > 0 {
                write!(f, ", {jobs}{more} {what}")?;
            }
        }
        Ok(())
    }
}
