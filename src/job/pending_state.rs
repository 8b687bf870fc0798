//! The states that a pending job can be in.

use std::fmt;
use std::str::FromStr;

use serde::{Serialize, Serializer};

use crate::error::{Error, ErrorKind};

/// Tells pending jobs apart. Each is in exactly one of these states.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
#[non_exhaustive]
pub enum PendingState {
    /// It is due, and waits for a worker or a limit.
    Ready,
    /// It is due later, because it was enqueued so, or because its handler has paused it.
    Delayed,
    /// Its last run, or the last attempt of a step, has failed. It may be due already.
    Retrying,
    /// Its workflow sleeps.
    Sleeping,
    /// Its workflow waits for a signal or for children, perhaps beside a sleep.
    Waiting,
}

impl PendingState {
    /// All states that this release knows.
    pub const ALL: &[Self] = &[Self::Ready, Self::Delayed, Self::Retrying, Self::Sleeping, Self::Waiting];

    /// The state as a word, in lower case.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Ready => "ready",
            Self::Delayed => "delayed",
            Self::Retrying => "retrying",
            Self::Sleeping => "sleeping",
            Self::Waiting => "waiting",
        }
    }

    pub(crate) fn needs_a_run(self) -> bool {
        !matches!(self, Self::Ready | Self::Delayed)
    }
}

impl fmt::Display for PendingState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// Reads the word of [`as_str`](PendingState::as_str).
impl FromStr for PendingState {
    type Err = Error;

    fn from_str(word: &str) -> Result<Self, Error> {
        let known = || Vec::from_iter(Self::ALL.iter().map(|it| it.as_str())).join(", ");
        let unknown = || Error::new(ErrorKind::Config, format!("there is no state {word:?}; use one of {}", known()));
        Self::ALL.iter().copied().find(|it| it.as_str() == word).ok_or_else(unknown)
    }
}

impl Serialize for PendingState {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.as_str())
    }
}
