//! Makes the statement for the next claim.
//!
//! This file finds out how many slots there are and which kinds want them, asks the other parts for
//! their parameters, and notes in a `Scope` what the reply will mean. An open batch goes first,
//! because it blocks a slot until it is filled.
//!
//! Say 3 slots are free, and the same exchange stores 2 results. The claim then asks for 5 jobs,
//! because each job needs a slot unless it is fetched ahead. The kind `import` has a backlog, and a
//! job of `mail` was announced. So the claim has both, and priority and age decide between them.

use super::batching::ahead::MAX_FETCH_SIZE;
use super::priorities::priority_floor::PriorityFloor;
use super::{Claimed, Claimer, Scope};
use crate::worker::capacity::{Capacity, Class};
use crate::worker::prelude::*;
use crate::worker::queries::claim::{Claim, Purpose};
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
            ConnectionId::Second => self
                .claim_on_second(cx, &self.capacity(cx, &ending, ending.len()).only(|kind| self.has_backlog(cx, kind))),
            ConnectionId::Work | ConnectionId::Watch => self.next_claim(cx, &ending, settled),
        }?;
        if cx.rules.config.fetch_ahead > 0 {
            self.ahead.set_growth(connection, claim.size().saturating_sub(settled));
        }
        Some(claim)
    }

    /// `ending` are the kinds in the slots that the results leave. `settled` also counts the
    /// results without a slot.
    fn next_claim(&mut self, cx: &WorkerContext, ending: &[usize], settled: usize) -> Option<Claim> {
        if let Some(batch) = self.batch_to_fill(cx) {
            // The quotas of priorities count slots, so they don't count these jobs.
            return Some(self.complete(cx, self.statement(cx, &batch), &batch, self.batch_priority_floor));
        }
        let free = if self.takes_jobs(cx) { self.free_slots(cx, ending.len(), settled) } else { 0 };
        let mut slots = self.slots_for_due_kinds(cx, ending, free.min(cx.shutdown.claims_left()));
        // Shared slots are taken only once it is clear that a claim needs them. The worker may get
        // fewer than it wants, so it looks again.
        if let (Some(wanted), Some(sharing)) = (&slots, &mut self.sharing) {
            let shared = sharing.take(cx, wanted.slots());
            slots = self.slots_for_due_kinds(cx, ending, shared);
        }

        // Reserved slots would otherwise wait for the whole backlog.
        let may_fetch = slots.as_ref().is_none_or(|slots| slots.class == Class::FreeSlots);
        if let Some(fetch_size) = self.fetch_size(cx).filter(|_| may_fetch) {
            let priority_floor = self.ahead.priority_floor(fetch_size);
            if let Some(kinds) = self.granted_kinds(cx, priority_floor) {
                let claim = self.fetch_ahead(cx, &kinds, priority_floor, fetch_size, settled);
                // Results whose rows are locked may fill the window. Then there is neither a claim
                // nor a waiting job, and the free slots need an ordinary claim.
                if claim.is_some() || cx.runs.waiting_for_slots() > 0 {
                    return claim;
                }
            }
            return Some(self.probe(cx, &slots?, priority_floor));
        }
        Some(self.fill_slots(cx, &slots?))
    }

    /// The kinds that have capacity in so many slots, if one of them is due.
    fn slots_for_due_kinds<'a>(&self, cx: &'a WorkerContext, ending: &[usize], free: usize) -> Option<Capacity<'a>> {
        let slots = self.capacity(cx, ending, free);
        let has_due_kind = slots.indexes().any(|kind| self.kinds.of(kind).is_due(cx.now));
        has_due_kind.then_some(slots)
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

    fn fill_slots(&mut self, cx: &WorkerContext, slots: &Capacity<'_>) -> Claim {
        let (claim, slots) = self.statement_for_slots(cx, slots);
        // The quotas only divide the common slots. `priorities/boosts.rs` divides the reserved
        // ones.
        if slots.class == Class::Reserved {
            return self.complete(cx, claim, &slots, PriorityFloor::None);
        }
        let priority_floor = self.priorities.next_claim(claim.want.unsigned_abs(), self.last_claim.fullness());
        self.batch_priority_floor = priority_floor;
        self.complete(cx, claim, &slots, priority_floor)
    }

    /// An ordinary claim that also finds out whether the worker may fetch ahead
    /// (`batching/ahead.rs`).
    fn probe(&mut self, cx: &WorkerContext, slots: &Capacity<'_>, priority_floor: PriorityFloor) -> Claim {
        self.batch_priority_floor = priority_floor;
        let (claim, slots) = self.statement_for_slots(cx, slots);
        self.complete(cx, Claim { purpose: Purpose::Probe, ..claim }, &slots, priority_floor)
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
        let window = Capacity::of_window(cx, kinds, capacity.min(MAX_FETCH_SIZE));
        let claim = Claim { purpose: Purpose::Ahead, ..self.statement(cx, &window) };
        (claim.want > 0).then(|| self.complete(cx, claim, &window, priority_floor))
    }

    fn fetch_ahead_on_second(&mut self, cx: &WorkerContext, settled: usize) -> Option<Claim> {
        // Without results, the work connection would have used the capacity.
        if settled == 0 {
            return None;
        }
        let kinds = self.granted_on_second(cx)?;
        let jobs = self.window_capacity(cx, settled).min(MAX_FETCH_SIZE);
        let claim = self.claim_on_second(cx, &Capacity::of_window(cx, &kinds, jobs))?;
        Some(Claim { purpose: Purpose::Ahead, ..claim })
    }

    /// How many more jobs fit into the window, beside those that the other connection is claiming.
    fn window_capacity(&self, cx: &WorkerContext, settled: usize) -> usize {
        cx.runs.window_capacity(cx.now, settled).saturating_sub(self.ahead.growth())
    }

    /// Completes a claim of the work connection, and notes that it is in flight.
    fn complete(
        &mut self,
        cx: &WorkerContext,
        mut claim: Claim,
        capacity: &Capacity<'_>,
        priority_floor: PriorityFloor,
    ) -> Claim {
        self.stream.claims(cx);
        capacity.indexes().for_each(|kind| self.look_for_jobs(cx, kind));
        claim.priority_floor = priority_floor.code();
        // A claim with a priority floor is for lower priorities already.
        if priority_floor.is_none() {
            claim.boost = self.boosts.next_claim(capacity.class);
        }
        self.in_flight = Some(Scope {
            want: claim.size(),
            class: capacity.class,
            purpose: claim.purpose,
            kinds: capacity.kinds.iter().map(|open| Claimed { kind: open.index, slots: open.slots }).collect(),
            priority_floor,
            is_boosted: claim.boost.is_some(),
            skips_yielding: !self.yielding.is_empty(),
        });
        claim
    }

    /// The second connection refills the slots of its results, and leaves all decisions to the first.
    fn claim_on_second(&self, cx: &WorkerContext, slots: &Capacity<'_>) -> Option<Claim> {
        // The work connection is after the first rows, but may not have locked them yet.
        let claim = Claim { spare: self.bounded(self.claiming()), ..self.statement(cx, slots) };
        (claim.want > 0 && self.takes_jobs(cx)).then_some(claim)
    }

    /// A claim for these free slots, and those of their kinds that take part.
    fn statement_for_slots<'a>(&self, cx: &WorkerContext, slots: &Capacity<'a>) -> (Claim, Capacity<'a>) {
        // Without notifications, any kind may have a more urgent job. Those of a drain may be late.
        let knows_kinds = cx.hears_notifications() && !cx.shutdown.stops_by_itself();
        let taking_part = slots.only(|kind| !knows_kinds || self.kinds.of(kind).takes_part(cx.now));
        let claim = Claim {
            // If it asked only for the slots of its own kinds, a kind at its cap would fill the
            // claim, and the slots would look scarce.
            want: self.bounded(slots.slots()),
            // Only such a claim takes a suspect, and only if the worker runs none. So a crash shows
            // which of them is guilty.
            suspect: !cx.runs.have_suspect(),
            ..self.statement(cx, &taking_part)
        };
        (claim, taking_part)
    }

    /// What all claims of these kinds have in common.
    fn statement(&self, cx: &WorkerContext, capacity: &Capacity<'_>) -> Claim {
        let mut claim = Claim {
            worker: cx.rules.worker.clone(),
            want: self.bounded(capacity.slots()),
            skip: self.skipped(cx).chain(self.yielding.jobs()).collect(),
            spare: self.spare,
            draw: self.draw,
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
                claim.lingers.extend(open.rule.lingering_batch().map(|batch| (name, batch)));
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
}
