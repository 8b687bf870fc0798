//! A dead job stops its ordered lane, and says so.

use serde::{Deserialize, Serialize};
use venturi::{JobStatus, Limits, OnDead, Task, TaskError};

use super::{Does, Site, doing, on_both, payment};
use crate::features::site::{ask, drain};

impl Site {
    fn stopped_lanes(&self) -> Option<String> {
        let finding = ask!(self, doctor()).unwrap().into_iter().find(|it| it.code == "lane_stopped");
        let stats = serde_json::to_value(ask!(self, stats()).unwrap().total()).unwrap();
        assert_eq!(stats.get("stopped_lanes"), Some(&u64::from(finding.is_some()).into()));
        finding.map(|it| it.evidence)
    }

    fn logged_stops(&self) -> Vec<String> {
        Vec::from_iter(self.log.lock().unwrap().iter().filter(|line| line.starts_with("lane_stopped")).cloned())
    }
}

#[test]
fn a_dead_payment_stops_its_lane_until_its_retry_and_the_log_and_the_doctor_say_so() {
    on_both(|site| {
        let dead = site.enqueue_book(doing(1, Does::DiesOnce));
        (2..=4).for_each(|number| _ = site.enqueue_book(payment(number)));
        assert_eq!(site.book_all(), [1]);
        let logged = site.logged_stops();
        assert!(matches!(&logged[..], [line] if line.contains(&format!("job {dead} ")) && line.contains("acme")));
        assert!(site.stopped_lanes().unwrap().contains(&format!("acme of book (job {dead})")));
        ask!(site, retry(dead)).unwrap();
        assert_eq!(site.book_all(), [1, 1, 2, 3, 4]);
        assert_eq!(site.stopped_lanes(), None);
    });
}

#[test]
fn a_lane_that_is_resumed_is_no_longer_reported() {
    on_both(|site| {
        site.enqueue_book(doing(1, Does::DiesOnce));
        site.book_all();
        assert!(site.stopped_lanes().is_some());
        assert!(ask!(site, resume_lane("book", "acme")).unwrap());
        assert_eq!(site.stopped_lanes(), None);
    });
}

#[test]
fn a_job_that_dies_with_its_worker_is_reported_by_the_worker_that_recovers_it() {
    on_both(|site| {
        site.book_all();
        let dead = site.enqueue_book(payment(1));
        site.sql(
            "UPDATE live SET state = 2, run_count = 100000, failure_count = 99999, losses = 9, claimed_by = 'w',
               claimed_at = now() - interval '2 hours', claim_expires_at = now() - interval '1 hour'",
        );
        site.book_all();
        assert_eq!((site.job(dead).status, site.logged_stops().len()), (JobStatus::Dead, 1));
    });
}

#[test]
fn a_lane_stays_stopped_when_the_code_takes_over_the_order_of_an_operator() {
    on_both(|site| {
        ask!(site, set_limits("book", None, Limits::none().ordered())).unwrap();
        site.enqueue_book(payment(1));
        site.enqueue_book(payment(2));
        drain!(site, (), .register_fn(|_: Unordered| Err::<(), _>(TaskError::permanent("no"))));
        assert_eq!(site.book_all(), [0; 0]);
        ask!(site, reset_limits("book", None)).unwrap();
        assert_eq!(site.book_all(), [0; 0]);
        assert!(site.stopped_lanes().is_some());
    });
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "book", lane = "acme")]
struct Unordered(serde_json::Value);

#[test]
fn an_operator_lets_the_lanes_of_a_kind_go_on_and_keeps_their_order() {
    on_both(|site| {
        ask!(site, set_limits("book", None, Limits::none().on_dead(OnDead::GoOn))).unwrap();
        site.enqueue_book(doing(1, Does::DiesOnce));
        site.enqueue_book(payment(2));
        assert_eq!(site.book_all(), [1, 2]);
        assert!(ask!(site, limits()).unwrap()[0].limits.ordered);
        assert_eq!((site.stopped_lanes(), site.logged_stops()), (None, Vec::new()));
    });
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "book", lane = "acme", ordered, limits = Limits::none().on_dead(OnDead::GoOn))]
struct Lenient(serde_json::Value);

#[test]
fn a_task_may_ask_to_go_on_and_its_dead_jobs_stop_nothing_after_a_deployment_that_does_not() {
    on_both(|site| {
        let jobs = [1, 2].map(|number| site.enqueue_book(payment(number)));
        drain!(site, (), .register_fn(|_: Lenient| Err::<(), _>(TaskError::permanent("no"))));
        assert_eq!(jobs.map(|job| site.job(job).status), [JobStatus::Dead; 2]);
        site.enqueue_book(doing(3, Does::DiesOnce));
        site.enqueue_book(payment(4));
        assert_eq!(site.book_all(), [3]);
    });
}
