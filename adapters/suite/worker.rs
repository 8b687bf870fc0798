//! A worker with one slot, whose handler is given by the test.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use venturi::{CancellationToken, Context, Error, ErrorKind, Outcome, TaskError};

use super::stage::{Stage, TIMEOUT};
use super::tasks::Order;
use crate::client::Connection;
use crate::front;

/// Behind a pooler, a worker hears of no job.
pub(crate) const POLL: Duration = Duration::from_millis(50);

pub(crate) type Run<'a> = Pin<Box<dyn Future<Output = Result<(), TaskError>> + Send + 'a>>;
pub(crate) type Handle = for<'a> fn(&'a Order, &'a mut Context<()>, &'a mut Connection) -> Run<'a>;
type Handler = dyn for<'a> Fn(&'a Order, &'a mut Context<()>) -> Run<'a> + Send + Sync;

/// How a handler has returned.
#[derive(Debug, PartialEq)]
pub(crate) enum Returned {
    Done,
    Waits,
    Refused(ErrorKind),
    Failed(String),
}

pub(crate) struct Shop {
    handler: Box<Handler>,
    returns: Sender<Returned>,
}

impl Shop {
    pub(crate) async fn handle(&self, order: &Order, context: &mut Context<()>) -> Result<Outcome, TaskError> {
        let result = (self.handler)(order, context).await;
        _ = self.returns.send(match &result {
            Ok(()) => Returned::Done,
            Err(error) if error.is_wait() => Returned::Waits,
            Err(error) => match error.source().downcast_ref::<Error>() {
                Some(error) => Returned::Refused(error.kind()),
                None => Returned::Failed(error.to_string()),
            },
        });
        result.map(|()| Outcome::completed())
    }
}

/// It stops when it is dropped.
pub(crate) struct Worker {
    returns: Receiver<Returned>,
    stop: CancellationToken,
    thread: Option<JoinHandle<()>>,
}

impl Worker {
    /// The handler gets the connection of the stage, and has no timeout.
    pub(crate) fn start(stage: &Stage, handle: Handle) -> Self {
        let connection = Arc::clone(&stage.connection);
        Self::start_with(stage, None, move |order, context| {
            let connection = Arc::clone(&connection);
            Box::pin(async move { handle(order, context, &mut *connection.lock().await).await })
        })
    }

    pub(crate) fn start_with(
        stage: &Stage,
        timeout: Option<Duration>,
        handler: impl for<'a> Fn(&'a Order, &'a mut Context<()>) -> Run<'a> + Send + Sync + 'static,
    ) -> Self {
        let ((sender, returns), stop) = (channel(), CancellationToken::new());
        let shop = Shop { handler: Box::new(handler), returns: sender };
        let (database, stopped) = (stage.database.clone(), stop.clone());
        Self { returns, stop, thread: Some(thread::spawn(move || front::work(shop, database, timeout, stopped))) }
    }

    /// Waits for the end of the next run.
    pub(crate) fn next(&self) -> Returned {
        self.returns.recv_timeout(TIMEOUT).unwrap()
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        self.stop.cancel();
        if let Some(thread) = self.thread.take().filter(|_| !thread::panicking()) {
            thread.join().unwrap();
        }
    }
}
