//! The settings of a queue.

use std::time::Duration;

use crate::limits::MAX_PAYLOAD;

use super::call::Request;

/// Long enough for a restart of the server, and short enough for a user who waits for a web page.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(10);
const MIN_TIMEOUT: Duration = Duration::from_millis(10);
const MAX_TIMEOUT: Duration = Duration::from_secs(3_600);

/// More often than any metrics are read, and so seldom that they tell nothing.
const MIN_WATCH: Duration = Duration::from_millis(100);
const MAX_WATCH: Duration = Duration::from_secs(86_400);

/// PostgreSQL takes up to 1 GB in a statement, and a payload is copied several times before it is sent.
const LARGEST_PAYLOAD: usize = 100_000_000;

/// Sixteen of the largest batches.
const DEFAULT_MAX_WAITING: usize = 128_000_000;

/// The settings of a `Queue`. The setters keep them within their bounds.
#[derive(Clone, Copy, Debug)]
pub(crate) struct QueueSettings {
    pub(crate) timeout: Duration,
    pub(crate) max_payload: usize,
    pub(crate) max_waiting: usize,
    pub(crate) notify: bool,
    /// The time between two counts of the jobs. `None` means that the queue counts none.
    pub(crate) watch: Option<Duration>,
    /// Whether the queue has an observer.
    pub(crate) observed: bool,
    /// There was only a standby when the queue connected. Calls that write fail at once instead of waiting for a
    /// primary.
    pub(crate) reading: bool,
    /// The current connection leads to a pooler.
    pub(crate) pooled: bool,
}

impl Default for QueueSettings {
    fn default() -> Self {
        Self {
            timeout: DEFAULT_TIMEOUT,
            max_payload: MAX_PAYLOAD,
            max_waiting: DEFAULT_MAX_WAITING,
            notify: true,
            watch: None,
            observed: false,
            reading: false,
            pooled: false,
        }
    }
}

impl QueueSettings {
    pub(crate) fn set_timeout(&mut self, timeout: Duration) {
        self.timeout = timeout.clamp(MIN_TIMEOUT, MAX_TIMEOUT);
    }

    pub(crate) fn set_watch(&mut self, every: Duration) {
        self.watch = Some(every.clamp(MIN_WATCH, MAX_WATCH));
    }

    /// How long a call waits. `connect` waits for a probe, which has at least the default time.
    pub(super) fn timeout_of(&self, request: &Request) -> Duration {
        match request {
            Request::Probe => self.timeout.max(DEFAULT_TIMEOUT),
            _ => self.timeout,
        }
    }

    pub(crate) fn set_max_payload(&mut self, bytes: usize) {
        self.max_payload = bytes.clamp(1, LARGEST_PAYLOAD);
    }
}

/// The setters of a builder that has the fields `settings: QueueSettings`, `observers: Observers` and `trace_hook: TraceHook`.
///
/// Both front-ends use it, so they have the same settings.
#[cfg(feature = "driver")]
macro_rules! queue_knobs {
    () => {
        /// How long a call waits for a server that can't be reached or rejects work for now. Default: 10 seconds.
        ///
        /// Then it fails, an enqueue with [`ErrorKind::NotEnqueued`](crate::ErrorKind::NotEnqueued). Once the call's
        /// statement is sent, it waits for the reply, for up to 12 seconds. `connect` waits for at least 10 seconds.
        ///
        /// Range 10 ms to 1 hour. Values outside are clamped.
        #[must_use]
        pub fn timeout(mut self, timeout: std::time::Duration) -> Self {
            self.settings.set_timeout(timeout);
            self
        }

        /// How many bytes the JSON text of a payload may have. Default: 1,000,000.
        ///
        /// A longer payload is rejected with [`ErrorKind::Payload`](crate::ErrorKind::Payload). Keep large data
        /// elsewhere, and put its id into the payload. A payload has to reach the server within the 10 seconds that a
        /// statement may take.
        ///
        /// Range 1 to 100,000,000. Values outside are clamped.
        #[must_use]
        pub fn max_payload(mut self, bytes: usize) -> Self {
            self.settings.set_max_payload(bytes);
            self
        }

        /// How many bytes all waiting calls may hold together. Default: 128,000,000.
        ///
        /// More calls are rejected with [`ErrorKind::Overloaded`](crate::ErrorKind::Overloaded). So the memory of
        /// waiting calls is bounded while the server is unreachable. Each job counts its payload and about 200 bytes.
        ///
        /// When no other call waits, a call of any size is accepted. So 0 means one call at a time.
        #[must_use]
        pub fn max_waiting(mut self, bytes: usize) -> Self {
            self.settings.max_waiting = bytes;
            self
        }

        /// Passes the events of this queue to an [`Observer`](crate::Observer). Default: events are only logged.
        ///
        /// You may add several observers. They are called in that order, on a thread named `venturi-observer`.
        #[must_use]
        pub fn observer(mut self, observer: impl $crate::events::observer::Observer) -> Self {
            self.observers.add(observer);
            self.settings.observed = true;
            self
        }

        /// Gives each job the trace context that this function returns, such as the W3C `traceparent` of the current
        /// span. Default: a job has only the context of [`Submit::trace`](crate::Submit::trace), which takes precedence.
        ///
        /// The function is called once for each call that enqueues, on the caller's thread and inside the caller's span.
        /// This includes calls in your own transaction, but not schedules.
        ///
        /// If it panics, or returns more than 512 bytes or a control character, a warning is logged and the jobs are
        /// stored without its context.
        #[must_use]
        pub fn trace_with(mut self, current: impl Fn() -> Option<String> + Send + Sync + 'static) -> Self {
            self.trace_hook = $crate::queue::trace_hook::TraceHook::new(current);
            self
        }

        /// Counts the jobs of each kind at this interval, and passes the counts to the observers as
        /// [`Event::Counted`](crate::Event::Counted). Default: never.
        ///
        /// With `Metrics` as an observer, they become gauges. All queues of a schema count the same jobs, so watch from
        /// one process.
        ///
        /// This uses a connection of its own, so no call waits for it. The server needs about 1 ms per 1,000 jobs that
        /// are not completed. After a slow count the queue waits longer, so that counting takes 2 % of the time at
        /// most.
        ///
        /// Range 100 ms to 1 day. Values outside are clamped.
        #[must_use]
        pub fn watch(mut self, every: std::time::Duration) -> Self {
            self.settings.set_watch(every);
            self
        }

        /// Whether to notify workers of new jobs. Default: yes.
        ///
        /// Without notifications, enqueueing is a little cheaper, and workers find new jobs at their next poll, after
        /// `poll_max` at the latest. Turn them off to use `enqueue_with` in a two-phase commit, because PostgreSQL
        /// rejects `PREPARE TRANSACTION` after a notification.
        #[must_use]
        pub fn notify(mut self, notify: bool) -> Self {
            self.settings.notify = notify;
            self
        }
    };
}
#[cfg(feature = "driver")]
pub(crate) use queue_knobs;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn absurd_settings_are_brought_into_range() {
        let mut settings = QueueSettings::default();
        settings.set_timeout(Duration::ZERO);
        settings.set_max_payload(0);
        assert_eq!((settings.timeout, settings.max_payload), (MIN_TIMEOUT, 1));
        settings.set_timeout(Duration::MAX);
        settings.set_max_payload(usize::MAX);
        assert_eq!((settings.timeout, settings.max_payload), (MAX_TIMEOUT, LARGEST_PAYLOAD));
    }
}
