//! graphile_worker. It deletes completed jobs.
//!
//! A worker fetches jobs ahead, and completes jobs in batches. So if it dies, these jobs wait until their locks run out, and those that
//! completed in the last millisecond run again. For empty jobs, our settings were faster than those of its own benchmark.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use graphile_worker::{
    IntoTaskHandlerResult, JobSpec, LocalQueueConfig, TaskHandler, WorkerContext, WorkerOptions, WorkerUtils,
};
use sqlx::PgPool;

use super::{Handlers, Nothing, Queue, Stop};
use crate::Result;

const SCHEMA: &str = "graphile_worker";
const BATCH: usize = 5_000;

pub(super) struct Graphile {
    url: String,
    producer: WorkerUtils,
    slots: usize,
    /// The jobs in each of its two local queues.
    ahead: usize,
}

impl TaskHandler for Nothing {
    const IDENTIFIER: &'static str = "nothing";

    async fn run(self, context: WorkerContext) -> impl IntoTaskHandlerResult {
        let handlers = context.get_ext::<Handlers>().ok_or("no extension")?;
        handlers.run(vec![self.born]).await.map_err(|_| "the benchmark has ended")
    }
}

impl Graphile {
    pub(super) async fn open(url: String, slots: usize, ahead: usize) -> Result<Self> {
        let producer = WorkerUtils::new(PgPool::connect(&url).await?, SCHEMA);
        producer.migrate().await?;
        Ok(Self { url, producer, slots, ahead })
    }
}

#[async_trait]
impl Queue for Graphile {
    async fn fill(&self, jobs: usize) -> Result<()> {
        let spec = JobSpec::default();
        let jobs = vec![(Nothing::new(), &spec); jobs];
        for batch in jobs.chunks(BATCH) {
            self.producer.add_jobs(batch).await?;
        }
        Ok(())
    }

    async fn enqueue(&self) -> Result<()> {
        self.producer.add_job(Nothing::new(), JobSpec::default()).await?;
        Ok(())
    }

    async fn work(&self, handlers: Handlers) -> Result<Stop> {
        let options = WorkerOptions::default()
            .database_url(&self.url)
            .listen_os_shutdown_signals(false)
            .add_extension(handlers)
            .define_job::<Nothing>()
            .concurrency(self.slots)
            .complete_job_batch_delay(Duration::from_millis(1))
            .local_queue(LocalQueueConfig::default().with_size(self.ahead).with_queue_count(2));
        let worker = Arc::new(options.init().await?);
        let running = tokio::spawn({
            let worker = Arc::clone(&worker);
            async move { worker.run().await }
        });
        Ok(Box::pin(async move {
            worker.request_shutdown();
            Ok(running.await??)
        }))
    }

    fn unfinished(&self) -> &'static str {
        "graphile_worker._private_jobs"
    }
}
