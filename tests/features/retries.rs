//! Attempts, delays and follow-ups of a kind, on both front-ends.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "a test has threads, and waits")]

use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_lite::future::{block_on, zip};
use serde::{Deserialize, Serialize};
use venturi::{
    Attempts, Context, Database, DeadJob, ErrorKind, JobId, JobStatus, Outcome, Priority, RawJob, Submit, Task,
    TaskError, r#async, blocking,
};

use super::site::{self, drain};

const HOUR: Duration = Duration::from_secs(3_600);

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Task)]
#[task(kind = "webhook", formerly = ["hook"], attempts = 3, backoff = ["1h", "5h"], on_dead = Disable)]
enum Webhook {
    Fails,
    Panics,
    Refused(String),
    Throttled,
    ThrottledInStep,
    ThrottledInAttempts,
    /// Fails in another way after a step was throttled, which has attempts or not.
    FailsBeside(bool),
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "disable")]
struct Disable(DeadJob<Webhook>);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "hang", attempts = 3, backoff = "1h", timeout = "20ms", on_dead_or_cancelled = Undo)]
struct Hang;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "undo")]
struct Undo(DeadJob<Hang>);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "plain")]
struct Plain;

/// The input of a follow-up: the job, its task, the error, and whether it was cancelled.
type Told = (JobId, Option<Webhook>, String, bool);
type Log = Arc<Mutex<Vec<Told>>>;

fn throttled() -> TaskError {
    TaskError::retryable("429").after(100 * HOUR)
}

impl Webhook {
    fn run(&self) -> Result<(), TaskError> {
        match self {
            Self::Fails => Err("503".into()),
            Self::Panics => std::panic::resume_unwind(Box::new("a bug")),
            Self::Refused(_) => Err(TaskError::permanent("410").after(HOUR)),
            _ => Err(throttled()),
        }
    }
}

impl blocking::Handler<Log> for Webhook {
    fn handle(&self, context: &mut Context<()>, _: &Log) -> Result<Outcome, TaskError> {
        use blocking::Steps;
        match self {
            Self::ThrottledInStep => context.step("call", || self.run())?,
            Self::ThrottledInAttempts => {
                context.step_with("call", Attempts::at_most(2), || self.run())?.map_err(TaskError::permanent)?
            }
            Self::FailsBeside(_) => {
                let _throttled = context.step("call", || self.run());
                Err("503")?;
            }
            _ => self.run()?,
        }
        Ok(Outcome::completed())
    }
}

impl r#async::Handler<Log> for Webhook {
    async fn handle(&self, context: &mut Context<()>, _: &Log) -> Result<Outcome, TaskError> {
        use r#async::Steps;
        let call = || async { self.run() };
        match self {
            Self::ThrottledInStep => context.step("call", call).await?,
            Self::ThrottledInAttempts => {
                context.step_with("call", Attempts::at_most(2), call).await?.map_err(TaskError::permanent)?
            }
            Self::FailsBeside(has_attempts) => {
                let other = context
                    .step("other", || async { if context.run_count() == 1 { Err("503".into()) } else { Ok(()) } });
                if *has_attempts {
                    let (throttled, other) = zip(context.step_with("call", Attempts::at_most(2), call), other).await;
                    other.and(throttled)?.map_err(TaskError::permanent)?;
                } else {
                    let (throttled, other) = zip(context.step("call", call), other).await;
                    other.and(throttled)?;
                }
            }
            _ => self.run()?,
        }
        Ok(Outcome::completed())
    }
}

impl blocking::Handler<Log> for Hang {
    fn handle(&self, context: &mut Context<()>, _: &Log) -> Result<Outcome, TaskError> {
        block_on(context.cancelled());
        Ok(Outcome::completed())
    }
}

impl r#async::Handler<Log> for Hang {
    async fn handle(&self, _: &mut Context<()>, _: &Log) -> Result<Outcome, TaskError> {
        std::future::pending().await
    }
}

macro_rules! completes {
    ($($task:ty: |$it:pat_param| $told:expr;)*) => {$(
        impl blocking::Handler<Log> for $task {
            fn handle(&self, _: &mut Context<()>, log: &Log) -> Result<Outcome, TaskError> {
                let $it = self;
                log.lock().unwrap().extend::<Option<Told>>($told);
                Ok(Outcome::completed())
            }
        }

        impl r#async::Handler<Log> for $task {
            async fn handle(&self, context: &mut Context<()>, log: &Log) -> Result<Outcome, TaskError> {
                blocking::Handler::handle(self, context, log)
            }
        }
    )*};
}

completes! {
    Plain: |_| None;
    Disable: |Disable(it)| Some((it.id(), it.task().ok(), it.error().unwrap().to_owned(), it.was_cancelled()));
    Undo: |Undo(it)| Some((it.id(), None, it.error().unwrap_or_default().to_owned(), it.was_cancelled()));
}

#[derive(Default)]
struct Retries {
    log: Log,
}

type Site = site::Site<Retries>;

fn sites() -> impl Iterator<Item = Site> {
    site::sites()
}

impl Site {
    fn work(&self) {
        drain!(self, Arc::clone(&self.log), .jitter(0.0).register::<Webhook>().register::<Disable>().register::<Hang>().register::<Undo>());
    }

    fn work_after(&self, time: Duration) {
        self.schema.advance(time).unwrap();
        self.work();
    }

    fn told(&self) -> Vec<Told> {
        let mut told = std::mem::take(&mut *self.log.lock().unwrap());
        told.sort_by_key(|it| it.0);
        told
    }

    fn state(&self, id: JobId) -> (JobStatus, u32) {
        (self.job(id).status, self.job(id).failure_count)
    }

    /// Leaves the job as a worker does that is killed.
    fn crash(&self, id: JobId) {
        self.sql(&format!(
            "UPDATE {{schema}}.live SET state = 2, run_count = run_count + 1, claimed_by = 'gone', claimed_at = now(), \
             claim_expires_at = now() - interval '1 day' WHERE id = {id}"
        ));
    }
}

#[test]
fn errors_panics_and_timeouts_use_up_the_attempts_of_a_kind_with_its_delays() {
    for site in sites() {
        let [fails, panics] = [Webhook::Fails, Webhook::Panics].map(|it| site.queue.enqueue(it).unwrap().id);
        let hangs = site.queue.enqueue(Hang).unwrap().id;
        for (failures, hours) in [(1, [1, 1, 1]), (2, [5, 5, 1])] {
            site.work_after(6 * HOUR);
            assert_eq!([fails, panics, hangs].map(|id| site.state(id)), [(JobStatus::Pending, failures); 3]);
            assert_eq!(([fails, panics, hangs].map(|id| site.hours_until(id)), site.told()), (hours, vec![]));
        }
        site.work_after(6 * HOUR);
        assert_eq!(
            [fails, panics, hangs].map(|id| (site.state(id), site.job(id).run_count)),
            [((JobStatus::Dead, 3), 3); 3]
        );
        site.work();
        let told = site.told();
        assert_eq!(told[0], (fails, Some(Webhook::Fails), "503".to_owned(), false));
        assert!(told[1].0 == panics && told[1].2.contains("a bug"), "{told:?}");
        assert_eq!(told[2..], [(hangs, None, "timed out after 20ms".to_owned(), false)]);
    }
}

#[test]
fn a_follow_up_gets_a_large_task_or_an_unreadable_one_and_outlasts_the_dead_job() {
    for site in sites() {
        let large = Webhook::Refused("\0\"".repeat(120_000));
        let refused = site.queue.enqueue(Submit::new(&large).priority(Priority::High).lane("7")).unwrap().id;
        let unreadable = site.queue.enqueue_raw(RawJob::new("hook", "null").unwrap()).unwrap().id;
        // An enqueue would refuse this number.
        site.sql(&format!("UPDATE live SET payload = '[1e400]' WHERE id = {unreadable}"));
        for _ in 0..3 {
            site.schema.advance(36 * HOUR).unwrap();
            drain!(site, Arc::clone(&site.log), .register::<Webhook>());
        }
        assert_eq!([refused, unreadable].map(|id| site.state(id)), [(JobStatus::Dead, 1), (JobStatus::Dead, 1)]);
        let waiting = site.schema.jobs(venturi::JobFilter::new().kind("disable")).unwrap();
        assert_eq!(waiting.iter().filter(|it| it.priority == Priority::High && it.lane.is_none()).count(), 1);
        site.queue.delete(refused).unwrap();
        site.work();
        let told = site.told();
        assert!(told[0] == (refused, Some(large), "410".to_owned(), false));
        assert!(told.len() == 2 && told[1].1.is_none() && told[1].2.contains("decode"), "{:?}", told[1]);
    }
}

#[test]
fn a_cancel_has_a_follow_up_only_if_the_kind_asks_for_it() {
    for site in sites() {
        site.work();
        let [webhook, hang] = [site.queue.enqueue(Webhook::Fails), site.queue.enqueue(Hang)].map(|it| it.unwrap().id);
        let late = site.queue.enqueue(Submit::new(Hang).start_within(HOUR)).unwrap().id;
        site.queue.cancel(webhook).unwrap();
        site.queue.cancel(hang).unwrap();
        site.work_after(2 * HOUR);
        site.work();
        let told = site.told();
        assert_eq!(told.iter().map(|it| (it.0, it.3)).collect::<Vec<_>>(), [(hang, true), (late, true)]);
        assert_eq!(told[1].2, "expired");
    }
}

#[test]
fn a_crash_counts_by_the_policy_of_its_own_kind_whoever_recovers_it() {
    for site in sites() {
        site.work();
        let plain = site.queue.enqueue(Plain).unwrap().id;
        let webhook = site.queue.enqueue(Webhook::Fails).unwrap().id;
        site.crash(plain);
        site.crash(webhook);
        drain!(site, Arc::clone(&site.log), .backstop(Some(1)).register::<Undo>());
        assert_eq!(
            [plain, webhook].map(|id| (site.state(id), site.hours_until(id))),
            [0, 1].map(|it| ((JobStatus::Pending, 1), it))
        );

        site.crash(webhook);
        assert_eq!(
            (site.queue.recover_stale_after(Duration::ZERO).unwrap().repended, site.hours_until(webhook)),
            (1, 5)
        );

        site.crash(webhook);
        drain!(site, Arc::clone(&site.log), .backstop(None).register::<Undo>());
        assert_eq!(site.state(webhook), (JobStatus::Dead, 3));
        site.work();
        assert!(
            matches!(&site.told()[..], [(id, Some(Webhook::Fails), error, false)] if *id == webhook && error.contains("lease expired"))
        );
    }
}

#[test]
fn the_backstop_of_a_worker_is_the_policy_of_its_kinds_until_other_code_runs() {
    for site in sites() {
        let status_after_a_crash = || {
            let id = site.queue.enqueue(Plain).unwrap().id;
            site.crash(id);
            site.queue.recover_stale_after(Duration::ZERO).unwrap();
            site.job(id).status
        };
        drain!(site, Arc::clone(&site.log), .backstop(Some(1)).register::<Plain>());
        assert_eq!(status_after_a_crash(), JobStatus::Dead);
        // On a busy machine, the worker may have stopped without leaving the list.
        site.sql("DELETE FROM {schema}.worker");
        drain!(site, Arc::clone(&site.log), .register::<Plain>());
        assert_eq!(status_after_a_crash(), JobStatus::Pending);
    }
}

#[test]
fn a_follow_up_holds_while_any_live_worker_has_it() {
    #[derive(Serialize, Deserialize, Task)]
    #[task(kind = "webhook", attempts = 9)]
    struct Older(Webhook);

    impl blocking::Handler<()> for Older {
        fn handle(&self, _: &mut Context<()>, (): &()) -> Result<Outcome, TaskError> {
            Err(TaskError::permanent("410"))
        }
    }

    let site = Site::of(false);
    let follow_ups_of_an_older_worker = || {
        site.queue.enqueue(Webhook::Fails).unwrap();
        blocking::Worker::builder(())
            .database(site.schema.database())
            .register::<Older>()
            .build()
            .unwrap()
            .drain_leaving(&["disable"])
            .unwrap();
        drain!(site, Arc::clone(&site.log), .register::<Disable>());
        site.told().len()
    };
    site.work();
    // As a newer worker that has no free slot.
    site.sql(
        "INSERT INTO {schema}.worker (name, version, kinds, slots, started_at, expires_at) VALUES ('new', '1', '{webhook}', 1, '2020-01-01', 'infinity');
         INSERT INTO {schema}.declaration (kind, worker, names, attempts, delays, least_delay, jitter, follow_up, on_cancel)
         SELECT kind, 'new', ARRAY[kind], attempts, delays, least_delay, jitter, follow_up, on_cancel FROM {schema}.policy WHERE kind = 'webhook'",
    );
    assert_eq!(follow_ups_of_an_older_worker(), 1);
    site.sql("DELETE FROM {schema}.worker");
    assert_eq!(follow_ups_of_an_older_worker(), 0);
}

#[test]
fn a_policy_outlasts_its_worker_until_another_one_shows_that_it_lives() {
    test_support::not_on_citus!("it calls a function on the coordinator that is meant for the node");
    let site = Site::of(false);
    let follow_ups_of_a_cancel = || {
        site.queue.cancel(site.queue.enqueue(Hang).unwrap().id).unwrap();
        drain!(site, Arc::clone(&site.log), .register::<Undo>());
        site.told().len()
    };
    site.sql(
        "INSERT INTO {schema}.worker (name, version, kinds, slots, expires_at) VALUES ('old', '1', '{hang}', 1, 'infinity');
         INSERT INTO {schema}.declaration (kind, worker, names) VALUES ('hang', 'old', '{hang}')",
    );
    site.work();
    // On a busy machine, the worker may have stopped without leaving the list.
    site.sql(
        "UPDATE {schema}.worker SET expires_at = '-infinity', remove_at = '-infinity' WHERE name <> 'old';
         SELECT {schema}.expire_workers(false)",
    );
    assert_eq!(follow_ups_of_a_cancel(), 1);
    site.sql("UPDATE {schema}.worker SET seen_at = now(); SELECT {schema}.expire_workers(false)");
    assert_eq!(follow_ups_of_a_cancel(), 0);
}

#[test]
fn a_time_in_an_error_replaces_the_backoff_and_counts_as_an_attempt() {
    for site in sites() {
        let tasks = [Webhook::Throttled, Webhook::ThrottledInStep, Webhook::ThrottledInAttempts];
        let ids = tasks.map(|it| site.queue.enqueue(it).unwrap().id);
        drain!(site, Arc::clone(&site.log), .jitter(1.0).register::<Webhook>());
        assert_eq!(ids.map(|id| (site.hours_until(id), site.state(id).1)), [(100, 1), (100, 1), (100, 0)]);
        site.work_after(99 * HOUR);
        assert_eq!(ids.map(|id| site.job(id).run_count), [1; 3]);
        site.work_after(2 * HOUR);
        assert_eq!(ids.map(|id| site.job(id).status), [JobStatus::Pending, JobStatus::Pending, JobStatus::Dead]);
        site.work_after(101 * HOUR);
        assert_eq!(ids.map(|id| site.state(id)), [(JobStatus::Dead, 3), (JobStatus::Dead, 3), (JobStatus::Dead, 1)]);
    }
}

#[test]
fn the_time_in_the_error_of_a_step_holds_although_the_run_fails_of_another() {
    for site in sites() {
        let ids = [false, site.is_async()].map(|it| site.queue.enqueue(Webhook::FailsBeside(it)).unwrap().id);
        site.work();
        site.work_after(10 * HOUR);
        assert_eq!(ids.map(|id| (site.state(id), site.hours_until(id))), [((JobStatus::Pending, 1), 90); 2]);
    }
}

#[test]
fn a_worker_refuses_a_follow_up_that_is_the_kind_itself_or_no_dead_job() {
    #[derive(Serialize, Deserialize, Task)]
    #[task(kind = "endless", on_dead = Self)]
    struct Endless;

    #[derive(Serialize, Deserialize, Task)]
    #[task(kind = "unfit", on_dead = Plain)]
    struct Unfit;

    completes! {
        Endless: |_| None;
        Unfit: |_| None;
    }

    let worker = || blocking::Worker::builder(Log::default()).database(Database::new("host=localhost").unwrap());
    for (worker, says) in
        [(worker().register::<Endless>(), "its own follow-up"), (worker().register::<Unfit>(), "DeadJob<")]
    {
        let error = worker.build().unwrap_err();
        assert!(error.kind() == ErrorKind::Config && error.to_string().contains(says), "{error}");
    }
}
