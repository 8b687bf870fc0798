//! riverqueue, the client of River for Rust. It keeps completed jobs for a day.
//!
//! As in its own benchmark, a busy worker fetches jobs every 2 ms instead of every 100 ms.

use std::time::Duration;

use async_trait::async_trait;
use riverqueue::migrate::PostgresMigrator;
use riverqueue::{Client, ClientBuilder, Job, JobArgs, QUEUE_DEFAULT, QueueConfig, WorkOutcome, Workers};
use sqlx::PgPool;
use sqlx::postgres::PgPoolOptions;

use super::{Handlers, Nothing, Queue, Stop};
use crate::Result;

/// Its own call stores a few thousand jobs a second, because it inserts them one by one.
const COPY: &str = "
INSERT INTO river_job (args, kind, max_attempts) SELECT $1::text::jsonb, 'nothing', 25 FROM generate_series(2, $2)";

pub(super) struct River {
    pool: PgPool,
    producer: Client,
    slots: usize,
}

impl JobArgs for Nothing {
    const KIND: &'static str = "nothing";
}

impl River {
    pub(super) async fn open(url: String, slots: usize) -> Result<Self> {
        let pool = PgPoolOptions::new().max_connections(50).connect(&url).await?;
        PostgresMigrator::new(pool.clone()).migrate_up().await?;
        Ok(Self { producer: client(&pool).build()?, pool, slots })
    }
}

fn client(pool: &PgPool) -> ClientBuilder {
    Client::builder(pool.clone()).fetch_cooldown(Duration::from_millis(2))
}

#[async_trait]
impl Queue for River {
    async fn fill(&self, jobs: usize) -> Result<()> {
        let payload = serde_json::to_string(&Nothing::new())?;
        sqlx::query(COPY).bind(payload).bind(i32::try_from(jobs)?).execute(&self.pool).await?;
        // The last job wakes the worker.
        self.enqueue().await
    }

    async fn enqueue(&self) -> Result<()> {
        self.producer.insert(Nothing::new()).await?;
        Ok(())
    }

    async fn work(&self, handlers: Handlers) -> Result<Stop> {
        let mut workers = Workers::new();
        workers.add_fn(move |_, job: Job<Nothing>| {
            let handlers = handlers.clone();
            async move { handlers.run(vec![job.args.born]).await.map(|()| WorkOutcome::Complete) }
        })?;
        let queue = QueueConfig::new(self.slots);
        let mut run = client(&self.pool).workers(workers).queue(QUEUE_DEFAULT, queue).build()?.start()?;
        Ok(Box::pin(async move { Ok(run.stop().await?) }))
    }

    fn unfinished(&self) -> &'static str {
        "river_job WHERE state <> 'completed'"
    }
}
