//! The service on graphile_worker. It has a local queue, so that a new job causes one fetch in each worker instead of one in each slot.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use graphile_worker::{
    IntoTaskHandlerResult, JobSpec, LocalQueueConfig, TaskHandler, WorkerContext, WorkerOptions, WorkerUtils,
};
use sqlx::PgTransaction;

use super::jobs::Handlers;
use super::kinds::{Job, NAMES, with_kind};
use super::requests::Request;
use super::{SLOTS, Service, pool};
use crate::Result;
use crate::queues::Stop;

pub(super) struct Graphile {
    url: String,
    producer: WorkerUtils,
}

impl<const K: usize> TaskHandler for Job<K> {
    const IDENTIFIER: &'static str = NAMES[K];

    async fn run(self, context: WorkerContext) -> impl IntoTaskHandlerResult {
        context.get_ext::<Handlers>().ok_or("no extension")?.run(&self.0).await;
        Ok::<_, &str>(())
    }
}

impl Graphile {
    pub(super) async fn open(url: &str) -> Result<Self> {
        let producer = WorkerUtils::new(pool(url, 10).await?, "graphile_worker");
        producer.migrate().await?;
        Ok(Self { url: url.to_owned(), producer })
    }
}

#[async_trait]
impl Service for Graphile {
    async fn start_worker(&self, kinds: usize, handlers: Handlers) -> Result<Stop> {
        let mut options = WorkerOptions::default()
            .database_url(&self.url)
            .listen_os_shutdown_signals(false)
            .add_extension(handlers)
            .concurrency(SLOTS)
            .complete_job_batch_delay(Duration::from_millis(20))
            .local_queue(LocalQueueConfig::default().with_size(SLOTS));
        for kind in 0..kinds {
            options = with_kind!(K = kind, options.define_job::<Job<K>>());
        }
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

    async fn enqueue(&self, request: Request, transaction: Option<&mut PgTransaction<'static>>) -> Result<()> {
        let Request { kind, payload, .. } = request;
        let spec = JobSpec::default();
        match transaction {
            Some(transaction) => {
                self.producer.clone().with_executor(transaction).add_raw_job(NAMES[kind], payload, spec).await?
            }
            None => self.producer.add_raw_job(NAMES[kind], payload, spec).await?,
        };
        Ok(())
    }

    fn unfinished(&self) -> &'static str {
        "graphile_worker._private_jobs"
    }
}
