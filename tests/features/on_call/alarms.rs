//! Is this alarm real?

use std::sync::atomic::Ordering;
use std::time::Duration;

use test_support::wait::until;
use venturi::Limits;

use super::site::{Does, HOUR, Site, import, on_both};
use crate::features::site::ask;

/// The whole hours for which the oldest job has been due, and the oldest one that needs a worker.
fn hours(site: &Site) -> (u64, Option<u64>) {
    let hours = |stats: venturi::Stats| {
        let (it, hours) = (stats.kinds["import"], |wait: Duration| wait.as_secs() / 3_600);
        (hours(it.oldest_ready.unwrap()), it.waits_for_worker.map(hours))
    };
    let counted = hours(ask!(site, stats()).unwrap());
    assert_eq!(hours(ask!(site, stats_up_to(1_000)).unwrap()), counted);
    counted
}

fn backlog(site: &Site, lane: &str, jobs: usize, does: &Does, hours: u32) {
    for _ in 0..jobs {
        let job = site.enqueue(lane, import(lane, does.clone()));
        site.sql(&format!("UPDATE live SET visible_at = now() - interval '{hours} hours' WHERE id = {job}"));
    }
}

#[test]
fn an_import_behind_its_own_limit_waits_for_no_worker_but_another_tenant_does() {
    on_both(|site| {
        site.queue.set_limits("import", None, Limits::none().per_lane(2)).unwrap();
        backlog(site, "acme", 5, &Does::Hangs, 3);
        assert_eq!(hours(site), (3, Some(3)), "there is no worker");
        let _worker = site.start(2);
        until("the lane is full", || site.queue.stats().unwrap().total().claimed == 2);
        assert_eq!(hours(site), (3, None));
        backlog(site, "bolt", 1, &Does::Passes, 1);
        assert_eq!(hours(site), (3, Some(1)), "the worker is full");
        site.may_end.store(true, Ordering::SeqCst);
    });
}

#[test]
fn a_limit_that_has_capacity_between_two_jobs_raises_no_alarm() {
    let second = Duration::from_secs(1);
    let limits =
        [Limits::none().per_lane(1), Limits::none().rate_per_lane(20, second), Limits::none().rate_in_all(20, second)];
    for limits in limits {
        on_both(|site| {
            site.queue.set_limits("import", None, limits.clone()).unwrap();
            let jobs = (0..3_000).map(|_| venturi::Submit::new(import("a", Does::Takes(second / 100))).lane("acme"));
            site.queue.enqueue_many(jobs).unwrap();
            site.sql("UPDATE live SET visible_at = now() - interval '2 hours'");
            // A first burst of the rate must not take all slots.
            let _worker = site.start(64);
            until("the import runs", || site.queue.stats().unwrap().total().finished_last_minute > 0);
            (0..30).for_each(|_| assert_eq!(hours(site), (2, None), "{limits}"));
        });
    }
}

#[test]
fn a_pause_a_cooldown_and_a_used_rate_hold_jobs_back_even_without_workers() {
    on_both(|site| {
        site.queue.set_limits("import", Some("bolt"), Limits::none().rate_per_lane(1, HOUR)).unwrap();
        site.enqueue("acme", import("a", Does::CoolsDown));
        site.enqueue("bolt", import("a", Does::Passes));
        site.drain();
        backlog(site, "acme", 2, &Does::Passes, 4);
        backlog(site, "bolt", 2, &Does::Passes, 3);
        assert_eq!(hours(site), (4, None));
        backlog(site, "core", 1, &Does::Passes, 2);
        assert_eq!(hours(site), (4, Some(2)));
        site.queue.lift_cooldown("import", Some("acme")).unwrap();
        assert_eq!(hours(site), (4, Some(4)));
        site.queue.pause_kind("import").unwrap();
        assert_eq!(hours(site), (4, None));
    });
}
