//! venturi, with futures on tokio. It keeps completed jobs, or deletes them if it is told to.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use venturi::r#async::{BatchHandler, Handler, Queue as Producer, Worker, WorkerBuilder, migrate};
use venturi::{Batch, BatchJob, CancellationToken, Context, Database, Limits, Outcome, Submit, Task, TaskError};

use super::{Handlers, Nothing, Queue, Stop};
use crate::Result;

#[derive(Clone, Copy)]
pub(super) enum Mode {
    Slots(usize),
    /// The slots, and the most jobs that are fetched ahead.
    Ahead(usize, usize),
    /// One worker with 16 slots.
    Limited(fn() -> Limits),
    /// A worker with batches has one connection for claims, so there is a worker for each of two cores.
    Batches,
    /// Two small workers that delete jobs after a minute. Each lane runs 3 jobs at a time.
    Soak {
        lanes: usize,
    },
}

pub(super) struct Venturi {
    database: Database,
    producer: Producer,
    mode: Mode,
    keeps_completed: bool,
    enqueued: AtomicUsize,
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
        if let Mode::Soak { lanes: 1.. } = mode {
            producer.set_limits(Nothing::KIND, None, Limits::none().per_lane(3)).await?;
        }
        if let Mode::Limited(limits) = mode
            && limits() != Limits::none()
        {
            producer.set_limits(Nothing::KIND, None, limits()).await?;
        }
        Ok(Self { producer, database, mode, keeps_completed, enqueued: AtomicUsize::new(0) })
    }

    fn job(&self) -> Submit<'static, Nothing> {
        let job = Submit::new(Nothing::new());
        let Mode::Soak { lanes: lanes @ 1.. } = self.mode else { return job };
        job.lane((self.enqueued.fetch_add(1, Ordering::Relaxed) % lanes).to_string())
    }
}

#[async_trait]
impl Queue for Venturi {
    async fn fill(&self, jobs: usize) -> Result<()> {
        self.producer.enqueue_many::<Nothing, _>((0..jobs).map(|_| self.job())).await?;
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
            Mode::Limited(_) => vec![worker().register::<Nothing>().concurrency(16)],
            Mode::Soak { .. } => {
                let small = || worker().register::<Nothing>().concurrency(16).retain_completed(Duration::from_secs(60));
                vec![small(), small()]
            }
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
