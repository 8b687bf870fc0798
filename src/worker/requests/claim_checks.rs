//! Decides whether a run may begin a step.
//!
//! A worker that was cut off or frozen doesn't know what has happened to its jobs. So no step begins without a new reply of the
//! server. Mostly that is the reply to the claim or to the step before. Otherwise one statement asks for all runs that wait.
//!
//! A run has to ask in these cases:
//!
//! * The reply is too old, or is about another step than the run's last one.
//! * It is the first step of a child, whose cancel may be only in the table `wake`.
//! * It is the first step of a job in a batch, which may have waited for other jobs.
//! * The run has stored a step in its own transaction, of which the reply knows nothing.
//! * A step in a transaction follows another step. It is stored without a check of that one, which
//!   a failover may have lost.

use std::mem::take;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use crate::connection::fault::FaultKind;
use crate::handler::cancellation::CancelReason;
use crate::handler::queries::claims::{CheckClaims, ClaimState, lost_step};
use crate::handler::request::{AnswerSender, HandlerRequest, Verdict};
use crate::job::id::RunId;
use crate::sql::Operation;
use crate::time::{later, seconds};
use crate::worker::prelude::*;
use crate::worker::runs::run::RowState;

/// The time until a claim with an expired lease is checked again. It is renewed meanwhile.
const CHECK_AGAIN: Duration = Duration::from_millis(300);

/// A run that waits to begin a step.
struct Check {
    id: RunId,
    in_transaction: bool,
    last_step: Option<Arc<str>>,
    sender: AnswerSender<Verdict>,
    not_before: Timer,
}

#[derive(Default)]
pub(crate) struct ClaimChecks {
    waiting: Vec<Check>,
    in_flight: Vec<Check>,
}

impl Duty for ClaimChecks {
    const CONNECTION: ConnectionId = ConnectionId::Work;
    const LOCK_WAIT: LockWait = LockWait::Long;

    fn next(&mut self, cx: &WorkerContext, _: ConnectionId) -> Option<Call<Self>> {
        (self.waiting, self.in_flight) =
            take(&mut self.waiting).into_iter().partition(|it| it.not_before.is_running(cx.now));
        (!self.in_flight.is_empty()).then(|| {
            let (runs, sent_at) = (self.in_flight.iter().map(|it| it.id).collect(), cx.now);
            let last_steps = self.in_flight.iter().map(|it| it.last_step.clone()).collect();
            let check = CheckClaims { worker: cx.rules.worker.clone(), runs, last_steps };
            Call::new(check, move |it: &mut Self, cx, _, reply| it.checked(cx, sent_at, reply))
        })
    }

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        cx.soonest(self.waiting.iter().map(|it| it.not_before))
    }

    fn on_request(&mut self, cx: &WorkerContext, id: RunId, request: HandlerRequest) -> Option<HandlerRequest> {
        let HandlerRequest::CheckClaim { in_transaction, last_step, must_ask, sender } = request else {
            return Some(request);
        };
        match confirmed(cx, id, last_step.as_deref()).filter(|_| !must_ask) {
            Some(at) => sender.send(Ok(Verdict::Begin(at))),
            None => self.waiting.push(Check { id, in_transaction, last_step, sender, not_before: Timer::default() }),
        }
        None
    }

    fn tick(&mut self, cx: &WorkerContext) {
        // As for other requests.
        if cx.shutdown.is_forced() && !cx.connections.is_up(Self::CONNECTION) {
            self.waiting.clear();
        }
    }
}

/// The beginning of a step that needs no statement.
fn confirmed(cx: &WorkerContext, id: RunId, last_step: Option<&str>) -> Option<SystemTime> {
    let run = cx.runs.get(id)?;
    let is_well =
        run.row == RowState::Claimed && !run.is_past_timeout(cx.now) && cx.connections.is_up(ConnectionId::Work);
    run.confirmation.as_ref().filter(|_| is_well)?.admits(cx.now, last_step)
}

impl ClaimChecks {
    fn checked(&mut self, cx: &WorkerContext, sent_at: Instant, reply: Replied<'_, CheckClaims>) -> Handled {
        let checks = take(&mut self.in_flight);
        match reply {
            Ok(states) => {
                checks.into_iter().zip(states).for_each(|(check, state)| self.judge(cx, sent_at, check, state))
            }
            Err(fault) if fault.kind == FaultKind::Statement || cx.shutdown.is_forced() => {
                checks.into_iter().for_each(|it| it.sender.send(Err(fault.to_error(CheckClaims::DOING))));
                return Err(fault.into());
            }
            Err(fault) => {
                self.waiting.extend(checks);
                return Err(fault.into());
            }
        }
        Ok(())
    }

    fn judge(&mut self, cx: &WorkerContext, sent_at: Instant, check: Check, state: ClaimState) {
        let verdict = match state {
            _ if cx.runs.get(check.id).is_some_and(|run| run.is_past_timeout(cx.now)) => {
                Verdict::End(CancelReason::TimedOut)
            }
            ClaimState::Lost => Verdict::End(CancelReason::ClaimLost),
            ClaimState::StepLost => return check.sender.send(Err(lost_step(check.last_step.as_deref()))),
            ClaimState::Cancelled => Verdict::End(CancelReason::Requested),
            // The reply may be old, so the lease counts from the question.
            ClaimState::Held { lease, at } if cx.now < later(sent_at, seconds(lease)) => Verdict::Begin(at),
            // If the job is recovered meanwhile, the work is rolled back.
            ClaimState::Held { lease, at } if check.in_transaction && lease <= 0.0 => Verdict::Begin(at),
            // A renewal may never succeed, and the worker waits for its threads.
            ClaimState::Held { .. } if !cx.is_running() => Verdict::End(CancelReason::Shutdown),
            // Another worker may recover the job at any moment.
            ClaimState::Held { .. } if cx.rules.config.renew_leases => {
                cx.out.notice(Notice::RenewalWanted);
                return self.waiting.push(Check { not_before: Timer::at(cx.after(CHECK_AGAIN)), ..check });
            }
            ClaimState::Held { .. } => Verdict::End(CancelReason::ClaimLost),
        };
        check.sender.send(Ok(verdict));
    }
}
