//! The pool lends a connection whose transaction sqlx does not know of.

use sqlx::{Executor, PgPool};
use venturi::Submit;

use crate::Enqueue;
use crate::suite::stage::{End, HOUR, Stage, block_on};
use crate::suite::tasks::Order;
use crate::suite::timeouts::Pool;

/// A `BEGIN` by hand leaves the connection as a request does that is dropped during `begin`.
fn pool_after(stage: &Stage, sql: &str) -> PgPool {
    let pool = block_on(PgPool::with_one_connection(&stage.url));
    block_on(pool.request());
    _ = block_on(pool.execute(sql));
    pool
}

#[test]
fn a_job_outlasts_the_rollback_of_the_next_request() {
    let stage = Stage::new();
    for order in [Submit::new(Order::plain()), Submit::new(Order::plain()).lane("acme").once("key", HOUR)] {
        let (pool, before) = (pool_after(&stage, "BEGIN"), stage.count_jobs());
        // The first call of a process asks for the schema, and that statement would commit.
        stage.transaction(End::RollBack, |tx| block_on(tx.0.enqueue(Order::plain())).unwrap());
        block_on(pool.enqueue(order)).unwrap();
        block_on(async { pool.begin().await?.rollback().await }).unwrap();
        assert_eq!(stage.count_jobs(), before + 1);
    }
}

#[test]
fn a_transaction_that_was_left_aborted_gives_an_error() {
    let stage = Stage::new();
    let pool = pool_after(&stage, "BEGIN; SELECT 1 / 0");
    assert!(block_on(pool.enqueue(Order::plain())).is_err());
    assert_eq!(stage.count_jobs(), 0);
}
