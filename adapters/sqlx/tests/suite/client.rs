//! Connections, transactions and handlers with sqlx, in either version.

use sqlx::{Connection as _, Executor};
pub(crate) use sqlx::{Error, PgConnection as Connection};
use test_support::alone::in_own_process;
use venturi::r#async::{CompleteIn, Steps};
use venturi::{Context, TaskError};

pub(crate) use crate::Sqlx as Session;
use crate::suite::stage::{End, Stage, block_on};
use crate::suite::tasks::{Order, Text, effect};
use crate::{Sqlx, trusted};

pub(crate) async fn connect(url: &str) -> Connection {
    Connection::connect(url).await.unwrap()
}

pub(crate) async fn connect_behind_pooler(url: &str) -> Connection {
    connect(url).await
}

pub(crate) fn transaction<T>(connection: &mut Connection, end: End, work: impl FnOnce(&mut Sqlx<'_>) -> T) -> T {
    let mut tx = block_on(connection.begin()).unwrap();
    let result = work(&mut Sqlx(&mut tx));
    match end {
        End::Commit => block_on(tx.commit()).unwrap(),
        End::RollBack => _ = block_on(tx.rollback()),
    }
    result
}

pub(crate) async fn execute(connection: &mut Connection, sql: &str) -> Result<(), Error> {
    connection.execute(trusted(sql)).await.map(drop)
}

pub(crate) async fn step(connection: &mut Connection, context: &Context<()>, text: &Text) -> Result<Text, TaskError> {
    let mut tx = connection.begin().await?;
    let result = context
        .step_via(&mut Sqlx(&mut tx), "reserve", async |tx| {
            execute(tx, &effect("step", context)).await?;
            Ok(text.clone())
        })
        .await?;
    tx.commit().await?;
    Ok(result)
}

pub(crate) async fn complete(
    connection: &mut Connection,
    context: &mut Context<()>,
    note: &str,
) -> Result<(), TaskError> {
    let mut tx = connection.begin().await?;
    execute(&mut tx, &effect("completion", context)).await?;
    context.complete_via_with(&mut Sqlx(&mut tx), note).await?;
    Ok(tx.commit().await?)
}

/// The closure of sqlx can borrow nothing, so it can't hold a `Context`.
#[test]
fn a_spawned_closure_transaction_enqueues() {
    let stage = Stage::new();
    let (queue, url) = (stage.queue.clone(), stage.url.clone());
    let work = async move {
        let mut connection = connect(&url).await;
        connection
            .transaction::<_, _, TaskError>(|tx| {
                Box::pin(async move { Ok(queue.enqueue_with(&mut Sqlx(tx), Order::plain()).await?) })
            })
            .await
    };
    let id = block_on(async { tokio::spawn(work).await }).unwrap().unwrap().id;
    assert_eq!(stage.job(id).kind, "order");
}

/// One query of the application has forgotten `.persistent(false)`, and has been lucky.
#[test]
fn a_pooler_that_loses_a_statement_fails_one_call_only() {
    in_own_process(|| {
        let (stage, _pooler) = Stage::behind_two_servers();
        stage.transaction(End::Commit, |tx| block_on(sqlx::query("SELECT $1").bind(1).execute(&mut **tx)).unwrap());
        let enqueue = || stage.transaction(End::RollBack, |tx| block_on(stage.queue.enqueue_with(tx, Order::plain())));
        assert_eq!((0..20).filter(|_| enqueue().is_err()).count(), 1);
    });
}
