//! Observers: code of the application's that hears each event.

use std::fmt;
use std::sync::Arc;

use log::Level;
use parking_lot::Mutex;

use crate::job::enqueued::{Effect, Enqueued};
use crate::panic_boundary::{Contained, guarded, log_safely};

pub use super::event::Event;

/// Gets the events of a worker or a queue. Give observers to their builders with `observer`.
///
/// A closure can be an observer. An event that reports a write is sent after the database has confirmed the write.
///
/// Observers are called one after another on a thread of their own. So a slow observer delays no job and no lease. If
/// an observer panics, the panic is logged, and the next event is sent as usual.
///
/// At most 10,000 events wait for the observers. Further events are dropped, and [`Event::Missed`] says how many. The
/// last event is never dropped. When a worker stops or a queue is dropped, the waiting events are sent first. A worker
/// waits up to 300 ms for this.
///
/// ```
/// use venturi::monitor::{Event, Observed};
///
/// let failures = |observed: &Observed<'_>| {
///     if let Event::Settled { job, kind, outcome, ran, .. } = observed.event {
///         println!("{:?}: job {job} ({kind}) {outcome} after {ran:?}", observed.worker);
///     }
/// };
/// # fn observer(_: impl venturi::monitor::Observer) {}
/// # observer(failures);
/// ```
pub trait Observer: Send + Sync + 'static {
    /// Handles one event.
    fn observe(&self, observed: &Observed<'_>);

    /// Learns whose events will follow. By default it does nothing.
    ///
    /// It is called once, when the queue is built or the worker starts, and delays that start. A panic is logged. An
    /// observer that wraps another one should pass this call on.
    fn attach_to(&self, _source: &EventSource<'_>) {}
}

impl<F: Fn(&Observed<'_>) + Send + Sync + 'static> Observer for F {
    fn observe(&self, observed: &Observed<'_>) {
        self(observed);
    }
}

/// An event, and the worker that sent it.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Observed<'a> {
    /// The worker's name, as in the column `claimed_by`. `None` means that a queue sent the event.
    pub worker: Option<&'a str>,
    /// The event.
    pub event: &'a Event,
}

/// The worker or queue whose events an [`Observer`] gets.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct EventSource<'a> {
    /// The name of its schema.
    pub schema: &'a str,
    /// The kinds that the worker has registered. A queue has none.
    pub kinds: &'a [&'static str],
    #[cfg_attr(
        not(any(feature = "metrics-0_24", feature = "metrics-0_25")),
        expect(dead_code, reason = "for `Metrics`")
    )]
    pub(crate) counters: &'a Counters,
}

type Counter = Arc<dyn Fn(&str, Effect) + Send + Sync>;

/// The functions that count each task that the application enqueues in its own transaction. They
/// run on the caller's thread. Such a task has no event, because it may be rolled back.
#[derive(Default)]
pub(crate) struct Counters(Mutex<Vec<Counter>>);

impl Counters {
    #[cfg(any(feature = "metrics-0_24", feature = "metrics-0_25"))]
    pub(crate) fn add(&self, counter: Counter) {
        self.0.lock().push(counter);
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.lock().is_empty()
    }

    pub(crate) fn count(&self, kind: &str, tasks: &[Enqueued]) {
        let counters = self.0.lock().clone();
        for counter in counters {
            // The recorder is code of the application's.
            if let Err(panic) = guarded(|| tasks.iter().for_each(|task| counter(kind, task.effect))) {
                log_safely(Level::Error, format_args!("the recorder of metrics {panic}"));
            }
        }
    }
}

// A panic leaves the list complete, and an observer may hold an `EventSource` across
// `catch_unwind`.
impl std::panic::RefUnwindSafe for Counters {}

impl fmt::Debug for Counters {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Counters").finish_non_exhaustive()
    }
}

/// Contained, because observers may be dropped late and together. A panic in one `drop` must not disturb the others.
impl<O: Observer> Observer for Contained<O> {
    fn observe(&self, observed: &Observed<'_>) {
        if let Some(observer) = &self.0 {
            observer.observe(observed);
        }
    }

    fn attach_to(&self, source: &EventSource<'_>) {
        if let Some(observer) = &self.0 {
            observer.attach_to(source);
        }
    }
}

/// The observers of one worker or queue. Cheap to clone.
#[derive(Clone, Default)]
pub(crate) struct Observers(pub(crate) Vec<Arc<dyn Observer>>);

impl Observers {
    pub(crate) fn add(&mut self, observer: impl Observer) {
        self.0.push(Arc::new(Contained::new(observer)));
    }

    pub(crate) fn attach(&self, source: &EventSource<'_>) {
        for observer in &self.0 {
            if let Err(panic) = guarded(|| observer.attach_to(source)) {
                log_safely(Level::Error, format_args!("an observer {panic}"));
            }
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl fmt::Debug for Observers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} observers", self.0.len())
    }
}
