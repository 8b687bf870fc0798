//! Rejects calls that write while the database needs a repair. Calls that only read go on, and the doctor is among them.

use std::time::Instant;

use crate::connection::fault::{Fault, FaultKind};
use crate::schema::setup::{CheckSetup, Setup, recheck_after};
use crate::sql::statement::AnyStatement;
use crate::time::later;

use super::call::Request;
use super::{QueueEngine, QueuePurpose};

impl QueueEngine {
    /// The check, if the next statement may write and the last check of this connection is too old, or has found a problem.
    pub(super) fn next_setup_check(&self, now: Instant) -> Option<(AnyStatement, QueuePurpose)> {
        let check = match self.setup_holds_until {
            Some(until) if now < until => return None,
            Some(_) => CheckSetup::QUICK,
            None => CheckSetup::FIRST,
        };
        let may_write = !self.keyed.is_empty() || self.waiting.has_writes();
        may_write.then(|| (check.into(), QueuePurpose::CheckSetup))
    }

    pub(super) fn setup_checked(&mut self, now: Instant, setup: &Setup) {
        if !setup.version_fits {
            self.version.doubt();
        }
        let Some(problem) = setup.problems.first() else { return self.accept_setup(now) };
        self.setup_holds_until = None;
        let calls = self.waiting.take_if(Request::writes).into_iter().map(|call| call.id);
        for id in calls.chain(self.keyed.take_all()) {
            self.answer(id, Err(problem.to_error("the queue stores nothing", &self.channel)));
        }
    }

    pub(super) fn setup_check_failed(&mut self, now: Instant, fault: &Fault) {
        match fault.kind {
            FaultKind::Connection => {}
            FaultKind::Transient => _ = self.connection.pause(now),
            // The calls find out themselves if they can't be done either.
            FaultKind::Statement | FaultKind::Fatal(_) => self.accept_setup(now),
        }
    }

    fn accept_setup(&mut self, now: Instant) {
        self.setup_holds_until = Some(later(now, recheck_after(self.is_pooled)));
    }
}
