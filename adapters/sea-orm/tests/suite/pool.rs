//! The pool of SeaORM.

pub(crate) use sea_orm::DatabaseConnection as UsualPool;
use sea_orm::{Database, TransactionTrait};
use venturi::{Context, TaskError};
use venturi_queue_sea_orm::SeaOrm;

use crate::suite::timeouts::{Pool, Work};

/// SeaORM rolls back a transaction that is dropped.
pub(crate) const FIRST_STATEMENT: Option<&str> = None;

impl Pool for UsualPool {
    async fn open(url: &str) -> Self {
        Database::connect(url).await.unwrap()
    }

    async fn commit(&self, work: &Work, context: &mut Context<()>) -> Result<(), TaskError> {
        let tx = self.begin().await?;
        work.run(&mut SeaOrm(&tx), context).await?;
        Ok(tx.commit().await?)
    }
}
