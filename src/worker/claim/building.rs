//! Makes the statement for the next claim.
//!
//! `plan.rs` says what sort of claim is due. This file finds out how many slots there are, asks the
//! other parts for their parameters, and notes in a `Scope` what the reply will mean.
//!
//! Say 3 slots are free, and the same exchange stores 2 results. The claim then asks for 5 jobs,
//! because each job needs a slot unless it is fetched ahead. Only kind `mail` has a backlog, so it
//! searches that alone. `priorities/priority_quotas.rs` may give it a priority floor, and
//! `other_workers/contention.rs` says how many extra rows to read.

use super::plan::{Occasion, Plan, plan};
use super::priorities::priority_floor::PriorityFloor;
use super::{Claimer, PrioritiesBy, Scope, Searched};
use crate::worker::capacity::{Capacity, Class};
use crate::worker::prelude::*;
use crate::worker::queries::claim::{ById, Claim, Purpose};
use crate::worker::queries::settle::Settlement;

impl Claimer {
    /// The claim to send now. `settling` are the results that the same exchange carries.
    pub(in crate::worker) fn claim(
        &mut self,
        cx: &WorkerContext,
        connection: ConnectionId,
        settling: &[Settlement],
    ) -> Option<Claim> {
        let ending = cx.runs.slots_freed_by(settling.iter().map(|it| it.id));
        // A worker that fetches ahead has given the slots of some results to the next jobs already.
        let settled = ending.len() + cx.runs.count_without_slot(settling.iter().map(|it| it.id));
        let claim = match connection {
            ConnectionId::Second if self.fetch_size(cx).is_some() => self.fetch_ahead_on_second(cx, settled),
            ConnectionId::Second => self.second_search(cx, &self.capacity(cx, &ending, ending.len())),
            ConnectionId::Work | ConnectionId::Watch => self.next_claim(cx, settling, &ending, settled),
        }?;
        if cx.rules.config.fetch_ahead > 0 {
            self.ahead.set_growth(connection, claim.size().saturating_sub(settled));
        }
        Some(claim)
    }

    /// `ending` are the kinds in the slots that the results leave. `settled` also counts the
    /// results without a slot.
    fn next_claim(
        &mut self,
        cx: &WorkerContext,
        settling: &[Settlement],
        ending: &[usize],
        settled: usize,
    ) -> Option<Claim> {
        let occasion = self.occasion(cx, settling);
        let free = if self.takes_jobs(cx) { self.free_slots(cx, ending.len(), settled) } else { 0 };
        let mut next = self.plan_for(cx, occasion, ending, free.min(cx.shutdown.claims_left()));
        // Shared slots are taken only once it is clear that a claim needs them. The worker may get
        // fewer than it wants, so it plans again.
        if let (Plan::ById(slots) | Plan::Search { slots, .. }, Some(sharing)) = (&next, &mut self.sharing) {
            let shared = sharing.take(cx, slots.slots());
            next = self.plan_for(cx, occasion, ending, shared);
        }

        if let Some(fetch_size) = self.fetch_size(cx).filter(|_| self.window_may_replace(&next)) {
            let priority_floor = self.ahead.priority_floor(fetch_size);
            if let Some(kinds) = self.granted_kinds(cx, priority_floor) {
                let claim = self.fetch_ahead(cx, &kinds, priority_floor, fetch_size, settled);
                // Results whose rows are locked may fill the window. Then there is neither a claim
                // nor a waiting job, and the free slots need an ordinary claim.
                if claim.is_some() || cx.runs.waiting_for_slots() > 0 {
                    return claim;
                }
            }
            if let Plan::Search { slots, want } = &next {
                return Some(self.probe(cx, slots, *want, priority_floor));
            }
        }

        match next {
            Plan::Wait => None,
            Plan::ById(slots) => Some(self.by_id(cx, &slots, occasion)),
            Plan::Search { slots, want } => Some(self.fill_slots(cx, &slots, want)),
            Plan::Fill(batch) => Some(self.fill_batch(cx, &batch)),
        }
    }

    fn occasion(&self, cx: &WorkerContext, settling: &[Settlement]) -> Occasion {
        if self.outbox_goes_first {
            Occasion::BeforeBacklog
        } else if self.own_slice.is_running(cx.now) {
            Occasion::SliceBegan
        } else if settling.is_empty() {
            Occasion::None
        } else {
            Occasion::Results
        }
    }

    fn plan_for<'a>(&self, cx: &'a WorkerContext, occasion: Occasion, ending: &[usize], free: usize) -> Plan<'a> {
        let slots = self.capacity(cx, ending, free);
        plan(&self.readiness, self.open_batches(cx), slots, self.is_scarce(cx), occasion, cx.now)
    }

    /// True if a claim for the window may be sent instead of this one. Open batches, reserved slots
    /// and the urgent jobs of the outbox would otherwise wait for the whole backlog.
    fn window_may_replace(&self, plan: &Plan<'_>) -> bool {
        match plan {
            Plan::Wait => true,
            Plan::ById(slots) | Plan::Search { slots, .. } => {
                slots.class == Class::FreeSlots && !self.outbox_goes_first
            }
            Plan::Fill(_) => false,
        }
    }

    /// The slots for an ordinary claim, once `ending` slots are free and the results of `settled`
    /// runs are stored.
    fn free_slots(&self, cx: &WorkerContext, ending: usize, settled: usize) -> usize {
        let mut free = cx.runs.free_slots_after(ending);
        // The jobs in the window were claimed first, so they also start first.
        let waiting = cx.runs.waiting_for_slots();
        if waiting > 0 {
            let not_for_window = self.slots_for_probe(cx) + cx.runs.free_reserved_slots();
            free = free.saturating_sub(waiting).max(not_for_window.min(free));
        }
        // The jobs that a worker holds run again if it crashes, so their number has a bound.
        let may_hold = cx.rules.config.concurrency + cx.rules.config.fetch_ahead + settled;
        free.min(may_hold.saturating_sub(cx.runs.held() + self.ahead.growth()))
    }

    fn by_id(&mut self, cx: &WorkerContext, slots: &Capacity<'_>, occasion: Occasion) -> Claim {
        let empties_outbox = matches!(occasion, Occasion::SliceBegan | Occasion::BeforeBacklog);
        if empties_outbox {
            self.own_slice.stop();
            self.outbox_goes_first = false;
            cx.out.notice(Notice::SliceUsed);
        }
        self.stream.claims_by_id(cx);
        let mut ids = Vec::new();
        let mut unblocked = Vec::new();
        for open in &slots.kinds {
            ids.extend(self.readiness.take_known_ids(open.index));
            if self.limits.of(open.index).is_unblocked() {
                unblocked.push(open.rule.kind);
            }
        }
        let mut claim = self.statement(cx, slots);
        claim.by_id = Some(ById { ids, empties_outbox, unblocked });
        self.in_flight = Some(self.scope(&claim, slots));
        claim
    }

    fn fill_slots(&mut self, cx: &WorkerContext, slots: &Capacity<'_>, want: usize) -> Claim {
        let claim = self.statement_for_slots(cx, slots, want);
        // The quotas only divide the common slots. `priorities/boosts.rs` divides the reserved
        // ones.
        if slots.class == Class::Reserved {
            return self.search(cx, claim, slots, PriorityFloor::None);
        }
        let priority_floor = self.priorities.next_claim(claim.want.unsigned_abs(), self.last_search.fullness());
        self.batch_priority_floor = priority_floor;
        self.search(cx, claim, slots, priority_floor)
    }

    /// The quotas of priorities count slots, so they don't count these jobs.
    fn fill_batch(&mut self, cx: &WorkerContext, batch: &Capacity<'_>) -> Claim {
        self.search(cx, self.statement(cx, batch), batch, self.batch_priority_floor)
    }

    /// An ordinary search that also finds out whether the worker may fetch ahead
    /// (`batching/ahead.rs`).
    fn probe(&mut self, cx: &WorkerContext, slots: &Capacity<'_>, want: usize, priority_floor: PriorityFloor) -> Claim {
        self.batch_priority_floor = priority_floor;
        let claim = Claim { purpose: Purpose::Probe, ..self.statement_for_slots(cx, slots, want) };
        self.search(cx, claim, slots, priority_floor)
    }

    fn fetch_ahead(
        &mut self,
        cx: &WorkerContext,
        kinds: &[usize],
        priority_floor: PriorityFloor,
        fetch_size: usize,
        settled: usize,
    ) -> Option<Claim> {
        let capacity = self.window_capacity(cx, settled);
        // A small claim is not worth a statement of its own while the slots have jobs.
        if capacity < fetch_size && settled == 0 && cx.runs.waiting_for_slots() > 0 {
            return None;
        }
        let window = Capacity::of_window(cx, kinds, capacity.min(self.max_fetch_size(cx)));
        let claim = Claim { purpose: Purpose::Ahead, ..self.statement(cx, &window) };
        (claim.want > 0).then(|| self.search(cx, claim, &window, priority_floor))
    }

    fn fetch_ahead_on_second(&mut self, cx: &WorkerContext, settled: usize) -> Option<Claim> {
        // Without results, the work connection would have used the capacity.
        if settled == 0 {
            return None;
        }
        let kinds = self.granted_on_second(cx)?;
        let jobs = self.window_capacity(cx, settled).min(self.max_fetch_size(cx));
        let claim = self.second_search(cx, &Capacity::of_window(cx, &kinds, jobs))?;
        Some(Claim { purpose: Purpose::Ahead, ..claim })
    }

    /// How many more jobs fit into the window, beside those that the other connection is claiming.
    fn window_capacity(&self, cx: &WorkerContext, settled: usize) -> usize {
        cx.runs.window_capacity(cx.now, settled).saturating_sub(self.ahead.growth())
    }

    /// Completes a search of the work connection, and notes that it is in flight.
    fn search(
        &mut self,
        cx: &WorkerContext,
        mut claim: Claim,
        capacity: &Capacity<'_>,
        priority_floor: PriorityFloor,
    ) -> Claim {
        let mut scope = self.scope(&claim, capacity);
        self.stream.searches();
        for open in &capacity.kinds {
            let known_ids = self.readiness.take_all(open.index);
            scope.kinds.push(Searched { kind: open.index, slots: open.slots, known_ids });
        }

        // A plain search counts each name of a renamed kind by itself, so it could exceed a cap.
        let counts_names_together = capacity.shares_capacity(claim.size());
        if counts_names_together || capacity.indexes().any(|kind| self.limits.of(kind).uses_lanes()) {
            self.lanes.apply(cx, &mut claim);
        } else {
            self.contention.apply(&mut claim);
        }

        scope.priority_floor = priority_floor;
        // A claim with a priority floor is for lower priorities already.
        if priority_floor.is_none() {
            self.boost(&mut claim, &mut scope, capacity);
        }
        claim.priority_floor = scope.priority_floor.code();
        claim.past_locked |= self.contention.needs_locking_read(cx, &claim);
        self.in_flight = Some(scope);
        claim
    }

    /// Lets a draw choose the priorities of this search, if `priorities/boosts.rs` has one for it.
    fn boost(&mut self, claim: &mut Claim, scope: &mut Scope, capacity: &Capacity<'_>) {
        if let Some(round) = &mut claim.round {
            round.boost = self.boosts.in_lanes(capacity.class);
            if round.boost.is_some() {
                scope.priorities_by = PrioritiesBy::Boosts;
            }
        } else if let Some(drawn) = self.boosts.priority_floor(capacity) {
            scope.priority_floor = drawn;
            scope.priorities_by = PrioritiesBy::Boosts;
        }
    }

    /// The second connection refills the slots of its results, and leaves all decisions to the first.
    fn second_search(&self, cx: &WorkerContext, slots: &Capacity<'_>) -> Option<Claim> {
        let mut claim = Claim {
            // The work connection is after the first rows, but may not have locked them yet.
            past: i32::try_from(self.claiming()).unwrap_or(i32::MAX),
            finds_lanes: false,
            ..self.statement(cx, slots)
        };
        self.contention.apply(&mut claim);
        (claim.want > 0 && self.takes_jobs(cx)).then_some(claim)
    }

    /// A search for `want` free slots. Only such a claim takes a suspect, and only if the worker
    /// runs none. So a crash shows which of them is guilty.
    fn statement_for_slots(&self, cx: &WorkerContext, slots: &Capacity<'_>, want: usize) -> Claim {
        Claim { want: self.bounded(want), suspect: !cx.runs.have_suspect(), ..self.statement(cx, slots) }
    }

    /// A plain search of these kinds. All other claims are made from it.
    fn statement(&self, cx: &WorkerContext, capacity: &Capacity<'_>) -> Claim {
        let mut claim = Claim {
            worker: cx.rules.worker.clone(),
            want: self.bounded(capacity.slots()),
            skip: self.skipped(cx).chain(self.yielding.jobs()).collect(),
            finds_lanes: true,
            ..Claim::default()
        };
        let mut is_checked = [false; 3];
        for open in &capacity.kinds {
            // The database loses the rules of all kinds together, so one kind for each table is
            // enough to notice. More would make a claim cost more with each kind.
            let before = is_checked;
            is_checked.iter_mut().zip(open.rule.declares()).for_each(|(is_checked, has)| *is_checked |= has);
            if is_checked != before {
                claim.declared.push(open.rule.kind);
            }
            // The jobs of a renamed kind may be stored under any of its names.
            for name in open.rule.names() {
                claim.kinds.push(name);
                claim.leases.push(open.rule.lease.as_secs_f64());
                claim.capacities.push(open.rows(capacity.class));
            }
            if open.rule.shares_capacity() {
                claim.sharers.extend(open.rule.formerly);
            }
        }
        claim
    }

    /// So many jobs, or as many as one claim may take.
    fn bounded(&self, jobs: usize) -> i32 {
        i32::try_from(jobs.min(self.size.get())).unwrap_or(i32::MAX)
    }

    fn scope(&self, claim: &Claim, capacity: &Capacity<'_>) -> Scope {
        Scope {
            want: claim.size(),
            class: capacity.class,
            purpose: claim.purpose,
            kinds: Vec::new(),
            priority_floor: PriorityFloor::None,
            priorities_by: PrioritiesBy::Quotas,
            skips_yielding: !self.yielding.is_empty(),
        }
    }
}
