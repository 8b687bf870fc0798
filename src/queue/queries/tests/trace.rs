//! The context of a job's trace: how it comes to its row, and that it stays there.

use crate::job::journal::JournalEvent;
use crate::job::lost_claim::ClaimRecovery;
use crate::job::submit::NewJob;
use crate::sql::tests::*;

const TRACE: &str = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

fn traced(kind: &str) -> NewJob {
    NewJob { trace: Some(TRACE.into()), ..job(kind) }
}

impl Db {
    fn trace(&mut self, id: i64) -> Option<String> {
        self.value(&format!("SELECT trace FROM {{schema}}.jobs WHERE id = {id}"))
    }

    /// Claims the one job that there is; with its context.
    fn claim_traced(&mut self) -> (RunId, Option<String>) {
        let reply = self.claim(claim(ME));
        let [job] = reply.jobs.as_slice() else { panic!("{reply:?}") };
        (job.id, job.trace.as_deref().map(str::to_owned))
    }

    fn complete_inside(&mut self, id: RunId) {
        let complete = Complete {
            worker: ME.into(),
            id,
            note: None,
            attachment: None,
            slot_wait: 0.0,
            lease: None,
            next_jobs: None,
        };
        let reply = ask_inside(&mut self.client, &self.texts, &complete);
        assert!(matches!(reply, Ok(Settled::Accepted)));
    }

    fn end(&mut self, settlement: Settlement) {
        assert_eq!(self.settle_one(ME, settlement), Settled::Accepted);
    }

    fn recover_one(&mut self, id: RunId, dead: bool) {
        self.expire();
        let row = ClaimRecovery { resets: false, id, claimed_by: ME.into(), dead, suspect: false, delay: 0.0 };
        let rows = self.ask(Recover { rows: vec![row] });
        assert_eq!(rows.len(), 1);
    }

    fn touch(&mut self, operation: fn(Touch) -> AnyStatement, id: i64, status: JobStatus) {
        self.ask(operation(Touch { ids: vec![id], statuses: vec![status], runs: Vec::new(), patient: true, by: None }));
    }
}

#[test]
fn a_job_keeps_its_context_to_whatever_end_and_through_every_return() {
    type End = (&'static str, fn(&mut Db, RunId));
    let ends: [End; 9] = [
        ("retried", |db, id| db.end(bare(id, JournalEvent::Retried))),
        ("released", |db, id| db.end(bare(id, JournalEvent::Released))),
        ("recovered", |db, id| db.recover_one(id, false)),
        ("completed", |db, id| db.end(bare(id, JournalEvent::Completed))),
        ("completed briefly", |db, id| drop(db.ask(brief(vec![bare(id, JournalEvent::Completed)], false)))),
        ("completed by itself", |db, id| db.complete_inside(id)),
        ("dead", |db, id| db.end(bare(id, JournalEvent::Dead))),
        ("dead at the backstop", |db, id| db.recover_one(id, true)),
        ("cancelled", |db, id| {
            db.end(bare(id, JournalEvent::Paused));
            db.touch(|touch| Cancel(touch).into(), id.job, JobStatus::Pending);
        }),
    ];
    for (end, act) in ends {
        let mut db = Db::new();
        let id = db.enqueue(vec![traced("a")])[0];
        let (run, trace) = db.claim_traced();
        assert_eq!((run.job, trace.as_deref()), (id, Some(TRACE)));
        act(&mut db, run);
        assert_eq!(db.trace(id).as_deref(), Some(TRACE), "{end}");
        let finished = "SELECT count(*) FROM {schema}.finished";
        if db.value::<i64>(finished) == 1 {
            let status: i16 = db.value("SELECT status FROM {schema}.finished");
            db.touch(|touch| Requeue::new(touch).into(), id, JobStatus::from_code(status).unwrap());
        }
        assert_eq!(db.claim_traced().1.as_deref(), Some(TRACE), "{end}, and claimed again");
    }
}

#[test]
fn whoever_enqueues_in_a_transaction_may_name_the_context_for_all_its_jobs() {
    test_support::not_on_citus!("the trace context of a transaction does not reach the node");
    let mut db = Db::new();
    let by_hand = "INSERT INTO {schema}.live (kind, payload) VALUES ('a', '1') RETURNING id";
    let function = "SELECT {schema}.enqueue('a')";
    let ways = [function, "SELECT {schema}.enqueue('a', dedup_key => 'l')", by_hand];
    for (set, expected) in [
        (format!("SET LOCAL venturi.trace = '{TRACE}'"), Some(TRACE)),
        ("SET LOCAL venturi.trace = ''".to_owned(), None),
        (format!("SET LOCAL venturi.trace = '{}'", "x".repeat(513)), None),
        (r"SET LOCAL venturi.trace = E'a\nb'".to_owned(), None),
        ("SELECT".to_owned(), None),
    ] {
        db.run(&format!("BEGIN; {set}"));
        let ids: Vec<i64> = ways.iter().map(|sql| db.value(sql)).collect();
        db.run("COMMIT");
        for (id, way) in ids.iter().zip(ways) {
            assert_eq!(db.trace(*id).as_deref(), expected, "{set}: {way}");
        }
        let after: i64 = db.value(function);
        assert_eq!(db.trace(after), None, "after the transaction");
        db.run("DELETE FROM {schema}.live");
    }
}

#[test]
fn a_context_follows_what_becomes_of_the_two_jobs_that_merge() {
    let mut db = Db::new();
    let sql = "SELECT e.id, e.version FROM {schema}.enqueue_keyed('a', '1', 1, 0, NULL, 'k', $1, $2, NULL, NULL, true, false, $3) e";
    let sql = db.render(sql);
    let (old, new) = (Some("old"), Some("new"));
    for (decision, stored, given, expected) in [
        ("keep", old, new, old),
        ("keep", None, new, None),
        ("replace", old, new, new),
        ("replace", old, None, old),
        ("replace", old, Some(""), old),
        ("with", old, new, new),
        ("with", old, None, old),
        ("with", None, new, new),
    ] {
        let mut ask = |decision: Option<&str>, expected: Option<&str>, trace: Option<&str>| {
            let row = db.client.query_one(&sql, &[&decision, &expected, &trace]).unwrap();
            (row.get::<_, i64>("id"), row.get::<_, Option<String>>("version"))
        };
        let (id, _) = ask(None, None, stored);
        let (_, version) = ask(None, None, None);
        let (merged, _) = ask(Some(decision), version.as_deref(), given);
        assert_eq!(merged, id);
        assert_eq!(db.trace(id).as_deref(), expected, "{decision} {stored:?} {given:?}");
        db.run("DELETE FROM {schema}.live");
    }
    let error = db.client.query_one(&sql, &[&None::<&str>, &None::<&str>, &"x".repeat(513)]).unwrap_err();
    assert_eq!(error.code().unwrap().code(), "22023");
}
