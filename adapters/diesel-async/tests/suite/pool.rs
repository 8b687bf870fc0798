//! bb8 and deadpool, the usual pools of diesel-async.

use diesel_async::pooled_connection::{AsyncDieselConnectionManager, bb8, deadpool};
use diesel_async::{AsyncConnection, AsyncPgConnection, SimpleAsyncConnection};
use venturi::enqueue::Enqueued;
use venturi::{Context, Error, TaskError};
use venturi_queue_diesel_async::{DieselAsync, Enqueue};

use crate::suite::dropped_requests::{assert_enqueues_are_stored, assert_transactions_are_stored};
use crate::suite::tasks::Order;
use crate::suite::timeouts::{Call, Hang, Pool, SERVER_TIMEOUTS, Work, assert_retried};

pub(crate) type UsualPool = bb8::Pool<AsyncPgConnection>;
type Deadpool = deadpool::Pool<AsyncPgConnection>;

/// bb8 closes a connection that comes back in a transaction.
pub(crate) const FIRST_STATEMENT: Option<&str> = None;

impl Pool for UsualPool {
    async fn open(url: &str) -> Self {
        Self::builder().build(AsyncDieselConnectionManager::new(url)).await.unwrap()
    }

    async fn with_one_connection(url: &str) -> Self {
        Self::builder().max_size(1).build(AsyncDieselConnectionManager::new(url)).await.unwrap()
    }

    async fn request(&self) {
        request(&mut self.get().await.unwrap()).await;
    }

    async fn enqueue_alone(&self, order: Order) -> Result<Enqueued, Error> {
        self.get().await.unwrap().enqueue(order).await
    }

    async fn commit(&self, work: &Work, context: &mut Context<()>) -> Result<(), TaskError> {
        let mut connection = self.get().await?;
        connection.transaction(async |tx| work.run(&mut DieselAsync(tx), context).await).await
    }
}

impl Pool for Deadpool {
    async fn open(url: &str) -> Self {
        Self::builder(AsyncDieselConnectionManager::new(url)).build().unwrap()
    }

    async fn with_one_connection(url: &str) -> Self {
        Self::builder(AsyncDieselConnectionManager::new(url)).max_size(1).build().unwrap()
    }

    async fn request(&self) {
        request(&mut self.get().await.unwrap()).await;
    }

    async fn enqueue_alone(&self, order: Order) -> Result<Enqueued, Error> {
        self.get().await.unwrap().enqueue(order).await
    }

    async fn commit(&self, work: &Work, context: &mut Context<()>) -> Result<(), TaskError> {
        let mut connection = self.get().await?;
        connection.transaction(async |tx| work.run(&mut DieselAsync(tx), context).await).await
    }
}

async fn request(connection: &mut AsyncPgConnection) {
    connection.transaction(async |tx| tx.batch_execute("SELECT 1").await).await.unwrap();
}

#[test]
fn with_deadpool_each_call_after_a_dropped_request_is_stored() {
    assert_enqueues_are_stored::<Deadpool>();
    assert_transactions_are_stored::<Deadpool>();
}

#[test]
fn with_deadpool_and_server_timeouts_a_run_that_hangs_after_a_step_is_retried() {
    assert_retried::<Deadpool>(Call::Step, Hang::InHandler, Some(SERVER_TIMEOUTS));
}

#[test]
fn with_deadpool_and_server_timeouts_a_run_that_hangs_after_its_completion_is_retried() {
    assert_retried::<Deadpool>(Call::Completion, Hang::InHandler, Some(SERVER_TIMEOUTS));
}
