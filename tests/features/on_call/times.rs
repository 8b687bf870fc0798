//! What has become slow?

use std::time::Duration;

use super::site::{Does, HOUR, import, on_both};
use crate::features::site::ask;

#[test]
fn each_kind_has_its_run_times_and_waits_for_the_hour_and_the_day() {
    on_both(|site| {
        assert_eq!(ask!(site, timings()).unwrap(), []);
        let slow = Duration::from_millis(300);
        for does in [Does::Takes(slow), Does::Takes(slow), Does::Takes(slow), Does::Fails, Does::WaitsForSignal] {
            site.enqueue("a", import("a", does));
        }
        site.sql("UPDATE live SET visible_at = now() - interval '1 hour'");
        site.drain();
        // A second worker adds to the same rows.
        site.enqueue("a", import("a", Does::Takes(slow)));
        site.drain();
        for kinds in [ask!(site, timings()).unwrap(), ask!(site, daily_timings()).unwrap()] {
            let [it] = kinds.as_slice() else { panic!("{kinds:?}") };
            assert_eq!((it.kind.as_str(), it.whole.run_times.count(), it.whole.waits.count()), ("import", 5, 6));
            assert_eq!(it.parts.iter().map(|part| part.run_times.count()).sum::<u64>(), 5);
            assert!(it.whole.run_times.median().unwrap() >= slow.mul_f64(0.8), "{it:?}");
            assert!((HOUR.mul_f64(0.8)..HOUR.mul_f64(1.3)).contains(&it.whole.waits.p95().unwrap()), "{it:?}");
            assert!(!it.worker_starts.is_empty() && it.worker_starts[0] >= it.whole.since, "{it:?}");
        }
        for runs in [ask!(site, throughput()).unwrap(), ask!(site, daily_throughput()).unwrap()] {
            assert_eq!(runs.iter().map(|it| it.completed + it.retried).sum::<u64>(), 5);
            assert_eq!(runs.iter().map(|it| it.paused).sum::<u64>(), 1);
            assert!(runs.iter().all(|it| it.completed + it.retried + it.paused > 0), "{runs:?}");
        }
    });
}

#[test]
fn old_runs_count_only_for_the_day_and_those_of_older_workers_have_no_times() {
    on_both(|site| {
        site.enqueue("a", import("a", Does::Passes));
        site.drain();
        site.sql(
            "UPDATE throughput SET minute = minute - interval '2 hours';
             INSERT INTO throughput (minute, kind, completed, retried, dead) VALUES (date_trunc('minute', now()), 'import', 9, 0, 0)",
        );
        assert_eq!(ask!(site, timings()).unwrap(), []);
        assert_eq!(ask!(site, daily_timings()).unwrap()[0].whole.run_times.count(), 1);
    });
}

#[test]
fn the_rows_of_a_half_hour_add_up_to_one_part_of_the_day() {
    on_both(|site| {
        site.sql(
            "INSERT INTO throughput (minute, kind, completed, retried, dead, half_hour_run_times, half_hour_waits)
             SELECT date_bin('30 min', now() - interval '2 hours', 'epoch') + interval '5 min' * nth,
               'import', 1, 0, 0, '{1}', '{0,2}'
             FROM generate_series(0, 6) nth",
        );
        let parts = ask!(site, daily_timings()).unwrap().remove(0).parts;
        let counts: Vec<_> = parts.iter().map(|part| (part.run_times.count(), part.waits.count())).collect();
        assert_eq!(counts, [(6, 12), (1, 2)]);
        assert_eq!(parts[1].since, parts[0].since + HOUR / 2);
        let paused: Vec<_> = ask!(site, daily_throughput()).unwrap().iter().map(|it| it.paused).collect();
        assert_eq!(paused, [6, 1]);
    });
}

#[test]
fn failed_runs_have_waits_but_do_not_lower_the_run_time() {
    on_both(|site| {
        let slow = Duration::from_millis(300);
        for _ in 0..3 {
            site.enqueue("a", import("a", Does::Fails));
        }
        site.drain();
        let failed = ask!(site, timings()).unwrap().remove(0).whole;
        assert_eq!((failed.run_times.median(), failed.waits.count()), (None, 3));
        site.enqueue("a", import("a", Does::Takes(slow)));
        site.drain();
        assert!(ask!(site, timings()).unwrap()[0].whole.run_times.median().unwrap() >= slow.mul_f64(0.8));
    });
}
