//! A task that reports on its work, with a handler and a reader for each front-end.

use std::thread;

use futures_lite::StreamExt;
use futures_lite::future::block_on;
use postgres::NoTls;
use serde::{Deserialize, Serialize};
use venturi::{CancellationToken, Context, Database, Outcome, OutputCursor, Task, TaskError, r#async, blocking};

use super::*;
use crate::features::site::{self, Running};
use crate::harness::spare::SpareSchema;

#[derive(Clone, Serialize, Deserialize, Task)]
#[task(kind = "report", result = String, formerly = ["summary"], lane = "acme")]
pub(super) enum Report {
    /// Emits between steps, in a step, and from a thread of a step. Its second step fails in the first run.
    Retried,
    /// Emits, and runs until it is cancelled.
    Endless,
    /// Emits so many texts, and then the progress.
    Repeats(usize, String),
    InTransaction,
    /// Its result has this length.
    Returns(usize),
    Parent(Vec<Self>),
    ForgetsResult,
}

fn second_step(context: &Context<()>) -> Result<(), TaskError> {
    let output = context.output();
    thread::spawn(move || output.emit("thread")).join().unwrap();
    if context.run_count() == 1 { Err(TaskError::retryable("busy").after(Duration::ZERO)) } else { Ok(()) }
}

fn say(context: &Context<()>, times: usize, text: &str) -> Result<(), TaskError> {
    for _ in 0..times {
        context.emit(text);
    }
    context.progress(times as u64, 10);
    Ok(())
}

impl blocking::Handler<String> for Report {
    fn handle(&self, context: &mut Context<()>, url: &String) -> Result<Outcome, TaskError> {
        use blocking::{CompleteIn, Steps};
        let mut result = "done".to_owned();
        match self {
            Self::Retried => {
                context.emit("start");
                context.step("first", || say(context, 1, "work"))?;
                context.step("second", || second_step(context))?;
            }
            Self::Endless => {
                say(context, 1, "alive")?;
                block_on(context.cancelled());
                context.emit("stopping");
                return Err("stopped".into());
            }
            Self::Repeats(times, text) => say(context, *times, text)?,
            Self::InTransaction => {
                let mut client = postgres::Client::connect(url, NoTls)?;
                let mut transaction = client.transaction()?;
                context.step_in(&mut transaction, "book", |_| say(context, 1, "work"))?;
                context.emit("last");
                context.set_result(self, &result)?;
                context.complete_in(&mut transaction)?;
                transaction.commit()?;
            }
            Self::Returns(length) => result = "x".repeat(*length),
            Self::Parent(children) => result = context.child_results::<Self, _>("parts", children)?.join("+"),
            Self::ForgetsResult => return Ok(Outcome::completed()),
        }
        context.set_result(self, &result)?;
        Ok(Outcome::completed())
    }
}

impl r#async::Handler<String> for Report {
    async fn handle(&self, context: &mut Context<()>, url: &String) -> Result<Outcome, TaskError> {
        use r#async::{CompleteIn, Steps};
        let mut result = "done".to_owned();
        match self {
            Self::Retried => {
                context.emit("start");
                context.step("first", || async { say(context, 1, "work") }).await?;
                context.step("second", || async { second_step(context) }).await?;
            }
            Self::InTransaction => {
                let (mut client, connection) = tokio_postgres::connect(url, NoTls).await?;
                tokio::spawn(connection);
                let transaction = client.transaction().await?;
                context.step_in(&transaction, "book", || async { say(context, 1, "work") }).await?;
                context.emit("last");
                context.set_result(self, &result)?;
                context.complete_in(&transaction).await?;
                transaction.commit().await?;
            }
            Self::Parent(children) => result = context.child_results::<Self, _>("parts", children).await?.join("+"),
            // These call nothing that differs between the front-ends.
            _ => return blocking::Handler::handle(self, context, url),
        }
        context.set_result(self, &result)?;
        Ok(Outcome::completed())
    }
}

pub(super) struct Watching;

/// Its schema may be on a server of the test's own.
pub(super) type Site = site::Site<Watching, ()>;

/// Runs the test on each front-end that it has in this tier, with a worker.
pub(super) fn on_both(test: impl Fn(&Site)) {
    for is_async in test_support::front_ends([false, true]) {
        on(&SpareSchema::new().database(), &test_support::cluster::shared_url().unwrap(), is_async, &test);
    }
}

/// Handlers make their transactions at `url`.
pub(super) fn on(database: &Database, url: &str, is_async: bool, test: impl Fn(&Site)) {
    let site = Site::at(database, (), is_async, Watching);
    let database = database.clone();
    let url = url.to_owned();
    let _worker = Running::start(move |stop| work(database, url, is_async, stop));
    test(&site);
}

fn work(database: Database, url: String, is_async: bool, stop: CancellationToken) {
    if is_async {
        let worker = r#async::Worker::builder(url).database(database).register::<Report>().build().unwrap();
        tokio::runtime::Runtime::new().unwrap().block_on(worker.run(stop)).unwrap();
    } else {
        blocking::Worker::builder(url).database(database).register::<Report>().build().unwrap().run(stop).unwrap();
    }
}

impl Site {
    pub(super) fn start(&self, key: &str, task: Report) -> JobId {
        self.queue.enqueue(Submit::new(task).once(key, 10 * TIMEOUT)).unwrap().id
    }

    /// The updates in words.
    pub(super) fn follow(&self, key: &str, after: OutputCursor, timeout: Duration) -> Box<dyn Iterator<Item = String>> {
        let in_words = |update: Result<Update<String>, venturi::Error>| match update.unwrap() {
            Update::Item(item) => format!(
                "{} {}: {item}",
                item.cursor.to_string().split('@').next().unwrap(),
                item.step.as_deref().unwrap_or("-")
            ),
            Update::Progress(progress) => format!("progress {progress}"),
            Update::Gap => "gap".to_owned(),
            Update::Ended(end) => format!("{end:?}"),
        };
        match &self.futures {
            Some(queue) => {
                let stream = queue.follow_by_key::<Report>(key).after(after).timeout(timeout);
                Box::new(futures_lite::stream::block_on(stream.map(in_words)))
            }
            None => Box::new(self.queue.follow_by_key::<Report>(key).after(after).timeout(timeout).map(in_words)),
        }
    }

    /// All updates but the progress, whose position among the items varies.
    pub(super) fn items(&self, key: &str, after: &str) -> Vec<String> {
        self.follow(key, after.parse().unwrap(), TIMEOUT).filter(|it| !it.starts_with("progress")).collect()
    }
}
