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
        let of_kind = self.set.get(&None).map_or(&self.declared[..], std::slice::from_ref);
        let for_lane = |caps: &Caps| match (lane, self.set.get(lane)) {
            (None, _) => Caps { in_all: caps.in_all, kind_rate: caps.kind_rate, ..Caps::default() },
            (_, Some(own)) => Caps { per_lane: own.per_lane, lane_rate: own.lane_rate, ..*caps },
            (_, None) => *caps,
        };
        of_kind.iter().map(for_lane).collect()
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

    /// All limits that a job in this lane has ever had.
    pub(super) fn ever(&self, lane: &Option<String>) -> Vec<Caps> {
        self.0.iter().flat_map(|era| era.policy.caps(lane)).collect()
    }
}

impl Caps {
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
