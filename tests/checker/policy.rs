//! The limits and pauses that count, by what the checker has asked for. It never reads them from the server.

use std::collections::{BTreeMap, BTreeSet};

use super::history::{Time, now};
use super::names::Names;
use super::workload::{Caps, Rate};

/// The settings of one kind.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Policy {
    /// The limits that follow from the code of the workers. There are several if it is not certain which workers count.
    pub(super) declared: Vec<Caps>,
    /// The limits in the code of workers that certainly run.
    pub(super) running: Vec<Caps>,
    /// The operator's limits, for the kind and for single lanes.
    pub(super) set: BTreeMap<Option<String>, Caps>,
    pub(super) paused: bool,
    /// The names for which the limits count. There are several if that is not certain, and none before the first worker.
    pub(super) names: BTreeSet<Names>,
    /// The keys of `set` whose limits were set by a call for each name. A name that was not joined has those as its own.
    pub(super) set_twice: BTreeSet<Option<String>>,
}

/// All policies that a kind has had. While a change is on its way, both the old and the new one may count.
#[derive(Debug)]
pub(super) struct Policies(Vec<Era>);

#[derive(Debug)]
struct Era {
    policy: Policy,
    from: Time,
    until: Option<Time>,
}

impl Policy {
    /// True if the limits certainly count for this name.
    pub(super) fn covers(&self, name: Names) -> bool {
        !self.names.is_empty() && self.names.iter().all(|it| it.has(name))
    }

    /// True if the former name is certainly withdrawn, or was never declared.
    pub(super) fn has_only_current_name(&self) -> bool {
        self.names.iter().eq(&[Names::Current])
    }

    /// The limits that may count for a job in this lane.
    pub(super) fn caps(&self, lane: &Option<String>) -> Vec<Caps> {
        let overridden = |caps: Caps, lane| self.set.get(lane).map_or(caps, |set| caps.with(*set));
        let for_lane = |declared: &Caps| {
            let caps = overridden(*declared, &None);
            match lane {
                None => Caps { in_all: caps.in_all, kind_rate: caps.kind_rate, ..Caps::default() },
                Some(_) => overridden(caps, lane),
            }
        };
        self.declared.iter().map(for_lane).collect()
    }

    /// The rates that certainly count for a job in this lane.
    pub(super) fn rates(&self, lane: &Option<String>, limit: fn(&Caps) -> Option<Rate>) -> Vec<Rate> {
        let possible: Vec<_> = self.caps(lane).iter().map(limit).collect();
        let strictest = possible.iter().copied().take(1).filter(|rate| possible.iter().all(|it| it == rate));
        let of_workers = Self { declared: self.running.clone(), ..self.clone() }.caps(lane);
        of_workers.iter().map(limit).chain(strictest).flatten().collect()
    }
}

impl Policies {
    pub(super) fn new(declared: Caps) -> Self {
        let policy = Policy { declared: vec![declared], ..Policy::default() };
        Self(vec![Era { policy, from: Time::UNIX_EPOCH, until: None }])
    }

    pub(super) fn current(&self) -> &Policy {
        &self.0[self.0.len() - 1].policy
    }

    pub(super) fn begin_change(&mut self, change: impl FnOnce(&mut Policy)) {
        let mut policy = self.current().clone();
        change(&mut policy);
        self.0.push(Era { policy, from: now(), until: None });
    }

    pub(super) fn end_change(&mut self) {
        self.0.iter_mut().rev().skip(1).for_each(|era| _ = era.until.get_or_insert_with(now));
    }

    /// The policies that may have counted at some moment between these times.
    pub(super) fn between(&self, from: Time, to: Time) -> impl Iterator<Item = &Policy> {
        self.0.iter().filter(move |era| era.from <= to && era.until.is_none_or(|it| it >= from)).map(|era| &era.policy)
    }

    pub(super) fn had_rate(&self) -> bool {
        let mut all = self.0.iter().flat_map(|era| era.policy.declared.iter().chain(era.policy.set.values()));
        all.any(|caps| caps.lane_rate.or(caps.kind_rate).is_some())
    }

    pub(super) fn had_order(&self) -> bool {
        let mut all = self.0.iter().flat_map(|era| era.policy.declared.iter().chain(era.policy.set.values()));
        all.any(|caps| caps.ordered)
    }

    /// All limits that a job in this lane has ever had.
    pub(super) fn ever(&self, lane: &Option<String>) -> Vec<Caps> {
        self.0.iter().flat_map(|era| era.policy.caps(lane)).collect()
    }
}

impl Caps {
    /// An override changes only the limits that it names. With an order, it also names `stops`.
    pub(super) fn with(self, set: Self) -> Self {
        let order = if set.ordered || set.unordered { set } else { self };
        Self {
            per_lane: set.per_lane.or(self.per_lane),
            in_all: set.in_all.or(self.in_all),
            lane_rate: set.lane_rate.or(self.lane_rate),
            kind_rate: set.kind_rate.or(self.kind_rate),
            ..order
        }
    }

    /// An override under which none of these limits holds a job back.
    pub(super) fn lifting(all: &[Self]) -> Self {
        let (jobs, all) = (1_000_000, all.iter().copied().fold(Self::default(), Self::strictest));
        let rate = Rate { starts: jobs, period: 1, burst: jobs };
        Self {
            per_lane: all.per_lane.and(Some(jobs)),
            in_all: all.in_all.and(Some(jobs)),
            lane_rate: all.lane_rate.and(Some(rate)),
            kind_rate: all.kind_rate.and(Some(rate)),
            unordered: all.ordered,
            ..Self::default()
        }
    }

    pub(super) fn strictest(self, other: Self) -> Self {
        let fewer = |a: Option<u32>, b| a.into_iter().chain(b).min();
        let slower = |a: Rate, b: Rate| {
            let is_a = (u64::from(a.starts) * b.period, a.period) <= (u64::from(b.starts) * a.period, b.period);
            Rate { burst: a.burst.min(b.burst), ..if is_a { a } else { b } }
        };
        Self {
            per_lane: fewer(self.per_lane, other.per_lane),
            in_all: fewer(self.in_all, other.in_all),
            lane_rate: self.lane_rate.into_iter().chain(other.lane_rate).reduce(slower),
            kind_rate: self.kind_rate.into_iter().chain(other.kind_rate).reduce(slower),
            ordered: self.ordered || other.ordered,
            stops: self.stops || other.stops,
            unordered: false,
        }
    }
}

/// The strictest of `certain` and of each choice among the `possible` ones.
pub(super) fn combinations(certain: Option<Caps>, possible: impl IntoIterator<Item = Caps>) -> Vec<Caps> {
    let mut all = Vec::from_iter(certain);
    for caps in possible {
        for new in all.clone().into_iter().chain([certain.unwrap_or_default()]).map(|it| it.strictest(caps)) {
            if !all.contains(&new) {
                all.push(new);
            }
        }
    }
    all
}
