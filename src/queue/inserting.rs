//! Inserts jobs without dedup keys: calls share an INSERT, and a call with many rows is copied.

use std::time::Instant;

use crate::connection::fault::{Fault, FaultKind, OutcomeKnown};
use crate::error::{Error, ErrorKind};
use crate::events::observer::Event;
use crate::job::submit::NewJobs;
use crate::queue::queries::{CopyJobs, NewId, ReserveIds, ReservedIds};
use crate::sql::statement::AnyStatement;

use super::call::{Call, Request, Response};
use super::notifying::TOGETHER;
use super::{QueueEngine, QueuePurpose};

/// The most rows that calls share in one INSERT. More calls wait for the next.
const MAX_ROWS: usize = 1_000;

/// Calls with this many rows are copied. With fewer, a COPY is hardly faster than an INSERT,
/// because it has to reserve the IDs first.
pub(super) const COPY_FROM: usize = 2_000;

impl QueueEngine {
    /// Takes the calls of the next INSERT, and answers the probes among them. Stops at a call that needs a statement of
    /// its own, so it may take none.
    pub(super) fn gather(&mut self) -> Vec<Call<NewJobs>> {
        let mut calls: Vec<Call<NewJobs>> = Vec::new();
        let (mut rows, mut bytes) = (0, 0);
        while let Some(Call { request, .. }) = self.waiting.first() {
            let (more, larger) = match request {
                Request::Probe => (0, 0),
                Request::Enqueue(jobs) if jobs.len() < COPY_FROM => (jobs.len(), jobs.bytes()),
                _ => break,
            };
            let full = rows + more > MAX_ROWS || bytes + larger > self.batch_size.get() || self.one_by_one > 0;
            if more > 0 && !calls.is_empty() && full {
                break;
            }
            let Some(Call { id, request, deadline }) = self.waiting.pop() else { break };
            match request {
                Request::Enqueue(jobs) if jobs.len() > 0 => {
                    rows += more;
                    bytes += larger;
                    calls.push(Call { id, request: jobs, deadline });
                }
                Request::Enqueue(_) => self.answer(id, Ok(Response::Enqueued(Vec::new()))),
                _ => self.answer(id, Ok(Response::Ready)),
            }
        }
        self.one_by_one = self.one_by_one.saturating_sub(calls.len());
        calls
    }

    /// Reserves the ids of rows that are going to be copied, because a COPY returns none.
    pub(super) fn reserve(call: Call<NewJobs>) -> (AnyStatement, QueuePurpose) {
        let count = i32::try_from(call.request.len()).unwrap_or(i32::MAX);
        (ReserveIds(count).into(), QueuePurpose::Reserve(call))
    }

    pub(super) fn reserved(&mut self, call: Call<NewJobs>, numbers: ReservedIds) {
        self.waiting.push_first(call.map(|jobs| Request::Copy(CopyJobs { jobs, numbers })));
    }

    pub(super) fn copy(call: Call<CopyJobs>) -> (AnyStatement, QueuePurpose) {
        (call.request.clone().into(), QueuePurpose::Enqueue(vec![call.map(|copy| copy.jobs)], None))
    }

    /// `told` says whether the notification was sent behind the jobs.
    pub(super) fn inserted(&mut self, calls: Vec<Call<NewJobs>>, ids: &[NewId], told: bool) {
        let bytes: usize = calls.iter().map(|call| call.request.bytes()).sum();
        let has_arrived = told && self.is_heard && bytes <= TOGETHER;
        let mut rest = ids;
        for Call { id: call, request: jobs, .. } in calls {
            let (own, others) = rest.split_at(jobs.len().min(rest.len()));
            rest = others;
            let response = Response::Enqueued(own.iter().map(|it| it.id).collect());
            if self.is_observed() {
                for (job, id) in jobs.rows().iter().zip(own) {
                    self.observe(Event::Enqueued { job: id.id.into(), kind: job.kind.clone() });
                }
            }
            if !self.settings.notify || has_arrived {
                self.answer(call, Ok(response));
                continue;
            }
            for (job, id) in jobs.rows().iter().zip(own).filter(|_| !told) {
                self.notifications.add_one_job(&job.kind, id.due_in.unwrap_or_default());
            }
            self.done.push((call, response));
        }
    }

    pub(super) fn insert_failed(&mut self, now: Instant, calls: Vec<Call<NewJobs>>, fault: &Fault) {
        match self.after_fault(now, calls.len(), fault) {
            AfterFault::Retry => self.wait_again(calls),
            AfterFault::RetryOneByOne => {
                self.one_by_one = calls.len();
                self.wait_again(calls);
            }
            AfterFault::GiveUp => calls.iter().for_each(|call| self.answer(call.id, Err(not_stored(fault)))),
        }
    }

    /// Decides about the calls of a failed statement.
    pub(super) fn after_fault(&mut self, now: Instant, calls: usize, fault: &Fault) -> AfterFault {
        match fault.kind {
            FaultKind::Connection if fault.outcome == OutcomeKnown::NotDone => AfterFault::Retry,
            FaultKind::Connection => AfterFault::GiveUp,
            FaultKind::Transient => {
                self.connection.pause(now);
                AfterFault::Retry
            }
            _ if calls > 1 => AfterFault::RetryOneByOne,
            _ => AfterFault::GiveUp,
        }
    }

    fn wait_again(&mut self, calls: Vec<Call<NewJobs>>) {
        for call in calls.into_iter().rev() {
            self.waiting.push_first(call.map(Request::Enqueue));
        }
    }
}

pub(super) enum AfterFault {
    Retry,
    /// One of the calls is at fault, and the others shall succeed.
    RetryOneByOne,
    GiveUp,
}

/// The error of a call whose statement failed for good.
pub(super) fn not_stored(fault: &Fault) -> Error {
    if matches!(fault.kind, FaultKind::Connection) {
        let what = format!(
            "the connection ended while the job was being stored ({}); it may or may not have been enqueued, enqueue \
             it again only if it has a once key, or if running it twice is harmless",
            fault.message
        );
        return Error::new(ErrorKind::Unknown, what);
    }
    fault.to_error("the job was not enqueued")
}
