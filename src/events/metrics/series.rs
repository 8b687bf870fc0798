//! Changes a series in the recorder, with the labels that all series of one observer share.

use std::sync::OnceLock;
use std::time::Duration;

use super::facades::{self, Change, Label};
use crate::connection::database::DEFAULT_SCHEMA;

#[derive(Clone, Debug, Default)]
pub(super) struct Series {
    /// The labels that the application has chosen.
    common: Vec<Label>,
    schema: OnceLock<Label>,
}

impl Series {
    pub(super) fn set_label(&mut self, name: &'static str, value: &str) {
        self.common.retain(|label| label.name != name);
        self.common.push(Label::new(name, value.to_owned()));
    }

    /// The default schema has no label, so that its series are those of earlier releases.
    pub(super) fn set_schema(&self, schema: &str) {
        if schema != DEFAULT_SCHEMA {
            self.schema.get_or_init(|| Label::new("schema", schema.to_owned()));
        }
    }

    pub(super) fn count(&self, name: &'static str, own: &[Label], more: u64) {
        self.apply(name, own, Change::Count(more));
    }

    pub(super) fn add_to_gauge(&self, name: &'static str, own: &[Label], more: f64) {
        self.apply(name, own, Change::AddToGauge(more));
    }

    pub(super) fn set_gauge(&self, name: &'static str, own: &[Label], value: impl Into<f64>) {
        self.apply(name, own, Change::SetGauge(value.into()));
    }

    pub(super) fn record(&self, name: &'static str, own: &[Label], time: Duration) {
        self.apply(name, own, Change::Record(time.as_secs_f64()));
    }

    /// No label occurs twice, because Prometheus would reject the whole scrape.
    fn apply(&self, name: &'static str, own: &[Label], change: Change) {
        let mut labels = Vec::from_iter(own);
        for label in self.common.iter().chain(self.schema.get()) {
            if labels.iter().all(|earlier| earlier.name != label.name) {
                labels.push(label);
            }
        }
        facades::apply(name, &labels, change);
    }
}
