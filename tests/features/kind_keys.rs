//! The keys in `#[task]`, and a key as the name of a job.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::time::Duration;

use serde::{Deserialize, Serialize};
use venturi::blocking::prelude::*;
use venturi::{
    CancelOutcome, ChangeOutcome, DeleteOutcome, Effect, Ended, ErrorKind, JobFilter, JobStatus, OnDuplicate, RawJob,
    RequeueOptions, RequeueOutcome, RetryOutcome, RunNowOutcome, SignalOutcome,
};

use super::site::{Site, ask, drain_with, sites};

const HOUR: Duration = Duration::from_secs(3_600);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "export", unique = self.customer, result = ())]
struct Export {
    customer: u64,
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "index", dedup_key = self.page, debounce = "2h".."3h")]
struct Index {
    page: u64,
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "parent", unique)]
struct Parent;

#[test]
fn a_unique_kind_has_one_job_for_each_key_until_that_has_ended() {
    for site in sites::<()>() {
        let enqueue = |customer| ask!(site, enqueue(Export { customer })).unwrap();
        let [first, again, other] = [1, 1, 2].map(enqueue);
        assert_eq!((again.id, again.effect, other.effect), (first.id, Effect::Repeated, Effect::Inserted));
        let mut client = site.client();
        assert_eq!(client.enqueue(Export { customer: 1 }).unwrap().id, first.id);
        assert_eq!([(); 2].map(|()| ask!(site, enqueue(Parent)).unwrap().effect), [Effect::Inserted, Effect::Repeated]);
        ask!(site, cancel(first.id)).unwrap();
        assert_eq!(enqueue(1).effect, Effect::Inserted);
    }
}

#[test]
fn a_job_without_the_unique_key_that_its_type_declares_is_refused() {
    for site in sites::<()>() {
        drain_with!(site, |_: Export| -> () {});
        let raw = || RawJob::new("export", r#"{"customer": 1}"#).unwrap();

        let mut client = site.client();
        for option in ["", ", dedup_key => '1'"] {
            let refusal = client.execute(&format!("SELECT enqueue('export', '{{}}'{option})"), &[]).unwrap_err();
            assert!(refusal.as_db_error().unwrap().message().contains("has a unique key"), "{refusal:?}");
        }
        let refusals = [
            ask!(site, enqueue_raw(raw())).unwrap_err(),
            ask!(site, enqueue_raw(raw().dedup_key("1").unwrap())).unwrap_err(),
            ask!(site, enqueue_raw_many([raw().once_until_ended("1").unwrap(), raw()])).unwrap_err(),
            site.queue.enqueue_raw_with(&mut client, raw()).unwrap_err(),
        ];
        for refusal in refusals {
            assert_eq!(refusal.kind(), ErrorKind::DedupKey, "{refusal}");
            assert!(refusal.to_string().contains("export has a unique key"), "{refusal}");
        }
        assert_eq!(site.value::<i64>("SELECT count(*) FROM jobs"), 0);

        let job = ask!(site, enqueue_raw(raw().once_until_ended("1").unwrap())).unwrap().id;
        assert_eq!(site.value::<i64>("SELECT enqueue('export', once_key => '1', until_ended => true)"), job.get());
        assert_eq!(ask!(site, enqueue(Export { customer: 1 })).unwrap().id, job);
        // A caller may say that it knows better.
        site.sql("SELECT enqueue('export', on_duplicate => 'independent')");
        ask!(site, enqueue_raw(raw().on_duplicate(OnDuplicate::Independent))).unwrap();
        assert_eq!(site.value::<i64>("SELECT count(*) FROM jobs"), 3);
    }
}

#[test]
fn a_debounced_kind_waits_for_quiet_unless_the_task_has_its_own_time() {
    for site in sites::<()>() {
        let job = ask!(site, enqueue(Index { page: 1 })).unwrap().id;
        assert_eq!(site.hours_until(job), 2);
        site.schema.advance(HOUR).unwrap();
        assert_eq!(ask!(site, enqueue(Index { page: 1 })).unwrap().id, job);
        assert_eq!(site.hours_until(job), 2);
        site.schema.advance(HOUR).unwrap();
        ask!(site, enqueue(Index { page: 1 })).unwrap();
        assert_eq!(site.hours_until(job), 1);
        let own = ask!(site, enqueue(Submit::new(Index { page: 2 }).delay(5 * HOUR))).unwrap().id;
        assert_eq!(site.hours_until(own), 5);
    }
}

#[test]
fn children_and_schedules_get_jobs_of_their_own_at_their_own_times() {
    let site = Site::<()>::of(false);
    site.queue.enqueue(Parent).unwrap();
    let worker = Worker::recommended(())
        .database(site.schema.database())
        .register_fn(|_: Export| {})
        .register_fn(|_: Index| {})
        .register_fn(|_: Parent, context: &mut Context| {
            context.children("exports", [1, 1].map(|customer| Export { customer }))?;
            context.children("pages", [Index { page: 1 }]).map(drop)
        })
        .cron("exports", "0 0 1 1 *", Export { customer: 2 })
        .cron("pages", "0 0 1 1 *", Index { page: 2 });
    worker.build().unwrap().drain().unwrap();
    assert_eq!(site.schema.jobs(JobFilter::new().status(JobStatus::Completed)).unwrap().len(), 4);
}

#[test]
fn each_method_for_one_job_takes_its_key() {
    for site in sites::<()>() {
        let id = ask!(site, enqueue(Export { customer: 7 })).unwrap().id;
        let key = || Recipient::key::<Export>(7);
        assert_eq!(ask!(site, job(key())).unwrap().unwrap().id, id);
        assert_eq!(ask!(site, current_job(key())).unwrap().unwrap().id, id);
        assert_eq!(ask!(site, wait::<Export>(key(), Duration::ZERO)).unwrap(), Ended::Late(id));
        ask!(site, set_priority(key(), Priority::High)).unwrap();
        ask!(site, postpone(key(), HOUR)).unwrap();
        assert_eq!((site.job(id).priority, site.hours_until(id)), (Priority::High, 1));
        assert!(site.value::<bool>("SELECT due_at = visible_at AND due_at > now() FROM jobs"));
        assert_eq!(ask!(site, run_now(key())).unwrap(), RunNowOutcome::Ready);
        assert_eq!(ask!(site, signal(key(), "paid", &1)).unwrap(), SignalOutcome::Sent);
        assert_eq!(ask!(site, unread_signals(key())).unwrap().len(), 1);
        assert!(!ask!(site, journal(key(), None)).unwrap().entries.is_empty());
        assert!(!ask!(site, timeline(key(), None)).unwrap().spans.is_empty());

        assert_eq!(ask!(site, cancel(key())).unwrap(), CancelOutcome::Cancelled);
        assert!(matches!(ask!(site, retry(key())).unwrap(), RetryOutcome::Requeued { .. }));
        ask!(site, cancel(key())).unwrap();
        assert_eq!(ask!(site, requeue(key())).unwrap(), RequeueOutcome::Requeued);
        ask!(site, cancel(key())).unwrap();
        assert_eq!(ask!(site, delete(key())).unwrap(), DeleteOutcome::Deleted);
    }
}

#[test]
fn an_unknown_key_has_the_result_of_an_unknown_id() {
    for site in sites::<()>() {
        for job in [Recipient::key::<Export>(7), JobId::from(i64::MAX).into()] {
            let job = || job.clone();
            assert!(ask!(site, job(job())).unwrap().is_none());
            assert_eq!(ask!(site, wait::<Export>(job(), HOUR)).unwrap(), Ended::Gone);
            assert_eq!(ask!(site, cancel(job())).unwrap(), CancelOutcome::NotFound);
            assert_eq!(ask!(site, postpone(job(), HOUR)).unwrap(), ChangeOutcome::NotFound);
            assert_eq!(ask!(site, retry(job())).unwrap(), RetryOutcome::NotFound);
            let requeued = ask!(site, requeue_workflow(job(), RequeueOptions::new())).unwrap();
            assert_eq!(requeued.outcome, RequeueOutcome::NotFound);
            assert!(!ask!(site, replay(job())).unwrap());
            assert!(!ask!(site, set_signal_aside(job(), "paid", 1)).unwrap());
            assert!(ask!(site, recent_output(job(), 5)).unwrap().is_empty());
            assert!(ask!(site, journal(job(), None)).unwrap().entries.is_empty());
        }
    }
}
