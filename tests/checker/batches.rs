//! The batch handler. It runs the programs of its jobs side by side, and ends the jobs in each possible way.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::thread;

use futures_lite::FutureExt;
use futures_lite::future::block_on;
use futures_util::future::join_all;
use postgres::NoTls;
use venturi::{BatchJob, Outcome, TaskError, r#async, blocking};

use super::fronts::{Futures, Threads};
use super::handler::{IT_FAILS, State, handle, it_fails};
use super::lock;
use super::server::connect;
use super::task::Job;
use super::workload::Op;
use crate::harness::text_only::TextOnly;

impl<const KIND: usize, const NAMES: u8> blocking::BatchHandler<State> for Job<KIND, NAMES> {
    fn handle_batch(jobs: &mut [BatchJob<Self>], state: &State) -> Result<(), TaskError> {
        let call = record(jobs, state);
        let run = |job: &mut BatchJob<Self>| {
            let payload = job.task().0.clone();
            let result = block_on(handle::<Threads>(KIND, &payload, job.context_mut(), state));
            end(job, result, call, state);
        };
        thread::scope(|scope| {
            let each = jobs.iter_mut().map(|job| scope.spawn(|| catch_unwind(AssertUnwindSafe(|| run(job)))));
            pass_on_panics(each.collect::<Vec<_>>().into_iter().map(|it| it.join().and_then(|it| it)).collect());
        });
        result_of_call(call, state)?;
        if jobs.iter().any(|job| !job.has_ended()) {
            let mut client = postgres::Client::connect(&state.dsn, NoTls)?;
            let mut transaction = client.transaction()?;
            blocking::CompleteIn::complete_via(jobs, &mut TextOnly(&mut transaction))?;
            transaction.commit()?;
        }
        Ok(())
    }
}

impl<const KIND: usize, const NAMES: u8> r#async::BatchHandler<State> for Job<KIND, NAMES> {
    async fn handle_batch(jobs: &mut [BatchJob<Self>], state: &State) -> Result<(), TaskError> {
        let (call, mut runs) = (record(jobs, state), Vec::new());
        for job in &mut *jobs {
            let run = async move {
                let payload = job.task().0.clone();
                let result = handle::<Futures>(KIND, &payload, job.context_mut(), state).await;
                end(job, result, call, state);
            };
            runs.push(AssertUnwindSafe(run).catch_unwind());
        }
        pass_on_panics(join_all(runs).await);
        result_of_call(call, state)?;
        if jobs.iter().any(|job| !job.has_ended()) {
            let mut client = connect(&state.runtime, state.dsn.clone()).await?;
            let transaction = client.transaction().await?;
            r#async::CompleteIn::complete_in(jobs, &transaction).await?;
            transaction.commit().await?;
        }
        Ok(())
    }
}

/// Returns the number of the call.
fn record<const KIND: usize, const NAMES: u8>(jobs: &[BatchJob<Job<KIND, NAMES>>], state: &State) -> usize {
    let mut history = lock(&state.history);
    let runs: Vec<_> = jobs.iter().map(|job| (job.context().job_id().get(), job.context().run_count())).collect();
    let call = history.batches.len();
    history.batch_of.extend(runs.iter().map(|run| (*run, call)));
    history.batches.push((state.worker, runs));
    call
}

/// Each third call leaves the jobs that complete to one transaction. They have no outcome if another job panics, or fails the call.
fn end<const KIND: usize, const NAMES: u8>(
    job: &mut BatchJob<Job<KIND, NAMES>>,
    result: Result<Outcome, TaskError>,
    call: usize,
    state: &State,
) {
    let fails_calls = lock(&state.history).setup.retries.fails_calls;
    let ends_itself = job.task().0.program.iter().any(|op| matches!(op, Op::CompleteIn | Op::ContinueAs(_)));
    if fails_calls && result.as_ref().is_err_and(|error| error.to_string() == IT_FAILS) {
        lock(&state.history).failed_calls.insert(call);
    } else if result.is_err() || !call.is_multiple_of(3) || ends_itself {
        job.end(result);
    }
}

fn result_of_call(call: usize, state: &State) -> Result<(), TaskError> {
    let history = lock(&state.history);
    if history.failed_calls.contains(&call) { Err(it_fails(history.setup.retries)) } else { Ok(()) }
}

fn pass_on_panics(ends: Vec<thread::Result<()>>) {
    if let Some(panic) = ends.into_iter().find_map(Result::err) {
        resume_unwind(panic);
    }
}
