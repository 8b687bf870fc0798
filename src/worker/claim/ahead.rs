//! Decides when a worker with `fetch_ahead` claims jobs before slots are free, and of which kinds.
//!
//! Some kinds must not wait in the window, such as those with a rate or a cap. Claims for the window leave them out, but
//! must not overtake them. So the worker keeps a slot free from time to time, and makes a *probe*: an ordinary claim of
//! all kinds. If that brings a job which could have waited, nothing more urgent is left. The probe then gives a *permit*
//! to fetch ahead for a moment. If it brings only another job, the window runs empty before the next probe, so that the
//! jobs in it are not overtaken again. Then the other kinds get all slots.
//!
//! For example, an import shares a worker with a kind that has a rate. Claims of 300 jobs fill the window. Every 20 ms
//! a claim of one job comes between them, which starts a job of the other kind if that is more urgent or older.
//!
//! Lower priorities get their shares by claims with a floor, so each floor has a permit of its own.

use std::time::{Duration, Instant};

use super::priority_quotas::{PriorityFloor, PriorityQuotas};
use super::readiness::State;
use super::{Claimer, Scope, lanes};
use crate::job::claimed::ClaimedJob;
use crate::worker::Rules;
use crate::worker::capacity::Class;
use crate::worker::prelude::*;
use crate::worker::queries::claim::Purpose;
use crate::worker::queries::claim_reply::ClaimReply;
use crate::worker::runs::window_size::SLOW_RUN;

/// How long a permit lasts. Only a probe takes a suspect, and learns of a new rate.
const GRANT: Duration = Duration::from_millis(100);

/// The same while a kind may have jobs that the permit does not cover.
const GRANT_BESIDE_OTHERS: Duration = Duration::from_millis(20);

/// A probe may have to wait for an exchange, and carries results itself.
const TIME_FOR_PROBE: Duration = Duration::from_millis(50);

/// Two portions can be in flight while the slots work on a third.
const PORTIONS: usize = 3;

/// The most jobs of one claim. Larger ones cost no less for each job.
pub(super) const LARGEST_PORTION: usize = 1_000;

/// The same in lanes, because the server has room for only some thousand locks of all sessions.
const LARGEST_PORTION_IN_LANES: usize = 100;

pub(super) struct FetchingAhead {
    /// The last search of all priorities has left jobs behind.
    has_backlog: bool,
    /// By floor.
    grants: [Option<Grant>; 3],
    /// The last probe has given no permit.
    was_refused: bool,
    /// The claims differ too much in size to count as one each. So their shares are counted apart, in jobs.
    priorities: PriorityQuotas,
    /// How many more jobs each connection is claiming than it is settling.
    growth_on_work: usize,
    growth_on_second: usize,
}

struct Grant {
    given_at: Instant,
    /// The kinds of the probe that may wait in the window.
    kinds: Vec<usize>,
}

impl FetchingAhead {
    pub(super) fn new(rules: &Rules) -> Self {
        let priorities = PriorityQuotas::new(rules.config.priority_ratio, rules.seed);
        let (has_backlog, grants, was_refused, growth_on_work, growth_on_second) = Default::default();
        Self { has_backlog, grants, was_refused, priorities, growth_on_work, growth_on_second }
    }

    /// Ordinary claims have to find a backlog again.
    pub(super) fn end(&mut self) {
        (self.has_backlog, self.grants) = Default::default();
    }

    /// The exchange in flight on this connection will add so many jobs to those that the worker holds.
    pub(super) fn set_growth(&mut self, connection: ConnectionId, jobs: usize) {
        *if connection == ConnectionId::Second { &mut self.growth_on_second } else { &mut self.growth_on_work } = jobs;
    }

    pub(super) fn growth(&self) -> usize {
        self.growth_on_work + self.growth_on_second
    }

    pub(super) fn priority_floor(&self, portion: usize) -> PriorityFloor {
        self.priorities.priority_floor_of_portion(portion)
    }
}

impl Claimer {
    /// How many results an exchange should carry. `None` unless this worker fetches ahead now.
    pub(in crate::worker) fn portion(&self, cx: &WorkerContext) -> Option<usize> {
        if !self.ahead.has_backlog || !self.takes_jobs(cx) {
            return None;
        }
        let window = cx.runs.window_size(cx.now);
        let has_kind = (0..cx.rules.kinds.len()).any(|kind| self.has_backlog(cx, kind) && self.may_wait(cx, kind));
        (window > 0 && has_kind).then(|| whole_portion(cx, window).min(self.largest_portion(cx)))
    }

    pub(in crate::worker) fn largest_portion(&self, cx: &WorkerContext) -> usize {
        let in_lanes = (0..cx.rules.kinds.len()).any(|kind| self.searches_lanes(cx, kind));
        if in_lanes { LARGEST_PORTION_IN_LANES } else { LARGEST_PORTION }
    }

    /// The free slots that belong to an ordinary claim which is in flight, or to the next probe.
    pub(in crate::worker) fn kept_slots(&self, cx: &WorkerContext) -> usize {
        if self.in_flight.as_ref().is_some_and(|scope| scope.purpose != Purpose::Ahead) {
            return self.claiming();
        }
        self.slots_for_probe(cx)
    }

    /// The free slots that an ordinary claim may take, although jobs wait in the window.
    pub(super) fn slots_for_probe(&self, cx: &WorkerContext) -> usize {
        let Some(portion) = self.portion(cx).filter(|_| !self.ahead.was_refused) else { return 0 };
        // A full window leaves no room for the job of a probe, so its jobs have to go first.
        let has_capacity = cx.runs.waiting_for_slots() < cx.runs.free_slots() + cx.rules.config.fetch_ahead;
        usize::from(has_capacity && self.permitted_kinds(cx, self.ahead.priority_floor(portion)).is_none())
    }

    pub(in crate::worker) fn second_may_fetch_ahead(&self, cx: &WorkerContext) -> bool {
        let has_lanes = |kinds: Vec<usize>| kinds.into_iter().any(|kind| self.searches_lanes(cx, kind));
        self.contention.is_none()
            && self.yielding.0.is_empty()
            && self.permitted_on_second(cx).is_some_and(|kinds| !has_lanes(kinds))
    }

    /// The second connection would be idle during each probe. So it goes on, unless it might overtake another kind.
    pub(super) fn permitted_on_second(&self, cx: &WorkerContext) -> Option<Vec<usize>> {
        self.permitted_for(cx, PriorityFloor::None, GRANT + TIME_FOR_PROBE)
    }

    /// The kinds that a claim with this floor may fetch ahead. `None` if a probe has to come first.
    pub(super) fn permitted_kinds(&self, cx: &WorkerContext, priority_floor: PriorityFloor) -> Option<Vec<usize>> {
        self.permitted_for(cx, priority_floor, GRANT)
    }

    /// `lasts` is the lifetime of the permit while no other kind has jobs.
    fn permitted_for(
        &self,
        cx: &WorkerContext,
        priority_floor: PriorityFloor,
        mut lasts: Duration,
    ) -> Option<Vec<usize>> {
        let grant = self.ahead.grants.get(priority_floor.index())?.as_ref()?;
        let mut permitted = Vec::new();
        for kind in 0..cx.rules.kinds.len() {
            let has_known_ids = matches!(self.readiness.state(kind, cx.now), State::KnownIds { .. });
            if !has_known_ids && !self.has_backlog(cx, kind) {
                continue;
            } else if grant.kinds.contains(&kind) && self.may_wait(cx, kind) {
                permitted.push(kind);
            } else {
                lasts = GRANT_BESIDE_OTHERS;
            }
        }
        let has_backlog = permitted.iter().any(|kind| self.has_backlog(cx, *kind));
        (has_backlog && cx.since(grant.given_at) < lasts).then_some(permitted)
    }

    /// Learns from a search of the work connection. `leaves_jobs` says that old jobs are left which may start.
    pub(super) fn searched_for_window(
        &mut self,
        cx: &WorkerContext,
        scope: &Scope,
        reply: &ClaimReply,
        leaves_jobs: bool,
    ) {
        if cx.rules.config.fetch_ahead == 0 || scope.class != Class::FreeSlots {
            return;
        }
        if scope.purpose != Purpose::FreeSlots && !scope.is_drawn {
            self.count_portion(cx, scope.priority_floor, scope.want, reply.size());
        }
        if scope.priority_floor.is_none() {
            self.ahead.has_backlog = leaves_jobs;
        }
        if scope.purpose == Purpose::Probe {
            let grant = self.grant_of(cx, scope, reply);
            self.ahead.was_refused = grant.is_none();
            if let Some(entry) = self.ahead.grants.get_mut(scope.priority_floor.index()) {
                *entry = grant;
            }
        }
    }

    pub(super) fn count_portion(
        &mut self,
        cx: &WorkerContext,
        priority_floor: PriorityFloor,
        asked: usize,
        got: usize,
    ) {
        let portion = whole_portion(cx, cx.runs.window_size(cx.now));
        // A priority that has no more jobs needs no more turns, however small its claim was.
        let paid = if got < asked { asked.max(portion) } else { asked };
        self.ahead.priorities.portion_claimed(priority_floor, paid, got, portion);
    }

    fn grant_of(&self, cx: &WorkerContext, scope: &Scope, reply: &ClaimReply) -> Option<Grant> {
        let excluded = reply.lanes.iter().flat_map(|seen| lanes::indexes(cx, &seen.with_rate_or_order));
        let excluded = Vec::from_iter(excluded);
        let searched = scope.kinds.iter().map(|it| it.kind);
        let kinds = Vec::from_iter(searched.filter(|kind| self.may_wait(cx, *kind) && !excluded.contains(kind)));
        // A job that needs a record gains nothing in the window, because its slot waits for the server all the same.
        let could_wait = |job: &ClaimedJob| {
            let kind = cx.rules.kind_index(&job.kind);
            kind.is_some_and(|kind| kinds.contains(&kind) && !cx.rules.needs_record(kind, job))
        };
        let leaves_no_other = reply.jobs.iter().any(could_wait) || reply.size() < scope.want && !reply.saw_more();
        leaves_no_other.then_some(Grant { given_at: cx.now, kinds })
    }

    /// A slow kind would block the slots for which the others wait.
    fn may_wait(&self, cx: &WorkerContext, kind: usize) -> bool {
        cx.rules.may_fetch_ahead(kind) && self.may_claim(kind) && self.limits.of(kind).run_time < SLOW_RUN
    }

    fn searches_lanes(&self, cx: &WorkerContext, kind: usize) -> bool {
        self.limits.of(kind).uses_lanes && self.has_backlog(cx, kind)
    }

    /// A search resets the state of its kinds until it is answered.
    fn has_backlog(&self, cx: &WorkerContext, kind: usize) -> bool {
        self.readiness.state(kind, cx.now) == State::Backlog || self.is_searching(kind)
    }
}

/// The size of a portion with this window, before the bound on a single claim.
fn whole_portion(cx: &WorkerContext, window: usize) -> usize {
    ((cx.rules.config.concurrency + window) / PORTIONS).max(1)
}
