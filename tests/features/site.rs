//! The base of the tests of features: a schema with its queues, and workers of either front-end.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "a test has threads, and waits")]

use std::ops::{Deref, DerefMut};
use std::thread::{self, JoinHandle};
use std::time::SystemTime;

use postgres::types::FromSqlOwned;
use postgres::{Client, NoTls};
use test_support::{cluster, front_ends};
use venturi::{CancellationToken, Database, JobId, JobInfo, r#async, blocking};

use crate::harness::spare::SpareSchema;

/// `Own` has what the tests of one feature add, and they reach its fields through the site.
pub(super) struct Site<Own, Schema = SpareSchema> {
    pub(super) queue: blocking::Queue,
    /// If the test is of that front-end, it asks the questions, and the workers are of it, too.
    pub(super) futures: Option<r#async::Queue>,
    pub(super) schema: Schema,
    own: Own,
}

/// Calls a method of the queue of the site's front-end.
macro_rules! ask {
    ($site:expr, $($call:tt)*) => {
        match &$site.futures {
            Some(queue) => futures_lite::future::block_on(queue.$($call)*),
            None => $site.queue.$($call)*,
        }
    };
}
pub(super) use ask;

/// Drains with a worker of the site's front-end that has this state and these settings. Many tests
/// run only some of their kinds.
macro_rules! drain {
    ($site:expr, $state:expr, $($setting:tt)*) => {{
        let database = $site.schema.database();
        if $site.is_async() {
            let worker = venturi::r#async::Worker::builder($state).database(database)$($setting)*;
            futures_lite::future::block_on(worker.build().unwrap().drain_leaving(&["*"])).unwrap()
        } else {
            venturi::blocking::Worker::builder($state).database(database)$($setting)*.build().unwrap().drain_leaving(&["*"]).unwrap()
        }
    }};
}
pub(super) use drain;

/// Drains with these closures, which are async for that front-end. The jobs of the tasks behind
/// `leaving` may stay.
macro_rules! drain_with {
    ($site:expr, $(|$($argument:tt: $type:ty),*| -> $returned:ty $body:block),* $(,)? $(; leaving $($left:ty),+)?) => {{
        let (database, left) = ($site.schema.database(), &[$($(<$left as venturi::Task>::KIND),+)?]);
        if $site.is_async() {
            let builder = venturi::r#async::Worker::recommended(()).database(database);
            let builder = builder$(.register_fn(async |$($argument: $type),*| -> $returned { $body }))*;
            futures_lite::future::block_on(builder.build().unwrap().drain_leaving(left)).unwrap()
        } else {
            let builder = venturi::blocking::Worker::recommended(()).database(database);
            let builder = builder$(.register_fn(|$($argument: $type),*| -> $returned { $body }))*;
            builder.build().unwrap().drain_leaving(left).unwrap()
        }
    }};
}
pub(super) use drain_with;

/// Builds the worker of one front-end, and runs it until the token is cancelled. Without a token, it drains the queue.
macro_rules! work {
    ($is_async:expr, $stop:expr, threads: $threads:expr, futures: $futures:expr $(,)?) => {
        match ($is_async, $stop) {
            (false, None) => drop($threads.build().unwrap().drain_leaving(&["*"]).unwrap()),
            (false, Some(stop)) => drop($threads.build().unwrap().run(stop).unwrap()),
            (true, None) => {
                drop(futures_lite::future::block_on($futures.build().unwrap().drain_leaving(&["*"])).unwrap())
            }
            (true, Some(stop)) => drop(futures_lite::future::block_on($futures.build().unwrap().run(stop)).unwrap()),
        }
    };
}
pub(super) use work;

/// A new site for each front-end that the test has in this tier.
pub(super) fn sites<Own: Default>() -> impl Iterator<Item = Site<Own>> {
    front_ends([false, true]).into_iter().map(Site::of)
}

/// A site for each of two cases, in either tier. The front-ends take one each.
pub(super) fn sites_for<Own: Default, Case>(cases: [Case; 2]) -> impl Iterator<Item = (Site<Own>, Case)> {
    [false, true].into_iter().map(Site::of).zip(cases)
}

pub(super) fn on_both<Own: Default>(test: impl Fn(&Site<Own>)) {
    sites().for_each(|site| test(&site));
}

impl<Own, Schema> Site<Own, Schema> {
    pub(super) fn at(database: &Database, schema: Schema, is_async: bool, own: Own) -> Self {
        let futures = is_async.then(|| r#async::Queue::lazy(database));
        Self { queue: blocking::Queue::lazy(database), futures, schema, own }
    }

    pub(super) fn is_async(&self) -> bool {
        self.futures.is_some()
    }

    pub(super) fn find(&self, id: JobId) -> Option<JobInfo> {
        ask!(self, job(id)).unwrap()
    }

    #[track_caller]
    pub(super) fn job(&self, id: JobId) -> JobInfo {
        self.find(id).unwrap()
    }

    /// Until the job is due, rounded to the nearest hour.
    pub(super) fn hours_until(&self, id: JobId) -> u64 {
        let left = self.job(id).due_at.duration_since(SystemTime::now()).unwrap_or_default();
        (left.as_secs() + 1_800) / 3_600
    }
}

impl<Own> Site<Own> {
    pub(super) fn of(is_async: bool) -> Self
    where
        Own: Default,
    {
        Self::with(is_async, |_| Own::default())
    }

    pub(super) fn with(is_async: bool, own: impl FnOnce(&SpareSchema) -> Own) -> Self {
        let schema = SpareSchema::new();
        let own = own(&schema);
        Self::at(&schema.database(), schema, is_async, own)
    }

    pub(super) fn client(&self) -> Client {
        client_of(&self.schema)
    }

    #[track_caller]
    pub(super) fn sql(&self, sql: &str) {
        self.client().batch_execute(&sql.replace("{schema}", self.schema.name())).unwrap();
    }

    #[track_caller]
    pub(super) fn value<T: FromSqlOwned>(&self, sql: &str) -> T {
        self.client().query_one(&sql.replace("{schema}", self.schema.name()), &[]).unwrap().get(0)
    }
}

/// A session with the schema on its path.
pub(super) fn client_of(schema: &SpareSchema) -> Client {
    let mut client = Client::connect(&cluster::shared_url().unwrap(), NoTls).unwrap();
    client.batch_execute(&format!("SET search_path = {}", schema.name())).unwrap();
    client
}

impl<Own, Schema> Deref for Site<Own, Schema> {
    type Target = Own;

    fn deref(&self) -> &Own {
        &self.own
    }
}

impl<Own, Schema> DerefMut for Site<Own, Schema> {
    fn deref_mut(&mut self) -> &mut Own {
        &mut self.own
    }
}

/// A worker on a thread, which runs until this is dropped.
pub(super) struct Running {
    stop: CancellationToken,
    thread: Option<JoinHandle<()>>,
}

impl Running {
    pub(super) fn start(work: impl FnOnce(CancellationToken) + Send + 'static) -> Self {
        let stop = CancellationToken::new();
        let token = stop.clone();
        Self { stop, thread: Some(thread::spawn(move || work(token))) }
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.stop.cancel();
        if !thread::panicking() {
            self.thread.take().unwrap().join().unwrap();
        }
    }
}
