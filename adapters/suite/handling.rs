//! Steps and completions in the client's transaction.

use test_support::wait::until;
use venturi::{ErrorKind, JobStatus};

use super::stage::{Stage, query, sql_client};
use super::tasks::Order;
use super::tour::tour;
use super::worker::{Handle, Returned, Worker};
use crate::client;

pub(super) const STEP: Handle =
    |order, context, connection| Box::pin(async move { client::step(connection, context, &order.0).await.map(drop) });
pub(super) const COMPLETE: Handle = |_, context, connection| Box::pin(client::complete(connection, context, "done"));

#[test]
fn awkward_text_comes_back_unchanged_and_a_replay_repeats_no_step() {
    tour(&Stage::new());
}

#[test]
fn a_job_stays_completed_if_its_handler_fails_after_the_commit() {
    let stage = Stage::new();
    let id = stage.enqueue(Order::plain());
    let worker = Worker::start(&stage, |order, context, connection| {
        Box::pin(async move { COMPLETE(order, context, connection).await.and(Err("too late".into())) })
    });
    assert_eq!(worker.next(), Returned::Failed("too late".to_owned()));
    drop(worker);
    assert_eq!((stage.job(id).status, stage.job(id).run_count), (JobStatus::Completed, 1));
    assert_eq!(stage.effects(), ["completion in run 1"]);
}

#[test]
fn a_step_whose_commit_fails_is_done_again() {
    assert_eq!(effects_after_a_failed_commit(STEP), ["step in run 2"]);
}

#[test]
fn a_completion_whose_commit_fails_is_done_again() {
    assert_eq!(effects_after_a_failed_commit(COMPLETE), ["completion in run 2"]);
}

fn effects_after_a_failed_commit(handle: Handle) -> Vec<String> {
    let stage = Stage::new();
    stage.sql(
        "CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'no commit'; END $$;
         CREATE CONSTRAINT TRIGGER refuse AFTER INSERT ON effect INITIALLY DEFERRED
         FOR EACH ROW WHEN (NEW.what LIKE '% run 1') EXECUTE FUNCTION refuse()",
    );
    stage.enqueue(Order::plain());
    let worker = Worker::start(&stage, handle);
    let first = worker.next();
    assert!(matches!(&first, Returned::Failed(why) if why.contains("no commit")), "{first:?}");
    assert_eq!(worker.next(), Returned::Done);
    stage.effects()
}

#[test]
fn a_run_that_has_lost_its_claim_stores_no_step() {
    assert_eq!(effects_after_a_lost_claim(STEP), ["step in run 2"]);
}

#[test]
fn a_run_that_has_lost_its_claim_completes_no_job() {
    assert_eq!(effects_after_a_lost_claim(COMPLETE), ["completion in run 2"]);
}

/// The first run loses its claim while its effect waits for a lock.
fn effects_after_a_lost_claim(handle: Handle) -> Vec<String> {
    let stage = Stage::new();
    stage.enqueue(Order::plain());
    let mut locker = sql_client(&stage.url);
    query(&mut locker, "BEGIN; LOCK effect");
    let worker = Worker::start(&stage, handle);
    let waiting = "SELECT pid FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'relation' \
                   AND query LIKE 'INSERT INTO effect%'";
    until("the handler waits", || !stage.sql(waiting).is_empty());
    stage.take_jobs_back();
    query(&mut locker, "COMMIT");
    assert_eq!([worker.next(), worker.next()], [Returned::Refused(ErrorKind::ClaimLost), Returned::Done]);
    stage.effects()
}
