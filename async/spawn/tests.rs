use std::future::ready;
use std::sync::mpsc::{Sender, channel};

use futures_lite::future::block_on;

use super::*;
use crate::handler::cancellation::CancellationToken;
use crate::handler::context::WorkerInfo;
use crate::handler::report::{RunEnd, RunReport};
use crate::job::id::RunId;
use crate::threads::gate::Gate;
use crate::threads::inbox::Inbox;

/// A run that ends at its first poll.
fn short_run() -> Arc<SpawnedRun> {
    SpawnedRuns::default().add(short_task())
}

fn short_task() -> SlotTask {
    let inbox = Inbox::new(drop, WorkerInfo::for_tests());
    let gate = Arc::<Gate>::default();
    let report_guard = inbox.worker(RunId { job: 7, run: 1 }, CancellationToken::new(), &gate).report_guard;
    Either::Left(JobTask::new(
        Box::pin(ready(RunReport::new(RunEnd::Completed { note: None }))),
        gate,
        None,
        report_guard,
    ))
}

/// Panics when it is dropped, after it has said so.
struct Returned(Sender<()>);

impl Drop for Returned {
    fn drop(&mut self) {
        self.0.send(()).unwrap();
        panic!("dropped");
    }
}

#[test]
fn what_a_spawner_returns_is_kept_until_the_run_has_ended() {
    let (dropped, drops) = channel();
    let (run, runs) = channel();
    keeping(move |future| {
        run.send(future).unwrap();
        Returned(dropped.clone())
    })(short_run());
    assert!(drops.try_recv().is_err(), "the run has not begun");
    block_on(runs.recv().unwrap());
    drops.try_recv().unwrap();
}

#[test]
fn what_a_spawner_returns_for_a_run_that_has_ended_is_dropped_at_once() {
    let (dropped, drops) = channel();
    for ends in [block_on::<()> as fn(BoxFuture), drop] {
        let dropped = dropped.clone();
        keeping(move |future| {
            ends(future);
            Returned(dropped.clone())
        })(short_run());
        drops.try_recv().unwrap();
    }
}

#[test]
fn the_worker_forgets_runs_that_have_ended_and_can_drop_the_others() {
    let mut spawned = SpawnedRuns::default();
    let waiting = spawned.add(short_task());
    (0..1_000).for_each(|_| drop(spawned.add(short_task())));
    assert!(spawned.0.len() <= 4, "{}", spawned.0.len());
    spawned.drop_all();
    assert!(waiting.task.lock().is_none());
    block_on(poll_fn(|cx| waiting.poll(cx)));
}
