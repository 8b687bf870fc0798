//! A run of a blocking handler, from decoding the task to the report.

use futures_lite::future::block_on;

use crate::handler::batch::{BatchCall, BatchRuns, Returned};
use crate::handler::context::{Context, WorkerHandle};
use crate::handler::current::Caller;
use crate::handler::ending::{end_batch, outcome};
use crate::handler::function::arguments::CallWith;
use crate::handler::function::lent;
use crate::handler::function::returned::IntoOutcome;
use crate::handler::middleware::batches::BlockingBatchNext;
use crate::handler::middleware::{BlockingNext, Layers, unpanicked};
use crate::handler::outcome::{Outcome, TaskError};
use crate::handler::report::{ReportGuard, RunEnd, RunReport};
use crate::handler::run::{DecodedJob, conclude, prepare};
use crate::handler::{BlockingBatchHandler, BlockingHandler};
use crate::job::claimed::ClaimedJob;
use crate::job::task::Task;
use crate::panic_boundary::{Contained, guarded};

/// Runs the jobs of one kind. It never panics.
pub(crate) enum BlockingRunner<S> {
    Job(Box<RunJob<S>>),
    /// The reports that are left are sent when their guards are dropped.
    Batch(fn(BatchRuns, &S) -> Vec<ReportGuard>),
}

type RunJob<S> = dyn Fn(&ClaimedJob, WorkerHandle, &S) -> RunReport + Send + Sync;

/// The method of a trait, which borrows the task, or a function, which takes it.
type JobHandler<'a, T, S> =
    &'a dyn Fn(&mut Option<T>, &mut Context<<T as Task>::Carry>, &S) -> Result<Outcome, TaskError>;

impl<S> BlockingRunner<S> {
    pub(crate) fn of_jobs<T: BlockingHandler<S>>() -> Self {
        Self::Job(Box::new(|job, worker, state| {
            run::<S, T>(job, worker, state, &|task, context, state| lent(task.as_ref())?.handle(context, state))
        }))
    }

    pub(crate) fn of_function<T: Task, F, Arguments, Output>(function: F) -> Self
    where
        F: Send + Sync + 'static,
        for<'a> &'a F: CallWith<'a, T, S, Arguments, Returned: IntoOutcome<T, Output>>,
    {
        // What a closure has captured may panic when it is dropped.
        let function = Contained::new(function);
        Self::Job(Box::new(move |job, worker, state| {
            let Some(function) = function.get() else { return RunReport::new(RunEnd::NotStarted) };
            run::<S, T>(job, worker, state, &|task, context, state| {
                context.returns_result =
                    <<&F as CallWith<'_, T, S, Arguments>>::Returned as IntoOutcome<T, Output>>::HAS_RESULT;
                let succeeded = CallWith::call(function, lent(task.take())?, context, state).into_outcome()?;
                succeeded.store_in(context)
            })
        }))
    }

    pub(crate) fn of_batches<T: BlockingBatchHandler<S>>() -> Self {
        Self::Batch(run_batch::<S, T>)
    }
}

fn run_batch<S, T: BlockingBatchHandler<S>>(runs: BatchRuns, state: &S) -> Vec<ReportGuard> {
    let (mut call, payloads) = BatchCall::<T>::new(runs);
    if call.jobs.is_empty() {
        return Vec::new();
    }
    let surroundings = call.surroundings(&payloads, Layers::surround_threads);
    let caller = Caller::of_batch(&call.jobs);
    let handler = || caller.enter(|| T::handle_batch(&mut call.jobs, state));
    let returned = match surroundings {
        Some((batch, layers)) => BlockingBatchNext::new(&batch, &layers, handler).run(),
        None => unpanicked(guarded(handler)),
    };
    block_on(end_batch(call, Returned::new(returned)))
}

fn run<S, T: Task>(job: &ClaimedJob, worker: WorkerHandle, state: &S, handler: JobHandler<'_, T, S>) -> RunReport {
    attempt(job, worker, state, handler).unwrap_or_else(|panic| RunReport::new(RunEnd::Panicked(panic)))
}

/// Returns the text of the first panic as an error.
///
/// Each step has a guard of its own. If task and carry were dropped while a panic unwinds, a second panic in their
/// `Drop` would end the process.
fn attempt<S, T: Task>(
    job: &ClaimedJob,
    worker: WorkerHandle,
    state: &S,
    handler: JobHandler<'_, T, S>,
) -> Result<RunReport, String> {
    let DecodedJob { task, mut context } = match guarded(|| prepare::<T>(job, worker))? {
        Ok(prepared) => prepared,
        Err(undecodable) => return Ok(RunReport::new(undecodable)),
    };
    let mut task = Some(task);
    let result = handle(handler, &mut task, job.payload.get(), &mut context, state);
    let report = result.and_then(|result| guarded(|| conclude(&mut context, result)));
    let dropped: Result<(), String> = [guarded(|| drop(context)), guarded(|| drop(task))].into_iter().collect();
    report.and_then(|report| dropped.map(|()| report))
}

fn handle<S, T: Task>(
    handler: JobHandler<'_, T, S>,
    task: &mut Option<T>,
    payload: &str,
    context: &mut Context<T::Carry>,
    state: &S,
) -> Result<Result<Outcome, TaskError>, String> {
    let mut handle = |context: &mut Context<T::Carry>| {
        let returned = Caller::of_job(context).enter(|| handler(task, context, state));
        block_on(outcome(context, returned))
    };
    if !context.layers().surround_threads() {
        return guarded(|| handle(context));
    }
    let (run, layers) = context.surroundings(payload);
    Ok(BlockingNext::new(&run, &layers, || handle(context)).run())
}

#[cfg(test)]
mod tests;
