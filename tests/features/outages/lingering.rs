//! A job that lingers is pending, and batches stay together under limits.

use std::thread;

use test_support::wait::eventually;
use venturi::{Batch, Effect, JobStatus, Lane, Limits, Priority, Submit, TaskError};

use super::site::{HOUR, MINUTE, Row, SECOND, Setup, Single, Site, sites};

fn three_or_an_hour() -> Setup {
    Setup::batches(Batch::up_to(3).linger(HOUR))
}

#[test]
fn a_batch_gathers_the_starts_that_a_rate_gives_in_its_linger() {
    let rates = [Limits::none().rate_in_all(600, MINUTE), Limits::none().rate_per_lane(600, MINUTE)];
    for (rate, lane) in rates.into_iter().zip([None, Some("7")]) {
        for site in sites() {
            site.queue.set_limits("row", None, rate.clone()).unwrap();
            let rows = (0..60).map(|number| lane.into_iter().fold(Submit::new(Row::new(number)), Submit::lane));
            site.queue.enqueue_many(rows).unwrap();
            let _worker = site.start(Setup::batches(Batch::up_to(100).linger(2 * SECOND)));
            site.wait_for_completed(60);
            let calls = site.api.take_sizes();
            assert!(calls.len() <= 6, "{calls:?}");
        }
    }
}

#[test]
fn a_batch_that_has_reached_the_limit_of_its_kind_starts() {
    for site in sites() {
        site.queue.set_limits("row", None, Limits::none().in_all(10)).unwrap();
        let _worker = site.start(Setup::batches(Batch::up_to(100).linger(HOUR)));
        site.enqueue(0..10);
        site.wait_for_completed(10);
        assert_eq!(site.api.take_sizes(), [10]);
    }
}

#[test]
fn a_duplicate_and_a_pause_reach_a_job_that_lingers() {
    for site in sites() {
        site.enqueue(0..3);
        let id = site.queue.enqueue(Row::keyed(3)).unwrap().id;
        let _worker = site.start(three_or_an_hour());
        site.wait_for_completed(3);
        assert_eq!(site.queue.enqueue(Row::keyed(4)).unwrap().effect, Effect::Replaced);
        site.queue.pause_kind("row").unwrap();
        site.enqueue([5, 6]);
        assert_eq!((site.job(id).status, site.job(id).run_count), (JobStatus::Pending, 0));
        site.queue.resume_kind("row").unwrap();
        site.wait_for_completed(6);
        // After slow searches, a second claim may add the oldest job to the batch.
        let mut calls = site.api.take_calls();
        calls[1].sort_unstable();
        assert_eq!(calls, [[0, 1, 2], [4, 5, 6]]);
    }
}

#[test]
fn old_jobs_of_a_lane_that_cools_down_neither_start_nor_hurry_the_others() {
    for site in sites() {
        let enqueue = |lane: &str, numbers: &[u32]| {
            site.queue.enqueue_many(numbers.iter().map(|number| Submit::new(Row::new(*number)).lane(lane))).unwrap();
        };
        enqueue("banned", &[0]);
        site.api.answer(|_, context| {
            context.cool_down_lane(9 * HOUR);
            Err(TaskError::permanent("429"))
        });
        site.drain(three_or_an_hour());
        site.api.come_back();
        enqueue("banned", &[1, 2, 3]);
        site.schema.advance(2 * HOUR).unwrap();

        enqueue("free", &[4, 5, 6, 7]);
        let _worker = site.start(three_or_an_hour());
        site.wait_for_completed(3);
        enqueue("free", &[8, 9]);
        site.wait_for_completed(6);
        site.queue.lift_cooldown("row", Some("banned")).unwrap();
        site.wait_for_completed(9);
        assert_eq!(site.api.take_calls()[1..], [[4, 5, 6], [7, 8, 9], [1, 2, 3]]);
    }
}

/// Starts so many single jobs in a lane that has one permit for both kinds. Then an urgent row
/// joins them, and begins to linger.
fn share_lane(site: &Site, singles: u32) {
    let lane = || Lane::shared("customer", 7);
    site.queue.enqueue_many((1..=singles).map(|number| Submit::new(Single(number)).lane(lane()))).unwrap();
    eventually("the first job starts", || site.api.take_calls().pop());
    site.queue.enqueue(Submit::new(Row::new(0)).lane(lane()).priority(Priority::High)).unwrap();
}

fn sites_with_serial_lanes() -> impl Iterator<Item = Site> {
    sites().inspect(|site| {
        for kind in ["row", "single"] {
            site.queue.set_limits(kind, None, Limits::none().per_lane(1)).unwrap();
        }
    })
}

fn brief_linger(kinds: &'static [&'static str]) -> Setup {
    Setup { kinds, ..Setup::batches(Batch::up_to(9).linger(SECOND / 10)) }
}

#[test]
fn a_job_that_has_lingered_starts_when_a_worker_of_another_kind_frees_its_shared_lane() {
    for site in sites_with_serial_lanes() {
        site.api.answer(|numbers, _| {
            thread::sleep(2 * SECOND * numbers[0]);
            Ok(())
        });
        let _workers = [&["row"], &["single"]].map(|kinds| site.start(brief_linger(kinds)));
        // In the first round, the new limits lead to a search anyway.
        for round in 1..=2 {
            share_lane(&site, 1);
            site.wait_for_completed(2 * round);
            site.api.take_calls();
        }
    }
}

#[test]
fn an_urgent_job_that_has_lingered_does_not_wait_for_the_backlog_of_another_kind_in_its_shared_lane() {
    for site in sites_with_serial_lanes() {
        site.api.answer(|_, _| {
            thread::sleep(SECOND / 20);
            Ok(())
        });
        let _worker = site.start(brief_linger(&["row", "single"]));
        share_lane(&site, 500);
        eventually("the row starts", || site.api.take_calls().contains(&vec![0]).then_some(()));
        assert!(site.count(JobStatus::Pending) > 0);
    }
}
