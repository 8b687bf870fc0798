//! Jobs that are completed in transactions of their handlers.
#![allow(clippy::disallowed_methods, clippy::cast_possible_truncation, reason = "the bans are for the library")]

use crate::job::journal::JournalEvent;
use crate::job::lost_claim::ClaimRecovery;
use crate::sql::tests::*;

fn completion(worker: &str, id: RunId) -> Complete {
    let (note, attachment) = (Some("paid".into()), Some(json("[7]")));
    Complete { worker: worker.into(), id, note, attachment, slot_wait: 0.0, lease: None, next_jobs: None }
}

fn complete(client: &mut impl GenericClient, texts: &Texts, worker: &str, id: RunId) -> Settled {
    ask_inside(client, texts, &completion(worker, id)).unwrap()
}

#[test]
fn a_completion_counts_when_its_transaction_is_committed() {
    let mut db = Db::new();
    let id = db.claimed_one(ME);
    let texts = db.texts.clone();
    for commit in [false, true] {
        let mut transaction = db.client.transaction().unwrap();
        assert_eq!(complete(&mut transaction, &texts, ME, id), Settled::Accepted);
        if commit { transaction.commit() } else { transaction.rollback() }.unwrap();
        assert_eq!(db.job(id.job).status, if commit { "completed" } else { "claimed" });
    }
    let row = db.job(id.job);
    assert_eq!((row.note.as_deref(), row.attachment.as_deref(), row.runs), (Some("paid"), Some("[7]"), 1));
    assert_eq!(row.outcome.as_deref(), Some("completed"));
}

#[test]
fn a_completion_is_refused_unless_the_claim_is_still_this_runs() {
    let mut db = Db::new();
    let (id, texts) = (db.claimed_one(ME), db.texts.clone());
    assert_eq!(complete(&mut db.client, &texts, OTHER, id), Settled::Refused);
    assert_eq!(complete(&mut db.client, &texts, ME, RunId { run: 2, ..id }), Settled::Refused);
    assert_eq!(complete(&mut db.client, &texts, ME, RunId { job: 99, ..id }), Settled::Refused);
    assert_eq!(db.job(id.job).status, "claimed");
    db.settle_one(ME, bare(id, JournalEvent::Paused));
    assert_eq!(complete(&mut db.client, &texts, ME, id), Settled::Refused);
}

#[test]
fn the_limit_on_silence_ends_with_its_transaction_and_takes_the_longest_lease() {
    test_support::not_on_citus!("the limit is set on the schema's node");
    const SHOW: &str = "SHOW idle_in_transaction_session_timeout";
    let mut db = Db::new();
    db.run("SET idle_in_transaction_session_timeout = 0");
    for (lease, shown) in [(None, "0"), (Some(900.0), "15min"), (Some(365.0 * 86_400.0), "2147483647ms")] {
        let mut transaction = db.client.transaction().unwrap();
        ask_inside(&mut transaction, &db.texts, &LimitSilence(lease)).unwrap();
        assert_eq!(transaction.query_one(SHOW, &[]).unwrap().get::<_, &str>(0), shown);
        transaction.commit().unwrap();
        assert_eq!(db.value::<String>(SHOW), "0");
    }
}

#[test]
fn a_run_that_completes_its_job_twice_is_told_so() {
    let mut db = Db::new();
    let (id, texts) = (db.claimed_one(ME), db.texts.clone());
    let mut transaction = db.client.transaction().unwrap();
    assert_eq!(complete(&mut transaction, &texts, ME, id), Settled::Accepted);
    assert_eq!(complete(&mut transaction, &texts, ME, id), Settled::Completed);
    transaction.commit().unwrap();
    assert_eq!(complete(&mut db.client, &texts, ME, id), Settled::Completed);
}

#[test]
fn a_completion_stands_whatever_the_run_says_later() {
    let mut db = Db::new();
    let texts = db.texts.clone();
    for (outcome, answer) in [
        (JournalEvent::Completed, Settled::Landed),
        (JournalEvent::Retried, Settled::Completed),
        (JournalEvent::Dead, Settled::Completed),
        (JournalEvent::Paused, Settled::Completed),
        (JournalEvent::Released, Settled::Completed),
    ] {
        let id = db.claimed_one(ME);
        complete(&mut db.client, &texts, ME, id);
        assert_eq!(db.settle_one(ME, bare(id, outcome)), answer, "{outcome:?}");
        assert_eq!(db.settle_one(OTHER, bare(id, outcome)), Settled::Refused, "{outcome:?} of another");
        assert_eq!(db.job(id.job).status, "completed");
    }
}

#[test]
fn a_job_that_is_to_be_cancelled_can_still_be_completed() {
    let mut db = Db::new();
    let (id, texts) = (db.claimed_one(ME), db.texts.clone());
    db.request_cancel(id.job);
    assert_eq!(complete(&mut db.client, &texts, ME, id), Settled::Accepted);
    assert_eq!(db.job(id.job).status, "completed");
}

/// Nobody who might meet an open completion waits for it.
#[test]
fn an_open_completion_keeps_nobody_waiting() {
    let mut db = Db::new();
    let (open, free, texts) = (db.claimed_one(ME), db.claimed_one(ME), db.texts.clone());
    db.expire();
    let mut second = session();
    let mut transaction = second.transaction().unwrap();
    complete(&mut transaction, &texts, ME, open);
    let renew = Renew { worker: ME.into(), rows: vec![(open, 60.0), (free, 60.0)] };
    assert!(matches!(db.ask(renew), (rows, _) if rows == [(free, false)]));
    assert_eq!(db.settle_one(ME, bare(open, JournalEvent::Retried)), Settled::Busy);
    let recovery =
        ClaimRecovery { resets: false, id: open, claimed_by: ME.into(), dead: false, suspect: false, delay: 0.0 };
    assert!(db.ask(Recover { rows: vec![recovery] }).is_empty());
    transaction.commit().unwrap();
    assert_eq!(db.job(open.job).status, "completed");
    assert_eq!(db.settle_one(ME, bare(open, JournalEvent::Retried)), Settled::Completed);
}

/// The row has changed between the transaction's snapshot and its lock, but not its claim.
#[test]
fn a_renewal_in_between_does_not_disturb_a_completion() {
    let mut db = Db::new();
    let (id, texts) = (db.claimed_one(ME), db.texts.clone());
    let mut second = session();
    let mut transaction = second.transaction().unwrap();
    transaction.query_one("SELECT 1", &[]).unwrap();
    db.ask(Renew { worker: ME.into(), rows: vec![(id, 60.0)] });
    assert_eq!(complete(&mut transaction, &texts, ME, id), Settled::Accepted);
    transaction.commit().unwrap();
}

#[test]
fn a_batch_is_completed_as_a_whole_or_says_why_not() {
    let mut db = Db::new();
    let [first, second, done] = [(); 3].map(|()| db.claimed_one(ME));
    db.ask(completion(ME, done));
    let lost = RunId { run: 2, ..second };
    for (other, answer, status) in [
        (lost, Settled::Refused, "claimed"),
        (done, Settled::Completed, "claimed"),
        (second, Settled::Accepted, "completed"),
    ] {
        assert_eq!(db.ask(CompleteAll(vec![completion(ME, first), completion(ME, other)])), answer);
        assert_eq!(db.job(first.job).status, status);
    }
}

#[test]
fn a_stored_step_says_whether_the_next_one_may_begin() {
    let mut db = Db::new();
    let [held, cancelled, locked, lost, forgetful] = [(); 5].map(|()| db.claimed_one(ME));
    db.request_cancel(cancelled.job);
    db.run(&format!("INSERT INTO {{schema}}.wake (job_id, xid, at, cancels) VALUES ({}, 1, now(), true)", locked.job));
    let mut steps = Vec::from([locked, cancelled, held, RunId { run: 2, ..lost }].map(|id| step_result(id, "b")));
    steps.push(StepResult { last_step: Some("a".into()), ..step_result(forgetful, "b") });
    for stored in [StepAnswer::Stored, StepAnswer::Earlier(Some(json("1")))] {
        let answers = db.ask(StoreSteps { worker: ME.into(), steps: steps.clone() });
        let answers = answers.iter().map(|(answer, claim)| (answer, claim.is_some_and(|claim| claim.lease > 0.0)));
        let lost = (&StepAnswer::Lost, false);
        let expected = [(&stored, false), (&stored, false), (&stored, true), lost, lost];
        assert_eq!(format!("{:?}", Vec::from_iter(answers)), format!("{expected:?}"));
    }
}

#[test]
fn a_call_without_a_transaction_block_has_the_short_wait_in_its_function() {
    let mut db = Db::new();
    let short = LockWait::Short.setting().unwrap().split('\'').nth(1).unwrap();
    for text in samples().iter().flat_map(|it| it.commands()).map(|it| it.text).filter(|text| text.waits_briefly) {
        let sql = format!(
            "SELECT 'lock_timeout={short}' = ANY (proconfig) FROM pg_proc WHERE oid = E'{{schema_in_text}}.{text:?}'::regproc"
        );
        assert!(db.value::<bool>(&sql), "{text:?}");
    }
}
