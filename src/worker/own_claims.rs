//! Finds out which claims are this worker's.
//!
//! When a reply is lost, the worker doesn't know what the server did. So it asks for all claims that the server has in its
//! name, and compares them with its runs:
//! 1. A claim without a run: the reply to the claim was lost. The job is given back.
//! 2. A run without a claim: another worker has recovered the job, or the handler has completed it in its own transaction.
//!
//! Nothing else decides that a claim is lost. No claim and no settlement of this worker is in flight during the comparison.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use crate::connection::link::STATEMENT_DEADLINE;
use crate::events::observer::Event;
use crate::job::id::RunId;
use crate::sql::statement::Statement;
use crate::time::later;
use crate::worker::queries::own_claims::OwnClaims;

use super::Engine;
use super::in_flight::Sent;
use super::runs::RowState;
use super::timers::Timer;

/// How long a statement without a reply may still take effect. The network may deliver it as late as it was silent, and then
/// the server takes its time.
const IN_DOUBT: Duration = STATEMENT_DEADLINE.saturating_mul(2);

/// The time between two comparisons while a statement is in doubt.
const INTERVAL: Duration = Duration::from_secs(6);

/// Open questions since a reply was lost.
#[derive(Debug, Default)]
pub(super) struct LostReplies {
    /// Until this time the server may still carry out a statement. The comparison after it is the last one.
    in_doubt_until: Option<Instant>,
    /// The reply to a claim was lost, and no comparison has succeeded since.
    claim: bool,
}

impl LostReplies {
    /// True if the server may have claimed jobs for this worker that have no run.
    pub(super) fn may_hide_claims(&self) -> bool {
        self.claim
    }
}

impl Engine {
    /// Compares the claims as soon as the links are free.
    pub(super) fn compare_claims(&mut self, now: Instant) {
        self.timers.set(Timer::CompareClaims, now);
    }

    /// The reply to this statement was lost.
    pub(super) fn lost_reply(&mut self, now: Instant, to: &Sent) {
        self.lost_replies.in_doubt_until = Some(later(now, IN_DOUBT));
        self.lost_replies.claim |= matches!(to, Sent::Exchange(it) if it.claim.is_some());
        self.compare_claims(now);
    }

    /// The work link is up again. A statement that was sent into a silent network may arrive only now.
    pub(super) fn extend_doubt(&mut self, now: Instant) {
        let until = &mut self.lost_replies.in_doubt_until;
        *until = until.map(|_| later(now, IN_DOUBT));
    }

    /// True if it is time to compare. Then the second link is not used, because its rows would look lost.
    pub(super) fn wants_to_compare(&self, now: Instant) -> bool {
        self.timers.get(Timer::CompareClaims).is_some_and(|at| at <= now)
    }

    /// The statement that asks for all claims of this worker, if it is time to compare.
    pub(super) fn next_comparison(&mut self, now: Instant) -> Option<(Statement, Sent)> {
        if !self.wants_to_compare(now) || self.second.purpose().is_some() {
            return None;
        }
        self.lost_replies.in_doubt_until.take_if(|until| *until <= now);
        match self.lost_replies.in_doubt_until {
            Some(_) => self.timers.set(Timer::CompareClaims, later(now, INTERVAL)),
            None => self.timers.stop(Timer::CompareClaims),
        }
        let runs = self.runs.iter().filter(|(_, run)| run.row == RowState::Claimed).map(|(id, _)| id).collect();
        Some((OwnClaims { worker: self.rules.worker.clone(), runs }.into(), Sent::OwnClaims))
    }

    /// `rows` has this worker's claims, and the runs that have completed their jobs themselves.
    pub(super) fn compare(&mut self, now: Instant, rows: &[(RunId, bool)]) {
        self.lost_replies.claim = false;
        let (completed, claimed): (Vec<_>, Vec<_>) = rows.iter().partition(|(_, completed)| *completed);
        for (id, _) in completed {
            if let Some(run) = self.runs.get_mut(id).filter(|run| run.row == RowState::Claimed) {
                run.row = RowState::Completed;
            }
        }
        let claimed: BTreeSet<RunId> = claimed.into_iter().map(|(id, _)| id).collect();
        let is_lost = |id: &RunId, row| row == RowState::Claimed && !claimed.contains(id);
        let lost: Vec<RunId> = self.runs.iter().filter(|(id, run)| is_lost(id, run.row)).map(|(id, _)| id).collect();
        for id in lost {
            self.claim_lost(now, id);
        }
        for id in claimed {
            let is_known = self.runs.get(id).is_some_and(|run| run.row != RowState::Gone) || self.settling.has(id);
            if !is_known {
                self.observe(Event::Orphan { job: id.job_id(), run: id.run_count() });
                self.release_unknown(id, None, "the reply to its claim was lost");
            }
        }
    }
}
