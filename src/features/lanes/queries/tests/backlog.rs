//! Backlogs: the shares of kinds and lanes, and the order within a lane.

use std::collections::BTreeMap;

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
fn a_backlog_keeps_the_order_of_a_lane_whatever_the_gaps_between_its_jobs_are() {
    let mut db = Db::new();
    let ages = "-infinity,-infinity,4000-01-01 BC,2000-01-01,2000-01-01,2000-01-01,2000-01-02,2000-01-06,2000-01-23,\
                2020-01-01,294000-01-01,infinity,infinity";
    let all = db.enqueue(vec![in_lane("x"); ages.split(',').count()]);
    for (id, age) in all.iter().zip(ages.split(',')) {
        db.run(&format!("UPDATE {{schema}}.live SET created_at = '{age}' WHERE id = {id}"));
    }
    let order: Vec<_> = all.iter().flat_map(|_| ids(&db.claim(for_slots(1)))).collect();
    assert_eq!(order, all);
}

impl Db {
    /// How many jobs with each kind and lane so many claims take, if each has another draw.
    fn shares(&mut self, claims: i64, want: i32) -> BTreeMap<String, i64> {
        let mut shares = BTreeMap::new();
        for draw in 1..=claims {
            let jobs = self.claim(Claim { want, draw, ..of_both() }).jobs;
            for job in &jobs {
                *shares.entry(format!("{} {}", job.kind, job.lane.as_deref().unwrap())).or_default() += 1;
            }
            self.settle(ME, jobs.iter().map(|job| bare(job.id, JournalEvent::Completed)).collect());
        }
        shares
    }
}

#[test]
fn an_old_backlog_in_many_lanes_holds_up_no_other_kind() {
    for (claims, want) in [(60, 1), (4, 15)] {
        let mut db = Db::new();
        db.enqueue((0..7_000).map(|nth| in_lane(&nth.to_string())).collect());
        db.enqueue(vec![NewJob { lane: Some("x".into()), ..job("b") }; 100]);
        let shares = db.shares(claims, want);
        assert!((20..=40).contains(&shares["b x"]) && shares.values().sum::<i64>() == 60, "{shares:?}");
    }
}

#[test]
fn jobs_with_and_without_a_lane_each_get_about_half_of_the_slots_or_permits() {
    for (claims, want, limits) in [(60, 1, Limits::none()), (4, 15, Limits::none()), (60, 9, Limits::none().in_all(1))]
    {
        let mut db = Db::new();
        db.limit("a", "", limits);
        db.enqueue([job("a"), in_lane("x"), in_lane("y")].map(|job| vec![job; 100]).concat());
        let shares = db.shares(claims, want);
        assert!((20..=40).contains(&shares["a "]) && shares["a x"].abs_diff(shares["a y"]) <= 1, "{shares:?}");
    }
}

#[test]
fn no_less_urgent_job_overtakes_a_long_lane_among_short_ones() {
    let mut db = Db::new();
    db.enqueue((0..9).map(|nth| in_lane(&nth.to_string())).chain(vec![in_lane("long"); 30]).collect());
    db.enqueue(vec![NewJob { priority: Priority::Low, ..job("a") }; 9]);
    let reply = db.claim(for_slots(16));
    assert!(reply.jobs.iter().all(|job| job.priority == Priority::Normal), "{reply:?}");
    assert!(reply.size() == 16 || reply.has_more());
}

#[test]
fn a_claim_gets_past_thousands_of_locked_jobs_and_says_that_they_are_left() {
    for job in [job("a"), in_lane("x")] {
        let mut db = Db::new();
        db.enqueue(vec![job.clone(); 5_000]);
        let mut other = session();
        other.batch_execute(&db.render("BEGIN; SELECT FROM {schema}.live FOR UPDATE")).unwrap();
        let free = db.enqueue(vec![job]);
        assert_eq!(numbers(&db.start()), free);
        let seen = db.claim(for_slots(1)).rest;
        assert!(!seen.ready.is_empty() || !seen.timed.is_empty(), "{seen:?}");
    }
}

#[test]
fn a_claim_does_not_wait_for_another_one_that_holds_its_kind() {
    let mut db = Db::new();
    db.limit("a", "", Limits::none().in_all(9));
    db.enqueue(vec![job("a"); 2]);
    let mut other = session();
    other.batch_execute("BEGIN").unwrap();
    let claim = Some(Claim { want: 1, ..claim_a(OTHER) });
    ask_inside(&mut other, &db.texts, &SettleAndClaim { settle: None, claim }).unwrap();
    let of_other_kind = db.enqueue(vec![job("b")]);
    let reply = db.claim(of_both());
    assert_eq!(ids(&reply), of_other_kind);
    assert!(reply.has_more() && db.claim(of_both()).is_locked());
}
