//! In a kind that expires, no run begins after the job's deadline.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::time::Duration;

use serde::{Deserialize, Serialize};
use venturi::blocking::prelude::*;
use venturi::{Effect, JobStatus, RawJob};

use super::site::{Site, drain_with, sites};

const MINUTE: Duration = Duration::from_secs(60);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "code", expires = "1h", backoff = "40m")]
enum Code {
    Works,
    Fails,
    Dies,
    Pauses,
}

impl Site<()> {
    fn store<'a>(&self, task: impl Into<Submit<'a, Code>>) -> JobId {
        self.queue.enqueue(task).unwrap().id
    }

    /// Returns the jobs whose handlers have begun, in the order of their IDs.
    fn work_after(&self, minutes: u32) -> Vec<JobId> {
        self.schema.advance(minutes * MINUTE).unwrap();
        let drained = drain_with!(self, |task: Code| -> Result<Outcome, TaskError> {
            match task {
                Code::Works => Ok(Outcome::completed()),
                Code::Fails => Err("the gateway is down".into()),
                Code::Dies => Err(TaskError::permanent("no such number")),
                Code::Pauses => Ok(Outcome::pause_in(40 * MINUTE)),
            }
        });
        let began = drained.ran.iter().filter(|ran| ran.outcome != venturi::JournalEvent::Cancelled);
        let mut jobs = Vec::from_iter(began.map(|ran| ran.job));
        jobs.sort();
        jobs
    }

    #[track_caller]
    fn assert_expired(&self, job: JobId) {
        let job = self.job(job);
        assert_eq!((job.status, job.note.as_deref()), (JobStatus::Cancelled, Some("expired")));
    }
}

#[test]
fn a_retry_or_a_pause_goes_on_before_the_deadline_and_not_after_it() {
    for site in sites::<()>() {
        let by_sql = JobId::from(site.value::<i64>("SELECT enqueue('code', '\"Fails\"')"));
        let in_lane = site.store(Submit::new(Code::Fails).lane("acme"));
        let jobs = [by_sql, in_lane, site.store(Code::Fails), site.store(Code::Pauses)];
        assert_eq!(site.work_after(0), jobs);
        assert_eq!(site.work_after(50), jobs);
        assert_eq!(site.work_after(50), []);
        jobs.into_iter().for_each(|job| site.assert_expired(job));
    }
}

#[test]
fn the_time_counts_from_the_due_time_however_the_job_was_stored() {
    for site in sites::<()>() {
        let raw = |delay| site.queue.enqueue_raw(RawJob::new("code", "\"Fails\"").unwrap().delay(delay)).unwrap().id;
        let late = [site.store(Code::Fails), raw(Duration::ZERO)];
        let sooner = site.store(Submit::new(Code::Fails).delay(110 * MINUTE).start_within(MINUTE));
        let in_time = [site.store(Submit::new(Code::Fails).delay(119 * MINUTE)), raw(119 * MINUTE)];
        assert_eq!(site.work_after(120), in_time);
        late.into_iter().chain([sooner]).for_each(|job| site.assert_expired(job));
        assert_eq!(site.work_after(50), in_time);
        assert_eq!(site.work_after(50), []);
    }
}

#[test]
fn neither_a_crash_nor_an_operator_makes_a_job_run_late() {
    let site = Site::<()>::of(false);
    let dead = site.store(Code::Dies);
    site.work_after(0);
    site.queue.retry(dead).unwrap();
    assert_eq!(site.work_after(0), [dead]);

    let crashed = site.store(Code::Works);
    site.sql(
        "UPDATE live SET state = 2, run_count = 1, claimed_by = 'killed', claimed_at = now(),
           claim_expires_at = now() + interval '1 min'",
    );
    site.schema.advance(70 * MINUTE).unwrap();
    site.queue.recover_stale_after(Duration::ZERO).unwrap();
    assert_eq!(site.queue.retry(dead).unwrap(), venturi::RetryOutcome::Expired);
    assert_eq!(site.work_after(50), []);
    site.assert_expired(crashed);
}

#[test]
fn a_later_task_with_the_dedup_key_renews_the_time() {
    let site = Site::<()>::of(false);
    site.work_after(0);
    let keyed = |key: &str| site.store(Submit::new(Code::Works).dedup_key(key));
    let jobs = ["by rust", "by sql"].map(keyed);
    site.schema.advance(50 * MINUTE).unwrap();
    keyed("by rust");
    site.sql("SELECT enqueue('code', '\"Works\"', dedup_key => 'by sql')");
    assert_eq!(site.work_after(50), jobs);
}

#[test]
fn a_job_that_will_expire_stands_for_no_new_task() {
    let site = Site::<()>::of(false);
    let unique = || site.queue.enqueue(Submit::new(Code::Fails).once_until_ended("ada")).unwrap().effect;
    assert_eq!(unique(), Effect::Inserted);
    site.work_after(0);
    assert_eq!(unique(), Effect::Repeated);
    site.work_after(50);
    assert_eq!(unique(), Effect::Inserted);

    let waits = site.store(Submit::new(Code::Fails).dedup_key("bob"));
    site.work_after(0);
    site.work_after(50);
    site.sql("SELECT enqueue('code', '\"Fails\"', dedup_key => 'bob', on_duplicate => 'keep')");
    assert_eq!(site.work_after(50), [waits]);
}
