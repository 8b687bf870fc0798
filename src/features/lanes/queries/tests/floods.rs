//! More changes than a claim takes: they hide no lane, and they stall none.

use super::*;

impl Db {
    /// Enqueues a job for each of these lanes, with the changes that so many rounds of single enqueues would leave.
    fn flood(&mut self, lanes: usize, rounds: usize) {
        self.enqueue((0..lanes).map(|nth| in_lane(&nth.to_string())).collect());
        self.run(&format!(
            "INSERT INTO {{schema}}.lane_change
             SELECT c.xid + 1000 + n * {lanes} + c.lane::int, c.at, c.since, c.priority, false, c.kind, c.lane
             FROM {{schema}}.lane_change c, generate_series(2, {rounds}) n WHERE c.lane ~ '^[0-9]+$'"
        ));
    }

    /// Leaves the claim of another worker open.
    fn claim_in_flight(&mut self) -> Client {
        let mut other = session();
        other.batch_execute("BEGIN").unwrap();
        let claim = Some(Claim { want: 1, ..claim_a(OTHER) });
        ask_inside(&mut other, &self.texts, &SettleAndClaim { settle: None, claim }).unwrap();
        other
    }

    fn with_wide_lanes() -> Self {
        let mut db = Self::new();
        db.limit("a", "", Limits::none().per_lane(100));
        db.start();
        db
    }

    /// Jobs in the lane "x", and a less urgent one.
    fn enqueue_rivals(&mut self) {
        self.enqueue(vec![in_lane("x"); 50]);
        self.enqueue(vec![NewJob { priority: Priority::Low, ..job("a") }]);
    }
}

#[test]
fn a_flood_of_changes_hides_no_lane() {
    let mut db = Db::new();
    db.limit("a", "", Limits::none().per_lane(0));
    db.limit("a", "free", Limits::none().per_lane(1_000));
    db.start();
    db.enqueue((0..2_000).map(|nth| in_lane(&nth.to_string())).collect());
    db.enqueue(vec![in_lane("free"); 3]);
    assert_eq!([db.lanes(1), db.lanes(1), db.lanes(1)].concat(), ["free"; 3], "blocked lanes hold up no round");

    let mut db = Db::new();
    for lane in [vec!["large"; 300], vec!["small"], vec!["large"; 300]].concat() {
        db.enqueue(vec![in_lane(lane)]);
    }
    assert_eq!([db.lanes(1), db.lanes(1), db.lanes(1)].concat(), ["large", "small", "large"]);
}

#[test]
fn a_lane_starts_although_changes_come_faster_than_claims_take_them() {
    let mut db = Db::new();
    db.limit("a", "", Limits::none().per_lane(0));
    db.limit("a", "hidden", Limits::none().per_lane(1_000));
    db.start();
    let bulk = |round| (0..400).map(|nth| in_lane(&format!("{round} {nth}"))).collect();
    db.enqueue(bulk(0));
    db.enqueue(vec![in_lane("hidden")]);
    assert!((1..10).any(|round| {
        db.enqueue(bulk(round));
        db.lanes(1) == ["hidden"]
    }));
}

#[test]
fn few_claims_take_the_changes_of_many_bulks_to_the_same_lanes() {
    let mut db = Db::new();
    db.limit("a", "", Limits::none().per_lane(0));
    db.start();
    for _ in 0..20 {
        db.enqueue((0..300).map(|nth| in_lane(&nth.to_string())).collect());
    }
    for _ in 0..8 {
        db.claim(claim_a(ME));
    }
    assert_eq!(db.value::<i64>("SELECT count(*) FROM {schema}.lane_change"), 0);
}

#[test]
fn a_later_bulk_keeps_its_changes_for_other_lanes_and_for_older_jobs() {
    let mut db = Db::new();
    db.limit("a", "", Limits::none().per_lane(0));
    db.start();
    db.enqueue((1_000..1_600).step_by(2).map(|nth| in_lane(&nth.to_string())).collect());
    db.run(
        "INSERT INTO {schema}.live (kind, lane, state, payload, created_at)
         SELECT 'a', n, -1, '1', now() - interval '1 day' * (n % 8 = 0)::int FROM generate_series(1000, 1599) n",
    );
    db.start();
    let known = "SELECT count(*) FROM {schema}.turn t
                 WHERE t.since = (SELECT min(j.created_at) FROM {schema}.live j WHERE j.lane = t.lane)";
    assert_eq!(db.value::<i64>(known), 600);
}

#[test]
fn a_claim_that_hangs_in_a_flood_stops_only_its_own_lanes() {
    let mut db = Db::with_wide_lanes();
    db.flood(10, 50);
    let _other = db.claim_in_flight();
    db.enqueue_rivals();
    // The newest changes are all in its lanes, too.
    db.run(
        "INSERT INTO {schema}.lane_change
         SELECT txid_current() + 10000 + n, now(), now(), 1, false, 'a', '0' FROM generate_series(1, 11000) n",
    );
    assert_eq!([db.lanes(1), db.lanes(1)].concat(), ["x", "x"]);
}

#[test]
fn no_job_waits_for_a_flood_in_a_few_blocked_lanes() {
    let mut db = Db::new();
    db.limit("a", "", Limits::none().per_lane(0));
    db.enqueue((0..10).map(|nth| in_lane(&nth.to_string())).collect());
    db.start();
    db.flood(10, 5_000);
    db.enqueue_rivals();
    assert_eq!(db.lanes(1), [""]);
    assert!(db.value::<bool>("SELECT EXISTS (TABLE {schema}.lane_change)"));
}

#[test]
fn urgent_floods_in_blocked_lanes_starve_no_less_urgent_lane() {
    let mut db = Db::with_wide_lanes();
    db.limit("b", "", Limits::none().per_lane(0));
    db.claim(of_both());
    for priority in [Priority::High, Priority::Normal] {
        db.enqueue((0..2_000).map(|nth| NewJob { priority, lane: Some(nth.to_string()), ..job("b") }).collect());
    }
    let low = |lane: &str| NewJob { priority: Priority::Low, ..in_lane(lane) };
    for bulk in 0..160 {
        let hidden = (bulk == 150).then(|| low("hidden"));
        db.enqueue((0..30).map(|nth| low(&nth.to_string())).chain(hidden).collect());
    }
    for _ in 0..100 {
        let jobs = db.claim(Claim { want: 16, ..of_both() }).jobs;
        let lanes: Vec<_> = jobs.iter().map(|job| job.lane.as_deref().unwrap().to_owned()).collect();
        if lanes.iter().any(|lane| lane == "hidden") {
            return;
        }
    }
    panic!("the hidden lane gets no turn");
}

#[test]
fn one_claim_takes_many_changes_of_a_few_lanes_and_keeps_the_oldest_job_of_each() {
    let mut db = Db::new();
    db.limit("a", "", Limits::none().per_lane(0));
    db.start();
    db.enqueue(vec![in_lane("7")]);
    db.start();
    db.flood(50, 90);
    // Only a change in the middle of the flood knows of this job.
    db.run(
        "INSERT INTO {schema}.live (kind, lane, state, payload, created_at) VALUES ('a', '7', -1, '1', '2020-01-01');
         WITH own AS (DELETE FROM {schema}.lane_change WHERE since = '2020-01-01')
         UPDATE {schema}.lane_change SET since = '2020-01-01'
         WHERE lane = '7' AND xid = (SELECT xid FROM {schema}.lane_change WHERE lane = '7' ORDER BY xid OFFSET 40 LIMIT 1)",
    );
    db.claim(claim_a(ME));
    assert_eq!(db.value::<i64>("SELECT count(*) FROM {schema}.lane_change"), 0);
    assert_eq!(db.value::<String>("SELECT string_agg(lane, '') FROM {schema}.turn WHERE since = '2020-01-01'"), "7");
}

#[test]
fn an_old_change_moves_no_lane_before_those_that_waited_at_its_last_turn() {
    let mut db = Db::new();
    db.limit("a", "", Limits::none().per_lane(1));
    db.start();
    // A change that a flood has hidden is as old as that of a long transaction.
    let mut late = session();
    late.batch_execute(&db.render("BEGIN; SELECT {schema}.enqueue('a', lane => 'x')")).unwrap();
    db.enqueue(vec![in_lane("x"), in_lane("x"), in_lane("y")]);
    let first = db.claim(Claim { want: 1, ..claim_a(ME) }).jobs.remove(0);
    assert_eq!(first.lane.as_deref(), Some("x"));
    late.batch_execute("COMMIT").unwrap();
    db.ended(first.id, JournalEvent::Completed, 0.0);
    assert_eq!([db.lanes(1), db.lanes(1)].concat(), ["y", "x"]);
}

#[test]
fn a_job_in_the_middle_of_a_flood_starts_before_newer_ones_of_its_lane() {
    let mut db = Db::new();
    db.limit("a", "", Limits::none().per_lane(0));
    db.limit("a", "free", Limits::none().per_lane(1_000));
    db.start();
    // The lane has a row of its own only after a first job.
    db.enqueue(vec![in_lane("free")]);
    assert_eq!(db.lanes(1), ["free"]);
    db.enqueue((0..6_000).map(|nth| in_lane(&nth.to_string())).collect());
    db.enqueue(vec![in_lane("free")]);
    db.enqueue((6_000..7_000).map(|nth| in_lane(&nth.to_string())).collect());
    db.enqueue(vec![in_lane("free")]);
    assert_eq!(db.lanes(1), ["free"]);
    let newest_waits =
        "SELECT count(*) FROM {schema}.live WHERE state = -1 AND id = (SELECT max(id) FROM {schema}.live)";
    assert_eq!(db.value::<i64>(newest_waits), 1);
}
