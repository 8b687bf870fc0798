//! Which of several jobs with one key stands for it, as in `docs/internals/storage.md`.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use venturi::lanes::{Limits, OnDead};
use venturi::{Effect, JobFilter, JobId, JobStatus, RetryOutcome, SignalOutcome, Submit, Task, TaskError};

use super::site::{self, ask, drain, sites};

const HOUR: Duration = Duration::from_secs(3_600);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "publish")]
struct Publish(u32);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "refresh", coalesce)]
struct Refresh;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "book", lane = "acme", ordered, limits = Limits::none().on_dead(OnDead::Stop), coalesce)]
struct Book(u32);

/// The jobs that have run. `None` means an outage, in which each job dies.
type Runs = Arc<Mutex<Option<Vec<JobId>>>>;

fn run<T>(_: T, context: &venturi::Context, runs: &Runs) -> Result<(), TaskError> {
    let mut runs = runs.lock().unwrap();
    runs.as_mut().ok_or_else(|| TaskError::permanent("the API is down"))?.push(context.job_id());
    Ok(())
}

type Site = site::Site<()>;

impl Site {
    fn work(&self, runs: Option<Vec<JobId>>) -> Vec<JobId> {
        let runs = Runs::new(Mutex::new(runs));
        drain!(self, runs.clone(), .register_fn(run::<Publish>).register_fn(run::<Refresh>).register_fn(run::<Book>));
        runs.lock().unwrap().take().unwrap_or_default()
    }

    fn lose<'a, T: Task>(&self, task: impl Into<Submit<'a, T>>) -> JobId {
        let job = self.queue.enqueue(task).unwrap().id;
        self.work(None);
        assert_eq!(self.job(job).status, JobStatus::Dead);
        job
    }

    fn ran(&self) -> Vec<JobId> {
        self.work(Some(Vec::new()))
    }

    fn claim(&self, job: JobId) {
        self.sql(&format!(
            "UPDATE live SET state = 2, run_count = 1, claimed_by = 'w', claimed_at = now(), claim_expires_at = 'infinity'
             WHERE id = {job}"
        ));
    }
}

fn page(version: u32) -> Submit<'static, Publish> {
    Submit::new(Publish(version)).dedup_key("page")
}

#[test]
fn no_bulk_retry_undoes_the_cancel_of_a_dead_job_through_an_older_one() {
    for site in sites::<()>() {
        let [older, newer] = [1, 2].map(|version| site.lose(page(version)));
        let [_, equal] = [(); 2].map(|()| site.lose(Refresh));
        ask!(site, cancel(newer)).unwrap();
        ask!(site, cancel(equal)).unwrap();
        let retried = ask!(site, retry_all(JobFilter::new())).unwrap();
        assert_eq!((retried.requeued, retried.conflicts, retried.cancelled), (0, 2, 2));
        assert_eq!(ask!(site, requeue_all(JobFilter::new())).unwrap().requeued, 0);
        assert_eq!(site.ran(), []);

        assert_eq!(ask!(site, retry(older)).unwrap(), RetryOutcome::Conflict(newer));
    }
}

#[test]
fn the_cancel_of_a_pending_or_running_job_counts_for_older_dead_ones_too() {
    for (site, is_running) in site::sites_for::<(), _>([false, true]) {
        site.lose(page(1));
        let newer = site.queue.enqueue(page(2)).unwrap().id;
        if is_running {
            site.claim(newer);
        }
        ask!(site, cancel_all(JobFilter::new().status(site.job(newer).status))).unwrap();
        assert_eq!(ask!(site, retry_all(JobFilter::new())).unwrap().requeued, 0);
        site.sql("DELETE FROM live");

        let newest = site.lose(page(3));
        ask!(site, retry_all(JobFilter::new())).unwrap();
        assert_eq!(site.ran(), [newest], "a task after the cancel is a new request");
    }
}

#[test]
fn the_cancel_of_an_older_job_leaves_the_newer_one_to_a_bulk_retry() {
    for site in sites::<()>() {
        let [_, middle, newest] = [1, 2, 3].map(|version| site.lose(page(version)));
        ask!(site, cancel(middle)).unwrap();
        ask!(site, retry_all(JobFilter::new())).unwrap();
        assert_eq!(site.ran(), [newest]);
    }
}

#[test]
fn a_unique_job_that_is_asked_to_end_gives_its_key_and_the_ids_of_its_signals_to_the_next_call() {
    for site in sites::<()>() {
        let unique = || Submit::new(Publish(1)).once_until_ended("report");
        let first = site.queue.enqueue(unique()).unwrap().id;
        let push = |job| site.queue.push_signal(job, "edit", &1, Some("event 1")).unwrap();
        assert_eq!(push(first), SignalOutcome::Sent);
        site.claim(first);
        assert_eq!(ask!(site, enqueue(unique())).unwrap().effect, Effect::Repeated);
        ask!(site, cancel(first)).unwrap();

        let second = ask!(site, enqueue(unique())).unwrap();
        assert_eq!(second.effect, Effect::Inserted);
        assert_eq!(ask!(site, enqueue(unique())).unwrap().id, second.id);
        assert_eq!(push(second.id), SignalOutcome::NotNeeded);
        assert_eq!(site.ran(), [second.id]);
    }
}

#[test]
fn a_key_with_a_period_stays_taken_after_a_cancel() {
    let site = Site::of(false);
    let once = || site.queue.enqueue(Submit::new(Publish(1)).once("webhook", HOUR)).unwrap();
    let first = once().id;
    site.claim(first);
    site.queue.cancel(first).unwrap();
    assert_eq!((once().id, once().effect), (first, Effect::Repeated));
}

#[test]
fn a_retry_restarts_a_stopped_lane_in_order_although_a_later_job_has_the_key() {
    type Enqueue = fn(&Site) -> JobId;
    let ways: [Enqueue; 3] = [
        |site| site.queue.enqueue(Book(1)).unwrap().id,
        |site| site.queue.enqueue(Submit::new(Book(1)).dedup_key("k")).unwrap().id,
        |site| site.queue.enqueue(Submit::new(Book(1)).once_until_ended("k")).unwrap().id,
    ];
    for (site, is_bulk) in site::sites_for::<(), _>([false, true]) {
        for enqueue in ways {
            let dead = enqueue(&site);
            site.work(None);
            let (between, later) = (site.queue.enqueue(Book(2)).unwrap().id, enqueue(&site));
            assert!(dead != later && site.ran().is_empty());
            if is_bulk {
                assert_eq!(ask!(site, retry_all(JobFilter::new())).unwrap().requeued, 1);
            } else {
                assert!(matches!(ask!(site, retry(dead)).unwrap(), RetryOutcome::Requeued { .. }));
            }
            let holder: Option<i64> = site.value("SELECT max(job_id) FROM once");
            assert!(holder.is_none_or(|holder| holder == later.get()), "the later job keeps its key");
            assert_eq!(site.ran(), [dead, between, later]);
        }
    }
}

#[test]
fn a_job_that_stops_no_lane_or_whose_rival_runs_elsewhere_still_conflicts() {
    for site in sites::<()>() {
        let unique = |lane: &str| Submit::new(Book(1)).once_until_ended("k").lane(lane);
        let dead = site.lose(unique("acme"));
        let elsewhere = site.queue.enqueue(unique("other")).unwrap().id;
        assert_eq!(ask!(site, retry(dead)).unwrap(), RetryOutcome::Conflict(elsewhere));
        site.queue.cancel(elsewhere).unwrap();

        let later = site.queue.enqueue(unique("acme")).unwrap().id;
        site.queue.resume_lane("book", "acme").unwrap();
        assert_eq!(ask!(site, retry(dead)).unwrap(), RetryOutcome::Conflict(later));
    }
}

#[test]
fn a_cancel_by_key_reaches_each_job_that_has_lost_the_key_and_come_back() {
    for site in sites::<()>() {
        let unique = || Submit::new(Book(1)).once_until_ended("k");
        let stopper = site.lose(unique());
        site.queue.enqueue(unique()).unwrap();
        ask!(site, retry(stopper)).unwrap();
        ask!(site, cancel_by_key::<Book>("k")).unwrap();
        assert_eq!(site.ran(), []);

        let for_an_hour = |key| Submit::new(Publish(1)).once(key, HOUR);
        let cancelled = site.queue.enqueue(for_an_hour("retried")).unwrap().id;
        site.queue.cancel(cancelled).unwrap();
        site.lose(for_an_hour("dead"));
        site.schema.advance(2 * HOUR).unwrap();
        site.queue.enqueue(for_an_hour("retried")).unwrap();
        site.queue.enqueue(Submit::new(Publish(1)).once_until_ended("dead")).unwrap();
        ask!(site, retry(cancelled)).unwrap();
        for key in ["retried", "dead"] {
            ask!(site, cancel_by_key::<Publish>(key)).unwrap();
        }
        ask!(site, retry_all(JobFilter::new())).unwrap();
        assert_eq!(site.ran(), []);
    }
}
