//! Turns the options that choose jobs into filters.
//!
//! The values of one option add up, and different options narrow each other. A [`JobFilter`] with a
//! state has only pending jobs, so `--status retrying --status dead` takes two filters.

use venturi::blocking::Queue;
use venturi::{JobFilter, JobId, JobStatus, PendingState};

use crate::args::Which;
use crate::failure::{Failure, remark};
use crate::schemas::Schemas;
use crate::shortened;
use crate::states::Word;

const NO_JOB: &str = "warning: no job has both this --status and this --state; to get either, repeat --status";

pub(crate) struct Choice {
    /// All options but `--status` and `--state`.
    others: JobFilter,
    wanted: Wanted,
}

#[derive(Clone)]
enum Wanted {
    /// An empty list leaves the choice to the command.
    Statuses(Vec<JobStatus>),
    States(Vec<PendingState>),
    /// None of the statuses is pending, so no job is in both parts.
    Either(Vec<JobStatus>, Vec<PendingState>),
    /// `--state` rules out these statuses. They stay, because some changes insist on a status.
    Nothing(Vec<JobStatus>),
}

impl Choice {
    /// Call it before the question, so that nobody confirms a change whose jobs are unclear.
    pub(crate) fn new(queues: &Schemas<Queue>, which: &Which) -> Result<Self, Failure> {
        let mut choice = Self { others: without_note_and_error(which), wanted: Wanted::new(which) };
        if matches!(choice.wanted, Wanted::Nothing(_)) {
            remark(NO_JOB);
        }
        if let Some(note) = &which.note {
            let part = shortened::part_of_note(queues, &choice.others, note)?;
            choice.others = choice.others.note(part);
        }
        if let Some(error) = &which.error {
            choice.others = choice.others.error(shortened::whole_error(queues, which, error)?);
        }
        Ok(choice)
    }

    pub(crate) fn narrowed(&self, narrow: impl FnOnce(JobFilter) -> JobFilter) -> Self {
        Self { others: narrow(self.others.clone()), wanted: self.wanted.clone() }
    }

    /// Takes the jobs with these statuses or in these states, if the options have named none.
    pub(crate) fn by_default(&self, statuses: &[JobStatus], states: &[PendingState]) -> Self {
        let wanted = match &self.wanted {
            Wanted::Statuses(named) if named.is_empty() && states.is_empty() => Wanted::Statuses(statuses.to_vec()),
            Wanted::Statuses(named) if named.is_empty() => Wanted::Either(statuses.to_vec(), states.to_vec()),
            named => named.clone(),
        };
        Self { others: self.others.clone(), wanted }
    }

    /// The filters that have all jobs together, each job once.
    pub(crate) fn filters(&self) -> Vec<JobFilter> {
        match &self.wanted {
            // A pending job that is claimed between two calls is then met by the second.
            Wanted::Either(_, states) => vec![self.in_states(states), self.filter()],
            _ => vec![self.filter()],
        }
    }

    /// The filter for a change of finished jobs, or for one that has refused all but pending ones.
    pub(crate) fn filter(&self) -> JobFilter {
        match &self.wanted {
            Wanted::Statuses(statuses) | Wanted::Either(statuses, _) => self.with_statuses(statuses),
            Wanted::States(states) => self.in_states(states),
            // A filter without states would take all of them. No job has an ID below 1.
            Wanted::Nothing(statuses) => self.with_statuses(statuses).up_to(JobId::from(0)),
        }
    }

    /// A retry takes no other pending jobs than the retrying ones, so one call does for both parts.
    /// Two calls would retry a job twice if it died between them.
    pub(crate) fn filter_for_retry(&self) -> JobFilter {
        match &self.wanted {
            Wanted::Either(_, states) if states.contains(&PendingState::Retrying) => {
                self.filter().status(JobStatus::Pending)
            }
            _ => self.filter(),
        }
    }

    fn with_statuses(&self, statuses: &[JobStatus]) -> JobFilter {
        statuses.iter().copied().fold(self.others.clone(), JobFilter::status)
    }

    fn in_states(&self, states: &[PendingState]) -> JobFilter {
        states.iter().copied().fold(self.with_statuses(&[JobStatus::Pending]), JobFilter::state)
    }
}

impl Wanted {
    fn new(which: &Which) -> Self {
        if !which.state.is_empty() {
            let states = Vec::from_iter(which.state.iter().copied().filter(|state| which.allows_state(*state)));
            return if states.is_empty() { Self::Nothing(which.statuses()) } else { Self::States(states) };
        }
        let states = Vec::from_iter(which.status.iter().filter_map(|word| word.state()));
        let whole = which.status.iter().filter(|word| word.state().is_none());
        let statuses = Vec::from_iter(whole.flat_map(|word| word.statuses()));
        if states.is_empty() || statuses.contains(&JobStatus::Pending) {
            Self::Statuses(statuses)
        } else if statuses.is_empty() {
            Self::States(states)
        } else {
            Self::Either(statuses, states)
        }
    }
}

impl Which {
    /// The stored statuses that the words of `--status` touch.
    pub(crate) fn statuses(&self) -> Vec<JobStatus> {
        self.status.iter().flat_map(|word| word.statuses()).collect()
    }

    pub(crate) fn names_only_pending(&self) -> bool {
        self.statuses().iter().all(|status| *status == JobStatus::Pending)
    }

    /// The states that `--status` or `--state` names.
    pub(crate) fn states(&self) -> impl Iterator<Item = PendingState> {
        self.status.iter().copied().filter_map(Word::state).chain(self.state.iter().copied())
    }

    pub(crate) fn allows_state(&self, state: PendingState) -> bool {
        let by_status = self.status.is_empty() || self.status.iter().any(|word| word.includes(state));
        by_status && (self.state.is_empty() || self.state.contains(&state))
    }

    pub(crate) fn allows_dead(&self) -> bool {
        self.state.is_empty() && (self.status.is_empty() || self.statuses().contains(&JobStatus::Dead))
    }
}

/// `--key` finds all that the column KEY shows.
pub(crate) fn without_note_and_error(which: &Which) -> JobFilter {
    let filter = which.key.iter().fold(JobFilter::new(), JobFilter::key);
    let filter = which.kind.iter().fold(filter, JobFilter::kind);
    let filter = which.lane.iter().fold(filter, JobFilter::lane);
    which.parent.map(JobId::from).into_iter().fold(filter, JobFilter::parent)
}
