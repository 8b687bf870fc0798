//! The states as people see them. Each job is in exactly one.

use venturi::{JobInfo, JobStatus, PendingState};

use crate::which::{WAITING_OR_SLEEPING, Which};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum State {
    Ready,
    Running,
    Scheduled,
    /// Sleeping workflows are counted and listed with the waiting ones.
    Waiting,
    Retrying,
    Completed,
    Dead,
    Cancelled,
}

impl State {
    /// The pending states come first, and the finished ones last.
    pub(crate) const ALL: [Self; 8] = [
        Self::Ready,
        Self::Scheduled,
        Self::Waiting,
        Self::Retrying,
        Self::Running,
        Self::Completed,
        Self::Dead,
        Self::Cancelled,
    ];

    pub(crate) fn title(self) -> &'static str {
        match self {
            Self::Ready => "Ready",
            Self::Running => "Running",
            Self::Scheduled => "Scheduled",
            Self::Waiting => "Waiting",
            Self::Retrying => "Retrying",
            Self::Completed => "Completed",
            Self::Dead => "Dead",
            Self::Cancelled => "Cancelled",
        }
    }

    /// For a tooltip.
    pub(crate) fn meaning(self) -> &'static str {
        match self {
            Self::Ready => "Due, and waiting for a worker or a limit",
            Self::Running => "Claimed by a worker",
            Self::Scheduled => "Enqueued for later, or snoozed by their handlers",
            Self::Waiting => "Workflows that sleep, or wait for a signal or for children",
            Self::Retrying => "Failed, with another attempt to come",
            Self::Completed => "Finished with success",
            Self::Dead => "Failed for good",
            Self::Cancelled => "Finished by a cancel or a deadline",
        }
    }

    /// The jobs in this state. An empty kind means any.
    pub(crate) fn jobs(self, kind: &str) -> Which {
        match self {
            Self::Ready => Which::in_state(kind, PendingState::Ready),
            Self::Running => Which::of(kind, Some(JobStatus::Claimed)),
            Self::Scheduled => Which::in_state(kind, PendingState::Delayed),
            Self::Waiting => Which { state: WAITING_OR_SLEEPING.to_owned(), ..Which::of(kind, None) },
            Self::Retrying => Which::in_state(kind, PendingState::Retrying),
            Self::Completed => Which::of(kind, Some(JobStatus::Completed)),
            Self::Dead => Which::of(kind, Some(JobStatus::Dead)),
            Self::Cancelled => Which::of(kind, Some(JobStatus::Cancelled)),
        }
    }
}

pub(crate) fn word_of(job: &JobInfo) -> &'static str {
    word_of_state(job.status, job.pending_state)
}

pub(crate) fn word_of_state(status: JobStatus, state: Option<PendingState>) -> &'static str {
    word(state.map_or(status.as_str(), PendingState::as_str))
}

/// The word that people see for a status or a state of a route.
pub(crate) fn word(stored: &str) -> &str {
    match stored {
        "claimed" => "running",
        "delayed" => "scheduled",
        "scheduled" => "due later",
        same => same,
    }
}
