//! The job whose handler this thread is running, so that a call can refuse to wait for its own caller.

use std::cell::Cell;

use crate::job::id::JobId;

thread_local! {
    static CURRENT: Cell<Option<JobId>> = const { Cell::new(None) };
}

/// `None` also in a batch, and in the threads and tasks that a handler starts.
pub(crate) fn running_job() -> Option<JobId> {
    CURRENT.get()
}

/// `call` runs the handler of this job, or polls it once.
pub(crate) fn as_job<T>(job: JobId, call: impl FnOnce() -> T) -> T {
    let _outer = Restore(CURRENT.replace(Some(job)));
    call()
}

/// The handler may panic.
struct Restore(Option<JobId>);

impl Drop for Restore {
    fn drop(&mut self) {
        CURRENT.set(self.0);
    }
}
