//! What single jobs cost the server in an ordinary service. Requests enqueue one job each, in their own transaction.

mod cases;
pub(crate) mod commits;
mod fleet;
mod graphile_worker;
mod jobs;
mod kinds;
mod meter;
mod requests;
mod riverqueue;
pub(crate) mod run;
pub(crate) mod table;
mod venturi;

use async_trait::async_trait;
use sqlx::postgres::PgPoolOptions;
use sqlx::{PgPool, PgTransaction};

use self::cases::Beside;
use self::jobs::Handlers;
use self::requests::Request;
use crate::Result;
use crate::queues::Stop;

const SLOTS: usize = 16;

/// A queue in an empty database.
#[async_trait]
trait Service: Send + Sync {
    async fn start_worker(&self, kinds: usize, handlers: Handlers) -> Result<Stop>;

    async fn set_up(&self, _: Beside) -> Result<()> {
        Err("this queue has no case with a snapshot or an import".into())
    }

    /// Only venturi gets requests with delays and failures.
    async fn enqueue(&self, request: Request, transaction: Option<&mut PgTransaction<'static>>) -> Result<()>;
}

async fn pool(url: &str, connections: u32) -> Result<PgPool> {
    Ok(PgPoolOptions::new().max_connections(connections).connect(url).await?)
}
