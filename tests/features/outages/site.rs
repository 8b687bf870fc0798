//! A schema, a fake API, and workers of either front-end that call the API.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_lite::future::block_on;
use serde::{Deserialize, Serialize};
use test_support::wait::eventually;
use venturi::{
    Backoff, Batch, BatchJob, CancellationToken, Context, Database, DedupKey, JobFilter, JobId, JobStatus, Merge,
    Outcome, Pending, Task, TaskError, r#async, blocking,
};

pub(super) use crate::features::site::drain;
use crate::features::site::{self, Running, work};

pub(super) const SECOND: Duration = Duration::from_secs(1);
pub(super) const MINUTE: Duration = Duration::from_secs(60);
pub(super) const HOUR: Duration = Duration::from_secs(3_600);

/// A call with this number hangs until its run is told to end.
pub(super) const HANGS: u32 = 999_999;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Row {
    pub(super) number: u32,
    pub(super) key: Option<String>,
    /// A duplicate adds its number to the pending one, instead of replacing it.
    pub(super) adds: bool,
}

impl Row {
    pub(super) fn new(number: u32) -> Self {
        Self { number, ..Self::default() }
    }

    pub(super) fn keyed(number: u32) -> Self {
        Self { key: Some("page".to_owned()), ..Self::new(number) }
    }
}

impl Task for Row {
    const KIND: &'static str = "row";
    const REPLACES: bool = true;
    type Carry = ();

    fn dedup_key(&self) -> Option<DedupKey> {
        self.key.clone().map(Into::into)
    }

    fn merge(&self, pending: &Pending<Self>) -> Merge<Self> {
        if self.adds {
            Merge::with(Self { number: self.number + pending.task.number, ..self.clone() })
        } else {
            Merge::Replace
        }
    }
}

/// Another kind, which never has batches. It calls the API with its number.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "single")]
pub(super) struct Single(pub(super) u32);

type Answer = dyn Fn(&[u32], &Context<()>) -> Result<(), TaskError> + Send + Sync;

/// It accepts each call until it is given another answer.
#[derive(Clone, Default)]
pub(super) struct Api {
    calls: Arc<Mutex<Vec<Vec<u32>>>>,
    answer: Arc<Mutex<Option<Arc<Answer>>>>,
}

impl Api {
    pub(super) fn answer(
        &self,
        answer: impl Fn(&[u32], &Context<()>) -> Result<(), TaskError> + Send + Sync + 'static,
    ) {
        *self.answer.lock().unwrap() = Some(Arc::new(answer));
    }

    pub(super) fn go_down(&self) {
        self.answer(|_, _| Err("503".into()));
    }

    pub(super) fn come_back(&self) {
        self.answer(|_, _| Ok(()));
    }

    /// The numbers in each call since the last time.
    pub(super) fn take_calls(&self) -> Vec<Vec<u32>> {
        std::mem::take(&mut self.calls.lock().unwrap())
    }

    pub(super) fn take_sizes(&self) -> Vec<usize> {
        self.take_calls().iter().map(Vec::len).collect()
    }

    fn call(&self, numbers: &[u32], context: &Context<()>) -> Result<(), TaskError> {
        self.calls.lock().unwrap().push(numbers.to_vec());
        let answer = self.answer.lock().unwrap().clone();
        answer.map_or(Ok(()), |answer| answer(numbers, context))
    }
}

impl blocking::Handler<Api> for Row {
    fn handle(&self, context: &mut Context<()>, api: &Api) -> Result<Outcome, TaskError> {
        api.call(&[self.number], context).map(|()| Outcome::completed())
    }
}

impl r#async::Handler<Api> for Row {
    async fn handle(&self, context: &mut Context<()>, api: &Api) -> Result<Outcome, TaskError> {
        blocking::Handler::handle(self, context, api)
    }
}

impl blocking::Handler<Api> for Single {
    fn handle(&self, context: &mut Context<()>, api: &Api) -> Result<Outcome, TaskError> {
        api.call(&[self.0], context).map(|()| Outcome::completed())
    }
}

impl r#async::Handler<Api> for Single {
    async fn handle(&self, context: &mut Context<()>, api: &Api) -> Result<Outcome, TaskError> {
        blocking::Handler::handle(self, context, api)
    }
}

impl blocking::BatchHandler<Api> for Row {
    fn handle_batch(jobs: &mut [BatchJob<Self>], api: &Api) -> Result<(), TaskError> {
        block_on(r#async::BatchHandler::handle_batch(jobs, api))
    }
}

impl r#async::BatchHandler<Api> for Row {
    async fn handle_batch(jobs: &mut [BatchJob<Self>], api: &Api) -> Result<(), TaskError> {
        let numbers: Vec<u32> = jobs.iter().map(|job| job.task().number).collect();
        api.call(&numbers, jobs[0].context())?;
        if numbers.contains(&HANGS) {
            jobs[0].context().cancelled().await;
            return Err("told to end".into());
        }
        jobs.iter_mut().for_each(BatchJob::complete);
        Ok(())
    }
}

/// The settings of a worker.
#[derive(Clone, Copy)]
pub(super) struct Setup {
    pub(super) kinds: &'static [&'static str],
    pub(super) batch: Option<Batch>,
    pub(super) attempts: u32,
    /// It begins as `Worker::recommended`.
    pub(super) is_recommended: bool,
    pub(super) backoff: Backoff,
    pub(super) jitter: f64,
    pub(super) timeout: Option<Duration>,
}

impl Setup {
    /// Three attempts, an hour apart.
    pub(super) fn single() -> Self {
        Self {
            kinds: &[Row::KIND],
            batch: None,
            attempts: 3,
            is_recommended: false,
            backoff: Backoff::delays([HOUR]),
            jitter: 0.0,
            timeout: None,
        }
    }

    pub(super) fn batches(batch: Batch) -> Self {
        Self { batch: Some(batch), ..Self::single() }
    }

    /// Without a token, the worker drains.
    pub(super) fn work(self, is_async: bool, database: Database, api: Api, stop: Option<CancellationToken>) {
        macro_rules! worker {
            ($front:ident) => {{
                let begin = if self.is_recommended { $front::Worker::recommended } else { $front::Worker::builder };
                let worker = begin(api).database(database).concurrency(4).poll_max(HOUR);
                let worker = worker.backstop(Some(self.attempts)).backoff(self.backoff).jitter(self.jitter);
                let worker = if self.kinds.contains(&Single::KIND) { worker.register::<Single>() } else { worker };
                let worker = match self.batch {
                    _ if !self.kinds.contains(&Row::KIND) => worker,
                    Some(batch) => worker.register_batch::<Row>(batch),
                    None => worker.register::<Row>(),
                };
                worker.timeout(self.timeout)
            }};
        }
        work!(is_async, stop, threads: worker!(blocking), futures: worker!(r#async));
    }
}

#[derive(Default)]
pub(super) struct Outage {
    pub(super) api: Api,
}

pub(super) type Site = site::Site<Outage>;

pub(super) fn sites() -> impl Iterator<Item = Site> {
    site::sites()
}

pub(super) fn sites_for<Case>(cases: [Case; 2]) -> impl Iterator<Item = (Site, Case)> {
    site::sites_for(cases)
}

impl Site {
    pub(super) fn enqueue(&self, numbers: impl IntoIterator<Item = u32>) -> Vec<JobId> {
        let stored = self.queue.enqueue_many(numbers.into_iter().map(Row::new)).unwrap();
        stored.into_iter().map(|job| job.id).collect()
    }

    pub(super) fn drain(&self, setup: Setup) {
        setup.work(self.is_async(), self.schema.database(), self.api.clone(), None);
    }

    pub(super) fn drain_after(&self, time: Duration, setup: Setup) {
        self.schema.advance(time).unwrap();
        self.drain(setup);
    }

    /// Lets hours pass until all jobs have ended.
    pub(super) fn drain_all(&self, setup: Setup) {
        for _ in 0..20 {
            self.drain_after(HOUR, setup);
            if self.count(JobStatus::Pending) == 0 {
                return;
            }
        }
        panic!("some jobs never end");
    }

    /// The worker stops when the result is dropped.
    pub(super) fn start(&self, setup: Setup) -> Running {
        let is_async = self.is_async();
        let database = self.schema.database();
        let api = self.api.clone();
        Running::start(move |stop| setup.work(is_async, database, api, Some(stop)))
    }

    /// The oldest first.
    pub(super) fn with_status(&self, status: JobStatus) -> Vec<JobId> {
        let jobs = self.schema.jobs(JobFilter::new().status(status)).unwrap();
        let mut ids: Vec<JobId> = jobs.iter().map(|job| job.id).collect();
        ids.sort_unstable();
        ids
    }

    pub(super) fn count(&self, status: JobStatus) -> usize {
        self.with_status(status).len()
    }

    pub(super) fn wait_for_completed(&self, jobs: usize) {
        let completed = || self.queue.jobs(JobFilter::new().status(JobStatus::Completed).limit(1_000)).unwrap();
        eventually("the jobs are completed", || (completed().jobs.len() == jobs).then_some(()));
    }
}
