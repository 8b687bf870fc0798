//! A job that one version can't read goes to a worker of another version.

use std::fmt::Debug;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use test_support::wait::until;
use venturi::{
    Batch, BatchJob, CancellationToken, Context, Database, Effect, JobId, JobStatus, Submit, Task, TaskError, r#async,
    blocking,
};

use super::{DAY, HOUR, Running};
use crate::features::site::{self, on_both, work};

/// The payloads that handlers have got, in their order.
type Handled = Arc<Mutex<Vec<String>>>;
type Site = site::Site<Handled>;

#[derive(Debug, Default, Serialize, Deserialize)]
enum Old {
    #[default]
    Welcome,
}

#[derive(Debug, Default, Serialize, Deserialize)]
enum New {
    Welcome,
    #[default]
    LoginCode,
}

trait Version: Debug + Default + Serialize + DeserializeOwned + Send + Sync + 'static {}
impl Version for Old {}
impl Version for New {}

#[derive(Serialize, Deserialize)]
struct Mail<V>(V);

impl<V: Version> Task for Mail<V> {
    const KIND: &'static str = "mail";
    type Carry = ();
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "once", attempts = 1)]
struct OldOnce(Old);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "once", attempts = 1)]
struct NewOnce(New);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "ordered", lane = "acme".to_owned(), ordered)]
struct OldOrdered(Old);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "ordered", lane = "acme".to_owned(), ordered)]
struct NewOrdered(New);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "keyed", dedup_key = "ada".to_owned())]
struct OldKeyed(Old);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "keyed", dedup_key = "ada".to_owned())]
struct NewKeyed(New);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "single", lane = "acme".to_owned(), per_lane = 1)]
struct OldSingle(Old);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "single", lane = "acme".to_owned(), per_lane = 1)]
struct NewSingle(New);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "rated", lane = "acme".to_owned(), rate_per_lane = "6/h")]
struct OldRated(Old);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "rated", lane = "acme".to_owned(), rate_per_lane = "6/h")]
struct NewRated(New);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "paced", rate_in_all = "2/s")]
struct OldPaced(Old);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "paced", rate_in_all = "2/s")]
struct NewPaced(New);

#[derive(Serialize, Deserialize)]
struct Bulk<V>(V);

impl<V: Version> Task for Bulk<V> {
    const KIND: &'static str = "bulk";
    type Carry = ();
}

impl<V: Version> Bulk<V> {
    fn handle(jobs: &mut [BatchJob<Self>], handled: &Handled) {
        for job in jobs {
            note(handled, &job.task().0);
            job.complete();
        }
    }
}

impl<V: Version> blocking::BatchHandler<Handled> for Bulk<V> {
    fn handle_batch(jobs: &mut [BatchJob<Self>], handled: &Handled) -> Result<(), TaskError> {
        Self::handle(jobs, handled);
        Ok(())
    }
}

impl<V: Version> r#async::BatchHandler<Handled> for Bulk<V> {
    async fn handle_batch(jobs: &mut [BatchJob<Self>], handled: &Handled) -> Result<(), TaskError> {
        Self::handle(jobs, handled);
        Ok(())
    }
}

/// It stores the default of its version as a step, and then waits for a signal.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "flow", attempts = 1)]
struct Flow;

fn flow_on_thread<V: Version>(_: Flow, context: &mut Context, handled: &Handled) -> Result<(), TaskError> {
    let stored = blocking::Steps::step(context, "choose", || Ok(V::default()))?;
    let signal = blocking::Steps::signal::<V>(context, "go", 30 * DAY)?;
    note(handled, &(stored, signal));
    Ok(())
}

async fn flow<V: Version>(_: Flow, context: &mut Context, handled: &Handled) -> Result<(), TaskError> {
    let stored = r#async::Steps::step(context, "choose", async || Ok(V::default())).await?;
    let signal = r#async::Steps::signal::<V>(context, "go", 30 * DAY).await?;
    note(handled, &(stored, signal));
    Ok(())
}

fn note(handled: &Handled, payload: &impl Debug) {
    handled.lock().push(format!("{payload:?}"));
}

/// Defines the program of a version. It never polls, so only notifications and its start bring
/// jobs.
macro_rules! program {
    ($name:ident, $version:ty, $($task:ty),*) => {
        fn $name(is_async: bool, database: Database, handled: Handled, stop: Option<CancellationToken>) {
            let batch = Batch::up_to(10).linger(Duration::from_millis(50));
            work!(
                is_async,
                stop,
                threads: blocking::Worker::recommended(handled)
                    .database(database)
                    .poll_max(HOUR)
                    .register_batch::<Bulk<$version>>(batch)
                    .register_fn(flow_on_thread::<$version>)
                    $(.register_fn(|task: $task, handled: &Handled| note(handled, &task.0)))*,
                futures: r#async::Worker::recommended(handled)
                    .database(database)
                    .poll_max(HOUR)
                    .register_batch::<Bulk<$version>>(batch)
                    .register_fn(flow::<$version>)
                    $(.register_fn(async |task: $task, handled: &Handled| note(handled, &task.0)))*,
            );
        }
    };
}

program!(old, Old, Mail<Old>, OldOnce, OldOrdered, OldKeyed, OldSingle, OldRated, OldPaced);
program!(new, New, Mail<New>, NewOnce, NewOrdered, NewKeyed, NewSingle, NewRated, NewPaced);

type Program = fn(bool, Database, Handled, Option<CancellationToken>);

fn drain(site: &Site, program: Program) {
    program(site.is_async(), site.schema.database(), Arc::clone(site), None);
}

/// Returns when the worker has declared its kinds.
fn start(site: &Site, program: Program) -> Running {
    let workers = || site.value::<i64>("SELECT count(*) FROM worker");
    let (before, is_async, database, handled) = (workers(), site.is_async(), site.schema.database(), Arc::clone(site));
    let running = Running::start(move |stop| program(is_async, database, handled, Some(stop)));
    until("the worker has started", || workers() > before);
    running
}

fn enqueue(site: &Site, task: impl Task) -> JobId {
    site.queue.enqueue(task).unwrap().id
}

fn take_handled(site: &Site) -> Vec<String> {
    std::mem::take(&mut site.lock())
}

fn state(site: &Site, job: JobId) -> (JobStatus, u32) {
    (site.job(job).status, site.job(job).failure_count)
}

fn wait_until_all_have_completed(site: &Site) {
    until("all jobs have completed", || site.value("SELECT bool_and(status = 'completed') FROM jobs"));
}

#[test]
fn one_new_worker_among_three_old_ones_gets_each_job() {
    on_both(|site: &Site| {
        let _workers = [old as Program, old, new, old].map(|program| start(site, program));
        for _ in 0..10 {
            enqueue(site, Mail(New::LoginCode));
            enqueue(site, NewOnce(New::LoginCode));
            enqueue(site, Bulk(New::LoginCode));
            site.queue.enqueue(Submit::new(Mail(New::LoginCode)).lane("acme")).unwrap();
        }
        wait_until_all_have_completed(site);
        assert_eq!(take_handled(site).len(), 40);
        assert_eq!(site.value::<i32>("SELECT max(failure_count) FROM finished"), 0);
    });
}

#[test]
fn each_old_worker_tries_a_job_and_then_leaves_it_to_a_worker_that_starts_later() {
    on_both(|site: &Site| {
        let _old = [old; 3].map(|program| start(site, program));
        site.queue.enqueue_many((0..40).map(|_| Mail(New::LoginCode))).unwrap();
        let tries = "SELECT count(DISTINCT (job_id, claimed_by)) FROM journal";
        until("each worker has tried each job", || site.value::<i64>(tries) == 3 * 40);
        assert!(site.value::<bool>("SELECT bool_and(state = 1 AND visible_at > now() + '50 min') FROM live"));

        let _new = start(site, new);
        wait_until_all_have_completed(site);
    });
}

/// Three old workers try so many jobs, and then a new one starts. Nobody may try a job twice.
fn each_tries_once<T: Task>(site: &Site, jobs: i64, job: impl Fn(i64) -> Submit<'static, T>) {
    let _old = [old; 3].map(|program| start(site, program));
    site.queue.enqueue_many((0..jobs).map(job)).unwrap();
    let tries = |workers: i64| {
        until("each worker has tried each job", || {
            let runs: i64 = site.value("SELECT sum(run_count)::int8 FROM jobs WHERE status <> 'claimed'");
            runs >= workers * jobs
        });
        assert_eq!(site.value::<i64>("SELECT max(run_count)::int8 FROM jobs"), workers);
    };
    tries(3);
    let _new = start(site, new);
    tries(4);
    wait_until_all_have_completed(site);
}

#[test]
fn each_worker_tries_each_of_thousands_of_jobs_once() {
    on_both(|site: &Site| each_tries_once(site, 3_000, |_| Submit::new(Mail(New::LoginCode))));
}

#[test]
fn each_worker_tries_each_of_thousands_of_jobs_in_lanes_once() {
    let job = |nth| Submit::new(Mail(New::LoginCode)).lane(format!("customer {}", nth % 100));
    on_both(|site: &Site| each_tries_once(site, 2_000, job));
}

#[test]
fn each_worker_tries_each_job_of_a_full_lane_once() {
    on_both(|site: &Site| each_tries_once(site, 60, |_| Submit::new(NewSingle(New::LoginCode))));
}

#[test]
fn each_worker_tries_each_job_of_a_batch_once() {
    on_both(|site: &Site| each_tries_once(site, 1_200, |_| Submit::new(Bulk(New::LoginCode))));
}

#[test]
fn a_ready_job_waits_for_a_worker_that_has_not_tried_it_as_long_as_there_is_one() {
    on_both(|site: &Site| {
        let _old = start(site, old);
        let unreadable = || Submit::new(Mail(New::LoginCode)).delay(DAY);
        site.queue.enqueue_many([unreadable(), unreadable().lane("acme")]).unwrap();
        // The old worker tried them a while ago, and a busy one has made them ready.
        site.sql(
            "UPDATE live SET state = CASE WHEN lane IS NULL THEN 0 ELSE -1 END, visible_at = now(),
               unreadable_since = now(), unreadable_until = now() + interval '1 hour',
               unreadable_by = ARRAY(SELECT name FROM worker);
             INSERT INTO worker (name, version, kinds, slots, expires_at)
             VALUES ('busy', '1', '{mail}', 1, now() + interval '1 hour')",
        );
        let readable = |count| site.queue.enqueue_many((0..count).map(|_| Mail(New::Welcome))).unwrap();
        readable(100);
        site.queue.enqueue(Submit::new(Mail(New::Welcome)).lane("acme")).unwrap();
        until("the jobs behind them have run", || site.lock().len() == 101);
        let tries = || site.value::<i64>("SELECT sum(run_count) FROM live WHERE unreadable_by IS NOT NULL");
        assert_eq!(tries(), 0);

        site.sql("DELETE FROM worker WHERE name = 'busy'");
        readable(100);
        until("the old worker has put them off again", || tries() == 2);
    });
}

fn call_with_unique_key(site: &Site, task: impl Task) -> Effect {
    site.queue.enqueue(Submit::new(task).once_until_ended("ada")).unwrap().effect
}

#[test]
fn the_job_keeps_its_unique_key_during_a_deployment_and_loses_it_after_five_minutes() {
    on_both(|site: &Site| {
        call_with_unique_key(site, Mail(New::LoginCode));
        // The time in which no worker has tried it does not count.
        site.schema.advance(HOUR).unwrap();
        drain(site, old);
        site.schema.advance(HOUR / 20).unwrap();
        drain(site, old);
        assert_eq!(call_with_unique_key(site, Mail(New::Welcome)), Effect::Repeated);

        site.schema.advance(HOUR / 20).unwrap();
        drain(site, old);
        assert_eq!(call_with_unique_key(site, Mail(New::Welcome)), Effect::Inserted);
        drain(site, old);
        assert_eq!(take_handled(site), ["Welcome"]);

        // Its end does not free the key of a later job.
        site.queue.enqueue(Submit::new(Mail(New::Welcome)).once_until_ended("ada").delay(DAY)).unwrap();
        drain(site, new);
        assert_eq!(take_handled(site), ["LoginCode"]);
        assert_eq!(call_with_unique_key(site, Mail(New::Welcome)), Effect::Repeated);
    });
}

#[test]
fn the_job_has_its_unique_key_again_once_a_worker_can_read_it() {
    let site = Site::of(false);
    call_with_unique_key(&site, Mail(New::LoginCode));
    drain(&site, old);
    site.schema.advance(HOUR / 2).unwrap();

    let (queue, handled) = (site.queue.clone(), Arc::clone(&site));
    let calls_and_fails = move |_: Mail<New>| {
        // A call from the handler's own thread would take the key.
        let call = || queue.enqueue(Submit::new(Mail(New::Welcome)).once_until_ended("ada").delay(DAY));
        let call = std::thread::scope(|scope| scope.spawn(call).join().unwrap());
        note(&handled, &call.map(|it| it.effect).ok());
        Err::<(), _>(TaskError::from("502"))
    };
    let worker = blocking::Worker::recommended(()).database(site.schema.database());
    let worker = worker.backoff(venturi::Backoff::exponential(HOUR, HOUR)).register_fn(calls_and_fails);
    worker.build().unwrap().drain().unwrap();
    assert_eq!(take_handled(&site), ["Some(Repeated)"]);
    assert_eq!(call_with_unique_key(&site, Mail(New::Welcome)), Effect::Repeated);
}

#[test]
fn a_workflow_that_waits_for_another_signal_than_an_unreadable_one_keeps_its_unique_key() {
    on_both(|site: &Site| {
        let job = site.queue.enqueue(Submit::new(Flow).once_until_ended("ada")).unwrap().id;
        drain(site, old);
        site.queue.signal(job, "go", &New::LoginCode).unwrap();
        drain(site, old);
        site.schema.advance(DAY).unwrap();
        assert_eq!(call_with_unique_key(site, Flow), Effect::Repeated);
    });
}

#[test]
fn a_job_with_one_attempt_outlasts_a_rollback_over_a_weekend() {
    on_both(|site: &Site| {
        let job = enqueue(site, NewOnce(New::LoginCode));
        for time in [HOUR / 2, HOUR, HOUR, 2 * DAY, 12 * HOUR] {
            drain(site, old);
            assert_eq!(state(site, job), (JobStatus::Pending, 0));
            site.schema.advance(time).unwrap();
        }
        drain(site, old);
        drain(site, new);
        assert_eq!(state(site, job), (JobStatus::Completed, 0));
    });
}

#[test]
fn a_job_that_no_worker_could_read_for_three_days_is_dead_and_a_retry_gives_it_three_more() {
    on_both(|site: &Site| {
        let job = enqueue(site, Mail(New::LoginCode));
        // The time in which no worker has tried it does not count.
        site.schema.advance(10 * DAY).unwrap();
        for (time, status) in [(DAY, JobStatus::Pending), (DAY, JobStatus::Pending), (DAY, JobStatus::Dead)] {
            drain(site, old);
            site.schema.advance(time).unwrap();
            drain(site, old);
            assert_eq!(site.job(job).status, status);
        }
        let error: String = site.value("SELECT note FROM finished");
        assert!(error.starts_with("cannot decode the payload: unknown variant"), "{error}");

        site.queue.requeue(job).unwrap();
        drain(site, old);
        assert_eq!(site.job(job).status, JobStatus::Pending);
    });
}

#[test]
fn an_ordered_lane_waits_for_the_job_and_keeps_its_order() {
    on_both(|site: &Site| {
        let _old = [old; 2].map(|program| start(site, program));
        for variant in [New::LoginCode, New::Welcome, New::LoginCode, New::Welcome] {
            enqueue(site, NewOrdered(variant));
        }
        until("both have tried it", || site.value::<i64>("SELECT count(DISTINCT claimed_by) FROM journal") == 2);
        let _new = start(site, new);
        wait_until_all_have_completed(site);
        assert_eq!(take_handled(site), ["LoginCode", "Welcome", "LoginCode", "Welcome"]);
    });
}

#[test]
fn ordered_lanes_wait_a_minute_for_a_job_that_was_stored_without_its_lane() {
    on_both(|site: &Site| {
        let enqueue_both = || {
            site.sql(r#"SELECT enqueue('ordered', '"LoginCode"')"#);
            enqueue(site, NewOrdered(New::Welcome));
            drain(site, old);
            assert_eq!(take_handled(site), [""; 0]);
        };
        enqueue_both();
        drain(site, new);
        assert_eq!(take_handled(site), ["LoginCode", "Welcome"]);

        enqueue_both();
        site.schema.advance(Duration::from_secs(61)).unwrap();
        drain(site, old);
        assert_eq!(take_handled(site), ["Welcome"], "no worker could read it");
    });
}

#[test]
fn the_job_reaches_the_new_worker_although_old_ones_keep_its_lane_full() {
    on_both(|site: &Site| {
        let _old = [old; 2].map(|program| start(site, program));
        let job = enqueue(site, NewSingle(New::LoginCode));
        until("both have tried it", || site.value::<i64>("SELECT count(DISTINCT claimed_by) FROM journal") == 2);
        site.queue.enqueue_many((0..5_000).map(|_| NewSingle(New::Welcome))).unwrap();
        until("the backlog has begun", || !site.lock().is_empty());

        let _new = start(site, new);
        until("the job has completed", || site.job(job).status == JobStatus::Completed);
        let ahead = site.lock().iter().position(|payload| payload == "LoginCode").unwrap();
        assert!(ahead < 4_900, "it has waited for {ahead} jobs");
    });
}

#[test]
fn a_try_gives_its_start_back_to_the_rate_of_the_lane() {
    on_both(|site: &Site| {
        let job = enqueue(site, NewRated(New::LoginCode));
        for tries in 1..=8 {
            drain(site, old);
            assert_eq!(site.value::<i32>("SELECT run_count FROM live"), tries);
        }
        site.queue.enqueue_many([New::Welcome, New::Welcome].map(NewRated)).unwrap();
        drain(site, old);
        assert_eq!(take_handled(site), ["Welcome"], "the rate still has one start, and only one");

        for _ in 0..2 {
            site.schema.advance(HOUR / 5).unwrap();
            drain(site, new);
        }
        assert_eq!(state(site, job), (JobStatus::Completed, 0));
    });
}

#[test]
fn under_a_rate_in_all_a_worker_that_has_tried_the_job_leaves_it_to_one_that_has_not() {
    on_both(|site: &Site| {
        let _old = start(site, old);
        let job = site.queue.enqueue(Submit::new(NewPaced(New::LoginCode)).delay(DAY)).unwrap().id;
        // The old worker tried it a while ago, and a busy one has made it ready.
        site.sql(
            "UPDATE live SET state = 0, visible_at = now(), unreadable_since = now(),
               unreadable_until = now() + interval '1 hour',
               unreadable_by = ARRAY(SELECT name FROM worker);
             INSERT INTO worker (name, version, kinds, slots, expires_at)
             VALUES ('busy', '1', '{paced}', 1, now() + interval '1 hour')",
        );
        site.queue.enqueue_many((0..3).map(|_| NewPaced(New::Welcome))).unwrap();
        until("the jobs behind it have run", || site.lock().len() == 3);
        assert_eq!(site.job(job).run_count, 0);

        let _new = start(site, new);
        wait_until_all_have_completed(site);
    });
}

#[test]
fn the_rest_of_a_batch_runs_at_once() {
    on_both(|site: &Site| {
        site.queue.enqueue_many([New::Welcome, New::LoginCode, New::Welcome].map(Bulk)).unwrap();
        drain(site, old);
        assert_eq!(take_handled(site), ["Welcome", "Welcome"]);
        drain(site, new);
        assert_eq!(take_handled(site), ["LoginCode"]);
    });
}

#[test]
fn a_later_task_with_the_key_replaces_the_job_and_keeps_its_own_time() {
    on_both(|site: &Site| {
        let job = enqueue(site, NewKeyed(New::LoginCode));
        drain(site, old);
        let later = Submit::new(NewKeyed(New::LoginCode)).delay(HOUR / 2);
        assert_eq!(site.queue.enqueue(later).unwrap().id, job);
        drain(site, new);
        assert_eq!(state(site, job), (JobStatus::Pending, 0), "it is not due");

        site.schema.advance(HOUR / 2).unwrap();
        drain(site, old);
        assert_eq!(enqueue(site, NewKeyed(New::Welcome)), job);
        drain(site, old);
        assert_eq!(take_handled(site), ["Welcome"]);
    });
}

#[test]
fn the_job_keeps_its_deadline_and_obeys_a_cancel() {
    on_both(|site: &Site| {
        let late = site.queue.enqueue(Submit::new(Mail(New::LoginCode)).start_within(HOUR / 4)).unwrap().id;
        let cancelled = enqueue(site, Mail(New::LoginCode));
        drain(site, old);
        site.queue.cancel(cancelled).unwrap();
        site.schema.advance(HOUR / 2).unwrap();
        drain(site, new);
        assert_eq!([late, cancelled].map(|job| site.job(job).status), [JobStatus::Cancelled; 2]);
    });
}

#[test]
fn a_workflow_whose_step_the_old_code_cannot_read_goes_on_in_the_new_code() {
    on_both(|site: &Site| {
        let job = enqueue(site, Flow);
        drain(site, new);
        site.queue.signal(job, "go", &New::Welcome).unwrap();
        drain(site, old);
        assert_eq!(state(site, job), (JobStatus::Pending, 0));
        drain(site, new);
        assert_eq!(take_handled(site), ["(LoginCode, Some(Welcome))"]);
    });
}

#[test]
fn a_signal_that_the_old_code_cannot_read_reaches_the_new_code() {
    on_both(|site: &Site| {
        let job = enqueue(site, Flow);
        drain(site, old);
        site.queue.signal(job, "go", &New::LoginCode).unwrap();
        for _ in 0..2 {
            drain(site, old);
            assert_eq!(state(site, job), (JobStatus::Pending, 0));
            site.schema.advance(4 * DAY).unwrap();
        }
        drain(site, new);
        assert_eq!(take_handled(site), ["(Welcome, Some(LoginCode))"]);
    });
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "child", result = Old)]
struct OldChild;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "child", result = New)]
struct NewChild;

#[test]
fn a_parent_waits_for_code_that_can_read_the_result_of_its_child() {
    let site = Site::of(false);
    let job = enqueue(&site, Flow);
    let worker = || blocking::Worker::recommended(()).database(site.schema.database());
    let old = || {
        let parent = |_: Flow, context: &mut Context| {
            blocking::Steps::child_results::<OldChild, _>(context, "ask", [OldChild]).map(drop)
        };
        worker().register_fn(parent).build().unwrap().drain_leaving(&["child"]).unwrap()
    };
    old();
    let child = |task: NewChild, context: &mut Context| context.set_result(&task, &New::LoginCode);
    worker().register_fn(child).build().unwrap().drain_leaving(&[Flow::KIND]).unwrap();
    assert_eq!(old().errors_of(job).len(), 1);
    assert_eq!(state(&site, job), (JobStatus::Pending, 0));

    let parent = |_: Flow, context: &mut Context| {
        blocking::Steps::child_results::<NewChild, _>(context, "ask", [NewChild]).map(drop)
    };
    worker().register_fn(parent).build().unwrap().drain().unwrap();
    assert_eq!(state(&site, job), (JobStatus::Completed, 0));
}

#[test]
fn the_counts_tell_failed_and_unreadable_jobs_from_delayed_ones() {
    on_both(|site: &Site| {
        enqueue(site, Mail(New::LoginCode));
        enqueue(site, Flow);
        drain(site, old);
        enqueue(site, Mail(New::Welcome));
        site.queue.enqueue(Submit::new(Mail(New::Welcome)).delay(DAY)).unwrap();
        let failing = blocking::Worker::recommended(())
            .database(site.schema.database())
            .backoff(venturi::Backoff::exponential(HOUR, HOUR));
        let failing = failing.register_fn(|_: Mail<Old>| Err::<(), _>(TaskError::from("502")));
        failing.build().unwrap().drain().unwrap();

        for stats in [site.queue.stats().unwrap(), site.queue.stats_up_to(100).unwrap()] {
            let retrying = |kind: &str| serde_json::to_value(stats.kinds.get(kind)).unwrap().get("retrying").cloned();
            assert_eq!([retrying("mail"), retrying("flow")], [Some(2.into()), Some(0.into())]);
        }
    });
}
