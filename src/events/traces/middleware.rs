//! Runs handlers inside their spans.

use log::Level;

use super::Tracing;
use super::spans::WorkSpan;
#[cfg(feature = "async")]
use crate::handler::middleware::batches::AsyncBatchNext;
use crate::handler::middleware::batches::{BatchInfo, BlockingBatchNext};
#[cfg(feature = "async")]
use crate::handler::middleware::{AsyncMiddleware, AsyncNext};
use crate::handler::middleware::{BlockingMiddleware, BlockingNext, RunInfo};
use crate::handler::outcome::{Outcome, TaskError};
use crate::panic_boundary::{guarded, log_safely};

impl BlockingMiddleware for Tracing {
    fn around(&self, run: &RunInfo<'_>, next: BlockingNext<'_>) -> Result<Outcome, TaskError> {
        let mut work = self.start_run(run);
        let result = work.in_scope(|| next.run());
        work.end_run(&result);
        result
    }

    fn around_batch(&self, batch: &BatchInfo<'_>, next: BlockingBatchNext<'_>) -> Result<(), TaskError> {
        let mut work = self.start_batch(batch);
        let result = work.in_scope(|| next.run());
        work.end_batch(batch, &result);
        result
    }
}

#[cfg(feature = "async")]
impl AsyncMiddleware for Tracing {
    fn around(
        &self,
        run: &RunInfo<'_>,
        next: AsyncNext<'_>,
    ) -> impl Future<Output = Result<Outcome, TaskError>> + Send {
        in_span(self.start_run(run), next.run(), WorkSpan::end_run)
    }

    fn around_batch(
        &self,
        batch: &BatchInfo<'_>,
        next: AsyncBatchNext<'_>,
    ) -> impl Future<Output = Result<(), TaskError>> + Send {
        in_span(self.start_batch(batch), next.run(), move |work, result| work.end_batch(batch, result))
    }
}

#[cfg(feature = "async")]
fn in_span<'a, F: Future>(
    mut work: WorkSpan<'a>,
    future: F,
    end: impl Fn(&mut WorkSpan<'a>, &F::Output),
) -> impl Future<Output = F::Output> {
    let mut inside = Box::pin(tracing::Instrument::instrument(future, work.span.clone()));
    std::future::poll_fn(move |cx| {
        let polled = inside.as_mut().poll(cx);
        if let std::task::Poll::Ready(result) = &polled {
            end(&mut work, result);
        }
        polled
    })
}

impl Tracing {
    fn start_run<'a>(&self, run: &'a RunInfo<'_>) -> WorkSpan<'a> {
        let work = WorkSpan::of_run(run);
        if let Some(hook) = &self.on_start {
            call_hook("on_start", || hook(&work.span, run));
        }
        work
    }

    fn start_batch<'a>(&self, batch: &'a BatchInfo<'_>) -> WorkSpan<'a> {
        let work = WorkSpan::of_batch(batch);
        if let Some(hook) = &self.on_batch_start {
            call_hook("on_batch_start", || hook(&work.span, batch));
        }
        work
    }
}

fn call_hook(name: &str, hook: impl FnOnce()) {
    if let Err(panic) = guarded(hook) {
        log_safely(Level::Error, format_args!("the function of Tracing::{name} {panic}"));
    }
}
