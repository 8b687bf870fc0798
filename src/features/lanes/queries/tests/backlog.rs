//! The fast path: claims that go on with a backlog without a read of all queues.

use super::*;

/// A backlog of 20 lanes under `per_lane(2)`, and the cursor of a claim that has served the first two.
fn with_backlog() -> (Db, String) {
    let mut db = Db::new();
    db.limit("a", "", Limits::none().per_lane(2));
    db.enqueue((0..80).map(|nth| in_lane(&(nth % 20).to_string())).collect());
    db.claim(Claim { want: 1, ..in_lanes(ME) });
    let cursor = db.claim(Claim { want: 2, ..in_lanes(ME) }).lanes.unwrap().cursor.unwrap();
    (db, cursor)
}

impl Db {
    /// How many of two jobs the next claim gets after this change, if it comes in time. It changes nothing.
    fn goes_on(&mut self, cursor: &str, change: &str, vacated: &str) -> i32 {
        let backlog = cursor.split_once("//").unwrap().1;
        self.run(&format!("BEGIN; SET LOCAL search_path = pg_catalog, {{schema}}; {change}"));
        let jobs = self.value(&format!(
            "SELECT coalesce(cardinality(tids), 0)
             FROM (SELECT array_agg('a'::text), array_agg(v.lane) FROM ({vacated}) v) v (kinds, lanes),
               LATERAL (SELECT take_vacated_beside('{backlog}', v.kinds, v.lanes)) h (held),
               serve_round(('{{a}}', '{{2}}', 0, 2, 0, '{{}}', false), '{backlog}', h.held, 2, clock_timestamp())"
        ));
        self.run("ROLLBACK");
        jobs
    }
}

const RUNNING: &str = "SELECT lane FROM live WHERE state = 2";

#[test]
fn the_fast_path_obeys_each_change_that_holds_jobs_back() {
    test_support::not_on_citus!("it calls a function on the coordinator that is meant for the node");
    let (mut db, cursor) = with_backlog();
    assert_eq!(db.goes_on(&cursor, "", RUNNING), 2);
    for change in [
        "UPDATE kind_state SET paused_at = now()",
        "UPDATE kind_state SET cools_until = 'infinity'",
        "UPDATE kind_state SET needs = 2",
        "UPDATE kind_state SET names = '{b,a}'",
        "UPDATE limits SET per_lane = 0",
        "UPDATE limits SET in_all = 3",
        "UPDATE limits SET ordered = true",
        "INSERT INTO limits (kind, lane, per_lane) SELECT 'a', lane, 0 FROM turn",
        "INSERT INTO lane (kind, lane, cools_until) SELECT 'a', lane, 'infinity' FROM turn",
        "UPDATE live SET losses = 2",
        // Another claim has checked the lanes, and may have given them turns for other priorities.
        "UPDATE turn SET checked_at = clock_timestamp()",
    ] {
        assert_eq!(db.goes_on(&cursor, change, RUNNING), 0, "{change}");
    }
}

#[test]
fn the_fast_path_gives_way_if_one_of_its_ended_jobs_has_blocked_a_lane() {
    test_support::not_on_citus!("it calls a function on the coordinator that is meant for the node");
    let (mut db, cursor) = with_backlog();
    let newest = "SELECT lane FROM live WHERE state = 2 ORDER BY claimed_at DESC, id LIMIT 1";
    let block = format!("UPDATE turn SET due = NULL WHERE lane = ({newest})");
    assert_eq!(db.goes_on(&cursor, &block, newest), 0);
    assert_eq!(db.goes_on(&cursor, &block, &format!("{RUNNING} AND lane <> ({newest})")), 2);
}

#[test]
fn a_job_of_the_last_claim_that_ends_while_another_claim_fills_its_lane_is_not_missed() {
    let mut db = Db::new();
    db.limit("a", "", Limits::none().per_lane(3));
    db.enqueue(vec![in_lane("x"); 5]);
    db.claim(Claim { want: 1, ..in_lanes(ME) });
    let last = db.claim(Claim { want: 1, ..in_lanes(ME) });
    let mut other = session();
    other.batch_execute("BEGIN").unwrap();
    ask_inside(&mut other, &db.texts, &SettleAndClaim { settle: None, claim: Some(in_lanes(OTHER)) }).unwrap();
    let exchange = brief(vec![bare(last.jobs[0].id, JournalEvent::Completed)], false);
    let seen = last.lanes.unwrap();
    assert!(seen.one_backlog);
    assert!(db.ask(SettleAndClaim { claim: Some(from(seen.cursor, 1)), ..exchange }).claim.unwrap().jobs.is_empty());
    other.batch_execute("COMMIT").unwrap();
    assert_eq!(db.start().len(), 1);
}

#[test]
fn a_backlog_keeps_the_order_of_a_lane_whatever_the_gaps_between_its_jobs_are() {
    let mut db = Db::new();
    let ages = "-infinity,-infinity,4000-01-01 BC,2000-01-01,2000-01-01,2000-01-01,2000-01-02,2000-01-06,2000-01-23,\
                2020-01-01,294000-01-01,infinity,infinity";
    let all = db.enqueue(vec![in_lane("x"); ages.split(',').count()]);
    for (id, age) in all.iter().zip(ages.split(',')) {
        db.run(&format!("UPDATE {{schema}}.live SET created_at = '{age}' WHERE id = {id}"));
    }
    let mut order = ids(&db.claim(Claim { want: 1, ..in_lanes(ME) }));
    for _ in 1..all.len() {
        let reply = db.claim(Claim { want: 1, ..in_lanes(ME) });
        order.extend(ids(&reply));
        assert!(reply.lanes.unwrap().one_backlog, "after {order:?}");
    }
    assert_eq!(order, all);
}

#[test]
fn a_reply_tells_of_one_backlog_only_while_no_other_job_waits() {
    let is_one = |db: &mut Db| db.claim(Claim { want: 1, ..in_lanes(ME) }).lanes.unwrap().one_backlog;
    for other in [job("a"), in_lane("0")] {
        let (mut db, _) = with_backlog();
        assert!(is_one(&mut db));
        db.enqueue(vec![NewJob { priority: Priority::Low, ..other }]);
        assert_eq!([is_one(&mut db), is_one(&mut db)], [false; 2]);
    }
}

#[test]
fn the_worker_decides_how_long_the_fast_path_lasts() {
    for (fast_path_lasts, sees_urgent) in [(Duration::ZERO, true), (3_600 * SECOND, false)] {
        let (mut db, _) = with_backlog();
        db.run("UPDATE {schema}.turn SET due = now() - interval '1 s'");
        let cursor = db.claim(Claim { want: 1, ..in_lanes(ME) }).lanes.unwrap().cursor;
        let urgent = db.enqueue(vec![NewJob { priority: Priority::High, ..job("a") }]);
        let reply =
            db.claim(Claim { round: Some(Round { cursor, fast_path_lasts, ..Round::default() }), ..from(None, 1) });
        assert_eq!((reply.jobs.len(), ids(&reply) == urgent), (1, sees_urgent));
    }
}

#[test]
fn a_backlog_keeps_its_round_and_a_late_claim_sees_other_work() {
    let (mut db, cursor) = with_backlog();
    let (mut cursor, mut lanes) = (Some(cursor), Vec::new());
    let mut claim = |db: &mut Db, want| {
        let reply = db.claim(from(cursor.take(), want));
        cursor.clone_from(&reply.lanes.as_ref().unwrap().cursor);
        reply
    };
    for _ in 0..17 {
        lanes.extend(claim(&mut db, 1).jobs.into_iter().map(|job| job.lane));
    }
    assert_eq!(std::collections::BTreeSet::from_iter(lanes).len(), 17);
    let urgent = db.enqueue(vec![NewJob { priority: Priority::High, ..job("a") }]);
    thread::sleep(SECOND / 40);
    assert_eq!(ids(&claim(&mut db, 1)), urgent);
}

/// The waiting jobs of a lane whose turn lists the first of them. Four others run.
fn with_list() -> (Db, Vec<i64>) {
    let mut db = Db::new();
    db.limit("a", "", Limits::none().per_lane(100));
    let mut all: Vec<_> = (0..30).flat_map(|_| db.enqueue(vec![in_lane("x")])).collect();
    for job in all.drain(..4) {
        assert_eq!(ids(&db.claim(Claim { want: 1, ..in_lanes(ME) })), [job]);
    }
    assert_eq!(db.value::<Vec<i64>>("SELECT job_ids[:6] FROM {schema}.turn"), all[..6]);
    (db, all)
}

impl Db {
    fn one_by_one(&mut self) -> Vec<i64> {
        (0..32).flat_map(|_| ids(&self.claim(Claim { want: 1, ..in_lanes(ME) }))).collect()
    }

    /// Makes claims that see no change, as in the time between two reads of all queues.
    fn without_changes<T>(&mut self, claims: impl FnOnce(&mut Self) -> T) -> T {
        let rows: String = self.value("SELECT json_agg(c)::text FROM {schema}.lane_change c");
        self.run("DELETE FROM {schema}.lane_change");
        let result = claims(self);
        for row in serde_json::from_str::<Vec<serde_json::Map<_, _>>>(&rows).unwrap() {
            let columns = row.keys().cloned().collect::<Vec<_>>().join(", ");
            let values = row.values().map(|it| it.to_string().replace('"', "'")).collect::<Vec<_>>().join(", ");
            self.run(&format!("INSERT INTO {{schema}}.lane_change ({columns}) VALUES ({values})"));
        }
        result
    }
}

#[test]
fn a_job_that_commits_between_the_listed_ones_gets_its_position_or_follows_when_its_change_is_seen() {
    for unaware_claims in [0, 8] {
        let (mut db, mut all) = with_list();
        let age: String = db.value(&format!("SELECT created_at::text FROM {{schema}}.live WHERE id = {}", all[2]));
        let late = db.enqueue(vec![in_lane("x")])[0];
        db.run(&format!("UPDATE {{schema}}.live SET created_at = '{age}' WHERE id = {late}"));
        let mut order: Vec<_> = db.without_changes(|db| {
            (0..unaware_claims).flat_map(|_| ids(&db.claim(Claim { want: 1, ..in_lanes(ME) }))).collect()
        });
        order.extend(db.one_by_one());
        all.insert(unaware_claims.max(3), late);
        assert_eq!(order, all);
    }
}

#[test]
fn a_listed_job_that_has_left_its_lane_is_not_started_and_hides_no_other() {
    let moves = ["state = 1, visible_at = 'infinity'", "lane = 'y'", "kind = 'z'", "priority = 2"];
    let updates = moves.map(|to| format!("UPDATE {{schema}}.live SET {to}"));
    for change in updates.iter().map(String::as_str).chain(["DELETE FROM {schema}.live"]) {
        let (mut db, mut all) = with_list();
        db.run(&format!("{change} WHERE id = {}", all.remove(2)));
        assert_eq!(db.without_changes(Db::one_by_one), all, "{change}");
    }
}

#[test]
fn a_lane_that_a_lowered_limit_fills_keeps_its_job_and_the_others_of_its_claim_start() {
    let (mut db, all) = with_list();
    let others = db.enqueue(vec![in_lane("y"); 2]);
    db.lanes(2);
    db.limit("a", "", Limits::none().per_lane(5));
    db.run("DELETE FROM {schema}.lane_change");
    assert_eq!(ids(&db.claim(Claim { want: 2, ..in_lanes(ME) })), others[1..]);
    assert!(db.start().is_empty());
    db.run(&format!("DELETE FROM {{schema}}.live WHERE id = {}", all[0]));
    assert_eq!(numbers(&db.start()), all[1..2]);
}

#[test]
fn turns_without_a_list_of_jobs_are_served() {
    let (mut db, all) = with_list();
    db.run("UPDATE {schema}.turn SET job_ids = NULL, job_ages = NULL");
    for job in all {
        assert_eq!(ids(&db.claim(from(None, 1))), [job]);
    }
}
