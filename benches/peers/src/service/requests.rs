//! The requests of the service. Each enqueues one job in its own transaction.

use std::env;
use std::sync::Arc;
use std::time::Duration;

use sqlx::PgPool;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until};

use super::Service;
use super::cases::{Case, Work};
use super::jobs::{Payload, exponential};
use super::kinds::IN_BATCHES;
use crate::Result;

/// The share of eventful jobs that fail once, and also the share that is delayed.
const SOME: f64 = 0.05;

pub(super) struct Request {
    pub(super) kind: usize,
    pub(super) payload: Payload,
    pub(super) delay: Duration,
}

impl Request {
    pub(super) fn empty() -> Self {
        Self { kind: 0, payload: Payload::empty(), delay: Duration::ZERO }
    }

    /// The wait of its job counts from `due`, also if a busy machine makes the request late.
    fn random(work: Work, due: Instant) -> Self {
        let kind = fastrand::usize(work.kinds());
        let is_eventful = work.is_eventful();
        let sometimes = || is_eventful && fastrand::f64() < SOME;
        let delay = Duration::from_millis(if sometimes() { fastrand::u64(500..2_000) } else { 0 });
        let lingers = is_eventful && kind == IN_BATCHES;
        let mut payload = if lingers { Payload::untimed() } else { Payload::due_at(due.into_std() + delay) };
        payload.fails_once = sometimes();
        Self { kind, payload, delay }
    }

    pub(super) async fn commit(self, service: &dyn Service, pool: &PgPool) -> Result<()> {
        let mut transaction = pool.begin().await?;
        service.enqueue(self, Some(&mut transaction)).await?;
        Ok(transaction.commit().await?)
    }
}

/// Requests come at random times, whether the earlier ones have ended or not. Returns the number of jobs whose waits are timed.
pub(super) async fn produce(service: &Arc<dyn Service>, pool: &PgPool, case: Case, time: Duration) -> Result<usize> {
    let has_transaction = service.enqueues_in_transactions() && env::var_os("NO_TRANSACTION").is_none();
    let mut next = Instant::now();
    let end = next + time;
    let mut requests = JoinSet::new();
    let mut timed = 0;
    while next < end {
        sleep_until(next).await;
        let request = Request::random(case.work, next);
        next += exponential(Duration::from_secs(1).div_f64(case.rate));
        timed += usize::from(request.payload.is_timed());
        let service = Arc::clone(service);
        let pool = pool.clone();
        requests.spawn(async move {
            if has_transaction { request.commit(&*service, &pool).await } else { service.enqueue(request, None).await }
        });
    }
    requests.join_all().await.into_iter().collect::<Result<()>>()?;
    Ok(timed)
}
