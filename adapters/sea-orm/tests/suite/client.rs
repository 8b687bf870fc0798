//! Connections, transactions and handlers with SeaORM.

use sea_orm::sqlx::{Executor, SqlStr};
use sea_orm::{ConnectOptions, ConnectionTrait, Database, DatabaseTransaction, TransactionError, TransactionTrait};
pub(crate) use sea_orm::{DatabaseConnection as Connection, DbErr as Error};
use venturi::r#async::{CompleteIn, Steps};
use venturi::{Context, TaskError};
use venturi_queue_sea_orm::SeaOrm;
pub(crate) use venturi_queue_sea_orm::SeaOrm as Session;

use crate::suite::stage::{End, block_on};
use crate::suite::tasks::{Text, effect};

pub(crate) async fn connect(url: &str) -> Connection {
    Database::connect(ConnectOptions::new(url).max_connections(1).to_owned()).await.unwrap()
}

/// The example of the adapter's documentation, with one connection.
pub(crate) async fn connect_behind_pooler(url: &str) -> Connection {
    let mut options = ConnectOptions::new(url);
    options.map_sqlx_postgres_opts(|connection| connection.statement_cache_capacity(0));
    options.map_sqlx_postgres_pool_opts(|pool| {
        pool.after_connect(|connection, _| {
            Box::pin(async move {
                connection.prepare(SqlStr::from_static("SELECT NULL::mood, NULL::mood[]")).await?;
                Ok(())
            })
        })
    });
    options.max_connections(1);
    Database::connect(options).await.unwrap()
}

pub(crate) fn transaction<T>(connection: &mut Connection, end: End, work: impl FnOnce(&mut SeaOrm<'_>) -> T) -> T {
    let tx = block_on(connection.begin()).unwrap();
    let result = work(&mut SeaOrm(&tx));
    match end {
        End::Commit => block_on(tx.commit()).unwrap(),
        End::RollBack => _ = block_on(tx.rollback()),
    }
    result
}

pub(crate) async fn execute(tx: &DatabaseTransaction, sql: &str) -> Result<(), Error> {
    tx.execute_unprepared(sql).await.map(drop)
}

pub(crate) async fn step(connection: &mut Connection, context: &Context<()>, text: &Text) -> Result<Text, TaskError> {
    let done = connection.transaction_async(async |tx| {
        context
            .step_via(&mut SeaOrm(tx), "reserve", async |tx| {
                execute(tx, &effect("step", context)).await?;
                Ok(text.clone())
            })
            .await
    });
    done.await.map_err(|error| match error {
        TransactionError::Transaction(error) => error,
        TransactionError::Connection(error) => error.into(),
    })
}

pub(crate) async fn complete(
    connection: &mut Connection,
    context: &mut Context<()>,
    note: &str,
) -> Result<(), TaskError> {
    let tx = connection.begin().await?;
    execute(&tx, &effect("completion", context)).await?;
    context.complete_via_with(&mut SeaOrm(&tx), note).await?;
    Ok(tx.commit().await?)
}

#[test]
fn the_database_of_a_connection_has_its_jobs() {
    let stage = crate::suite::stage::Stage::new();
    let database = venturi_queue_sea_orm::database(&stage.connection.blocking_lock()).unwrap();
    let db = stage.connection.blocking_lock();
    let id = block_on(crate::Enqueue::enqueue(&*db, crate::suite::tasks::Order::plain())).unwrap().id;
    assert!(venturi::blocking::Queue::connect(&database).unwrap().job(id).unwrap().is_some());
}
