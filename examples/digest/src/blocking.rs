//! The three uses of the queue, on threads. [`asynchronous`](crate::asynchronous) does the same with futures.

use std::thread;

use venturi::blocking::prelude::*;
use venturi::work::ShutdownReport;

use crate::Result;
use crate::arguments::Arguments;
use crate::front::Front;
use crate::results::Results;
use crate::task::{BACKSTOP, DigestFile, LEASE, Run};

/// Small, to notice Ctrl-C soon. Large, so that round trips do not matter.
const BATCH: usize = 500;

fn digest_file(task: DigestFile, context: &Context, results: &Results) -> std::result::Result<Outcome, TaskError> {
    task.run(&Run::of(context, Front::Blocking), results)
}

pub(crate) fn migrate(database: &Database) -> Result<()> {
    venturi::blocking::migrate(database)?;
    Ok(())
}

pub(crate) fn enqueue(database: &Database, tasks: &[DigestFile], stop: &CancellationToken) -> Result<usize> {
    let queue = Queue::connect(database)?;
    let mut enqueued = 0;
    for batch in tasks.chunks(BATCH) {
        if stop.is_cancelled() {
            break;
        }
        enqueued += queue.enqueue_many(batch)?.len();
    }
    Ok(enqueued)
}

pub(crate) fn work(
    database: &Database,
    results: &Results,
    arguments: &Arguments,
    enough: &CancellationToken,
) -> Result<Vec<ShutdownReport>> {
    let run_one = || -> Result<ShutdownReport> {
        let worker = Worker::recommended(results.clone())
            .database(database.clone())
            .register_fn(digest_file)
            .concurrency(arguments.concurrency)
            .lease(LEASE)
            .backstop(Some(BACKSTOP))
            .build()?;
        Ok(worker.run(enough.clone())?)
    };
    thread::scope(|scope| {
        let runs: Vec<_> =
            (0..arguments.workers).map(|_| scope.spawn(|| run_one().inspect_err(|_| enough.cancel()))).collect();
        runs.into_iter().map(|run| run.join().map_err(|_| "a worker panicked")?).collect()
    })
}
