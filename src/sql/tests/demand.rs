//! The function `demand`. No worker runs in these tests, so nothing is promoted or woken.

use super::*;

fn demand(db: &mut Db, arguments: &str) -> i32 {
    db.value(&format!("SELECT {{schema}}.demand({arguments})"))
}

fn add(db: &mut Db, count: usize, job: impl Fn(usize) -> NewJob) {
    db.enqueue((0..count).map(job).collect());
}

fn in_lane(lane: impl ToString) -> NewJob {
    NewJob { lane: Some(lane.to_string()), ..job("a") }
}

fn limit(db: &mut Db, limits: Limits) {
    db.ask(declaration("me", &["a"], limits));
}

#[test]
fn claimed_jobs_count_even_with_expired_leases_and_so_do_jobs_that_are_due() {
    let mut db = Db::new();
    assert_eq!(demand(&mut db, ""), 0);
    db.claimed_one("me");
    db.expire();
    add(&mut db, 2, |_| job("a"));
    add(&mut db, 4, |_| NewJob { delay: 30.0, ..job("b") });
    add(&mut db, 8, |_| NewJob { delay: 7_200.0, ..in_lane("x") });
    for (arguments, expected) in [
        ("", 3),
        ("NULL, NULL, NULL", 3),
        ("'{a,a,NULL}'", 3),
        ("'{b}'", 1),
        ("'{c}'", 0),
        ("'{}'", 0),
        ("up_to => 2", 2),
        ("up_to => 2147483647, ahead => 'Infinity'", 3),
    ] {
        assert_eq!(demand(&mut db, arguments), expected, "{arguments}");
    }
}

#[test]
fn jobs_that_are_due_soon_ask_for_one_worker_however_many_they_are() {
    let mut db = Db::new();
    add(&mut db, 300, |_| NewJob { delay: 3_600.0, ..job("a") });
    assert_eq!(["", "ahead => 7200"].map(|arguments| demand(&mut db, arguments)), [0, 1]);
    db.run("UPDATE {schema}.live SET visible_at = now()");
    assert_eq!(demand(&mut db, ""), 300);
}

#[test]
fn an_argument_out_of_range_is_named() {
    let mut db = Db::new();
    for (name, value) in [("up_to", "0"), ("ahead", "-1"), ("ahead", "'NaN'")] {
        let sql = db.render(&format!("SELECT {{schema}}.demand({name} => {value})"));
        let error = db.client.batch_execute(&sql).unwrap_err();
        assert!(error.as_db_error().unwrap().message().starts_with(&format!("venturi: {name} is ")), "{error:?}");
    }
}

#[test]
fn limits_cap_the_demand_and_claims_do_not_change_it() {
    let mut db = Db::new();
    add(&mut db, 2_000, |_| in_lane("long"));
    add(&mut db, 5, |_| NewJob { priority: Priority::High, ..in_lane("long") });
    add(&mut db, 5, |_| NewJob { delay: 30.0, ..in_lane("due") });
    db.run("UPDATE {schema}.live SET visible_at = now() WHERE lane = 'due'");
    add(&mut db, 1, |_| in_lane("short"));
    add(&mut db, 4, |_| job("a"));
    assert_eq!(demand(&mut db, ""), 1_000);
    limit(&mut db, Limits::none().per_lane(3));
    assert_eq!(demand(&mut db, ""), 3 + 3 + 1 + 4);
    assert!(!ids(&db.claim(claim_a("me"))).is_empty());
    assert_eq!(demand(&mut db, ""), 3 + 3 + 1 + 4);
    db.run("INSERT INTO {schema}.limits (kind, lane, per_lane) VALUES ('a', 'long', 50)");
    assert_eq!(demand(&mut db, ""), 50 + 3 + 1 + 4);
    db.run("INSERT INTO {schema}.limits (kind, in_all) VALUES ('a', 20)");
    assert_eq!(demand(&mut db, ""), 20);
}

#[test]
fn former_names_count_with_their_kind_and_share_its_limits() {
    let mut db = Db::new();
    db.ask(declaration("me", &["a", "old"], Limits::none().in_all(3)));
    add(&mut db, 2, |_| job("old"));
    assert_eq!(demand(&mut db, "'{a}'"), 2);
    add(&mut db, 2, |_| job("a"));
    assert_eq!(demand(&mut db, ""), 3);
}

#[test]
fn a_paused_kind_counts_only_its_claims() {
    let mut db = Db::new();
    db.claimed_one("me");
    db.enqueue(vec![job("a"), in_lane("x"), NewJob { delay: 1.0, ..job("a") }]);
    db.run("INSERT INTO {schema}.kind_state (kind, paused_at) VALUES ('a', now())");
    assert_eq!(demand(&mut db, ""), 1);
}

#[test]
fn work_that_cools_down_counts_when_the_end_is_near() {
    let mut db = Db::new();
    db.enqueue(vec![job("a"), in_lane("x"), in_lane("/a/b"), in_lane("free")]);
    db.ask(cool_down(3_600));
    assert_eq!(demand(&mut db, ""), 0);
    assert_eq!(demand(&mut db, "ahead => 7200"), 1);
    assert_eq!(db.ask(WatchJobs).has_runnable_jobs, Some(false));
    db.ask(LiftCooldown::new("a", None).unwrap());
    assert_eq!(db.ask(WatchJobs).has_runnable_jobs, Some(true));
    assert_eq!(demand(&mut db, ""), 2);
}

#[test]
fn an_ordered_lane_counts_once_unless_a_retry_or_a_dead_job_holds_it_up() {
    let mut db = Db::new();
    db.run("INSERT INTO {schema}.limits (kind, ordered, stops) VALUES ('a', true, true)");
    add(&mut db, 9, |nth| in_lane(nth % 3));
    assert_eq!(demand(&mut db, ""), 3);
    let jobs = ids(&db.claim(claim_a("me")));
    let run = |nth: usize| RunId { job: jobs[nth], run: 1 };
    db.settle_one("me", bare(run(0), JournalEvent::Dead));
    assert_eq!(demand(&mut db, ""), 2);
    db.settle_one("me", Settlement { delay: 3_600.0, ..bare(run(1), JournalEvent::Retried) });
    assert_eq!(demand(&mut db, ""), 1);
    db.run("UPDATE {schema}.live SET visible_at = now()");
    assert_eq!(demand(&mut db, ""), 2);
}

#[test]
fn a_scan_that_reaches_its_bound_overestimates() {
    let mut db = Db::new();
    db.run("INSERT INTO {schema}.limits (kind, per_lane) VALUES ('a', 0)");
    add(&mut db, 100, in_lane);
    assert_eq!(demand(&mut db, "up_to => 10"), 0);
    add(&mut db, 300, in_lane);
    assert_eq!(demand(&mut db, "up_to => 10"), 10);
}

fn assert_only_a_needs_a_worker(db: &mut Db) {
    assert_eq!(["", "'{a}'", "'{b}'"].map(|kinds| demand(db, kinds)), [1, 1, 0]);
}

#[test]
fn a_signal_from_sql_asks_for_a_worker() {
    let mut db = Db::new();
    let id = db.enqueue(vec![NewJob { delay: 7_200.0, ..job("a") }])[0];
    assert_eq!(demand(&mut db, ""), 0);
    db.rows(&format!("SELECT {{schema}}.signal({id}, 'approved', 'true')"));
    assert_eq!(db.ask(WatchJobs).has_runnable_jobs, Some(true));
    assert_only_a_needs_a_worker(&mut db);
}

#[test]
fn a_schedule_asks_for_a_worker_if_it_is_new_or_due_soon() {
    let mut db = Db::new();
    db.run("INSERT INTO {schema}.schedule (name, kind, times) VALUES ('s', 'a', '0 7 * * *')");
    assert_only_a_needs_a_worker(&mut db);
    db.run("UPDATE {schema}.schedule SET next_at = now() + interval '1 hour'");
    assert_eq!(demand(&mut db, ""), 0);
    assert_eq!(demand(&mut db, "ahead => 7200"), 1);
    db.run("UPDATE {schema}.schedule SET paused_at = now()");
    assert_eq!(demand(&mut db, "ahead => 7200"), 0);
}

#[test]
fn a_watched_queue_reports_a_schedule_that_is_due_and_not_paused() {
    let mut db = Db::new();
    db.run("INSERT INTO {schema}.schedule (name, kind, times) VALUES ('s', 'a', '0 7 * * *')");
    for (change, is_due) in [
        ("next_at = now() + '1 day'", false),
        ("next_at = now() - interval '1 day'", true),
        ("paused_at = now()", false),
    ] {
        db.run(&format!("UPDATE {{schema}}.schedule SET {change}"));
        assert_eq!(db.ask(WatchJobs).has_runnable_jobs, Some(is_due), "{change}");
    }
}

/// The recent times lie in the future, so that a slow machine can't outlast them.
#[test]
fn a_recent_run_keeps_a_worker_with_or_without_a_history() {
    let mut db = Db::new();
    let run = db.claimed_one("me");
    db.settle_one("me", bare(run, JournalEvent::Completed));
    db.run("UPDATE {schema}.finished SET finished_at = now() + interval '1 hour'");
    assert_only_a_needs_a_worker(&mut db);
    db.run("UPDATE {schema}.finished SET finished_at = now() - interval '3 minutes'");
    db.run("INSERT INTO {schema}.throughput VALUES (now() - interval '3 minutes', 'a', 1, 0, 0)");
    assert_eq!(demand(&mut db, ""), 0);
    db.run("INSERT INTO {schema}.throughput VALUES (now() + interval '1 hour', 'a', 1, 0, 0)");
    assert_only_a_needs_a_worker(&mut db);
}
