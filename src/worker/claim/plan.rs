//! Chooses the sort of the next claim, from the states of the kinds, the free slots and the time.
//!
//! The work connection has one claim in flight at a time, but there may be several reasons for one.
//! The first of these wins:
//!
//! 1. An open batch can get more jobs. It blocks a slot until it is filled.
//! 2. A kind may have a backlog, and needs a search. Only a new backlog waits for one claim by ID,
//!    which fetches the notifications that are stored in the outbox.
//! 3. It is time to check jobs with known IDs, or a call is sent anyway. They are claimed by ID.
//!
//! Say `import` has a backlog, and job 7 of `mail` is announced. A claim by ID would let job 7 jump
//! the queue, and a search of `import` alone would starve it. So one search has both kinds, and
//! priority and age decide. Without the backlog, job 7 is claimed by its ID, which is cheaper.

use std::time::Instant;

use super::readiness::{Readiness, State};
use crate::worker::capacity::Capacity;

pub(super) enum Plan<'a> {
    Wait,
    /// Claim the announced jobs of these kinds by their IDs.
    ById(Capacity<'a>),
    /// Search these kinds for their most urgent jobs.
    Search {
        slots: Capacity<'a>,
        /// The slots that all kinds together could use. If the claim asked only for those of its
        /// own kinds, a kind at its cap would fill the claim, and the slots would look scarce.
        want: usize,
    },
    /// Search one kind for the jobs that its open batch can take.
    Fill(Capacity<'a>),
}

/// A reason for a call, whatever the states of the kinds are.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Occasion {
    None,
    /// Results are about to be sent, so a check of known IDs costs no call.
    Results,
    /// This worker's time slice has begun, so it empties the outbox.
    SliceBegan,
    /// It has to empty the outbox before it searches a new backlog.
    BeforeBacklog,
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

    for batch in open_batches {
        if batch.indexes().any(has_backlog) {
            return Plan::Fill(batch);
        }
    }
    if slots.indexes().any(has_backlog) && occasion != Occasion::BeforeBacklog {
        // Each announced job is first left to one worker (`notices.rs`), and is not due for the
        // others. But while slots are scarce, that worker may be full. So the job competes here.
        let takes_part = |kind: usize| readiness.is_due(kind, now) || is_scarce && has_known_ids(kind);
        return Plan::Search { slots: slots.only(takes_part), want: slots.slots() };
    }
    let is_worth_it = match occasion {
        Occasion::None => slots.indexes().any(|kind| readiness.is_due(kind, now)),
        Occasion::Results => slots.indexes().any(has_known_ids),
        // The IDs are in the outbox, and the claim reads them there.
        Occasion::SliceBegan | Occasion::BeforeBacklog => slots.slots() > 0,
    };
    if is_worth_it { Plan::ById(slots) } else { Plan::Wait }
}
