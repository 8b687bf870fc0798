//! Calls with a once key.

use crate::job::journal::JournalEvent;
use crate::sql::tests::*;

impl Db {
    fn repeat(&mut self, more: &str) -> i64 {
        self.value(&format!("SELECT {{schema}}.enqueue('a', once_key => 'k', once_for => 60{more})"))
    }

    /// Makes the remembered calls older.
    fn age_calls(&mut self, seconds: u32) {
        self.run(&format!("UPDATE {{schema}}.once SET expires_at = expires_at - interval '{seconds} s'"));
    }

    fn jobs(&mut self) -> i64 {
        self.value("SELECT count(*) FROM {schema}.jobs")
    }
}

#[test]
fn a_repeated_call_finds_the_first_job_and_writes_nothing() {
    let mut db = Db::new();
    let first = db.repeat("");
    assert_eq!(db.repeat(", payload => '2', priority => 0"), first);
    let run = db.claim_one(ME, first);
    assert_eq!(db.repeat(""), first, "it runs");
    db.settle_one(ME, bare(run, JournalEvent::Completed));
    assert_eq!(db.repeat(""), first, "it has ended");
    db.run("DELETE FROM {schema}.finished");
    assert_eq!(db.repeat(""), first, "it was deleted");
    assert_eq!((db.jobs(), db.value::<i64>("SELECT count(*) FROM {schema}.journal")), (0, 0));
}

#[test]
fn a_call_is_remembered_for_its_period_and_repetitions_do_not_extend_it() {
    test_support::not_on_citus!("it changes rows in a way that only the node could");
    let mut db = Db::new();
    let first = db.repeat("");
    db.age_calls(50);
    assert_eq!(db.repeat(""), first);
    db.age_calls(11);
    let second = db.repeat("");
    assert_ne!(second, first);
    assert_eq!(db.repeat(""), second, "the new call begins a new period");
    assert_eq!(db.value::<i64>("SELECT count(*) FROM {schema}.once"), 1);
}

#[test]
fn each_kind_has_its_own_once_keys_and_they_are_no_dedup_keys() {
    let mut db = Db::new();
    let first = db.repeat("");
    for other in
        ["'b', once_key => 'k', once_for => 60", "'a', once_key => 'K', once_for => 60", "'a', dedup_key => 'k'", "'a'"]
    {
        assert_ne!(db.value::<i64>(&format!("SELECT {{schema}}.enqueue({other})")), first, "{other}");
    }
}

#[test]
fn absurd_periods_are_brought_into_range() {
    let mut db = Db::new();
    for (period, seconds) in [("'Infinity'", 3_153_600_000.0), ("1e300", 3_153_600_000.0), ("-5", 0.0), ("0", 0.0)] {
        db.rows(&format!("SELECT {{schema}}.enqueue('a', once_key => 'k', once_for => {period})"));
        let left: f64 = db.value("SELECT extract(epoch FROM expires_at - now())::float8 FROM {schema}.once");
        assert!((left - seconds).abs() < 20.0, "{period}: {left}");
        db.run("DELETE FROM {schema}.once");
    }
}

#[test]
fn a_call_that_is_rolled_back_leaves_no_mark() {
    let mut db = Db::new();
    db.run("BEGIN");
    let first = db.repeat("");
    assert_eq!(db.repeat(""), first, "within the transaction");
    db.run("ROLLBACK");
    assert_ne!(db.repeat(""), first);
    assert_eq!(db.jobs(), 1);
}

#[test]
fn a_task_that_is_merged_is_remembered_as_the_job_that_it_became_part_of() {
    let mut db = Db::new();
    let pending: i64 = db.value("SELECT {schema}.enqueue('a', dedup_key => 'd')");
    for way in ["keep", "replace"] {
        assert_eq!(db.repeat(&format!(", dedup_key => 'd', on_duplicate => '{way}'")), pending);
        db.claim_one(ME, pending);
        // A repetition is no duplicate, so it does not look for the dedup key.
        assert_eq!(db.repeat(", dedup_key => 'd'"), pending);
        db.run(
            "DELETE FROM {schema}.once; UPDATE {schema}.live SET state = 0, claimed_by = NULL, claim_expires_at = NULL",
        );
    }
    assert_eq!((db.jobs(), db.history(pending).len()), (1, 2));
}

#[test]
fn a_round_that_changes_nothing_remembers_nothing() {
    let mut db = Db::new();
    db.rows("SELECT {schema}.enqueue('a', dedup_key => 'd')");
    let round = "SELECT answer FROM {schema}.enqueue_keyed('a', '1', 1, 0, NULL, 'd', NULL, NULL, NULL, NULL, false, false, NULL, \
                 NULL, 'k', 60)";
    assert_eq!(db.value::<String>(round), "changed");
    assert_eq!(db.value::<i64>("SELECT count(*) FROM {schema}.once"), 0);
}

#[test]
fn who_does_not_wait_is_told_that_another_transaction_makes_the_same_call() {
    let mut db = Db::new();
    let mut other = session();
    let call = db.render(
        "SELECT answer, id FROM {schema}.enqueue_keyed('a', '1', 1, 0, NULL, NULL, NULL, NULL, NULL, NULL, false, false, NULL, \
         NULL, 'k', 60)",
    );
    let answer = |client: &mut Client| {
        let row = client.query_one(&call, &[]).unwrap();
        (row.get::<_, String>(0), row.get::<_, Option<i64>>(1))
    };
    other.batch_execute("BEGIN").unwrap();
    let first = answer(&mut other);
    assert_eq!(answer(&mut db.client), ("busy".to_owned(), None));
    other.batch_execute("COMMIT").unwrap();
    assert_eq!(answer(&mut db.client), ("repeated".to_owned(), first.1));
}

#[test]
fn twenty_sessions_that_repeat_a_call_store_one_job() {
    let mut db = Db::new();
    let sql = db.render("SELECT {schema}.enqueue('a', once_key => 'k', once_for => 60)");
    let ids: std::collections::BTreeSet<i64> = std::thread::scope(|scope| {
        let call = || scope.spawn(|| session().query_one(&sql, &[]).unwrap().get(0));
        let callers: Vec<_> = (0..20).map(|_| call()).collect();
        callers.into_iter().map(|caller| caller.join().unwrap()).collect()
    });
    assert_eq!((ids.len(), db.jobs()), (1, 1));
}

#[test]
fn only_expired_once_keys_are_deleted_the_oldest_first_and_not_more_than_asked() {
    let mut db = Db::new();
    db.run(
        "INSERT INTO {schema}.once (kind, key, job_id, expires_at) \
         SELECT 'a', n::text, n, now() + make_interval(secs => n * 10 - 55) FROM generate_series(1, 10) n",
    );
    let mut clean = |from, most| db.ask(CleanupOnce { from, most });
    let first = clean(f64::NEG_INFINITY, 3);
    assert_eq!(first.jobs, 3);
    assert_eq!(clean(first.reached.unwrap(), 100).jobs, 2);
    assert_eq!(clean(f64::NEG_INFINITY, 100), Deleted { jobs: 0, reached: None, has_reports: false });
    assert_eq!(db.value::<i64>("SELECT min(job_id) FROM {schema}.once"), 6);
}

#[test]
fn signal_ids_requeue_markers_and_form_tokens_are_deleted_when_they_have_expired() {
    let mut db = Db::new();
    for time in ["now() - interval '1 hour'", "now() + interval '1 hour'"] {
        let name = format!("({time} > now())::text");
        db.run(&format!("INSERT INTO {{schema}}.kept_signal_id VALUES ({time}, true, {name}, '')"));
        db.run(&format!("INSERT INTO {{schema}}.requeue_marker VALUES (1, {time} - interval '2 years', {name}, 'k')"));
        db.run(&format!("INSERT INTO {{schema}}.form_token VALUES ({time}, {name})"));
    }
    assert_eq!(db.ask(CleanupOnce { from: f64::NEG_INFINITY, most: 100 }).jobs, 1);
    for (table, column) in [("kept_signal_id", "kind"), ("requeue_marker", "kind"), ("form_token", "token")] {
        assert_eq!(db.value::<String>(&format!("SELECT string_agg({column}, ' ') FROM {{schema}}.{table}")), "true");
    }
}

#[test]
fn a_key_finds_a_job_that_was_dead_or_cancelled_at_the_end_of_its_period() {
    test_support::not_on_citus!("it changes rows in a way that only the node could");
    let mut db = Db::new();
    let enqueue = |db: &mut Db, key| {
        db.value::<i64>(&format!("SELECT {{schema}}.enqueue('a', once_key => '{key}', once_for => 0)"))
    };
    let clean_up_later = |db: &mut Db| {
        db.run("UPDATE {schema}.once SET expires_at = expires_at - interval '2 days'");
        db.ask(CleanupOnce { from: f64::NEG_INFINITY, most: 100 });
    };
    let touch = |ids| Touch { ids, statuses: JobStatus::ALL.to_vec(), runs: Vec::new(), patient: true, by: None };
    let [dead, taken, deleted, _] = ["dead", "taken", "deleted", "completed"].map(|key| {
        let id = enqueue(&mut db, key);
        let run = db.claim_one(ME, id);
        db.settle_one(ME, bare(run, if key == "completed" { JournalEvent::Completed } else { JournalEvent::Dead }));
        id
    });
    let cancelled = enqueue(&mut db, "cancelled");
    db.ask(Cancel(touch(vec![cancelled])));
    clean_up_later(&mut db);
    db.ask(Delete(touch(vec![deleted])));
    clean_up_later(&mut db);
    let later = enqueue(&mut db, "taken");
    db.ask(Requeue::new(touch(vec![dead, cancelled, taken])));
    for key in ["dead", "cancelled", "taken"] {
        assert_eq!(db.value::<String>(&format!("SELECT {{schema}}.signal_key('a', '{key}', 'paid', '1')")), "sent");
    }
    assert_eq!(
        db.value::<Vec<i64>>("SELECT array_agg(job_id ORDER BY job_id) FROM {schema}.once"),
        [dead, cancelled, later]
    );
}
