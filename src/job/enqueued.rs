//! The result of enqueueing a task.

use crate::job::id::JobId;

/// The result of enqueueing a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Enqueued {
    /// The job that will do the task's work.
    pub id: JobId,
    /// How the task was stored.
    pub effect: Effect,
}

/// How an enqueued task was stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Effect {
    /// It became a new job.
    Inserted,
    /// It was dropped. A pending job with the same dedup key does the work and stays as it was, or an
    /// [equal one](crate::Task::COALESCE) does.
    Kept,
    /// It replaced a pending job with the same dedup key.
    Replaced,
    /// It was merged into a pending job with the same dedup key.
    Merged,
    /// It was dropped, because it repeats a call. The job is that of the first call, and it may have ended. See
    /// [`Submit::once`](crate::Submit::once).
    Repeated,
}

impl Effect {
    /// The effect as a word: `inserted`, `kept`, `replaced`, `merged` or `repeated`.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Inserted => "inserted",
            Self::Kept => "kept",
            Self::Replaced => "replaced",
            Self::Merged => "merged",
            Self::Repeated => "repeated",
        }
    }
}
