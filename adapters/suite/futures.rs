//! The async front-end, for the suite.

use std::time::Duration;

pub(crate) use venturi::r#async::Queue;
use venturi::r#async::{CompleteIn, Handler, Session, Steps, Worker};
use venturi::{CancellationToken, Context, Database, Outcome, TaskError};

use crate::client;
use crate::suite::stage::HOUR;
pub(crate) use crate::suite::stage::block_on as wait;
use crate::suite::tasks::{Order, Text};
use crate::suite::worker::{POLL, Shop};

impl Handler<Shop> for Order {
    async fn handle(&self, context: &mut Context<()>, shop: &Shop) -> Result<Outcome, TaskError> {
        shop.handle(self, context).await
    }
}

pub(crate) fn work(shop: Shop, database: Database, timeout: Option<Duration>, stop: CancellationToken) {
    let worker = Worker::builder(shop).database(database).register::<Order>().concurrency(1).poll_max(POLL);
    wait(worker.timeout(timeout).spawner(tokio::spawn).build().unwrap().run(stop)).unwrap();
}

pub(crate) async fn signal(context: &Context<()>, name: &str) -> Result<Option<Text>, TaskError> {
    context.signal(name, HOUR).await
}

pub(crate) async fn step(context: &Context<()>, session: &mut client::Session<'_>, sql: &str) -> Result<(), TaskError> {
    context.try_step_via(session, "change", async |tx| client::execute(tx, sql).await).await
}

pub(crate) async fn empty_step(context: &Context<()>, session: &mut impl Session) -> Result<(), TaskError> {
    context.step_via(session, "empty", async |_| Ok(())).await
}

/// A step whose work must not begin.
pub(crate) async fn forbidden_step(context: &Context<()>, session: &mut impl Session) -> Result<(), TaskError> {
    context.step_via(session, "forbidden", async |_| Err(TaskError::permanent("the work has begun"))).await
}

pub(crate) async fn complete(context: &mut Context<()>, session: &mut impl Session) -> Result<(), TaskError> {
    Ok(context.complete_via(session).await?)
}
