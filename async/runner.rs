//! A run of an async handler, from decoding the task to the report.

use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::sync::Arc;

use crate::handler::batch::{BatchCall, BatchRuns, Returned};
use crate::handler::context::{Context, WorkerHandle};
use crate::handler::current::Caller;
use crate::handler::ending::{end_batch, outcome};
use crate::handler::function::lent;
use crate::handler::middleware::batches::AsyncBatchNext;
use crate::handler::middleware::{AsyncNext as Next, Layers, unpanicked};
use crate::handler::outcome::{Outcome, TaskError};
use crate::handler::report::{RunEnd, RunReport};
use crate::handler::run::{DecodedJob, conclude, prepare};
use crate::handler::steps::RunSteps;
use crate::handler::{AsyncBatchHandler, AsyncHandler};
use crate::job::claimed::ClaimedJob;
use crate::job::task::Task;
use crate::panic_boundary::{Contained, GuardedFuture, guarded};
use crate::threads::runner::BlockingRunner;

use super::spawn::BoxFuture;

/// A run of any kind. It begins when it is first polled.
pub(super) type Run = Pin<Box<dyn Future<Output = RunReport> + Send>>;

/// Runs the jobs of one kind of an async worker.
pub(super) enum AnyRunner<S> {
    Future(Runner<S>),
    Thread(BlockingRunner<S>),
}

/// Makes the futures for one kind. They never panic, neither when they are polled nor when they are dropped.
pub(super) enum Runner<S> {
    Job(Box<MakeRun<S>>),
    Batch(fn(BatchRuns, Arc<Contained<S>>) -> BoxFuture),
}

type MakeRun<S> = dyn Fn(ClaimedJob, WorkerHandle, Arc<Contained<S>>) -> Run + Send + Sync;

/// The method of a trait, which borrows the task, or a function, which takes it.
pub(super) trait JobHandler<T: Task, S>: Send + Sync + 'static {
    fn handle<'a>(
        &'a self,
        task: &'a mut Option<T>,
        context: &'a mut Context<T::Carry>,
        state: &'a S,
    ) -> impl Future<Output = Result<Outcome, TaskError>> + Send;
}

struct TraitMethod;

impl<T: AsyncHandler<S>, S: Sync> JobHandler<T, S> for TraitMethod {
    async fn handle<'a>(
        &'a self,
        task: &'a mut Option<T>,
        context: &'a mut Context<T::Carry>,
        state: &'a S,
    ) -> Result<Outcome, TaskError> {
        lent(task.as_ref())?.handle(context, state).await
    }
}

impl<S: Send + Sync + 'static> Runner<S> {
    pub(super) fn of_jobs<T: AsyncHandler<S>>() -> Self {
        Self::of_handler::<T>(TraitMethod)
    }

    pub(super) fn of_handler<T: Task>(handler: impl JobHandler<T, S>) -> Self {
        // What a closure has captured may panic when it is dropped.
        let handler = Arc::new(Contained::new(handler));
        Self::Job(Box::new(move |job, worker, state| run(Arc::clone(&handler), job, worker, state)))
    }

    pub(super) fn of_batches<T: AsyncBatchHandler<S>>() -> Self {
        Self::Batch(run_batch::<S, T>)
    }
}

fn run_batch<S, T>(runs: BatchRuns, state: Arc<Contained<S>>) -> BoxFuture
where
    S: Send + Sync + 'static,
    T: AsyncBatchHandler<S>,
{
    Box::pin(async move {
        let (mut call, payloads) = BatchCall::<T>::new(runs);
        let Some(state) = state.0.as_ref().filter(|_| !call.jobs.is_empty()) else { return };
        let steps = Arc::clone(&call.steps);
        let surroundings = call.surroundings(&payloads, Layers::surround_futures);
        let handler = async {
            let caller = Caller::of_batch(&call.jobs);
            let jobs = call.jobs.as_mut_slice();
            let mut handler = GuardedFuture::new(|| T::handle_batch(jobs, state));
            poll_fn(|cx| {
                let polled = caller.enter(|| Pin::new(&mut handler).poll(cx));
                if polled.is_pending() {
                    // Without the lock, because this calls wakers.
                    let steps = steps.lock().clone();
                    steps.iter().for_each(RunSteps::handler_is_pending);
                }
                polled.map(unpanicked)
            })
            .await
        };
        let returned = match surroundings {
            Some((batch, layers)) => AsyncBatchNext::new(&batch, &layers, handler).run().await,
            None => handler.await,
        };
        end_batch(call, Returned::new(returned)).await;
    })
}

fn run<S, T, H>(handler: Arc<Contained<H>>, job: ClaimedJob, worker: WorkerHandle, state: Arc<Contained<S>>) -> Run
where
    S: Send + Sync + 'static,
    T: Task,
    H: JobHandler<T, S>,
{
    Box::pin(async move {
        let Some((handler, state)) = handler.get().zip(state.get()) else { return RunReport::new(RunEnd::NotStarted) };
        let report = attempt(handler, job, worker, state).await;
        report.unwrap_or_else(|panic| RunReport::new(RunEnd::Panicked(panic)))
    })
}

/// Returns the text of the first panic as an error.
async fn attempt<S: Sync, T: Task>(
    handler: &impl JobHandler<T, S>,
    job: ClaimedJob,
    worker: WorkerHandle,
    state: &S,
) -> Result<RunReport, String> {
    let DecodedJob { task, context } = match guarded(|| prepare::<T>(&job, worker))? {
        Ok(prepared) => prepared,
        Err(undecodable) => return Ok(RunReport::new(undecodable)),
    };
    // The context is dropped before the task, as below. Both are contained, because dropping an unfinished run drops a
    // future, a context and a task one after the other, and each may panic.
    let (mut task, mut context) = (Contained::new(task), Contained::new(context));
    let result = match &mut context.0 {
        Some(context) => handle(handler, &mut task.0, job.payload.get(), context, state).await,
        None => return Ok(RunReport::new(RunEnd::Discarded)),
    };
    let report = match (result, &mut context.0) {
        (Ok(result), Some(context)) => guarded(|| conclude(context, result)),
        (result, _) => result.map(|_| RunReport::new(RunEnd::Discarded)),
    };
    // The first panic counts.
    let dropped: Result<(), String> = [context.end(), task.end()].into_iter().collect();
    report.and_then(|report| dropped.map(|()| report))
}

async fn handle<S: Sync, T: Task>(
    handler: &impl JobHandler<T, S>,
    task: &mut Option<T>,
    payload: &str,
    context: &mut Context<T::Carry>,
    state: &S,
) -> Result<Result<Outcome, TaskError>, String> {
    let handle = async |task: &mut Option<T>, context: &mut Context<T::Carry>| {
        let (caller, steps) = (Caller::of_job(context), context.shared_steps());
        let returned = {
            let mut handler = pin!(handler.handle(task, context, state));
            poll_fn(|cx| {
                let polled = caller.enter(|| handler.as_mut().poll(cx));
                steps.get().filter(|_| polled.is_pending()).into_iter().for_each(RunSteps::handler_is_pending);
                polled
            })
            .await
        };
        outcome(context, returned).await
    };
    if !context.layers().surround_futures() {
        return GuardedFuture::new(|| handle(task, context)).await;
    }
    let (run, layers) = context.surroundings(payload);
    let handler = async { unpanicked(GuardedFuture::new(|| handle(task, context)).await) };
    Ok(Next::new(&run, &layers, handler).run().await)
}

#[cfg(test)]
mod tests;
