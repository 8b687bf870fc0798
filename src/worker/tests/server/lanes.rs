//! Claims through lanes, roughly like the SQL function `claim_jobs`. Nothing runs at the same time.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::job::limits::{Limits, Rate};
use crate::job::task::Priority;
use crate::worker::queries::any_startable::AnyStartable;
use crate::worker::queries::claim::{Claim, Purpose, Round};
use crate::worker::queries::claim_reply::LanesReply;

use super::{Row, Server, State};

/// The ready jobs of a lane, the oldest first.
type Ready = Vec<(Duration, i64)>;

/// The kind and lane of limits, of a count or of a rate. The lane is empty for those of a kind.
type LaneKey = (String, String);

#[derive(Debug, Default)]
pub(crate) struct LanesModel {
    pub(crate) limits: BTreeMap<LaneKey, Limits>,
    /// When the next job may start under a rate.
    next_start: BTreeMap<LaneKey, Duration>,
    /// By kind: the lane that has had the last turn.
    reached: BTreeMap<String, String>,
}

fn is_laneless(row: &Row) -> bool {
    row.lane.as_deref().is_none_or(str::is_empty)
}

fn gap(rate: Rate) -> Duration {
    rate.period / (rate.starts - rate.burst + 1)
}

impl Server {
    pub(crate) fn set_limits(&mut self, kind: &str, limits: Limits) {
        self.lanes.limits.insert((kind.to_owned(), String::new()), limits);
    }

    pub(super) fn has_limits(&self, kind: &str) -> bool {
        self.lanes.limits.keys().any(|(of, _)| of == kind)
    }

    pub(super) fn is_marked(&self, kind: &str) -> bool {
        self.has_limits(kind) || self.kind_needs.get(kind) == Some(&1)
    }

    pub(super) fn has_lanes(&self, kinds: &[&str]) -> bool {
        let waits = |row: &Row| row.state == State::Ready && kinds.contains(&row.kind) && self.needs_lanes(row);
        kinds.iter().any(|kind| self.is_marked(kind)) || self.live.has_had_lanes && self.live.values().any(waits)
    }

    /// Returns true if only a claim through lanes may take this row.
    pub(super) fn needs_lanes(&self, row: &Row) -> bool {
        row.lane.as_ref().is_some_and(|lane| !lane.is_empty()) || self.has_limits(row.kind)
    }

    /// The running jobs of a kind, or of one of its lanes.
    pub(crate) fn running_in(&self, kind: &str, lane: Option<&str>) -> usize {
        let counts = |row: &&Row| {
            let in_lane = lane.is_none_or(|lane| row.lane.as_deref() == Some(lane));
            row.is_claimed() && in_lane && (row.kind == kind || lane.is_some_and(|lane| lane.starts_with('/')))
        };
        self.live.loose().map(|(_, row)| row).filter(counts).count()
    }

    /// How many jobs may start under a rate, and when the next one may.
    fn starts_left(&self, lane_key: &LaneKey, rate: Option<Rate>) -> (usize, Option<Duration>) {
        let Some(rate) = rate else { return (usize::MAX, None) };
        let next = self.lanes.next_start.get(lane_key).copied().unwrap_or_default();
        let due = (0..rate.burst).filter(|nth| next + gap(rate) * *nth <= self.now + gap(rate) * (rate.burst - 1));
        let left = due.count();
        (left, (left == 0).then(|| next.saturating_sub(gap(rate) * (rate.burst - 1))))
    }

    fn limits_of(&self, kind: &str, lane: &str) -> Option<&Limits> {
        [lane, ""].into_iter().find_map(|lane| self.lanes.limits.get(&(kind.to_owned(), lane.to_owned())))
    }

    fn is_ordered(&self, kind: &str) -> bool {
        self.limits_of(kind, "").is_some_and(|limits| limits.ordered)
    }

    /// How many more jobs of a lane may run.
    pub(super) fn permits(&self, kind: &str, lane: &str) -> usize {
        let Some(limits) = self.limits_of(kind, lane).filter(|_| !lane.is_empty()) else { return usize::MAX };
        let ordered = self.is_ordered(kind);
        let retries = |row: &Row| row.state == State::Scheduled && row.run_count > 0 && row.lane() == lane;
        if ordered && self.live.loose().any(|(_, row)| retries(row) && row.kind == kind) {
            return 0;
        }
        let most = limits.per_lane.map(|most| most as usize).into_iter().chain(ordered.then_some(1)).min();
        most.map_or(usize::MAX, |most| most.saturating_sub(self.running_in(kind, Some(lane))))
    }

    fn capacity(&self, kind: &str, lane: &str, free_at: &mut Vec<Duration>) -> usize {
        let Some(limits) = self.limits_of(kind, lane).filter(|_| !lane.is_empty()) else { return usize::MAX };
        let permits = self.permits(kind, lane);
        let (starts, next) = self.starts_left(&(kind.to_owned(), lane.to_owned()), limits.rate_per_lane);
        free_at.extend(next.filter(|_| permits > 0));
        permits.min(starts)
    }

    /// True if the lane of a job has capacity for it, beside the jobs that the same claim starts.
    pub(super) fn fits_lane(&self, row: &Row, starting: &[i64]) -> bool {
        let capacity = self.capacity(row.kind, row.lane(), &mut Vec::new());
        capacity > starting.len()
            || capacity > starting.iter().filter(|id| self.live[*id].is_in(row.kind, row.lane())).count()
    }

    /// True if no other ready job of its lane has to start before it.
    pub(super) fn is_first_in_lane(&self, id: i64, row: &Row, starting: &[i64]) -> bool {
        let by_priority = !self.is_ordered(row.kind);
        let key = |id, row: &Row| (by_priority.then_some(row.priority), row.created, id);
        self.ready(row.kind, 0, starting).all(|(other, it)| it.lane != row.lane || key(id, row) <= key(other, it))
    }

    pub(super) fn has_limit_in_all(&self, kind: &str) -> bool {
        self.limits_of(kind, "").is_some_and(|limits| limits.in_all.is_some() || limits.rate_in_all.is_some())
    }

    pub(super) fn kind_capacity(&self, kind: &str, free_at: &mut Vec<Duration>) -> usize {
        let lane_key = (kind.to_owned(), String::new());
        let Some(limits) = self.lanes.limits.get(&lane_key) else { return usize::MAX };
        let permits =
            limits.in_all.map_or(usize::MAX, |most| (most as usize).saturating_sub(self.running_in(kind, None)));
        let (starts, next) = self.starts_left(&lane_key, limits.rate_in_all);
        free_at.extend(next.filter(|_| permits > 0));
        permits.min(starts)
    }

    pub(crate) fn any_startable(&self, search: &AnyStartable) -> bool {
        self.live.iter().any(|(id, row)| {
            let is_due = row.state == State::Ready || row.state == State::Scheduled && row.visible <= self.now;
            let is_wanted = search.kinds.contains(&row.kind) && self.is_open(row.kind) && !search.skip.contains(id);
            let lane_capacity = || self.capacity(row.kind, row.lane.as_deref().unwrap_or_default(), &mut Vec::new());
            is_due && is_wanted && self.kind_capacity(row.kind, &mut Vec::new()).min(lane_capacity()) > 0
        })
    }

    fn sees_limited_job(&self, claim: &Claim) -> bool {
        let limited_kinds = claim.kinds.iter().filter(|kind| self.has_limits(kind));
        let mut jobs = limited_kinds.flat_map(|kind| self.ready(kind, claim.priority_floor, &claim.skip));
        jobs.any(|(_, row)| self.capacity(row.kind, row.lane.as_deref().unwrap_or_default(), &mut Vec::new()) > 0)
    }

    /// The jobs that such a claim takes.
    pub(super) fn choose_in_lanes(&self, claim: &Claim, round: &Round) -> (Vec<i64>, LanesReply) {
        let want = usize::try_from(claim.want).unwrap();
        let (mut found, mut free_at) = (Vec::new(), Vec::new());
        for ((nth, kind), capacity) in claim.kinds.iter().enumerate().zip(&claim.capacities) {
            if !self.is_open(kind) {
                continue;
            }
            let mut slots = want.min(usize::try_from(*capacity).unwrap()).min(self.kind_capacity(kind, &mut free_at));
            let mut tiers = [Priority::High, Priority::Normal, Priority::Low];
            tiers.rotate_left(round.boost.map_or(0, |it| it.priority_floor.try_into().unwrap()));
            let mut by_priority =
                if slots > 0 || self.has_limits(kind) { self.ready_in_lanes(claim, kind) } else { Default::default() };
            for priority in tiers {
                let lanes = &mut by_priority[usize::from(priority.code().unsigned_abs())];
                // The round begins behind the lane where the last one ended.
                let mut order: Vec<&str> = lanes.keys().copied().collect();
                let after = self.lanes.reached.get(*kind).cloned().unwrap_or_default();
                order.sort_by_key(|lane| (*lane <= after.as_str(), *lane));
                let mut capacities: Vec<usize> =
                    order.iter().map(|lane| self.capacity(kind, lane, &mut free_at)).collect();
                let (mut jobs, mut ages) = (Vec::new(), Vec::new());
                while slots > 0
                    && order.iter().zip(&capacities).any(|(lane, capacity)| *capacity > 0 && !lanes[lane].is_empty())
                {
                    for (lane, capacity) in order.iter().zip(&mut capacities) {
                        let ready = lanes.get_mut(lane).unwrap();
                        if slots > 0 && *capacity > 0 && !ready.is_empty() {
                            let (age, id) = ready.remove(0);
                            (slots, *capacity) = (slots - 1, *capacity - 1);
                            jobs.push((nth, (*lane).to_owned(), id));
                            ages.push(age);
                        }
                    }
                }
                ages.sort_unstable();
                found.extend(ages.into_iter().zip(jobs).map(|(age, job)| (priority, age, job)));
            }
        }
        let is_boosted = |priority: Priority, age| {
            round.boost.is_some_and(|it| {
                (1..=priority.code().into()).contains(&it.priority_floor) && std::time::UNIX_EPOCH + age < it.passed_at
            })
        };
        found.sort_by_key(|(priority, age, _)| (!is_boosted(*priority, *age), *priority, *age));
        let served =
            found.iter().any(|(_, _, (_, _, id))| self.needs_lanes(&self.live[id])) || self.sees_limited_job(claim);
        let (mut capacities, mut starting, mut more) = (claim.encoded_capacities(), Vec::new(), false);
        found.retain(|(_, _, (nth, _, id))| {
            let index = usize::try_from(-capacities[*nth] - 1).unwrap_or(*nth);
            // Another priority or kind may have taken the capacity.
            let fits_lane = self.fits_lane(&self.live[id], &starting);
            more |= !fits_lane;
            let fits = capacities[index] > 0 && fits_lane;
            capacities[index] -= i32::from(fits);
            starting.extend(fits.then_some(*id));
            fits
        });
        more &= found.len() < want;
        let has_capacity = |row: &Row| {
            claim.kinds.iter().zip(&claim.capacities).any(|(kind, capacity)| *kind == row.kind && *capacity > 0)
        };
        let is_asked_for =
            |id| self.live.get(id).is_some_and(|row: &Row| row.state == State::Ready && has_capacity(row));
        let busy = found.len() < want && self.locked.iter().any(is_asked_for);
        found.truncate(want);
        let free_in = free_at.into_iter().min().map(|at| at.saturating_sub(self.now).as_secs_f64());
        let jobs = found.into_iter().map(|(_, _, (_, _, id))| id).collect();
        (jobs, LanesReply { free_in, more, busy, served, ..self.limited_kinds(claim) })
    }

    /// Like `parts/limited_kinds.sql`.
    fn limited_kinds(&self, claim: &Claim) -> LanesReply {
        let permits_of = |kind: &&str| self.limits_of(kind, "")?.in_all?.try_into().ok();
        let permits = claim.kinds.iter().filter(|kind| self.has_limits(kind)).map(permits_of).collect();
        let gap_of = |kind: &&str| self.lanes.limits.get(&((*kind).to_owned(), String::new()))?.rate_in_all.map(gap);
        let gaps =
            claim.kinds.iter().filter(|kind| self.has_limits(kind)).map(|kind| Some(gap_of(kind)?.as_secs_f64()));
        let gaps = gaps.collect();
        let limited = claim.kinds.iter().filter(|kind| self.has_limits(kind)).map(ToString::to_string).collect();
        let asked = claim.kinds.iter().filter(|kind| claim.purpose == Purpose::Probe && self.has_rate_or_order(kind));
        let with_rate_or_order = asked.map(ToString::to_string).collect();
        LanesReply { limited, permits, gaps, with_rate_or_order, ..LanesReply::default() }
    }

    fn has_rate_or_order(&self, kind: &str) -> bool {
        let mut limits = self.lanes.limits.iter().filter(|((of, _), _)| of == kind);
        limits.any(|(_, it)| it.ordered || it.rate_per_lane.is_some() || it.rate_in_all.is_some())
    }

    fn ready_in_lanes<'a>(&'a self, claim: &'a Claim, kind: &'a str) -> [BTreeMap<&'a str, Ready>; 3] {
        let mut tiers: [BTreeMap<&str, Ready>; 3] = Default::default();
        let is_free = |id: &i64, row: &Row| !self.locked.contains(id) && (claim.suspect || row.losses < 2);
        let is_ordered = self.is_ordered(kind);
        for (id, row) in self.ready(kind, claim.priority_floor, &claim.skip).filter(|(id, row)| is_free(id, row)) {
            if is_ordered && !is_laneless(row) && !self.is_first_in_lane(id, row, &[]) {
                continue;
            }
            let lanes = &mut tiers[usize::from(row.priority.code().unsigned_abs())];
            lanes.entry(row.lane.as_deref().unwrap_or_default()).or_default().push((row.created, id));
        }
        tiers.iter_mut().flat_map(BTreeMap::values_mut).for_each(|ready| ready.sort_unstable());
        tiers
    }

    /// Seconds until the next start of this kind and lane, if a rate is used up.
    pub(super) fn free_in(&self, kind: &str, lane: &str) -> Option<f64> {
        let mut free_at = Vec::new();
        self.kind_capacity(kind, &mut free_at);
        self.capacity(kind, lane, &mut free_at);
        free_at.into_iter().min().map(|at| at.saturating_sub(self.now).as_secs_f64())
    }

    /// A job of this kind and lane starts now.
    pub(super) fn count_start(&mut self, kind: &str, lane: &str) {
        self.lanes.reached.insert(kind.to_owned(), lane.to_owned());
        for of in [lane, ""] {
            let own = (kind.to_owned(), of.to_owned());
            let limits =
                self.lanes.limits.get(&own).or_else(|| self.lanes.limits.get(&(kind.to_owned(), String::new())));
            let rate = limits.and_then(|it| if of.is_empty() { it.rate_in_all } else { it.rate_per_lane });
            if let Some(rate) = rate {
                let next = self.lanes.next_start.entry(own).or_default();
                *next = (*next).max(self.now) + gap(rate);
            }
            if lane.is_empty() {
                return;
            }
        }
    }
}
