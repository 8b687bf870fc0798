//! Makes the statement for the next claim.

use super::plan::{Occasion, Plan, plan};
use super::priority_quotas::PriorityFloor;
use super::scans::Starts;
use super::{Claimer, Last, Scope, Searched};
use crate::worker::capacity::{Capacity, Class};
use crate::worker::prelude::*;
use crate::worker::queries::claim::{Bounds, ById, Claim, Purpose};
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
        let settled = ending.len() + cx.runs.count_without_slot(settling.iter().map(|it| it.id));
        let claim = match connection {
            ConnectionId::Second if self.portion(cx).is_some() => self.fetch_ahead_on_second(cx, settled),
            ConnectionId::Second => self.second_search(cx, &self.capacity(cx, &ending, ending.len())),
            ConnectionId::Work | ConnectionId::Watch => self.next_claim(cx, settling, &ending, settled),
        };
        if let Some(claim) = claim.as_ref().filter(|_| cx.rules.config.fetch_ahead > 0) {
            self.ahead.set_growth(connection, claim.size().saturating_sub(settled));
        }
        claim
    }

    /// `ending` are the kinds in the slots that the results leave. `settled` also counts the results without a slot.
    fn next_claim(
        &mut self,
        cx: &WorkerContext,
        settling: &[Settlement],
        ending: &[usize],
        settled: usize,
    ) -> Option<Claim> {
        let occasion = match settling {
            _ if self.outbox_goes_first => Occasion::BeforeBulk,
            _ if self.own_slice.is_running(cx.now) => Occasion::SliceBegan,
            [] => Occasion::None,
            _ => Occasion::Results,
        };
        let is_scarce = self.is_scarce(cx);
        let plan_for = |it: &Self, free: usize| {
            plan(&it.readiness, it.open_batches(cx), it.capacity(cx, ending, free), is_scarce, occasion, cx.now)
        };
        let free = if self.takes_jobs(cx) { self.free_slots(cx, ending.len(), settled) } else { 0 };
        let mut next = plan_for(self, free.min(cx.shutdown.claims_left()));
        if let (Plan::ById(slots) | Plan::Search(slots, _), Some(sharing)) = (&next, &mut self.sharing) {
            let shared = sharing.take(cx, slots.slots());
            next = plan_for(self, shared);
        }
        let is_for_any_slot = match &next {
            Plan::Wait => true,
            Plan::ById(slots) | Plan::Search(slots, _) => slots.class == Class::FreeSlots && !self.outbox_goes_first,
            Plan::Fill(_) => false,
        };
        if let Some(portion) = self.portion(cx).filter(|_| is_for_any_slot) {
            let priority_floor = self.ahead.priority_floor(portion);
            if let Some(kinds) = self.permitted_kinds(cx, priority_floor) {
                let claim = self.fetch_ahead(cx, &kinds, priority_floor, portion, settled);
                // Results whose rows are locked may fill the window. The slots must not wait for those.
                if claim.is_some() || cx.runs.waiting_for_slots() > 0 {
                    return claim;
                }
            }
            if let Plan::Search(slots, want) = &next {
                return Some(self.probe(cx, slots, *want, priority_floor));
            }
        }
        match next {
            Plan::Wait => None,
            Plan::ById(slots) => {
                Some(self.by_id(cx, &slots, matches!(occasion, Occasion::SliceBegan | Occasion::BeforeBulk)))
            }
            Plan::Search(slots, want) => Some(self.fill_slots(cx, &slots, want)),
            Plan::Fill(capacity) => Some(self.fill_batch(cx, &capacity)),
        }
    }

    /// The slots for an ordinary claim, once `ending` slots are free and the results of `settled` runs are stored.
    fn free_slots(&self, cx: &WorkerContext, ending: usize, settled: usize) -> usize {
        let most = cx.rules.config.concurrency + cx.rules.config.fetch_ahead + settled;
        let mut free = cx.runs.free_slots_after(ending);
        // The jobs in the window were claimed first, so they also start first.
        if let waiting @ 1.. = cx.runs.waiting_for_slots() {
            let not_for_window = self.slots_for_probe(cx) + cx.runs.free_reserved_slots();
            free = free.saturating_sub(waiting).max(not_for_window.min(free));
        }
        free.min(most.saturating_sub(cx.runs.held() + self.ahead.growth()))
    }

    fn probe(&mut self, cx: &WorkerContext, slots: &Capacity<'_>, want: usize, priority_floor: PriorityFloor) -> Claim {
        let want = i32::try_from(want.min(self.size.get())).unwrap_or(i32::MAX);
        let suspect = !cx.runs.have_suspect();
        self.batch_priority_floor = priority_floor;
        self.search(
            cx,
            Claim { want, suspect, purpose: Purpose::Probe, ..self.statement(cx, slots) },
            slots,
            priority_floor,
        )
    }

    fn fetch_ahead(
        &mut self,
        cx: &WorkerContext,
        kinds: &[usize],
        priority_floor: PriorityFloor,
        portion: usize,
        settled: usize,
    ) -> Option<Claim> {
        let free = cx.runs.window_capacity(cx.now, settled).saturating_sub(self.ahead.growth());
        // A small claim is not worth a statement of its own while the slots have jobs.
        if free < portion && settled == 0 && cx.runs.waiting_for_slots() > 0 {
            return None;
        }
        let window = Capacity::of_window(cx, kinds, free.min(self.largest_portion(cx)));
        let claim = Claim { purpose: Purpose::Ahead, ..self.statement(cx, &window) };
        (claim.want > 0).then(|| self.search(cx, claim, &window, priority_floor))
    }

    fn fetch_ahead_on_second(&mut self, cx: &WorkerContext, settled: usize) -> Option<Claim> {
        // Without results, the work connection would have used the room.
        if settled == 0 {
            return None;
        }
        let kinds = self.permitted_on_second(cx)?;
        let free = cx.runs.window_capacity(cx.now, settled).saturating_sub(self.ahead.growth());
        let window = Capacity::of_window(cx, &kinds, free.min(self.largest_portion(cx)));
        Some(Claim { purpose: Purpose::Ahead, ..self.second_search(cx, &window)? })
    }

    fn by_id(&mut self, cx: &WorkerContext, slots: &Capacity<'_>, empties_outbox: bool) -> Claim {
        if empties_outbox {
            self.own_slice.stop();
            self.outbox_goes_first = false;
            cx.out.notice(Notice::SliceUsed);
        }
        self.stream.claims_by_id(cx);
        let ids = slots.indexes().flat_map(|kind| self.readiness.take_known_ids(kind)).collect();
        let unblocked = slots.kinds.iter().filter(|it| self.limits.of(it.index).is_unblocked());
        let unblocked = unblocked.map(|it| it.rule.kind).collect();
        let claim = self.statement(cx, slots);
        let first_changes = self.lanes.first_changes(&claim.kinds);
        let claim = Claim { by_id: Some(ById { ids, empties_outbox, unblocked, first_changes }), ..claim };
        self.in_flight = Some(self.scope(&claim, slots));
        claim
    }

    fn fill_slots(&mut self, cx: &WorkerContext, slots: &Capacity<'_>, want: usize) -> Claim {
        let want = i32::try_from(want.min(self.size.get())).unwrap_or(i32::MAX);
        let mut claim = Claim { want, suspect: !cx.runs.have_suspect(), ..self.statement(cx, slots) };
        if slots.class == Class::Reserved {
            return self.search(cx, claim, slots, PriorityFloor::None);
        }
        let quota = self.priorities.quota(claim.want.unsigned_abs(), matches!(self.last, Last::Full));
        claim.want = claim.want.min(i32::try_from(quota.slots).unwrap_or(i32::MAX));
        self.batch_priority_floor = quota.priority_floor;
        self.search(cx, claim, slots, quota.priority_floor)
    }

    /// The turns of priorities count slots, so they don't count these jobs.
    fn fill_batch(&mut self, cx: &WorkerContext, capacity: &Capacity<'_>) -> Claim {
        let is_drawn = capacity.indexes().any(|kind| self.boosts.fills_batches(kind));
        self.search(
            cx,
            self.statement(cx, capacity),
            capacity,
            if is_drawn { PriorityFloor::None } else { self.batch_priority_floor },
        )
    }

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
            let (known_ids, known_ids_due) = self.readiness.take_all(open.index);
            let reach = self.scans.begin(open.index, cx.now);
            scope.kinds.push(Searched { kind: open.index, slots: open.slots, reach, known_ids, known_ids_due });
        }
        if capacity.shares_capacity(claim.size()) || capacity.indexes().any(|kind| self.limits.of(kind).uses_lanes) {
            self.lanes.apply(cx, &mut claim, &scope.kinds);
        } else {
            claim.bounds = bounds(capacity, &Vec::from_iter(scope.kinds.iter().map(|it| it.reach.starts())));
            self.contention.apply(&mut claim);
        }
        let drawn = match &mut claim.round {
            _ if !priority_floor.is_none() => None,
            Some(round) => {
                round.favour = self.boosts.in_lanes(capacity.class);
                round.favour.and(Some(PriorityFloor::None))
            }
            None => self.boosts.priority_floor(capacity),
        };
        scope.priority_floor = drawn.unwrap_or(priority_floor);
        scope.is_drawn = drawn.is_some();
        claim.priority_floor = scope.priority_floor.code();
        claim.past_locked |= self.contention.needs_locking_read(cx, &claim);
        self.in_flight = Some(scope);
        claim
    }

    /// The second connection refills the slots of its results, and leaves all decisions to the first.
    fn second_search(&self, cx: &WorkerContext, slots: &Capacity<'_>) -> Option<Claim> {
        let mut claim = Claim {
            // The work connection may not have locked these yet.
            past: i32::try_from(self.claiming()).unwrap_or(i32::MAX),
            bounds: bounds(slots, &Vec::from_iter(slots.indexes().map(|kind| self.scans.bounds(kind)))),
            finds_lanes: false,
            ..self.statement(cx, slots)
        };
        self.contention.apply(&mut claim);
        (claim.want > 0 && self.takes_jobs(cx)).then_some(claim)
    }

    /// A plain search of these kinds from the beginning.
    fn statement(&self, cx: &WorkerContext, capacity: &Capacity<'_>) -> Claim {
        let names = || capacity.kinds.iter().flat_map(|kind| kind.rule.names().map(move |name| (name, kind)));
        let sharing = capacity.kinds.iter().filter(|kind| kind.rule.shares_capacity());
        Claim {
            worker: cx.rules.worker.clone(),
            kinds: names().map(|(name, _)| name).collect(),
            leases: names().map(|(_, kind)| kind.rule.lease.as_secs_f64()).collect(),
            capacities: names().map(|(_, kind)| kind.rows(capacity.class)).collect(),
            sharers: sharing.flat_map(|kind| kind.rule.formerly).copied().collect(),
            want: i32::try_from(capacity.slots().min(self.size.get())).unwrap_or(i32::MAX),
            look_back: self.poll.look_back_of_claim(cx),
            skip: self.skipped(cx).chain(self.yielding.0.iter().copied()).collect(),
            finds_lanes: true,
            ..Claim::default()
        }
    }

    fn scope(&self, claim: &Claim, capacity: &Capacity<'_>) -> Scope {
        let yielded = !self.yielding.0.is_empty();
        Scope {
            want: claim.size(),
            class: capacity.class,
            purpose: claim.purpose,
            kinds: Vec::new(),
            priority_floor: PriorityFloor::None,
            is_drawn: false,
            yielded,
        }
    }
}

/// `None` if all kinds are read from the beginning.
fn bounds(capacity: &Capacity<'_>, starts: &[Option<Starts>]) -> Option<Bounds> {
    starts.iter().any(Option::is_some).then(|| {
        let kinds = capacity.kinds.iter().zip(starts);
        let keys = kinds.flat_map(|(kind, starts)| kind.rule.names().flat_map(|_| starts.unwrap_or_default()));
        let (created_at, ids) = keys.map(|key| (key.map(|(at, _)| at), key.map_or(0, |(_, id)| id))).unzip();
        Bounds { created_at, ids }
    })
}
