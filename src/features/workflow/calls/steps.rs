//! `step` and `step_with`.

use std::future::poll_fn;
use std::pin::pin;
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::line::{POLLS, block, let_others_replay, yield_now};
use crate::error::Error;
use crate::events::WorkSpan;
use crate::handler::ending::check_commits;
use crate::handler::outcome::TaskError;
use crate::handler::request::{Answer, Verdict};
use crate::handler::steps::attempts::{Attempts, StepFailed};
use crate::handler::steps::scheduler::Rank;
use crate::handler::steps::waits::Timing;
use crate::handler::steps::{Part, Running, Step, Use};
use crate::job::crash::Moment;
use crate::job::wait::{Cause, Limit, Wait};
use crate::text;

pub(crate) async fn step<T, F>(step: &Step, work: impl FnOnce() -> F) -> Result<T, TaskError>
where
    T: Serialize + DeserializeOwned,
    F: Future<Output = Result<T, TaskError>>,
{
    read(step).await?;
    if let Some(result) = step.result()? {
        return Ok(result);
    }
    check_earlier_try(step, false).await?;
    let (running, result) = perform(step, admit(step).await?, None, work).await?;
    store(step, &running, result).await
}

pub(crate) async fn step_with<T, F>(
    step: &Step,
    attempts: Attempts,
    work: impl FnOnce() -> F,
) -> Result<Result<T, StepFailed>, TaskError>
where
    T: Serialize + DeserializeOwned,
    F: Future<Output = Result<T, TaskError>>,
{
    read(step).await?;
    if let Some(result) = step.result()? {
        return Ok(Ok(result));
    }
    let attempt = match step.failed_attempts() {
        Ok(failed) => failed.saturating_add(1),
        Err(last) => return Ok(Err(last)),
    };
    if attempt > 1 {
        let backoff = step.end(Cause::Attempt, Timing::After(Duration::ZERO));
        if !backoff.is_now() {
            return Err(block(step, vec![backoff.wait(Cause::Attempt, &step.name)]).await);
        }
        // A wait beside it may have won against it.
        let_others_replay(step).await;
    }
    let error = match perform(step, admit(step).await?, Some(attempt), work).await {
        Ok((running, result)) => return store(step, &running, result).await.map(Ok),
        Err(error) if error.is_wait() || step.has_to_end() && !error.is_permanent() => return Err(error),
        Err(error) => error,
    };
    let delay = attempts.delay(attempt, step.job(), step.policy()).filter(|_| !error.is_permanent());
    let delay = delay.map(|backoff| error.delay().map_or(backoff, |after| after.delay(backoff)));
    let error = text::note(&error.to_string());
    step.pass(Moment::BeforeStore);
    store_part(
        step,
        &step.name,
        Part::Failed { attempt, is_last: delay.is_none(), error: error.clone(), retry_in: delay },
    )
    .await?;
    step.pass(Moment::AfterStore);
    let Some(delay) = delay else {
        return Ok(Err(StepFailed { step: step.name.to_string(), attempts: attempt, error }));
    };
    Err(block(step, vec![Wait::new(Cause::Attempt, &step.name, Limit::AfterPause(delay))]).await)
}

/// Reads what earlier runs have done, unless the run knows it.
pub(super) async fn read(step: &Step) -> Result<(), Error> {
    poll_fn(|context| step.poll_read(context)).await
}

pub(super) async fn store_part(step: &Step, of: &str, part: Part) -> Result<(), Error> {
    step.earlier(step.store(step.part(of, part)?).await?).map(drop)
}

async fn store<T: Serialize + DeserializeOwned>(step: &Step, running: &Running<'_>, result: T) -> Result<T, TaskError> {
    let (result, json) = step.encode(result)?;
    step.pass(Moment::BeforeStore);
    step.keep_name(Use::Unconfirmed);
    let earlier = step.earlier(watch(running, step.store(step.entry(json))).await?)?;
    step.mark_stored();
    step.pass(Moment::AfterStore);
    Ok(earlier.map_or(Ok(result), |json| step.decode(&json))?)
}

/// Fails if this run has stored a step of the same name in a transaction, unless that was rolled back.
pub(super) async fn check_earlier_try(step: &Step, in_transaction: bool) -> Result<(), TaskError> {
    let Some(found) = step.find_earlier_try(in_transaction) else { return Ok(()) };
    step.judge_earlier_try(&found.await?)
}

/// Lets new work begin, or ends the run.
pub(super) async fn admit(step: &Step) -> Result<Running<'_>, TaskError> {
    check_commits(&step.steps, false).await?;
    admit_by(step, Step::check_claim).await
}

pub(super) async fn admit_by(step: &Step, check: fn(&Step) -> Answer<Verdict>) -> Result<Running<'_>, TaskError> {
    step.check_capacity()?;
    step.pass(Moment::BeforeStep);
    loop {
        let reason = match step.admit(check(step).await)? {
            Ok(running) => {
                step.look_ahead();
                return Ok(running);
            }
            Err(reason) => reason,
        };
        if !step.wake_others(reason) || let_others_finish(step).await || !step.exempt() {
            return Err(step.refuse(reason));
        }
    }
}

/// Returns false if the handler doesn't poll the running steps while this one waits.
async fn let_others_finish(step: &Step) -> bool {
    for _ in 0..POLLS {
        match step.others_finished() {
            Some(finished) => {
                // One of them may have a wait in its work, which must not wait for this step.
                step.line_up(Rank::Blocked, Vec::new());
                return finished.await.is_ok();
            }
            None => yield_now().await,
        }
    }
    false
}

pub(super) async fn perform<'a, T, F: Future<Output = Result<T, TaskError>>>(
    step: &Step,
    running: Running<'a>,
    attempt: Option<u32>,
    work: impl FnOnce() -> F,
) -> Result<(Running<'a>, T), TaskError> {
    let mut error = {
        let mut span = WorkSpan::of_step(step, attempt);
        let mut future = pin!(span.in_scope(|| running.work(work)));
        let polled = poll_fn(|context| span.in_scope(|| running.work(|| future.as_mut().poll(context))));
        let result = watch(&running, polled).await;
        span.end(&result);
        match result {
            Ok(result) => return Ok((running, result)),
            Err(error) => error,
        }
    };
    drop(running);
    // A nested step that was refused could not wait for the others, because this one is among them.
    if step.refused().is_some_and(|reason| step.wake_others(reason)) {
        let_others_finish(step).await;
    }
    error.watch();
    Err(error.in_step(&step.name))
}

/// Notes each poll of a running step.
pub(super) async fn watch<F: Future>(running: &Running<'_>, future: F) -> F::Output {
    let mut future = pin!(future);
    poll_fn(|context| {
        running.polled(context.waker().clone());
        future.as_mut().poll(context)
    })
    .await
}
