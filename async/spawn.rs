//! Puts runs onto the application's executor.

use std::mem;
use std::pin::Pin;
use std::sync::Arc;

use futures_util::future::Either;

use crate::panic_boundary::Contained;
use crate::sync::Mutex;

use super::batch_task::BatchTask;
use super::task::JobTask;

/// The future for one slot.
pub(super) type SlotTask = Either<JobTask, BatchTask>;

/// A run of a job, as a spawner gets it.
pub type BoxFuture = Pin<Box<dyn Future<Output = ()> + Send>>;

/// Puts runs onto an executor: see [`spawner`](super::WorkerBuilder::spawner).
///
/// Every function that takes a [`BoxFuture`] has this trait, so programs need not name it.
#[deprecated(note = "give `spawner` a function or a closure")]
pub trait Spawn<R = ()>: Send + Sync + 'static {
    /// Arranges for `run` to be polled to its end. The worker keeps the result until then.
    fn spawn(&self, run: BoxFuture) -> R;
}

#[expect(deprecated, reason = "it lets `spawner` take functions")]
impl<R, F: Fn(BoxFuture) -> R + Send + Sync + 'static> Spawn<R> for F {
    fn spawn(&self, run: BoxFuture) -> R {
        self(run)
    }
}

/// The application's spawner, whatever it returns.
pub(super) type Spawner = Box<dyn Fn(SlotTask) + Send + Sync>;

/// Keeps what `spawn` returns until the run has ended. For some executors this is a handle that cancels the future when
/// it is dropped.
pub(super) fn keeping<R: Send + 'static>(spawn: impl Fn(BoxFuture) -> R + Send + Sync + 'static) -> Spawner {
    Box::new(move |run| {
        let handle = Arc::new(Handle(Mutex::new(HandleState::Awaited)));
        let end = EndOfRun(Arc::clone(&handle));
        let returned = spawn(Box::pin(async move {
            run.await;
            drop(end);
        }));
        handle.keep(returned);
    })
}

/// The value that a spawner returned for one run.
struct Handle<R>(Mutex<HandleState<R>>);

enum HandleState<R> {
    /// The spawner has not returned yet.
    Awaited,
    Kept(Contained<R>),
    RunEnded,
}

impl<R> Handle<R> {
    fn keep(&self, returned: R) {
        let kept = HandleState::Kept(Contained::new(returned));
        let earlier = self.replace(kept);
        if matches!(earlier, HandleState::RunEnded) {
            self.end();
        }
    }

    fn end(&self) {
        drop(self.replace(HandleState::RunEnded));
    }

    /// The caller drops the earlier state, because that may run code of the executor, which may drop the run.
    fn replace(&self, state: HandleState<R>) -> HandleState<R> {
        mem::replace(&mut *self.0.lock(), state)
    }
}

/// Part of the spawned future, so it is dropped when the run has ended or was thrown away.
struct EndOfRun<R>(Arc<Handle<R>>);

impl<R> Drop for EndOfRun<R> {
    fn drop(&mut self) {
        self.0.end();
    }
}

#[cfg(test)]
mod tests;
