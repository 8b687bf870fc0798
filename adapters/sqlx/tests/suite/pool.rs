//! The pool of sqlx, in either version.

pub(crate) use sqlx::PgPool as UsualPool;
use venturi::{Context, ErrorKind, TaskError};

use crate::suite::stage::{Stage, block_on};
use crate::suite::tasks::Order;
use crate::suite::timeouts::{Pool, Work};
use crate::{Enqueue, Sqlx};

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

#[test]
fn a_pool_commits_its_job_or_says_whether_it_may_be_stored() {
    let stage = Stage::new();
    let pool = block_on(UsualPool::open(&stage.url));
    let enqueue = || {
        let pool = pool.clone();
        block_on(async { tokio::spawn(async move { pool.enqueue(&Order::plain()).await }).await }).unwrap()
    };
    assert_eq!(stage.job(enqueue().unwrap().id).kind, "order");

    stage.sql(
        "CREATE FUNCTION at_commit() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE ''refused''; END';
         CREATE CONSTRAINT TRIGGER at_commit AFTER INSERT ON venturi.live INITIALLY DEFERRED
         FOR EACH ROW EXECUTE FUNCTION at_commit()",
    );
    assert_eq!(enqueue().unwrap_err().kind(), ErrorKind::NotEnqueued);
    stage.sql(
        "CREATE OR REPLACE FUNCTION at_commit() RETURNS trigger LANGUAGE plpgsql
         AS 'BEGIN PERFORM pg_terminate_backend(pg_backend_pid()); RETURN NULL; END'",
    );
    assert_eq!(enqueue().unwrap_err().kind(), ErrorKind::Unknown);
    block_on(pool.close());
    assert_eq!((enqueue().unwrap_err().kind(), stage.count_jobs()), (ErrorKind::NotEnqueued, 1));
}
