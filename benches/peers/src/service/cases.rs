//! The situations of the service.

use std::time::Duration;

use super::kinds::{WITH_LIMIT, WITH_RATE};

#[derive(Clone, Copy)]
pub(super) struct Case {
    pub(super) name: &'static str,
    pub(super) workers: usize,
    /// Requests a second.
    pub(super) rate: f64,
    pub(super) work: Work,
    pub(super) beside: Option<Beside>,
    /// The other queues that run it, too.
    pub(super) peers: &'static [&'static str],
    /// Opens connections, makes plans, and lets the workers adapt.
    pub(super) warm_up: Duration,
}

/// What the requests enqueue. Each worker serves all kinds in any case.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Work {
    /// Only kinds without limits and batches get jobs.
    Plain,
    AllKinds,
    /// The same, but some jobs fail once or are delayed, batches linger, and one kind is a workflow.
    Eventful,
}

#[derive(Clone, Copy)]
pub(super) enum Beside {
    /// An open snapshot keeps the dead rows of so many jobs, as it does late in a dump.
    Snapshot { jobs: usize },
    /// So many jobs wait behind the limit of this kind.
    Import { jobs: usize, kind: usize },
}

const USUAL: Case = Case {
    name: "125 jobs a second",
    workers: 8,
    rate: 125.0,
    work: Work::AllKinds,
    beside: None,
    peers: &[],
    warm_up: Duration::from_secs(5),
};

const SLOW_TO_SETTLE: Case = Case { warm_up: Duration::from_secs(12), ..USUAL };
const SNAPSHOT: Case = Case { beside: Some(Beside::Snapshot { jobs: 200_000 }), ..SLOW_TO_SETTLE };

const fn import(name: &'static str, kind: usize) -> Case {
    Case { name, work: Work::Plain, beside: Some(Beside::Import { jobs: 10_000, kind }), ..USUAL }
}

/// The first is the reference for all others.
pub(super) const CASES: [Case; 9] = [
    Case { peers: &["riverqueue", "graphile_worker"], ..USUAL },
    Case { name: "400 jobs a second", rate: 400.0, peers: &["riverqueue"], ..USUAL },
    Case { name: "20 jobs a second", rate: 20.0, peers: &["riverqueue"], ..SLOW_TO_SETTLE },
    Case { name: "32 workers", workers: 32, peers: &["riverqueue"], ..SLOW_TO_SETTLE },
    Case { name: "a snapshot", ..SNAPSHOT },
    import("an import under a rate", WITH_RATE),
    import("an import under `in_all(40)`", WITH_LIMIT),
    Case { name: "retries and waits", work: Work::Eventful, ..USUAL },
    Case { name: "retries, waits and a snapshot", work: Work::Eventful, ..SNAPSHOT },
];
