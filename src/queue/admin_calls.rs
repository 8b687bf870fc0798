//! The statements of admin calls, such as `cancel` and `stats`. Each is sent alone, in turn with the inserts.

use std::time::{Duration, Instant};

use tokio_postgres::error::SqlState;

use crate::connection::fault::{Fault, FaultKind, OutcomeKnown};
use crate::error::{Error, ErrorKind};
use crate::sql::statement::{AnyStatement, Reply};
use crate::time::later;

use super::QueueEngine;
use super::call::{Call, Request, Response};

/// How soon to try again when another session holds the job's row. Mostly that is a renewal, which takes a few
/// milliseconds.
const BUSY_RETRY: Duration = Duration::from_millis(50);

impl QueueEngine {
    pub(super) fn inquired(&mut self, now: Instant, call: Call<AnyStatement>, found: Reply) {
        if call.request.should_retry(&found) {
            self.busy.push((later(now, BUSY_RETRY), call.map(Request::Inquire)));
        } else {
            call.request.announce(&found, &mut self.news);
            self.finish(call.id, Response::Found(found));
        }
    }

    pub(super) fn inquiry_failed(&mut self, now: Instant, call: Call<AnyStatement>, fault: &Fault) {
        let doing = call.request.doing();
        let unknown = fault.kind == FaultKind::Link && fault.outcome == OutcomeKnown::Unknown;
        if unknown && call.request.writes() {
            let what = format!(
                "{doing}: the connection ended before the reply arrived ({}), so it may or may not have been done; \
                 check, or call again",
                fault.message
            );
            return self.answer(call.id, Err(Error::new(ErrorKind::Unknown, what)));
        }
        if fault.kind == FaultKind::Transient {
            self.link.pause(now);
        }
        // The caller tries a batch that took too long again, with fewer jobs.
        let too_much = call.request.is_batch() && fault.code == Some(SqlState::QUERY_CANCELED);
        let may_pass = matches!(fault.kind, FaultKind::Link | FaultKind::Transient) && !too_much;
        if may_pass && call.deadline > now {
            self.waiting.push_first(call.map(Request::Inquire));
        } else {
            self.answer(call.id, Err(fault.to_error(doing)));
        }
    }

    /// Tries the calls again whose row was held by another session.
    pub(super) fn retry_busy(&mut self, now: Instant) {
        let (due, later): (Vec<_>, Vec<_>) = std::mem::take(&mut self.busy).into_iter().partition(|(at, _)| *at <= now);
        self.busy = later;
        for (_, call) in due {
            if call.deadline > now {
                // It goes first, because it has waited longer than all others.
                self.waiting.push_first(call);
            } else {
                let why =
                    "another session holds the job's row in a transaction, and nothing was changed; try again later";
                self.answer(call.id, Err(Error::new(ErrorKind::Unavailable, why)));
            }
        }
    }
}
