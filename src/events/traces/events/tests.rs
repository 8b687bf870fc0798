use std::collections::BTreeSet;
use std::fmt;
use std::sync::{Arc, Mutex};

use tracing::field::{Field, Visit};
use tracing::{Event as TracingEvent, Metadata, Subscriber, span};

use crate::events::logging::tests::one_of_each;

use super::*;

/// A subscriber that keeps all events.
#[derive(Clone, Default)]
struct KeptEvents(Arc<Mutex<Vec<BTreeMap<String, String>>>>);

struct RecordedFields<'a>(&'a mut BTreeMap<String, String>);

impl Visit for RecordedFields<'_> {
    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        self.0.insert(field.name().to_owned(), format!("{value:?}"));
    }
}

impl Subscriber for KeptEvents {
    fn enabled(&self, _: &Metadata<'_>) -> bool {
        true
    }

    fn new_span(&self, _: &span::Attributes<'_>) -> span::Id {
        span::Id::from_u64(1)
    }

    fn record(&self, _: &span::Id, _: &span::Record<'_>) {}

    fn record_follows_from(&self, _: &span::Id, _: &span::Id) {}

    fn event(&self, event: &TracingEvent<'_>) {
        let mut fields = BTreeMap::from([("level".to_owned(), event.metadata().level().to_string())]);
        event.record(&mut RecordedFields(&mut fields));
        self.0.lock().unwrap().push(fields);
    }

    fn enter(&self, _: &span::Id) {}

    fn exit(&self, _: &span::Id) {}
}

#[test]
fn each_event_is_told_once_with_the_fields_of_its_record_in_the_log() {
    let kept = KeptEvents::default();
    tracing::subscriber::with_default(kept.clone(), || {
        one_of_each().iter().for_each(|event| Tracing::new().observe(&Observed { worker: Some("here"), event }));
    });
    let told = kept.0.lock().unwrap();
    assert_eq!(told.len(), one_of_each().len());
    for (event, recorded) in one_of_each().iter().zip(told.iter()) {
        let observed = Observed { worker: Some("here"), event };
        let fields = EventFields(observed);
        let mut pairs = FieldValues::default();
        fields.visit(&mut pairs).unwrap();
        let expected: BTreeSet<_> = pairs.0.keys().map(String::as_str).chain(["level", "message"]).collect();
        assert_eq!(recorded.keys().map(String::as_str).collect::<BTreeSet<_>>(), expected, "{event}");
        assert_eq!(recorded["level"], event.level().as_str());
        assert_eq!(recorded["message"], event.to_string());
        assert_eq!(recorded["event"], format!("{:?}", event.name()));
    }
}
