//! Finds a series in the recorder, with the labels that all series of one observer share.

use std::sync::OnceLock;

use metrics::{Counter, Gauge, Histogram, Label, SharedString, counter, gauge, histogram};

use crate::connection::database::DEFAULT_SCHEMA;

#[derive(Debug, Default)]
pub(super) struct Series {
    /// The labels that the application has chosen.
    common: Vec<Label>,
    schema: OnceLock<Label>,
}

impl Series {
    pub(super) fn set_label(&mut self, name: &'static str, value: &str) {
        self.common.retain(|label| label.key() != name);
        self.common.push(shared_label(name, value));
    }

    /// The default schema has no label, so that its series are those of earlier releases.
    pub(super) fn set_schema(&self, schema: &str) {
        if schema != DEFAULT_SCHEMA {
            self.schema.get_or_init(|| shared_label("schema", schema));
        }
    }

    pub(super) fn counter(&self, name: &'static str, own: &[Label]) -> Counter {
        counter!(name, self.labels(own))
    }

    pub(super) fn gauge(&self, name: &'static str, own: &[Label]) -> Gauge {
        gauge!(name, self.labels(own))
    }

    pub(super) fn histogram(&self, name: &'static str, own: &[Label]) -> Histogram {
        histogram!(name, self.labels(own))
    }

    /// No name occurs twice, because Prometheus would reject the whole scrape.
    fn labels(&self, own: &[Label]) -> Vec<Label> {
        let mut labels = own.to_vec();
        for label in self.common.iter().chain(self.schema.get()) {
            if labels.iter().all(|earlier| earlier.key() != label.key()) {
                labels.push(label.clone());
            }
        }
        labels
    }
}

/// A label whose clones allocate nothing.
fn shared_label(name: &'static str, value: &str) -> Label {
    Label::new(name, SharedString::from_shared(value.into()))
}
