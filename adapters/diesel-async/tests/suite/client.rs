//! Connections, transactions and handlers with diesel-async.

use diesel::connection::CacheSize;
pub(crate) use diesel::result::Error;
pub(crate) use diesel_async::AsyncPgConnection as Connection;
use diesel_async::{AnsiTransactionManager, AsyncConnection, SimpleAsyncConnection, TransactionManager};
use venturi::r#async::{CompleteIn, Steps};
use venturi::{Context, TaskError};
use venturi_queue_diesel_async::DieselAsync;
pub(crate) use venturi_queue_diesel_async::DieselAsync as Session;

use crate::suite::stage::{End, block_on};
use crate::suite::tasks::{Text, effect};

pub(crate) async fn connect(url: &str) -> Connection {
    Connection::establish(url).await.unwrap()
}

pub(crate) async fn connect_behind_pooler(url: &str) -> Connection {
    let mut connection = connect(url).await;
    connection.set_prepared_statement_cache_size(CacheSize::Disabled);
    connection
}

pub(crate) fn transaction<T>(connection: &mut Connection, end: End, work: impl FnOnce(&mut DieselAsync<'_>) -> T) -> T {
    block_on(AnsiTransactionManager::begin_transaction(connection)).unwrap();
    let result = work(&mut DieselAsync(connection));
    match end {
        End::Commit => block_on(AnsiTransactionManager::commit_transaction(connection)).unwrap(),
        End::RollBack => _ = block_on(AnsiTransactionManager::rollback_transaction(connection)),
    }
    result
}

pub(crate) async fn execute(connection: &mut Connection, sql: &str) -> Result<(), Error> {
    connection.batch_execute(sql).await
}

pub(crate) async fn step(connection: &mut Connection, context: &Context<()>, text: &Text) -> Result<Text, TaskError> {
    connection
        .transaction(async |tx| {
            context
                .step_via(&mut DieselAsync(tx), "reserve", async |tx| {
                    execute(tx, &effect("step", context)).await?;
                    Ok(text.clone())
                })
                .await
        })
        .await
}

pub(crate) async fn complete(
    connection: &mut Connection,
    context: &mut Context<()>,
    note: &str,
) -> Result<(), TaskError> {
    connection
        .transaction(async |tx| {
            execute(tx, &effect("completion", context)).await?;
            Ok(context.complete_via_with(&mut DieselAsync(tx), note).await?)
        })
        .await
}
