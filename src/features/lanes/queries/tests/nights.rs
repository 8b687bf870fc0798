//! Lanes late in a long transaction, where one old living entry is followed by hours of dead ones.

use super::snapshots::{Dump, FETCHED};
use super::*;

/// Each test leaves over 1,000 pages of dead rows in the way.
const FEW_BUFFERS: i64 = 400;

const CLAIM: &str = "SELECT id FROM {schema}.claim_jobs('w', '{a}', '{3600}', '{9}', 9) WHERE id > 0";

impl Dump {
    /// Leaves the entries of an hour of jobs in this lane. Each was ready, ran and was retried.
    fn pass_night(&mut self, lane: &str) {
        let dead = "kind = 'a' AND trace = 'dead'";
        self.store_marks();
        self.db.run(&format!(
            "SET LOCAL statement_timeout = 0;
             INSERT INTO {{schema}}.live (kind, state, lane, trace, payload, created_at, visible_at)
               SELECT 'a', -1, '{lane}', 'dead', to_json(repeat('x', 400)), at, at
               FROM generate_series(1, 20000) n, LATERAL (SELECT now() - interval '1 h' + interval '0.1 s' * n) made (at);
             UPDATE {{schema}}.live
             SET state = 2, run_count = 1, claimed_by = 'w', claimed_at = created_at, claim_expires_at = now() WHERE {dead};
             UPDATE {{schema}}.live SET state = 1, claimed_by = NULL, claim_expires_at = NULL WHERE {dead};
             DELETE FROM {{schema}}.live WHERE {dead};
             DELETE FROM {{schema}}.lane_change WHERE xid = txid_current()"
        ));
        // The server counts the dead rows a moment later.
        self.db.run("SET search_path = {schema}");
        let deadline = Instant::now() + 60 * SECOND;
        while self.db.value("SELECT has_few_dead_rows()") {
            assert!(Instant::now() < deadline, "the server has not counted the dead rows");
            thread::sleep(SECOND / 10);
        }
        self.db.run("SET search_path = pg_catalog");
        self.store_marks();
    }

    /// The value of a query that has to be cheap. Its effects are undone.
    #[track_caller]
    fn cheaply<T: for<'a> FromSql<'a>>(&mut self, query: &str) -> T {
        self.db.run("BEGIN");
        let before = self.db.value::<i64>(FETCHED);
        let value = self.db.value(query);
        let buffers = self.db.value::<i64>(FETCHED) - before;
        self.db.run("ROLLBACK");
        assert!(buffers < FEW_BUFFERS, "{buffers} buffers: {query}");
        value
    }

    #[track_caller]
    fn claims(&mut self, claim: &str) -> Vec<i64> {
        self.cheaply(&format!("SELECT ARRAY({claim} ORDER BY id)"))
    }

    #[track_caller]
    fn reason(&mut self, job: i64) -> String {
        self.cheaply(&format!("SELECT reason FROM {{schema}}.waits_for({job})"))
    }

    /// Stores a job that was claimed two hours ago. It runs, or is a retry that is due in an hour.
    fn add_old_job(&mut self, lane: &str, runs: bool) {
        let (state, claim) = if runs { (2, "'w', now() + '1 h'") } else { (1, "NULL, NULL") };
        self.db.run(&format!(
            "INSERT INTO {{schema}}.live (
               kind, state, lane, payload, run_count, created_at, claimed_at, visible_at, claimed_by, claim_expires_at)
             VALUES ('a', {state}, '{lane}', '1', 1, now() - interval '2 h', now() - interval '2 h', now() + '1 h', {claim})"
        ));
    }
}

/// A kind whose workers have taken the changes of its limits.
fn evening(limits: Limits) -> Dump {
    let mut dump = Dump::begin(limits);
    dump.db.start();
    dump
}

fn assert_long_run_counts(limits: Limits, lane: &str) {
    let mut dump = evening(limits);
    dump.add_old_job(lane, true);
    dump.pass_night(lane);
    let jobs = dump.db.enqueue(vec![in_lane(lane); 2]);
    assert_eq!(dump.claims(CLAIM), jobs[..1]);
    dump.db.run(CLAIM);
    assert_eq!(dump.claims(CLAIM), [0; 0]);
    assert_ne!(dump.db.waits_for(jobs[1]), Some(WaitsFor::FreeWorker));

    // The mark of a census that has not reached the long run yet.
    dump.db.run("UPDATE {schema}.mark SET older = '{}', pages_left = 1, xid = txid_current()");
    assert_eq!(dump.db.value::<i64>(&format!("SELECT count(*) FROM ({CLAIM}) claimed")), 0);
}

#[test]
fn a_long_run_counts_for_its_lane_without_the_ended_ones_behind_it() {
    assert_long_run_counts(Limits::none().per_lane(2), "x");
}

#[test]
fn a_long_run_counts_for_a_shared_lane_without_the_ended_ones_behind_it() {
    assert_long_run_counts(Limits::none().per_lane(2), "/x");
}

#[test]
fn a_long_run_counts_for_its_kind_without_the_ended_ones_behind_it() {
    assert_long_run_counts(Limits::none().in_all(2), "x");
}

#[test]
fn an_old_retry_holds_up_its_ordered_lane_without_the_ended_ones_being_read() {
    let mut dump = evening(Limits::none().ordered());
    dump.add_old_job("x", false);
    dump.pass_night("x");
    let job = dump.db.enqueue(vec![in_lane("x")])[0];
    assert_eq!(dump.claims(CLAIM), [0; 0]);
    assert_eq!(dump.reason(job), "earlier job");
    dump.db.run("DELETE FROM {schema}.live WHERE state = 1");
    assert_eq!(dump.claims(CLAIM), [job]);
}

#[test]
fn a_blocked_lane_is_found_without_the_dead_entries_of_other_lanes() {
    let mut dump = evening(Limits::none().per_lane(1));
    dump.add_old_job("y", true);
    let job = dump.db.enqueue(vec![in_lane("y")])[0];
    assert_eq!(dump.db.start(), []);
    dump.pass_night("x");
    assert!(dump.cheaply::<bool>("SELECT due IS NULL FROM {schema}.next_batch('{a}', 9, 0)"));
    assert!(dump.cheaply::<bool>("SELECT {schema}.needs_worker_since('a', now()) IS NULL"));
    for lane in ["y", ""] {
        dump.db.limit("a", lane, Limits::none().per_lane(2));
        assert_eq!(dump.claims(CLAIM), [job], "{lane}");
        dump.db.limit("a", lane, Limits::none().per_lane(1));
        assert_eq!(dump.db.start(), []);
        dump.db.run("DELETE FROM {schema}.limits WHERE lane > ''");
        assert_eq!(dump.db.start(), []);
    }
}

#[test]
fn a_claim_steps_over_the_ended_jobs_of_an_import() {
    for lane in ["'x'", "NULL"] {
        let mut dump = evening(Limits::none().rate_in_all(100_000, SECOND).burst(100));
        dump.store_marks();
        dump.db.run(&format!(
            "INSERT INTO {{schema}}.live (kind, state, lane, payload)
               SELECT 'a', -num_nonnulls({lane}), {lane}, to_json(repeat('x', 400)) FROM generate_series(1, 20100)"
        ));
        dump.db.run("DELETE FROM {schema}.live WHERE id IN (SELECT id FROM {schema}.live ORDER BY id LIMIT 20000)");
        dump.db.run(CLAIM);
        dump.store_marks();
        assert_eq!(dump.claims(CLAIM).len(), 9, "{lane}");
    }
}

#[test]
fn a_claim_replaces_a_mark_from_before_the_clock_was_set_back() {
    let mut dump = evening(Limits::none().ordered());
    dump.store_marks();
    dump.db.run("UPDATE {schema}.mark SET at = now() + '1 h', xid = txid_current()");
    let job = dump.db.enqueue(vec![in_lane("x")])[0];
    dump.db.run("BEGIN; SET LOCAL synchronous_commit = on");
    assert_eq!(dump.db.value::<i64>(CLAIM), job);
    assert_eq!(dump.db.value::<String>("SHOW synchronous_commit"), "on");
    dump.db.run("COMMIT");
    assert!(dump.db.value::<bool>("SELECT at <= now() FROM {schema}.mark"));
}
