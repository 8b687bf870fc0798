//! The end of a run, after its handler has returned.

use std::sync::atomic::Ordering;

use crate::error::Error;
use crate::handler::batch::{BatchCall, Returned};
use crate::handler::context::Context;
use crate::handler::outcome::{Outcome, TaskError};
use crate::handler::report::ReportGuard;
use crate::handler::request::HandlerRequest;
use crate::handler::steps::RunSteps;
use crate::job::crash::Moment;
use crate::job::task::Task;
use crate::panic_boundary::GuardedFuture;

/// How the run ends. A wait, a refused step or a step that was not committed may decide that, whatever the handler has returned.
pub(crate) fn outcome<C>(
    context: &Context<C>,
    mut result: Result<Outcome, TaskError>,
) -> impl Future<Output = Result<Outcome, TaskError>> + use<C> {
    let (steps, crasher, completes_itself) = (context.steps().cloned(), context.crasher(), context.completes_itself());
    let (may_reset_failures, continues) = (context.may_reset_failures(), context.successor.is_some());
    let stores_carry = context.has_changed_carry.load(Ordering::Relaxed) && context.next_jobs.is_none();
    async move {
        if let Some(steps) = steps {
            if stores_carry && !completes_itself {
                store_carried(&steps, &result);
            }
            result = steps.outcome(result);
            if let Ok(Outcome::Completed { .. }) = result {
                steps.report_unasked();
                if !completes_itself || continues {
                    check_commits(&steps, true).await?;
                }
            } else if result.is_err() && may_reset_failures && !steps.has_progressed() {
                // This only finds out whether a step in a transaction was committed. The handler's error stays.
                _ = check_commits(&steps, false).await;
            }
        }
        if let Some(crasher) = crasher {
            crasher.pass(Moment::BeforeResult(in_words(&result, continues)));
            if result.as_ref().is_ok_and(|outcome| continues || matches!(outcome, Outcome::Pause { .. })) {
                crasher.pass(Moment::AfterResult(in_words(&result, continues)));
            }
        }
        result
    }
}

/// A pause of the handler and a retryable error store the carry.
fn store_carried(steps: &RunSteps, result: &Result<Outcome, TaskError>) {
    match result {
        _ if steps.pauses() => {}
        Ok(Outcome::Pause { .. }) => {
            steps.note_carry();
            steps.store_carried();
        }
        Err(error) if !error.is_permanent() => steps.store_carried(),
        _ => {}
    }
}

/// Ends the runs of a batch. Their reports are sent when the guards are dropped.
pub(crate) async fn end_batch<T: Task>(mut call: BatchCall<T>, returned: Returned) -> Vec<ReportGuard> {
    call.handler_returned();
    let returned = call.for_its_jobs(returned);
    let mut guards = Vec::with_capacity(call.jobs.len());
    while let Some((job, result)) = call.next(&returned) {
        let judged = result.zip(job.context.0.as_ref()).map(|(result, context)| outcome(context, result));
        let result = match judged {
            Some(judged) => Some(GuardedFuture::new(Box::new(|| judged)).await),
            None => None,
        };
        guards.push(job.report(result));
    }
    // The last job came first. Released jobs must start again in their order, even if the reports arrive one by one.
    guards.reverse();
    guards
}

/// Fails if a step of this run was not committed.
pub(crate) async fn check_commits(steps: &RunSteps, completes: bool) -> Result<(), Error> {
    let Some(find) = steps.find_uncommitted(None, completes) else { return Ok(()) };
    let found = steps.ask(|sender| HandlerRequest::FindSteps(find, sender)).await?;
    steps.has_waited_for_commits();
    steps.judge_commits(found, None, completes)
}

fn in_words(result: &Result<Outcome, TaskError>, continues: bool) -> String {
    match result {
        Ok(Outcome::Completed { .. }) if continues => "handover".to_owned(),
        Ok(Outcome::Completed { .. }) => "completion".to_owned(),
        Ok(Outcome::Pause { note: Some(note), .. }) => format!("pause ({note})"),
        Ok(Outcome::Pause { note: None, .. }) => "pause".to_owned(),
        Err(_) => "failure".to_owned(),
    }
}
