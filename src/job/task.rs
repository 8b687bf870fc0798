//! A task: the kind and data of a job, and the policies of its kind.

use std::fmt;
use std::time::{Duration, SystemTime};

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::error::{Error, ErrorKind};
use crate::job::backoff::Backoff;
use crate::job::dedup_key::DedupKey;
use crate::job::follow_up::FollowUp;
use crate::job::id::JobId;
use crate::job::lane::Lane;
use crate::job::limits::Limits;
use crate::limits::{MAX_DELAY, MAX_NAME};
use crate::text::quoted;

/// The data of a job, and the policies of its kind.
///
/// The value itself is the payload. It is stored as JSON when the job is enqueued, and decoded when the job runs. A
/// `Handler` does the work, so a program that only enqueues needs no worker code.
///
/// With the feature `derive`, `#[derive(Task)]` writes the `impl` for you.
///
/// The functions without `self` belong to the kind, not to one job. They are called once, when a worker is built.
///
/// ```
/// use serde::{Deserialize, Serialize};
/// use venturi::Task;
///
/// #[derive(Serialize, Deserialize)]
/// struct SendEmail {
///     to: String,
/// }
///
/// impl Task for SendEmail {
///     const KIND: &'static str = "send_email";
///     type Carry = ();
/// }
/// ```
pub trait Task: Serialize + DeserializeOwned + Send + Sync + 'static {
    /// The name of the kind. Jobs are stored and claimed under it.
    ///
    /// A name has 1 to 100 bytes and no control characters. You may rename the type at any time. If you change this
    /// name, add the old one to [`FORMERLY`](Self::FORMERLY).
    const KIND: &'static str;

    /// Earlier names of the kind. Default: none.
    ///
    /// A worker also claims the jobs that are stored under these names. It runs them with the same handler, under the
    /// same rules and within the same limit. New jobs get the new name. Remove an old name when no job with it is
    /// pending and no program enqueues it any more. A dead job with a removed name no longer stops its lane.
    ///
    /// A job keeps the name that it was stored with. [`JobInfo`](crate::JobInfo) and counts go by
    /// that name, whereas a pause, and a filter for `KIND`, have the jobs of all names. Events,
    /// metrics and the handler's context say `KIND`. Tasks are only merged into jobs with the same
    /// stored name. So jobs with the old and the new name may have the same dedup key.
    ///
    /// ```
    /// # use serde::{Deserialize, Serialize};
    /// # use venturi::Task;
    /// # #[derive(Serialize, Deserialize)]
    /// # struct SendEmail { to: String }
    /// impl Task for SendEmail {
    ///     const KIND: &'static str = "send_email";
    ///     const FORMERLY: &'static [&'static str] = &["mail"];
    ///     type Carry = ();
    /// }
    /// ```
    const FORMERLY: &'static [&'static str] = &[];

    /// Drops a task if an equal job is pending. Default: `false`.
    ///
    /// Equal jobs have the same payload, lane and delay. The pending job gets the higher priority of both, and runs only after
    /// your transaction has committed. Enqueueing never waits: if another transaction holds that job, a second one is stored.
    ///
    /// It has no effect on a task with a [dedup key](Self::dedup_key), or on children, successors, follow-ups and the jobs of schedules.
    #[doc(alias = "deduplicate")]
    const COALESCE: bool = false;

    /// Says that a task makes each earlier one with its [dedup key](Self::dedup_key) obsolete.
    /// `#[derive(Task)]` sets it. Default: `false`, because a [`merge`](Self::merge) may need both.
    ///
    /// The last task then wins: its job starts when the earlier run has ended, and the earlier job
    /// is not run again. Otherwise the kind *combines*, and no retry or call from SQL drops a task.
    /// Set it if you implement this trait yourself, and write no `merge`.
    const REPLACES: bool = false;

    /// Only for `#[derive(Task)]`, which writes no `merge`. So an enqueue need not read the pending
    /// job.
    #[doc(hidden)]
    const IS_DERIVED: bool = false;

    /// Says that each task of this type has a [dedup key](Self::dedup_key).
    /// `#[task(dedup_key = …)]` sets it. Default: `false`.
    ///
    /// Only your code can compute that key. So if the kind [replaces](Self::REPLACES), SQL, the
    /// CLI, the dashboard and a [`RawJob`](crate::RawJob) have to pass it, or they are refused.
    const HAS_DEDUP_KEY: bool = false;

    /// Says that each task of this type has a [unique key](Self::unique_key). `#[task(unique = …)]`
    /// sets it. Default: `false`.
    ///
    /// SQL, the CLI, the dashboard and a [`RawJob`](crate::RawJob) then have to pass it as a once
    /// key, or they are refused.
    const HAS_UNIQUE_KEY: bool = false;

    /// Says that the values of this kind are meant to be read back differently. Default: `false`.
    ///
    /// Before venturi stores a task, a carry, a result or the result of a step, it decodes the
    /// value's JSON, and refuses the value if the copy differs. Set this if the difference is
    /// meant, for example because your `Deserialize` trims a text. Each value still has to decode.
    const LOSSY: bool = false;

    /// No run of a job begins later than this after the job was due, not even a retry. Default:
    /// none.
    ///
    /// Use it for work that is useless when it comes late, such as a login code. The job then ends
    /// as cancelled, with the note `expired`. A run that has begun goes on. The time also ends a
    /// workflow, and a job that an operator has retried. A later task with the job's dedup key
    /// renews it.
    ///
    /// Range: 1 second to 100 years. Values outside are clamped.
    #[doc(alias = "ttl", alias = "deadline")]
    const EXPIRES: Option<Duration> = None;

    /// The two times of [`Submit::debounce`](crate::Submit::debounce), for each task of this kind
    /// that has no delay or due time of its own. It needs a [dedup key](Self::dedup_key). Default:
    /// none.
    ///
    /// Children and the jobs of schedules are not debounced.
    const DEBOUNCE: Option<(Duration, Duration)> = None;

    /// Data that a run hands to the next run of the same job, such as progress, a cursor or a count. `()` means none.
    type Carry: Serialize + DeserializeOwned + Default + Send + 'static;

    /// The priority of this job. Default: [`Priority::Normal`].
    fn priority(&self) -> Priority {
        Priority::Normal
    }

    /// The key of this job. If a job of this kind with the same key is pending, the task is merged into it. Default: no
    /// key, so every task becomes a job of its own. The guide to unique jobs has an example.
    fn dedup_key(&self) -> Option<DedupKey> {
        None
    }

    /// Makes the job unique, as [`Submit::once_until_ended`](crate::Submit::once_until_ended) does:
    /// until it has ended, each further task with this key returns that job. Default: none.
    ///
    /// [`Recipient::key`](crate::workflow::Recipient::key) finds the job by this key. A once key of
    /// a `Submit` takes precedence. Children and the jobs of schedules don't get the key.
    #[doc(alias = "unique")]
    fn unique_key(&self) -> Option<DedupKey> {
        None
    }

    /// The customer, account or API key that this job belongs to. Default: none.
    ///
    /// Workers go round the lanes of a kind, so that no customer has to wait behind all jobs of another one. See
    /// [`limits`](Self::limits) for how many jobs of a lane may run.
    ///
    /// If a job was stored without a lane, as by SQL, a worker gives it this one before it calls
    /// the handler.
    fn lane(&self) -> Option<Lane> {
        None
    }

    /// Decides what happens to this task when a job of its kind with the same key is pending. Default:
    /// [`Merge::Replace`].
    ///
    /// This method should only decide, and quickly. It runs where the task is enqueued, on the caller's thread or in
    /// the caller's future. No lock is held. If the pending job changes before the decision is stored, the method is
    /// called again.
    ///
    /// If the payload of the pending job does not decode as this type, the method is not called, and the task becomes a
    /// job of its own. If the method panics, the caller gets [`ErrorKind::Merge`] and nothing is stored.
    fn merge(&self, pending: &Pending<Self>) -> Merge<Self> {
        let _ = pending;
        Merge::Replace
    }

    /// How long a claim stays valid unless the worker renews it. Default: the worker's lease.
    ///
    /// Range: 1 second to 365 days, or from 3 seconds while leases are renewed. Values outside are clamped.
    fn lease() -> Option<Duration> {
        None
    }

    /// How long one run may take. Default: the worker's timeout. A worker has none unless you set one.
    fn timeout() -> Option<Duration> {
        None
    }

    /// How long a failed job waits. Default: the worker's backoff.
    fn backoff() -> Option<Backoff> {
        None
    }

    /// After this many failures a job is dead. Errors, panics, timeouts and crashes all count. Default: the worker's backstop, 20.
    ///
    /// 0 counts as 1. Pauses and shutdowns are no failures. A workflow has these attempts for all its steps together, so give it
    /// [`attempts_in_a_row`](Self::attempts_in_a_row).
    #[doc(alias = "max attempts", alias = "retries")]
    fn attempts() -> Option<u32> {
        None
    }

    /// As [`attempts`](Self::attempts), but only failures in a row count. Set it instead of that. Default: none.
    ///
    /// A run that stores a new step or pauses resets the count and the backoff. Use it for workflows and pollers, which would otherwise
    /// die of failures that they have long got over.
    /// `Worker::recommended` counts like this for each task that has no `attempts`.
    fn attempts_in_a_row() -> Option<u32> {
        None
    }

    /// The job that is stored when a job of this kind dies. Default: none. The guide to retries has
    /// an example.
    ///
    /// A worker stores this when it starts. It then holds in each program that ends a job, also while no worker runs.
    #[doc(alias = "dead letter", alias = "on_dead", alias = "hook")]
    fn follow_up() -> Option<FollowUp> {
        None
    }

    /// How many jobs of this kind may run at the same time or start in a period, on all workers together. Default: no
    /// limits.
    ///
    /// A worker declares them when it starts. They then hold for all workers, and stay when none runs. While workers disagree,
    /// the stricter limit holds. Limits that an operator has set count instead. [Former](Self::FORMERLY) names share the limits.
    fn limits() -> Limits {
        Limits::none()
    }
}

/// The priority of a job. Jobs are claimed by priority, and then by age or by their lanes' turns.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
#[expect(clippy::exhaustive_enums, reason = "three tiers are part of the model")]
pub enum Priority {
    /// Claimed before all other jobs.
    High,
    /// The default.
    #[default]
    Normal,
    /// Claimed after the other jobs. Such jobs still get a share of the starts, so none starves.
    Low,
}

impl Priority {
    /// The number in the column `priority`.
    pub(crate) fn code(self) -> i16 {
        match self {
            Self::High => 0,
            Self::Normal => 1,
            Self::Low => 2,
        }
    }

    /// The priority as a word: `high`, `normal` or `low`.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::High => "high",
            Self::Normal => "normal",
            Self::Low => "low",
        }
    }

    pub(crate) fn from_code(code: i16) -> Option<Self> {
        match code {
            0 => Some(Self::High),
            1 => Some(Self::Normal),
            2 => Some(Self::Low),
            _ => None,
        }
    }
}

/// [`Task::EXPIRES`] within its range. With a shorter time, each job could expire on its way to a
/// worker.
pub(crate) fn expiry<T: Task>() -> Option<Duration> {
    T::EXPIRES.map(|time| time.clamp(Duration::from_secs(1), MAX_DELAY))
}

/// Checks the name of a kind. The table checks it again.
pub(crate) fn check_kind(kind: &str) -> Result<(), Error> {
    let Some(problem) = problem_of_name(kind, MAX_NAME) else { return Ok(()) };
    Err(Error::new(ErrorKind::Config, format!("the kind {} {problem}; choose another name", quoted(kind))))
}

/// The reason why a kind, a schedule or a step can't have this name. `most` is the number of bytes that it may have.
pub(crate) fn problem_of_name(name: &str, most: usize) -> Option<String> {
    if name.is_empty() {
        Some("is empty".to_owned())
    } else if name.len() > most {
        Some(format!("has more than {most} bytes"))
    } else if name.contains(char::is_control) {
        Some("has a control character".to_owned())
    } else {
        None
    }
}

/// The decision of [`Task::merge`].
///
/// In all cases, the pending job keeps its ID, its position, its run count and its dedup key. Its
/// journal gets an entry.
#[derive(Default)]
#[expect(clippy::exhaustive_enums, reason = "users build it, and a way to merge that they cannot name is none")]
pub enum Merge<T: Task> {
    /// Drops the new task. The pending job stays as it is, with its due time and priority.
    Keep,
    /// Replaces the payload and priority of the pending job with those of the new task. Its carry is cleared, and the
    /// job is due at the task's [`due_at`](crate::Submit::due_at), or else at the earlier time.
    ///
    /// Another payload also clears the failures. With the same payload, the job keeps them, waits for its backoff, and has the
    /// higher priority of both. It always waits for a time that [its error has named](crate::TaskError::after).
    #[default]
    Replace,
    /// Stores a task made of both. The job is due at the earlier of the two times, has the higher of the priorities,
    /// and keeps its failures. A job that waits for its retry does not become due earlier.
    With {
        /// The new payload.
        task: T,
        /// The carry for the next run. `None` means that the stored one stays.
        carry: Option<T::Carry>,
    },
    /// Makes the new task a job of its own, with the same key.
    Independent,
}

impl<T: Task> Merge<T> {
    /// Stores a task made of both, and keeps the carry of the pending job.
    pub fn with(task: T) -> Self {
        Self::With { task, carry: None }
    }
}

impl<T: Task> fmt::Debug for Merge<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Keep => "Keep",
            Self::Replace => "Replace",
            Self::With { .. } => "With { .. }",
            Self::Independent => "Independent",
        })
    }
}

/// The pending job that a new task meets. If several jobs have the same key, it is the newest.
///
/// The job is not locked. If it changes before the decision is stored, [`Task::merge`] is called again.
#[non_exhaustive]
pub struct Pending<T: Task> {
    /// The job ID.
    pub id: JobId,
    /// The payload of the job.
    pub task: T,
    /// The carry for its next run. It is the default if no run has stored one.
    pub carry: T::Carry,
    /// The priority of the job.
    pub priority: Priority,
    /// When it was enqueued, by the database's clock.
    pub created_at: SystemTime,
    /// When it is due, by the database's clock. This time lies ahead if the job was delayed, paused or failed.
    pub due_at: SystemTime,
    /// The number of runs that have started. It is more than 0 if the job paused, failed or was given back.
    pub run_count: u32,
    /// The number of failures.
    pub failure_count: u32,
}

impl<T: Task> Pending<T> {
    /// Creates a pending job for tests of [`Task::merge`]. It has the ID 0, is due at the epoch, and was never
    /// started.
    pub fn of(task: T) -> Self {
        Self {
            id: JobId(0),
            task,
            carry: T::Carry::default(),
            priority: Priority::Normal,
            created_at: SystemTime::UNIX_EPOCH,
            due_at: SystemTime::UNIX_EPOCH,
            run_count: 0,
            failure_count: 0,
        }
    }
}

impl<T: Task> fmt::Debug for Pending<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Pending")
            .field("id", &self.id)
            .field("priority", &self.priority)
            .field("due_at", &self.due_at)
            .field("run_count", &self.run_count)
            .field("failure_count", &self.failure_count)
            .finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_priority_survives_the_way_through_its_code() {
        for priority in [Priority::High, Priority::Normal, Priority::Low] {
            assert_eq!(Priority::from_code(priority.code()), Some(priority));
        }
        assert_eq!(Priority::from_code(3), None);
    }

    #[test]
    fn a_kind_must_be_short_printable_and_not_empty() {
        assert!(check_kind("send_email").is_ok());
        assert!(check_kind("é, with; separators").is_ok());
        assert!(check_kind("").is_err());
        assert!(check_kind("a\nb").is_err());
        assert!(check_kind(&"x".repeat(101)).is_err());
    }
}
