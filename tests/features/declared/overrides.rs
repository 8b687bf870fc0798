//! An override changes only the limits that it names.

use serde::{Deserialize, Serialize};
use venturi::{Limits, Task, TaskError};

use super::{HOUR, Site, on_both, payment};
use crate::features::site::{ask, drain};

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "sync", lane = "acme", per_lane = 2, rate_in_all = "900/s burst 900")]
struct Synchronize;

impl Site {
    fn limits_of(&self, kind: &str) -> Limits {
        ask!(self, limits_for(kind, None)).unwrap().remove(0).limits
    }

    fn declare_sync(&self) {
        drain!(self, (), .register_fn(|_: Synchronize| Ok::<_, TaskError>(())));
    }

    /// What a new job waits for, while two jobs of its lane run.
    fn third_waits_for(&self) -> Option<String> {
        self.sql(
            "DELETE FROM live;
             INSERT INTO live (kind, lane, payload, state, run_count, claimed_by, claimed_at, claim_expires_at)
             SELECT 'sync', 'acme', 'null', 2, 1, 'w', now(), 'infinity' FROM generate_series(1, 2);
             INSERT INTO worker (name, version, kinds, slots, expires_at)
             VALUES ('w', '1', '{other}', 2, 'infinity') ON CONFLICT DO NOTHING",
        );
        self.reason(self.queue.enqueue(Synchronize).unwrap().id)
    }
}

#[test]
fn a_limit_in_all_leaves_the_order_and_the_stop_at_a_dead_job() {
    on_both(|site| {
        ask!(site, set_limits("book", None, Limits::none().in_all(40))).unwrap();
        site.enqueue_book(super::doing(1, super::Does::DiesOnce));
        site.enqueue_book(payment(2));
        assert_eq!(site.book_all(), [1]);
        assert_eq!(site.limits_of("book"), Limits::none().ordered().in_all(40));
    });
}

#[test]
fn a_second_override_keeps_the_first_and_a_reset_removes_both() {
    on_both(|site| {
        site.declare_sync();
        ask!(site, set_limits("sync", None, Limits::none().in_all(40))).unwrap();
        ask!(site, set_limits("sync", None, Limits::none().rate_per_lane(5, HOUR).burst(2))).unwrap();
        ask!(site, set_limits("sync", None, Limits::none().per_lane(3))).unwrap();
        let expected = Synchronize::limits().in_all(40).per_lane(3).rate_per_lane(5, HOUR).burst(2);
        assert_eq!(site.limits_of("sync"), expected);
        assert_eq!(ask!(site, limits()).unwrap().remove(0).limits, expected);
        ask!(site, reset_limits("sync", None)).unwrap();
        assert_eq!(site.limits_of("sync"), Synchronize::limits());
    });
}

#[test]
fn a_replacement_drops_the_earlier_overrides_and_keeps_the_limits_in_the_code() {
    on_both(|site| {
        site.book_all();
        ask!(site, set_limits("book", None, Limits::none().in_all(40).unordered())).unwrap();
        assert_eq!(site.limits_of("book"), Limits::none().in_all(40));
        ask!(site, replace_limits("book", None, Limits::none().per_lane(3))).unwrap();
        let info = ask!(site, limits()).unwrap().remove(0);
        assert_eq!((info.limits, info.overrides), (Limits::none().per_lane(3).ordered(), Limits::none().per_lane(3)));
    });
}

#[test]
fn a_lane_keeps_the_limits_of_its_kind_that_its_override_does_not_name() {
    on_both(|site| {
        site.declare_sync();
        for limits in [Limits::none(), Limits::none().rate_per_lane(900, HOUR).burst(900)] {
            ask!(site, set_limits("sync", Some("acme"), limits)).unwrap();
            assert_eq!(site.third_waits_for().as_deref(), Some("full lane"));
        }
        ask!(site, set_limits("sync", Some("acme"), Limits::none().per_lane(3))).unwrap();
        assert_eq!(site.third_waits_for().as_deref(), Some("free worker"));
        site.sql("UPDATE limits SET per_lane = NULL WHERE lane = 'acme'");
        assert_eq!(site.third_waits_for().as_deref(), Some("full lane"));
    });
}

#[test]
fn a_lane_with_its_own_concurrency_keeps_the_rate_of_its_kind() {
    on_both(|site| {
        site.sql("INSERT INTO limits (kind, lane_starts, lane_period) VALUES ('book', 1, 3600)");
        site.sql("INSERT INTO limits (kind, lane, per_lane) VALUES ('book', 'acme', 5)");
        site.enqueue_book(payment(1));
        let second = site.enqueue_book(payment(2));
        assert_eq!(site.book_all(), [1]);
        assert_eq!(site.reason(second).as_deref(), Some("rate of lane"));
    });
}

#[test]
fn a_row_of_an_operator_hides_no_limit_that_a_later_deployment_adds() {
    on_both(|site| {
        site.sql("INSERT INTO limits (kind, in_all) VALUES ('sync', 40)");
        site.declare_sync();
        assert_eq!(site.third_waits_for().as_deref(), Some("full lane"));
    });
}
