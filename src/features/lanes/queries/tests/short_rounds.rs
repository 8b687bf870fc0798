//! Claims for more jobs than the round has lanes.

use super::*;

/// Each lane has 40 jobs and a turn, and one job runs.
fn with_lanes(lanes: &[&str], limits: Limits) -> Db {
    let mut db = Db::new();
    if limits != Limits::none() {
        db.limit("a", "", limits);
    }
    db.enqueue(lanes.iter().cycle().take(40 * lanes.len()).map(|lane| in_lane(lane)).collect());
    db.lanes(1);
    db
}

impl Db {
    /// How many of six jobs the fast path gives after this change. It changes nothing.
    fn short_round(&mut self, change: &str) -> i32 {
        self.run(&format!("BEGIN; SET LOCAL search_path = pg_catalog, {{schema}}; {change}"));
        let jobs = self.value(
            "SELECT coalesce(cardinality(
               serve_short_round(claim, survey.queues[1], 6, statement_timestamp(), clock_timestamp())), 0)
             FROM unnest(ARRAY[('{a}', '{6}', 0, 6, 0, '{}', true)::claim_request]) request,
               LATERAL (SELECT request) one (claim), survey_queues(claim, clock_timestamp()) survey",
        );
        self.run("ROLLBACK");
        jobs
    }
}

#[test]
fn lanes_keep_equal_shares_and_their_order_when_a_claim_takes_several_jobs_of_each() {
    let mut db = with_lanes(&["x", "y", "z"], Limits::none());
    for _ in 0..14 {
        assert_eq!(db.lanes(8).len(), 8);
        let uneven = "SELECT max(jobs) - min(jobs) FROM (
            SELECT count(*) FILTER (WHERE state = 2) FROM {schema}.live GROUP BY lane) lane (jobs)";
        assert!(db.value::<i64>(uneven) <= 1);
        let overtaken = "SELECT count(*) FROM {schema}.live run JOIN {schema}.live other USING (lane)
            WHERE run.state = 2 AND other.state < 0 AND other.id < run.id";
        assert_eq!(db.value::<i64>(overtaken), 0);
    }
    assert_eq!(db.start().len(), 120 - 1 - 14 * 8);
}

#[test]
fn a_new_lane_gets_its_share_of_the_next_claim() {
    let mut db = with_lanes(&["import"], Limits::none());
    db.lanes(8);
    db.enqueue(vec![in_lane("new"); 8]);
    assert_eq!(db.lanes(8).iter().filter(|lane| *lane == "new").count(), 4);
}

#[test]
fn a_lane_whose_last_jobs_are_taken_at_once_comes_back_with_its_next_job() {
    let mut db = with_lanes(&["import"], Limits::none());
    assert_eq!([13, 13, 13, 13].map(|want| db.lanes(want).len()), [13, 13, 13, 0]);
    db.enqueue(vec![in_lane("import")]);
    assert_eq!(db.lanes(13), ["import"]);
}

#[test]
fn several_jobs_at_a_turn_stay_within_the_limit_of_the_lane() {
    let mut db = with_lanes(&["import"], Limits::none().per_lane(20));
    assert_eq!([8, 8, 8, 8].map(|want| db.lanes(want).len()), [8, 8, 3, 0]);
}

#[test]
fn the_fast_path_leaves_each_other_rule_to_the_general_claim() {
    test_support::not_on_citus!("it calls a function on the coordinator that is meant for the node");
    let mut db = with_lanes(&["x", "y"], Limits::none().per_lane(9));
    assert_eq!(db.short_round(""), 6);
    for change in [
        "UPDATE limits SET per_lane = 3",
        "UPDATE limits SET in_all = 99",
        "UPDATE limits SET ordered = true",
        "UPDATE limits SET lane_starts = 9, lane_period = 1, lane_burst = 9",
        "UPDATE limits SET kind_starts = 9, kind_period = 1, kind_burst = 9",
        "INSERT INTO limits (kind, lane, per_lane) VALUES ('a', 'y', 1)",
        "INSERT INTO lane (kind, lane, cools_until) VALUES ('a', 'y', 'infinity')",
        "UPDATE live SET losses = 2 WHERE lane = 'y'",
        "UPDATE turn SET checked_at = 'infinity'",
    ] {
        assert_eq!(db.short_round(change), 0, "{change}");
    }
}
