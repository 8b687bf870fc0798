//! Debounced and unique jobs, enqueued in each way.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "a test reads the clock")]

use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::Duration;

use futures_lite::future::block_on;
use postgres::Client;
use serde::{Deserialize, Serialize};
use venturi::{
    Context, Effect, ErrorKind, JobFilter, JobId, Merge, OnDuplicate, Outcome, Pending, Prepared, RawJob,
    RequeueOutcome, Submit, Task, TaskError, r#async, blocking,
};

use super::site;

/// The tests take an hour for a second, so that the real time does not count.
const SECOND: Duration = Duration::from_secs(3_600);

/// Number 0 fails, and is tried again after 100 seconds. A negative one keeps the pending task.
#[derive(Serialize, Deserialize)]
struct Edit(i32);

impl Task for Edit {
    const KIND: &'static str = "edit";
    type Carry = ();

    fn backoff() -> Option<venturi::Backoff> {
        Some(venturi::Backoff::delays([100 * SECOND]))
    }

    fn merge(&self, _: &Pending<Self>) -> Merge<Self> {
        if self.0 < 0 { Merge::Keep } else { Merge::Replace }
    }
}

impl blocking::Handler<Sender<i32>> for Edit {
    fn handle(&self, _: &mut Context<()>, runs: &Sender<i32>) -> Result<Outcome, TaskError> {
        runs.send(self.0)?;
        if self.0 == 0 { Err(TaskError::retryable("it fails")) } else { Ok(Outcome::completed()) }
    }
}

struct Keys {
    client: Client,
    runs: (Sender<i32>, Receiver<i32>),
}

type Site = site::Site<Keys>;

#[derive(Clone, Copy)]
enum Key {
    /// With 2 seconds of quiet, and this many at most.
    Debounce(u32),
    Unique,
}

/// The number of ways to enqueue.
const WAYS: i32 = 7;

impl Site {
    fn new() -> Self {
        Self::with(false, |schema| Keys { client: site::client_of(schema), runs: channel() })
    }

    /// The number of the edit chooses the way.
    fn enqueue(&mut self, edit: i32, key: Key) -> JobId {
        let way = if edit < 0 { OnDuplicate::Keep } else { OnDuplicate::Replace };
        let (task, raw) = (Submit::new(Edit(edit)), RawJob::new("edit", edit.to_string()).unwrap().on_duplicate(way));
        let (task, raw, options) = match key {
            Key::Unique => {
                let options = "once_key => 'k', until_ended => true".to_owned();
                (task.once_until_ended("k"), raw.once_until_ended("k").unwrap(), options)
            }
            Key::Debounce(most) => (
                task.dedup_key("k").debounce(2 * SECOND, most * SECOND),
                raw.debounce(2 * SECOND, most * SECOND).dedup_key("k").unwrap(),
                format!("dedup_key => 'k', debounce => 7200, debounce_at_most => {most} * 3600"),
            ),
        };
        let database = self.schema.database();
        match edit.abs() % WAYS {
            0 => self.queue.enqueue(task).unwrap().id,
            1 => block_on(r#async::Queue::lazy(&database).enqueue(task)).unwrap().id,
            2 => {
                self.queue.enqueue_many([Submit::new(Edit(1)).delay(9_999 * SECOND).lane("l"), task.lane("l")]).unwrap()
                    [1]
                .id
            }
            3 => self.queue.enqueue_raw(raw).unwrap().id,
            4 => {
                let queue = self.queue.clone();
                let mut transaction = self.client.transaction().unwrap();
                let job = queue.enqueue_with(&mut transaction, task).unwrap().id;
                transaction.commit().map(|()| job).unwrap()
            }
            5 => {
                let argument = task.prepare().unwrap().on_duplicate(way).argument().unwrap();
                self.client.query_one(&Prepared::statement(&database), &[&argument]).unwrap().get::<_, i64>(0).into()
            }
            _ => self
                .call(&format!("'{edit}', on_duplicate => '{}', {options}", format!("{way:?}").to_lowercase()))
                .unwrap(),
        }
    }

    fn call(&mut self, arguments: &str) -> Result<JobId, postgres::Error> {
        let row = self.client.query_one(&format!("SELECT enqueue('edit', {arguments})"), &[])?;
        Ok(row.get::<_, i64>(0).into())
    }

    /// Lets the time pass, and returns the edits that run then.
    fn after(&self, time: Duration) -> Vec<i32> {
        self.schema.advance(time).unwrap();
        let worker = blocking::Worker::builder(self.runs.0.clone()).database(self.schema.database());
        worker.jitter(0.0).register::<Edit>().build().unwrap().drain().unwrap();
        self.runs.1.try_iter().collect()
    }

    /// The tenths of a second until the job is due.
    fn due_in(&self, job: JobId) -> u64 {
        let left = self.queue.job(job).unwrap().unwrap().due_at.duration_since(std::time::SystemTime::now());
        (left.unwrap_or_default().as_secs() + 180) / 360
    }
}

#[test]
fn twenty_edits_half_a_second_apart_give_one_run_after_two_quiet_seconds() {
    let mut site = Site::new();
    let job = site.enqueue(1, Key::Debounce(60));
    for edit in 2..=20 {
        site.schema.advance(SECOND / 2).unwrap();
        assert_eq!((site.enqueue(edit, Key::Debounce(60)), site.due_in(job)), (job, 20), "edit {edit}");
    }
    assert_eq!(site.after(SECOND * 19 / 10), [0; 0]);
    assert_eq!(site.after(SECOND / 10), [20]);
    assert_ne!(site.enqueue(21, Key::Debounce(60)), job);
}

#[test]
fn endless_edits_postpone_a_job_only_up_to_its_bound() {
    let mut site = Site::new();
    for sign in [1, -1] {
        let job = site.enqueue(sign, Key::Debounce(7));
        let due_times = (2..=9).map(|edit| {
            site.schema.advance(SECOND).unwrap();
            assert_eq!(site.enqueue(sign * edit, Key::Debounce(7)), job);
            site.due_in(job)
        });
        assert_eq!(Vec::from_iter(due_times), [20, 20, 20, 20, 20, 10, 0, 0]);
        assert_eq!(site.after(Duration::ZERO), [if sign > 0 { 9 } else { -1 }]);
    }
}

#[test]
fn an_edit_postpones_a_job_that_is_ready_and_waits_for_a_worker() {
    let mut site = Site::new();
    for edit in [2, 3, -2, -3] {
        let job = site.queue.enqueue(Submit::new(Edit(1)).dedup_key("k").lane("l").start_within(SECOND)).unwrap().id;
        assert_eq!(site.enqueue(edit, Key::Debounce(9)), job);
        assert_eq!(site.after(SECOND * 3 / 2), [0; 0]);
        assert_eq!(site.after(SECOND), [edit.max(1)]);
    }
}

#[test]
fn after_a_run_the_bound_counts_from_the_next_edit() {
    let mut site = Site::new();
    let job = site.enqueue(0, Key::Debounce(3));
    site.enqueue(0, Key::Debounce(3));
    assert_eq!(site.after(50 * SECOND), [0]);
    let due_times = [1, 2, 3].map(|edit| {
        site.schema.advance(SECOND).unwrap();
        site.enqueue(edit, Key::Debounce(3));
        site.due_in(job)
    });
    assert_eq!(due_times, [20, 20, 10]);

    site.enqueue(0, Key::Debounce(3));
    assert_eq!(site.after(SECOND), [0]);
    site.enqueue(-1, Key::Debounce(3));
    assert_eq!(site.due_in(job), 1_000, "a task that is dropped does not end the backoff");
}

#[test]
fn a_unique_job_stands_for_each_call_until_it_has_ended() {
    let mut site = Site::new();
    for first in 1..=WAYS {
        let job = site.enqueue(first, Key::Unique);
        site.schema.advance(100 * SECOND).unwrap();
        assert!((1..=WAYS).all(|edit| site.enqueue(edit, Key::Unique) == job));
        assert_eq!(site.after(Duration::ZERO), [first]);
    }
    let twice = site.queue.enqueue_many([0, 1].map(|edit| Submit::new(Edit(edit)).once_until_ended("k"))).unwrap();
    assert_eq!((twice[1].id, twice[1].effect), (twice[0].id, Effect::Repeated));
    assert_eq!(site.after(Duration::ZERO), [0]);
    assert_eq!(site.enqueue(1, Key::Unique), twice[0].id, "it waits for its next try");
    site.sql("UPDATE {schema}.live SET state = 2, claimed_by = 'w', claim_expires_at = 'infinity' WHERE run_count > 0");
    assert_eq!(site.enqueue(1, Key::Unique), twice[0].id, "it runs");
    site.sql("UPDATE {schema}.once SET is_over = true");
    assert_eq!(site.queue.enqueue(Submit::new(Edit(1)).once("k", SECOND)).unwrap().id, twice[0].id);
}

#[test]
fn a_requeue_takes_the_key_again_unless_another_job_has_it() {
    let mut site = Site::new();
    let [first, second, third] = [1, 3, 4].map(|edit| {
        let job = site.enqueue(edit, Key::Unique);
        site.queue.cancel(job).map(|_| job).unwrap()
    });
    let all = site.queue.requeue_all(JobFilter::new().status(venturi::JobStatus::Cancelled)).unwrap();
    assert_eq!((all.requeued, all.conflicts), (1, 2));
    assert_eq!(site.enqueue(5, Key::Unique), third);
    assert_eq!(site.queue.requeue(second).unwrap(), RequeueOutcome::Conflict(third));
    assert_eq!(site.after(Duration::ZERO), [4]);

    site.sql("DELETE FROM {schema}.once");
    assert_eq!(site.queue.requeue(first).unwrap(), RequeueOutcome::Requeued);
    assert_eq!(site.queue.requeue(third).unwrap(), RequeueOutcome::Conflict(first));
    assert_eq!(site.enqueue(5, Key::Unique), first);
}

#[test]
fn edits_go_to_the_newer_job_while_an_older_one_waits_for_its_next_try() {
    let mut site = Site::new();
    let older = site.enqueue(0, Key::Debounce(9));
    site.sql("UPDATE {schema}.live SET state = 2, run_count = 1, claimed_by = 'w', claim_expires_at = 'infinity'");
    let newer = site.enqueue(1, Key::Debounce(9));
    site.sql("UPDATE {schema}.live SET state = 1, claimed_by = NULL, claim_expires_at = NULL");
    assert!(newer != older && (2..=WAYS).all(|edit| site.enqueue(edit, Key::Debounce(9)) == newer));
}

#[test]
fn no_merge_and_no_requeue_takes_the_key_of_another_job() {
    let mut site = Site::new();
    let [one, other] = ["a", "b"]
        .map(|key| site.call(&format!("dedup_key => 'd', once_key => '{key}', until_ended => true")).unwrap());
    assert_ne!(one, other);
    site.queue.cancel_all(JobFilter::new()).unwrap();
    let later = site.call("once_key => 'a', once_for => 3600").unwrap();
    site.queue.cancel(later).unwrap();
    assert_eq!(site.queue.requeue(one).unwrap(), RequeueOutcome::Conflict(later));
    site.schema.advance(SECOND).unwrap();
    assert_eq!(site.queue.requeue(one).unwrap(), RequeueOutcome::Requeued);
}

#[test]
fn options_that_do_not_fit_together_are_refused_with_their_cause() {
    let mut site = Site::new();
    let tasks = [
        (Submit::new(Edit(1)).debounce(SECOND, SECOND), "no dedup key"),
        (Submit::new(Edit(1)).dedup_key("k").debounce(2 * SECOND, SECOND), "shorter time first"),
    ];
    for (task, cause) in tasks {
        let error = site.queue.enqueue(task).unwrap_err();
        assert!(error.kind() == ErrorKind::Config && error.to_string().contains(cause), "{error}");
    }
    let raw = RawJob::new("edit", "1").unwrap().debounce(SECOND, SECOND);
    assert_eq!(site.queue.enqueue_raw(raw).unwrap_err().kind(), ErrorKind::Config);
    for (arguments, cause) in [
        ("until_ended => true", "needs a once_key"),
        ("debounce => 1, dedup_key => 'k'", "needs debounce_at_most"),
        ("debounce => 1, debounce_at_most => 2", "needs a dedup_key"),
        ("debounce => 1, debounce_at_most => 2, dedup_key => 'k', delay => 1", "leave out delay"),
        ("debounce => 3, debounce_at_most => 2, dedup_key => 'k'", "between 0 and"),
        ("debounce => -1, debounce_at_most => 2, dedup_key => 'k'", "between 0 and"),
        ("debounce => 1, debounce_at_most => 'NaN', dedup_key => 'k'", "between 0 and"),
    ] {
        let error = site.call(arguments).unwrap_err();
        assert!(error.as_db_error().unwrap().message().contains(cause), "{arguments}: {error:?}");
    }
    assert!(site.schema.jobs(JobFilter::new()).unwrap().is_empty());
    site.call("debounce => 'infinity', debounce_at_most => 'infinity', dedup_key => 'k'").unwrap();
}
