//! The service on riverqueue, with two settings of the time between its fetches.

use std::time::Duration;

use async_trait::async_trait;
use riverqueue::migrate::PostgresMigrator;
use riverqueue::{BoxError, Client, ClientBuilder, JobArgs, QUEUE_DEFAULT, QueueConfig, WorkOutcome, Workers};
use sqlx::PgTransaction;

use super::jobs::{Handlers, Payload};
use super::kinds::{Job, NAMES, with_kind};
use super::requests::Request;
use super::{SLOTS, Service, pool};
use crate::Result;
use crate::queues::Stop;

const HISTORY: &str = "
INSERT INTO river_job (args, kind, max_attempts, state, finalized_at)
SELECT '{}', 'kind_0', 25, 'completed', now() FROM generate_series(1, $1)";

/// The least time between two fetches.
#[derive(Clone, Copy)]
pub(super) enum FetchCooldown {
    /// 100 ms.
    Default,
    /// 20 ms, so that its jobs wait about as long as venturi's.
    Short,
}

pub(super) struct River {
    url: String,
    cooldown: FetchCooldown,
    producer: Client,
}

impl<const K: usize> JobArgs for Job<K> {
    const KIND: &'static str = NAMES[K];
}

impl River {
    pub(super) async fn open(url: &str, cooldown: FetchCooldown) -> Result<Self> {
        PostgresMigrator::new(pool(url, 2).await?).migrate_up().await?;
        Ok(Self { url: url.to_owned(), cooldown, producer: client(url, cooldown).await?.build()? })
    }
}

async fn client(url: &str, cooldown: FetchCooldown) -> Result<ClientBuilder> {
    let client = Client::builder(pool(url, 10).await?);
    let short = Duration::from_millis(crate::count("RIVER_COOLDOWN_MS", 20)? as u64);
    Ok(match cooldown {
        FetchCooldown::Default => client,
        FetchCooldown::Short => client.fetch_cooldown(short),
    })
}

#[async_trait]
impl Service for River {
    async fn start_worker(&self, kinds: usize, handlers: Handlers) -> Result<Stop> {
        let mut workers = Workers::new();
        for kind in 0..kinds {
            let handlers = handlers.clone();
            let run = move |payload: Payload| {
                let handlers = handlers.clone();
                async move {
                    handlers.run(&payload).await;
                    Ok::<_, BoxError>(WorkOutcome::Complete)
                }
            };
            with_kind!(K = kind, workers.add_fn(move |_, job: riverqueue::Job<Job<K>>| run(job.args.0))?);
        }
        let client =
            client(&self.url, self.cooldown).await?.workers(workers).queue(QUEUE_DEFAULT, QueueConfig::new(SLOTS));
        let mut running = client.build()?.start()?;
        Ok(Box::pin(async move { Ok(running.stop().await?) }))
    }

    async fn enqueue(&self, request: Request, transaction: Option<&mut PgTransaction<'static>>) -> Result<()> {
        let Request { kind, payload, .. } = request;
        with_kind!(K = kind, {
            let insert = self.producer.insert(Job::<K>(payload));
            match transaction {
                Some(transaction) => insert.tx(transaction).await?,
                None => insert.await?,
            };
        });
        Ok(())
    }

    fn history(&self) -> Option<&'static str> {
        Some(HISTORY)
    }

    fn unfinished(&self) -> &'static str {
        "river_job WHERE state <> 'completed'"
    }
}
