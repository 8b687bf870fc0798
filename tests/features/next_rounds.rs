//! A cancel that answers has stopped a job that enqueues its own next round.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "a test has threads, and waits")]

use std::sync::{Arc, Mutex, mpsc};
use std::thread;
use std::time::Duration;

use postgres::{Client, NoTls, Transaction};
use serde::{Deserialize, Serialize};
use test_support::cluster;
use test_support::wait::{for_a_while, until};
use venturi::blocking::prelude::*;
use venturi::work::{Batch, BatchJob};
use venturi::{CancelOutcome, ErrorKind, JobFilter, JobStatus, RawJob, Recipient, r#async};

use super::site::{Running, Site, ask, drain, drain_with, sites, work};

const HOUR: Duration = Duration::from_secs(3_600);

/// How a handler enqueues its next round.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
enum Way {
    Context,
    Successor,
    Queue,
    RawJob,
    Transaction,
    BeforeCompletion,
    AfterCompletion,
    SqlBeforeCompletion,
    SqlAfterCompletion,
}

const WAYS: [Way; 9] = [
    Way::Context,
    Way::Successor,
    Way::Queue,
    Way::RawJob,
    Way::Transaction,
    Way::BeforeCompletion,
    Way::AfterCompletion,
    Way::SqlBeforeCompletion,
    Way::SqlAfterCompletion,
];

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
enum Key {
    None,
    Unique,
    Dedup,
}

/// Its next round is due in an hour.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, Task)]
#[task(kind = "poll")]
struct Poll {
    way: Way,
    key: Key,
    is_first: bool,
}

impl Poll {
    fn all(keys: &[Key]) -> impl Iterator<Item = Self> {
        let all = keys.iter().flat_map(|&key| WAYS.map(|way| Self { way, key, is_first: true }));
        // SQL can't take over a unique key before its job has completed.
        all.filter(|it| (it.way, it.key) != (Way::SqlBeforeCompletion, Key::Unique))
    }

    fn name(self) -> String {
        format!("{:?} {:?}", self.way, self.key)
    }

    fn submit(self) -> Submit<'static, Self> {
        match self.key {
            Key::None => Submit::new(self),
            Key::Unique => Submit::new(self).once_until_ended(self.name()),
            Key::Dedup => Submit::new(self).dedup_key(self.name()),
        }
        .lane(self.name())
    }

    fn raw(self) -> RawJob {
        let job = RawJob::new("poll", serde_json::to_string(&self).unwrap()).unwrap().lane(self.name()).unwrap();
        match self.key {
            Key::None => job,
            Key::Unique => job.once_until_ended(self.name()).unwrap(),
            Key::Dedup => job.dedup_key(self.name()).unwrap(),
        }
    }

    fn by_sql(self, transaction: &mut Transaction<'_>) -> Result<(), postgres::Error> {
        let call = "SELECT enqueue('poll', $1::text::json, delay => 3600, lane => $2,
            once_key => $3, until_ended => $3::text IS NOT NULL, dedup_key => $4)";
        let key = |of| (self.key == of).then(|| self.name());
        let payload = serde_json::to_string(&self).unwrap();
        transaction.execute(call, &[&payload, &self.name(), &key(Key::Unique), &key(Key::Dedup)]).map(drop)
    }
}

#[derive(Clone)]
struct Feed {
    queue: Queue,
    schema: String,
    /// It is called by another thread, at the beginning of each first round.
    meanwhile: Arc<dyn Fn(Poll) + Send + Sync>,
}

fn connect(schema: &str) -> Client {
    let mut client = Client::connect(&cluster::shared_url().unwrap(), NoTls).unwrap();
    client.batch_execute(&format!("SET search_path = {schema}")).unwrap();
    client
}

fn elsewhere<T: Send>(call: impl FnOnce() -> T + Send) -> T {
    thread::scope(|scope| scope.spawn(call).join().unwrap())
}

impl Handler<Feed> for Poll {
    fn handle(&self, context: &mut Context, feed: &Feed) -> Result<Outcome, TaskError> {
        if !self.is_first {
            return Ok(Outcome::pause_in(HOUR));
        }
        elsewhere(|| (feed.meanwhile)(*self));
        let next = Self { is_first: false, ..*self };
        let mut client = connect(&feed.schema);
        let mut transaction = client.transaction()?;
        if matches!(self.way, Way::AfterCompletion | Way::SqlAfterCompletion) {
            context.complete_in(&mut transaction)?;
        }
        match self.way {
            Way::Context => context.enqueue(next.submit().delay(HOUR))?,
            Way::Successor => return context.continue_as(&next),
            Way::Queue => _ = feed.queue.enqueue(next.submit().delay(HOUR))?,
            Way::RawJob => _ = feed.queue.enqueue_raw(next.raw().delay(HOUR))?,
            Way::Transaction | Way::BeforeCompletion | Way::AfterCompletion => {
                feed.queue.enqueue_with(&mut transaction, next.submit().delay(HOUR))?;
            }
            Way::SqlBeforeCompletion | Way::SqlAfterCompletion => next.by_sql(&mut transaction)?,
        }
        if matches!(self.way, Way::BeforeCompletion | Way::SqlBeforeCompletion) {
            context.complete_in(&mut transaction)?;
        }
        transaction.commit()?;
        Ok(Outcome::completed())
    }
}

impl Site<()> {
    fn poll(&self, meanwhile: impl Fn(Poll) + Send + Sync + 'static) {
        let schema = self.schema.name().to_owned();
        let feed = Feed { queue: self.queue.clone(), schema, meanwhile: Arc::new(meanwhile) };
        let database = self.schema.database();
        work!(
            self.is_async(),
            None,
            threads: Worker::recommended(feed).database(database).concurrency(2).register::<Poll>(),
            futures: r#async::Worker::recommended(feed).database(database).concurrency(2).register_blocking::<Poll>(),
        );
    }

    fn start_polls(&self, keys: &[Key]) -> Vec<JobId> {
        Poll::all(keys).map(|poll| self.queue.enqueue(poll.submit()).unwrap().id).collect()
    }

    /// The lanes of the jobs that go on.
    fn going_on(&self) -> Vec<String> {
        self.value("SELECT ARRAY(SELECT concat(lane) FROM live WHERE cancel_requested_at IS NULL ORDER BY id)")
    }
}

#[test]
fn a_cancel_by_key_during_a_run_ends_the_rounds_however_they_are_enqueued() {
    for site in sites::<()>() {
        let jobs = site.start_polls(&[Key::Unique, Key::Dedup]);
        let queue = site.queue.clone();
        site.poll(move |poll| _ = queue.cancel(Recipient::key::<Poll>(poll.name())).unwrap());
        assert_eq!(site.going_on(), [""; 0]);
        assert!(jobs.into_iter().all(|job| site.job(job).status == JobStatus::Cancelled));
    }
}

#[test]
fn a_cancel_by_filter_during_a_run_ends_the_rounds_however_they_are_enqueued() {
    for site in sites::<()>() {
        site.start_polls(&[Key::None]);
        let queue = site.queue.clone();
        site.poll(move |poll| _ = queue.cancel_all(JobFilter::new().lane(poll.name())).unwrap());
        assert_eq!(site.going_on(), [""; 0]);
    }
}

#[test]
fn a_cancel_by_key_finds_the_next_round() {
    for site in sites::<()>() {
        let jobs = site.start_polls(&[Key::Unique, Key::Dedup]);
        site.poll(|_| ());
        assert_eq!(site.going_on().len(), jobs.len());
        for poll in Poll::all(&[Key::Unique, Key::Dedup]) {
            let outcome = ask!(site, cancel(Recipient::key::<Poll>(poll.name()))).unwrap();
            assert_eq!(outcome, CancelOutcome::Cancelled, "{poll:?}");
        }
        assert_eq!(site.going_on(), [""; 0]);
    }
}

/// The CLI and the dashboard ask first, and cancel the jobs up to the newest of the question.
#[test]
fn a_cancel_of_the_jobs_up_to_one_reaches_their_next_rounds_and_no_other_later_job() {
    for site in sites::<()>() {
        let jobs = site.start_polls(&[Key::None, Key::Unique, Key::Dedup]);
        let later = Poll { way: Way::Context, key: Key::None, is_first: true };
        site.queue.enqueue(Submit::new(later).lane("later").delay(HOUR)).unwrap();
        site.poll(|_| ());

        let mut filter = JobFilter::new().kind("poll").up_to(*jobs.last().unwrap()).limit(7);
        let mut cancelled = 0;
        loop {
            let part = ask!(site, cancel_all(filter.clone())).unwrap();
            cancelled += part.cancelled;
            let Some(next) = part.next else { break };
            filter = filter.after(next);
        }
        assert_eq!((site.going_on(), cancelled), (vec!["later".to_owned()], jobs.len() as u64));
    }
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "fetch", lane = "acme")]
struct Fetch;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "digest", lane = "acme")]
struct Digest;

#[test]
fn rounds_of_two_kinds_end_with_their_lane_but_not_with_a_kind_that_they_did_not_have() {
    for site in sites::<()>() {
        let first = site.queue.enqueue(Fetch).unwrap().id;
        drain_with!(
            site,
            |_: Fetch, context: &mut Context| -> Result<(), TaskError> { context.enqueue(Digest) },
            |_: Digest, context: &mut Context| -> Result<(), TaskError> {
                context.enqueue(Submit::new(Fetch).delay(HOUR))?;
                context.enqueue(Submit::new(Digest).lane("other").delay(HOUR))
            },
        );
        let cancel = |filter: JobFilter| ask!(site, cancel_all(filter.up_to(first))).unwrap().cancelled;
        assert_eq!(cancel(JobFilter::new().kind("digest")), 0);
        assert_eq!(cancel(JobFilter::new().lane("acme")), 1);
        assert_eq!(site.going_on(), ["other"]);
    }
}

/// The ways in which a handler enqueues a job of another kind, apart from `context.enqueue`.
const OWN_WAYS: [Way; 6] = [
    Way::Queue,
    Way::Transaction,
    Way::BeforeCompletion,
    Way::AfterCompletion,
    Way::SqlBeforeCompletion,
    Way::SqlAfterCompletion,
];

impl Site<()> {
    /// A fetch enqueues a digest in this way, and that enqueues the next fetch, for in an hour.
    /// `cancel` is called during the first fetch. Returns the kind and status of each job.
    fn fetch_and_digest(&self, way: Way, cancel: fn(&Queue)) -> String {
        self.queue.enqueue(Submit::new(Fetch).once_until_ended("feed")).unwrap();
        let (queue, schema) = (self.queue.clone(), self.schema.name().to_owned());
        let fetch = move |_: Fetch, context: &mut Context| -> anyhow::Result<()> {
            let mut client = connect(&schema);
            let mut transaction = client.transaction()?;
            // SQL takes no lock for which the cancel would wait, so it may come in between.
            if way == Way::SqlBeforeCompletion {
                transaction.batch_execute("SELECT enqueue('digest', lane => 'acme')")?;
            }
            elsewhere(|| cancel(&queue));
            if matches!(way, Way::AfterCompletion | Way::SqlAfterCompletion) {
                context.complete_in(&mut transaction)?;
            }
            match way {
                Way::Queue => _ = queue.enqueue(Digest)?,
                Way::SqlBeforeCompletion => {}
                Way::SqlAfterCompletion => transaction.batch_execute("SELECT enqueue('digest', lane => 'acme')")?,
                _ => _ = queue.enqueue_with(&mut transaction, Digest)?,
            }
            if matches!(way, Way::BeforeCompletion | Way::SqlBeforeCompletion) {
                context.complete_in(&mut transaction)?;
            }
            Ok(transaction.commit()?)
        };
        let queue = self.queue.clone();
        let digest = move |_: Digest, context: &mut Context| -> anyhow::Result<()> {
            let next = Submit::new(Fetch).once_until_ended("feed").delay(HOUR);
            if way == Way::Queue { Ok(queue.enqueue(next).map(drop)?) } else { Ok(context.enqueue(next)?) }
        };
        drain!(self, (), .register_fn(fetch).register_fn(digest));
        self.value("SELECT string_agg(kind || ' ' || status, ', ' ORDER BY id) FROM jobs")
    }
}

#[test]
fn a_cancel_of_their_lane_ends_two_kinds_that_enqueue_each_other_and_undoes_no_completion() {
    for (way, is_async) in OWN_WAYS.into_iter().zip([false, true].into_iter().cycle()) {
        let cancel = |queue: &Queue| _ = queue.cancel_all(JobFilter::new().lane("acme")).unwrap();
        let jobs = Site::<()>::of(is_async).fetch_and_digest(way, cancel);
        assert_eq!(jobs, "fetch completed, digest cancelled", "{way:?}");
    }
}

#[test]
fn a_cancel_of_one_kind_lets_the_other_one_run_but_not_enqueue_the_first_again() {
    let by_key: fn(&Queue) = |queue| _ = queue.cancel(Recipient::key::<Fetch>("feed")).unwrap();
    let by_kind: fn(&Queue) = |queue| _ = queue.cancel_all(JobFilter::new().kind("fetch")).unwrap();
    for (way, (is_async, cancel)) in OWN_WAYS.into_iter().zip([(false, by_key), (true, by_kind)].into_iter().cycle()) {
        let jobs = Site::<()>::of(is_async).fetch_and_digest(way, cancel);
        assert_eq!(jobs, "fetch completed, digest completed, fetch cancelled", "{way:?}");
    }
}

#[test]
fn a_cancel_ends_the_rounds_of_two_kinds_also_if_the_other_one_is_stored_already() {
    for site in sites::<()>() {
        site.queue.enqueue(Fetch).unwrap();
        let queue = site.queue.clone();
        let fetch = move |_: Fetch| -> anyhow::Result<()> {
            queue.enqueue(Submit::new(Digest).delay(HOUR))?;
            elsewhere(|| _ = queue.cancel_all(JobFilter::new().kind("fetch")).unwrap());
            Ok(())
        };
        drain!(site, (), .register_fn(fetch));
        site.queue.run_now_all(JobFilter::new().kind("digest")).unwrap();
        drain_with!(site, |_: Digest, context: &mut Context| -> Result<(), TaskError> { context.enqueue(Fetch) });
        let jobs: String = site.value("SELECT string_agg(kind || ' ' || status, ', ' ORDER BY id) FROM jobs");
        assert_eq!(jobs, "fetch completed, digest completed, fetch cancelled");
    }
}

#[test]
fn a_cancel_of_the_lane_reaches_the_other_kind_that_has_come_since_its_question() {
    for (way, is_async) in OWN_WAYS.into_iter().zip([false, true].into_iter().cycle()) {
        let site = Site::<()>::of(is_async);
        assert_eq!(site.fetch_and_digest(way, |_| ()), "fetch completed, digest completed, fetch pending");
        let first = JobId::from(site.value::<i64>("SELECT min(id) FROM jobs"));
        assert_eq!(ask!(site, cancel_all(JobFilter::new().lane("acme").up_to(first))).unwrap().cancelled, 1, "{way:?}");
    }
}

#[test]
fn a_retry_starts_the_rounds_of_two_kinds_again() {
    let site = Site::<()>::of(false);
    site.fetch_and_digest(Way::Queue, |queue| _ = queue.cancel(Recipient::key::<Fetch>("feed")).unwrap());
    let stopped = JobId::from(site.value::<i64>("SELECT max(id) FROM jobs"));
    site.queue.requeue(stopped).unwrap();
    drain_with!(
        site,
        |_: Fetch, context: &mut Context| -> Result<(), TaskError> { context.enqueue(Digest) },
        |_: Digest, context: &mut Context| -> Result<(), TaskError> { context.enqueue(Submit::new(Fetch).delay(HOUR)) },
    );
    assert_eq!(site.going_on(), ["acme"]);
}

#[test]
fn no_job_that_enqueues_itself_outruns_a_bulk_cancel() {
    for site in sites::<()>() {
        site.queue.enqueue_many((0..25).map(|_| Fetch)).unwrap();
        let (database, is_async) = (site.schema.database(), site.is_async());
        let _worker = Running::start(move |stop| {
            work!(
                is_async,
                Some(stop),
                threads: Worker::recommended(()).database(database)
                    .register_fn(|_: Fetch, context: &mut Context| context.enqueue(Fetch)),
                futures: r#async::Worker::recommended(r#async::Queue::lazy(&database)).database(database).register_fn(
                    async |_: Fetch, _: &mut Context, queue: &r#async::Queue| queue.enqueue(Fetch).await.map(drop),
                ),
            );
        });
        until("many rounds", || site.value::<i64>("SELECT count(*) FROM finished") > 100);
        let done = ask!(site, cancel_all(JobFilter::new().kind("fetch"))).unwrap();
        assert_eq!(site.going_on(), [""; 0], "{done:?}");
        until("the last runs end", || site.value::<i64>("SELECT count(*) FROM live") == 0);
    }
}

#[test]
fn a_cancel_waits_for_a_transaction_that_has_enqueued_the_next_round() {
    let site = Site::<()>::of(false);
    site.queue.enqueue(Submit::new(Fetch).once_until_ended("feed")).unwrap();
    let (queue, schema) = (site.queue.clone(), site.schema.name().to_owned());
    let (answers, answer) = mpsc::channel();
    let handler = move |_: Fetch| -> anyhow::Result<()> {
        let mut client = connect(&schema);
        let mut transaction = client.transaction()?;
        queue.enqueue_with(&mut transaction, Submit::new(Fetch).once_until_ended("feed").delay(HOUR))?;
        let (queue, answers) = (queue.clone(), answers.clone());
        thread::spawn(move || answers.send(queue.cancel(Recipient::key::<Fetch>("feed"))));
        for_a_while(Duration::from_millis(300), "a cancel that does not wait answers");
        Ok(transaction.commit()?)
    };
    Worker::recommended(()).database(site.schema.database()).register_fn(handler).build().unwrap().drain().unwrap();
    answer.recv().unwrap().unwrap();
    assert_eq!(site.going_on(), [""; 0]);
}

#[test]
fn a_handler_that_has_enqueued_its_next_round_hears_of_the_cancel_and_cannot_complete() {
    let site = Site::<()>::of(false);
    let job = site.queue.enqueue(Submit::new(Fetch).once_until_ended("feed")).unwrap().id;
    let (queue, schema) = (site.queue.clone(), site.schema.name().to_owned());
    let handler = move |_: Fetch, context: &mut Context| -> anyhow::Result<()> {
        let mut client = connect(&schema);
        let mut transaction = client.transaction()?;
        queue.enqueue_with(&mut transaction, Submit::new(Fetch).delay(HOUR))?;
        transaction.batch_execute("SELECT enqueue('digest') FROM generate_series(1, 150)")?;
        let queue = queue.clone();
        thread::spawn(move || queue.cancel(Recipient::key::<Fetch>("feed")));
        until("the handler hears of the cancel", || context.is_cancelled());
        context.complete_in(&mut transaction)?;
        Ok(transaction.commit()?)
    };
    Worker::recommended(()).database(site.schema.database()).register_fn(handler).build().unwrap().drain().unwrap();
    assert_eq!((site.job(job).status, site.going_on()), (JobStatus::Cancelled, vec![]));
}

#[test]
fn a_cancelled_job_stores_no_part_of_an_import_of_its_kind() {
    let site = Site::<()>::of(false);
    let job = site.queue.enqueue(Fetch).unwrap().id;
    let queue = site.queue.clone();
    let handler = move |_: Fetch| -> anyhow::Result<()> {
        let import = || queue.enqueue_many((0..1_000).map(|_| Submit::new(Fetch).delay(HOUR)));
        anyhow::ensure!(import()?.is_sorted_by_key(|stored| stored.id));
        elsewhere(|| queue.cancel(job))?;
        Ok(import().map(drop)?)
    };
    Worker::recommended(()).database(site.schema.database()).register_fn(handler).build().unwrap().drain().unwrap();
    assert_eq!((site.job(job).status, site.going_on().len()), (JobStatus::Cancelled, 1_000));
}

#[test]
fn a_cancelled_job_still_completes_with_its_effects_and_with_jobs_of_other_kinds() {
    let site = Site::<()>::of(false);
    let job = site.queue.enqueue(Fetch).unwrap().id;
    let (queue, schema) = (site.queue.clone(), site.schema.name().to_owned());
    let handler = move |_: Fetch, context: &mut Context| -> anyhow::Result<()> {
        elsewhere(|| queue.cancel(job))?;
        anyhow::ensure!(queue.enqueue(Submit::new(Fetch).delay(HOUR)).unwrap_err().kind() == ErrorKind::ClaimLost);
        // A request may start the work again.
        elsewhere(|| queue.enqueue(Submit::new(Fetch).lane("again").delay(HOUR)))?;
        let mut client = connect(&schema);
        let mut transaction = client.transaction()?;
        transaction.batch_execute("SELECT enqueue('digest', lane => 'before')")?;
        context.complete_in(&mut transaction)?;
        queue.enqueue_with(&mut transaction, Submit::new(Digest).lane("after").once("key", HOUR))?;
        Ok(transaction.commit()?)
    };
    let worker = Worker::recommended(()).database(site.schema.database()).register_fn(handler);
    worker.build().unwrap().drain_leaving(&["digest"]).unwrap();
    assert_eq!(site.job(job).status, JobStatus::Completed);
    assert_eq!(site.going_on(), ["again", "before", "after"]);
}

#[test]
fn a_thread_that_has_lost_its_job_enqueues_no_next_round_after_a_cancel() {
    let site = Site::<()>::of(false);
    let job = site.queue.enqueue(Fetch).unwrap().id;
    let (queue, schema) = (site.queue.clone(), site.schema.name().to_owned());
    let (answers, answer) = mpsc::channel();
    let handler = move |_: Fetch| {
        let recover =
            "UPDATE live SET state = 1, visible_at = now() + '1 h', claimed_by = NULL, claim_expires_at = NULL";
        connect(&schema).batch_execute(recover).unwrap();
        elsewhere(|| queue.cancel(job)).unwrap();
        answers.send(queue.enqueue(Submit::new(Fetch).delay(HOUR)).map_err(|error| error.kind())).unwrap();
    };
    let worker = Worker::recommended(()).database(site.schema.database()).register_fn(handler).build().unwrap();
    let _worker = Running::start(move |stop| drop(worker.run(stop)));
    assert_eq!(answer.recv().unwrap(), Err(ErrorKind::ClaimLost));
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "sync", unique = self.0, lane = self.0)]
struct SyncAccount(u32);

impl venturi::blocking::BatchHandler<Queue> for SyncAccount {
    fn handle_batch(jobs: &mut [BatchJob<Self>], queue: &Queue) -> Result<(), TaskError> {
        elsewhere(|| queue.cancel(Recipient::key::<Self>(2)))?;
        for job in jobs {
            if queue.enqueue(Submit::new(Self(job.task().0)).delay(HOUR)).is_ok() {
                job.complete();
            }
        }
        Ok(())
    }
}

#[test]
fn in_a_batch_only_the_cancelled_job_loses_its_next_round() {
    let site = Site::<()>::of(false);
    site.queue.enqueue_many([1, 2, 3].map(SyncAccount)).unwrap();
    let worker = Worker::recommended(site.queue.clone()).database(site.schema.database());
    worker.register_batch::<SyncAccount>(Batch::up_to(3)).build().unwrap().drain().unwrap();
    assert_eq!(site.going_on(), ["1", "3"]);
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "publish", dedup_key = self.product)]
struct Publish {
    product: u32,
    price: u32,
}

/// Each of its tasks counts.
#[derive(Serialize, Deserialize)]
struct Count;

impl Task for Count {
    const KIND: &'static str = "count";
    type Carry = ();

    fn dedup_key(&self) -> Option<venturi::DedupKey> {
        Some(7.into())
    }
}

#[test]
fn a_dedup_key_cancels_its_running_and_its_waiting_job_and_no_other() {
    let site = Site::<()>::of(false);
    site.queue.enqueue(Publish { product: 7, price: 100 }).unwrap();
    let (queue, prices) = (site.queue.clone(), Arc::new(Mutex::new(Vec::new())));
    let written = Arc::clone(&prices);
    let handler = move |task: Publish| -> anyhow::Result<()> {
        written.lock().unwrap().push(task.price);
        if task.price == 100 {
            let later = [Publish { product: 7, price: 200 }, Publish { product: 8, price: 300 }];
            elsewhere(|| queue.enqueue_many(later))?;
            queue.cancel(Recipient::key::<Publish>(7))?;
            anyhow::bail!("the shop is down");
        }
        Ok(())
    };
    Worker::recommended(()).database(site.schema.database()).register_fn(handler).build().unwrap().drain().unwrap();
    assert_eq!((prices.lock().unwrap().clone(), site.going_on()), (vec![100, 300], vec![]));
    assert_eq!(site.queue.cancel(Recipient::key::<Publish>(9)).unwrap(), CancelOutcome::NotFound);
}

#[test]
fn a_cancel_by_a_once_key_leaves_the_job_with_an_equal_dedup_key() {
    let site = Site::<()>::of(false);
    let named = site.queue.enqueue(Submit::new(Publish { product: 7, price: 1 }).once(500, HOUR)).unwrap().id;
    let other = site.queue.enqueue(Publish { product: 500, price: 1 }).unwrap().id;
    site.queue.cancel(Recipient::key::<Publish>(500)).unwrap();
    assert_eq!([named, other].map(|job| site.job(job).status), [JobStatus::Cancelled, JobStatus::Pending]);
}

#[test]
fn no_bulk_retry_undoes_a_cancel_by_a_dedup_key() {
    for site in sites::<()>() {
        for price in [100, 200] {
            site.queue.enqueue(Publish { product: 7, price }).unwrap();
            site.queue.enqueue(Count).unwrap();
            drain_with!(
                site,
                |_: Publish| -> Result<(), TaskError> { Err(TaskError::permanent("no such shop")) },
                |_: Count| -> Result<(), TaskError> { Err(TaskError::permanent("no such counter")) },
            );
        }
        for key in [Recipient::key::<Publish>(7), Recipient::key::<Count>(7)] {
            assert_eq!(ask!(site, cancel(key)).unwrap(), CancelOutcome::AlreadyFinished);
        }
        assert_eq!(ask!(site, retry_all(JobFilter::new())).unwrap().requeued, 0);
    }
}
