//! That a mark hides no job, and that statements step over few dead entries with it.

use std::thread::sleep;
use std::time::Duration;

use super::statistics::{connect, private_server};
use super::*;

/// A schema beside a transaction that keeps all deleted rows.
struct Night {
    db: Db,
    _forgotten: Client,
    /// On a shared one, the end of each transaction of another test would widen the mark.
    server: cluster::Cluster,
}

impl Night {
    /// Workers have stored marks, and 20,000 jobs of the last three hours have ended.
    fn new() -> Self {
        let mut night = Self::without_mark();
        night.ends_jobs_of_three_hours();
        night.mark_all();
        night.has_many_dead_rows();
        night
    }

    fn without_mark() -> Self {
        let (server, db) = private_server();
        let mut forgotten = connect(&server, "");
        forgotten.batch_execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1").unwrap();
        Self { db, _forgotten: forgotten, server }
    }

    fn session(&self) -> Client {
        connect(&self.server, SESSION)
    }

    fn ends_jobs_of_three_hours(&mut self) {
        self.db.run(
            "INSERT INTO {schema}.live (kind, payload, created_at)
             SELECT 'a', '1', now() - interval '1 min' - interval '0.5 s' * n FROM generate_series(1, 20000) n",
        );
        self.db.run("DELETE FROM {schema}.live");
    }

    /// From now on, no mark reads an index from its beginning, as it would not beside millions.
    fn has_many_dead_rows(&mut self) {
        self.db.run(
            "CREATE OR REPLACE FUNCTION {schema}.has_few_dead_rows() RETURNS boolean LANGUAGE sql AS 'SELECT false'",
        );
    }

    /// Stores a mark, and ends its census if it has one.
    fn mark(&mut self, kinds: &[&'static str]) {
        while self.db.ask(AdvanceMark { kinds: kinds.to_vec(), rereads: true, restarts: false }) {}
    }

    /// Afterwards nothing that was written so far is recent.
    fn mark_all(&mut self) {
        sleep(Duration::from_millis(520));
        for _ in 0..2 {
            self.mark(&["a", "b"]);
        }
    }

    fn insert(&mut self, created_at: &str) -> i64 {
        self.db.value(&insertion("a", created_at))
    }

    /// The jobs that a claim would take, and the buffers of `live` and its index that it reads.
    fn try_claim(&mut self) -> (Vec<i64>, i64) {
        let buffers = "SELECT pg_stat_get_xact_blocks_fetched('{schema}.live'::regclass)
                            + pg_stat_get_xact_blocks_fetched('{schema}.live_ready'::regclass)";
        let buffers = self.db.render(buffers);
        let mut trial = self.db.client.transaction().unwrap();
        let before: i64 = trial.query_one(&buffers, &[]).unwrap().get(0);
        let reply = ask(&mut trial, &self.db.texts, &SettleAndClaim { settle: None, claim: Some(claim(ME)) });
        let after: i64 = trial.query_one(&buffers, &[]).unwrap().get(0);
        (ids(&reply.claim.unwrap()), after - before)
    }

    /// A claim takes exactly these jobs, and cheaply: now, and after the marks have passed them.
    #[track_caller]
    fn assert_finds(&mut self, jobs: &[i64]) {
        for round in 0..2 {
            let (found, buffers) = self.try_claim();
            assert_eq!(found, jobs, "round {round}");
            assert!(buffers < 60 + 20 * jobs.len() as i64, "{buffers} buffers in round {round}");
            self.mark_all();
        }
    }
}

fn insertion(kind: &str, created_at: &str) -> String {
    format!("INSERT INTO {{schema}}.live (kind, payload, created_at) VALUES ('{kind}', '1', {created_at}) RETURNING id")
}

#[test]
fn a_claim_without_a_mark_reads_all_dead_entries() {
    test_support::not_on_citus!("it replaces a function, and counts buffers");
    let mut night = Night::new();
    night.db.run("DELETE FROM {schema}.mark");
    let job = night.insert("now()");
    let (found, buffers) = night.try_claim();
    assert!(found == [job] && buffers > 400, "{found:?}, {buffers}");
}

#[test]
fn old_jobs_start_in_their_order_and_the_dead_entries_between_them_are_not_read() {
    test_support::not_on_citus!("it replaces a function, and counts buffers");
    let mut night = Night::new();
    let new = night.insert("now()");
    let [second, first, third] = ["1 h", "2 h", "5 min"].map(|age| night.insert(&format!("now() - interval '{age}'")));
    night.assert_finds(&[first, second, third, new]);
}

#[test]
fn a_backlog_that_has_grown_slowly_has_few_ranges() {
    test_support::not_on_citus!("it replaces a function");
    let mut night = Night::new();
    let ranges = "SELECT count(*) FROM {schema}.time_ranges({schema}.current_mark(), 'ready', 'a', 1)";
    for second in (1..=30).rev() {
        for part in 0..4 {
            night.insert(&format!("now() - interval '{} ms'", 20_000 + 1_000 * second - 250 * part));
        }
        night.mark(&["a", "b"]);
    }
    night.mark_all();
    assert!(night.db.value::<i64>(ranges) < 12, "{} ranges", night.db.value::<i64>(ranges));
}

#[test]
fn a_retry_in_an_import_is_found_without_the_rest_of_that_import() {
    test_support::not_on_citus!("it replaces a function, and counts buffers");
    let mut night = Night::new();
    night.db.run(
        "INSERT INTO {schema}.live (kind, payload, created_at)
         SELECT 'a', '1', now() - interval '30 s' FROM generate_series(1, 20000)",
    );
    let last: i64 = night.db.value("SELECT max(id) FROM {schema}.live");
    let retry = last - 19_000;
    night.db.run(&format!("UPDATE {{schema}}.live SET state = 1 WHERE id = {retry}"));
    night.db.run(&format!("DELETE FROM {{schema}}.live WHERE id NOT IN ({retry}, {last})"));
    night.mark_all();
    night.db.ask(Promote { kinds: vec!["a"], most: 10, ..Promote::default() });
    for _ in 0..2 {
        let (found, buffers) = night.try_claim();
        assert!(found == [retry, last] && buffers < 80, "{found:?}, {buffers}");
        night.mark_all();
    }
}

#[test]
fn a_transaction_is_seen_at_its_commit_whether_it_has_written_early_or_late() {
    test_support::not_on_citus!("it replaces a function, and counts buffers");
    let mut night = Night::new();
    let (mut early, mut late) = (night.session(), night.session());
    late.batch_execute("BEGIN; SELECT 1").unwrap();
    early.batch_execute("BEGIN").unwrap();
    let of_early: i64 = early.query_one(&night.db.render(&insertion("a", "now()")), &[]).unwrap().get(0);
    let delayed = "INSERT INTO {schema}.live (kind, payload, state, visible_at) VALUES ('b', '1', 1, now() + '0.1 s')";
    early.batch_execute(&night.db.render(delayed)).unwrap();
    night.assert_finds(&[]);

    let of_late: i64 = late.query_one(&night.db.render(&insertion("a", "now()")), &[]).unwrap().get(0);
    late.batch_execute("COMMIT").unwrap();
    assert!(!night.db.ask(poll_of(&["b"], ME)).due);
    early.batch_execute("COMMIT").unwrap();
    assert!(night.db.ask(poll_of(&["b"], ME)).due);
    night.assert_finds(&[of_late, of_early]);
    assert!(night.db.ask(poll_of(&["b"], ME)).due);
}

#[test]
fn a_claim_that_commits_late_is_recovered() {
    test_support::not_on_citus!("it replaces a function, and counts buffers");
    let mut night = Night::new();
    night.insert("now()");
    let mut stalled = night.session();
    let mut open = stalled.transaction().unwrap();
    let claim = Claim { leases: vec![0.1; 2], ..claim(OTHER) };
    ask(&mut open, &night.db.texts, &SettleAndClaim { settle: None, claim: Some(claim) });
    night.mark_all();
    open.commit().unwrap();
    for _ in 0..2 {
        assert_eq!(night.db.ask(Stale { worker: ME.into(), most: 10 }).len(), 1);
        night.mark_all();
    }
}

#[test]
fn times_and_ids_that_only_a_hand_would_write_are_found() {
    test_support::not_on_citus!("it replaces a function, and counts buffers");
    let mut night = Night::new();
    let times = ["-infinity", "1900-01-01Z", "epoch", "2020-01-01Z", "3000-01-01Z", "infinity"];
    for (nth, time) in (1..).zip(times) {
        for id in [i64::MIN + nth, -nth, i64::MAX - nth] {
            night.db.run(&format!(
                "INSERT INTO {{schema}}.live (id, kind, payload, created_at) VALUES ({id}, 'a', '1', '{time}')"
            ));
        }
    }
    for _ in 0..2 {
        let found: i64 = night.db.value(
            "SELECT count(*)
             FROM {schema}.current_mark() known, {schema}.time_ranges(known, 'ready', 'a', 1) span, {schema}.live job
             WHERE (job.created_at, job.id) BETWEEN (span.first_at, span.first_id) AND (span.last_at, span.last_id)",
        );
        assert_eq!(found, 18);
        night.mark_all();
    }
}

#[test]
fn a_mark_that_a_restore_has_copied_does_not_count() {
    test_support::not_on_citus!("it replaces a function, and counts buffers");
    let mut night = Night::new();
    night.db.run("SET session_replication_role = replica");
    let job = night.insert("'2020-01-01'");
    night.db.run("RESET session_replication_role");
    assert_eq!(night.try_claim().0, [0; 0], "no trigger has fired");

    night.db.run("WITH copied AS (DELETE FROM {schema}.mark RETURNING *) INSERT INTO {schema}.mark TABLE copied");
    assert_eq!(night.try_claim().0, [job]);
    night.mark_all();
    night.assert_finds(&[job]);
}

#[test]
fn rows_that_were_written_without_triggers_are_found_by_a_repair_or_when_few_rows_are_dead() {
    test_support::not_on_citus!("it replaces a function, and counts buffers");
    let mut night = Night::without_mark();
    night.mark_all();
    let hidden = |night: &mut Night| {
        night.db.run("SET session_replication_role = replica");
        let job = night.insert("now() - interval '1 h'");
        night.db.run("RESET session_replication_role");
        job
    };
    let first = hidden(&mut night);
    night.mark(&["a", "b"]);
    assert_eq!(night.try_claim().0, [first]);

    night.has_many_dead_rows();
    let second = hidden(&mut night);
    night.db.run("SELECT {schema}.repair()");
    assert_eq!(night.try_claim().0, [first, second]);
}

#[test]
fn without_a_mark_new_jobs_start_at_once_and_a_census_finds_the_old_ones() {
    test_support::not_on_citus!("it replaces a function, and counts buffers");
    let mut night = Night::without_mark();
    night.ends_jobs_of_three_hours();
    night.has_many_dead_rows();
    let old = night.insert("now() - interval '2 h'");
    let mut open = night.session();
    open.batch_execute("BEGIN").unwrap();
    let unseen: i64 = open.query_one(&night.db.render(&insertion("a", "now()")), &[]).unwrap().get(0);
    sleep(Duration::from_millis(520));

    assert!(night.db.ask(AdvanceMark { kinds: vec!["a", "b"], rereads: true, restarts: false }));
    let new = night.insert("now()");
    let (found, buffers) = night.try_claim();
    assert!(found == [new] && buffers < 80, "{found:?}, {buffers}");
    night.mark_all();
    night.assert_finds(&[old, new]);

    // It has written before there was a mark, and has committed after the census.
    open.batch_execute("COMMIT").unwrap();
    night.mark_all();
    night.assert_finds(&[old, unseen, new]);
}

#[test]
fn the_jobs_of_a_new_kind_are_found_before_and_after_its_first_mark() {
    test_support::not_on_citus!("it replaces a function, and counts buffers");
    let mut night = Night::new();
    let job: i64 = night.db.value(&insertion("c", "now()"));
    night.mark_all();
    night.mark(&["c"]);
    let of_c = Claim { kinds: vec!["c", "a"], ..claim(ME) };
    assert_eq!(ids(&night.db.claim(of_c)), [job]);
    assert_eq!(night.db.value::<Vec<String>>("SELECT kinds FROM {schema}.mark"), ["a", "b", "c"]);
}

#[test]
fn jobs_are_found_after_the_clock_was_set_back() {
    test_support::not_on_citus!("it replaces a function, and counts buffers");
    let mut night = Night::new();
    // The mark of a clock that was an hour ahead.
    night.db.run(
        "UPDATE {schema}.mark
         SET xid = txid_current(), at = now() + interval '1 h',
           times = nummultirange(numrange({schema}.key_of(now() + interval '1 h', 0), NULL))",
    );
    let job = night.insert("now()");
    assert_eq!(night.try_claim().0, [job]);
    night.mark_all();
    night.assert_finds(&[job]);
}

#[test]
fn many_late_keys_are_few_rows_and_the_next_mark_deletes_them() {
    test_support::not_on_citus!("it replaces a function, and counts buffers");
    let mut night = Night::new();
    night.db.run(
        "INSERT INTO {schema}.live (kind, payload, created_at)
         SELECT 'a', '1', now() - interval '1 h' - interval '1 ms' * n FROM generate_series(1, 5000) n",
    );
    let late_keys = "SELECT count(*) FROM {schema}.late_key";
    assert!((1..30).contains(&night.db.value::<i64>(late_keys)));
    night.mark_all();
    assert_eq!(night.db.value::<i64>(late_keys), 0);
    assert_eq!(night.db.claim(Claim { want: 9_000, capacities: vec![9_000; 2], ..claim(ME) }).size(), 5_000);
}

#[test]
fn an_import_of_delayed_jobs_stores_few_late_keys_and_each_job_is_found_when_it_is_due() {
    test_support::not_on_citus!("it replaces a function, and counts buffers");
    let mut night = Night::new();
    night.db.enqueue((0..2_000).map(|nth| NewJob { delay: f64::from(9_000 - 4 * nth), ..job("a") }).collect());
    assert!((1..30).contains(&night.db.value::<i64>("SELECT count(*) FROM {schema}.late_key")));
    night.mark_all();
    let found =
        "SELECT count(*) FROM {schema}.live job, {schema}.time_ranges({schema}.current_mark(), 'scheduled', 'a') span
                 WHERE job.visible_at BETWEEN span.first_at AND span.last_at";
    assert_eq!(night.db.value::<i64>(found), 2_000);
}

#[test]
fn a_claim_finds_old_and_new_jobs_in_lanes() {
    test_support::not_on_citus!("it replaces a function, and counts buffers");
    let mut night = Night::new();
    night.db.enqueue(vec![NewJob { lane: Some("x".into()), ..job("b") }; 3]);
    // First as a change, and then as a turn.
    for _ in 0..2 {
        night.mark_all();
        assert_eq!(night.db.claim(Claim { want: 1, ..claim(ME) }).size(), 1);
    }
}
