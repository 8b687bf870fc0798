//! The situations of the service.

use std::ops::Range;
use std::time::Duration;

use super::kinds::{IN_LANES, NAMES, PLAIN};

/// The default `poll_max` of venturi. Each worker polls in a run of this length.
pub(super) const POLL: Duration = Duration::from_secs(30);

#[derive(Clone, Copy)]
pub(super) struct Case {
    pub(super) name: &'static str,
    pub(super) workers: usize,
    /// The setting of each worker of venturi.
    pub(super) fetch_ahead: usize,
    /// Requests a second.
    pub(super) rate: f64,
    pub(super) work: Work,
    pub(super) beside: Option<Beside>,
    /// The other queues that run it, too.
    pub(super) peers: &'static [&'static str],
    /// Opens connections, makes plans, and lets the workers adapt.
    pub(super) warm_up: Duration,
    /// The time that is measured.
    pub(super) time: Duration,
}

/// What the requests enqueue. Each worker serves all kinds in any case.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Work {
    /// Only kinds without limits and batches get jobs.
    Plain,
    AllKinds,
    /// The same, but some jobs fail once or are delayed, batches linger, and one kind is a workflow.
    Eventful,
    /// The same, and each job of every second kind has a lane. Half of these kinds have
    /// `per_lane(3)`.
    EventfulInLanes,
    /// Every job uses this feature, and no kind has another.
    Every(Feature),
    /// The same in the first kind. The others are plain, and get no jobs.
    OneKind(Feature),
}

impl Work {
    /// The kinds that get jobs.
    pub(super) fn kinds(self) -> Range<usize> {
        match self {
            Self::Plain => PLAIN,
            Self::AllKinds | Self::Eventful | Self::EventfulInLanes | Self::Every(_) => 0..NAMES.len(),
            Self::OneKind(_) => 0..1,
        }
    }

    pub(super) fn is_eventful(self) -> bool {
        matches!(self, Self::Eventful | Self::EventfulInLanes)
    }

    /// For the mix of kinds: the jobs of this kind have lanes.
    pub(super) fn has_lanes(self, kind: usize) -> bool {
        kind == IN_LANES || self == Self::EventfulInLanes && kind.is_multiple_of(2)
    }

    /// For the mix of kinds: this kind has a limit for each lane.
    pub(super) fn limits_lanes(self, kind: usize) -> bool {
        kind == IN_LANES || self == Self::EventfulInLanes && kind.is_multiple_of(4)
    }
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Feature {
    None,
    /// Lanes without limits.
    Lanes,
    PerLane,
    Ordered,
    /// As `PerLane`, but all kinds share the lanes.
    Shared,
    RatePerLane,
    /// As `PerLane`, but with few lanes.
    BusyLanes,
    CompleteVia,
    /// Short steps before the job's work.
    Steps,
    /// An empty child before the job's work.
    Child,
}

#[derive(Clone, Copy)]
pub(super) enum Beside {
    /// An open snapshot keeps the dead rows of so many jobs, as it does late in a dump.
    Snapshot { jobs: usize },
    /// So many jobs wait behind the limit of this kind.
    Import { jobs: usize, kind: usize },
    /// So many jobs of the first kind have a low priority, and take all slots that the requests leave.
    ImportInLanes { jobs: usize, lanes: usize },
    /// One more lane of the first kind cools down, and has one pending job.
    Cooldown,
    /// The service runs beside an open snapshot for minutes, so the dead rows are its own, in all tables.
    Dump,
}

pub(super) const USUAL: Case = Case {
    name: "125 jobs a second",
    workers: 8,
    fetch_ahead: 0,
    rate: 125.0,
    work: Work::AllKinds,
    beside: None,
    peers: &[],
    warm_up: Duration::from_secs(5),
    time: Duration::from_secs(10),
};

pub(super) const SLOW_TO_SETTLE: Case = Case { warm_up: Duration::from_secs(12), ..USUAL };
