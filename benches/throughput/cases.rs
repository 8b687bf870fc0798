//! The cases of the bench.

use std::thread;
use std::time::Duration;

use serde_json::{Value, json};

use crate::support::Result;
use crate::support::nothing::PAYLOAD;
use crate::support::options::Options;

/// Jobs at a time beside busy processes. With this few, the worker often waits for a processor.
const CROWDED: usize = 16;

/// A round does not start if it would probably take longer than this.
const AT_MOST_SECONDS: usize = 300;

#[derive(Debug)]
pub(crate) struct Settings {
    /// The jobs of a case with 64 slots or more. Slower cases have fewer.
    jobs: usize,
    pub(crate) rounds: usize,
    concurrency: Vec<usize>,
    processes: Vec<usize>,
    /// The processes that compute beside the worker, in the busy cases.
    busy: usize,
    pub(crate) at_most: Duration,
    filter: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Who {
    Reference,
    Blocking,
    Async,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Case {
    pub(crate) who: Who,
    /// Jobs that are taken at once on each connection.
    pub(crate) concurrency: usize,
    /// The connections of the reference, or the workers. Each worker has a process of its own.
    pub(crate) count: usize,
    /// The processes that compute beside it.
    pub(crate) busy: usize,
    pub(crate) lanes: Lanes,
    pub(crate) fetches_ahead: bool,
}

/// The lanes and limits of the jobs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Lanes {
    None,
    /// None, but the jobs cycle through 20 kinds.
    Kinds,
    /// A limit for the whole kind that is never reached.
    Limit,
    /// One lane, as in the import of one customer.
    One,
    /// 1,000 lanes.
    Many,
    /// 1,000 lanes with a limit for each.
    Limits,
}

impl Settings {
    pub(crate) fn new(options: &Options) -> Result<Self> {
        let seconds = options.count("SECONDS", AT_MOST_SECONDS, AT_MOST_SECONDS)?;
        let more_than_cores = thread::available_parallelism().map_or(1, usize::from) + 1;
        Ok(Self {
            jobs: options.count("JOBS", 100_000, 1_000)?,
            rounds: options.count("ROUNDS", 3, 1)?,
            concurrency: options.counts("CONCURRENCY", &[1, 16, 64, 256], &[16])?,
            processes: options.counts("PROCESSES", &[1, 2], &[1, 2])?,
            busy: options.count("BUSY", more_than_cores, 1)?,
            at_most: Duration::from_secs(seconds.try_into()?),
            filter: options.filter.clone(),
        })
    }

    pub(crate) fn json(&self) -> Value {
        json!({
            "jobs": self.jobs, "rounds": self.rounds, "concurrency": self.concurrency, "processes": self.processes,
            "busy": self.busy,
            "payload_bytes": PAYLOAD,
        })
    }

    /// All cases, in the order of a round. Cases that are compared run side by side.
    pub(crate) fn cases(&self) -> Vec<Case> {
        let mut cases = vec![Case::SINGLE, Case::BATCHED];
        for concurrency in self.concurrency.iter().copied() {
            for count in self.processes.iter().copied() {
                cases.extend(Who::ALL.map(|who| Case { who, concurrency, count, ..Case::USUAL }));
            }
        }
        cases.extend(Who::ALL.map(|who| Case { who, busy: self.busy, ..Case::USUAL }));
        for lanes in [Lanes::Limit, Lanes::One, Lanes::Many, Lanes::Limits] {
            cases.extend([Who::Blocking, Who::Async].map(|who| Case { who, lanes, ..Case::USUAL }));
        }
        cases.extend(self.processes.iter().map(|&count| Case { count, lanes: Lanes::Kinds, ..Case::USUAL }));
        let ahead = Case { fetches_ahead: true, ..Case::USUAL };
        cases.push(Case { who: Who::Blocking, ..ahead });
        cases.extend(self.processes.iter().map(|&count| Case { count, ..ahead }));
        cases.extend([Lanes::One, Lanes::Many, Lanes::Kinds].map(|lanes| Case { lanes, ..ahead }));
        cases.retain(|case| self.filter.split(',').any(|part| format!("{}$", case.name()).contains(part)));
        cases
    }

    pub(crate) fn jobs(&self, case: Case) -> usize {
        // One job at a time takes ten times as long as many do.
        let part = match (case.busy, case.concurrency, case.count) {
            (1.., ..) | (0, 1, 1..4) => 10,
            (0, 1, _) => 5,
            (0, 2..64, _) => 2,
            _ => 1,
        };
        self.jobs.div_ceil(part)
    }
}

impl Case {
    pub(crate) const USUAL: Self =
        Self { who: Who::Async, concurrency: CROWDED, count: 1, busy: 0, lanes: Lanes::None, fetches_ahead: false };
    /// The code that most people write: one job at a time, on sixteen connections.
    pub(crate) const SINGLE: Self = Self { who: Who::Reference, concurrency: 1, count: 16, ..Self::USUAL };
    /// Code that is written for speed.
    pub(crate) const BATCHED: Self = Self { who: Who::Reference, concurrency: 256, count: 4, ..Self::USUAL };

    /// A name such as `async/256/2`: the front-end, the jobs at a time and the processes.
    /// `/busy` follows if other processes compute, and `/lanes` and the like if the jobs have them.
    /// `/ahead` comes last if the workers fetch ahead.
    pub(crate) fn name(self) -> String {
        let busy = if self.busy > 0 { "/busy" } else { "" };
        let ahead = if self.fetches_ahead { "/ahead" } else { "" };
        format!("{}/{}/{}{busy}{}{ahead}", self.who.name(), self.concurrency, self.count, self.lanes.name())
    }

    /// The reference with as many jobs at a time on as many connections. With lanes, limits or `fetch_ahead`, it is the same
    /// worker without them.
    pub(crate) fn same(self) -> Self {
        if self.lanes == Lanes::None && !self.fetches_ahead {
            Self { who: Who::Reference, ..self }
        } else {
            Self { lanes: Lanes::None, fetches_ahead: false, ..self }
        }
    }

    pub(crate) fn processes(self) -> usize {
        if self.who == Who::Reference { 1 } else { self.count }
    }
}

impl Lanes {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::None => "",
            Self::Kinds => "/kinds",
            Self::Limit => "/limit",
            Self::One => "/one-lane",
            Self::Many => "/lanes",
            Self::Limits => "/lanes+limits",
        }
    }
}

impl Who {
    pub(crate) const ALL: [Self; 3] = [Self::Reference, Self::Blocking, Self::Async];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Reference => "reference",
            Self::Blocking => "blocking",
            Self::Async => "async",
        }
    }
}
