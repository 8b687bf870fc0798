//! The jobs whose handler this thread is running, so that a call knows its own caller.

use std::cell::RefCell;
use std::sync::Arc;

use crate::job::id::JobId;

thread_local! {
    static CURRENT: RefCell<Option<Arc<[JobId]>>> = const { RefCell::new(None) };
}

/// Several in a batch, and none in the threads and tasks that a handler starts.
pub(crate) fn running_jobs() -> Arc<[JobId]> {
    // A destructor may enqueue while its thread ends.
    CURRENT.try_with(|jobs| jobs.borrow().clone()).ok().flatten().unwrap_or_default()
}

/// `call` runs the handler of these jobs, or polls it once.
pub(crate) fn as_jobs<T>(jobs: &Arc<[JobId]>, call: impl FnOnce() -> T) -> T {
    let _outer = Restore(CURRENT.replace(Some(Arc::clone(jobs))));
    call()
}

/// The handler may panic.
struct Restore(Option<Arc<[JobId]>>);

impl Drop for Restore {
    fn drop(&mut self) {
        CURRENT.set(self.0.take());
    }
}
