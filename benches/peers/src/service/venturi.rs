//! The service on venturi.

use std::time::Duration;

use async_trait::async_trait;
use sqlx::PgTransaction;
use venturi::r#async::{BatchHandler, Handler, Queue, Worker, migrate};
use venturi::{Batch, BatchJob, CancellationToken, Context, Database, Limits, Outcome, Submit, Task, TaskError};
use venturi_queue_sqlx::Sqlx;

use super::kinds::{Job, NAMES, with_kind};
use super::{SLOTS, Service, Work};
use crate::Result;
use crate::queues::{Handlers, Nothing, Stop};

const IN_BATCHES: usize = 17;
const WITH_RATE: usize = 18;
const WITH_LIMIT: usize = 19;
const IN_LANES: usize = 20;

pub(super) struct Venturi {
    database: Database,
    queue: Queue,
    work: Work,
    notify: bool,
}

impl<const K: usize> Task for Job<K> {
    const KIND: &'static str = NAMES[K];
    type Carry = ();
}

impl<const K: usize> Handler<Handlers> for Job<K> {
    async fn handle(&self, _: &mut Context<()>, handlers: &Handlers) -> std::result::Result<Outcome, TaskError> {
        handlers.run(vec![self.0.born]).await?;
        Ok(Outcome::completed())
    }
}

impl BatchHandler<Handlers> for Job<IN_BATCHES> {
    async fn handle_batch(jobs: &mut [BatchJob<Self>], handlers: &Handlers) -> std::result::Result<(), TaskError> {
        handlers.run(jobs.iter().map(|job| job.task().0.born).collect()).await?;
        jobs.iter_mut().for_each(BatchJob::complete);
        Ok(())
    }
}

impl Venturi {
    pub(super) async fn open(url: &str, work: Work, notify: bool) -> Result<Self> {
        let database = Database::new(url)?;
        migrate(&database).await?;
        let queue = Queue::builder(&database).notify(notify).connect().await?;
        queue.set_limits(NAMES[IN_LANES], None, Limits::none().per_lane(3)).await?;
        if work == Work::Mixed {
            queue.set_limits(NAMES[WITH_LIMIT], None, Limits::none().in_all(40)).await?;
            queue.set_limits(NAMES[WITH_RATE], None, Limits::none().rate_in_all(100, Duration::from_secs(1))).await?;
        }
        Ok(Self { database, queue, work, notify })
    }
}

#[async_trait]
impl Service for Venturi {
    async fn start_worker(&self, kinds: usize, handlers: Handlers) -> Result<Stop> {
        let mut worker =
            Worker::builder(handlers).database(self.database.clone()).spawner(tokio::spawn).concurrency(SLOTS);
        for kind in 0..kinds {
            worker = if kind == IN_BATCHES && self.work == Work::Mixed {
                worker.register_batch::<Job<IN_BATCHES>>(Batch::up_to(100))
            } else {
                with_kind!(K = kind, worker.register::<Job<K>>())
            };
        }
        if !self.notify {
            worker = worker.poll_max(Duration::from_millis(500));
        }
        let shutdown = CancellationToken::new();
        let running = tokio::spawn(worker.build()?.run(shutdown.clone()));
        Ok(Box::pin(async move {
            shutdown.cancel();
            running.await??;
            Ok(())
        }))
    }

    async fn enqueue(&self, kind: usize, transaction: Option<&mut PgTransaction<'static>>) -> Result<()> {
        let payload = Nothing::new();
        let tenant = payload.born % 100;
        with_kind!(K = kind, {
            let job = Submit::new(Job::<K>(payload));
            let job = if kind == IN_LANES { job.lane(tenant.to_string()) } else { job };
            match transaction {
                Some(transaction) => self.queue.enqueue_with::<Job<K>>(&mut Sqlx(transaction), job).await?,
                None => self.queue.enqueue::<Job<K>>(job).await?,
            }
        });
        Ok(())
    }
}
