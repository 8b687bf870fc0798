//! What traces and counts the jobs that are enqueued in transactions of the application.
//!
//! `tx.enqueue` has no queue. So it borrows the hooks of the queues and workers of its process.

use std::sync::{Arc, Weak};

use parking_lot::Mutex;

use crate::events::observer::{Counters, EventSource, Observers};
use crate::job::enqueued::Enqueued;
use crate::queue::known_schemas;
use crate::queue::trace_hook::TraceHook;

/// The oldest first.
static LIVING: Mutex<Vec<Weak<Hooks>>> = Mutex::new(Vec::new());

/// Those of one queue or worker.
#[derive(Debug)]
pub(crate) struct Hooks {
    schema: String,
    pub(crate) trace: TraceHook,
    pub(crate) counters: Counters,
}

impl Hooks {
    /// Attaches the observers. Calls without a queue use the result until it is dropped.
    pub(crate) fn share(schema: &str, kinds: &[&'static str], observers: &Observers, trace: TraceHook) -> Arc<Self> {
        known_schemas::note(schema);
        let counters = Counters::default();
        observers.attach(&EventSource { schema, kinds, counters: &counters });
        let hooks = Arc::new(Self { schema: schema.to_owned(), trace, counters });
        if hooks.trace.has_function() || !hooks.counters.is_empty() {
            let mut living = LIVING.lock();
            living.retain(|it| it.strong_count() > 0);
            living.push(Arc::downgrade(&hooks));
        }
        hooks
    }
}

/// The context belongs to the caller, so the function of any queue can tell it.
pub(super) fn current_trace() -> Option<String> {
    let hook = newest(|hooks| hooks.trace.has_function()).map(|hooks| hooks.trace.clone());
    hook.unwrap_or_default().current()
}

/// Only one queue or worker counts, because all of them report to the same recorder.
pub(super) fn count(schema: &str, kind: &str, enqueued: Enqueued) {
    if let Some(hooks) = newest(|hooks| hooks.schema == schema && !hooks.counters.is_empty()) {
        hooks.counters.count(kind, &[enqueued]);
    }
}

fn newest(fits: impl Fn(&Hooks) -> bool) -> Option<Arc<Hooks>> {
    // The last owner drops code of the application's, which must not run under the lock.
    let living = LIVING.lock().clone();
    living.iter().rev().filter_map(Weak::upgrade).find(|hooks| fits(hooks))
}
