//! Connections, transactions and handlers with diesel. The functions are `async` only to fit those of the other clients.

use diesel::Connection as _;
pub(crate) use diesel::PgConnection as Connection;
use diesel::connection::{AnsiTransactionManager, CacheSize, SimpleConnection, TransactionManager};
pub(crate) use diesel::result::Error;
use venturi::blocking::{CompleteIn, Steps};
use venturi::{Context, TaskError};
use venturi_queue_diesel::Diesel;
pub(crate) use venturi_queue_diesel::Diesel as Session;

use crate::suite::stage::End;
use crate::suite::tasks::{Text, effect};

pub(crate) async fn connect(url: &str) -> Connection {
    Connection::establish(url).unwrap()
}

pub(crate) async fn connect_behind_pooler(url: &str) -> Connection {
    let mut connection = connect(url).await;
    connection.set_prepared_statement_cache_size(CacheSize::Disabled);
    connection
}

pub(crate) fn transaction<T>(connection: &mut Connection, end: End, work: impl FnOnce(&mut Diesel<'_>) -> T) -> T {
    AnsiTransactionManager::begin_transaction(connection).unwrap();
    let result = work(&mut Diesel(connection));
    match end {
        End::Commit => AnsiTransactionManager::commit_transaction(connection).unwrap(),
        End::RollBack => _ = AnsiTransactionManager::rollback_transaction(connection),
    }
    result
}

pub(crate) async fn execute(connection: &mut Connection, sql: &str) -> Result<(), Error> {
    connection.batch_execute(sql)
}

pub(crate) async fn step(connection: &mut Connection, context: &Context<()>, text: &Text) -> Result<Text, TaskError> {
    connection.transaction(|tx| {
        context.step_via(&mut Diesel(tx), "reserve", |tx| {
            tx.batch_execute(&effect("step", context))?;
            Ok(text.clone())
        })
    })
}

pub(crate) async fn complete(
    connection: &mut Connection,
    context: &mut Context<()>,
    note: &str,
) -> Result<(), TaskError> {
    connection.transaction(|tx| {
        tx.batch_execute(&effect("completion", context))?;
        Ok(context.complete_via_with(&mut Diesel(tx), note)?)
    })
}
