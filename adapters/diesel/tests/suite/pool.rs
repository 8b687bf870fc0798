//! r2d2, the pool of diesel.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

use diesel::r2d2::{self, ConnectionManager};
use diesel::{Connection, PgConnection, QueryResult};
use tokio::task::block_in_place;
use venturi::enqueue::Enqueued;
use venturi::{Context, Error, TaskError};
use venturi_queue_diesel::{Diesel, Enqueue};

use crate::suite::stage::block_on;
use crate::suite::tasks::Order;
use crate::suite::timeouts::{Pool, SERVER_TIMEOUTS, Work};

pub(crate) type UsualPool = r2d2::Pool<ConnectionManager<PgConnection>>;

/// A thread keeps its transaction after the timeout, so the server has to end that transaction.
pub(crate) const FIRST_STATEMENT: Option<&str> = Some(SERVER_TIMEOUTS);

impl Pool for UsualPool {
    async fn open(url: &str) -> Self {
        // By default it would open ten connections at once, on the server that all tests share.
        Self::builder().min_idle(Some(1)).build(ConnectionManager::new(url)).unwrap()
    }

    async fn with_one_connection(url: &str) -> Self {
        Self::builder().max_size(1).build(ConnectionManager::new(url)).unwrap()
    }

    async fn request(&self) {
        let request = || self.get().unwrap().transaction(|_| -> QueryResult<()> { resume_unwind(Box::new("a bug")) });
        catch_unwind(AssertUnwindSafe(request)).unwrap_err();
    }

    async fn enqueue_alone(&self, order: Order) -> Result<Enqueued, Error> {
        self.get().unwrap().enqueue(order)
    }

    async fn commit(&self, work: &Work, context: &mut Context<()>) -> Result<(), TaskError> {
        let mut connection = self.get()?;
        connection.transaction(|tx| block_in_place(|| block_on(work.run(&mut Diesel(tx), context))))
    }
}
