//! Decides whether a run may begin a step.
//!
//! A worker that was cut off or frozen doesn't know what has happened to its jobs. So the server is asked before each step, and
//! no step begins without its answer. One statement asks for all runs that wait.

use std::time::{Duration, Instant};

use crate::features::workflow::queries::ClaimState;
use crate::handler::cancellation::CancelReason;
use crate::handler::request::AnswerSender;
use crate::job::id::RunId;
use crate::time::{later, seconds};

use super::Engine;
use super::runs::RowState;
use super::timers::Timer;

/// The time until a claim with an expired lease is checked again. It is renewed meanwhile.
const CHECK_AGAIN: Duration = Duration::from_millis(300);

/// A run that waits to begin a step. The answer is the reason why it must not.
pub(super) type ClaimCheck = (RunId, AnswerSender<Option<CancelReason>>);

impl Engine {
    pub(super) fn claims_checked(
        &mut self,
        now: Instant,
        sent_at: Instant,
        asked: Vec<ClaimCheck>,
        states: Vec<ClaimState>,
    ) {
        for ((id, sender), state) in asked.into_iter().zip(states) {
            let refusal = match state {
                _ if self.is_timed_out(now, id) => Some(CancelReason::TimedOut),
                ClaimState::Lost => Some(CancelReason::ClaimLost),
                ClaimState::Cancelled => Some(CancelReason::Requested),
                // The reply may be old, so the lease counts from the question.
                ClaimState::Held(lease) if now < later(sent_at, seconds(lease)) => None,
                // A renewal may never succeed, and the worker waits for its threads.
                ClaimState::Held(_) if !self.is_running() => Some(CancelReason::Shutdown),
                // Another worker may recover the job at any moment.
                ClaimState::Held(_) if self.rules.config.renew_leases => {
                    self.renew_soon(now);
                    self.handler_requests.postpone((id, sender));
                    self.timers.set_sooner(Timer::CheckClaims, later(now, CHECK_AGAIN));
                    continue;
                }
                ClaimState::Held(_) => Some(CancelReason::ClaimLost),
            };
            sender.send(Ok(refusal));
        }
    }

    /// The run's token may not say so: it keeps its first reason, and a frozen worker passes its deadlines late.
    fn is_timed_out(&self, now: Instant, id: RunId) -> bool {
        self.runs.get(id).is_some_and(|run| {
            // Only a timeout gives a result to a handler that still runs.
            run.row == RowState::Unsettled || run.has_timed_out() || run.times_out_at.is_some_and(|at| at <= now)
        })
    }
}
