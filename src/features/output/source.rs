//! The worker's side of one run's output: what is to be stored next, and who waits for that.

use std::sync::Arc;
use std::time::{Duration, Instant};

use super::queries::OutputWrite;
use crate::handler::output::RunOutput;
use crate::handler::request::AnswerSender;
use crate::job::id::RunId;
use crate::job::output::Progress;
use crate::worker::prelude::*;

/// The least time between two stored values of a job's progress. Each one leaves an old version of a row.
const PROGRESS_EVERY: Duration = Duration::from_millis(500);

/// The time until output is sent again whose run waits for it.
const RETRY: Duration = Duration::from_millis(100);

pub(super) struct Source {
    id: RunId,
    output: Arc<RunOutput>,
    /// It is sent unchanged until the server has it, so that a lost reply repeats no item.
    pub(super) unconfirmed: Option<OutputWrite>,
    progress: Option<Progress>,
    progress_rest: Timer,
    /// The items up to this number are stored without delay, and so is the progress.
    urgent_until: Option<i64>,
    /// Handlers that wait for that, each for a limited time.
    waiting: Vec<(AnswerSender<()>, Timer)>,
    retry: Timer,
    pub(super) sent_at: Option<Instant>,
    /// The failed attempts since the end of the run. `None` while it goes on.
    pub(super) failures_since_end: Option<u32>,
}

impl Source {
    pub(super) fn new(id: RunId, output: Arc<RunOutput>) -> Self {
        Self {
            id,
            output,
            unconfirmed: None,
            progress: None,
            progress_rest: Timer::default(),
            urgent_until: None,
            waiting: Vec::new(),
            retry: Timer::default(),
            sent_at: None,
            failures_since_end: None,
        }
    }

    /// Makes everything urgent that the run has written so far.
    pub(super) fn hurry(&mut self) {
        let mut buffer = self.output.buffer.lock();
        self.progress = buffer.take_progress().or(self.progress);
        self.urgent_until = Some(buffer.emitted());
    }

    pub(super) fn flush(&mut self, sender: AnswerSender<()>, patience: Timer) {
        self.hurry();
        self.waiting.push((sender, patience));
    }

    pub(super) fn end(&mut self) {
        if self.failures_since_end.is_none() {
            self.failures_since_end = Some(0);
            self.output.buffer.lock().close();
            self.hurry();
        }
    }

    pub(super) fn is_urgent(&self) -> bool {
        self.urgent_until.is_some()
    }

    pub(super) fn tick(&mut self, cx: &WorkerContext) {
        if self.unconfirmed.is_none() && self.progress.is_none() {
            self.urgent_until.take_if(|number| self.output.buffer.lock().has_given(*number));
        }
        // Dropping a sender lets its handler go on.
        let is_urgent = self.is_urgent();
        self.waiting.retain(|(_, patience)| is_urgent && patience.is_running(cx.now) && !cx.shutdown.is_forced());
    }

    pub(super) fn timers(&self) -> impl Iterator<Item = Timer> {
        let progress = self.progress.map(|_| self.progress_rest);
        self.waiting.iter().map(|(_, patience)| *patience).chain([self.retry]).chain(progress)
    }

    pub(super) fn next(&mut self, cx: &WorkerContext) -> Option<OutputWrite> {
        if self.retry.is_running(cx.now) {
            return None;
        }
        if self.unconfirmed.is_none() {
            self.unconfirmed = Some(self.take(cx)?);
        }
        self.sent_at = Some(cx.now);
        self.unconfirmed.clone()
    }

    fn take(&mut self, cx: &WorkerContext) -> Option<OutputWrite> {
        let mut buffer = self.output.buffer.lock();
        let items = buffer.take_items();
        self.progress = buffer.take_progress().or(self.progress);
        let is_due = self.urgent_until.is_some() || !self.progress_rest.is_running(cx.now);
        let progress = self.progress.take_if(|_| is_due);
        if progress.is_some() {
            self.progress_rest.set(cx.after(PROGRESS_EVERY));
        }
        (items.is_some() || progress.is_some()).then(|| OutputWrite {
            id: self.id,
            items: items.map(Arc::new),
            progress,
        })
    }

    /// A lock on the job would hold back its result anyway, so that is no reason to give up.
    pub(super) fn failed(&mut self, cx: &WorkerContext, is_locked: bool) {
        self.retry.set(cx.after(RETRY));
        match &mut self.failures_since_end {
            Some(failures) => *failures += u32::from(!is_locked || cx.shutdown.is_forced()),
            None if self.waiting.is_empty() => self.urgent_until = None,
            None => {}
        }
    }
}

impl Drop for Source {
    fn drop(&mut self) {
        self.output.buffer.lock().close();
    }
}
