//! The journal of a job: how each run ended, and what happened between runs.

use std::fmt;
use std::time::SystemTime;

use serde::de::DeserializeOwned;

use crate::error::Error;
use crate::job::decode::decode_json;
use crate::text::Json;

/// One entry of a job's journal. It says how a run ended, or what happened to the job between two runs.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct JournalEntry {
    /// The number of the run, as in [`Context::run_count`](crate::Context::run_count).
    pub run_count: u32,
    /// When the entry was written, by the database's clock.
    pub at: SystemTime,
    /// The event.
    pub event: JournalEvent,
    /// The worker that had the job.
    pub claimed_by: Option<String>,
    /// The handler's note on the event, or venturi's.
    pub note: Option<String>,
    pub(crate) attachment: Option<Json>,
}

impl JournalEntry {
    /// The attachment of the run, as a `T`. `None` means that it attached nothing.
    ///
    /// # Errors
    /// [`ErrorKind::Payload`](crate::ErrorKind::Payload) when the stored attachment is not a `T`.
    pub fn attachment<T: DeserializeOwned>(&self) -> Result<Option<T>, Error> {
        decode_json("attachment", self.attachment.as_ref())
    }
}

/// An event in a job's journal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum JournalEvent {
    /// The run completed the job.
    Completed,
    /// The job failed for good.
    Dead,
    /// The job was cancelled.
    Cancelled,
    /// The run failed, and the job will run again.
    Retried,
    /// The run paused the job. It will run again.
    Paused,
    /// The worker stopped and gave the job back.
    Released,
    /// The lease expired, so the worker was presumed dead. Another one may run the job.
    StaleRecovered,
    /// Another task was merged into the job.
    Merged,
    /// A caller made the ended job pending again.
    Requeued,
    /// The running handler was asked to end. Its run continues until it does.
    CancelRequested,
    /// A step of the handler has succeeded. The note is its name, and the attachment its result.
    Step,
    /// A signal for the job was sent. The note is its name, and the attachment its value.
    Signal,
    /// The handler has enqueued children. The note is the name of the step, and the attachment has the lowest and the
    /// highest of their IDs, and how many they are.
    Children,
}

impl JournalEvent {
    pub(crate) const ALL: [Self; 13] = [
        Self::Completed,
        Self::Dead,
        Self::Cancelled,
        Self::Retried,
        Self::Paused,
        Self::Released,
        Self::StaleRecovered,
        Self::Merged,
        Self::Requeued,
        Self::CancelRequested,
        Self::Step,
        Self::Signal,
        Self::Children,
    ];

    /// The event as a word, as in the view `journal_entries`.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Completed => "completed",
            Self::Dead => "dead",
            Self::Cancelled => "cancelled",
            Self::Retried => "retried",
            Self::Paused => "paused",
            Self::Released => "released",
            Self::StaleRecovered => "stale-recovered",
            Self::Merged => "merged",
            Self::Requeued => "requeued",
            Self::CancelRequested => "cancel-requested",
            Self::Step => "step",
            Self::Signal => "signal",
            Self::Children => "children",
        }
    }

    /// The event that ended a job, from its word in the view `jobs`.
    pub(crate) fn from_word(word: &str) -> Option<Self> {
        let ends = [Self::Completed, Self::Dead, Self::Cancelled, Self::StaleRecovered];
        ends.into_iter().find(|event| event.as_str() == word)
    }

    /// The number in the columns `finished.outcome` and `journal.event`.
    pub(crate) fn code(self) -> i16 {
        match self {
            Self::Completed => 3,
            Self::Dead => 4,
            Self::Cancelled => 5,
            Self::Retried => 6,
            Self::Paused => 7,
            Self::Released => 8,
            Self::StaleRecovered => 9,
            Self::Merged => 10,
            Self::Requeued => 11,
            Self::CancelRequested => 12,
            Self::Step => 13,
            Self::Signal => 14,
            Self::Children => 15,
        }
    }

    pub(crate) fn from_code(code: i16) -> Option<Self> {
        Self::ALL.into_iter().find(|event| event.code() == code)
    }
}

impl fmt::Display for JournalEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}
