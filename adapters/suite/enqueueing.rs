//! Jobs and signals in the client's transaction.

use venturi::{Effect, ErrorKind, JobStatus, SignalOutcome, Submit};

use super::stage::{End, Stage, execute};
use super::tasks::{Lines, Order};
use super::worker::{Returned, Worker};
use crate::Enqueue;
use crate::front::{self, wait};

const ORDERED: &str = "INSERT INTO effect (what) VALUES ('ordered')";
/// One more than a statement takes.
const MANY: usize = 10_001;

#[test]
fn a_transaction_enqueues_without_a_queue() {
    let stage = Stage::new();
    for end in [End::RollBack, End::Commit] {
        stage.transaction(end, |tx| {
            wait(tx.0.enqueue(Order::plain())).unwrap();
            wait(tx.0.enqueue(Submit::new(Order::plain()).lane("acme"))).unwrap();
            assert_eq!(stage.count_jobs(), 0);
        });
    }
    assert_eq!(stage.sql("SELECT concat(kind, ' ', lane) FROM venturi.jobs ORDER BY id"), ["order ", "order acme"]);
}

#[test]
fn a_job_appears_with_the_commit() {
    let stage = Stage::new();
    let id = stage.transaction(End::Commit, |tx| {
        execute(tx, ORDERED);
        let id = wait(stage.queue.enqueue_with(tx, Order::plain())).unwrap().id;
        assert_eq!(stage.count_jobs(), 0);
        id
    });
    assert_eq!(stage.job(id).status, JobStatus::Pending);
    assert_eq!(stage.effects(), ["ordered"]);
}

#[test]
fn a_rollback_leaves_no_job() {
    let stage = Stage::new();
    stage.transaction(End::RollBack, |tx| {
        execute(tx, ORDERED);
        wait(stage.queue.enqueue_with(tx, Order::plain())).unwrap();
        wait(stage.queue.enqueue_with(tx, Lines::of(1))).unwrap();
        wait(stage.queue.enqueue_many_with(tx, [Order::plain(), Order::plain()])).unwrap();
    });
    assert_eq!((stage.count_jobs(), stage.effects().len()), (0, 0));
}

#[test]
fn tasks_with_one_key_are_merged_by_their_own_function() {
    let stage = Stage::new();
    let enqueue = |end, line| stage.transaction(end, |tx| wait(stage.queue.enqueue_with(tx, Lines::of(line))).unwrap());
    let all = [1, 2, 3].map(|line| enqueue(End::Commit, line));
    assert_eq!(all.each_ref().map(|it| it.effect), [Effect::Inserted, Effect::Merged, Effect::Merged]);
    enqueue(End::RollBack, 4);
    assert_eq!(stage.job(all[0].id).payload::<Lines>().unwrap().0, [1, 2, 3]);
    assert_eq!(stage.count_jobs(), 1);
}

#[test]
fn tasks_of_one_call_are_merged_in_their_order() {
    let stage = Stage::new();
    let all = stage.transaction(End::Commit, |tx| wait(stage.queue.enqueue_many_with(tx, [1, 2, 3].map(Lines::of))));
    assert_eq!(stage.job(all.unwrap()[2].id).payload::<Lines>().unwrap().0, [1, 2, 3]);
    assert_eq!(stage.count_jobs(), 1);
}

#[test]
fn a_job_keeps_its_lane() {
    let stage = Stage::new();
    let ids = [stage.enqueue(Submit::new(Order::plain()).lane("ada")), stage.enqueue(Order::plain())];
    assert_eq!(ids.map(|id| stage.job(id).lane), [Some("ada".to_owned()), None]);
}

#[test]
fn a_bulk_is_stored_whole_and_answered_in_order() {
    let stage = Stage::new();
    let orders = (0..MANY).map(|nth| Order(Some(nth.to_string())));
    let all = stage.transaction(End::Commit, |tx| wait(stage.queue.enqueue_many_with(tx, orders))).unwrap();
    let answered: Vec<_> = all.iter().enumerate().map(|(nth, it)| format!("{} \"{nth}\"", it.id)).collect();
    assert_eq!(answered.len(), MANY);
    assert!(stage.sql("SELECT id || ' ' || payload FROM venturi.jobs ORDER BY id") == answered);
}

#[test]
fn a_bulk_whose_last_job_is_refused_stores_none_and_the_transaction_goes_on() {
    let stage = Stage::new();
    stage.sql("ALTER TABLE venturi.live ADD CONSTRAINT refuses CHECK (lane <> 'last')");
    let orders = (1..=MANY).map(|nth| Submit::new(Order::plain()).lane(if nth == MANY { "last" } else { "early" }));
    stage.transaction(End::Commit, |tx| {
        execute(tx, ORDERED);
        let error = wait(stage.queue.enqueue_many_with(tx, orders)).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::Database, "{error}");
        assert!(error.to_string().contains("SQLSTATE 23514"), "{error}");
        wait(stage.queue.enqueue_with(tx, Lines::of(1))).unwrap();
    });
    assert_eq!(stage.sql("SELECT kind FROM venturi.jobs"), ["lines"]);
    assert_eq!(stage.effects(), ["ordered"]);
}

#[test]
fn only_a_committed_signal_reaches_its_job() {
    let stage = Stage::new();
    let id = stage.enqueue(Order::plain());
    let worker = Worker::start(&stage, |_, context, _| {
        Box::pin(async move {
            let value = front::signal(context, "paid").await?.flatten();
            if value.as_deref() == Some("committed") { Ok(()) } else { Err(format!("{value:?} has come").into()) }
        })
    });
    assert_eq!(worker.next(), Returned::Waits);
    for (end, value) in [(End::RollBack, "rolled back"), (End::Commit, "committed")] {
        let sent = stage.transaction(end, |tx| wait(stage.queue.signal_with(tx, id, "paid", &value)));
        assert_eq!(sent.unwrap(), SignalOutcome::Sent);
    }
    assert_eq!(worker.next(), Returned::Done);
}
