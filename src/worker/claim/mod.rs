//! Decides when a worker claims jobs, and of which kinds.
//!
//! The server decides which jobs start (`migrations/functions/claim/`), and says what it has left.
//! The simple way would be to claim all kinds after each notification. With 8 workers and 20 kinds,
//! one new job would then cause 8 claims of 20 kinds each, and 7 of them would find nothing. So the
//! claimer keeps a time for each kind. That is only a hint: the server checks limits and order,
//! locks decide who gets a job, and after each `poll_max` the worker claims all its kinds
//! (`poll.rs`).
//!
//! The main loop has three steps:
//!
//! 1. Notices (`notices.rs`) and the ends of jobs (`results.rs`) make kinds due (`kinds.rs`).
//! 2. `building.rs` makes the claim for them, if there is a slot.
//! 3. The reply starts runs (`replies.rs`), and says when each kind is due again (`rest.rs`).
//!
//! The folders have the parts that this loop consults. Each of their files solves one problem,
//! which its head describes.
//!
//! | folder | decides |
//! |---|---|
//! | `priorities/` | when less urgent jobs go first |
//! | `other_workers/` | how to pass on jobs, share a rate, and share slots |
//! | `batching/` | when several jobs share a claim or a call |
//! | `holding_back/` | which jobs not to claim again at once |
//!
//! A worker in an application's test stops when no job is left (`leftovers.rs`). It also does
//! without some of these parts, which `src/worker/drain.rs` lists.
//!
//! All files share these terms, and `docs/reference/glossary.md` has more:
//!
//! * A claim is *full* if it has got as many jobs as it has asked for, and else *partial*.
//! * An *exchange* is one statement that stores results and claims jobs for their slots. The *work
//!   connection* sends it. A worker with many slots may have a *second connection* for a backlog.
//! * Under load, the enqueues of a *busy* kind send no notification. Each worker claims that kind
//!   at the start of its own *time slice*.

mod batching;
mod building;
mod holding_back;
mod kinds;
mod leftovers;
mod notices;
mod other_workers;
mod poll;
mod priorities;
mod replies;
pub(crate) mod rest;
mod results;

use std::collections::BTreeSet;
use std::time::Instant;

use super::capacity::{Capacity, Class};
use super::quarantine::Quarantine;
use super::queries::claim::Purpose;
use super::queries::next_ready::NextReady;
use crate::connection::batch_size::BatchSize;
use crate::time::sooner;
use crate::worker::prelude::*;

use batching::ahead::FetchingAhead;
pub(super) use batching::ahead::MAX_FETCH_SIZE;
use batching::batches;
use batching::lingering::Lingering;
use batching::stream::Stream;
use holding_back::throttle::Throttle;
use holding_back::yielding::Yielding;
use kinds::{Kind, Kinds};
use leftovers::Leftovers;
use other_workers::announcer::Announcer;
use other_workers::sharing::Sharing;
use poll::Poll;
use priorities::boosts::Boosts;
use priorities::priority_floor::PriorityFloor;
use priorities::priority_quotas::PriorityQuotas;
use results::Results;

/// Here and in all its parts, a kind is its index in `Rules::kinds`.
pub(super) struct Claimer {
    kinds: Kinds,
    results: Results,
    lingering: Lingering,
    announcer: Announcer,
    poll: Poll,
    leftovers: Leftovers,
    /// When the next results of a lasting backlog bring a claim of all kinds.
    rescan: Timer,
    /// The claim of the work connection.
    in_flight: Option<Scope>,
    last_claim: LastClaim,
    /// Its latest jobs have waited long, so one claim in each time slice is not enough.
    is_behind: bool,
    /// The priority floor of the claim that has begun the open batches. So a batch that has begun
    /// on the quota of a low priority is filled with that priority.
    batch_priority_floor: PriorityFloor,
    /// Kinds whose declarations are not stored yet, or are lost. A claim with one of those would
    /// fail, and so hold up the other kinds.
    undeclared: BTreeSet<usize>,
    /// Kinds whose cooldowns are not stored yet. The server would let a claim ignore those.
    cooling: BTreeSet<usize>,
    /// How many jobs one claim may take. It is halved after a failure.
    size: BatchSize,
    /// It changes with each claim that starts a job, so that the kinds take turns at going first. A
    /// claim that fails is repeated as it was.
    draw: i64,
    /// How many more lanes and rows the next claim may try than its slots need.
    spare: i32,
    /// The shares of lower priorities: of the slots, and of limits and caps.
    priorities: PriorityQuotas,
    boosts: Boosts,
    /// Jobs that have just paused without a delay, and let others go first.
    yielding: Yielding,
    /// Pauses claims while runs can't be started.
    throttle: Throttle,
    /// Jobs that make claims fail.
    quarantine: Quarantine,
    /// The slots that this worker shares with others of its program.
    sharing: Option<Sharing>,
    ahead: FetchingAhead,
    /// Lets frequent notifications share a claim.
    stream: Stream,
}

/// What the claimer has to remember of a claim in order to understand its reply.
struct Scope {
    want: usize,
    class: Class,
    purpose: Purpose,
    kinds: Vec<Claimed>,
    priority_floor: PriorityFloor,
    /// The quotas of the priorities don't count the jobs of a boost.
    is_boosted: bool,
    /// It has left out jobs that yield.
    skips_yielding: bool,
}

impl Scope {
    fn has(&self, kind: usize) -> bool {
        self.kinds.iter().any(|it| it.kind == kind)
    }
}

/// A kind in a claim.
struct Claimed {
    kind: usize,
    /// How many of its jobs may start.
    slots: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fullness {
    /// A claim has got all that it has asked for, so more jobs may wait.
    Full,
    Partial,
}

impl Fullness {
    fn of(got: usize, asked: usize) -> Self {
        if got >= asked { Self::Full } else { Self::Partial }
    }
}

/// How the last claim for free slots has ended.
enum LastClaim {
    /// No job was left waiting for a slot.
    Partial,
    /// It has probably left jobs that could start.
    Full,
    /// The server has rejected it, although it was for a single job. With the query that finds that
    /// job, and the server's message.
    Rejected(NextReady, String),
}

impl LastClaim {
    fn fullness(&self) -> Fullness {
        match self {
            Self::Full => Fullness::Full,
            Self::Partial | Self::Rejected(..) => Fullness::Partial,
        }
    }

    fn was_full(&self) -> bool {
        self.fullness() == Fullness::Full
    }
}

impl Claimer {
    pub(super) fn new(cx: &WorkerContext, wake: impl Fn() + Send + Sync + 'static) -> Self {
        let rules = &cx.rules;
        let batch_sizes = rules.kinds.iter().filter_map(|kind| kind.batch).map(|batch| batch.jobs);
        let largest_batch = batch_sizes.max().unwrap_or(0);
        let largest_fetch = (rules.config.concurrency + rules.config.fetch_ahead).min(MAX_FETCH_SIZE);
        // A drain is a worker in an application's test, which should see the same order each time.
        let phase = if rules.config.drain.is_some() { 0 } else { rules.seed };
        let mut priorities = PriorityQuotas::new(rules.config.priority_ratio, phase);
        // A free slot may then be of use to only one kind, which a fixed order could favour.
        if rules.kinds.iter().any(|kind| kind.cap.is_some() || kind.reserved > 0 || !kind.limits.is_none()) {
            priorities.shuffle();
        }
        let undeclared = rules.kinds.iter().enumerate().filter(|(_, rule)| rule.needs_declaration());
        Self {
            kinds: Kinds::new(rules.kinds.len(), cx.now),
            results: Results::default(),
            lingering: Lingering::new(rules),
            announcer: Announcer::default(),
            poll: Poll::new(cx),
            leftovers: Leftovers::default(),
            rescan: Timer::default(),
            in_flight: None,
            last_claim: LastClaim::Partial,
            is_behind: false,
            batch_priority_floor: PriorityFloor::None,
            undeclared: undeclared.map(|(kind, _)| kind).collect(),
            cooling: BTreeSet::new(),
            size: BatchSize::of_jobs(rules.config.concurrency.max(largest_batch).max(largest_fetch)),
            draw: phase.cast_signed(),
            spare: 0,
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

    /// True if there are more jobs than slots, and no job or priority has to give way. Only then
    /// may the second connection claim, because it knows none of those rules.
    pub(super) fn has_plain_backlog(&self) -> bool {
        self.last_claim.was_full() && self.yielding.is_empty() && !self.priorities.is_behind()
    }

    /// True if no claim is due: there is no job, or no slot for it.
    pub(super) fn is_quiet(&self, cx: &WorkerContext) -> bool {
        self.expects_no_job(cx) && !self.leftovers.are_possible
    }

    pub(super) fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        let of_results = self.results.timers().into_iter().chain([self.stream.pause()]);
        let mut deadline = cx.soonest(batches::timers(cx).chain(of_results).chain([self.leftovers.retry]));
        deadline = sooner(deadline, self.announcer.deadline(cx));
        if self.sharing.is_some() {
            deadline = sooner(deadline, cx.soonest([Sharing::timeout(cx)]));
        }
        // These only lead to claims. A worker without a free slot need not wake up for them.
        if cx.can_start_jobs() {
            let of_jobs = self.kinds.iter().map(Kind::timer).chain(self.quarantine.timers());
            deadline = sooner(deadline, cx.soonest(of_jobs.chain(self.poll.timers()).chain([self.throttle.timer()])));
        }
        deadline
    }

    /// `backs_off` says that this worker waits after a failed claim, so others may have its slots.
    pub(super) fn report_shared_slots(&mut self, cx: &WorkerContext, backs_off: bool) {
        let Some(mut sharing) = self.sharing.take() else { return };
        let claims_soon = self.takes_jobs(cx) && !backs_off && (self.expects_jobs(cx) || self.last_claim.was_full());
        sharing.report(cx, self.claiming(), claims_soon.then(|| self.slots_with_jobs(cx)));
        self.sharing = Some(sharing);
    }

    fn takes_jobs(&self, cx: &WorkerContext) -> bool {
        cx.is_running() && !self.throttle.timer().is_running(cx.now) && !cx.runs.isolates()
    }

    /// True if a kind is worth a claim as soon as it has a slot.
    fn expects_jobs(&self, cx: &WorkerContext) -> bool {
        self.kinds.iter().any(|kind| kind.is_due(cx.now))
    }

    /// The free slots that the kinds which are worth a claim can use.
    fn slots_with_jobs(&self, cx: &WorkerContext) -> usize {
        let free = self.capacity(cx, &[], cx.runs.free_slots());
        free.only(|kind| self.kinds.of(kind).is_due(cx.now)).slots()
    }

    fn expects_no_job(&self, cx: &WorkerContext) -> bool {
        // A worker that has not been able to ask does not know that there are no jobs.
        let is_held_up = self.throttle.timer().is_running(cx.now) || !self.undeclared.is_empty();
        !is_held_up && self.slots_with_jobs(cx) == 0 && !self.poll.is_wanted()
    }

    /// True if the claim in flight has this kind.
    fn is_claiming(&self, kind: usize) -> bool {
        self.in_flight.as_ref().is_some_and(|scope| scope.has(kind))
    }

    /// True if this kind is due, or would be without the claim in flight.
    fn has_backlog(&self, cx: &WorkerContext, kind: usize) -> bool {
        self.kinds.of(kind).is_due(cx.now) || self.is_claiming(kind)
    }

    /// For how many slots the work connection is claiming.
    fn claiming(&self) -> usize {
        match &self.in_flight {
            // A claim that fills a batch needs no slot, because the batch has one.
            Some(scope) if scope.class.batch().is_none() => scope.want,
            _ => 0,
        }
    }

    /// The kinds that may get some of `free` slots, once a run of each kind in `ending` is settled.
    fn capacity<'a>(&self, cx: &'a WorkerContext, ending: &[usize], free: usize) -> Capacity<'a> {
        let mut capacity = Capacity::new(cx, ending, free);
        capacity.kinds.retain(|kind| self.may_claim(kind.index));
        self.lingering.restrict(&mut capacity);
        capacity
    }

    fn may_claim(&self, kind: usize) -> bool {
        !self.undeclared.contains(&kind) && !self.cooling.contains(&kind)
    }

    /// Jobs that this worker must not claim now: those whose earlier run still goes on here, those
    /// that make statements fail, and those that a test has asked to leave alone.
    fn skipped(&self, cx: &WorkerContext) -> impl Iterator<Item = i64> {
        let of_tests = cx.rules.config.drain.iter().flat_map(|drain| drain.skip.iter().copied());
        cx.runs.zombies().chain(self.quarantine.jobs()).chain(of_tests)
    }
}
