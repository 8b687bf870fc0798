//! The blocking front-end, for the suite. Some functions are `async` only to fit `futures.rs`.

use std::time::Duration;

use tokio::task::block_in_place;
pub(crate) use venturi::blocking::Queue;
use venturi::blocking::{CompleteIn, Handler, Session, Steps, Worker};
use venturi::{CancellationToken, Context, Database, Outcome, TaskError};

use crate::client;
use crate::suite::stage::{HOUR, block_on};
use crate::suite::tasks::{Order, Text};
use crate::suite::worker::{POLL, Shop};

impl Handler<Shop> for Order {
    fn handle(&self, context: &mut Context<()>, shop: &Shop) -> Result<Outcome, TaskError> {
        block_on(shop.handle(self, context))
    }
}

pub(crate) fn work(shop: Shop, database: Database, timeout: Option<Duration>, stop: CancellationToken) {
    let worker = Worker::builder(shop).database(database).register::<Order>().concurrency(1).poll_max(POLL);
    worker.timeout(timeout).build().unwrap().run(stop).unwrap();
}

pub(crate) async fn signal(context: &Context<()>, name: &str) -> Result<Option<Text>, TaskError> {
    context.signal(name, HOUR)
}

pub(crate) async fn step(context: &Context<()>, session: &mut client::Session<'_>, sql: &str) -> Result<(), TaskError> {
    context.try_step_via(session, "change", |tx| block_in_place(|| block_on(client::execute(tx, sql))))
}

pub(crate) async fn empty_step(context: &Context<()>, session: &mut impl Session) -> Result<(), TaskError> {
    context.step_via(session, "empty", |_| Ok(()))
}

/// A step whose work must not begin.
pub(crate) async fn forbidden_step(context: &Context<()>, session: &mut impl Session) -> Result<(), TaskError> {
    context.step_via(session, "forbidden", |_| Err(TaskError::permanent("the work has begun")))
}

pub(crate) async fn complete(context: &mut Context<()>, session: &mut impl Session) -> Result<(), TaskError> {
    Ok(context.complete_via(session)?)
}

/// A blocking call is over when it returns.
pub(crate) fn wait<T>(result: T) -> T {
    result
}
