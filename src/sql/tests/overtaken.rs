//! Statements that lock a row in one part and change it in another, when the row changes between snapshot and lock.

use std::thread;

use super::*;
use crate::job::lost_claim::ClaimRecovery;
use crate::job::successor::Successor;

const READY: &str = "state = 0, claimed_by = NULL, claim_expires_at = NULL, cancel_requested_at = NULL";
const SCHEDULED: &str = "state = 1, claimed_by = NULL, claim_expires_at = NULL, cancel_requested_at = NULL";
const CLAIMED: &str = "state = 2, claimed_by = 'here:1:me', claim_expires_at = '2020-01-01'";
const CANCELLING: &str =
    "state = 2, claimed_by = 'here:1:me', claim_expires_at = '2020-01-01', cancel_requested_at = now()";

/// Each change of a live job. A request to cancel is never withdrawn.
fn changes() -> impl Iterator<Item = (&'static str, &'static str)> {
    let from = |before| [READY, SCHEDULED, CLAIMED, CANCELLING].map(|after| (before, after));
    [READY, SCHEDULED, CLAIMED].into_iter().flat_map(from).chain([(CANCELLING, CANCELLING)])
}

/// Runs a statement whose snapshot shows a new job as `before`, and whose lock finds it as `after`.
fn overtaken(db: &mut Db, (before, after): (&str, &str), statement: fn(RunId) -> AnyStatement) -> (i64, Reply) {
    let job = db.enqueue_one("a");
    db.run(&format!("UPDATE {{schema}}.live SET run_count = 1, {before} WHERE id = {job}"));
    let statement = statement(RunId { job, run: 1 });
    let mut client = session();
    let pid: i32 = client.query_one("SELECT pg_backend_pid()", &[]).unwrap().get(0);
    // It waits for this lock when it reads its ids.
    let wait = |sql: String, ids: &str| sql.replace(ids, &format!("(SELECT {ids} FROM pg_advisory_xact_lock({pid}))"));
    let sql = db.texts.sql(statement.commands()[0].text).to_string();
    let sql = ["$1::bigint[]", "$2::bigint[]"].into_iter().fold(sql, wait);
    db.run(&format!("BEGIN; SELECT pg_advisory_xact_lock({pid})"));
    let rows = thread::scope(|scope| {
        let asking = scope.spawn(|| client.query_typed(&sql, &typed(&statement.commands()[0].params)));
        while !db.value::<bool>(&format!("SELECT pg_blocking_pids({pid}) <> '{{}}'")) {
            assert!(!asking.is_finished(), "{statement:?} did not wait");
        }
        db.run(&format!("UPDATE {{schema}}.live SET {after} WHERE id = {job}; COMMIT"));
        asking.join().unwrap().unwrap_or_else(|error| panic!("{statement:?}, from {before} to {after}: {error:?}"))
    });
    (job, statement.read(&[ReadRow::all(rows)]).unwrap())
}

fn touch(id: RunId) -> Touch {
    Touch {
        ids: vec![id.job],
        statuses: vec![JobStatus::Pending, JobStatus::Claimed],
        runs: Vec::new(),
        patient: true,
        by: None,
    }
}

#[test]
fn a_cancel_reaches_a_job_that_changes_at_that_moment() {
    let mut db = Db::new();
    for change in changes() {
        let (job, reply) = overtaken(&mut db, change, |id| Cancel(touch(id)).into());
        let answers = reply.take::<Cancel>().unwrap();
        let (answer, stored) = match change.1 {
            CLAIMED | CANCELLING => {
                (Touched::Outcome(CancelOutcome::Requested, None), "cancel_requested_at IS NOT NULL")
            }
            _ => (Touched::Outcome(CancelOutcome::Cancelled, None), "status = 'cancelled'"),
        };
        assert_eq!(answers, [(job, answer)], "{change:?}");
        assert!(db.value::<bool>(&format!("SELECT {stored} FROM {{schema}}.jobs WHERE id = {job}")), "{change:?}");
    }
}

#[test]
fn no_statement_fails_or_drops_a_cancel_because_its_job_changes_at_that_moment() {
    let statements: [fn(RunId) -> AnyStatement; 4] = [
        |id| RunNow::new(touch(id)).into(),
        |id| Renew { worker: ME.into(), rows: vec![(id, 60.0)] }.into(),
        |id| {
            Recover {
                rows: vec![ClaimRecovery {
                    resets: false,
                    id,
                    claimed_by: ME.into(),
                    dead: false,
                    suspect: false,
                    delay: 0.0,
                }],
            }
            .into()
        },
        |id| settlement(ME, vec![bare(id, JournalEvent::Retried)]).into(),
    ];
    let mut db = Db::new();
    for (statement, change) in changes().flat_map(|change| statements.map(|it| (it, change))) {
        let (job, reply) = overtaken(&mut db, change, statement);
        let ends = "SELECT status = 'cancelled' OR cancel_requested_at IS NOT NULL FROM {schema}.jobs";
        let ends: bool = db.value(&format!("{ends} WHERE id = {job}"));
        assert_eq!(ends, change.1 == CANCELLING, "{change:?}: {reply:?}");
    }
}

#[test]
fn a_job_whose_lease_is_renewed_as_it_hands_over_has_one_successor() {
    fn hand_over(id: RunId) -> SettleAndClaim {
        let successor = Some(Box::new(Successor { kind: "next", payload: json("1"), lane: None }));
        settlement(ME, vec![Settlement { successor, ..bare(id, JournalEvent::Completed) }])
    }
    let mut db = Db::new();
    let live_kinds = "SELECT array_agg(kind ORDER BY id) FROM {schema}.live";
    let (job, _) = overtaken(&mut db, (CLAIMED, CLAIMED), |id| hand_over(id).into());
    assert_eq!(db.value::<Vec<String>>(live_kinds), ["a"]);
    db.ask(hand_over(RunId { job, run: 1 }));
    assert_eq!(db.value::<Vec<String>>(live_kinds), ["next"]);
}
