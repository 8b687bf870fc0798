//! The workflows of the service on DBOS. A worker polls every 200 ms instead of every second, so that jobs wait about as long as venturi's.
//!
//! It does less than venturi in two ways. Its client can't enqueue in the transaction of a request. And a child runs at once in
//! the process of its parent, which keeps its slot.

use std::time::Duration;

use async_trait::async_trait;
use dbos::{Client, ClientConfig, Config, DBOS, EngineOnly, QueueConflict, QueueOptions, WorkflowRef};
use sqlx::PgTransaction;

use super::cases::Feature;
use super::jobs::{Handlers, Payload, STEPS, work_in_step};
use super::kinds::NAMES;
use super::requests::Request;
use super::{SLOTS, Service};
use crate::queues::Stop;
use crate::{Result, count};

const APPLICATION: &str = "service";
const QUEUE: &str = "jobs";

const HISTORY: &str = "
INSERT INTO dbos.workflow_status (workflow_uuid, status, name, queue_name, application_name, application_version)
SELECT gen_random_uuid(), 'SUCCESS', 'kind_0', 'jobs', 'service', '1' FROM generate_series(1, $1)";

type Child = WorkflowRef<Payload, (), EngineOnly>;

pub(super) struct Dbos {
    config: Config,
    producer: Client,
    feature: Feature,
}

impl Dbos {
    pub(super) async fn open(url: &str, feature: Feature) -> Result<Self> {
        let config = Config { app_version: Some("1".into()), ..Config::new(APPLICATION, url) };
        create_queue(config.clone()).await?;
        let client = ClientConfig { app_name: Some(APPLICATION.into()), max_connections: 10, ..ClientConfig::new(url) };
        Ok(Self { config, producer: Client::connect(client).await?, feature })
    }
}

#[async_trait]
impl Service for Dbos {
    async fn start_worker(&self, kinds: usize, handlers: Handlers) -> Result<Stop> {
        let executor_id = Some(format!("worker-{}", handlers.worker));
        let worker = DBOS::new(Config { executor_id, migrate: false, ..self.config.clone() });
        let child: Child = worker.register_workflow("part", |_| async { Ok(()) })?;
        for kind in &NAMES[..kinds] {
            let (feature, handlers, child) = (self.feature, handlers.clone(), child.clone());
            worker.register_workflow(kind, move |payload| run(payload, feature, handlers.clone(), child.clone()))?;
        }
        worker.launch().await?;
        Ok(Box::pin(async move {
            worker.shutdown().await;
            Ok(())
        }))
    }

    async fn enqueue(&self, request: Request, _: Option<&mut PgTransaction<'static>>) -> Result<()> {
        self.producer.enqueue::<_, (), EngineOnly>(NAMES[request.kind], QUEUE, request.payload).await?;
        Ok(())
    }

    fn history(&self) -> Option<&'static str> {
        Some(HISTORY)
    }

    fn unfinished(&self) -> &'static str {
        "dbos.workflow_status WHERE status <> 'SUCCESS'"
    }

    fn enqueues_in_transactions(&self) -> bool {
        false
    }

    /// A worker begins with one poll a second, and comes down to the interval of its queue in small steps.
    fn least_warm_up(&self) -> Duration {
        Duration::from_secs(12)
    }
}

/// The launch also migrates.
async fn create_queue(config: Config) -> Result<()> {
    let options = QueueOptions {
        worker_concurrency: Some(SLOTS.try_into()?),
        polling_interval: Duration::from_millis(count("DBOS_POLL_MS", 200)? as u64),
        ..QueueOptions::default()
    };
    let instance = DBOS::new(config);
    instance.launch().await?;
    instance.register_queue(QUEUE, options, QueueConflict::AlwaysUpdate).await?;
    instance.shutdown().await;
    Ok(())
}

async fn run(payload: Payload, feature: Feature, handlers: Handlers, child: Child) -> dbos::Result<()> {
    handlers.report_start(&payload);
    if feature == Feature::Steps {
        for name in STEPS {
            dbos::step(name, work_in_step::<dbos::Error>).await?;
        }
    }
    if feature == Feature::Child {
        child.run(Payload::untimed()).await?;
    }
    payload.work().await;
    Ok(())
}
