//! What a run tells those who watch its job: its progress, its output and its result.

use std::sync::Arc;

use serde::Serialize;

use super::Context;
use crate::error::{Error, ErrorKind};
use crate::handler::outcome::TaskError;
use crate::handler::output::OutputWriter;
use crate::handler::output::buffer::{NewProgress, OutputWrite};
use crate::handler::request::{Answer, HandlerRequest, ask};
use crate::job::ended::Attaches;
use crate::job::output::Progress;
use crate::job::stored;
use crate::limits::MAX_ATTACHMENT;
use crate::text::Json;

impl<C> Context<C> {
    /// Reports that `done` of `total` units of work are done. Pass 0 as `total` if you don't know it.
    ///
    /// Call it as often as you like, also in the work of a step. It never waits, and the worker stores the latest value twice a
    /// second. Readers get it from `Queue::follow` and in [`JobInfo::progress`](crate::JobInfo::progress).
    ///
    /// A parent that never calls it shows how many of its children have completed.
    pub fn progress(&self, done: u64, total: u64) {
        self.output().progress(done, total);
    }

    /// As [`progress`](Self::progress), and lets the job's children move it the rest of the way.
    ///
    /// After `progress_with_children(0, 600)`, readers see 100 of 600 when 10 of 60 children have completed. With 0 as `total`, each
    /// child is one unit. It holds until the next call of `progress`.
    pub fn progress_with_children(&self, done: u64, total: u64) {
        self.output().set_progress(NewProgress { value: Progress { done, total }, with_children: true });
    }

    /// Appends a value to the job's live output, such as a log line or a token of a language model.
    ///
    /// It never waits and never fails. The worker stores new items ten times a second, and before it stores a step or the end of the
    /// run. Readers get them from `Queue::follow`. A job keeps its newest megabyte.
    ///
    /// If the value has more than 64 kB as JSON or can't be encoded, a warning is logged, and readers get a [gap](crate::Update::Gap).
    /// After `complete_in` or `complete_via`, nothing more is stored.
    ///
    /// ```
    /// fn import(context: &venturi::Context<()>, files: &[&str]) {
    ///     for (done, file) in (1..).zip(files) {
    ///         context.emit(format!("imported {file}"));
    ///         context.progress(done, files.len() as u64);
    ///     }
    /// }
    /// ```
    #[doc(alias = "log", alias = "stream")]
    pub fn emit(&self, value: impl Serialize) {
        self.output().emit(value);
    }

    /// A handle for [`progress`](Self::progress) and [`emit`](Self::emit) that borrows nothing.
    #[must_use]
    pub fn output(&self) -> OutputWriter {
        let output = Arc::clone(self.output.get_or_init(Arc::default));
        if self.has_sent_attachment && self.may_have_completed() {
            output.warn_once(
                self.facts.id,
                "progress and output after the job's completion are lost, unless that is rolled back",
            );
        }
        OutputWriter::new(self.facts.id, output, Arc::clone(&self.worker.send_request), &self.steps)
    }

    /// Sets the result of the job, whose type the task names with `#[task(result = …)]`. Pass the
    /// job's own task.
    ///
    /// A handler function can [return its result](Attaches) instead, unless it calls
    /// `complete_via`.
    ///
    /// It is stored as the run's [attachment](Self::set_attachment). Another type does not compile:
    ///
    /// ```compile_fail,E0308
    /// #[derive(serde::Serialize, serde::Deserialize, venturi::Task)]
    /// #[task(kind = "count", result = u64)]
    /// struct Count;
    ///
    /// fn handle(task: &Count, context: &mut venturi::Context<()>) -> Result<(), venturi::TaskError> {
    ///     context.set_result(task, &"forty-two")
    /// }
    /// ```
    ///
    /// # Errors
    /// The value has more than 64 kB as JSON, can't be read back, or comes after `complete_in` or
    /// `complete_via`. These errors are permanent, because a retry would repeat the work and fail
    /// in the same way.
    pub fn set_result<T>(&mut self, task: &T, result: &T::Attachment) -> Result<(), TaskError>
    where
        T: Attaches<Attachment: Serialize>,
    {
        // Only its type is needed.
        _ = task;
        if T::KIND != self.kind() {
            let what = format!(
                "set_result got a task of the kind {:?} in a job of the kind {:?}; pass the job's own task",
                T::KIND,
                self.kind()
            );
            return Err(TaskError::permanent(Error::new(ErrorKind::Payload, what)));
        }
        self.attach_result(encode_result::<T>(result)?)
    }

    pub(crate) fn attach_result(&mut self, result: Json) -> Result<(), TaskError> {
        self.attach("the result", "set_result", result).map_err(TaskError::permanent)
    }

    /// Asks the worker to store the output now, if there is any. It answers when that is done, or has taken too long.
    pub(crate) fn flush_output(&self) -> Option<Answer<Vec<OutputWrite>>> {
        self.output.get().map(|_| ask(&self.worker.send_request, self.facts.id, HandlerRequest::FlushOutput))
    }
}

pub(crate) fn encode_result<T: Attaches<Attachment: Serialize>>(result: &T::Attachment) -> Result<Json, TaskError> {
    let (json, _) = stored::value("the result", result, MAX_ATTACHMENT, T::LOSSY).map_err(TaskError::permanent)?;
    Ok(json)
}
