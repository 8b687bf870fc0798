//! What a retry of many jobs brings back, and in which order.

use venturi::JournalEvent::{Completed, Dead};

use super::chains::{call, dies};
use super::flow::{Flow, Op, step};
use super::*;

#[test]
fn two_operators_do_the_work_of_a_unique_key_once() {
    both(|fixture| {
        for _ in 0..3 {
            fixture.start_keyed(&[dies(), step("export")]);
            assert_eq!(fixture.work(), [Dead]);
        }
        fixture.notes.note("paid");
        assert_eq!(call!(fixture.retry_all(JobFilter::new())).requeued, 1);
        assert_eq!(fixture.work(), [Completed]);
        assert_eq!(call!(fixture.retry_all(JobFilter::new())).conflicts, 2);
        // Workers delete the key of a completed job.
        fixture.value("DELETE FROM once");
        assert_eq!(call!(fixture.requeue_all(JobFilter::new())).conflicts, 2);
        assert_eq!(fixture.statuses(), "dead dead completed");
    });
}

impl Fixture {
    /// Stores dead jobs with the IDs from 1 to 1,200. The expression gives each its dedup key.
    fn add_dead_jobs(&self, dedup_key: &str) {
        self.value(&format!(
            "INSERT INTO finished (id, kind, lane, dedup_key, payload, created_at, visible_at, run_count,
                                   failure_count, priority, status, outcome, claimed_by)
             SELECT id, 'flow', 'account', {dedup_key}, '[]', now(), now(), 1, 1, 1, 4, 4, 'w'
             FROM (SELECT nextval('job_id') AS id FROM generate_series(1, 1200)) new"
        ));
    }

    /// How many of these jobs have become ready in an earlier transaction than the job before them.
    fn overtakers(&self, which: &str) -> String {
        self.value(&format!(
            "SELECT count(*) FILTER (WHERE overtakes)
             FROM (SELECT age(xmin) > lag(age(xmin)) OVER (ORDER BY id) AS overtakes FROM live WHERE {which}) l"
        ))
    }
}

#[test]
fn the_oldest_jobs_become_ready_first() {
    test_support::not_on_citus!("it takes IDs from the sequence");
    both(|fixture| {
        fixture.add_dead_jobs("NULL");
        assert_eq!(call!(fixture.retry_all(JobFilter::new())).requeued, 1_200);
        assert_eq!(fixture.overtakers("true"), "0");
        call!(fixture.cancel_all(JobFilter::new()));
        assert_eq!(call!(fixture.requeue_all(JobFilter::new().status(JobStatus::Cancelled))).requeued, 1_200);
        assert_eq!(fixture.overtakers("true"), "0");
        fixture.value("UPDATE live SET state = 1, visible_at = now() + interval '1 day'");
        assert_eq!(call!(fixture.run_now_all(JobFilter::new())).ready, 1_200);
        assert_eq!(fixture.overtakers("true"), "0");
    });
}

#[test]
fn a_retry_in_parts_keeps_the_order_and_takes_the_newest_job_of_a_dedup_key() {
    test_support::not_on_citus!("it takes IDs from the sequence");
    let fixture = Fixture::new(Front::Threads);
    fixture.value(
        "INSERT INTO policy (kind, delays, least_delay, jitter, on_cancel, replaces)
         VALUES ('flow', '{1}', 1, 0, false, true)",
    );
    fixture.add_dead_jobs("CASE WHEN id IN (2, 700, 1100) THEN 'key' END");
    let mut filter = JobFilter::new().limit(300);
    while let Some(next) = call!(fixture.retry_all(filter.clone())).next {
        filter = filter.after(next.to_string().parse().expect("a cursor"));
    }
    assert_eq!(fixture.value("SELECT array_agg(id ORDER BY id) FROM finished"), "{2,700}");
    assert_eq!(fixture.overtakers("true"), "0");
}

#[test]
fn children_come_back_in_their_order_and_before_their_parent() {
    test_support::not_on_citus!("it takes IDs from the sequence");
    for is_retry in [true, false] {
        let fixture = Fixture::new(Front::Threads);
        fixture.add_dead_jobs("NULL");
        fixture.value(
            "UPDATE finished SET parent = 1 WHERE id > 1;
             INSERT INTO journal (job_id, run_no, event, note, attachment) VALUES (1, 1, 15, 'pages', '[2,1200,1199]')",
        );
        if is_retry {
            call!(fixture.retry(JobId::from(1)));
        } else {
            assert_eq!(call!(fixture.requeue_all(JobFilter::new())).requeued, 1_200);
        }
        assert_eq!(fixture.overtakers("id > 1"), "0");
        assert_eq!(fixture.value("SELECT id FROM live ORDER BY age(xmin), id LIMIT 1"), "1");
    }
}

#[test]
fn the_retry_of_a_waiting_parent_takes_its_dead_children() {
    both(|fixture| {
        let parent = fixture.start(&[Op::Import(vec![Flow(vec![dies()]), Flow(vec![Op::Nap(DAY)])], false)]);
        fixture.work();
        fixture.notes.note("paid");
        call!(fixture.retry(parent));
        fixture.pass(DAY);
        fixture.work();
        assert_eq!(fixture.statuses(), "completed completed completed");
    });
}

#[test]
fn a_retry_counts_the_parents_and_the_cancelled_jobs_that_stay_dead() {
    both(|fixture| {
        fixture.start(&[Op::Import(vec![Flow(vec![dies()]); 2], false)]);
        fixture.start_keyed(&[dies()]);
        fixture.work();
        assert_eq!(call!(fixture.cancel_all(JobFilter::new().key(handovers::KEY))).dead, 1);
        let done = call!(fixture.retry_all(JobFilter::new().note("it dies")));
        assert_eq!((done.requeued, done.dead_parents, done.cancelled), (2, 1, 1));
    });
}

#[test]
fn the_children_of_a_job_that_has_lost_its_key_stay_dead() {
    both(|fixture| {
        for _ in 0..2 {
            fixture.start_keyed(&[Op::Import(vec![Flow(vec![dies()])], false)]);
            fixture.work();
        }
        call!(fixture.retry_all(JobFilter::new()));
        call!(fixture.requeue_all(JobFilter::new()));
        assert_eq!(fixture.statuses(), "dead dead pending pending");
    });
}

#[test]
fn a_child_overtakes_no_older_job_of_its_batch() {
    for is_retry in [true, false] {
        let fixture = Fixture::new(Front::Threads);
        fixture.start(&[dies()]);
        fixture.start(&[Op::Import(vec![Flow(vec![dies()])], false)]);
        fixture.work();
        if is_retry {
            call!(fixture.retry_all(JobFilter::new()));
        } else {
            call!(fixture.requeue_all(JobFilter::new()));
        }
        assert_eq!([fixture.statuses(), fixture.overtakers("true")], ["pending pending pending", "0"]);
    }
}

#[test]
fn a_child_that_comes_back_with_its_parent_overtakes_no_job_of_its_ordered_lane() {
    test_support::not_on_citus!("it takes IDs from the sequence");
    for (front, is_retry) in [(Front::Threads, true), (Front::Futures, false)] {
        let fixture = Fixture::new(front);
        let parent = fixture.start(&[Op::Import(vec![Flow(vec![dies()])], false)]);
        fixture.add_dead_jobs("NULL");
        let older = fixture.start(&[dies()]);
        fixture.work();
        assert_eq!(fixture.job(parent).status, JobStatus::Dead);
        fixture.value(&format!("UPDATE finished SET lane = 'ledger' WHERE id >= {older}"));
        call!(fixture.set_limits("flow", None, venturi::lanes::Limits::none().ordered()));
        if is_retry {
            call!(fixture.retry_all(JobFilter::new()));
        } else {
            call!(fixture.requeue_all(JobFilter::new()));
        }
        assert_eq!(fixture.value("SELECT count(*) FROM live"), "1203");
        assert_eq!(["lane = 'ledger'", "lane = 'account'"].map(|lane| fixture.overtakers(lane)), ["0", "0"]);
    }
}
