//! Passes each change to all enabled versions of the `metrics` crate, because each version has its own global recorder.

use std::borrow::Cow;

#[derive(Clone, Debug)]
pub(super) struct Label {
    pub(super) name: &'static str,
    value: Cow<'static, str>,
}

impl Label {
    pub(super) fn new(name: &'static str, value: impl Into<Cow<'static, str>>) -> Self {
        Self { name, value: value.into() }
    }
}

#[derive(Clone, Copy)]
pub(super) enum Unit {
    Count,
    Seconds,
    Bytes,
}

#[derive(Clone, Copy)]
pub(super) enum Shape {
    Counter,
    Gauge,
    Histogram,
}

#[derive(Clone, Copy)]
pub(super) enum Change {
    Count(u64),
    AddToGauge(f64),
    SetGauge(f64),
    Record(f64),
}

/// Runs the block once for each version, with `$facade` as the name of its crate.
macro_rules! for_each_version {
    ($facade:ident, $block:block) => {
        #[cfg(feature = "metrics-0_24")]
        {
            use ::metrics as $facade;
            $block
        }
        #[cfg(feature = "metrics-0_25")]
        {
            use ::metrics_0_25 as $facade;
            $block
        }
    };
}

pub(super) fn describe(name: &'static str, shape: Shape, unit: Unit, help: &'static str) {
    for_each_version!(facade, {
        let unit = match unit {
            Unit::Count => facade::Unit::Count,
            Unit::Seconds => facade::Unit::Seconds,
            Unit::Bytes => facade::Unit::Bytes,
        };
        match shape {
            Shape::Counter => facade::describe_counter!(name, unit, help),
            Shape::Gauge => facade::describe_gauge!(name, unit, help),
            Shape::Histogram => facade::describe_histogram!(name, unit, help),
        }
    });
}

pub(super) fn apply(name: &'static str, labels: &[&Label], change: Change) {
    for_each_version!(facade, {
        let labels = Vec::from_iter(labels.iter().map(|it| facade::Label::new(it.name, it.value.clone())));
        match change {
            Change::Count(more) => facade::counter!(name, labels).increment(more),
            Change::AddToGauge(less) if less < 0.0 => facade::gauge!(name, labels).decrement(-less),
            Change::AddToGauge(more) => facade::gauge!(name, labels).increment(more),
            Change::SetGauge(value) => facade::gauge!(name, labels).set(value),
            Change::Record(value) => facade::histogram!(name, labels).record(value),
        }
    });
}
