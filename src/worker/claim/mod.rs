//! Decides when to claim jobs, and which. `docs/internals/worker.md` explains the design.
//!
//! Notices (`notices.rs`) and replies (`replies.rs`, `searches.rs`) change the state of each kind (`readiness.rs`). `plan.rs` chooses the
//! next claim from these states, `scans.rs` says where a search begins, and `building.rs` makes the statement.

mod ahead;
mod batches;
mod boosts;
mod building;
pub(crate) mod contention;
mod handover;
mod lanes;
mod leftovers;
mod limits;
mod lingering;
mod notices;
mod plan;
mod poll;
mod priority_quotas;
mod readiness;
mod replies;
mod scans;
mod searches;
mod sharing;
mod stream;
mod throttle;
mod yielding;

use std::collections::BTreeSet;
use std::time::Instant;

use super::capacity::{Capacity, Class};
use super::quarantine::Quarantine;
use super::queries::claim::Purpose;
use super::queries::next_ready::NextReady;
use crate::connection::batch_size::BatchSize;
use crate::worker::prelude::*;

use ahead::{FetchingAhead, LARGEST_PORTION};
use boosts::Boosts;
use contention::Contention;
use handover::Handover;
use lanes::Lanes;
use leftovers::Leftovers;
use limits::KindLimits;
use lingering::Lingering;
use poll::Poll;
use priority_quotas::{PriorityFloor, PriorityQuotas};
use readiness::Readiness;
use scans::{Reach, Scans};
use sharing::Sharing;
use stream::Stream;
use throttle::Throttle;
use yielding::Yielding;

pub(super) struct Claimer {
    readiness: Readiness,
    scans: Scans,
    lanes: Lanes,
    limits: KindLimits,
    lingering: Lingering,
    handover: Handover,
    poll: Poll,
    leftovers: Leftovers,
    /// Runs while a claim may take this worker's beat.
    own_slice: Timer,
    is_outbox_open: bool,
    /// Jobs without IDs may fill all slots, while more urgent ones are still in the outbox. So it is emptied before the search.
    outbox_goes_first: bool,
    /// Runs while results wait for a call that is needed anyway.
    results: Timer,
    /// Runs while there are signs of a backlog: news without IDs, or a job that has waited long.
    backlog: Timer,
    /// When the next results of a lasting backlog bring a full scan.
    rescan: Timer,
    /// The claim of the work connection.
    in_flight: Option<Scope>,
    last: Last,
    /// The floor of the search that has begun the open batches. So a batch in the turn of a low priority is filled with it.
    batch_priority_floor: PriorityFloor,
    /// Kinds whose limits are not stored yet. They are not claimed.
    undeclared: BTreeSet<usize>,
    /// The kinds with cooldowns that the server does not know yet. They are not claimed.
    cooling: BTreeSet<usize>,
    /// How many jobs one claim may take. It is halved after a failure.
    size: BatchSize,
    contention: Contention,
    priorities: PriorityQuotas,
    boosts: Boosts,
    yielding: Yielding,
    throttle: Throttle,
    quarantine: Quarantine,
    sharing: Option<Sharing>,
    ahead: FetchingAhead,
    stream: Stream,
}

/// What a claim is for, beyond what its statement says.
struct Scope {
    want: usize,
    class: Class,
    purpose: Purpose,
    /// Empty for a claim by ID.
    kinds: Vec<Searched>,
    priority_floor: PriorityFloor,
    /// `Boosts` has chosen its priorities, so `PriorityTurns` does not count its jobs.
    is_drawn: bool,
    /// It left out jobs that yield.
    yielded: bool,
}

/// A kind in a search.
struct Searched {
    kind: usize,
    /// How many of its jobs may start.
    slots: usize,
    reach: Reach,
    known_ids: Vec<i64>,
    known_ids_due: Timer,
}

/// How the last search for free slots has ended.
enum Last {
    Partial,
    Full,
    /// It was for a single job. With the query for that job, and the server's message.
    Rejected(NextReady, String),
}

impl Claimer {
    pub(super) fn new(cx: &WorkerContext, wake: impl Fn() + Send + Sync + 'static) -> Self {
        let rules = &cx.rules;
        let batches: usize =
            rules.kinds.iter().filter_map(|kind| kind.batch).map(|batch| batch.jobs).max().unwrap_or(0);
        let portion = (rules.config.concurrency + rules.config.fetch_ahead).min(LARGEST_PORTION);
        // A test should see the same order each time.
        let phase = if rules.config.drain.is_some() { 0 } else { rules.seed };
        let mut priorities = PriorityQuotas::new(rules.config.priority_ratio, phase);
        if rules.kinds.iter().any(|kind| kind.cap.is_some() || kind.reserved > 0) {
            priorities.shuffle();
        }
        let undeclared = rules.kinds.iter().enumerate().filter(|(_, rule)| rule.needs_declaration());
        Self {
            readiness: Readiness::new(rules.kinds.len(), cx.now),
            scans: Scans::new(rules),
            lanes: Lanes::default(),
            limits: KindLimits::new(rules.kinds.len()),
            lingering: Lingering::new(rules),
            handover: Handover::default(),
            poll: Poll::new(cx),
            leftovers: Leftovers::default(),
            own_slice: Timer::default(),
            is_outbox_open: false,
            outbox_goes_first: false,
            results: Timer::default(),
            backlog: Timer::default(),
            rescan: Timer::default(),
            in_flight: None,
            last: Last::Partial,
            batch_priority_floor: PriorityFloor::None,
            undeclared: undeclared.map(|(kind, _)| kind).collect(),
            cooling: BTreeSet::new(),
            size: BatchSize::of_jobs(rules.config.concurrency.max(batches).max(portion)),
            contention: Contention::default(),
            priorities,
            boosts: Boosts::new(rules.config.priority_ratio, phase),
            yielding: Yielding::default(),
            throttle: Throttle::default(),
            quarantine: Quarantine::default(),
            sharing: Sharing::new(rules, wake),
            ahead: FetchingAhead::new(rules),
            stream: Stream::default(),
        }
    }

    pub(super) fn poll(&mut self) -> &mut Poll {
        &mut self.poll
    }

    /// True if there are more jobs than slots, and no claim needs a special limit.
    pub(super) fn has_plain_backlog(&self, cx: &WorkerContext) -> bool {
        let mut in_lanes = (0..cx.rules.kinds.len()).filter(|kind| self.limits.of(*kind).uses_lanes);
        matches!(self.last, Last::Full)
            && !in_lanes.any(|kind| self.readiness.is_due(kind, cx.now) || self.is_searching(kind))
            && self.contention.is_none()
            && self.yielding.0.is_empty()
            && !self.priorities.is_behind()
    }

    /// True while results wait for others, because no job needs their slots.
    pub(super) fn lets_results_wait(&self, cx: &WorkerContext) -> bool {
        self.results.is_running(cx.now)
            && cx.can_start_jobs()
            && !self.own_slice.is_running(cx.now)
            && !self.expects_jobs(cx)
    }

    /// True if we know that there is nothing to claim now.
    pub(super) fn is_quiet(&self, cx: &WorkerContext) -> bool {
        self.expects_no_job(cx) && !self.leftovers.are_possible
    }

    pub(super) fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        let for_jobs = self.readiness.timers().chain(self.quarantine.timers());
        let for_jobs = cx.soonest(for_jobs.chain([self.poll.timer(), self.throttle.timer()]));
        let sharing = self.sharing.as_ref().map(|_| Sharing::timeout(cx));
        let others = cx.soonest(batches::timers(cx).chain([self.results, self.leftovers.retry]).chain(sharing));
        [for_jobs.filter(|_| cx.can_start_jobs()), others, self.handover.deadline(cx)].into_iter().flatten().min()
    }

    pub(super) fn report_shared_slots(&mut self, cx: &WorkerContext, backs_off: bool) {
        let Some(mut sharing) = self.sharing.take() else { return };
        let claims_soon =
            self.takes_jobs(cx) && !backs_off && (self.expects_jobs(cx) || matches!(self.last, Last::Full));
        sharing.report(cx, self.claiming(), claims_soon.then(|| self.slots_with_jobs(cx)));
        self.sharing = Some(sharing);
    }

    fn takes_jobs(&self, cx: &WorkerContext) -> bool {
        cx.is_running() && !self.throttle.timer().is_running(cx.now)
    }

    /// True if a kind is worth a claim as soon as it has a slot.
    fn expects_jobs(&self, cx: &WorkerContext) -> bool {
        (0..cx.rules.kinds.len()).any(|kind| self.readiness.is_due(kind, cx.now))
    }

    /// The free slots that the kinds which are worth a claim can use.
    fn slots_with_jobs(&self, cx: &WorkerContext) -> usize {
        self.capacity(cx, &[], cx.runs.free_slots()).only(|kind| self.readiness.is_due(kind, cx.now)).slots()
    }

    fn expects_no_job(&self, cx: &WorkerContext) -> bool {
        let waits = self.throttle.timer().is_running(cx.now) || !self.undeclared.is_empty();
        !waits && self.slots_with_jobs(cx) == 0 && !self.poll.is_wanted()
    }

    /// True if the slots may not suffice for all jobs.
    fn is_scarce(&self, cx: &WorkerContext) -> bool {
        matches!(self.last, Last::Full) || self.backlog.is_running(cx.now)
    }

    fn is_searching(&self, kind: usize) -> bool {
        self.in_flight.iter().flat_map(|scope| &scope.kinds).any(|it| it.kind == kind)
    }

    /// For how many slots the work connection is claiming.
    fn claiming(&self) -> usize {
        self.in_flight.as_ref().filter(|scope| scope.class.batch().is_none()).map_or(0, |scope| scope.want)
    }

    fn capacity<'a>(&self, cx: &'a WorkerContext, ending: &[usize], free: usize) -> Capacity<'a> {
        let mut capacity = Capacity::new(cx, ending, free);
        capacity.kinds.retain(|kind| self.may_claim(kind.index));
        self.lingering.restrict(&mut capacity);
        capacity
    }

    fn may_claim(&self, kind: usize) -> bool {
        !self.undeclared.contains(&kind) && !self.cooling.contains(&kind)
    }

    /// Jobs that this worker must not claim now.
    fn skipped(&self, cx: &WorkerContext) -> impl Iterator<Item = i64> {
        let of_tests = cx.rules.config.drain.iter().flat_map(|drain| drain.skip.iter().copied());
        cx.runs.zombies().chain(self.quarantine.jobs()).chain(of_tests)
    }
}
