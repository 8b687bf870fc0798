//! Claims by ID of jobs in lanes, and what their ends say.

use super::*;

const CHANGES: &str = "SELECT count(*) FROM {schema}.lane_change";

fn under(limits: &Limits) -> Db {
    let mut db = Db::new();
    if !limits.is_none() {
        db.limit("a", "", limits.clone());
        db.limit("b", "", limits.clone());
    }
    // It takes the changes of the new limits.
    db.claim(of_both());
    db
}

impl Db {
    fn add(&mut self, job: NewJob) -> i64 {
        self.enqueue(vec![job])[0]
    }

    fn by_id(&mut self, job: i64) -> Result<RunId, LeftAs> {
        let reply = self.claim(unblocked(&[job]));
        reply.jobs.first().map(|job| job.id).ok_or_else(|| reply.left[0].reason)
    }

    fn run_in(&mut self, lane: &str) -> RunId {
        let job = self.add(in_lane(lane));
        self.by_id(job).unwrap()
    }
}

fn completion(run: RunId) -> SettleAndClaim {
    brief(vec![bare(run, JournalEvent::Completed)], false)
}

#[test]
fn a_job_in_a_quiet_lane_starts_by_its_id_and_leaves_nothing_behind() {
    let none = Limits::none;
    for limits in [none(), none().per_lane(1).in_all(2), none().ordered(), none().rate_per_lane(1, 99 * SECOND)] {
        let mut db = under(&limits);
        for lane in ["x", "/shared"] {
            let run = db.run_in(lane);
            assert!(db.ask(completion(run)).freed_kinds.is_empty(), "{limits}");
            assert_eq!(db.value::<i64>(CHANGES), 0, "{limits}");
        }
    }
}

#[test]
fn claims_by_id_and_searches_share_the_capacity_of_a_lane() {
    for limits in [Limits::none().per_lane(3), Limits::none().rate_per_lane(10, 1_000 * SECOND).burst(3)] {
        for (lane, other) in [("x", "a"), ("/shared", "b")] {
            let mut db = under(&limits);
            db.add(in_lane(lane));
            assert_eq!(db.start().len(), 1);
            let jobs = db.enqueue(vec![in_lane(lane), NewJob { kind: other.into(), ..in_lane(lane) }, in_lane(lane)]);
            assert_eq!(ids(&db.claim(unblocked(&jobs))), jobs[..2], "{limits}, {lane}");
            assert_eq!(db.by_id(jobs[2]), Err(LeftAs::NeedsLanes), "{limits}, {lane}");
            assert_eq!(db.start(), [], "{limits}, {lane}");
            let next = db.add(in_lane(lane));
            assert_eq!(db.by_id(next), Err(LeftAs::QueuedInLane), "{limits}, {lane}");
        }
    }
}

#[test]
fn a_claim_by_id_keeps_the_change_of_another_job() {
    let mut db = under(&Limits::none());
    let jobs = db.enqueue(vec![in_lane("x"); 2]);
    assert_eq!(db.by_id(jobs[1]), Err(LeftAs::NeedsLanes), "it is not the oldest");
    db.by_id(jobs[0]).unwrap();
    assert_eq!(numbers(&db.start()), jobs[1..]);
}

#[test]
fn a_claim_by_id_overtakes_no_lane_that_waits_for_its_turn() {
    let mut db = under(&Limits::none());
    let jobs = db.enqueue(vec![in_lane("x"), in_lane("x"), in_lane("y")]);
    db.lanes(1);
    assert_eq!(db.by_id(jobs[1]), Err(LeftAs::NeedsLanes));
}

#[test]
fn in_an_ordered_lane_a_claim_by_id_overtakes_no_earlier_job() {
    let earlier = ["priority = 2", "state = 1, run_count = 1, visible_at = now() + '1 h'", "state = 1"];
    for change in earlier {
        let mut db = under(&Limits::none().ordered());
        db.add(in_lane("x"));
        db.run(&format!("UPDATE {{schema}}.live SET created_at = now() - interval '1 h', {change}"));
        let job = db.add(in_lane("x"));
        assert_eq!(db.by_id(job), Err(LeftAs::NeedsLanes), "{change}");
        for _ in 0..3 {
            db.run("SELECT {schema}.advance_mark('{a}', true, false)");
            assert_eq!(db.by_id(job), Err(LeftAs::NeedsLanes), "{change}");
        }
        db.run(&format!("DELETE FROM {{schema}}.live WHERE id < {job}"));
        assert_eq!(ids(&db.claim(unblocked(&[job]))), [job], "{change}");
    }
}

#[test]
fn a_claim_by_id_starts_no_job_behind_a_dead_one_that_stops_its_lane() {
    let mut db = under(&Limits::none().ordered().on_dead(OnDead::Stop));
    let run = db.run_in("x");
    db.ended(run, JournalEvent::Dead, 0.0);
    let job = db.add(in_lane("x"));
    assert_eq!(db.by_id(job), Err(LeftAs::NeedsLanes));
}

#[test]
fn cooldowns_former_names_and_a_clock_that_was_set_back_leave_a_job_to_a_search() {
    let causes = [
        ("x", "lane (kind, lane, cools_until) VALUES ('a', 'x', now() + '1 h')"),
        ("/x", "lane (kind, lane, cools_until) VALUES ('', '/x', now() + '1 h')"),
        ("x", "kind_state (kind, names) VALUES ('a', '{a,b}')"),
        (
            "x",
            "turn (kind, lane, priority, misses, checked_at, running_since) VALUES ('a', 'x', 2, 0, now(), now() + '1 h')",
        ),
    ];
    for (lane, row) in causes {
        let mut db = under(&Limits::none());
        db.run(&format!("INSERT INTO {{schema}}.{row}"));
        let job = db.add(in_lane(lane));
        assert_eq!(db.by_id(job), Err(LeftAs::NeedsLanes), "{row}");
    }
}

#[test]
fn each_statement_that_ends_a_run_says_which_kind_waits_for_it() {
    let ends: [fn(RunId) -> SettleAndClaim; 7] = [
        completion,
        |run| brief(vec![bare(run, JournalEvent::Completed)], true),
        |run| SettleAndClaim { claim: Some(unblocked(&[])), ..completion(run) },
        |run| SettleAndClaim { claim: Some(claim(ME)), ..completion(run) },
        |run| SettleAndClaim { claim: Some(Claim { kinds: vec!["c"], ..in_lanes(ME) }), ..completion(run) },
        |run| settlement(ME, vec![bare(run, JournalEvent::Dead)]),
        |run| settlement(ME, vec![Settlement { delay: 99.0, ..bare(run, JournalEvent::Paused) }]),
    ];
    let mut db = under(&Limits::none().per_lane(1));
    for (nth, end) in ends.into_iter().enumerate() {
        for (lane, kind) in [(format!("{nth}"), "a"), (format!("/{nth}"), "b")] {
            let run = db.run_in(&lane);
            let next = db.add(NewJob { kind: kind.into(), ..in_lane(&lane) });
            assert_eq!(db.claim(of_both()).size(), 0);
            assert_eq!(db.ask(end(run)).freed_kinds, [kind], "{lane}");
            assert_eq!(ids(&db.claim(of_both())), [next], "{lane}");
        }
    }
}

#[test]
fn a_result_that_was_stored_before_still_says_which_kind_waits() {
    let mut db = under(&Limits::none().per_lane(1));
    let run = db.run_in("x");
    db.add(in_lane("x"));
    db.start();
    db.ask(completion(run));
    assert_eq!(db.ask(settlement(ME, vec![bare(run, JournalEvent::Completed)])).freed_kinds, ["a"]);
}

#[test]
fn a_job_takes_the_permit_of_one_that_ends_in_the_same_statement() {
    let mut db = under(&Limits::none().ordered());
    let run = db.run_in("x");
    let next = db.add(in_lane("x"));
    let reply = db.ask(SettleAndClaim { claim: Some(unblocked(&[next])), ..completion(run) });
    assert_eq!(ids(&reply.claim.unwrap()), [next]);
}

#[test]
fn an_end_and_a_search_that_overlap_miss_no_job() {
    for ends_first in [true, false] {
        let mut db = under(&Limits::none().per_lane(1));
        let run = db.run_in("x");
        let next = db.add(in_lane("x"));
        let search = SettleAndClaim { settle: None, claim: Some(in_lanes(OTHER)) };
        let (first, second) = if ends_first { (completion(run), search) } else { (search, completion(run)) };
        let mut other = session();
        other.batch_execute("BEGIN").unwrap();
        ask_inside(&mut other, &db.texts, &first).unwrap();
        let reply = db.ask(second);
        assert!(reply.claim.map_or(reply.freed_kinds == ["a"], |claim| claim.lanes.unwrap().busy));
        assert!(matches!(db.by_id(next), Err(LeftAs::LaneLocked | LeftAs::NeedsLanes)));
        other.batch_execute("COMMIT").unwrap();
        assert_eq!(numbers(&db.start()), [next]);
    }
}

#[test]
fn two_claims_by_id_do_not_both_get_the_last_permit() {
    let mut db = under(&Limits::none().per_lane(1));
    let jobs = db.enqueue(vec![in_lane("/x"), NewJob { kind: "b".into(), ..in_lane("/x") }]);
    db.run("UPDATE {schema}.live SET visible_at = now() - interval '1 s'");
    let mut other = session();
    other.batch_execute("BEGIN").unwrap();
    let first = SettleAndClaim { settle: None, claim: Some(unblocked(&jobs[..1])) };
    assert_eq!(ask_inside(&mut other, &db.texts, &first).unwrap().claim.unwrap().size(), 1);
    assert_eq!(db.by_id(jobs[1]), Err(LeftAs::NeedsLanes));
}
