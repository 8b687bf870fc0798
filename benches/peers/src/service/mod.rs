//! What single jobs cost the server in an ordinary service. Requests enqueue one job each, in their own transaction.

mod cases;
pub(crate) mod commits;
mod dbos;
mod fleet;
mod graphile_worker;
mod jobs;
mod kinds;
mod meter;
pub(crate) mod night;
pub(crate) mod overload;
mod requests;
mod riverqueue;
pub(crate) mod run;
pub(crate) mod tables;
mod venturi;
mod venturi_feature;

use std::time::Duration;

use async_trait::async_trait;
use sqlx::postgres::PgPoolOptions;
use sqlx::{Connection, PgPool, PgTransaction};
use tokio::time::{Instant, sleep};

use self::cases::Beside;
use self::jobs::Handlers;
use self::requests::Request;
use crate::Result;
use crate::queues::Stop;

const SLOTS: usize = 16;
/// A run fails if it waits longer for anything. It is enough for a job that only a poll finds.
const TIMEOUT: Duration = Duration::from_secs(60);

/// A queue in an empty database.
#[async_trait]
trait Service: Send + Sync {
    async fn start_worker(&self, kinds: usize, handlers: Handlers) -> Result<Stop>;

    async fn set_up(&self, _: Beside) -> Result<()> {
        Err("this queue has no case with anything beside the service".into())
    }

    /// Only venturi gets requests with delays and failures.
    async fn enqueue(&self, request: Request, transaction: Option<&mut PgTransaction<'static>>) -> Result<()>;

    /// Asks what the overview of a dashboard and an autoscaler ask, if the queue has them.
    async fn observe(&self) -> Result<()> {
        Ok(())
    }

    /// A table and a condition for the jobs that have not completed.
    fn unfinished(&self) -> &'static str;

    /// Inserts `$1` completed jobs, if the queue keeps them in one table with the others. A plan that is made for an empty
    /// table reads all of it, so without them each job of a long run would cost more than the last.
    fn history(&self) -> Option<&'static str> {
        None
    }

    fn enqueues_in_transactions(&self) -> bool {
        true
    }

    fn least_warm_up(&self) -> Duration {
        Duration::ZERO
    }
}

async fn wait_until<F: Future<Output = Result<bool>>>(what: &str, is_true: impl Fn() -> F) -> Result<()> {
    let deadline = Instant::now() + TIMEOUT;
    while !is_true().await? {
        if Instant::now() > deadline {
            return Err(format!("waited in vain until {what}").into());
        }
        sleep(Duration::from_millis(200)).await;
    }
    Ok(())
}

/// Each connection has prepared a query, as those of an application have.
async fn pool(url: &str, connections: u32) -> Result<PgPool> {
    pool_that(url, connections, true).await
}

async fn pool_that(url: &str, connections: u32, prepares: bool) -> Result<PgPool> {
    let options = PgPoolOptions::new().max_connections(connections).after_connect(move |connection, _| {
        Box::pin(async move {
            let mut transaction = connection.begin().await?;
            sqlx::query("SELECT $1").bind(1).persistent(prepares).execute(&mut *transaction).await?;
            transaction.commit().await
        })
    });
    Ok(options.connect(url).await?)
}
