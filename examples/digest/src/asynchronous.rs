//! The three uses of the queue, as futures on smol. [`blocking`](crate::blocking) does the same on threads.
//!
//! venturi would also run on any other executor.

use venturi::r#async::prelude::*;
use venturi::work::ShutdownReport;

use crate::Result;
use crate::arguments::Arguments;
use crate::front::Front;
use crate::results::Results;
use crate::task::{BACKSTOP, DigestFile, LEASE, Run};

/// Small, to notice Ctrl-C soon. Large, so that round trips do not matter.
const BATCH: usize = 500;

async fn digest_file(task: DigestFile, context: &Context, results: Results) -> std::result::Result<Outcome, TaskError> {
    let run = Run::of(context, Front::Async);
    // Reading a file blocks, so it runs on smol's threads for blocking work.
    smol::unblock(move || task.run(&run, &results)).await
}

pub(crate) fn migrate(database: &Database) -> Result<()> {
    smol::block_on(venturi::r#async::migrate(database))?;
    Ok(())
}

pub(crate) fn enqueue(database: &Database, tasks: &[DigestFile], stop: &CancellationToken) -> Result<usize> {
    smol::block_on(async {
        let queue = Queue::connect(database).await?;
        let mut enqueued = 0;
        for batch in tasks.chunks(BATCH) {
            if stop.is_cancelled() {
                break;
            }
            enqueued += queue.enqueue_many(batch).await?.len();
        }
        Ok(enqueued)
    })
}

pub(crate) fn work(
    database: &Database,
    results: &Results,
    arguments: &Arguments,
    enough: &CancellationToken,
) -> Result<Vec<ShutdownReport>> {
    let run_one = || {
        let worker = Worker::recommended(results.clone())
            .database(database.clone())
            .register_fn(digest_file)
            .concurrency(arguments.concurrency)
            .lease(LEASE)
            .backstop(Some(BACKSTOP))
            .spawner(smol::spawn)
            .build();
        let enough = enough.clone();
        smol::spawn(async move {
            let report = async { worker?.run(enough.clone()).await }.await;
            report.inspect_err(|_| enough.cancel())
        })
    };
    let runs: Vec<_> = (0..arguments.workers).map(|_| run_one()).collect();
    smol::block_on(async {
        let mut reports = Vec::new();
        for run in runs {
            reports.push(run.await?);
        }
        Ok(reports)
    })
}
