//! Which jobs a claim takes and what it leaves, roughly like the SQL function `claim_jobs`. Nothing
//! runs at the same time.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, UNIX_EPOCH};

use super::{Flaw, Row, Server, State};
use crate::job::backoff::mix;
use crate::job::claimed::ClaimedJob;
use crate::sql::interest::fnv_1a;
use crate::worker::queries::claim::{Claim, Purpose};
use crate::worker::queries::claim_reply::{Rest, Timed};

/// A job that a claim could take. The least one goes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Offer {
    urgency: i32,
    round: usize,
    lot: u64,
    created: Duration,
    id: i64,
}

impl Offer {
    fn new(claim: &Claim, id: i64, row: &Row) -> Self {
        let priority = i32::from(row.priority.code());
        let is_boosted = claim
            .boost
            .is_some_and(|it| (1..=priority).contains(&it.priority_floor) && UNIX_EPOCH + row.created < it.passed_at);
        Self { urgency: if is_boosted { priority - 3 } else { priority }, round: 0, lot: 0, created: row.created, id }
    }
}

fn lot_of(claim: &Claim, name: &str) -> u64 {
    if claim.draw == 0 { 0 } else { mix(fnv_1a(name.as_bytes()) ^ claim.draw.cast_unsigned()) }
}

/// Sorts the offers, and numbers those of each urgency anew.
fn line_up(mut offers: Vec<Offer>, lot: u64) -> Vec<Offer> {
    offers.sort_unstable();
    let lines = offers.chunk_by(|a, b| a.urgency == b.urgency);
    lines.flat_map(|line| line.iter().enumerate().map(|(round, offer)| Offer { round, lot, ..*offer })).collect()
}

fn most_offers(claim: &Claim) -> usize {
    (claim.want + claim.want / 2 + claim.spare + 1).try_into().unwrap()
}

fn may_take(claim: &Claim, row: &Row) -> bool {
    claim.suspect || row.losses < 2
}

impl Server {
    pub(super) fn choose(&self, claim: &Claim) -> Vec<i64> {
        let kinds = || claim.kinds.iter().filter(|kind| self.is_open(kind));
        let without_lane = kinds().flat_map(|kind| self.offers_without_lane(claim, kind)).collect();
        let in_lanes = kinds().flat_map(|kind| self.offers_in_lanes(claim, kind)).collect();
        let mut offers = line_up(without_lane, lot_of(claim, "true"));
        offers.truncate(most_offers(claim));
        offers.extend(line_up(in_lanes, lot_of(claim, "false")));
        offers.sort_unstable();

        let (mut capacities, mut taken) = (claim.encoded_capacities(), Vec::new());
        let mut rooms = BTreeMap::from_iter(kinds().map(|kind| (*kind, self.room(kind, "").jobs())));
        let mut has_suspect = false;
        for offer in offers {
            let row = &self.live[&offer.id];
            let nth = claim.kinds.iter().position(|kind| *kind == row.kind).unwrap();
            let owner = usize::try_from(-capacities[nth] - 1).unwrap_or(nth);
            let room = rooms.get_mut(row.kind).unwrap();
            let has_capacity = capacities[owner] > 0 || self.flaw == Some(Flaw::IgnoresCapacity);
            let is_second_suspect = has_suspect && row.losses > 1;
            if taken.len() < claim.size()
                && has_capacity
                && *room > 0
                && !is_second_suspect
                && self.fits_lane(row, &taken)
            {
                capacities[owner] -= i32::from(capacities[owner] > 0);
                *room -= 1;
                has_suspect |= row.losses > 1;
                taken.push(offer.id);
            }
        }
        taken
    }

    fn offers_without_lane(&self, claim: &Claim, kind: &'static str) -> Vec<Offer> {
        let is_offered = |&(id, row): &(&i64, &Row)| {
            row.state == State::Ready
                && row.kind == kind
                && row.lane().is_empty()
                && !claim.skip.contains(id)
                && !self.locked.contains(id)
                && may_take(claim, row)
        };
        let nth = claim.kinds.iter().position(|it| *it == kind).unwrap();
        let capacity = if claim.capacities[nth] > 0 { claim.capacities[nth].saturating_add(claim.spare) } else { 0 };
        let depth = match self.flaw {
            Some(Flaw::IgnoresCapacity) => most_offers(claim),
            _ => most_offers(claim).min(capacity.try_into().unwrap()).min(self.room(kind, "").jobs()),
        };
        let offers = (claim.priority_floor..3).flat_map(|priority| {
            let has_priority = move |(_, row): &(&i64, &Row)| i32::from(row.priority.code()) == priority;
            let queued = self.live.queued(kind, priority).take_while(has_priority).filter(is_offered).take(depth);
            let rows = queued.chain(self.live.loose().filter(has_priority).filter(is_offered));
            BTreeSet::from_iter(rows.map(|(id, row)| Offer::new(claim, *id, row))).into_iter().take(depth)
        });
        offers.collect()
    }

    fn offers_in_lanes(&self, claim: &Claim, kind: &'static str) -> Vec<Offer> {
        if !self.live.has_had_lanes {
            return Vec::new();
        }
        let mut lanes: BTreeMap<_, Vec<Offer>> = BTreeMap::new();
        for (id, row) in self.ready(kind, claim.priority_floor, &claim.skip) {
            if !row.lane().is_empty() && !self.locked.contains(&id) && may_take(claim, row) && self.is_next(id, row) {
                // The round begins behind the lane where the last one has ended.
                let offer = Offer::new(claim, id, row);
                lanes.entry((offer.urgency, self.has_had_turn(row), row.lane())).or_default().push(offer);
            }
        }
        let count = lanes.len();
        let mut offers = Vec::new();
        for (place, ((.., lane), mut ready)) in lanes.into_iter().enumerate() {
            ready.sort_unstable();
            ready.truncate(self.room(kind, lane).jobs().min(claim.size()));
            offers.extend(ready.into_iter().enumerate().map(|(nth, it)| Offer { round: nth * count + place, ..it }));
        }
        line_up(offers, lot_of(claim, kind))
    }

    /// What the claim has left after it has taken these jobs. It also moves the turns.
    pub(super) fn find_rest(&mut self, claim: &Claim, taken: &[ClaimedJob]) -> Rest {
        let mut rest = self.store_turns(claim, taken);
        let open = claim.kinds.iter().zip(&claim.capacities).filter(|(_, capacity)| **capacity > 0);
        for (kind, _) in open {
            let waiting = self.ready(kind, claim.priority_floor, &claim.skip).filter(|(_, row)| may_take(claim, row));
            let waiting = waiting.filter(|(id, row)| self.is_next(*id, row));
            let most = if self.live.has_had_lanes { usize::MAX } else { 1 };
            let lanes = BTreeSet::from_iter(waiting.take(most).map(|(_, row)| row.lane()));
            let rooms = Vec::from_iter(lanes.iter().filter(|lane| !lane.is_empty()).map(|lane| self.room(kind, lane)));

            // A full claim reports what it has read at its start.
            let has_job = lanes.contains("")
                || rooms.iter().any(|room| room.jobs() > 0)
                || taken.len() == claim.size() && taken.iter().any(|job| job.kind == *kind && !job.has_lane());
            let own = self.room(kind, "");
            let opens_at = match rooms.iter().filter_map(|room| room.opens_at).min() {
                _ if has_job => own.opens_at,
                first => first.map(|at| at.max(own.opens_at.unwrap_or_default())),
            };
            if let Some(at) = opens_at {
                let gap = self.gap_of_kind(kind).filter(|_| own.opens_at == opens_at);
                rest.timed.push(Timed { kind: kind.to_string(), opens_in: at.saturating_sub(self.now), gap });
            } else if has_job {
                if own.permits == 0 { &mut rest.full } else { &mut rest.ready }.push(kind.to_string());
            }
        }
        rest.has_used_rates = taken.iter().any(|job| self.has_rate_or_order(&job.kind));
        rest.are_locked = taken.is_empty() && !rest.has_moved_turns;
        let asked = claim.kinds.iter().filter(|kind| claim.purpose == Purpose::Probe && self.has_rate_or_order(kind));
        rest.with_rate_or_order = asked.map(ToString::to_string).collect();
        rest
    }
}
