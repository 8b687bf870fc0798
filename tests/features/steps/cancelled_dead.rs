//! A cancel of a dead job is recorded, and only a retry of that very job undoes it.

use venturi::JournalEvent::{Completed, Dead};
use venturi::{Limits, OnDead, RetryOutcome, Submit};

use super::chains::{call, dies, in_month_3};
use super::flow::{Flow, Op, step};
use super::handovers::{KEY, then};
use super::*;

/// Lets operators retry all jobs, after the cause of their deaths is gone.
fn retry_all(fixture: &Fixture) -> Vec<JournalEvent> {
    fixture.notes.note("paid");
    call!(fixture.retry_all(JobFilter::new()));
    call!(fixture.requeue_all(JobFilter::new()));
    fixture.work()
}

fn first_child(fixture: &Fixture) -> JobId {
    JobId::from(fixture.value("SELECT min(id) FROM jobs WHERE parent IS NOT NULL").parse::<i64>().expect("an ID"))
}

#[test]
fn no_bulk_retry_revives_a_dead_job_that_was_cancelled() {
    both(|fixture| {
        for way in ["id", "key", "filter"] {
            let first = fixture.start_keyed(&in_month_3(&[dies(), step("month 3")]));
            assert_eq!(fixture.work(), [Completed, Completed, Dead]);
            fixture.delete_completed();
            match way {
                "id" => assert_eq!(call!(fixture.cancel(first)), CancelOutcome::AlreadyFinished),
                "key" => assert_eq!(call!(fixture.cancel_by_key::<Flow>(KEY)), CancelOutcome::AlreadyFinished),
                _ => assert_eq!(call!(fixture.cancel_all(JobFilter::new().key(KEY))).cancelled, 0),
            }
            assert_eq!(retry_all(fixture), [], "by {way}");
            let job = fixture.holder();
            assert!(job.status == JobStatus::Dead && job.cancel_requested_at.is_some(), "{job:?}");
            assert_eq!(fixture.push(first, "message", 1, None), SignalOutcome::AlreadyFinished);
            assert!(matches!(call!(fixture.retry(first)), RetryOutcome::Requeued { .. }));
            assert_eq!(fixture.work(), [Completed]);
            assert_eq!(fixture.take_notes(), ["month 1", "month 2", "paid", "month 3"]);
        }
    });
}

#[test]
fn the_cancel_of_a_dead_job_reaches_its_children() {
    both(|fixture| {
        let job = fixture.start(&[Op::Race(vec![Flow(vec![Op::Nap(DAY)]), Flow(vec![dies()])], false), dies()]);
        fixture.signal(job, "yes", 1);
        fixture.work();
        assert_eq!(fixture.statuses(), "dead pending dead");
        call!(fixture.cancel(job));
        assert_eq!((retry_all(fixture), &*fixture.statuses()), (vec![], "dead cancelled dead"));
    });
}

#[test]
fn a_dead_child_stays_cancelled_when_retention_has_deleted_its_parent() {
    both(|fixture| {
        let job = fixture.start(&[Op::Spawn(vec![Flow(vec![dies()]), Flow(vec![Op::Nap(DAY)])])]);
        fixture.work();
        call!(fixture.cancel(job));
        call!(fixture.cleanup(Cleanup::new().cancelled(Duration::ZERO)));
        assert_eq!(retry_all(fixture), []);
    });
}

#[test]
fn the_cancel_of_a_chain_reaches_the_dead_children_of_its_earlier_jobs() {
    both(|fixture| {
        let first = fixture.start(&in_month_3(&[Op::Spawn(vec![Flow(vec![dies()])]), then(&[Op::Nap(DAY)])]));
        fixture.work();
        fixture.delete_completed();
        assert_eq!(call!(fixture.cancel(first)), CancelOutcome::Cancelled);
        assert_eq!((retry_all(fixture), &*fixture.statuses()), (vec![], "dead cancelled"));
    });
}

#[test]
fn a_family_comes_back_without_the_child_that_was_cancelled_alone() {
    for (child, status) in [(dies(), "dead"), (Op::Nap(DAY), "cancelled")] {
        for cancels_parent in [false, true] {
            let fixture = Fixture::new(Front::Threads);
            let parent = fixture.start(&[Op::Import(vec![Flow(vec![child.clone()]), Flow(vec![dies()])], false)]);
            fixture.work();
            call!(fixture.cancel(first_child(&fixture)));
            fixture.work();
            if cancels_parent {
                call!(fixture.cancel(parent));
            }
            let retried = call!(fixture.retry(parent));
            assert!(matches!(retried, RetryOutcome::Requeued { children: 1, left_behind: 1, .. }), "{retried:?}");
            assert_eq!(fixture.statuses(), format!("pending {status} pending"));
        }
    }
}

#[test]
fn a_dead_job_that_is_cancelled_no_longer_stops_its_lane() {
    both(|fixture| {
        fixture.queue.set_limits("flow", None, Limits::none().ordered().on_dead(OnDead::Stop)).expect("an answer");
        let [first, _] = [dies(), step("next")].map(|op| call!(fixture.enqueue(Submit::new(Flow(vec![op])).lane("a"))));
        assert_eq!(fixture.work(), [Dead]);
        call!(fixture.cancel(first.id));
        assert_eq!(fixture.work(), [Completed]);
    });
}

#[test]
fn a_child_that_a_filter_has_cancelled_does_not_come_back_with_its_siblings() {
    both(|fixture| {
        fixture.start(&[Op::Import(vec![Flow(vec![Op::Nap(DAY)]), Flow(vec![dies()])], true)]);
        fixture.work();
        assert_eq!(fixture.statuses(), "dead cancelled dead");
        fixture.value(&format!("UPDATE finished SET lane = 'ada' WHERE id = {}", first_child(fixture)));
        call!(fixture.cancel_all(JobFilter::new().lane("ada")));
        call!(fixture.retry_all(JobFilter::new()));
        assert_eq!(fixture.statuses(), "pending cancelled pending");
    });
}

#[test]
fn a_family_that_one_filter_has_cancelled_comes_back_whole_but_not_unseen() {
    both(|fixture| {
        let parent = fixture.start(&[Op::Import(vec![Flow(vec![dies()])], false)]);
        fixture.work();
        let seen = fixture.job(parent);
        assert_eq!([0; 2].map(|_| call!(fixture.cancel_all(JobFilter::new())).dead), [2, 0]);
        fixture.queue.if_still(seen.status, seen.run_count).retry(parent).expect_err("a conflict");
        call!(fixture.retry(parent));
        assert_eq!(fixture.statuses(), "pending pending");
    });
}

#[test]
fn the_cancel_of_a_completed_job_reaches_its_dead_child_which_uses_up_no_limit() {
    both(|fixture| {
        let parent = fixture.start(&[Op::Spawn(vec![Flow(vec![dies()])])]);
        fixture.work();
        fixture.start(&[dies()]);
        fixture.work();
        call!(fixture.cancel(parent));
        call!(fixture.retry_all(JobFilter::new().limit(1)));
        assert_eq!(fixture.statuses(), "completed dead pending");
    });
}

#[test]
fn a_retry_tells_of_the_children_that_came_back_before_retention_took_their_parent() {
    test_support::not_on_citus!("it adds a trigger");
    both(|fixture| {
        let parent = fixture.start(&[Op::Import(vec![Flow(vec![dies()])], false)]);
        fixture.work();
        fixture.value(
            "CREATE FUNCTION retain_nothing() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT
               AS $$ BEGIN DELETE FROM finished WHERE id = NEW.parent; RETURN NULL; END $$;
             CREATE TRIGGER retention AFTER INSERT ON live FOR EACH ROW EXECUTE FUNCTION retain_nothing()",
        );
        assert_eq!(call!(fixture.retry(parent)), RetryOutcome::ChildrenRequeued(1));
        assert_eq!(fixture.statuses(), "pending");
    });
}
