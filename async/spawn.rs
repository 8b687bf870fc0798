//! Puts runs onto the application's executor.

use std::future::poll_fn;
use std::mem;
use std::pin::Pin;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll};

use atomic_waker::AtomicWaker;
use futures_util::future::Either;

use crate::panic_boundary::{Contained, guarded};
use crate::sync::Mutex;

use super::batch_task::BatchTask;
use super::task::JobTask;

/// The future for one slot.
pub(super) type SlotTask = Either<JobTask, BatchTask>;

/// A run of a job, as a spawner gets it.
pub type BoxFuture = Pin<Box<dyn Future<Output = ()> + Send>>;

/// The application's spawner, whatever it returns.
pub(super) type Spawner = Box<dyn Fn(Arc<SpawnedRun>) + Send + Sync>;

/// Keeps what `spawn` returns until the run has ended. For some executors this is a handle that cancels the future when
/// it is dropped.
pub(super) fn keeping<R: Send + 'static>(spawn: impl Fn(BoxFuture) -> R + Send + Sync + 'static) -> Spawner {
    Box::new(move |run| {
        let handle = Arc::new(Handle(Mutex::new(HandleState::Awaited)));
        let end = EndOfRun(Arc::clone(&handle));
        let returned = spawn(Box::pin(async move {
            poll_fn(move |cx| run.poll(cx)).await;
            drop(end);
        }));
        handle.keep(returned);
    })
}

/// A run on the executor. The worker can still drop it, even if the executor never polls it again.
pub(super) struct SpawnedRun {
    /// `None` means that it has ended.
    task: Mutex<Option<SlotTask>>,
    waker: AtomicWaker,
}

impl SpawnedRun {
    fn poll(&self, cx: &mut Context<'_>) -> Poll<()> {
        self.waker.register(cx.waker());
        let mut task = self.task.lock();
        if task.as_mut().is_some_and(|task| Pin::new(task).poll(cx).is_pending()) {
            return Poll::Pending;
        }
        *task = None;
        Poll::Ready(())
    }

    /// Leaves a run alone that is being polled, because that poll may never return.
    fn drop_task(&self) {
        let Some(task) = self.task.try_lock().and_then(|mut task| task.take()) else { return };
        drop(task);
        // The executor's task has nothing left to do. Its waker is code of the application's.
        drop(guarded(|| self.waker.wake()));
    }
}

/// The runs that a worker has given to its spawner.
#[derive(Default)]
pub(super) struct SpawnedRuns(Vec<Weak<SpawnedRun>>);

impl SpawnedRuns {
    pub(super) fn add(&mut self, task: SlotTask) -> Arc<SpawnedRun> {
        if self.0.len() == self.0.capacity() {
            self.0.retain(|run| run.strong_count() > 0);
            // With as much capacity again, each run pays for a constant part of the next sweep.
            self.0.reserve(self.0.len());
        }
        let run = Arc::new(SpawnedRun { task: Mutex::new(Some(task)), waker: AtomicWaker::new() });
        self.0.push(Arc::downgrade(&run));
        run
    }

    pub(super) fn drop_all(&mut self) {
        self.0.drain(..).filter_map(|run| run.upgrade()).for_each(|run| run.drop_task());
    }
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
