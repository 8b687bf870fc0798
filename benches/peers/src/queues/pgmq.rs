//! pgmq, without its extension. It has no workers, so the loops around its calls are ours. They delete or archive completed jobs.

use std::time::Duration;

use async_trait::async_trait;
use pgmq::PGMQueueExt;
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::{Handlers, Nothing, Queue, Stop};
use crate::Result;

const QUEUE: &str = "nothing";
const BATCH: usize = 5_000;
/// A job that is not deleted within this time runs again, in seconds.
const VISIBILITY: i32 = 300;

#[derive(Clone)]
pub(super) struct Pgmq {
    queue: PGMQueueExt,
    loops: usize,
    /// The jobs that each loop reads at a time.
    batch: i32,
    keeps_completed: bool,
}

impl Pgmq {
    pub(super) async fn open(url: String, loops: usize, batch: usize, keeps_completed: bool) -> Result<Self> {
        let queue = PGMQueueExt::new(url, 10).await?;
        queue.install_sql_from_embedded().await?;
        queue.create(QUEUE).await?;
        queue.enable_notify_insert(QUEUE, Duration::from_millis(100)).await?;
        Ok(Self { queue, loops, batch: batch.try_into()?, keeps_completed })
    }
}

#[async_trait]
impl Queue for Pgmq {
    async fn fill(&self, jobs: usize) -> Result<()> {
        let jobs = vec![Nothing::new(); jobs];
        for batch in jobs.chunks(BATCH) {
            self.queue.send_batch(QUEUE, batch).await?;
        }
        Ok(())
    }

    async fn enqueue(&self) -> Result<()> {
        self.queue.send(QUEUE, &Nothing::new()).await?;
        Ok(())
    }

    async fn work(&self, handlers: Handlers) -> Result<Stop> {
        let mut loops = JoinSet::new();
        for _ in 0..self.loops {
            loops.spawn(in_batches(self.clone(), handlers.clone()));
        }
        Ok(Box::pin(async move {
            loops.shutdown().await;
            Ok(())
        }))
    }

    fn unfinished(&self) -> &'static str {
        "pgmq.q_nothing"
    }
}

/// If this dies, its batch runs again, minutes later. Without a job, it waits for a notification.
async fn in_batches(Pgmq { queue, batch, keeps_completed, .. }: Pgmq, handlers: Handlers) -> Result<()> {
    let mut listener = queue.queue_insert_listener(QUEUE).await?;
    loop {
        let jobs = queue.read_batch::<Nothing>(QUEUE, VISIBILITY, batch).await?;
        if jobs.is_empty() {
            let _ = timeout(Duration::from_secs(1), listener.recv()).await;
            continue;
        }
        handlers.run(jobs.iter().map(|job| job.message.born).collect()).await?;
        let ids: Vec<i64> = jobs.iter().map(|job| job.msg_id).collect();
        if keeps_completed {
            queue.archive_batch(QUEUE, &ids).await?;
        } else {
            queue.delete_batch(QUEUE, &ids).await?;
        }
    }
}
