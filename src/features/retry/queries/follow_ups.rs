//! The commands with which a requeue cancels the follow-ups of its jobs.

use crate::features::admin::queries::touch::Touched;
use crate::features::retry::outcomes::RequeueOutcome;
use crate::job::id::JobId;
use crate::sql::prelude::*;

const LOCK: Text = sql!("lock_follow_ups");
const WITHDRAW: Text = sql!("withdraw_follow_ups");

/// It comes between the locks of the keys and the requeue.
pub(super) fn lock() -> Command<'static> {
    Command::new(LOCK, Vec::new())
}

/// It comes after the requeue.
pub(super) fn withdraw(ids: &[i64], is_bulk: bool) -> Command<'static> {
    Command::new(WITHDRAW, vec![param(ids.to_vec()), param(is_bulk)])
}

/// A follow-up that a requeue has cancelled, or a descendant of it.
#[derive(Debug)]
pub(super) struct Withdrawn {
    job: i64,
    /// The job that has come back.
    follows: JobId,
    is_running: bool,
    /// Its kind, if it may have held up its lane.
    held_up: Option<String>,
}

impl Withdrawn {
    pub(super) fn read(row: &Row) -> Result<Self, ReadError> {
        let answer: i16 = get(row, "answer")?;
        Ok(Self {
            job: get(row, "job")?,
            follows: get(row, "follows")?,
            is_running: matches!(answer, code::cancel::REQUESTED | code::cancel::BUSY_DESCENDANT),
            held_up: get(row, "held_up")?,
        })
    }

    /// If the same call has requeued it, it has not come back after all.
    pub(super) fn correct(&self, answers: &mut [(i64, Touched<RequeueOutcome>)]) {
        for (_, answer) in answers.iter_mut().filter(|(job, _)| *job == self.job) {
            if matches!(answer, Touched::Outcome(RequeueOutcome::Requeued, _)) {
                *answer = Touched::Outcome(RequeueOutcome::Conflict(self.follows), None);
            }
        }
    }

    pub(super) fn announce(&self, notifications: &mut PendingNotifications) {
        notifications.cancelled.extend(self.is_running.then_some(self.job));
        if let Some(kind) = &self.held_up {
            notifications.add_job(kind, 0.0);
        }
    }
}
