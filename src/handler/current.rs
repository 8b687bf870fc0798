//! The jobs whose handler this thread is running, so that a call knows its own caller.

use std::cell::RefCell;
use std::sync::Arc;

use crate::handler::batch::BatchJob;
use crate::handler::context::Context;
use crate::job::id::JobId;
use crate::job::submit::NewJob;
use crate::job::task::Task;

thread_local! {
    static CURRENT: RefCell<Option<Arc<Caller>>> = const { RefCell::new(None) };
}

/// One call of a handler.
pub(crate) struct Caller {
    jobs: Vec<JobId>,
    kind: &'static str,
    lanes: Vec<Option<String>>,
    trace: Option<String>,
}

impl Caller {
    pub(crate) fn of_job<C>(context: &Context<C>) -> Arc<Self> {
        Arc::new(Self {
            jobs: vec![context.job_id()],
            kind: context.kind(),
            lanes: vec![context.lane().map(str::to_owned)],
            trace: context.trace().map(str::to_owned),
        })
    }

    /// If its jobs belong to different traces, it continues none.
    pub(crate) fn of_batch<T: Task>(jobs: &[BatchJob<T>]) -> Arc<Self> {
        let mut traces = jobs.iter().map(|job| job.context().trace());
        let shared = traces.next().flatten().filter(|first| traces.all(|other| other == Some(first)));
        let (jobs, lanes) =
            jobs.iter().map(BatchJob::context).map(|job| (job.job_id(), job.lane().map(str::to_owned))).unzip();
        Arc::new(Self { jobs, kind: T::KIND, lanes, trace: shared.map(str::to_owned) })
    }

    /// `call` runs the handler, or polls it once.
    pub(crate) fn enter<T>(self: &Arc<Self>, call: impl FnOnce() -> T) -> T {
        let _outer = Restore(CURRENT.replace(Some(Arc::clone(self))));
        call()
    }
}

/// Several in a batch, and none in the threads and tasks that a handler starts.
pub(crate) fn running_jobs() -> Vec<JobId> {
    caller().map(|it| it.jobs.clone()).unwrap_or_default()
}

/// True if this job has the kind or the lane of a running job, and so may be its next round.
pub(crate) fn may_be_next_round(job: &NewJob) -> bool {
    caller().is_some_and(|it| it.kind == job.kind || it.lanes.iter().any(|lane| lane.as_deref() == job.lane.as_deref()))
}

pub(crate) fn running_trace() -> Option<String> {
    caller()?.trace.clone()
}

fn caller() -> Option<Arc<Caller>> {
    // A destructor may enqueue while its thread ends.
    CURRENT.try_with(|caller| caller.borrow().clone()).ok().flatten()
}

/// The handler may panic.
struct Restore(Option<Arc<Caller>>);

impl Drop for Restore {
    fn drop(&mut self) {
        CURRENT.set(self.0.take());
    }
}
