//! A run of an async handler, from decoding the task to the report.

use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::sync::Arc;

use crate::features::workflow::calls::ending::outcome;
use crate::features::workflow::steps::Steps;
use crate::handler::AsyncHandler;
use crate::handler::context::{Context, WorkerHandle};
use crate::handler::middleware::{AsyncNext as Next, unpanicked};
use crate::handler::outcome::{Outcome, TaskError};
use crate::handler::report::{RunEnd, RunReport};
use crate::handler::run::{DecodedJob, conclude, prepare};
use crate::job::claimed::ClaimedJob;
use crate::panic_boundary::{Contained, GuardedFuture, guarded};

/// A run of any kind. It begins when it is first polled.
pub(super) type Run = Pin<Box<dyn Future<Output = RunReport> + Send>>;

/// Makes the run of a job of one kind.
pub(super) type Runner<S> = fn(ClaimedJob, WorkerHandle, Arc<Contained<S>>) -> Run;

/// The [`Runner`] of the task `T`. The future never panics, neither when it is polled nor when it is dropped.
pub(super) fn run<S, T>(job: ClaimedJob, worker: WorkerHandle, state: Arc<Contained<S>>) -> Run
where
    S: Send + Sync + 'static,
    T: AsyncHandler<S>,
{
    Box::pin(async move {
        let Some(state) = &state.0 else { return RunReport::new(RunEnd::NotStarted) };
        let report = attempt::<S, T>(job, worker, state).await;
        report.unwrap_or_else(|panic| RunReport::new(RunEnd::Panicked(panic)))
    })
}

/// Returns the text of the first panic as an error.
async fn attempt<S, T>(job: ClaimedJob, worker: WorkerHandle, state: &S) -> Result<RunReport, String>
where
    S: Sync,
    T: AsyncHandler<S>,
{
    let DecodedJob { task, context } = match guarded(|| prepare::<T>(&job, worker))? {
        Ok(prepared) => prepared,
        Err(undecodable) => return Ok(undecodable),
    };
    // The context is dropped before the task, as below. Both are contained, because dropping an unfinished run drops a
    // future, a context and a task one after the other, and each may panic.
    let (mut task, mut context) = (Contained::new(task), Contained::new(context));
    let result = match (&task.0, &mut context.0) {
        (Some(task), Some(context)) => handle(task, job.payload.get(), context, state).await,
        _ => return Ok(RunReport::new(RunEnd::Discarded)),
    };
    let report = match (result, &mut context.0) {
        (Ok(result), Some(context)) => guarded(|| conclude(context, result)),
        (result, _) => result.map(|_| RunReport::new(RunEnd::Discarded)),
    };
    // The first panic counts.
    let dropped: Result<(), String> = [context.end(), task.end()].into_iter().collect();
    report.and_then(|report| dropped.map(|()| report))
}

async fn handle<S, T>(
    task: &T,
    payload: &str,
    context: &mut Context<T::Carry>,
    state: &S,
) -> Result<Result<Outcome, TaskError>, String>
where
    S: Sync,
    T: AsyncHandler<S>,
{
    let handle = async |context: &mut Context<T::Carry>| {
        let steps = context.shared_steps();
        let returned = {
            let mut handler = pin!(task.handle(context, state));
            poll_fn(|cx| {
                let polled = handler.as_mut().poll(cx);
                steps.get().filter(|_| polled.is_pending()).into_iter().for_each(Steps::handler_is_pending);
                polled
            })
            .await
        };
        outcome(context, returned).await
    };
    if !context.layers().surround_futures() {
        return GuardedFuture::new(|| handle(context)).await;
    }
    let (run, layers) = context.surroundings(payload);
    let handler = async { unpanicked(GuardedFuture::new(|| handle(context)).await) };
    Ok(Next::new(&run, &layers, handler).run().await)
}

#[cfg(test)]
mod tests;
