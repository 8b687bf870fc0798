//! All that venturi needs to run the wiki's jobs.

use sentry::{Hub, SentryFutureExt};
use sqlx::{PgConnection, PgPool};
use venturi::r#async::prelude::*;
use venturi::r#async::{Middleware, Next, enqueue_with};
use venturi::lanes::{Lane, Limits};
use venturi::work::RunInfo;
use venturi_queue_sqlx::Sqlx;

use crate::jobs::Job;

#[derive(serde::Serialize, serde::Deserialize)]
pub struct Queued<J>(pub J);

impl<J: Job> Task for Queued<J> {
    const KIND: &'static str = J::NAME;
    const COALESCE: bool = J::DROPS_EQUAL;
    type Carry = ();

    fn priority(&self) -> Priority {
        if J::URGENCY > 0 { Priority::High } else { Priority::Normal }
    }

    fn lane(&self) -> Option<Lane> {
        J::SERIAL_QUEUE.map(|queue| Lane::shared("queue", queue))
    }

    fn limits() -> Limits {
        if J::SERIAL_QUEUE.is_some() { Limits::none().per_lane(1) } else { Limits::none() }
    }
}

pub async fn run<J: Job>(Queued(job): Queued<J>, pool: &PgPool) -> anyhow::Result<()> {
    job.run(pool).await
}

pub async fn enqueue(connection: &mut PgConnection, job: impl Job) -> anyhow::Result<()> {
    enqueue_with(&mut Sqlx(connection), Queued(job)).await?;
    Ok(())
}

pub struct Sentry(pub std::sync::Arc<Hub>);

impl Middleware for Sentry {
    async fn around(&self, run: &RunInfo<'_>, next: Next<'_>) -> Result<Outcome, TaskError> {
        let hub = Hub::new_from_top(&self.0);
        hub.configure_scope(|scope| scope.set_tag("job", format!("{} {}", run.kind(), run.job_id())));
        let report = |error: &TaskError| _ = sentry::capture_error(error.source());
        async { next.run().await.inspect_err(report) }.bind_hub(hub).await
    }
}
