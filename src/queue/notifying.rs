//! Notifies workers of what a queue has changed.
//!
//! The notification about new jobs that are ready is sent right behind them, as a transaction of its own. The server begins it when the
//! jobs are committed. So it sees the interest of each worker that has looked too early to find them.
//!
//! The first calls wait until the server has accepted a notification. Later ones are answered when their jobs are
//! committed. Their notification is on the server then, which executes it even if the program ends.
//! Behind large payloads it may still be on its way, so those calls wait for it, too.

use std::time::Instant;

use crate::connection::state::StatementId;
use crate::handler::queries::wake::Wake;
use crate::sql::notify::Notify;
use crate::sql::pending_notifications::PendingNotifications;
use crate::sql::session::LockWait;
use crate::sql::statement::AnyStatement;

use super::call::{CallId, Response};
use super::{QueueEngine, QueuePurpose};

/// A notification that was sent behind new jobs.
pub(super) type SentNotification = (StatementId, Notify);

/// The most bytes of payloads for which a notification certainly reaches the server together with the jobs.
pub(super) const TOGETHER: usize = 4_096;

impl QueueEngine {
    /// Says whether the connection that has just come up leads to a pooler.
    pub(crate) fn set_pooled(&mut self, pooled: bool) {
        self.settings.pooled = pooled;
    }

    /// A pooler could give the two transactions to two sessions.
    fn may_notify_behind(&self) -> bool {
        self.settings.notify && !self.settings.pooled
    }

    /// Sends the notification about new jobs behind them, if it is known without the answer.
    pub(super) fn notify_behind(&mut self, purpose: QueuePurpose) -> QueuePurpose {
        let may_notify = self.may_notify_behind() && !purpose.is_copy();
        match purpose {
            QueuePurpose::Enqueue(calls, None) if may_notify => {
                let mut notifications = PendingNotifications::default();
                for job in calls.iter().flat_map(|call| call.request.rows()) {
                    if job.delay > 0.0 || job.due_at.is_some() {
                        return QueuePurpose::Enqueue(calls, None);
                    }
                    notifications.add_one_job(&job.kind, 0.0);
                }
                let notify = notifications.take_notification(&self.channel);
                let id = self.execute(notify.clone().into(), LockWait::Long);
                QueuePurpose::Enqueue(calls, Some((id, notify)))
            }
            other => other,
        }
    }

    /// The jobs before this notification have got their answer. Now it is the statement in flight.
    pub(super) fn expect_notification(&mut self, now: Instant, sent: Option<SentNotification>) {
        if let Some((id, notify)) = sent {
            let answers = std::mem::take(&mut self.done);
            self.connection.sent(id, QueuePurpose::Notify(answers, notify), now);
        }
    }

    /// Wakes the jobs that may go on. If one is locked, the workers are told to. After other failures, they find the jobs when they poll.
    pub(super) fn next_wake(&mut self) -> Option<(AnyStatement, QueuePurpose)> {
        let jobs: Vec<i64> = std::mem::take(&mut self.notifications.may_go_on).into_iter().collect();
        (!jobs.is_empty()).then(|| (Wake { jobs, after: None, waits: true }.into(), QueuePurpose::Wake))
    }

    /// The next notification, and the calls that are answered when it has been sent.
    pub(super) fn next_notification(&mut self) -> Option<(AnyStatement, QueuePurpose)> {
        if self.refused_notification.is_some() {
            return self.refused_notification.take();
        }
        let answers = std::mem::take(&mut self.done);
        if self.notifications.is_empty() {
            self.answer_all(answers);
            return None;
        }
        let notify = (!answers.is_empty()).then(|| self.notifications.take_notification(&self.channel))?;
        Some((notify.clone().into(), QueuePurpose::Notify(answers, notify)))
    }

    /// Sends the notification again, now without looking at the locks that show which workers listen. The role may lack
    /// the right to take locks, or the server the memory. If that fails too, workers find the jobs when they poll.
    pub(super) fn notification_failed(&mut self, answers: Vec<(CallId, Response)>, notify: Notify) {
        if self.connection.is_up() && !notify.keys.is_empty() {
            let notify = Notify { keys: Vec::new(), ..notify };
            self.refused_notification = Some((notify.clone().into(), QueuePurpose::Notify(answers, notify)));
        } else {
            self.answer_all(answers);
        }
    }

    /// Answers a call now, or after the next notification if one is pending.
    pub(super) fn finish(&mut self, id: CallId, response: Response) {
        if self.notifications.is_empty() {
            self.answer(id, Ok(response));
        } else {
            self.done.push((id, response));
        }
    }
}
