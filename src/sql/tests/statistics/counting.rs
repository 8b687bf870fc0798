//! That counts, lists and `demand` give the same answers with a mark, and read few dead rows.

use std::thread::sleep;
use std::time::Duration;

use super::*;
use crate::features::doctor::queries::{Diagnose, FirstReady};
use crate::features::inspection::queries::CountScheduled;
use crate::job::stats::Stats;
use crate::queue::queries::stats::{CountJobs, CountJobsUpTo, ListWorkers};
use crate::schema::setup::{Cause, CheckSetup};

/// Jobs that are older than the dead rows. Workers have the kinds "a" and "b", and no others.
const OLD_JOBS: &str = "
    INSERT INTO {schema}.live (kind, state, lane, created_at, visible_at)
    SELECT kind, state, lane, now() - interval '3 hours', now() - interval '3 hours'
    FROM unnest('{a,b,ab,z}'::text[]) kind,
      (VALUES (0, NULL), (1, NULL), (-1, 'changed'), (-1, 'changed')) sort (state, lane);
    INSERT INTO {schema}.live (kind, state, run_count, claimed_by, claimed_at, claim_expires_at)
    VALUES ('b', 2, 1, 'slow', now() - interval '3 hours', now() + interval '1 hour');
    INSERT INTO {schema}.live (kind, state, run_count, visible_at)
    VALUES ('b', 1, 1, 'infinity'), ('z', 1, 1, 'infinity'), ('b', 1, 0, now() + interval '290 s')";

/// 210,000 dead rows of jobs that were due, ran and ended in the last two hours.
const ENDED_JOBS: &str = "
    INSERT INTO {schema}.live (kind, state, lane, run_count, claimed_by, claim_expires_at, created_at, visible_at, claimed_at)
    SELECT 'b', state, CASE state WHEN -1 THEN 'ended' END, (state = 2)::int, CASE state WHEN 2 THEN 'gone' END,
      CASE state WHEN 2 THEN at END, at, at, at
    FROM generate_series(-1, 2) state, generate_series(1, 52500) n,
      LATERAL (SELECT now() - interval '2 hours' + n * interval '0.1 s') age (at);
    DELETE FROM {schema}.live WHERE created_at BETWEEN now() - interval '150 min' AND now() - interval '30 min';
    DELETE FROM {schema}.lane_change WHERE lane = 'ended'";

/// Waits that have ended before their timeouts.
const ENDED_WAITS: &str = "
    INSERT INTO {schema}.live (kind, state, run_count, visible_at, carry)
    SELECT 'b', 1, 1, 'infinity', '1' FROM generate_series(1, 70000);
    DELETE FROM {schema}.live WHERE carry IS NOT NULL;
    SELECT setval('{schema}.job_id', nextval('{schema}.job_id') + 10000)";

/// Far fewer than the dead entries of one index take.
const FEW_BUFFERS: i64 = 1_000;

struct Night {
    db: Db,
    _forgotten: Client,
    server: cluster::Cluster,
}

impl Night {
    fn new() -> Self {
        let (server, mut db) = private_server();
        let mut forgotten = connect(&server, "");
        forgotten.batch_execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1").unwrap();

        // Claims fill one lane, whose turn then has no due time, and leave a due turn for another.
        db.run("INSERT INTO {schema}.limits (kind, per_lane) VALUES ('a', 1)");
        let in_lane = |lane: &str| NewJob { lane: Some(lane.into()), ..job("a") };
        db.enqueue(["full", "full", "full"].map(in_lane).into());
        assert_eq!(ids(&db.claim(claim_a("me"))).len(), 1);
        db.enqueue(["first", "second"].map(in_lane).into());
        assert_eq!(ids(&db.claim(Claim { want: 1, ..claim_a("me") })).len(), 1);

        db.run(OLD_JOBS);
        store_marks(&mut db);
        db.run(ENDED_JOBS);
        store_marks(&mut db);
        // The server adds to its statistics after a second.
        while db.value("SELECT n_dead_tup < 200000 FROM pg_stat_all_tables WHERE relname = 'live'") {
            sleep(Duration::from_millis(100));
        }
        db.enqueue(vec![job("a"), job("b"), in_lane("new")]);
        Self { db, _forgotten: forgotten, server }
    }

    /// The result of `read`, if it has read little of the schema's tables and indexes.
    #[track_caller]
    fn cheaply<T>(&mut self, read: impl FnOnce(&mut Db) -> T) -> T {
        let buffers = "SELECT sum(pg_stat_get_xact_blocks_fetched(oid))::bigint FROM pg_class \
                       WHERE relnamespace = 'venturi'::regnamespace";
        self.db.run("BEGIN");
        let before: i64 = self.db.value(buffers);
        let result = read(&mut self.db);
        let read = self.db.value::<i64>(buffers) - before;
        self.db.run("ROLLBACK");
        assert!(read < FEW_BUFFERS, "it has read {read} buffers");
        result
    }

    /// The answer is cheap, and equals that without a mark.
    #[track_caller]
    fn answer<T: PartialEq + std::fmt::Debug>(&mut self, read: impl Fn(&mut Db) -> T) -> T {
        let with_mark = self.cheaply(&read);
        self.db.run("BEGIN; DELETE FROM {schema}.mark");
        assert_eq!(with_mark, read(&mut self.db));
        self.db.run("ROLLBACK");
        with_mark
    }
}

/// Each mark has the keys since the one before it as recent.
fn store_marks(db: &mut Db) {
    for _ in 0..4 {
        db.run("SELECT {schema}.advance_mark('{a,b}', false, false)");
        sleep(Duration::from_millis(260));
    }
}

/// For each kind: ready, scheduled, claimed, and the hours that the oldest job has waited.
fn numbers(stats: Stats) -> Vec<(String, [u64; 4])> {
    let hours = |wait: Option<Duration>| wait.unwrap_or_default().as_secs() / 3_600;
    let kinds = stats.kinds.into_iter();
    kinds.map(|(kind, it)| (kind, [it.ready, it.scheduled, it.claimed, hours(it.oldest_ready)])).collect()
}

fn demand(db: &mut Db, arguments: &str) -> i32 {
    db.value(&format!("SELECT {{schema}}.demand({arguments})"))
}

/// Unlike `Db::ask`, it leaves the transaction open, whose buffers are counted.
fn ask<Q: Question>(db: &mut Db, question: Q) -> Q::Output {
    ask_inside(&mut db.client, &db.texts, &question).unwrap()
}

fn listed(db: &mut Db, status: JobStatus) -> Vec<JobId> {
    ask(db, find(JobFilter::new(), &[status])).jobs.iter().map(|job| job.id).collect()
}

#[test]
fn old_jobs_before_many_dead_rows_are_counted_and_listed_cheaply() {
    let mut night = Night::new();
    let expected = [("a", [9, 0, 2, 3]), ("ab", [4, 0, 0, 3]), ("b", [5, 2, 1, 3]), ("z", [4, 1, 0, 3])];
    let expected = expected.map(|(kind, numbers)| (kind.to_owned(), numbers));
    assert_eq!(night.answer(|db| numbers(ask(db, CountJobs))), expected);
    assert_eq!(night.answer(|db| numbers(ask(db, CountJobsUpTo(1_000)))), expected);
    assert_eq!(night.answer(|db| ask(db, CountScheduled { most: 100, journals: 100 })).len(), 2);
    assert_eq!(night.answer(|db| ["", "'{a}'", "'{z}'"].map(|kinds| demand(db, kinds))), [22, 8, 4]);
    assert_eq!(night.answer(|db| ask(db, ListWorkers).len()), 2);
    assert_eq!(night.answer(|db| listed(db, JobStatus::Pending)).len(), 25);
    assert_eq!(night.answer(|db| listed(db, JobStatus::Claimed)).len(), 3);
    assert_eq!(night.answer(|db| ask(db, FirstReady(100))).len(), 18);
    assert_eq!(night.answer(|db| ask(db, Diagnose).unserved), ["ab", "z"]);

    let watched = night.cheaply(|db| ask(db, WatchJobs));
    assert!(!watched.lacks_older_jobs && !watched.lacks_later_jobs);
    let space = watched.dead_space.unwrap();
    assert!(space.horizon_transactions > 10 && space.horizon_age > Duration::from_secs(1), "{space:?}");
    assert!(space.live_bytes > 10_000_000, "{space:?}");

    night.db.run("CREATE ROLE observer; SELECT {schema}.grant_role('reader', 'observer')");
    let as_reader = night.cheaply(|db| {
        db.run("SET LOCAL ROLE observer; SET TRANSACTION READ ONLY");
        (numbers(ask(db, CountJobs)), demand(db, ""))
    });
    assert_eq!(as_reader, (expected.into(), 22));

    // A sequence that has fallen behind has given the newest job the ID of a finished one.
    assert_eq!(night.cheaply(|db| ask(db, CheckSetup::FIRST)).problems, []);
    night.db.run(
        "INSERT INTO {schema}.finished (id, kind, status, outcome, created_at, visible_at, run_count, failure_count, priority)
         VALUES (currval('{schema}.job_id'), 'a', 5, 5, now(), now(), 0, 0, 1)",
    );
    assert_eq!(night.cheaply(|db| ask(db, CheckSetup::FIRST)).problems[0].cause, Cause::IdReused);
}

#[test]
fn a_standby_counts_with_the_mark_of_its_primary() {
    let mut night = Night::new();
    let read = |db: &mut Db| (numbers(ask(db, WatchJobs)), demand(db, ""));
    let at_primary = read(&mut night.db);
    let standby = night.server.start_standby().unwrap();
    night.db.client = connect(&standby, SESSION);
    assert_eq!(night.cheaply(read), at_primary);
}

#[test]
fn counts_that_leave_out_jobs_among_dead_rows_say_so_and_demand_is_not_too_low() {
    let mut night = Night::new();
    night.db.run(ENDED_WAITS);
    let stats = night.cheaply(|db| ask(db, CountJobs));
    assert!(stats.lacks_later_jobs && !stats.lacks_older_jobs);
    assert_eq!((stats.kinds["b"].ready, stats.kinds["b"].scheduled), (5, 1), "only the job of the next minutes");
    assert_eq!(stats.kinds["z"].scheduled, 1, "a kind without workers has few dead rows");
    let later = night.cheaply(|db| ask(db, CountScheduled { most: 100, journals: 100 }));
    assert_eq!(["a", "b", "z"].map(|kind| later[kind].is_exact), [false, false, true]);
    assert_eq!(night.answer(|db| demand(db, "")), 22);

    // The mark begins again, so a census has to find the older jobs.
    night.db.run("SELECT {schema}.advance_mark('{a,b}', false, restarts => true)");
    assert!(night.cheaply(|db| ask(db, CountJobs)).lacks_older_jobs);
    assert_eq!(night.cheaply(|db| demand(db, "up_to => 50")), 50);
    while night.db.value("SELECT goes_on FROM {schema}.advance_mark('{a,b}', false, false)") {}
    let stats = ask(&mut night.db, CountJobs);
    assert_eq!((stats.lacks_older_jobs, stats.kinds["a"].ready), (false, 9));
    assert_eq!(demand(&mut night.db, ""), 22);
}

#[test]
fn counts_read_few_of_the_delayed_jobs_that_were_cancelled() {
    let mut night = Night::new();
    night.db.run(
        "INSERT INTO {schema}.live (kind, state, visible_at, carry)
         SELECT 'b', 1, now() + interval '1 day', '1' FROM generate_series(1, 100000);
         DELETE FROM {schema}.live WHERE carry IS NOT NULL",
    );
    assert!(night.cheaply(|db| ask(db, CountJobs)).lacks_later_jobs);
}
