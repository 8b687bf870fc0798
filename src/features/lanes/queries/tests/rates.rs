//! Rates of lanes and of kinds.

use std::sync::atomic::{AtomicUsize, Ordering};

use super::*;

const RATES: [fn(Limits, u32, Duration) -> Limits; 2] = [Limits::rate_in_all, Limits::rate_per_lane];

/// Takes all starts of five periods, in simulated time. Each claim comes 5 to 25 ms late.
const GREEDY: &str = "
    CREATE FUNCTION pg_temp.greedy(lane text, rate {schema}.rate) RETURNS SETOF float8 LANGUAGE plpgsql
    SET search_path = {schema} AS $$
    DECLARE at timestamptz := 'epoch'; jobs int;
    BEGIN
      PERFORM setseed(0);
      WHILE date_part('epoch', at) < 5 * rate.period LOOP
        jobs := (room_in_rate('{a}', lane, rate, 'epoch', at)).room;
        PERFORM count_starts('{a}', lane, rate, jobs, 'epoch', at);
        RETURN QUERY SELECT date_part('epoch', at) FROM generate_series(1, jobs);
        at := (room_in_rate('{a}', lane, rate, at, at)).free_at + interval '5 ms' * (1 + 4 * random());
      END LOOP;
    END $$";

#[test]
fn a_rate_delivers_nine_tenths_of_its_limit_with_any_burst_and_never_more() {
    test_support::not_on_citus!("it calls a function on the coordinator that is meant for the node");
    let mut db = Db::new();
    db.run(GREEDY);
    for (starts, period) in [(1, 1), (10, 1), (100, 1), (1_000, 1), (100, 60), (7, 86_400)] {
        for (nth, burst) in [1, starts / 10 + 1, starts / 2 + 1, starts].into_iter().enumerate() {
            let rate = format!("({starts}, {period}, {burst}, NULL)");
            let times: Vec<f64> = db.value(&format!("SELECT ARRAY(SELECT pg_temp.greedy('{rate} {nth}', {rate}))"));
            assert!(times.len() * 10 >= 5 * starts * 9, "{rate}: {}", times.len());
            assert!(times.windows(starts + 1).all(|it| it[starts] - it[0] >= f64::from(period)), "{rate}");
            assert_eq!(times.iter().filter(|at| **at <= 0.0).count(), burst, "{rate}");
        }
    }
}

#[test]
fn the_claim_that_uses_up_a_rate_says_when_the_next_start_is_free() {
    for (rate, (burst, wait)) in RATES.into_iter().flat_map(|it| [(1, 1.0), (3, 1.0), (4, 4.0)].map(|case| (it, case)))
    {
        let mut db = Db::new();
        db.limit("a", "", rate(Limits::none(), 4, 4 * 86_400 * SECOND).burst(burst));
        db.enqueue(vec![in_lane("x"); 5]);
        for jobs in [burst as usize, 0] {
            let reply = db.claim(claim_a(ME));
            let days = reply.opens_in().unwrap() / 86_400.0;
            assert!(reply.jobs.len() == jobs && (days - wait).abs() < 0.01, "burst {burst}: {days} days");
        }
    }
}

#[test]
fn a_new_rate_holds_at_once_and_counts_the_starts_under_the_old_one() {
    for rate in RATES {
        let mut db = Db::new();
        db.enqueue(vec![in_lane("x"); 9]);
        let month = 30 * 86_400 * SECOND;
        for (starts, period, expected) in [(1, month, 1), (3, month, 2), (2, month, 0), (u32::MAX, SECOND, 6)] {
            db.limit("a", "", rate(Limits::none(), starts, period).burst(starts));
            assert_eq!(db.start().len(), expected, "{starts}");
        }
    }
}

#[test]
fn jobs_past_their_latest_start_use_up_no_rate() {
    for rate in RATES {
        let mut db = Db::new();
        db.limit("a", "", rate(Limits::none(), 1, 3_600 * SECOND));
        db.enqueue(vec![in_lane("x"); 5]);
        db.run("UPDATE {schema}.live SET start_by = 'epoch'");
        db.enqueue(vec![in_lane("x"); 5]);
        assert_eq!(db.start().len(), 5 + 1);
    }
}

#[test]
fn a_fast_kind_in_a_shared_lane_forgets_no_start_of_a_slow_one() {
    let mut db = Db::new();
    db.limit("a", "", Limits::none().rate_per_lane(3, 3_600 * SECOND).burst(3));
    db.limit("b", "", Limits::none().rate_per_lane(9, Duration::from_micros(1)));
    for (kind, expected) in [("a", 1), ("b", 1), ("b", 1), ("a", 0), ("b", 1)] {
        db.enqueue(vec![NewJob { lane: Some("/x/1".to_owned()), ..job(kind) }]);
        assert_eq!(db.claim(of_both()).jobs.len(), expected, "{kind}");
    }
}

#[test]
fn no_period_sees_more_starts_than_its_rate_however_many_workers_there_are() {
    const PERIOD: Duration = Duration::from_millis(200);
    let mut db = Db::new();
    db.limit("a", "", Limits::none().rate_per_lane(10, PERIOD).burst(4));
    db.enqueue(vec![in_lane("x"); 200]);
    let texts = db.texts.clone();
    let started = AtomicUsize::new(0);
    let deadline = Instant::now() + 120 * SECOND;
    thread::scope(|scope| {
        for worker in 0..4 {
            let (texts, started) = (&texts, &started);
            scope.spawn(move || {
                let (mut client, worker) = (session(), format!("w{worker}"));
                while started.load(Ordering::Relaxed) < 40 && Instant::now() < deadline {
                    let claim = SettleAndClaim { settle: None, claim: Some(claim_a(&worker)) };
                    started.fetch_add(
                        ask(&mut client, texts, &claim).claim.map_or(0, |it| it.jobs.len()),
                        Ordering::Relaxed,
                    );
                }
            });
        }
    });
    let starts = db.rows("SELECT extract(epoch FROM claimed_at)::float8 FROM {schema}.live WHERE state = 2 ORDER BY 1");
    let starts: Vec<f64> = starts.iter().map(|row| row.get(0)).collect();
    // To the microsecond, as times are stored.
    let most = starts.windows(11).map(|some| some[10] - some[0]).fold(f64::MAX, f64::min);
    assert!(most > PERIOD.as_secs_f64() - 0.000_002, "11 starts within {most} s");
    assert!(starts.len() >= 40, "only {} jobs started", starts.len());
}

#[test]
fn one_claim_counts_the_starts_of_two_kinds_in_a_shared_lane() {
    let mut db = Db::new();
    for kind in ["a", "b"] {
        db.limit(kind, "", Limits::none().rate_per_lane(4, 400 * SECOND).burst(3));
        db.enqueue(vec![NewJob { lane: Some("/x".to_owned()), ..job(kind) }; 2]);
    }
    assert_eq!((db.claim(of_both()).jobs.len(), db.claim(of_both()).jobs.len()), (3, 0));
}

#[test]
fn rates_that_were_used_up_before_the_turns_stay_so() {
    test_support::not_on_citus!("it sends several commands at once");
    let mut db = Db::of_release(10);
    db.run(
        "INSERT INTO {schema}.limits (kind, lane_starts, lane_period, lane_burst) VALUES ('a', 4, 7200, 3); \
         INSERT INTO {schema}.limits (kind, kind_starts, kind_period) VALUES ('b', 1, 3600); \
         INSERT INTO {schema}.lane (kind, lane, next_start) VALUES ('a', 'used', now() + '3 h'), \
           ('', '/used/1', now() + '3 h'), ('b', '', now() + '1 h'), ('a', 'rested', now() - interval '3 h')",
    );
    // Today's statement for an enqueue needs functions that this schema lacks.
    db.run(
        "INSERT INTO {schema}.live (id, kind, lane, state, payload) VALUES (1, 'a', 'used', -1, '1'), \
           (2, 'a', '/used/1', -1, '1'), (3, 'b', NULL, 0, '1'), (4, 'a', 'rested', -1, '1'), (5, 'a', 'new', -1, '1')",
    );
    migrate(&mut db.client, &db.schema).unwrap();
    let reply = db.claim(of_both());
    assert_eq!(ids(&reply), [4, 5]);
    assert!(reply.opens_in().is_some_and(|wait| (3_000.0..3_601.0).contains(&wait)));
}

#[test]
fn no_period_that_the_table_takes_fails_a_claim() {
    for (period, expected) in [("infinity", 1), ("NaN", 1), ("1e13", 1), ("1e-300", 2)] {
        let mut db = Db::new();
        db.run(&format!(
            "INSERT INTO {{schema}}.limits (kind, lane_starts, lane_period, kind_starts, kind_period) \
             VALUES ('a', 1, '{period}', 2147483647, '{period}')"
        ));
        db.enqueue(vec![in_lane("x"); 2]);
        assert_eq!(db.start().len() + db.start().len(), expected, "{period}");
        db.rows("SELECT waits_for FROM {schema}.jobs");
    }
}

#[test]
fn a_rate_holds_while_a_slower_one_with_a_shorter_period_comes_and_goes() {
    let starts_after = |db: &mut Db, minutes: u32| {
        db.run(&format!(
            "UPDATE {{schema}}.rate_state SET times = ARRAY(SELECT unnest(times) - interval '{minutes} min');
             SELECT {{schema}}.recheck_lanes('a')"
        ));
        db.start().len()
    };
    for rate in RATES {
        let mut db = Db::new();
        db.enqueue(vec![in_lane("x"); 30]);
        db.ask(declaration(ME, &["a"], rate(Limits::none(), 6, 3_600 * SECOND).burst(6)));
        assert_eq!(db.start().len(), 6);
        db.ask(declaration(OTHER, &["a"], rate(Limits::none(), 1, 660 * SECOND)));
        assert_eq!([30, 31, 12, 12].map(|minutes| starts_after(&mut db, minutes)), [0, 1, 1, 1]);
        db.ask(Leave(OTHER.into()));
        assert_eq!(db.start().len(), 3);
    }
}

/// Leaves the records of a moment in which the server's clock was two hours ahead.
fn clock_was_ahead(db: &mut Db) {
    db.run(
        "UPDATE {schema}.rate_state SET times = ARRAY(SELECT unnest(times) + interval '2 h');
         UPDATE {schema}.turn SET due = due + interval '2 h', checked_at = checked_at + interval '2 h'",
    );
}

#[test]
fn a_rate_goes_on_and_holds_after_the_clock_was_ahead() {
    for rate in RATES {
        for names in [&["a"][..], &["a", "former"]] {
            let mut db = Db::new();
            db.ask(declaration(ME, names, rate(Limits::none(), 1, 600 * SECOND)));
            db.enqueue(vec![in_lane("x"); 5]);
            assert_eq!(db.start().len(), 1);
            clock_was_ahead(&mut db);
            assert_eq!(db.start().len(), 1, "{names:?}");
            let wait = db.claim(claim_a(ME)).opens_in().unwrap();
            assert!((300.0..=601.0).contains(&wait), "{names:?}: {wait}");
        }
    }
}

#[test]
fn starts_that_were_stored_while_the_clock_was_ahead_still_count() {
    let mut db = Db::new();
    db.limit("a", "", Limits::none().rate_in_all(3, 600 * SECOND).burst(3));
    for expected in [1, 1, 1, 0] {
        db.enqueue(vec![in_lane("x")]);
        assert_eq!(db.start().len(), expected);
        if db.value("SELECT count(*) = 1 FROM {schema}.live") {
            clock_was_ahead(&mut db);
        }
    }
}

#[test]
fn lanes_without_limits_go_on_after_the_clock_was_ahead() {
    let mut db = Db::new();
    db.enqueue(["x", "y", "x", "y", "x", "y"].map(in_lane).into());
    assert_eq!(db.lanes(2).len(), 2);
    clock_was_ahead(&mut db);
    assert_eq!(db.start().len(), 4);
}
