//! Turns events into events of the `tracing` crate.

use std::collections::BTreeMap;

use log::Level;
use log::kv::{self, Key, Source, Value, VisitSource};

use super::Tracing;
use crate::events::logging::EventFields;
use crate::events::observer::{Observed, Observer};

/// The key-values of an event, as in its log record.
#[derive(Default)]
struct FieldValues<'a>(BTreeMap<String, Value<'a>>);

impl<'kvs> VisitSource<'kvs> for FieldValues<'kvs> {
    fn visit_pair(&mut self, key: Key<'kvs>, value: Value<'kvs>) -> Result<(), kv::Error> {
        self.0.insert(key.as_str().to_owned(), value);
        Ok(())
    }
}

impl FieldValues<'_> {
    fn text(&self, key: &str) -> Option<&str> {
        self.0.get(key)?.to_borrowed_str()
    }

    fn number(&self, key: &str) -> Option<i64> {
        self.0.get(key)?.to_i64()
    }

    fn seconds(&self, key: &str) -> Option<f64> {
        self.0.get(key)?.to_f64()
    }
}

/// Emits a tracing event. `tracing` needs the level and the field names at compile time, so this lists all fields of
/// all events.
macro_rules! tell {
    ($level:expr, $pairs:expr, $event:expr) => {
        tracing::event!(
            target: "venturi::event",
            $level,
            event = $pairs.text("event"),
            worker = $pairs.text("worker"),
            job = $pairs.number("job"),
            run = $pairs.number("run"),
            kind = $pairs.text("kind"),
            lane = $pairs.text("lane"),
            outcome = $pairs.text("outcome"),
            effect = $pairs.text("effect"),
            waited_seconds = $pairs.seconds("waited_seconds"),
            ran_seconds = $pairs.seconds("ran_seconds"),
            reason = $pairs.text("reason"),
            status = $pairs.text("status"),
            step = $pairs.text("step"),
            attempt = $pairs.number("attempt"),
            child_kind = $pairs.text("child_kind"),
            what = $pairs.text("what"),
            link = $pairs.text("link"),
            statement = $pairs.text("statement"),
            error = $pairs.text("error"),
            retry_in_seconds = $pairs.seconds("retry_in_seconds"),
            slots = $pairs.number("slots"),
            state = $pairs.text("state"),
            "async" = $pairs.number("async"),
            blocking = $pairs.number("blocking"),
            count = $pairs.number("count"),
            events = $pairs.number("events"),
            ready = $pairs.number("ready"),
            scheduled = $pairs.number("scheduled"),
            claimed = $pairs.number("claimed"),
            dead = $pairs.number("dead"),
            oldest_ready_seconds = $pairs.seconds("oldest_ready_seconds"),
            "{}",
            $event
        )
    };
}

impl Observer for Tracing {
    fn observe(&self, observed: &Observed<'_>) {
        let fields = EventFields(*observed);
        let mut pairs = FieldValues::default();
        if fields.visit(&mut pairs).is_err() {
            return; // `FieldValues` never fails.
        }
        match observed.event.level() {
            Level::Error => tell!(tracing::Level::ERROR, pairs, observed.event),
            Level::Warn => tell!(tracing::Level::WARN, pairs, observed.event),
            Level::Info => tell!(tracing::Level::INFO, pairs, observed.event),
            Level::Debug | Level::Trace => tell!(tracing::Level::DEBUG, pairs, observed.event),
        }
    }
}

#[cfg(test)]
mod tests;
