//! Dedup keys beside retries, and bulk changes.

use std::time::Duration;

use venturi::{ErrorKind, JobFilter, JobStatus, RawJob, RequeueOutcome, Submit, TaskError};

use super::site::{HOUR, MINUTE, Row, SECOND, Setup, Site, sites, sites_for};

#[test]
fn no_duplicate_ends_a_retry_after() {
    for site in sites() {
        site.api.answer(|_, _| Err(TaskError::retryable("429").after(5 * HOUR)));
        let id = site.queue.enqueue(Row::keyed(1)).unwrap().id;
        site.drain(Setup::single());
        for duplicate in [
            Submit::new(Row::keyed(1)),
            Submit::new(Row { adds: true, ..Row::keyed(2) }),
            Submit::new(Row::keyed(4)).debounce(SECOND, MINUTE),
            Submit::new(Row::keyed(5)).start_within(HOUR),
        ] {
            assert_eq!(site.queue.enqueue(duplicate).unwrap().id, id);
            assert_eq!(site.hours_until(id), 5);
        }
        site.api.come_back();
        site.drain_after(5 * HOUR, Setup::single());
        assert_eq!(site.api.take_calls(), [[1], [5]]);
    }
}

#[test]
fn a_duplicate_with_the_same_payload_keeps_the_failures_and_the_backoff() {
    for site in sites() {
        site.api.go_down();
        let id = site.queue.enqueue(Row::keyed(1)).unwrap().id;
        for failures in [1, 2] {
            site.drain_after(HOUR, Setup::single());
            site.queue.enqueue(Row::keyed(1)).unwrap();
            site.queue.enqueue(Submit::new(Row::keyed(1)).debounce(Duration::ZERO, MINUTE)).unwrap();
            let respelled = RawJob::new("row", r#"{ "adds": false, "key": "page", "number": 1 }"#).unwrap();
            site.queue.enqueue_raw(respelled.dedup_key("page").unwrap()).unwrap();
            assert_eq!((site.job(id).failure_count, site.hours_until(id)), (failures, 1));
        }
        site.drain_after(HOUR, Setup::single());
        assert_eq!((site.job(id).status, site.api.take_calls().len()), (JobStatus::Dead, 3));
    }
}

#[test]
fn merged_edits_use_up_no_attempts_and_another_payload_starts_afresh() {
    for site in sites() {
        site.api.go_down();
        let id = site.queue.enqueue(Row::keyed(1)).unwrap().id;
        site.drain(Setup::single());
        site.queue.enqueue(Row { adds: true, ..Row::keyed(1) }).unwrap();
        assert_eq!((site.job(id).failure_count, site.hours_until(id)), (1, 1));
        // The type jsonb has no room for this payload.
        site.queue.enqueue_raw(RawJob::new("row", r#""\u0000""#).unwrap().dedup_key("page").unwrap()).unwrap();
        assert_eq!((site.job(id).failure_count, site.hours_until(id)), (0, 0));
    }
}

#[test]
fn a_bulk_requeue_brings_back_the_newest_job_of_a_key_even_if_it_works_in_parts() {
    for (site, part) in sites_for([100, 1]) {
        site.api.answer(|_, _| Err(TaskError::permanent("503")));
        let versions = [1, 2, 3].map(|version| {
            let id = site.queue.enqueue(Row::keyed(version)).unwrap().id;
            site.drain(Setup::single());
            id
        });
        site.api.come_back();
        site.api.take_calls();
        let mut filter = Some(JobFilter::new().limit(part));
        while let Some(next) = filter {
            filter = site.queue.requeue_all(next.clone()).unwrap().next.map(|cursor| next.after(cursor));
            site.drain(Setup::single());
        }
        assert_eq!(site.api.take_calls(), [[3]]);
        site.schema.advance(200 * HOUR).unwrap();
        assert_eq!(site.queue.requeue_all(JobFilter::new()).unwrap().conflicts, 2, "also a week later");
        assert_eq!(site.queue.requeue(versions[0]).unwrap(), RequeueOutcome::Conflict(versions[2]));
    }
}

#[test]
fn an_empty_text_in_a_filter_never_widens_a_bulk_change() {
    let site = Site::of(false);
    let futures = futures_lite::future::block_on(venturi::r#async::Queue::connect(&site.schema.database())).unwrap();
    site.enqueue(0..5);
    site.api.go_down();
    site.drain(Setup::single());
    for filter in [JobFilter::new().note(""), JobFilter::new().note(" "), JobFilter::new().lane("")] {
        for error in [
            site.queue.cancel_all(filter.clone()).err(),
            site.queue.run_now_all(filter.clone()).err(),
            site.queue.replay_all(filter.clone()).err(),
            site.queue.requeue_all(filter.clone()).err(),
            site.queue.delete_all(filter.clone().status(JobStatus::Dead)).err(),
            futures_lite::future::block_on(futures.cancel_all(filter.clone())).err(),
        ] {
            let error = error.unwrap();
            assert!(error.kind() == ErrorKind::Config && error.to_string().contains("is empty"), "{error}");
        }
    }
    for filter in [JobFilter::new().kind(""), JobFilter::new().dedup_key(""), JobFilter::new().error("")] {
        assert_eq!(site.queue.cancel_all(filter).unwrap().cancelled, 0);
    }
    assert_eq!(site.count(JobStatus::Pending), 5);
}
