//! What middleware gets for one call of a batch handler.

use std::fmt;
#[cfg(feature = "async")]
use std::future::poll_fn;
#[cfg(feature = "async")]
use std::pin::Pin;
use std::sync::Arc;

use super::RunInfo;
#[cfg(feature = "driver")]
use super::{BlockingMiddleware, Layers, unpanicked};
#[cfg(feature = "async")]
use super::{BoxedMiddleware, BoxedRun};
use crate::handler::outcome::TaskError;
use crate::job::id::JobId;
#[cfg(feature = "async")]
use crate::panic_boundary::GuardedFuture;
#[cfg(feature = "driver")]
use crate::panic_boundary::guarded;
use crate::sync::Mutex;

/// Copies of the errors that a handler has given to single jobs.
pub(crate) type JobErrors = Arc<Mutex<Vec<(JobId, TaskError)>>>;

/// One call of a batch handler, as middleware sees it.
pub struct BatchInfo<'a> {
    pub(crate) kind: &'static str,
    pub(crate) runs: Vec<RunInfo<'a>>,
    pub(crate) errors: JobErrors,
}

impl<'a> BatchInfo<'a> {
    /// The kind of all its jobs.
    #[must_use]
    pub fn kind(&self) -> &'static str {
        self.kind
    }

    /// The run of each job, in the order in which the handler gets them. There is at least one.
    #[must_use]
    pub fn runs(&self) -> &[RunInfo<'a>] {
        &self.runs
    }

    /// The errors that the handler has given to single jobs with [`end`](crate::BatchJob::end). Read them after `next.run()`,
    /// which returns the error of the whole call.
    ///
    /// Each is a copy with the message of the error and its sources, but without their types.
    #[must_use]
    pub fn errors(&self) -> Vec<(JobId, TaskError)> {
        self.errors.lock().iter().map(|(job, error)| (*job, error.copy())).collect()
    }
}

impl fmt::Debug for BatchInfo<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("BatchInfo").field("kind", &self.kind).field("jobs", &self.runs.len()).finish_non_exhaustive()
    }
}

/// The inner layers and the batch handler.
#[cfg(feature = "driver")]
#[must_use = "the handler is not run unless `run` is called"]
pub struct BlockingBatchNext<'a> {
    batch: &'a BatchInfo<'a>,
    layers: &'a [Arc<dyn BlockingMiddleware>],
    handler: Box<dyn FnOnce() -> Result<(), TaskError> + 'a>,
}

#[cfg(feature = "driver")]
impl<'a> BlockingBatchNext<'a> {
    pub(crate) fn new(
        batch: &'a BatchInfo<'a>,
        layers: &'a Layers,
        handler: impl FnOnce() -> Result<(), TaskError> + 'a,
    ) -> Self {
        Self { batch, layers: &layers.0.blocking, handler: Box::new(handler) }
    }

    /// Runs the inner layers and the handler on this thread. It never panics. A panic is returned as an error.
    ///
    /// # Errors
    /// The error of the whole call. See [`TaskError::is_panic`].
    pub fn run(self) -> Result<(), TaskError> {
        let Self { batch, layers, handler } = self;
        unpanicked(match layers.split_first() {
            None => guarded(handler),
            Some((first, layers)) => guarded(|| first.around_batch(batch, Self { batch, layers, handler })),
        })
    }
}

#[cfg(feature = "driver")]
impl fmt::Debug for BlockingBatchNext<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("BatchNext").field("layers", &self.layers.len()).finish_non_exhaustive()
    }
}

/// The inner layers and the batch handler.
#[cfg(feature = "async")]
#[must_use = "the handler is not run unless `run` is called"]
pub struct AsyncBatchNext<'a> {
    batch: &'a BatchInfo<'a>,
    layers: &'a [Arc<dyn BoxedMiddleware>],
    handler: BoxedRun<'a, ()>,
}

#[cfg(feature = "async")]
impl<'a> AsyncBatchNext<'a> {
    /// `handler` must do nothing before it is polled, and must never panic.
    pub(crate) fn new(
        batch: &'a BatchInfo<'a>,
        layers: &'a Layers,
        handler: impl Future<Output = Result<(), TaskError>> + Send + 'a,
    ) -> Self {
        Self { batch, layers: &layers.0.asynchronous, handler: Box::pin(handler) }
    }

    /// Runs the inner layers and the handler. The future never panics. A panic is returned as an error.
    ///
    /// # Errors
    /// The error of the whole call. See [`TaskError::is_panic`].
    ///
    /// # Cancellation
    /// If you drop this future, the handler's future is dropped, too. The call continues until the layer returns.
    pub fn run(self) -> impl Future<Output = Result<(), TaskError>> + Send + use<'a> {
        let Self { batch, layers, handler } = self;
        let Some((first, layers)) = layers.split_first() else { return handler };
        let next = Self { batch, layers, handler };
        let mut layer = GuardedFuture::new(move || first.around_batch(batch, next));
        let polled: BoxedRun<'a, ()> = Box::pin(poll_fn(move |cx| Pin::new(&mut layer).poll(cx).map(unpanicked)));
        polled
    }
}

#[cfg(feature = "async")]
impl fmt::Debug for AsyncBatchNext<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("BatchNext").field("layers", &self.layers.len()).finish_non_exhaustive()
    }
}
