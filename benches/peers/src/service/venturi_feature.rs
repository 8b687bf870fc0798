//! The service on venturi, when every job uses the same feature.

use std::time::Duration;

use async_trait::async_trait;
use sqlx::{PgPool, PgTransaction};
use tokio_postgres::Client;
use venturi::r#async::{CompleteIn, Handler, Queue, Steps, Worker, migrate};
use venturi::{CancellationToken, Context, Database, Lane, Limits, Outcome, Submit, TaskError};
use venturi_queue_sqlx::{Enqueue, Sqlx};

use super::cases::{Beside, Feature};
use super::jobs::{Handlers, Payload, STEPS, work_in_step};
use super::kinds::{Job, with_kind};
use super::requests::Request;
use super::venturi::{HOLD_SNAPSHOT, UNFINISHED};
use super::{SLOTS, Service, pool, wait_until};
use crate::Result;
use crate::database::connect;
use crate::queues::Stop;

const CUSTOMERS: u32 = 100;
const BUSY_CUSTOMERS: u32 = 3;
const COOLING_LANE: &str = "cooling";
/// It outlasts the run.
const COOLDOWN: Duration = Duration::from_secs(3_600);

pub(super) struct VenturiFeature {
    database: Database,
    queue: Queue,
    feature: Feature,
    /// For the transactions of handlers.
    pool: PgPool,
    /// The session that holds the snapshot, in the case that has one.
    dump: Client,
}

impl VenturiFeature {
    /// Only these kinds get the limits of the feature.
    pub(super) async fn open(url: &str, feature: Feature, kinds: &[&str]) -> Result<Self> {
        let database = Database::new(url)?;
        migrate(&database).await?;
        let queue = Queue::builder(&database).connect().await?;
        for kind in kinds {
            if let Some(limits) = limits(feature) {
                queue.set_limits(kind, None, limits).await?;
            }
        }
        Ok(Self { database, queue, feature, pool: pool(url, 10).await?, dump: connect(url).await? })
    }

    /// The first job begins the cooldown, and the second stays pending.
    async fn cool_down_a_lane(&self) -> Result<()> {
        let job = || Submit::new(Job::<0>(Payload::untimed())).lane(COOLING_LANE);
        self.queue.enqueue::<Job<0>>(job()).await?;
        wait_until("a lane cools down", || async { Ok(!self.queue.cooldowns().await?.is_empty()) }).await?;
        self.queue.enqueue::<Job<0>>(job()).await?;
        Ok(())
    }
}

#[async_trait]
impl Service for VenturiFeature {
    async fn start_worker(&self, kinds: usize, handlers: Handlers) -> Result<Stop> {
        let state = State { handlers, feature: self.feature, pool: self.pool.clone() };
        let mut worker =
            Worker::builder(state).database(self.database.clone()).spawner(tokio::spawn).concurrency(SLOTS);
        for kind in 0..kinds {
            worker = with_kind!(K = kind, worker.register::<Job<K>>());
        }
        let shutdown = CancellationToken::new();
        let running = tokio::spawn(worker.build()?.run(shutdown.clone()));
        Ok(Box::pin(async move {
            shutdown.cancel();
            running.await??;
            Ok(())
        }))
    }

    async fn set_up(&self, beside: Beside) -> Result<()> {
        match beside {
            Beside::Cooldown => self.cool_down_a_lane().await,
            Beside::Dump => Ok(self.dump.batch_execute(HOLD_SNAPSHOT).await?),
            Beside::Snapshot { .. } | Beside::Import { .. } | Beside::ImportInLanes { .. } => {
                Err("this case needs the mixed service".into())
            }
        }
    }

    async fn enqueue(&self, request: Request, transaction: Option<&mut PgTransaction<'static>>) -> Result<()> {
        with_kind!(K = request.kind, {
            let job = Submit::new(Job::<K>(request.payload));
            let job = if let Some(lane) = random_lane(self.feature) { job.lane(lane) } else { job };
            match transaction {
                Some(transaction) => transaction.enqueue::<Job<K>>(job).await?,
                None => self.queue.enqueue::<Job<K>>(job).await?,
            }
        });
        Ok(())
    }

    fn unfinished(&self) -> &'static str {
        UNFINISHED
    }
}

fn limits(feature: Feature) -> Option<Limits> {
    match feature {
        Feature::PerLane | Feature::Shared | Feature::BusyLanes => Some(Limits::none().per_lane(3)),
        Feature::Ordered => Some(Limits::none().ordered()),
        Feature::RatePerLane => Some(Limits::none().rate_per_lane(10, Duration::from_secs(1))),
        Feature::None | Feature::Lanes | Feature::CompleteVia | Feature::Steps | Feature::Child => None,
    }
}

fn random_lane(feature: Feature) -> Option<Lane> {
    let one_of = |customers| fastrand::u32(..customers).to_string();
    match feature {
        Feature::Lanes | Feature::PerLane | Feature::Ordered | Feature::RatePerLane => Some(one_of(CUSTOMERS).into()),
        Feature::Shared => Some(Lane::shared("customer", one_of(CUSTOMERS))),
        Feature::BusyLanes => Some(one_of(BUSY_CUSTOMERS).into()),
        Feature::None | Feature::CompleteVia | Feature::Steps | Feature::Child => None,
    }
}

struct State {
    handlers: Handlers,
    feature: Feature,
    pool: PgPool,
}

impl<const K: usize> Handler<State> for Job<K> {
    async fn handle(&self, context: &mut Context<()>, state: &State) -> std::result::Result<Outcome, TaskError> {
        if context.lane() == Some(COOLING_LANE) {
            context.cool_down_lane(COOLDOWN);
        }
        // Children and the jobs of the cooling lane come from no request, and have no work.
        if self.0.is_timed() {
            state.run(&self.0, context).await?;
        }
        Ok(Outcome::completed())
    }
}

impl State {
    async fn run(&self, payload: &Payload, context: &mut Context<()>) -> std::result::Result<(), TaskError> {
        if context.run_count() == 1 {
            self.handlers.report_start(payload);
        }
        if self.feature == Feature::Steps {
            for name in STEPS {
                context.step(name, work_in_step::<TaskError>).await?;
            }
        }
        if self.feature == Feature::Child {
            context.children("part", [Job::<0>(payload.of_child())]).await?;
        }
        payload.work().await;
        if self.feature == Feature::CompleteVia {
            let mut transaction = self.pool.begin().await?;
            context.complete_via(&mut Sqlx(&mut transaction)).await?;
            transaction.commit().await?;
        }
        Ok(())
    }
}
