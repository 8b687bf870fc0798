//! The service on venturi, with a mix of kinds.

use std::time::Duration;

use async_trait::async_trait;
use serde::{Deserialize, Serialize};
use sqlx::PgTransaction;
use tokio_postgres::Client;
use venturi::r#async::{BatchHandler, Handler, Queue, Steps, Worker, migrate};
use venturi::{
    Batch, BatchJob, CancellationToken, Context, Database, Limits, Outcome, Priority, Submit, Task, TaskError,
};
use venturi_queue_sqlx::{Enqueue, Sqlx};

use super::cases::{Beside, Work};
use super::jobs::{Handlers, Payload};
use super::kinds::{IN_BATCHES, Job, NAMES, PLAIN, WITH_LIMIT, WITH_RATE, WORKFLOW, with_kind};
use super::requests::Request;
use super::{SLOTS, Service};
use crate::Result;
use crate::database::connect;
use crate::queues::Stop;
use crate::queues::venturi::fetching_ahead;

/// The time of a backoff, of a sleep, and for which a batch lingers.
const WAIT: Duration = Duration::from_secs(1);
/// The dashboard counts so many jobs of a kind.
const MOST_COUNTED: u32 = 1_000;

pub(super) const HOLD_SNAPSHOT: &str = "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1";
pub(super) const UNFINISHED: &str = "venturi.jobs WHERE status <> 'completed'";

pub(super) struct Venturi {
    database: Database,
    queue: Queue,
    work: Work,
    notify: bool,
    fetch_ahead: usize,
    retention: Option<Duration>,
    admin: Client,
    /// The session that holds the snapshot, in the cases that have one.
    dump: Client,
}

impl<const K: usize> Task for Job<K> {
    const KIND: &'static str = NAMES[K];
    type Carry = ();
}

impl<const K: usize> Handler<Handlers> for Job<K> {
    async fn handle(&self, context: &mut Context<()>, handlers: &Handlers) -> std::result::Result<Outcome, TaskError> {
        let is_first_run = context.run_count() == 1;
        if is_first_run {
            handlers.report_start(&self.0);
        }
        self.0.work().await;
        if is_first_run && self.0.fails_once {
            return Err(TaskError::retryable("the API is busy").after(WAIT));
        }
        Ok(Outcome::completed())
    }
}

impl BatchHandler<Handlers> for Job<IN_BATCHES> {
    /// A batch takes as long as one job.
    async fn handle_batch(jobs: &mut [BatchJob<Self>], handlers: &Handlers) -> std::result::Result<(), TaskError> {
        jobs.iter().for_each(|job| handlers.report_start(&job.task().0));
        if let Some(payload) = jobs.first().map(|job| job.task().0.clone()) {
            payload.work().await;
        }
        jobs.iter_mut().for_each(BatchJob::complete);
        Ok(())
    }
}

/// Another handler for the jobs of one kind.
#[derive(Serialize, Deserialize)]
struct Workflow(Payload);

impl Task for Workflow {
    const KIND: &'static str = NAMES[WORKFLOW];
    type Carry = ();
}

impl Handler<Handlers> for Workflow {
    async fn handle(&self, context: &mut Context<()>, handlers: &Handlers) -> std::result::Result<Outcome, TaskError> {
        if context.run_count() == 1 {
            handlers.report_start(&self.0);
        }
        let work = || async {
            self.0.work().await;
            Ok(())
        };
        context.step("charge", work).await?;
        context.sleep("delivery", WAIT).await?;
        context.step("review", work).await?;
        Ok(Outcome::completed())
    }
}

impl Venturi {
    pub(super) async fn open(url: &str, work: Work, notify: bool) -> Result<Self> {
        let database = Database::new(url)?;
        migrate(&database).await?;
        let queue = Queue::builder(&database).notify(notify).connect().await?;
        for kind in (0..NAMES.len()).filter(|kind| work.limits_lanes(*kind)) {
            queue.set_limits(NAMES[kind], None, Limits::none().per_lane(3)).await?;
        }
        queue.set_limits(NAMES[WITH_LIMIT], None, Limits::none().in_all(40)).await?;
        queue.set_limits(NAMES[WITH_RATE], None, Limits::none().rate_in_all(100, Duration::from_secs(1))).await?;
        Ok(Self {
            database,
            queue,
            work,
            notify,
            fetch_ahead: 0,
            retention: None,
            admin: connect(url).await?,
            dump: connect(url).await?,
        })
    }

    pub(super) fn fetching_ahead(self, jobs: usize) -> Self {
        Self { fetch_ahead: jobs, ..self }
    }

    /// Its workers delete completed jobs after this time.
    pub(super) fn retaining(self, retention: Option<Duration>) -> Self {
        Self { retention, ..self }
    }

    /// Its workers get their notifications from this server, past a pooler.
    pub(super) fn listening_on(self, url: &str) -> Result<Self> {
        Ok(Self { database: self.database.listen_on(url)?, ..self })
    }

    /// Leaves the rows that plain jobs leave, without the half hour that these would take.
    async fn keep_dead_rows(&self, jobs: usize) -> Result<()> {
        self.dump.batch_execute(HOLD_SNAPSHOT).await?;
        let kinds = PLAIN.len();
        let sql = format!(
            "INSERT INTO venturi.live (kind, state, priority, payload, created_at, visible_at)
               SELECT 'kind_' || n % {kinds}, 0, 1, '{{}}', clock_timestamp(), clock_timestamp() FROM generate_series(1, {jobs}) n;
             UPDATE venturi.live
               SET state = 2, run_count = 1, claimed_by = 'gone', claimed_at = now(), claim_expires_at = now() + '15 min';
             DELETE FROM venturi.live"
        );
        Ok(self.admin.batch_execute(&sql).await?)
    }

    async fn import(&self, jobs: usize, kind: usize) -> Result<()> {
        let payloads = (0..jobs).map(|_| serde_json::to_string(&Payload::untimed()));
        let payloads: Vec<String> = payloads.collect::<serde_json::Result<_>>()?;
        let sql = "SELECT count(venturi.enqueue($1, payload::json)) FROM unnest($2::text[]) payload";
        self.admin.execute(sql, &[&NAMES[kind], &payloads]).await?;
        Ok(self.admin.batch_execute("ANALYZE").await?)
    }

    async fn import_in_lanes(&self, jobs: usize, lanes: usize) -> Result<()> {
        let job =
            |nth| Submit::new(Job::<0>(Payload::untimed())).lane(format!("{}", nth % lanes)).priority(Priority::Low);
        self.queue.enqueue_many::<Job<0>, _>((0..jobs).map(job)).await?;
        Ok(self.admin.batch_execute("ANALYZE").await?)
    }
}

#[async_trait]
impl Service for Venturi {
    async fn start_worker(&self, kinds: usize, handlers: Handlers) -> Result<Stop> {
        let mut worker =
            Worker::builder(handlers).database(self.database.clone()).spawner(tokio::spawn).concurrency(SLOTS);
        let batch = Batch::up_to(100);
        for kind in 0..kinds {
            worker = match (kind, self.work.is_eventful()) {
                (WORKFLOW, true) => worker.register::<Workflow>(),
                (IN_BATCHES, true) => worker.register_batch::<Job<IN_BATCHES>>(batch.linger(WAIT)),
                (IN_BATCHES, _) => worker.register_batch::<Job<IN_BATCHES>>(batch),
                _ => with_kind!(K = kind, worker.register::<Job<K>>()),
            };
        }
        if let Some(retention) = self.retention {
            worker = worker.retain_completed(retention);
        }
        if !self.notify {
            worker = worker.poll_max(Duration::from_millis(500));
        }
        let shutdown = CancellationToken::new();
        let running = tokio::spawn(fetching_ahead(worker, self.fetch_ahead)?.build()?.run(shutdown.clone()));
        Ok(Box::pin(async move {
            shutdown.cancel();
            running.await??;
            Ok(())
        }))
    }

    async fn set_up(&self, beside: Beside) -> Result<()> {
        match beside {
            Beside::Snapshot { jobs } => self.keep_dead_rows(jobs).await,
            Beside::Import { jobs, kind } => self.import(jobs, kind).await,
            Beside::ImportInLanes { jobs, lanes } => self.import_in_lanes(jobs, lanes).await,
            Beside::Cooldown | Beside::Dump => Err("this case needs a lane on every job".into()),
        }
    }

    async fn enqueue(&self, request: Request, transaction: Option<&mut PgTransaction<'static>>) -> Result<()> {
        let Request { kind, payload, delay } = request;
        with_kind!(K = kind, {
            let job = Submit::new(Job::<K>(payload)).delay(delay);
            let job = if self.work.has_lanes(kind) { job.lane(fastrand::u32(..100).to_string()) } else { job };
            match transaction {
                Some(transaction) if self.notify => transaction.enqueue::<Job<K>>(job).await?,
                // Only a queue has that setting.
                Some(transaction) => self.queue.enqueue_with::<Job<K>>(&mut Sqlx(transaction), job).await?,
                None => self.queue.enqueue::<Job<K>>(job).await?,
            }
        });
        Ok(())
    }

    /// The calls of web/src/pages/overview.rs, one after the other.
    async fn observe(&self) -> Result<()> {
        self.queue.stats_up_to(MOST_COUNTED).await?;
        self.queue.scheduled_up_to(MOST_COUNTED).await?;
        #[cfg(feature = "failures-up-to")]
        venturi::internal::failures_up_to(&self.queue, MOST_COUNTED).await?;
        self.queue.throughput().await?;
        self.queue.live_workers().await?;
        self.queue.cooldowns().await?;
        self.queue.unserved_kinds().await?;
        Ok(self.admin.batch_execute("SELECT venturi.demand()").await?)
    }

    fn unfinished(&self) -> &'static str {
        UNFINISHED
    }
}
