//! The pool of sqlx, in either version.

pub(crate) use sqlx::PgPool as UsualPool;
use sqlx::postgres::PgPoolOptions;
use test_support::cluster::{PASSWORD, USER};
use test_support::proxy::Proxy;
use test_support::wait::until;
use venturi::enqueue::Enqueued;
use venturi::{Context, Error, ErrorKind, TaskError};

use crate::suite::round_trips::round_trips;
use crate::suite::stage::{SERVER, Stage, block_on, fresh_database};
use crate::suite::tasks::Order;
use crate::suite::timeouts::{Pool, Work};
use crate::{Enqueue, POOL_TRANSACTION, Sqlx};

/// sqlx rolls back a transaction that is dropped.
pub(crate) const FIRST_STATEMENT: Option<&str> = None;

impl Pool for UsualPool {
    async fn open(url: &str) -> Self {
        Self::connect(url).await.unwrap()
    }

    async fn with_one_connection(url: &str) -> Self {
        PgPoolOptions::new().max_connections(1).connect(url).await.unwrap()
    }

    async fn request(&self) {
        let mut tx = self.begin().await.unwrap();
        sqlx::query("SELECT $1").bind(1).execute(&mut *tx).await.unwrap();
        tx.commit().await.unwrap();
    }

    async fn enqueue_alone(&self, order: Order) -> Result<Enqueued, Error> {
        self.enqueue(order).await
    }

    async fn commit(&self, work: &Work, context: &mut Context<()>) -> Result<(), TaskError> {
        let mut tx = self.begin().await?;
        work.run(&mut Sqlx(&mut tx), context).await?;
        Ok(tx.commit().await?)
    }
}

#[test]
fn a_pool_takes_the_round_trips_of_a_plain_query_and_of_a_transaction_if_it_needs_one() {
    let (name, proxy) = (fresh_database(), Proxy::before_port("127.0.0.1", SERVER.port()).unwrap());
    let url = format!("postgres://{USER}:{PASSWORD}@127.0.0.1:{}/{name}", proxy.port());
    let pool = block_on(PgPoolOptions::new().max_connections(1).connect(&url)).unwrap();
    // The pool checks a connection when it lends it, and again when it gets it back.
    let count = |call: &dyn Fn()| {
        let until_idle = || {
            call();
            until("the connection is back", || pool.num_idle() == 1);
        };
        [(); 3].map(|()| round_trips(&proxy.wire(0), until_idle).1)[2]
    };
    let plain = count(&|| _ = block_on(sqlx::query("SELECT $1").bind(1).execute(&pool)).unwrap());
    assert_eq!(count(&|| _ = block_on(pool.enqueue(Order::plain())).unwrap()), plain + POOL_TRANSACTION);
}

#[test]
fn a_pool_commits_its_job_or_says_whether_it_may_be_stored() {
    let stage = Stage::new();
    assert_outcomes(&stage, block_on(UsualPool::open(&stage.url)));
}

#[test]
fn so_does_a_pool_with_prepared_statements() {
    let stage = Stage::new();
    let pool = block_on(PgPoolOptions::new().max_connections(1).connect(&stage.url)).unwrap();
    block_on(sqlx::query("SELECT $1").bind(1).execute(&pool)).unwrap();
    assert_outcomes(&stage, pool);
}

fn assert_outcomes(stage: &Stage, pool: UsualPool) {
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
    assert_eq!(enqueue().unwrap_err().kind(), ErrorKind::Database);
    stage.sql(
        "CREATE OR REPLACE FUNCTION at_commit() RETURNS trigger LANGUAGE plpgsql
         AS 'BEGIN PERFORM pg_terminate_backend(pg_backend_pid()); RETURN NULL; END'",
    );
    assert_eq!(enqueue().unwrap_err().kind(), ErrorKind::Unknown);
    block_on(pool.close());
    assert_eq!((enqueue().unwrap_err().kind(), stage.count_jobs()), (ErrorKind::NotEnqueued, 1));
}
