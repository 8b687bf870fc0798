//! Remembers which kinds may have jobs, so that a claim reads only those.
//!
//! A kind is left out from the time when a claim has taken all its jobs until there is news of it. So a claim compares priority and
//! age among all jobs that the worker has heard of. A poll checks all kinds, and a worker with a backlog all plain ones.
//!
//! News of a kind with lanes or limits asks for a claim through lanes. News of another kind asks for a plain claim, which also checks
//! that the kind still has neither.

use super::demand::Demand;
use crate::worker::Rules;
use crate::worker::queries::claim::{Claim, ClaimReply};

/// By kind.
pub(super) struct Prospects(Vec<Prospect>);

#[derive(Clone, Copy)]
struct Prospect {
    demand: Demand,
    /// Since the last poll, a claim has seen that the kind has limits or jobs in lanes.
    has_lanes: bool,
    /// No claim has looked for its lanes since its last news.
    is_unchecked: bool,
}

impl Prospects {
    pub(super) fn new(kinds: usize) -> Self {
        Self(vec![Prospect { demand: Demand::Wanted, has_lanes: false, is_unchecked: false }; kinds])
    }

    pub(super) fn note_news(&mut self, kind: usize) {
        if let Some(prospect) = self.0.get_mut(kind) {
            prospect.demand.raise();
            prospect.is_unchecked = true;
        }
    }

    pub(super) fn raise_all(&mut self) {
        for prospect in &mut self.0 {
            prospect.demand.raise();
        }
    }

    pub(super) fn raise_plain_kinds(&mut self) {
        for prospect in self.0.iter_mut().filter(|it| !it.has_lanes) {
            prospect.demand.raise();
        }
    }

    /// Otherwise one cooldown, or one job in a lane, would send all later claims for its kind through lanes.
    pub(super) fn forget_lanes(&mut self) {
        for prospect in &mut self.0 {
            prospect.has_lanes = false;
        }
    }

    pub(super) fn may_have_jobs(&self, kind: usize) -> bool {
        self.0.get(kind).is_some_and(|it| it.demand != Demand::Idle)
    }

    pub(super) fn has_lanes(&self, kind: usize) -> bool {
        self.0.get(kind).is_some_and(|it| it.has_lanes)
    }

    pub(super) fn is_unchecked(&self, kind: usize) -> bool {
        self.0.get(kind).is_some_and(|it| it.is_unchecked)
    }

    pub(super) fn sent(&mut self, kind: usize) {
        if let Some(prospect) = self.0.get_mut(kind) {
            prospect.demand = Demand::InFlight;
            prospect.is_unchecked = false;
        }
    }

    /// The claim of the work connection has ended.
    pub(super) fn ended(&mut self, may_be_more: bool) {
        for prospect in self.0.iter_mut().filter(|it| it.demand == Demand::InFlight) {
            prospect.demand.ended(may_be_more);
        }
    }

    pub(super) fn learn_lanes(&mut self, rules: &Rules, sent: &Claim, reply: &ClaimReply) {
        let mut mark = |name: &str| {
            if let Some(prospect) = rules.kind_index(name).and_then(|kind| self.0.get_mut(kind)) {
                prospect.has_lanes = true;
            }
        };
        if let Some(seen) = &reply.lanes {
            for name in &seen.limited {
                mark(name);
            }
            for job in reply.jobs.iter().filter(|job| job.lane.as_deref().is_some_and(|lane| !lane.is_empty())) {
                mark(&job.kind);
            }
        } else if let (true, [name]) = (reply.has_lanes, sent.kinds.as_slice()) {
            mark(name);
        }
    }
}
