//! Limits and rates while an old snapshot, such as that of `pg_dump`, keeps each version of each row.

use super::*;

pub(super) const FETCHED: &str = "SELECT sum(pg_stat_get_xact_blocks_fetched(oid))::bigint FROM pg_class \
                       WHERE relnamespace = to_regnamespace(E'{schema_in_text}')";

/// The buffers of a statement whose effects are undone, and its reply.
pub(super) fn buffers_of<S: Operation>(db: &mut Db, statement: &S) -> (i64, S::Output) {
    db.run("BEGIN");
    let before = db.value::<i64>(FETCHED);
    let reply = ask_inside(&mut db.client, &db.texts, statement).unwrap();
    let buffers = db.value::<i64>(FETCHED) - before;
    db.run("ROLLBACK");
    (buffers, reply)
}

/// A server of its own, because the transactions of other tests would keep row versions, too.
pub(super) struct Dump {
    pub(super) db: Db,
    _snapshot: Client,
    server: cluster::Cluster,
}

impl Dump {
    pub(super) fn begin(limits: Limits) -> Self {
        let server = cluster::Cluster::start().unwrap();
        let schema = schema_named("dumped");
        let mut db = Db { client: connect_to(&server), texts: Texts::new(&schema), schema };
        migrate(&mut db.client, &db.schema).unwrap();
        db.limit("a", "", limits);
        let mut snapshot = Client::connect(&server.url(), NoTls).unwrap();
        snapshot.batch_execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT txid_current()").unwrap();
        Self { db, _snapshot: snapshot, server }
    }

    /// Stores marks until all that has been written so far is no longer recent.
    pub(super) fn store_marks(&mut self) {
        for pause in [SECOND * 6 / 10, SECOND * 3 / 10, SECOND * 3 / 10, Duration::ZERO] {
            self.db.run("SELECT {schema}.advance_mark('{a}', false, false)");
            thread::sleep(pause);
        }
    }

    /// Claims and completes two jobs at a time, and renews the other leases. Returns the buffers of the claims for each job.
    fn work(&mut self, claims: i64) -> i64 {
        let db = &mut self.db;
        let mut buffers = 0;
        for nth in 0..claims {
            let claim = Some(Claim { leases: vec![3_600.0], ..for_slots(2) });
            db.run("BEGIN");
            buffers -= db.value::<i64>(FETCHED);
            let reply = ask_inside(&mut db.client, &db.texts, &SettleAndClaim { settle: None, claim });
            buffers += db.value::<i64>(FETCHED);
            db.run("COMMIT");
            let reply = reply.unwrap().claim.unwrap();
            assert_eq!(reply.jobs.len(), 2);
            db.ask(brief(reply.jobs.iter().map(|job| bare(job.id, JournalEvent::Completed)).collect(), false));
            if nth % 10 == 0 {
                db.run("UPDATE {schema}.live SET claim_expires_at = now() + '1 h' WHERE state = 2");
            }
        }
        buffers / (2 * claims)
    }

    /// Leaves the dead rows of so many jobs of the kind "a", in this state and lane.
    fn leave_dead_rows(&mut self, jobs: usize, state: i16, lane: &str) {
        self.db.run(&format!(
            "INSERT INTO {{schema}}.live (kind, state, lane, priority, payload, created_at, visible_at)
               SELECT 'a', {state}, {lane}, 1, '{{}}', clock_timestamp(), now() FROM generate_series(1, {jobs}) n;
             DELETE FROM {{schema}}.live WHERE created_at >= now()"
        ));
    }

    fn buffers<S: Operation>(&mut self, statement: &S) -> (i64, S::Output) {
        buffers_of(&mut self.db, statement)
    }
}

fn connect_to(server: &cluster::Cluster) -> Client {
    let mut client = Client::connect(&server.url(), NoTls).unwrap();
    client.batch_execute(SESSION).unwrap();
    client
}

/// One job runs all the time.
fn assert_flat(limits: Limits, jobs: impl Fn(usize) -> NewJob) {
    let mut dump = Dump::begin(limits.clone());
    dump.db.enqueue((0..1_100).map(jobs).collect());
    dump.db.lanes(1);
    let [_, first, _, last] = [40, 40, 380, 40].map(|claims| {
        dump.store_marks();
        dump.work(claims)
    });
    println!("{limits}: {first} buffers a job at first, and {last} at last");
    assert!(2 * last <= 3 * first, "{limits}: {first} buffers a job at first, and {last} at last");
}

#[test]
fn the_buffers_under_in_all_stay_flat_for_jobs_in_lanes() {
    test_support::not_on_citus!("it reads counters or sizes on the coordinator");
    assert_flat(Limits::none().in_all(4), |nth| in_lane(&(nth % 10).to_string()));
}

#[test]
fn the_buffers_under_the_rate_of_a_lane_stay_flat() {
    test_support::not_on_citus!("it reads counters or sizes on the coordinator");
    assert_flat(Limits::none().rate_per_lane(100_000, SECOND).burst(100), |nth| in_lane(&(nth % 2).to_string()));
}

#[test]
fn a_claim_looks_once_for_jobs_that_lack_their_lane_however_many_ordered_lanes_it_serves() {
    let mut dump = Dump::begin(Limits::none().ordered());
    dump.db.run("UPDATE {schema}.limits SET declared = true");
    dump.db.lanes(1);
    dump.leave_dead_rows(30_000, 0, "NULL");
    dump.leave_dead_rows(30_000, 1, "NULL");
    dump.db.enqueue((0..10).map(|lane| in_lane(&lane.to_string())).collect());
    let [for_one, for_all] = [1, 10].map(|want| {
        let (buffers, reply) = dump.buffers(&SettleAndClaim { settle: None, claim: Some(for_slots(want)) });
        assert_eq!(reply.claim.unwrap().jobs.len().try_into(), Ok(want));
        buffers
    });
    assert!(for_all < 2 * for_one, "{for_one} buffers for one lane, and {for_all} for ten");
}

/// Leaves a kind with `in_all(4)`, one running job, and many ended and ready ones.
fn with_long_run(jobs: impl Fn(usize) -> NewJob) -> Dump {
    let mut dump = Dump::begin(Limits::none().in_all(4));
    dump.db.enqueue((0..200).map(jobs).collect());
    dump.db.lanes(1);
    dump.work(70);
    dump
}

#[test]
fn jobs_that_plain_claims_start_between_two_limits_are_counted() {
    let mut dump = with_long_run(|_| job("a"));
    dump.db.ask(ResetLimits { kind: "a".into(), lane: String::new() });
    assert_eq!(dump.db.claim(Claim { want: 2, ..claim(OTHER) }).jobs.len(), 2);
    dump.db.limit("a", "", Limits::none().in_all(4));
    assert_eq!(dump.db.start().len(), 1);
}

#[test]
fn a_claim_that_commits_after_in_all_has_come_back_is_counted() {
    let mut dump = with_long_run(|nth| in_lane(&(nth % 10).to_string()));
    dump.db.limit("a", "", Limits::none().per_lane(9));
    assert_eq!(dump.db.lanes(1).len(), 1);
    let mut late = connect_to(&dump.server);
    late.batch_execute("BEGIN").unwrap();
    let claim = Some(Claim { want: 1, ..claim_a(OTHER) });
    ask_inside(&mut late, &dump.db.texts, &SettleAndClaim { settle: None, claim }).unwrap();
    dump.db.limit("a", "", Limits::none().per_lane(9).in_all(5));
    assert_eq!(dump.db.lanes(1).len(), 1);
    late.batch_execute("COMMIT").unwrap();
    assert_eq!((dump.db.start().len(), dump.db.start().len()), (1, 0));
}

/// The same for jobs without lanes.
mod repeats {
    use super::*;

    #[test]
    fn the_buffers_under_in_all_stay_flat_for_jobs_without_lanes() {
        test_support::not_on_citus!("it reads counters or sizes on the coordinator");
        assert_flat(Limits::none().in_all(4), |_| job("a"));
    }

    #[test]
    fn the_buffers_under_the_rate_of_a_kind_stay_flat() {
        test_support::not_on_citus!("it reads counters or sizes on the coordinator");
        assert_flat(Limits::none().rate_in_all(100_000, SECOND).burst(100), |_| job("a"));
    }
}

#[test]
fn the_buffers_of_single_jobs_stay_flat_in_a_lane() {
    test_support::not_on_citus!("it reads counters or sizes on the coordinator");
    let mut dump = Dump::begin(Limits::none().ordered());
    dump.db.start();
    // As later in the night. Until then, an ordered lane steps over the few rows of its ended jobs.
    dump.db
        .run("CREATE OR REPLACE FUNCTION {schema}.has_few_dead_rows() RETURNS boolean LANGUAGE sql AS 'SELECT false'");
    for lane in ["x", "/shared"] {
        let mut buffers = Vec::new();
        for nth in 0..200 {
            if [30, 170].contains(&nth) {
                dump.store_marks();
            }
            // Each row has a page nearly to itself, as among the jobs of many lanes.
            dump.leave_dead_rows(50, 0, "NULL");
            dump.db.enqueue(vec![in_lane(lane)]);
            let claim = claim_a(ME);
            buffers.push(dump.buffers(&SettleAndClaim { settle: None, claim: Some(claim.clone()) }).0);
            let run = dump.db.claim(claim).jobs[0].id;
            dump.db.ask(brief(vec![bare(run, JournalEvent::Completed)], false));
        }
        let [first, last] = [&buffers[30..60], &buffers[170..]].map(|part| part.iter().sum::<i64>());
        assert!(2 * last <= 3 * first, "{lane}: {buffers:?}");
    }
}
