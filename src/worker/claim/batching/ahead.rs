//! Decides when a worker with `fetch_ahead` claims jobs before slots are free, and of which kinds.
//!
//! A slot that runs jobs of 1 ms and then waits 2 ms for the next claim is idle most of the time.
//! So in a backlog, the worker prefetches jobs. They wait for their slots in its *window*.
//!
//! Some kinds must not wait there. For example, a rate counts claims, and would be exceeded if its
//! jobs waited and then started together. Claims for the window leave such kinds out. But then an
//! import of a million jobs would keep all slots busy, and those kinds would starve.
//!
//! So the worker keeps a slot free from time to time, and makes a *probe*: an ordinary claim of all
//! kinds, by priority and age.
//!
//! * If the probe brings a job that could have waited, no other kind has a more urgent one. That
//!   is a *grant* to fetch ahead for a moment.
//! * If it brings only another job, the window runs empty before the next probe, so that the jobs
//!   in it are not overtaken again. Then ordinary claims fill all slots.
//!
//! Say an import shares a worker with a kind that has a rate. Claims of 300 jobs fill the window.
//! Every 20 ms a probe for one job comes between them, which starts a job of the other kind if that
//! is more urgent or older.
//!
//! A probe only sees the priorities from its priority floor down. So each floor has its own grant.

use std::time::{Duration, Instant};

use crate::job::claimed::ClaimedJob;
use crate::worker::Rules;
use crate::worker::capacity::Class;
use crate::worker::claim::kinds::indexes;
use crate::worker::claim::priorities::priority_floor::PriorityFloor;
use crate::worker::claim::priorities::priority_quotas::PriorityQuotas;
use crate::worker::claim::{Claimer, Scope};
use crate::worker::prelude::*;
use crate::worker::queries::claim::Purpose;
use crate::worker::queries::claim_reply::ClaimReply;
use crate::worker::runs::window_size::SLOW_RUN;

/// How long a grant lasts. Only a probe takes a suspect, and learns of a new rate.
const GRANT: Duration = Duration::from_millis(100);

/// The same while a kind may have jobs that the grant does not cover.
const GRANT_BESIDE_OTHERS: Duration = Duration::from_millis(20);

/// How long a probe may take. It may have to wait for an exchange, and carries results itself.
const TIME_FOR_PROBE: Duration = Duration::from_millis(50);

/// Nothing is fetched ahead while claims take longer. A grant would then cover one claim at most,
/// and the window is too small to make up for the probes.
const SLOW_CLAIM: Duration = Duration::from_millis(35);

/// The jobs that a worker holds are fetched in so many claims. Two can be in flight while the slots
/// work on the jobs of the third.
const FETCHES: usize = 3;

/// The most jobs of one claim. Larger ones cost no less for each job.
pub(in crate::worker) const MAX_FETCH_SIZE: usize = 1_000;

pub(in crate::worker::claim) struct FetchingAhead {
    /// The last claim of all priorities has left jobs behind.
    backlog_remains: bool,
    /// About the shortest time that the recent claims have taken. `None` before the first one.
    claim_time: Option<Duration>,
    /// By priority floor.
    grants: [Option<Grant>; 3],
    /// The last probe has given no grant.
    was_refused: bool,
    /// Probes and claims for the window differ too much in size to count as one each, as ordinary
    /// claims may. So they have quotas of their own, which count jobs.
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
    pub(in crate::worker::claim) fn new(rules: &Rules) -> Self {
        Self {
            backlog_remains: false,
            claim_time: None,
            grants: Default::default(),
            was_refused: false,
            priorities: PriorityQuotas::new(rules.config.priority_ratio, rules.seed),
            growth_on_work: 0,
            growth_on_second: 0,
        }
    }

    /// Stops fetching ahead until ordinary claims have found a backlog again.
    pub(in crate::worker::claim) fn end(&mut self) {
        self.backlog_remains = false;
        self.grants = Default::default();
    }

    /// A fast claim counts at once, and slow ones only together, because a single one may be slow
    /// for its size or for its commit.
    pub(in crate::worker::claim) fn claim_took(&mut self, time: Duration) {
        let before = self.claim_time.unwrap_or(time);
        self.claim_time = Some(time.min(before + time.saturating_sub(before) / 8));
    }

    /// The exchange in flight on this connection will add so many jobs to those that the worker
    /// holds. The other connection must not claim for the same part of the window.
    pub(in crate::worker::claim) fn set_growth(&mut self, connection: ConnectionId, jobs: usize) {
        if connection == ConnectionId::Second {
            self.growth_on_second = jobs;
        } else {
            self.growth_on_work = jobs;
        }
    }

    pub(in crate::worker::claim) fn growth(&self) -> usize {
        self.growth_on_work + self.growth_on_second
    }

    pub(in crate::worker::claim) fn priority_floor(&self, fetch_size: usize) -> PriorityFloor {
        self.priorities.priority_floor_of_fetch(fetch_size)
    }
}

impl Claimer {
    /// How many jobs an exchange should settle and claim. `None` unless the worker fetches ahead
    /// now.
    pub(in crate::worker) fn fetch_size(&self, cx: &WorkerContext) -> Option<usize> {
        if !self.ahead.backlog_remains || self.ahead.claim_time > Some(SLOW_CLAIM) || !self.takes_jobs(cx) {
            return None;
        }
        let window = cx.runs.window_size(cx.now);
        let has_kind = (0..cx.rules.kinds.len()).any(|kind| self.has_backlog(cx, kind) && self.may_wait(cx, kind));
        if window == 0 || !has_kind {
            return None;
        }
        Some(ideal_fetch_size(cx, window).min(MAX_FETCH_SIZE))
    }

    /// The free slots that jobs from the window must not take.
    pub(in crate::worker) fn kept_slots(&self, cx: &WorkerContext) -> usize {
        match &self.in_flight {
            // The jobs of an ordinary claim can't wait, so their slots have to be free at its
            // reply.
            Some(scope) if scope.purpose != Purpose::Ahead => self.claiming(),
            _ => self.slots_for_probe(cx),
        }
    }

    /// The free slots that an ordinary claim may take, although jobs wait in the window: 0 or 1.
    pub(in crate::worker::claim) fn slots_for_probe(&self, cx: &WorkerContext) -> usize {
        let Some(fetch_size) = self.fetch_size(cx) else { return 0 };
        // The last probe went to a job that can't wait. No other may overtake the window now.
        if self.ahead.was_refused {
            return 0;
        }
        // A full window leaves no capacity for the job of a probe, so its jobs have to go first.
        let has_capacity = cx.runs.waiting_for_slots() < cx.runs.free_slots() + cx.rules.config.fetch_ahead;
        let needs_probe = self.granted_kinds(cx, self.ahead.priority_floor(fetch_size)).is_none();
        usize::from(has_capacity && needs_probe)
    }

    /// The second connection knows nothing of the jobs that yield.
    pub(in crate::worker) fn second_may_fetch_ahead(&self, cx: &WorkerContext) -> bool {
        self.yielding.is_empty() && self.granted_on_second(cx).is_some()
    }

    /// The second connection would be idle during each probe. So its grant lasts a little longer,
    /// unless it might overtake another kind.
    pub(in crate::worker::claim) fn granted_on_second(&self, cx: &WorkerContext) -> Option<Vec<usize>> {
        self.granted_for(cx, PriorityFloor::None, GRANT + TIME_FOR_PROBE)
    }

    /// The kinds that a claim with this priority floor may fetch ahead. `None` if a probe has to
    /// come first.
    pub(in crate::worker::claim) fn granted_kinds(
        &self,
        cx: &WorkerContext,
        priority_floor: PriorityFloor,
    ) -> Option<Vec<usize>> {
        self.granted_for(cx, priority_floor, GRANT)
    }

    /// `lasts` is the lifetime of the grant while no other kind has jobs.
    fn granted_for(
        &self,
        cx: &WorkerContext,
        priority_floor: PriorityFloor,
        mut lasts: Duration,
    ) -> Option<Vec<usize>> {
        let grant = self.ahead.grants.get(priority_floor.index())?.as_ref()?;
        let mut granted = Vec::new();
        for kind in 0..cx.rules.kinds.len() {
            if !self.kinds.of(kind).takes_part(cx.now) && !self.is_claiming(kind) {
                continue;
            }
            if grant.kinds.contains(&kind) && self.may_wait(cx, kind) {
                granted.push(kind);
            } else {
                // Only a probe can start a job of this kind, so probes have to be more frequent.
                lasts = GRANT_BESIDE_OTHERS;
            }
        }
        // A few announced jobs are not worth a window.
        let has_backlog = granted.iter().any(|kind| self.has_backlog(cx, *kind));
        (has_backlog && cx.since(grant.given_at) < lasts).then_some(granted)
    }

    /// Learns from a claim of the work connection. `has_stopped_early` says that it has left jobs
    /// which could have started.
    pub(in crate::worker::claim) fn claimed_for_window(
        &mut self,
        cx: &WorkerContext,
        scope: &Scope,
        reply: &ClaimReply,
        has_stopped_early: bool,
    ) {
        // Claims for reserved slots and for batches say nothing of the other kinds.
        if cx.rules.config.fetch_ahead == 0 || scope.class != Class::FreeSlots {
            return;
        }
        if scope.purpose != Purpose::FreeSlots && !scope.is_boosted {
            self.count_fetch(cx, scope.priority_floor, scope.want, reply.size());
        }
        // A claim with a priority floor has not seen the more urgent jobs.
        if scope.priority_floor.is_none() {
            self.ahead.backlog_remains = self.last_claim.was_full();
        }
        if scope.purpose == Purpose::Probe {
            let grant = self.grant_of(cx, scope, reply, has_stopped_early);
            self.ahead.was_refused = grant.is_none();
            if let Some(entry) = self.ahead.grants.get_mut(scope.priority_floor.index()) {
                *entry = grant;
            }
        }
    }

    /// Counts a probe or a claim for the window against the quotas of the priorities.
    pub(in crate::worker::claim) fn count_fetch(
        &mut self,
        cx: &WorkerContext,
        priority_floor: PriorityFloor,
        asked: usize,
        got: usize,
    ) {
        let fetch_size = ideal_fetch_size(cx, cx.runs.window_size(cx.now));
        // A priority that has no more jobs needs no more of its quota, however small its claim was.
        let paid = if got < asked { asked.max(fetch_size) } else { asked };
        self.ahead.priorities.fetched(priority_floor, paid, got, fetch_size);
    }

    fn grant_of(
        &self,
        cx: &WorkerContext,
        scope: &Scope,
        reply: &ClaimReply,
        has_stopped_early: bool,
    ) -> Option<Grant> {
        // An operator may have set a rate or an order of which only the server knows.
        let excluded: Vec<usize> = indexes(cx, &reply.rest.with_rate_or_order).collect();
        let claimed = scope.kinds.iter().map(|claimed| claimed.kind);
        let kinds: Vec<usize> = claimed.filter(|kind| self.may_wait(cx, *kind) && !excluded.contains(kind)).collect();
        // A job whose start has to be stored gains nothing in the window, because its slot waits
        // for the server all the same.
        let could_wait = |job: &ClaimedJob| {
            let kind = cx.rules.kind_index(&job.kind);
            kind.is_some_and(|kind| kinds.contains(&kind) && !cx.rules.needs_record(kind, job))
        };
        // If the probe has taken all that there is, no job is left that could be overtaken.
        let took_all = reply.size() < scope.want && !has_stopped_early;
        (reply.jobs.iter().any(could_wait) || took_all).then_some(Grant { given_at: cx.now, kinds })
    }

    /// True if the jobs of this kind may wait in the window. A slow kind may not, because it would
    /// block the slots for which the others wait.
    fn may_wait(&self, cx: &WorkerContext, kind: usize) -> bool {
        cx.rules.may_fetch_ahead(kind) && self.may_claim(kind) && self.kinds.of(kind).run_time < SLOW_RUN
    }
}

/// The fetch size for this window, before the bound on a single claim.
fn ideal_fetch_size(cx: &WorkerContext, window: usize) -> usize {
    ((cx.rules.config.concurrency + window) / FETCHES).max(1)
}
