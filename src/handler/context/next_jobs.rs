//! Further jobs, which are stored together with the completion.

use super::Context;
use crate::error::{Error, ErrorKind};
use crate::handler::outcome::TaskError;
use crate::job::submit::{NewJob, Submit};
use crate::job::task::Task;
use crate::limits::MAX_PAYLOAD;

impl<C> Context<C> {
    /// Enqueues a task exactly if this job completes. It takes a task, or a [`Submit`] with
    /// options.
    ///
    /// The call only notes the task, so there is nothing to await. The transaction that completes
    /// the job stores it, also that of `complete_in` or `complete_via`. A run that fails stores
    /// nothing, so a retry never makes a second job. If the job is cancelled while it runs, it ends
    /// as cancelled, and stores nothing either.
    ///
    /// ```
    /// # use serde::{Deserialize, Serialize};
    /// use venturi::blocking::prelude::*;
    ///
    /// #[derive(Serialize, Deserialize, Task)]
    /// #[task(kind = "render_invoice")]
    /// struct RenderInvoice { order: i64 }
    ///
    /// #[derive(Serialize, Deserialize, Task)]
    /// #[task(kind = "mail_invoice")]
    /// struct MailInvoice { order: i64 }
    ///
    /// fn render(task: RenderInvoice, context: &mut Context) -> anyhow::Result<()> {
    ///     std::fs::write(format!("{}.pdf", task.order), "…")?;
    ///     context.enqueue(MailInvoice { order: task.order })?;
    ///     Ok(())
    /// }
    /// ```
    ///
    /// The new job is independent of this one, and gets only its trace context. For a job that a
    /// workflow waits for, or that has to start before a sleep, call `enqueue_children`.
    ///
    /// The next run has to come to this call again. So after it, a failure does not store the
    /// carry, a [`checkpoint`](Self::checkpoint) is refused, and a pause by
    /// [`Outcome`](crate::Outcome) makes the job dead. The waits of a workflow are fine.
    ///
    /// A [`merge`](Task::merge) of your own is not called. Such a task becomes a job of its own,
    /// unless its kind [replaces](Task::REPLACES).
    ///
    /// # Errors
    /// A queue would refuse the task, or the job is completed already. Or the run has over 10,000
    /// tasks, 500 keys or 16 MB of payloads. These errors are permanent.
    #[doc(alias = "chain", alias = "next job", alias = "then")]
    pub fn enqueue<'a, T: Task>(&mut self, task: impl Into<Submit<'a, T>>) -> Result<(), TaskError> {
        let job = task.into().into_job(MAX_PAYLOAD).map(|(job, _)| job);
        job.and_then(|job| self.add_next_job(job, T::IS_DERIVED)).map_err(TaskError::permanent)
    }

    fn add_next_job(&mut self, mut job: NewJob, replaces: bool) -> Result<(), Error> {
        // Only a job of a batch ends while its handler still has the context.
        let end = if self.has_ended { Some("end") } else { self.completed_by.filter(|_| self.may_have_completed()) };
        if let Some(method) = end {
            let what = format!(
                "context.enqueue: the handler has called {method}, which takes the tasks along; enqueue before {method}, \
                 and outside of any loop that repeats its transaction"
            );
            return Err(Error::new(ErrorKind::Conflict, what));
        }
        job.set_default_trace(self.trace());
        self.next_jobs.get_or_insert_default().push(&job, replaces)
    }
}
