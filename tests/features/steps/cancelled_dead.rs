//! A cancel of a dead job is recorded, and only a retry of that very job undoes it.

use venturi::JournalEvent::{Completed, Dead};
use venturi::{Limits, OnDead, RetryOutcome, Submit};

use super::chains::{call, dies, in_month_3};
use super::flow::{Flow, Op, step};
use super::handovers::{KEY, then};
use super::*;

/// Lets operators retry all jobs, after the cause of their deaths is gone.
fn retry_all(place: &Place) -> Vec<JournalEvent> {
    place.notes.note("paid");
    call!(place.retry_all(JobFilter::new()));
    call!(place.requeue_all(JobFilter::new()));
    place.work()
}

fn first_child(place: &Place) -> JobId {
    JobId::from(place.value("SELECT min(id) FROM jobs WHERE parent IS NOT NULL").parse::<i64>().expect("an ID"))
}

#[test]
fn no_bulk_retry_revives_a_dead_job_that_was_cancelled() {
    both(|place| {
        for way in ["id", "key", "filter"] {
            let first = place.start_keyed(&in_month_3(&[dies(), step("month 3")]));
            assert_eq!(place.work(), [Completed, Completed, Dead]);
            place.delete_completed();
            match way {
                "id" => assert_eq!(call!(place.cancel(first)), CancelOutcome::AlreadyFinished),
                "key" => assert_eq!(call!(place.cancel_by_key::<Flow>(KEY)), CancelOutcome::AlreadyFinished),
                _ => assert_eq!(call!(place.cancel_all(JobFilter::new().key(KEY))).cancelled, 0),
            }
            assert_eq!(retry_all(place), [], "by {way}");
            let job = place.holder();
            assert!(job.status == JobStatus::Dead && job.cancel_requested_at.is_some(), "{job:?}");
            assert_eq!(place.push(first, "message", 1, None), SignalOutcome::AlreadyFinished);
            assert!(matches!(call!(place.retry(first)), RetryOutcome::Requeued { .. }));
            assert_eq!(place.work(), [Completed]);
            assert_eq!(place.take_notes(), ["month 1", "month 2", "paid", "month 3"]);
        }
    });
}

#[test]
fn the_cancel_of_a_dead_job_reaches_its_children() {
    both(|place| {
        let job = place.start(&[Op::Race(vec![Flow(vec![Op::Nap(DAY)]), Flow(vec![dies()])], false), dies()]);
        place.signal(job, "yes", 1);
        place.work();
        assert_eq!(place.statuses(), "dead pending dead");
        call!(place.cancel(job));
        assert_eq!((retry_all(place), &*place.statuses()), (vec![], "dead cancelled dead"));
    });
}

#[test]
fn a_dead_child_stays_cancelled_when_retention_has_deleted_its_parent() {
    both(|place| {
        let job = place.start(&[Op::Spawn(vec![Flow(vec![dies()]), Flow(vec![Op::Nap(DAY)])])]);
        place.work();
        call!(place.cancel(job));
        call!(place.cleanup(Cleanup::new().cancelled(Duration::ZERO)));
        assert_eq!(retry_all(place), []);
    });
}

#[test]
fn the_cancel_of_a_chain_reaches_the_dead_children_of_its_earlier_jobs() {
    both(|place| {
        let first = place.start(&in_month_3(&[Op::Spawn(vec![Flow(vec![dies()])]), then(&[Op::Nap(DAY)])]));
        place.work();
        place.delete_completed();
        assert_eq!(call!(place.cancel(first)), CancelOutcome::Cancelled);
        assert_eq!((retry_all(place), &*place.statuses()), (vec![], "dead cancelled"));
    });
}

#[test]
fn a_family_comes_back_without_the_child_that_was_cancelled_alone() {
    for (child, status) in [(dies(), "dead"), (Op::Nap(DAY), "cancelled")] {
        for cancels_parent in [false, true] {
            let place = Place::new(Front::Threads);
            let parent = place.start(&[Op::Import(vec![Flow(vec![child.clone()]), Flow(vec![dies()])], false)]);
            place.work();
            call!(place.cancel(first_child(&place)));
            place.work();
            if cancels_parent {
                call!(place.cancel(parent));
            }
            let retried = call!(place.retry(parent));
            assert!(matches!(retried, RetryOutcome::Requeued { children: 1, left_behind: 1, .. }), "{retried:?}");
            assert_eq!(place.statuses(), format!("pending {status} pending"));
        }
    }
}

#[test]
fn a_dead_job_that_is_cancelled_no_longer_stops_its_lane() {
    both(|place| {
        place.queue.set_limits("flow", None, Limits::none().ordered().on_dead(OnDead::Stop)).expect("an answer");
        let [first, _] = [dies(), step("next")].map(|op| call!(place.enqueue(Submit::new(Flow(vec![op])).lane("a"))));
        assert_eq!(place.work(), [Dead]);
        call!(place.cancel(first.id));
        assert_eq!(place.work(), [Completed]);
    });
}

#[test]
fn a_child_that_a_filter_has_cancelled_does_not_come_back_with_its_siblings() {
    both(|place| {
        place.start(&[Op::Import(vec![Flow(vec![Op::Nap(DAY)]), Flow(vec![dies()])], true)]);
        place.work();
        assert_eq!(place.statuses(), "dead cancelled dead");
        place.value(&format!("UPDATE finished SET lane = 'ada' WHERE id = {}", first_child(place)));
        call!(place.cancel_all(JobFilter::new().lane("ada")));
        call!(place.retry_all(JobFilter::new()));
        assert_eq!(place.statuses(), "pending cancelled pending");
    });
}

#[test]
fn a_family_that_one_filter_has_cancelled_comes_back_whole_but_not_unseen() {
    both(|place| {
        let parent = place.start(&[Op::Import(vec![Flow(vec![dies()])], false)]);
        place.work();
        let seen = place.job(parent);
        assert_eq!([0; 2].map(|_| call!(place.cancel_all(JobFilter::new())).dead), [2, 0]);
        place.queue.if_still(seen.status, seen.run_count).retry(parent).expect_err("a conflict");
        call!(place.retry(parent));
        assert_eq!(place.statuses(), "pending pending");
    });
}

#[test]
fn the_cancel_of_a_completed_job_reaches_its_dead_child_which_uses_up_no_limit() {
    both(|place| {
        let parent = place.start(&[Op::Spawn(vec![Flow(vec![dies()])])]);
        place.work();
        place.start(&[dies()]);
        place.work();
        call!(place.cancel(parent));
        call!(place.retry_all(JobFilter::new().limit(1)));
        assert_eq!(place.statuses(), "completed dead pending");
    });
}

#[test]
fn a_retry_tells_of_the_children_that_came_back_before_retention_took_their_parent() {
    test_support::not_on_citus!("it adds a trigger");
    both(|place| {
        let parent = place.start(&[Op::Import(vec![Flow(vec![dies()])], false)]);
        place.work();
        place.value(
            "CREATE FUNCTION retain_nothing() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT
               AS $$ BEGIN DELETE FROM finished WHERE id = NEW.parent; RETURN NULL; END $$;
             CREATE TRIGGER retention AFTER INSERT ON live FOR EACH ROW EXECUTE FUNCTION retain_nothing()",
        );
        assert_eq!(call!(place.retry(parent)), RetryOutcome::ChildrenRequeued(1));
        assert_eq!(place.statuses(), "pending");
    });
}
