//! Builds the next claim: how many jobs, of which kinds and priorities, and whether through lanes.

use super::demand::Demand;
use super::priority_turns::Floor;
use super::{Claimer, Last, Scope};
use crate::worker::capacity::{Capacity, Class};
use crate::worker::prelude::*;
use crate::worker::queries::claim::Claim;
use crate::worker::queries::settle::Settlement;

impl Claimer {
    /// The claim to send now. `settling` are the results that the same exchange carries.
    pub(in crate::worker) fn claim(
        &mut self,
        cx: &WorkerContext,
        link: Link,
        settling: &[Settlement],
    ) -> Option<Claim> {
        // Without a backlog, one claim finds all jobs, also those for batches.
        let mut claim = if matches!(self.last, Last::Full) || self.lingering.has_open_batch(cx) {
            self.fill_batch(cx).or_else(|| self.fill_slots(cx, link, settling))
        } else {
            self.fill_slots(cx, link, settling).or_else(|| self.fill_batch(cx))
        };
        if let (Some(scope), Some(claim), Link::Work) = (&mut self.in_flight, &mut claim, link) {
            scope.settles = !settling.is_empty();
            let expects_few = !std::mem::take(&mut self.must_choose) && matches!(self.last, Last::Short);
            claim.is_short = expects_few
                && scope.answers_news
                && scope.class == Class::FreeSlots
                && !scope.settles
                && claim.may_be_short();
        }
        claim
    }

    fn fill_slots(&mut self, cx: &WorkerContext, link: Link, settling: &[Settlement]) -> Option<Claim> {
        if !self.wants_jobs(cx) {
            return None;
        }
        let ending = cx.runs.slots_freed_by(settling.iter().map(|it| it.id));
        let free = if link == Link::Work { cx.runs.free_slots_after(ending.len()) } else { ending.len() };
        let mut capacity = self.capacity(cx, &ending, free.min(cx.shutdown.claims_left()));
        if let Some(shared) = self.sharing.as_mut().map(|sharing| sharing.take(cx, capacity.slots())) {
            capacity = self.capacity(cx, &ending, shared);
        }
        if capacity.slots() == 0 || capacity.class == Class::Reserved && !self.reserved.is_wanted() {
            return None;
        }
        if link != Link::Work && capacity.shares_room(capacity.slots()) {
            return None;
        }
        let mut claim = self.plain_claim(cx, &capacity);
        if link != Link::Work {
            return Some(claim);
        }
        claim.suspect = !cx.runs.have_suspect();
        if capacity.class == Class::Reserved {
            self.reserved = Demand::InFlight;
            return Some(self.narrow(cx, claim, &capacity, Floor::None));
        }
        let turn = self.priorities.turn(claim.want.unsigned_abs(), matches!(self.last, Last::Full));
        claim.want = claim.want.min(i32::try_from(turn.slots).unwrap_or(i32::MAX));
        (self.plain, self.filling.floor) = (Demand::InFlight, turn.floor);
        self.filling.sent(None);
        Some(self.narrow(cx, claim, &capacity, turn.floor))
    }

    /// The turns of priorities count slots, so they don't count these jobs.
    fn fill_batch(&mut self, cx: &WorkerContext) -> Option<Claim> {
        let (kind, room) = self.filling.next(cx, self.lanes.is_some(), |kind| self.may_claim(kind))?;
        let jobs = Some(room.min(cx.shutdown.claims_left())).filter(|jobs| *jobs > 0)?;
        self.filling.sent(Some(kind));
        let capacity = Capacity::of_batch(cx, kind, jobs);
        let claim = self.plain_claim(cx, &capacity);
        let floor = if self.favours.fills_batches(kind) { Floor::None } else { self.filling.floor };
        Some(self.narrow(cx, claim, &capacity, floor))
    }

    fn plain_claim(&self, cx: &WorkerContext, capacity: &Capacity<'_>) -> Claim {
        let named = || capacity.kinds.iter().flat_map(|kind| kind.rule.names().map(move |name| (name, kind)));
        Claim {
            worker: cx.rules.worker.clone(),
            kinds: named().map(|(name, _)| name).collect(),
            leases: named().map(|(_, kind)| kind.rule.lease.as_secs_f64()).collect(),
            room: named().map(|(_, kind)| kind.rows(capacity.class)).collect(),
            floor: Floor::None.code(),
            want: i32::try_from(capacity.slots().min(self.size.get())).unwrap_or(i32::MAX),
            spare: self.contention.extra_rows(),
            // The work connection may not have locked these yet.
            past: i32::try_from(self.claiming()).unwrap_or(i32::MAX),
            look_back: self.poll.look_back_of_claim(cx),
            skip: self.skipped(cx).chain(self.yielding.0.iter().copied()).collect(),
            suspect: false,
            bounds: self.start.bounds(cx.now, named().map(|(_, kind)| kind.index)),
            past_locked: false,
            passes_busy: self.contention.passes_busy_rows(),
            reads_locking: false,
            round: None,
            finds_lanes: self.lanes.is_none(),
            is_short: false,
        }
    }

    /// Adds what only the work connection cares for: priorities, lanes and locked rows.
    fn narrow(&mut self, cx: &WorkerContext, mut claim: Claim, capacity: &Capacity<'_>, floor: Floor) -> Claim {
        let answers_news = self.choose_kinds(cx, &mut claim, capacity);
        let drawn = match &mut claim.round {
            _ if !floor.is_none() => None,
            Some(round) => {
                round.favour = self.favours.in_lanes(capacity.class);
                round.favour.and(Some(Floor::None))
            }
            None => self.favours.floor(capacity),
        };
        let (class, floor, is_drawn) = (capacity.class, drawn.unwrap_or(floor), drawn.is_some());
        claim.floor = floor.code();
        let is_last_search = self.start.is_very_slow() && !claim.passes_busy;
        claim.past_locked = claim.round.is_none()
            && if is_last_search { claim.bounds.is_none() } else { self.contention.steps_over_locks() };
        claim.passes_busy &= claim.round.is_none();
        claim.bounds.take_if(|_| claim.past_locked || claim.round.is_some());
        claim.reads_locking = self.contention.needs_locking_read(cx, &claim);
        if claim.bounds.is_none() && claim.round.is_none() {
            self.start.respite.search_sent();
        }
        self.start.aim(&mut claim);
        let yielded = !self.yielding.0.is_empty();
        self.in_flight =
            Some(Scope { want: claim.size(), floor, is_drawn, yielded, class, settles: false, answers_news });
        claim
    }

    /// Leaves out the kinds that have no jobs, and sends the claim through lanes if one of the others needs that.
    /// Returns true if the claim answers news of a kind.
    fn choose_kinds(&mut self, cx: &WorkerContext, claim: &mut Claim, capacity: &Capacity<'_>) -> bool {
        if self.start.needs_all_kinds(claim) {
            self.prospects.raise_plain_kinds();
        }
        let prospects = &self.prospects;
        let hopeful = capacity.only(|kind| prospects.may_have_jobs(kind));
        let has_news = hopeful.kinds.iter().any(|kind| prospects.is_unchecked(kind.index));
        let would_find_lanes = has_news && hopeful.kinds.iter().any(|kind| prospects.has_lanes(kind.index));
        let needs_lanes = would_find_lanes || hopeful.shares_room(claim.size());
        let in_lanes = self.lanes.as_ref().is_some_and(|lanes| needs_lanes || lanes.demand.is_wanted());
        // A claim through lanes checks all of them anyway, and would have to announce the jobs that it leaves there.
        let chosen = if in_lanes {
            capacity.only(|kind| prospects.may_have_jobs(kind) || prospects.has_lanes(kind))
        } else {
            hopeful
        };

        for kind in &chosen.kinds {
            self.prospects.sent(kind.index);
        }
        if chosen.kinds.len() < capacity.kinds.len() {
            *claim = Claim { want: claim.want, suspect: claim.suspect, ..self.plain_claim(cx, &chosen) };
        }
        match &mut self.lanes {
            Some(lanes) if in_lanes => lanes.send(cx, claim),
            _ => claim.finds_lanes |= has_news,
        }
        has_news
    }
}
