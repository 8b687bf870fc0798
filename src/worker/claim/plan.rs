//! Chooses the next claim, from the states of the kinds, the free slots and the time.

use std::time::Instant;

use super::readiness::{Readiness, State};
use crate::worker::capacity::Capacity;

pub(super) enum Plan<'a> {
    Wait,
    /// Claim the named jobs of these kinds by their IDs.
    ById(Capacity<'a>),
    /// Search these kinds for their most urgent jobs. With the slots that any kind could use, which tell a backlog from a cap.
    Search(Capacity<'a>, usize),
    /// Search one kind for the jobs that its open batch has room for.
    Fill(Capacity<'a>),
}

/// A reason for a call, whatever the states of the kinds are.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Occasion {
    None,
    /// Results are about to be sent, so a check of named jobs costs no call.
    Results,
    /// It is this worker's turn to empty the outbox.
    SliceBegan,
    /// It has to do so before it searches.
    BeforeBulk,
}

/// `is_scarce` says that the slots may not suffice for all jobs.
pub(super) fn plan<'a>(
    readiness: &Readiness,
    open_batches: Vec<Capacity<'a>>,
    slots: Capacity<'a>,
    is_scarce: bool,
    occasion: Occasion,
    now: Instant,
) -> Plan<'a> {
    let has_backlog = |kind: usize| readiness.state(kind, now) == State::Backlog;
    let has_known_ids = |kind: usize| matches!(readiness.state(kind, now), State::KnownIds { .. });

    if let Some(batch) = open_batches.into_iter().find(|batch| batch.indexes().any(has_backlog)) {
        return Plan::Fill(batch);
    }
    if slots.indexes().any(has_backlog) && occasion != Occasion::BeforeBulk {
        // Named jobs compete with the backlog by priority and age. While slots suffice, those of other workers are left to them.
        return Plan::Search(
            slots.only(|kind| readiness.is_due(kind, now) || is_scarce && has_known_ids(kind)),
            slots.slots(),
        );
    }
    let is_worth_it = match occasion {
        Occasion::None => slots.indexes().any(|kind| readiness.is_due(kind, now)),
        Occasion::Results => slots.indexes().any(has_known_ids),
        Occasion::SliceBegan | Occasion::BeforeBulk => slots.slots() > 0,
    };
    if is_worth_it { Plan::ById(slots) } else { Plan::Wait }
}
