//! A run of a blocking handler, from decoding the task to the report.

use futures_lite::future::block_on;

use crate::handler::batch::{BatchCall, BatchRuns, Returned};
use crate::handler::context::{Context, WorkerHandle};
use crate::handler::current::as_job;
use crate::handler::ending::{end_batch, outcome};
use crate::handler::middleware::batches::BlockingBatchNext;
use crate::handler::middleware::{BlockingNext, Layers, unpanicked};
use crate::handler::outcome::{Outcome, TaskError};
use crate::handler::report::{ReportGuard, RunEnd, RunReport};
use crate::handler::run::{DecodedJob, conclude, prepare};
use crate::handler::{BlockingBatchHandler, BlockingHandler};
use crate::job::claimed::ClaimedJob;
use crate::panic_boundary::guarded;

/// Runs the jobs of one kind. It never panics.
pub(crate) enum BlockingRunner<S> {
    Job(fn(&ClaimedJob, WorkerHandle, &S) -> RunReport),
    /// The reports that are left are sent when their guards are dropped.
    Batch(fn(BatchRuns, &S) -> Vec<ReportGuard>),
}

impl<S> BlockingRunner<S> {
    pub(crate) fn of_jobs<T: BlockingHandler<S>>() -> Self {
        Self::Job(run::<S, T>)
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
    let handler = || T::handle_batch(&mut call.jobs, state);
    let returned = match surroundings {
        Some((batch, layers)) => BlockingBatchNext::new(&batch, &layers, handler).run(),
        None => unpanicked(guarded(handler)),
    };
    block_on(end_batch(call, Returned::new(returned)))
}

fn run<S, T: BlockingHandler<S>>(job: &ClaimedJob, worker: WorkerHandle, state: &S) -> RunReport {
    attempt::<S, T>(job, worker, state).unwrap_or_else(|panic| RunReport::new(RunEnd::Panicked(panic)))
}

/// Returns the text of the first panic as an error.
///
/// Each step has a guard of its own. If task and carry were dropped while a panic unwinds, a second panic in their
/// `Drop` would end the process.
fn attempt<S, T: BlockingHandler<S>>(job: &ClaimedJob, worker: WorkerHandle, state: &S) -> Result<RunReport, String> {
    let DecodedJob { task, mut context } = match guarded(|| prepare::<T>(job, worker))? {
        Ok(prepared) => prepared,
        Err(undecodable) => return Ok(RunReport::new(undecodable)),
    };
    let result = handle(&task, job.payload.get(), &mut context, state);
    let report = result.and_then(|result| guarded(|| conclude(&mut context, result)));
    let dropped: Result<(), String> = [guarded(|| drop(context)), guarded(|| drop(task))].into_iter().collect();
    report.and_then(|report| dropped.map(|()| report))
}

fn handle<S, T: BlockingHandler<S>>(
    task: &T,
    payload: &str,
    context: &mut Context<T::Carry>,
    state: &S,
) -> Result<Result<Outcome, TaskError>, String> {
    let handle = |context: &mut Context<T::Carry>| {
        let returned = as_job(context.job_id(), || task.handle(context, state));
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
