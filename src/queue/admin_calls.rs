//! The statements of admin calls, such as `cancel` and `stats`. Each is sent alone, alternating
//! with the inserts.

use std::time::Instant;

use tokio_postgres::error::SqlState;

use crate::connection::fault::{Fault, FaultKind, OutcomeKnown};
use crate::error::{Error, ErrorKind};
use crate::sql::statement::{AnyStatement, Reply};

use super::QueueEngine;
use super::call::{Call, Request, Response};

impl QueueEngine {
    pub(super) fn inquired(&mut self, now: Instant, call: Call<AnyStatement>, found: Reply) {
        if call.request.should_retry(&found) {
            self.blocked.push(now, call);
        } else {
            call.request.announce(&found, &mut self.notifications);
            if !self.notifications.cancelled.is_empty() {
                self.cancels.hold(now, call.id);
            }
            self.finish(call.id, Response::Found(found));
        }
    }

    pub(super) fn inquiry_failed(&mut self, now: Instant, call: Call<AnyStatement>, fault: &Fault) {
        if fault.is_lock_timeout() {
            self.blocked.want = call.request.after_lock_timeout();
            return self.blocked.push(now, call);
        }
        let doing = call.request.doing();
        let unknown = fault.kind == FaultKind::Connection && fault.outcome == OutcomeKnown::Unknown;
        if unknown && call.request.writes() {
            let what = format!(
                "{doing}: the connection ended before the reply arrived ({}), so it may or may not have been done; \
                 check, or call again",
                fault.message
            );
            return self.answer(call.id, Err(Error::new(ErrorKind::Unknown, what)));
        }
        if fault.kind == FaultKind::Transient {
            self.connection.pause(now);
        }
        // The caller tries a batch that took too long again, with fewer jobs.
        let too_much = call.request.is_batch() && fault.code == Some(SqlState::QUERY_CANCELED);
        let may_pass = matches!(fault.kind, FaultKind::Connection | FaultKind::Transient) && !too_much;
        if may_pass && call.deadline > now {
            self.waiting.push_first(call.map(Request::Inquire));
        } else {
            self.answer(call.id, Err(fault.to_error(doing)));
        }
    }

    /// Fails the blocked calls whose time is over, and tries the next one again.
    pub(super) fn retry_blocked(&mut self, now: Instant) {
        while let Some(call) = self.blocked.pop_late(now) {
            let why = "another session holds the job's row or another lock in a transaction, and nothing was changed; try again later";
            self.answer(call.id, Err(Error::locked(format!("{}: {why}", call.request.doing()))));
        }
        if let Some(call) = self.connection.is_idle().then(|| self.blocked.pop_due(now)).flatten() {
            self.waiting.push_by_age(call.map(Request::Inquire));
        }
    }
}
