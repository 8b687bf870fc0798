//! Continuing a job as a new one.

use super::Context;
use crate::error::{Error, ErrorKind};
use crate::handler::outcome::{Outcome, TaskError};
use crate::job::stored;
use crate::job::successor::Successor;
use crate::job::task::Task;
use crate::limits::MAX_PAYLOAD;

impl<C> Context<C> {
    /// Completes this job, and continues as a new one with this task and an empty journal. Return the result from the handler.
    ///
    /// Each run of a workflow replays its whole journal, so call this in an endless loop, after every hundred rounds or so. The task
    /// has the same kind, and takes along whatever the new job has to know. Its carry is the default.
    ///
    /// One transaction ends this job and stores its successor. That has the once key, the lane, the priority, the trace, the unread
    /// signals and the unfinished children of this job. If this job has no lane, it gets that of its task.
    /// In an ordered lane it keeps this job's position, so later jobs wait for the whole chain.
    ///
    /// The successor has an ID of its own. But the ID that `enqueue` has returned means the whole chain: cancels, signals, retries and
    /// callers that wait reach the current job with it.
    ///
    /// There is no successor if the handler returns an error or a pause after all, or if the job is cancelled meanwhile.
    ///
    /// ```
    /// use std::time::Duration;
    ///
    /// use serde::{Deserialize, Serialize};
    /// use venturi::blocking::{Handler, Steps};
    /// use venturi::{Context, Outcome, Task, TaskError};
    ///
    /// #[derive(Serialize, Deserialize, Task)]
    /// #[task(kind = "subscription")]
    /// struct Subscription {
    ///     customer: u64,
    ///     month: u32,
    /// }
    ///
    /// impl Handler<()> for Subscription {
    ///     fn handle(&self, context: &mut Context<()>, _state: &()) -> Result<Outcome, TaskError> {
    ///         context.step("charge", || charge(self.customer, &context.idempotency_key()))?;
    ///         context.sleep("month", Duration::from_secs(30 * 86_400))?;
    ///         context.continue_as(&Subscription { month: self.month + 1, ..*self })
    ///     }
    /// }
    /// # fn charge(_: u64, _: &str) -> Result<(), TaskError> { Ok(()) }
    /// ```
    ///
    /// # Errors
    /// The job is the child of a workflow, the task has another kind or an invalid lane or can't be
    /// read back, or the handler has called `complete_in` or `complete_via`. These errors are
    /// permanent.
    #[doc(alias = "continue as new")]
    pub fn continue_as<T: Task>(&mut self, task: &T) -> Result<Outcome, TaskError> {
        if let Some(why) = self.why_not_continue::<T>() {
            return Err(TaskError::permanent(Error::new(ErrorKind::Config, format!("continue_as: {why}"))));
        }
        let payload = stored::payload(task, MAX_PAYLOAD).map_err(TaskError::permanent)?;
        let lane = if self.facts.lane.is_some() { None } else { task.lane() };
        let lane = lane.map(|lane| lane.checked(T::KIND)).transpose().map_err(TaskError::permanent)?;
        self.successor = Some(Box::new(Successor { kind: T::KIND, payload, lane }));
        Ok(Outcome::completed())
    }

    fn why_not_continue<T: Task>(&self) -> Option<String> {
        if T::KIND != self.kind() {
            let (given, own) = (T::KIND, self.kind());
            Some(format!("the task has the kind {given:?}, but the job has {own:?}; a successor has the same kind"))
        } else if let Some(parent) = self.facts.parent {
            Some(format!(
                "this job is a child, and job {parent} would take the handover for its end; let the parent start the \
                 next child instead"
            ))
        } else {
            let method = self.completed_by.filter(|_| self.may_have_completed())?;
            Some(format!("{method} has completed the job already; write with step_in or step_via instead"))
        }
    }
}
