//! Decides when and how a failed run is retried.

use std::time::Duration;

use super::run::Run;
use crate::job::id::RunId;
use crate::job::policy::Policy;
use crate::job::retry_after::RetryAfter;
use crate::worker::queries::settle::RetryTerms;

/// The terms on which a job goes on after a permanent error. `None` means that it is dead.
///
/// The error of a whole call may be about any of its jobs. So they return at once in two halves,
/// without a failure, until the error comes from a call with one job. As in [`next_attempt`], a
/// kind with one attempt is exempt.
pub(super) fn after_permanent_error(policy: Policy, run: &Run) -> Option<RetryTerms> {
    let call = run.failed_call.filter(|_| !policy.is_last_attempt(0))?;
    Some(RetryTerms { batch_limit: Some(call.half()), is_spared: true, ..RetryTerms::default() })
}

/// The delay and the terms of the next attempt. `None` means that the job is dead.
///
/// No job dies of a failure that it shares with others. Its last attempt is repeated in ever smaller batches, until it succeeds or
/// fails alone. A kind with one attempt is exempt, because users choose that to forbid a second run.
pub(super) fn next_attempt(
    policy: Policy,
    id: RunId,
    run: &Run,
    after: Option<RetryAfter>,
) -> Option<(Duration, RetryTerms)> {
    let is_last = policy.is_last_attempt(run.failure_count);
    let is_spared = is_last && run.failed_call.is_some() && !policy.is_last_attempt(0);
    if is_last && !is_spared {
        return None;
    }
    // With the same jitter, the jobs of a batch come back together.
    let backoff = policy.delay(run.failure_count, run.batch.unwrap_or(id).job);
    let delay = match after {
        Some(after) => after.delay(backoff),
        None if is_spared => Duration::ZERO,
        None => backoff,
    };
    let batch_limit = match run.failed_call {
        // A server that names a time wants fewer calls, and has found no fault with the jobs.
        Some(call) if is_spared || call.is_halved && after.is_none() => Some(call.half()),
        _ => run.batch_limit,
    };
    Some((delay, RetryTerms { is_deferred: after.is_some(), batch_limit, is_spared, ..RetryTerms::default() }))
}
