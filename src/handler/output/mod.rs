//! How a handler writes its progress and its output. The duty in `src/features/output/` stores them.

pub(crate) mod buffer;

use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock, Weak};

use log::Level;
use serde::Serialize;

use crate::handler::request::{HandlerRequest, SendRequest};
use crate::handler::steps::RunSteps;
use crate::job::id::RunId;
use crate::job::output::Progress;
use crate::limits::MAX_ITEM;
use crate::panic_boundary::{guarded, log_safely};
use crate::sync::Mutex;
use crate::text;

use buffer::{NewItem, NewProgress, OutputBuffer};

/// A run's buffer, as its handler and its worker share it.
#[derive(Default)]
pub(crate) struct RunOutput {
    pub(crate) buffer: Mutex<OutputBuffer>,
    has_warned: AtomicBool,
}

impl RunOutput {
    pub(super) fn warn_once(&self, id: RunId, what: &str) {
        if !self.has_warned.swap(true, Ordering::Relaxed) {
            log_safely(Level::Warn, format_args!("job {}: {what}", id.job));
        }
    }
}

/// Writes the progress and the output of a run, for code that can't borrow its [`Context`](crate::Context), such as another thread.
///
/// Get one from [`Context::output`](crate::Context::output). After the end of the run, it ignores all calls.
#[derive(Clone)]
pub struct OutputWriter {
    id: RunId,
    output: Arc<RunOutput>,
    send_request: SendRequest,
    steps: Weak<OnceLock<RunSteps>>,
    /// The step in which it was made. That counts on a thread that runs no step.
    origin: Option<Arc<str>>,
}

impl OutputWriter {
    pub(super) fn new(
        id: RunId,
        output: Arc<RunOutput>,
        send_request: SendRequest,
        steps: &Arc<OnceLock<RunSteps>>,
    ) -> Self {
        let origin = steps.get().and_then(RunSteps::step_at_work);
        Self { id, output, send_request, steps: Arc::downgrade(steps), origin }
    }

    /// As [`Context::progress`](crate::Context::progress).
    pub fn progress(&self, done: u64, total: u64) {
        self.set_progress(NewProgress { value: Progress { done, total }, with_children: false });
    }

    pub(super) fn set_progress(&self, progress: NewProgress) {
        self.write(|buffer| buffer.set_progress(progress));
    }

    /// As [`Context::emit`](crate::Context::emit).
    pub fn emit(&self, value: impl Serialize) {
        let encode = || text::to_json("an item of the output", &value, MAX_ITEM).map_err(|error| error.to_string());
        let warn = |why: &String| self.output.warn_once(self.id, &format!("its readers get a gap: {why:?}"));
        let value = guarded(encode).unwrap_or_else(Err).inspect_err(warn).ok();
        let step = self.steps.upgrade().and_then(|steps| steps.get()?.step_on_this_thread());
        let item = value.map(|value| NewItem { step: step.or_else(|| self.origin.clone()), value });
        self.write(|buffer| buffer.push(item));
    }

    /// Only the first write into an empty buffer wakes the worker.
    fn write(&self, change: impl FnOnce(&mut OutputBuffer)) {
        let mut buffer = self.output.buffer.lock();
        let was_empty = buffer.is_empty();
        change(&mut buffer);
        // With the lock, so that the worker hears of the buffer before another thread can write to it and end the run.
        if was_empty && !buffer.is_empty() {
            (self.send_request)(self.id, HandlerRequest::Output(Arc::clone(&self.output)));
        }
    }
}

impl fmt::Debug for OutputWriter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("OutputWriter").field("run", &self.id).finish_non_exhaustive()
    }
}

impl fmt::Debug for RunOutput {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("RunOutput")
    }
}
