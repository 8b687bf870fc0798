//! A job with all columns of the view `jobs`.

use std::fmt;
use std::str::FromStr;
use std::time::{Duration, SystemTime};

use serde::de::DeserializeOwned;
use serde::ser::{Serialize, SerializeStruct, Serializer};

use crate::error::{Error, ErrorKind};
use crate::job::decode::decode_json;
use crate::job::ended::{Attaches, Ended, check_is_of};
use crate::job::id::JobId;
use crate::job::journal::JournalEvent;
use crate::job::output::Progress;
use crate::job::pending_state::PendingState;
use crate::job::task::Priority;
use crate::job::wait::{Cause, Wait};
use crate::limits::MAX_DELAY;
use crate::text::Json;

/// A pause of this length stands for one without an end. The day is for clocks that were set back.
const ENDLESS: Duration = MAX_DELAY.saturating_sub(Duration::from_secs(86_400));

/// The characters of a preview, as in `src/sql/parts/listed.sql`.
const PREVIEW: usize = 200;

/// The state of a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
#[non_exhaustive]
pub enum JobStatus {
    /// It waits for a worker, or for its due time.
    Pending,
    /// A worker has claimed it.
    Claimed,
    /// It was done.
    Completed,
    /// It failed for good.
    Dead,
    /// It was cancelled.
    Cancelled,
}

impl JobStatus {
    pub(crate) const ALL: [Self; 5] = [Self::Pending, Self::Claimed, Self::Completed, Self::Dead, Self::Cancelled];

    /// The status as a word, as in the view `jobs`.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Pending => "pending",
            Self::Claimed => "claimed",
            Self::Completed => "completed",
            Self::Dead => "dead",
            Self::Cancelled => "cancelled",
        }
    }

    /// `true` when a job with this status has ended.
    #[must_use]
    pub fn is_finished(self) -> bool {
        matches!(self, Self::Completed | Self::Dead | Self::Cancelled)
    }

    /// The number for SQL: the state of a live row, or the status of a finished one.
    pub(crate) fn code(self) -> i16 {
        match self {
            Self::Pending => 0,
            Self::Claimed => 2,
            Self::Completed => 3,
            Self::Dead => 4,
            Self::Cancelled => 5,
        }
    }

    pub(crate) fn from_code(code: i16) -> Option<Self> {
        Self::ALL.into_iter().find(|status| status.code() == code)
    }

    pub(crate) fn from_word(word: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|status| status.as_str() == word)
    }
}

impl fmt::Display for JobStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// Reads the word of [`as_str`](JobStatus::as_str).
impl FromStr for JobStatus {
    type Err = Error;

    fn from_str(word: &str) -> Result<Self, Error> {
        let known = || Self::ALL.map(Self::as_str).join(", ");
        let unknown = || Error::new(ErrorKind::Config, format!("there is no status {word:?}; use one of {}", known()));
        Self::from_word(word).ok_or_else(unknown)
    }
}

impl Serialize for JobStatus {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.as_str())
    }
}

/// The reason why a pending job does not run yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum WaitsFor {
    /// Its due time or its next try, which is [`JobInfo::due_at`].
    DueTime,
    /// Its kind is paused, until an operator resumes it.
    PausedKind,
    /// A worker with a newer version of venturi.
    NewerWorker,
    /// As many jobs of its kind run as may run in all.
    FullKind,
    /// The rate of its kind allows the next start at this time.
    RateOfKind(SystemTime),
    /// As many jobs of its lane run as may run.
    FullLane,
    /// The rate of its lane allows the next start at this time.
    RateOfLane(SystemTime),
    /// An earlier job of its ordered lane, or the run of an earlier job with its dedup key.
    EarlierJob,
    /// A dead job has stopped its lane. Requeue that job, or resume the lane with `resume_lane`.
    DeadJob,
    /// A worker for its kind that has a free slot.
    FreeWorker,
    /// A signal, which [`JobInfo::waits`] names. Send it with `signal`.
    Signal,
    /// The ends of its children.
    Children,
    /// The end of its sleep, which is [`JobInfo::due_at`].
    Sleep,
    /// Its kind [cools down](crate::Context::cool_down_kind) until this time.
    CooldownOfKind(SystemTime),
    /// Its lane [cools down](crate::Context::cool_down_lane) until this time.
    CooldownOfLane(SystemTime),
    /// Its lane or its kind is full, because a job counts whose worker is no longer live. That job's lease ends at this time, or when you
    /// call [`end_leases`](crate::blocking::Queue::end_leases).
    AbandonedJob(SystemTime),
}

impl WaitsFor {
    fn of(cause: Cause) -> Self {
        match cause {
            Cause::Signal => Self::Signal,
            Cause::Children => Self::Children,
            Cause::Sleep => Self::Sleep,
            Cause::Timeout | Cause::Attempt => Self::DueTime,
        }
    }

    /// The reason of a job that has paused for these waits.
    pub(crate) fn first_of(waits: &[Wait]) -> Option<Self> {
        waits.first().map(|wait| Self::of(wait.cause))
    }

    pub(crate) fn from_word(word: &str, until: Option<SystemTime>) -> Option<Self> {
        Some(match word {
            "due time" => Self::DueTime,
            "paused kind" => Self::PausedKind,
            "newer worker" => Self::NewerWorker,
            "full kind" => Self::FullKind,
            "rate of kind" => Self::RateOfKind(until?),
            "full lane" => Self::FullLane,
            "rate of lane" => Self::RateOfLane(until?),
            "cooldown of kind" => Self::CooldownOfKind(until?),
            "cooldown of lane" => Self::CooldownOfLane(until?),
            "earlier job" => Self::EarlierJob,
            "dead job" => Self::DeadJob,
            "abandoned job" => Self::AbandonedJob(until?),
            "free worker" => Self::FreeWorker,
            _ => return None,
        })
    }

    /// The reason in words, as in the view `jobs`.
    #[must_use]
    pub fn as_str(&self) -> &'static str {
        match self {
            Self::DueTime => "due time",
            Self::PausedKind => "paused kind",
            Self::NewerWorker => "newer worker",
            Self::FullKind => "full kind",
            Self::RateOfKind(_) => "rate of kind",
            Self::FullLane => "full lane",
            Self::RateOfLane(_) => "rate of lane",
            Self::EarlierJob => "earlier job",
            Self::DeadJob => "dead job",
            Self::AbandonedJob(_) => "abandoned job",
            Self::FreeWorker => "free worker",
            Self::Signal => "signal",
            Self::Children => "children",
            Self::Sleep => "sleep",
            Self::CooldownOfKind(_) => "cooldown of kind",
            Self::CooldownOfLane(_) => "cooldown of lane",
        }
    }
}

/// A job as it was when it was read.
///
/// All times come from the database's clock.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct JobInfo {
    /// The job ID.
    pub id: JobId,
    /// The kind of the job.
    pub kind: String,
    /// How urgent it is.
    pub priority: Priority,
    /// The state of the job.
    pub status: JobStatus,
    /// When it was enqueued.
    pub created_at: SystemTime,
    /// When its latest run was due, or when its next one is.
    pub due_at: SystemTime,
    /// When its worker claimed it. `None` means that it is not claimed.
    pub claimed_at: Option<SystemTime>,
    /// When other workers may recover it, unless its worker renews the claim. `None` means that it is not claimed.
    pub lease_expires_at: Option<SystemTime>,
    /// When somebody cancelled the job while it was running or dead. No retry of many jobs brings such a dead job back.
    pub cancel_requested_at: Option<SystemTime>,
    /// When it ended. `None` means that it has not.
    pub finished_at: Option<SystemTime>,
    /// The worker that has claimed it, or that ran it last.
    pub claimed_by: Option<String>,
    /// The number of runs that have started.
    pub run_count: u32,
    /// The number of failures since it was enqueued or requeued.
    pub failure_count: u32,
    /// The dedup key, if it has one.
    pub dedup_key: Option<String>,
    /// The [once key](crate::Submit::once) that finds it. After the key's period and the end of the job, it is forgotten.
    pub once_key: Option<String>,
    /// The latest [progress](crate::Context::progress) of any of its runs. The ends that a parent gets from its children have none.
    pub progress: Option<Progress>,
    /// The event that ended it. `None` means that it has not ended.
    pub outcome: Option<JournalEvent>,
    /// The last run's note on how it ended, or venturi's. For a job that waits for its next try, this is the error.
    pub note: Option<String>,
    /// The trace context that it was enqueued with. See [`Submit::trace`](crate::Submit::trace).
    pub trace: Option<String>,
    /// If no worker has started it by then, it is cancelled. `None` means that it has no deadline, or that a run of it
    /// has ended. See [`Submit::start_within`](crate::Submit::start_within).
    pub start_by: Option<SystemTime>,
    /// The customer, account or API key that it belongs to. See [`Task::lane`](crate::Task::lane).
    pub lane: Option<String>,
    /// Why it does not run yet. `None` means that it is not pending. A list of jobs names only the [`waits`](Self::waits) of
    /// workflows.
    pub waits_for: Option<WaitsFor>,
    /// The job that has enqueued it as a child. [`JobFilter::parent`](crate::JobFilter::parent) finds the children of a job.
    pub parent: Option<JobId>,
    /// How many children it has enqueued.
    pub children: u32,
    /// Its state, such as retrying or sleeping. `None` means that it is not pending.
    pub pending_state: Option<PendingState>,
    /// Why it is retrying.
    pub(crate) last_error: Option<String>,
    pub(crate) preview: Option<String>,
    pub(crate) waits: Vec<Wait>,
    pub(crate) payload: Option<Json>,
    pub(crate) carry: Option<Json>,
    pub(crate) attachment: Option<Json>,
}

/// Its fields, with the stored JSON as `payload`, `carry` and `attachment`. Enums are the words of their `as_str`.
impl Serialize for JobInfo {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut fields = serializer.serialize_struct("JobInfo", 29)?;
        fields.serialize_field("id", &self.id)?;
        fields.serialize_field("kind", &self.kind)?;
        fields.serialize_field("priority", self.priority.as_str())?;
        fields.serialize_field("status", &self.status)?;
        fields.serialize_field("created_at", &self.created_at)?;
        fields.serialize_field("due_at", &self.due_at)?;
        fields.serialize_field("claimed_at", &self.claimed_at)?;
        fields.serialize_field("lease_expires_at", &self.lease_expires_at)?;
        fields.serialize_field("cancel_requested_at", &self.cancel_requested_at)?;
        fields.serialize_field("finished_at", &self.finished_at)?;
        fields.serialize_field("claimed_by", &self.claimed_by)?;
        fields.serialize_field("run_count", &self.run_count)?;
        fields.serialize_field("failure_count", &self.failure_count)?;
        fields.serialize_field("dedup_key", &self.dedup_key)?;
        fields.serialize_field("outcome", &self.outcome.map(JournalEvent::as_str))?;
        fields.serialize_field("note", &self.note)?;
        fields.serialize_field("trace", &self.trace)?;
        fields.serialize_field("start_by", &self.start_by)?;
        fields.serialize_field("lane", &self.lane)?;
        fields.serialize_field("waits_for", &self.waits_for.map(|it| it.as_str()))?;
        fields.serialize_field("parent", &self.parent)?;
        fields.serialize_field("children", &self.children)?;
        fields.serialize_field("pending_state", &self.pending_state)?;
        fields.serialize_field("error", &self.error())?;
        fields.serialize_field("payload", &self.payload)?;
        fields.serialize_field("carry", &self.carry)?;
        fields.serialize_field("attachment", &self.attachment)?;
        fields.serialize_field("once_key", &self.once_key)?;
        fields.serialize_field("progress", &self.progress)?;
        fields.end()
    }
}

impl JobInfo {
    /// True if it has ended as cancelled, is asked to end, or was cancelled while it was dead.
    pub(crate) fn is_cancelled(&self) -> bool {
        self.status == JobStatus::Cancelled || self.cancel_requested_at.is_some()
    }

    /// All that its workflow waits for, each with the name of its signal or step. The first one that comes makes it ready.
    ///
    /// [`WaitsFor::DueTime`] stands for the deadline of `first_of`, or for the next attempt of a step.
    pub fn waits(&self) -> impl Iterator<Item = (WaitsFor, &str)> {
        self.waits.iter().map(|wait| (WaitsFor::of(wait.cause), &*wait.name))
    }

    /// True if it waits for the next signal of this series, so that a sender should push it.
    pub(crate) fn awaits_series(&self, name: &str) -> bool {
        let events = || self.waits.iter().filter(|wait| wait.part_of.is_some() && wait.cause != Cause::Timeout);
        let is_next_signal = |wait: &Wait| events().filter(|other| other.part_of == wait.part_of).count() == 1;
        // The first signal for any other `first_of` stays plain, because only then can a later `signal` read it again.
        events().any(|wait| wait.cause == Cause::Signal && wait.name == name && (wait.nth > 1 || is_next_signal(wait)))
    }

    /// [`due_at`](Self::due_at), to show it to a person. `None` means that it has paused without a known end, as for children.
    #[must_use]
    pub fn due_time(&self) -> Option<SystemTime> {
        let is_open = !self.waits.is_empty() && self.waits.iter().all(|wait| wait.time().is_none());
        // A job that is cancelled in such a pause keeps its due time, but not its waits.
        let is_far = self.due_at.duration_since(self.created_at).is_ok_and(|time| time >= ENDLESS);
        (!(is_open || is_far && self.run_count > 0)).then_some(self.due_at)
    }

    /// The last error of a retrying or a dead job. That of a step counts while the job waits for its next attempt.
    #[must_use]
    pub fn error(&self) -> Option<&str> {
        let of_dead = (self.status == JobStatus::Dead).then(|| self.note.as_deref().unwrap_or_default());
        of_dead.or(self.last_error.as_deref())
    }

    /// The first 200 characters of the payload's JSON. `None` means that the filter or the search left it out.
    #[must_use]
    pub fn payload_preview(&self) -> Option<&str> {
        let text = self.payload_json().or(self.preview.as_deref())?;
        text.get(..text.char_indices().nth(PREVIEW).map_or(text.len(), |(at, _)| at))
    }

    pub(crate) fn with_preview_only(self, has_preview: bool) -> Self {
        let preview = self.payload_preview().filter(|_| has_preview).map(str::to_owned);
        Self { preview, payload: None, carry: None, attachment: None, ..self }
    }

    /// The payload as the stored JSON text. `None` means that the filter left it out with
    /// [`JobFilter::without_content`](crate::JobFilter::without_content).
    #[must_use]
    pub fn payload_json(&self) -> Option<&str> {
        self.payload.as_deref().map(serde_json::value::RawValue::get)
    }

    /// The carry as JSON text. `None` means that no run has stored one.
    #[must_use]
    pub fn carry_json(&self) -> Option<&str> {
        self.carry.as_deref().map(serde_json::value::RawValue::get)
    }

    /// The attachment of the last run, as JSON text. `None` means that it attached nothing.
    #[must_use]
    pub fn attachment_json(&self) -> Option<&str> {
        self.attachment.as_deref().map(serde_json::value::RawValue::get)
    }

    /// The payload as a `T`. This is usually the [`Task`](crate::Task).
    ///
    /// # Errors
    /// [`ErrorKind::Payload`] when the stored payload is not a `T`, or when the filter left it out.
    pub fn payload<T: DeserializeOwned>(&self) -> Result<T, Error> {
        decode_json("payload", self.payload.as_ref())?.ok_or_else(|| {
            Error::new(ErrorKind::Payload, "this job has no payload to read; don't filter with `without_content`")
        })
    }

    /// The carry as a `T`. `None` means that no run has stored one.
    ///
    /// # Errors
    /// [`ErrorKind::Payload`] when the stored carry is not a `T`.
    pub fn carry<T: DeserializeOwned>(&self) -> Result<Option<T>, Error> {
        decode_json("carry", self.carry.as_ref())
    }

    /// How this job of the task `T` has ended, with its result. [`Ended::Late`] means that it has not ended yet.
    ///
    /// # Errors
    /// [`ErrorKind::Payload`] when the stored result has another type, or when the filter left it out.
    /// [`ErrorKind::Config`] when the job has another kind than `T`.
    pub fn result<T: Attaches>(&self) -> Result<Ended<T::Attachment>, Error> {
        check_is_of::<T>(std::slice::from_ref(&self.kind))?;
        self.end()
    }

    /// How it has ended, whatever its kind.
    pub(crate) fn end<R: DeserializeOwned>(&self) -> Result<Ended<R>, Error> {
        match self.status {
            JobStatus::Completed => Ended::Completed(self.attachment.clone()).decode(),
            JobStatus::Dead => Ok(Ended::Dead(self.note.clone())),
            JobStatus::Cancelled => Ok(Ended::Cancelled(self.note.clone())),
            JobStatus::Pending | JobStatus::Claimed => Ok(Ended::Late(self.id)),
        }
    }

    /// The attachment of the last run, as a `T`. `None` means that it attached nothing.
    ///
    /// # Errors
    /// [`ErrorKind::Payload`] when the stored attachment is not a `T`.
    pub fn attachment<T: DeserializeOwned>(&self) -> Result<Option<T>, Error> {
        decode_json("attachment", self.attachment.as_ref())
    }
}
