//! `context.enqueue`: further jobs, which exist exactly if the job has completed.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test fails by panicking")]

use std::sync::mpsc;
use std::thread::Builder;
use std::time::{Duration, UNIX_EPOCH};

use futures_lite::future::block_on;
use postgres::{Client, NoTls};
use serde::{Deserialize, Serialize};
use test_support::cluster;
use test_support::wait::{TIMEOUT, until};
use venturi::blocking::prelude::*;
use venturi::testing::CrashTest;
use venturi::work::{Batch, BatchJob};
use venturi::{CancelOutcome, Ended, JobFilter, JobInfo, JobStatus, JournalEvent, r#async};

use super::site::{Running, Site, drain_with, sites};

const HOUR: Duration = Duration::from_secs(3_600);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "render", carry = u32, attempts = 3, backoff = "0s", result = ())]
struct Render(u32);

#[derive(Debug, PartialEq, Serialize, Deserialize, Task)]
#[task(kind = "mail")]
struct Mail(u32);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "index", dedup_key = "all", debounce = "1h")]
struct Index(u32);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "ping", coalesce)]
struct Ping;

type Run = Context<u32>;

impl Site<()> {
    fn render(&self, task: u32) -> JobId {
        self.queue.enqueue(Render(task)).unwrap().id
    }

    /// The oldest first.
    fn of_kind<T: Task>(&self) -> Vec<JobInfo> {
        self.queue.jobs(JobFilter::new().kind(T::KIND)).unwrap().jobs.into_iter().rev().collect()
    }

    fn mails(&self) -> Vec<u32> {
        self.of_kind::<Mail>().iter().map(|job| job.payload::<Mail>().unwrap().0).collect()
    }

    #[track_caller]
    fn assert_dead(&self, job: JobId, says: &str) {
        let job = self.job(job);
        assert!(job.status == JobStatus::Dead && job.note.as_ref().unwrap().contains(says), "{job:?}");
    }
}

fn connect() -> Client {
    Client::connect(&cluster::shared_url().unwrap(), NoTls).unwrap()
}

#[test]
fn only_the_run_that_completes_stores_its_tasks_and_a_failure_after_them_stores_no_carry() {
    for site in sites::<()>() {
        let [retried, dead, panics] = [1, 2, 3].map(|task| site.render(task));
        drain_with!(site, |task: Render, context: &mut Run| -> anyhow::Result<()> {
            assert_eq!(*context.carry(), 0);
            *context.carry_mut() = 1;
            context.enqueue(Mail(10 * task.0 + context.attempt()))?;
            context.enqueue(Mail(99))?;
            assert!(task.0 != 3, "a bug");
            anyhow::ensure!(task.0 == 1 && context.attempt() == 2, "not yet");
            Ok(())
        }; leaving Mail);
        assert_eq!(site.mails(), [12, 99]);
        assert_eq!(site.job(retried).status, JobStatus::Completed);
        site.assert_dead(dead, "not yet");
        site.assert_dead(panics, "a bug");
    }
}

#[test]
fn each_option_of_a_submit_and_of_a_kind_is_kept() {
    for site in sites::<()>() {
        let pending = site.queue.enqueue(Index(1)).unwrap().id;
        site.queue.enqueue(Submit::new(Mail(0)).once("seen", HOUR)).unwrap();
        site.queue.enqueue(Submit::new(Render(1)).trace("first")).unwrap();
        drain_with!(site, |_: Render, context: &mut Run| -> Result<(), TaskError> {
            context.enqueue(Submit::new(Mail(1)).priority(Priority::High).lane("é'\"\\").trace("own"))?;
            context.enqueue(Submit::new(Mail(2)).delay(2 * HOUR).start_within(HOUR))?;
            context.enqueue(Submit::new(Mail(3)).due_at(UNIX_EPOCH + Duration::from_micros(4_000_000_000_000_001)))?;
            context.enqueue(Submit::new(Mail(4)).once("seen", HOUR))?;
            for nth in [5, 6] {
                context.enqueue(Submit::new(Mail(nth)).once_until_ended("unique"))?;
                context.enqueue(Index(nth))?;
                context.enqueue(Ping)?;
            }
            Ok(())
        }; leaving Mail, Ping);

        assert_eq!(site.mails(), [0, 1, 2, 3, 5]);
        let mails = site.of_kind::<Mail>();
        assert_eq!((mails[1].priority, mails[1].lane.as_deref()), (Priority::High, Some("é'\"\\")));
        assert_eq!([1, 2].map(|nth| mails[nth].trace.as_deref()), [Some("own"), Some("first")]);
        assert_eq!((site.hours_until(mails[2].id), mails[2].start_by), (2, Some(mails[2].due_at + HOUR)));
        assert_eq!(mails[3].due_at, UNIX_EPOCH + Duration::from_micros(4_000_000_000_000_001));
        assert_eq!((site.of_kind::<Index>().len(), site.of_kind::<Ping>().len()), (1, 1));
        assert_eq!((site.job(pending).payload::<Index>().unwrap().0, site.hours_until(pending)), (6, 1));
    }
}

#[test]
fn a_job_hands_its_own_keys_on_to_its_next_job() {
    #[derive(Serialize, Deserialize, Task)]
    #[task(kind = "unique", unique = "all", priority = "low")]
    struct Unique(u32);

    #[derive(Serialize, Deserialize, Task)]
    #[task(kind = "keyed", dedup_key = "all", lane = "acme", ordered)]
    struct Keyed(u32);

    for site in sites::<()>() {
        site.queue.enqueue(Unique(2)).unwrap();
        site.queue.enqueue(Keyed(2)).unwrap();
        let drained = drain_with!(
            site,
            |task: Unique, context: &mut Context| -> Result<(), TaskError> {
                if task.0 > 0 { context.enqueue(Unique(task.0 - 1)) } else { Ok(()) }
            },
            |task: Keyed, context: &mut Context| -> Result<(), TaskError> {
                if task.0 > 0 { context.enqueue(Keyed(task.0 - 1)) } else { Ok(()) }
            },
        );
        assert_eq!((drained.count(JournalEvent::Completed), drained.ran.len()), (6, 6));
    }
}

#[test]
fn a_mistake_fails_its_job_with_the_reason_and_stores_nothing() {
    for site in sites::<()>() {
        let [pauses, many, keys, invalid] = [1, 2, 3, 4].map(|task| site.render(task));
        let own_key = site.queue.enqueue(Submit::new(Render(5)).once("own", HOUR)).unwrap().id;
        let fine = site.render(6);
        drain_with!(site, |task: Render, context: &mut Run| -> Result<Outcome, TaskError> {
            context.enqueue(Mail(task.0))?;
            match task.0 {
                1 => return Ok(Outcome::pause_in(HOUR)),
                2 => (0..10_000).try_for_each(|nth| context.enqueue(Mail(nth)))?,
                3 => (0..501).try_for_each(|nth| context.enqueue(Submit::new(Mail(nth)).dedup_key(nth)))?,
                4 => context.enqueue(Submit::new(Mail(0)).dedup_key(""))?,
                5 => context.enqueue(Submit::new(Render(0)).once("own", HOUR))?,
                _ => assert!(context.checkpoint().wait().unwrap_err().to_string().contains("would skip them")),
            }
            Ok(Outcome::completed())
        }; leaving Mail);
        site.assert_dead(pauses, "call continue_as instead of the pause");
        site.assert_dead(many, "10000 tasks");
        site.assert_dead(keys, "500 keys");
        site.assert_dead(invalid, "dedup key");
        site.assert_dead(own_key, "with its own once key");
        assert_eq!((site.job(fine).status, site.mails()), (JobStatus::Completed, vec![6]));
    }
}

#[test]
fn a_workflow_its_child_and_its_successor_each_store_their_tasks_once() {
    fn render(task: Render, context: &mut Run) -> Result<Outcome, TaskError> {
        context.enqueue(Mail(task.0))?;
        if task.0 == 1 {
            context.sleep("night", HOUR)?;
            context.children("parts", [Render(2)])?;
            return context.continue_as(&Render(3));
        }
        Ok(Outcome::completed())
    }

    let site = Site::<()>::of(false);
    let worker = || Worker::recommended(()).database(site.schema.database()).register_fn(render).build().unwrap();
    site.render(1);
    worker().drain().unwrap();
    site.schema.advance(HOUR).unwrap();
    worker().drain_leaving(&[Mail::KIND]).unwrap();
    assert_eq!(site.mails(), [2, 1, 3]);
}

#[test]
fn a_cancel_during_the_run_stores_no_task_however_the_job_would_have_completed() {
    let site = Site::<()>::of(false);
    let jobs = [1, 2, 3].map(|task| site.render(task));
    let render = |task: Render, context: &mut Run, queue: &Queue| {
        context.enqueue(Mail(task.0))?;
        queue.cancel(context.job_id())?;
        if task.0 == 3 {
            let mut client = connect();
            let mut tx = client.transaction()?;
            context.complete_via(&mut tx)?;
            tx.commit()?;
        }
        if task.0 == 2 { context.continue_as(&Render(4)) } else { Ok(Outcome::completed()) }
    };
    let worker = Worker::recommended(site.queue.clone()).database(site.schema.database()).register_fn(render);
    worker.build().unwrap().drain().unwrap();
    assert_eq!((jobs.map(|job| site.job(job).status), site.mails()), ([JobStatus::Cancelled; 3], vec![]));
}

#[test]
fn a_cancel_by_key_reaches_the_next_job_that_takes_the_key_meanwhile() {
    #[derive(Serialize, Deserialize, Task)]
    #[task(kind = "remind", unique = "all")]
    struct Remind;

    for site in sites::<()>() {
        let first = site.queue.enqueue(Remind).unwrap().id;
        let (cancels, cancel) = mpsc::channel();
        let (url, name) = (cluster::shared_url().unwrap(), site.schema.name().to_owned());
        let joint = if url.contains('?') { '&' } else { '?' };
        let database = Database::new(&format!("{url}{joint}application_name={name}")).unwrap();
        let canceller = Queue::lazy(&database.schema(&name).unwrap());
        let remind = move |_: Remind, context: &mut Context| -> anyhow::Result<()> {
            context.enqueue(Submit::new(Remind).delay(HOUR))?;
            let mut client = connect();
            let mut tx = client.transaction()?;
            context.complete_via(&mut tx)?;
            let queue = canceller.clone();
            cancels.send(Builder::new().spawn(move || queue.cancel(Recipient::key::<Remind>("all")))?)?;
            let mut watcher = connect();
            let sessions = "SELECT FROM pg_stat_activity WHERE application_name = $1 AND query ^@ '-- cancel'";
            until("the cancel waits for this job", || watcher.execute(sessions, &[&name]).unwrap() > 0);
            Ok(tx.commit()?)
        };
        let worker = Worker::recommended(()).database(site.schema.database()).register_fn(remind);
        worker.build().unwrap().drain().unwrap();

        assert_eq!(cancel.recv().unwrap().join().unwrap().unwrap(), CancelOutcome::Cancelled);
        let jobs: Vec<_> = site.of_kind::<Remind>().iter().map(|job| (job.id == first, job.status)).collect();
        assert_eq!(jobs, [(true, JobStatus::Completed), (false, JobStatus::Cancelled)]);
    }
}

#[test]
fn a_job_that_enqueues_itself_again_does_not_replace_a_later_task() {
    #[derive(Serialize, Deserialize, Task)]
    #[task(kind = "price", dedup_key = "product")]
    struct Price(u32);

    for completes_itself in [false, true] {
        let site = Site::<()>::of(false);
        let (sender, published) = mpsc::channel();
        let publish = move |task: Price, context: &mut Context, queue: &Queue| -> anyhow::Result<()> {
            sender.send(task.0)?;
            if task.0 == 100 {
                context.enqueue(Submit::new(Price(101)).delay(HOUR))?;
                queue.enqueue(Price(200))?;
            }
            if completes_itself {
                let mut client = connect();
                let mut tx = client.transaction()?;
                context.complete_via(&mut tx)?;
                tx.commit()?;
            }
            Ok(())
        };
        site.queue.enqueue(Price(100)).unwrap();
        let worker = Worker::recommended(site.queue.clone()).database(site.schema.database()).register_fn(publish);
        let _running = Running::start(|stop| drop(worker.build().unwrap().run(stop).unwrap()));
        assert_eq!([(); 2].map(|()| published.recv_timeout(TIMEOUT).unwrap()), [100, 200]);
        assert_eq!(site.of_kind::<Price>().len(), 2);
    }
}

#[test]
fn many_tasks_of_one_kind_keep_their_order_and_their_options() {
    for site in sites::<()>() {
        site.queue.enqueue(Submit::new(Render(1)).trace("first")).unwrap();
        drain_with!(site, |_: Render, context: &mut Run| -> Result<(), TaskError> {
            context.enqueue(Submit::new(Mail(0)).priority(Priority::Low).lane("acme").delay(2 * HOUR).start_within(HOUR))?;
            (1..50).try_for_each(|nth| context.enqueue(Mail(nth)))
        }; leaving Mail);
        assert_eq!(site.mails(), Vec::from_iter(0..50));
        let first = &site.of_kind::<Mail>()[0];
        assert_eq!(
            (first.priority, first.lane.as_deref(), first.trace.as_deref()),
            (Priority::Low, Some("acme"), Some("first"))
        );
        assert_eq!((site.hours_until(first.id), first.start_by), (2, Some(first.due_at + HOUR)));
    }
}

/// The first transaction of each run is rolled back. Task 2 enqueues too late.
macro_rules! complete_twice {
    ($task:ident, $context:ident, $front:ident, $client:ident $($await:tt)*) => {{
        $context.enqueue(Submit::new(Mail($task.0)).dedup_key($task.0))?;
        for commits in [false, true] {
            let mut tx = $client.transaction()$($await)*?;
            venturi::$front::CompleteIn::complete_via($context, &mut tx)$($await)*?;
            if $task.0 == 2 {
                $context.enqueue(Mail(0))?;
            }
            if commits { tx.commit()$($await)*? } else { tx.rollback()$($await)*? }
        }
        Ok(())
    }};
}

#[test]
fn the_transaction_of_complete_via_stores_the_tasks() {
    fn on_thread(task: Render, context: &mut Run) -> anyhow::Result<()> {
        let mut client = connect();
        complete_twice!(task, context, blocking, client)
    }

    async fn as_future(task: Render, context: &mut Run) -> anyhow::Result<()> {
        let (mut client, connection) = tokio_postgres::connect(&cluster::shared_url().unwrap(), NoTls).await?;
        tokio::spawn(connection);
        complete_twice!(task, context, r#async, client.await)
    }

    for site in [false, true].map(Site::<()>::of) {
        let [completes, too_late] = [1, 2].map(|task| site.render(task));
        if site.is_async() {
            let worker = r#async::Worker::recommended(()).database(site.schema.database()).register_fn(as_future);
            let drain = worker.spawner(tokio::spawn).build().unwrap().drain_leaving(&[Mail::KIND]);
            tokio::runtime::Runtime::new().unwrap().block_on(drain).unwrap();
        } else {
            let worker = Worker::recommended(()).database(site.schema.database()).register_fn(on_thread);
            worker.build().unwrap().drain_leaving(&[Mail::KIND]).unwrap();
        }
        assert_eq!((site.job(completes).status, site.mails()), (JobStatus::Completed, vec![1]));
        site.assert_dead(too_late, "enqueue before complete_via");
    }
}

/// Task 1 ends by itself, task 2 fails, and one transaction completes the others.
impl venturi::blocking::BatchHandler<()> for Render {
    fn handle_batch(jobs: &mut [BatchJob<Self>], (): &()) -> Result<(), TaskError> {
        for job in jobs.iter_mut() {
            let task = job.task().0;
            job.context_mut().enqueue(Mail(task))?;
            if task == 1 {
                job.complete();
                assert!(job.context_mut().enqueue(Mail(0)).is_err());
            } else if task == 2 {
                job.end(Err(TaskError::permanent("no such order")));
            }
        }
        let mut client = connect();
        let mut tx = client.transaction()?;
        jobs.complete_via(&mut tx)?;
        Ok(tx.commit()?)
    }
}

#[test]
fn each_job_of_a_batch_has_its_own_tasks() {
    let site = Site::<()>::of(false);
    site.queue.enqueue_many([1, 2, 3, 4].map(Render)).unwrap();
    let worker = Worker::recommended(()).database(site.schema.database()).register_batch::<Render>(Batch::up_to(4));
    worker.build().unwrap().drain_leaving(&[Mail::KIND]).unwrap();
    let mut mails = site.mails();
    mails.sort_unstable();
    assert_eq!(mails, [1, 3, 4]);
}

#[test]
fn a_busy_key_or_a_locked_job_holds_up_only_the_job_that_needs_it() {
    let holds =
        ["SELECT enqueue('index', '7', dedup_key => 'all')", "SELECT FROM live WHERE kind = 'index' FOR UPDATE"];
    for hold in holds {
        let site = Site::<()>::of(false);
        site.queue.enqueue(Index(0)).unwrap();
        let mut other = site.client();
        other.batch_execute(&format!("BEGIN; {hold}")).unwrap();
        let waits = site.render(1);
        let render = |task: Render, context: &mut Run| {
            context.enqueue(Mail(task.0))?;
            if task.0 == 1 { context.enqueue(Index(1)) } else { Ok(()) }
        };
        let worker = Worker::recommended(()).database(site.schema.database()).register_fn(render).build().unwrap();
        let _running = Running::start(|stop| drop(worker.run(stop).unwrap()));

        until("its result has met the lock", || site.value("SELECT EXISTS (SELECT FROM wanted_lock)"));
        assert_eq!(site.queue.call(Render(2), TIMEOUT).unwrap(), Ended::Completed(()));
        assert_eq!((site.job(waits).status, site.mails()), (JobStatus::Claimed, vec![2]));

        other.batch_execute("COMMIT").unwrap();
        assert_eq!(site.queue.wait::<Render>(waits, TIMEOUT).unwrap(), Ended::Completed(()));
        assert_eq!((site.job(waits).run_count, site.mails()), (1, vec![2, 1]));
        assert_eq!(site.of_kind::<Index>().last().unwrap().payload::<Index>().unwrap().0, 1);
    }
}

#[test]
fn another_worker_starts_the_next_job_without_a_poll() {
    let site = Site::<()>::of(false);
    let (sender, started) = mpsc::channel();
    let builder = || Worker::recommended(()).database(site.schema.database()).poll_max(HOUR).discard_completed();
    let mailer = builder().register_fn(move |mail: Mail| sender.send(mail).unwrap());
    let renderer = builder().register_fn(|task: Render, context: &mut Run| {
        context.enqueue(Submit::new(Mail(task.0)).delay(Duration::from_millis(task.0.into())))
    });
    let _running = [mailer, renderer].map(|it| Running::start(|stop| drop(it.build().unwrap().run(stop).unwrap())));
    for delay in [0, 300, 0] {
        site.render(delay);
        assert_eq!(started.recv_timeout(TIMEOUT).unwrap(), Mail(delay));
    }
}

#[test]
fn after_a_crash_at_any_point_the_next_job_exists_once() {
    fn render(task: Render, context: &mut Run) -> Result<(), TaskError> {
        context.enqueue(Mail(task.0))?;
        context.step("draw", || Ok(()))?;
        if task.0 == 2 {
            let mut client = connect();
            let mut tx = client.transaction()?;
            context.complete_via(&mut tx)?;
            tx.commit()?;
        }
        Ok(())
    }

    let database = Database::new(&cluster::shared_url().unwrap()).unwrap();
    for (task, is_async) in [(1, false), (1, true), (2, false)] {
        let report = CrashTest::within(&database).run(|schema| {
            Queue::connect(&schema.database())?.enqueue(Render(task))?;
            if is_async {
                let worker = r#async::Worker::recommended(()).database(schema.database()).register_fn(render);
                block_on(worker.build()?.drain_leaving(&[Mail::KIND]))?;
            } else {
                let worker = Worker::recommended(()).database(schema.database()).register_fn(render);
                worker.build()?.drain_leaving(&[Mail::KIND])?;
            }
            assert_eq!(schema.jobs(JobFilter::new().kind(Mail::KIND))?.len(), 1);
            Ok(())
        });
        assert!(report.unwrap().crashed.len() >= 3);
    }
}
