//! venturi, with futures on tokio. It keeps completed jobs, or deletes them if it is told to.

use async_trait::async_trait;
use venturi::r#async::{BatchHandler, Handler, Queue as Producer, Worker, WorkerBuilder, migrate};
use venturi::{Batch, BatchJob, CancellationToken, Context, Database, Outcome, Task, TaskError};

use super::{Handlers, Nothing, Queue, Stop};
use crate::Result;

#[derive(Clone, Copy)]
pub(super) enum Mode {
    Slots(usize),
    /// The slots, and the most jobs that are fetched ahead.
    Ahead(usize, usize),
    /// A worker with batches has one connection for claims, so there is a worker for each of two cores.
    Batches,
}

pub(super) struct Venturi {
    database: Database,
    producer: Producer,
    mode: Mode,
    keeps_completed: bool,
}

impl Task for Nothing {
    const KIND: &'static str = "nothing";
    type Carry = ();
}

impl Handler<Handlers> for Nothing {
    async fn handle(&self, _: &mut Context<()>, handlers: &Handlers) -> std::result::Result<Outcome, TaskError> {
        handlers.run(vec![self.born]).await?;
        Ok(Outcome::completed())
    }
}

impl BatchHandler<Handlers> for Nothing {
    async fn handle_batch(jobs: &mut [BatchJob<Self>], handlers: &Handlers) -> std::result::Result<(), TaskError> {
        handlers.run(jobs.iter().map(|job| job.task().born).collect()).await?;
        jobs.iter_mut().for_each(BatchJob::complete);
        Ok(())
    }
}

#[cfg(feature = "fetch-ahead")]
pub(crate) fn fetching_ahead<S: Send + Sync + 'static>(
    worker: WorkerBuilder<S>,
    jobs: usize,
) -> Result<WorkerBuilder<S>> {
    Ok(worker.fetch_ahead(jobs))
}

#[cfg(not(feature = "fetch-ahead"))]
pub(crate) fn fetching_ahead<S>(worker: WorkerBuilder<S>, jobs: usize) -> Result<WorkerBuilder<S>> {
    if jobs == 0 { Ok(worker) } else { Err("this version of venturi fetches nothing ahead".into()) }
}

impl Venturi {
    pub(super) async fn open(url: String, mode: Mode, keeps_completed: bool) -> Result<Self> {
        let database = Database::new(&url)?;
        migrate(&database).await?;
        let producer = Producer::connect(&database).await?;
        Ok(Self { producer, database, mode, keeps_completed })
    }
}

#[async_trait]
impl Queue for Venturi {
    async fn fill(&self, jobs: usize) -> Result<()> {
        self.producer.enqueue_many::<Nothing, _>((0..jobs).map(|_| Nothing::new())).await?;
        Ok(())
    }

    async fn enqueue(&self) -> Result<()> {
        self.producer.enqueue(Nothing::new()).await?;
        Ok(())
    }

    async fn work(&self, handlers: Handlers) -> Result<Stop> {
        let worker = || Worker::builder(handlers.clone()).database(self.database.clone()).spawner(tokio::spawn);
        let workers = match self.mode {
            Mode::Slots(slots) => vec![worker().register::<Nothing>().concurrency(slots)],
            Mode::Ahead(slots, jobs) => vec![fetching_ahead(worker().register::<Nothing>().concurrency(slots), jobs)?],
            Mode::Batches => {
                [worker(), worker()].map(|it| it.register_batch::<Nothing>(Batch::up_to(1_000)).concurrency(2)).into()
            }
        };
        let (shutdown, mut running) = (CancellationToken::new(), Vec::new());
        for worker in workers {
            let worker = if self.keeps_completed { worker } else { worker.discard_completed() };
            running.push(tokio::spawn(worker.build()?.run(shutdown.clone())));
        }
        Ok(Box::pin(async move {
            shutdown.cancel();
            for worker in running {
                worker.await??;
            }
            Ok(())
        }))
    }

    fn unfinished(&self) -> &'static str {
        "venturi.live"
    }
}
