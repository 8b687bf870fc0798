//! The worker's side of one run's output: what is to be stored next, and who waits for that.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::handler::output::RunOutput;
use crate::handler::output::buffer::{NewProgress, OutputWrite};
use crate::handler::request::AnswerSender;
use crate::job::id::RunId;
use crate::limits::MAX_OUTPUT;
use crate::worker::prelude::*;

/// The least time between two stored values of a job's progress. Each one leaves an old version of a row.
const PROGRESS_EVERY: Duration = Duration::from_millis(500);

pub(super) struct Source {
    id: RunId,
    output: Arc<RunOutput>,
    /// Each is sent unchanged until the server has it, so that a lost reply repeats no item.
    unconfirmed: VecDeque<OutputWrite>,
    /// The first of them was in a statement that the server has rejected, and may be the cause.
    pub(super) goes_alone: bool,
    progress: Option<NewProgress>,
    progress_rest: Timer,
    /// The items up to this number are stored without delay, and so is the progress.
    urgent_until: Option<i64>,
    /// Handlers that wait for that, each for a limited time.
    waiting: Vec<(AnswerSender<Vec<OutputWrite>>, Timer)>,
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
            unconfirmed: VecDeque::new(),
            goes_alone: false,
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

    pub(super) fn flush(&mut self, sender: AnswerSender<Vec<OutputWrite>>, deadline: Timer) {
        self.hurry();
        self.waiting.push((sender, deadline));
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
        if self.unconfirmed.is_empty() && self.progress.is_none() {
            self.urgent_until.take_if(|number| self.output.buffer.lock().has_given(*number));
        }
        if !self.is_urgent() {
            // Dropping a sender lets its handler go on.
            self.waiting.clear();
        }
        for (sender, deadline) in std::mem::take(&mut self.waiting) {
            if deadline.is_running(cx.now) && !cx.shutdown.is_forced() {
                self.waiting.push((sender, deadline));
            } else if cx.connections.is_pooled(ConnectionId::Work) {
                sender.send(Ok(self.copy_of_urgent(cx)));
            }
        }
    }

    /// For the handler to store in its own transaction. The originals stay here, because that may be rolled back.
    fn copy_of_urgent(&mut self, cx: &WorkerContext) -> Vec<OutputWrite> {
        // A long outage must not move a buffer here for each step of the run.
        while self.unconfirmed.iter().map(OutputWrite::bytes).sum::<usize>() < MAX_OUTPUT {
            let Some(write) = self.take(cx) else { break };
            self.unconfirmed.push_back(write);
            if self.urgent_until.is_none_or(|number| self.output.buffer.lock().has_given(number)) {
                break;
            }
        }
        self.unconfirmed.iter().cloned().collect()
    }

    pub(super) fn confirmed(&mut self) {
        self.unconfirmed.pop_front();
        self.goes_alone = false;
    }

    /// Its items become a gap only if no other run can have caused the rejection.
    pub(super) fn rejected(&mut self, was_alone: bool) {
        self.goes_alone = !was_alone;
        if let Some(write) = self.unconfirmed.front_mut().filter(|_| was_alone) {
            *write = write.as_gap();
        }
    }

    pub(super) fn timers(&self) -> impl Iterator<Item = Timer> {
        let progress = self.progress.map(|_| self.progress_rest);
        self.waiting.iter().map(|(_, deadline)| *deadline).chain([self.retry]).chain(progress)
    }

    pub(super) fn next(&mut self, cx: &WorkerContext) -> Option<OutputWrite> {
        if self.retry.is_running(cx.now) {
            return None;
        }
        if self.unconfirmed.is_empty() {
            let write = self.take(cx)?;
            self.unconfirmed.push_back(write);
        }
        self.sent_at = Some(cx.now);
        self.unconfirmed.front().cloned()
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
    pub(super) fn failed(&mut self, cx: &WorkerContext, retry_in: Duration, is_locked: bool) {
        self.retry.set(cx.after(retry_in));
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
