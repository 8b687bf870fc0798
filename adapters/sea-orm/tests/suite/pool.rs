//! The pool of SeaORM.

pub(crate) use sea_orm::DatabaseConnection as UsualPool;
use sea_orm::{ConnectOptions, ConnectionTrait, Database, DbBackend, Statement, TransactionTrait};
use venturi::enqueue::Enqueued;
use venturi::{Context, Error, TaskError};
use venturi_queue_sea_orm::{Enqueue, SeaOrm};

use crate::suite::tasks::Order;
use crate::suite::timeouts::{Pool, Work};

/// SeaORM rolls back a transaction that is dropped.
pub(crate) const FIRST_STATEMENT: Option<&str> = None;

impl Pool for UsualPool {
    async fn open(url: &str) -> Self {
        Database::connect(url).await.unwrap()
    }

    async fn with_one_connection(url: &str) -> Self {
        Database::connect(ConnectOptions::new(url).max_connections(1).clone()).await.unwrap()
    }

    async fn request(&self) {
        let tx = self.begin().await.unwrap();
        tx.query_all_raw(Statement::from_sql_and_values(DbBackend::Postgres, "SELECT $1", [1.into()])).await.unwrap();
        tx.commit().await.unwrap();
    }

    async fn enqueue_alone(&self, order: Order) -> Result<Enqueued, Error> {
        self.enqueue(order).await
    }

    async fn commit(&self, work: &Work, context: &mut Context<()>) -> Result<(), TaskError> {
        let tx = self.begin().await?;
        work.run(&mut SeaOrm(&tx), context).await?;
        Ok(tx.commit().await?)
    }
}
