//! The words for the states of jobs: those that options take, and those that people see.

use clap::builder::{PossibleValuesParser, TypedValueParser};
use venturi::{JobInfo, JobStatus, PendingState};

use crate::out;

/// Help and errors list the words in this order, so the stored ones come last.
const WORDS: [(&str, Word); 14] = [
    ("ready", Word::State(PendingState::Ready)),
    ("scheduled", Word::State(PendingState::Delayed)),
    ("retrying", Word::State(PendingState::Retrying)),
    ("waiting", Word::State(PendingState::Waiting)),
    ("sleeping", Word::State(PendingState::Sleeping)),
    ("running", Word::Status(JobStatus::Claimed)),
    ("completed", Word::Status(JobStatus::Completed)),
    ("dead", Word::Status(JobStatus::Dead)),
    ("cancelled", Word::Status(JobStatus::Cancelled)),
    ("pending", Word::Status(JobStatus::Pending)),
    ("finished", Word::Finished),
    ("failed", Word::Status(JobStatus::Dead)),
    ("claimed", Word::Status(JobStatus::Claimed)),
    ("delayed", Word::State(PendingState::Delayed)),
];

/// A value of `--status`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Word {
    Status(JobStatus),
    State(PendingState),
    Finished,
}

impl Word {
    /// The stored statuses that its jobs may have.
    pub(crate) fn statuses(self) -> Vec<JobStatus> {
        match self {
            Self::Status(status) => vec![status],
            Self::State(_) => vec![JobStatus::Pending],
            Self::Finished => vec![JobStatus::Completed, JobStatus::Dead, JobStatus::Cancelled],
        }
    }

    pub(crate) fn state(self) -> Option<PendingState> {
        if let Self::State(state) = self { Some(state) } else { None }
    }

    pub(crate) fn includes(self, state: PendingState) -> bool {
        self == Self::State(state) || self == Self::Status(JobStatus::Pending)
    }
}

pub(crate) fn status_parser() -> impl TypedValueParser<Value = Word> {
    PossibleValuesParser::new(WORDS.map(|(name, _)| name)).try_map(|name| meaning(&name).ok_or("no such status"))
}

pub(crate) fn state_parser() -> impl TypedValueParser<Value = PendingState> {
    let names = WORDS.into_iter().filter(|(_, word)| word.state().is_some()).map(|(name, _)| name);
    PossibleValuesParser::new(names).try_map(|name| meaning(&name).and_then(Word::state).ok_or("no such state"))
}

/// The one word that people see for the state of a job.
pub(crate) fn of_job(job: &JobInfo) -> &'static str {
    let word = job.pending_state.map_or(Word::Status(job.status), Word::State);
    WORDS.iter().find(|(_, it)| *it == word).map_or(job.status.as_str(), |(name, _)| name)
}

/// Scripts read what goes into a pipe, so it has the stored words.
pub(crate) fn for_people_or_pipe(for_people: &'static str, stored: &'static str) -> &'static str {
    if out::is_terminal() { for_people } else { stored }
}

fn meaning(name: &str) -> Option<Word> {
    WORDS.into_iter().find(|(it, _)| *it == name).map(|(_, word)| word)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_stored_state_is_a_word() {
        for state in PendingState::ALL {
            assert_eq!(meaning(state.as_str()), Some(Word::State(*state)));
        }
    }
}
