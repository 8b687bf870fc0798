//! The points at which a crash test interrupts a job.
#![cfg_attr(
    not(all(feature = "testing", feature = "driver")),
    allow(dead_code, reason = "only the test kit plans crashes")
)]

mod switch;

use std::collections::BTreeMap;
use std::fmt;

use parking_lot::Mutex;

pub(crate) use switch::Switch;

/// A moment in a run, with the name of its step.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Moment {
    BeforeStep(String),
    BeforeStore(String),
    AfterStore(String),
    BeforeCommit(String),
    /// With the method that the handler has called.
    BeforeCompletion(&'static str),
    /// With the result in words.
    BeforeResult(String),
    /// Only a test across versions has it, for pauses and handovers. The run is not interrupted, but its worker stops after it.
    AfterResult(String),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Point {
    kind: &'static str,
    moment: Moment,
    /// Counts the jobs and runs that come to it, from 1.
    pub(crate) nth: usize,
}

/// Records the points that the workers of one schema pass, and lets them crash at one.
#[derive(Debug)]
pub(crate) struct Crashes {
    target: Option<Point>,
    /// Leave out the points at which the work of a step is not stored.
    has_atomic_steps: bool,
    passed: Mutex<Passed>,
    /// `None` unless the test goes across versions.
    switch: Option<Switch>,
}

#[derive(Debug, Default)]
struct Passed {
    counts: BTreeMap<(&'static str, Moment), usize>,
    in_order: Vec<Point>,
}

// A panic leaves the locked data complete.
impl std::panic::RefUnwindSafe for Crashes {}

impl Crashes {
    pub(crate) fn at(target: Option<Point>, has_atomic_steps: bool) -> Self {
        Self { target, has_atomic_steps, passed: Mutex::default(), switch: None }
    }

    /// For a test whose target also changes the version.
    pub(crate) fn across_versions(self) -> Self {
        Self { switch: Some(Switch::default()), ..self }
    }

    pub(crate) fn target(&self) -> Option<&Point> {
        self.target.as_ref()
    }

    pub(crate) fn switch(&self) -> Option<&Switch> {
        self.switch.as_ref()
    }

    /// True if the run has to crash here. `drops_work` means that another step is running.
    pub(crate) fn pass(&self, kind: &'static str, moment: Moment, drops_work: bool) -> bool {
        let interrupts = !matches!(moment, Moment::AfterResult(_));
        if self.has_atomic_steps && interrupts && (drops_work || matches!(moment, Moment::BeforeStore(_))) {
            return false;
        }
        if !interrupts && self.switch.is_none() {
            return false;
        }
        let mut passed = self.passed.lock();
        let nth = passed.counts.entry((kind, moment.clone())).or_default();
        *nth += 1;
        let point = Point { kind, moment, nth: *nth };
        let is_target = self.target.as_ref() == Some(&point);
        passed.in_order.push(point);
        drop(passed);
        if let Some(switch) = self.switch().filter(|_| is_target) {
            switch.happen();
        }
        is_target && interrupts
    }

    pub(crate) fn passed(&self) -> Vec<Point> {
        self.passed.lock().in_order.clone()
    }
}

impl fmt::Display for Point {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: ", self.kind)?;
        match &self.moment {
            Moment::BeforeStep(name) => write!(f, "before the step {name:?}"),
            Moment::BeforeStore(name) => write!(f, "after the work of the step {name:?}, before it is stored"),
            Moment::AfterStore(name) => write!(f, "after the step {name:?} is stored"),
            Moment::BeforeCommit(name) => write!(f, "before the commit of the step {name:?}"),
            Moment::BeforeCompletion(method) => write!(f, "before the commit of {method}"),
            Moment::BeforeResult(result) => write!(f, "after the handler, before its {result} is stored"),
            Moment::AfterResult(result) => write!(f, "during its {result}"),
        }?;
        if self.nth > 1 { write!(f, " (visit {})", self.nth) } else { Ok(()) }
    }
}
