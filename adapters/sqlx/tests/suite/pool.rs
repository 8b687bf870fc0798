//! The pool of sqlx, in either version.

pub(crate) use sqlx::PgPool as UsualPool;
use venturi::{Context, TaskError};

use crate::Sqlx;
use crate::suite::timeouts::{Pool, Work};

/// sqlx rolls back a transaction that is dropped.
pub(crate) const FIRST_STATEMENT: Option<&str> = None;

impl Pool for UsualPool {
    async fn open(url: &str) -> Self {
        Self::connect(url).await.unwrap()
    }

    async fn commit(&self, work: &Work, context: &mut Context<()>) -> Result<(), TaskError> {
        let mut tx = self.begin().await?;
        work.run(&mut Sqlx(&mut tx), context).await?;
        Ok(tx.commit().await?)
    }
}
