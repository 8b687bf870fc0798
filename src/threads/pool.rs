//! The threads that run blocking handlers. A thread is started when all others are busy, up to the worker's
//! concurrency.

use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;

use log::Level;

use crate::handler::report::{RunEnd, RunReport};
use crate::panic_boundary::{Contained, log_safely};

use super::backlog::Backlog;
use super::group::Threads;
use super::inbox::Inbox;
use super::primitives::AtomicUsize;
use super::runner::BlockingRunner;
use super::runs::{NewRun, begin_batch};

/// The worker's end of the pool.
pub(crate) struct Pool<S> {
    shared: Arc<PoolContext<S>>,
    backlog: Arc<Backlog<Work>>,
    threads: Threads,
    started: usize,
    most: usize,
}

/// The work for one thread.
#[expect(clippy::large_enum_variant, reason = "most work is a job, and a box would cost each an allocation")]
enum Work {
    Job(NewRun),
    Batch(Vec<NewRun>),
}

/// The values that all threads share.
struct PoolContext<S> {
    /// By kind. `None` means that its handler is a future.
    runners: Vec<Option<BlockingRunner<S>>>,
    state: Arc<Contained<S>>,
    inbox: Inbox,
    /// How many runs are queued or running, and so how many threads are needed.
    busy: AtomicUsize,
}

impl<S: Send + Sync + 'static> Pool<S> {
    /// A pool that may have up to `most` threads. It starts without any.
    pub(crate) fn new(
        runners: Vec<Option<BlockingRunner<S>>>,
        state: Arc<Contained<S>>,
        inbox: Inbox,
        most: usize,
    ) -> Self {
        let shared = Arc::new(PoolContext { runners, state, inbox, busy: AtomicUsize::new(0) });
        Self { shared, backlog: Arc::new(Backlog::new()), threads: Threads::new(), started: 0, most }
    }

    /// True if handlers of this kind run here.
    pub(crate) fn runs(&self, kind: usize) -> bool {
        self.shared.runners.get(kind).is_some_and(Option::is_some)
    }

    /// Starts a run on an idle thread, or on a new one.
    pub(crate) fn start(&mut self, new_run: NewRun) {
        self.put(Work::Job(new_run));
    }

    pub(crate) fn start_batch(&mut self, runs: Vec<NewRun>) {
        self.put(Work::Batch(runs));
    }

    fn put(&mut self, work: Work) {
        let busy = self.shared.busy.fetch_add(1, Ordering::AcqRel) + 1;
        if busy > self.started
            && self.started < self.most
            && let Err(error) = self.add_thread()
        {
            self.shared.busy.fetch_sub(1, Ordering::AcqRel);
            let runs = match work {
                Work::Job(run) => vec![run],
                Work::Batch(runs) => runs,
            };
            return runs.into_iter().for_each(|run| release(run, &error));
        }
        self.backlog.put(work);
    }

    /// Ends the threads, and waits for them until `deadline`. Doesn't wait longer for a handler that still runs.
    pub(crate) fn end_by(mut self, deadline: Instant) {
        let threads = std::mem::replace(&mut self.threads, Threads::new());
        // This closes the backlog, so that idle threads end.
        drop(self);
        threads.end_by(deadline);
    }

    fn add_thread(&mut self) -> io::Result<()> {
        let (shared, backlog) = (Arc::clone(&self.shared), Arc::clone(&self.backlog));
        self.threads.spawn(format!("venturi-handler-{}", self.started + 1), move || {
            while let Some(work) = backlog.take() {
                match work {
                    Work::Job(new_run) => shared.run(new_run),
                    Work::Batch(runs) => shared.run_batch(runs),
                }
            }
        })?;
        self.started += 1;
        Ok(())
    }
}

fn release(run: NewRun, error: &io::Error) {
    let job = run.start.id.job;
    log_safely(Level::Warn, format_args!("job {job} is released, because no thread could be started for it: {error}"));
    run.worker.report_guard.report(RunReport::new(RunEnd::NotStarted));
}

impl<S> Drop for Pool<S> {
    fn drop(&mut self) {
        self.backlog.close();
    }
}

impl<S> PoolContext<S> {
    fn run(&self, new_run: NewRun) {
        let NewRun { start, worker, gate } = new_run;
        if !gate.begin() {
            self.busy.fetch_sub(1, Ordering::AcqRel);
            return;
        }
        if start.report_start {
            // Sent before decoding, because that also runs the task's code, which might hang.
            self.inbox.started(start.id);
        }
        let report_guard = worker.report_guard.clone();
        let report = match (self.runners.get(start.kind), &self.state.0) {
            (Some(Some(BlockingRunner::Job(run))), Some(state)) => run(&start.job, worker, state),
            _ => RunReport::new(RunEnd::NotStarted),
        };
        // Done before the report, so that the next run in this slot finds this thread free.
        self.busy.fetch_sub(1, Ordering::AcqRel);
        report_guard.report(report);
    }

    fn run_batch(&self, runs: Vec<NewRun>) {
        let runs = begin_batch(runs, &self.inbox);
        let report_guards = match (runs.first().and_then(|run| self.runners.get(run.start.kind)), &self.state.0) {
            (Some(Some(BlockingRunner::Batch(call))), Some(state)) => {
                call(runs.into_iter().map(|run| (run.start.job, run.worker)).collect(), state)
            }
            _ => Vec::new(),
        };
        self.busy.fetch_sub(1, Ordering::AcqRel);
        drop(report_guards);
    }
}

#[cfg(test)]
#[cfg(not(shuttle))]
mod tests;
