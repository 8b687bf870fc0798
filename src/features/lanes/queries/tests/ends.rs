//! What the ends of jobs in lanes say, and what they let start.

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

    fn run_in(&mut self, lane: &str) -> RunId {
        let job = self.add(in_lane(lane));
        let runs = self.start();
        assert_eq!(numbers(&runs), [job]);
        runs[0]
    }
}

fn completion(run: RunId) -> SettleAndClaim {
    brief(vec![bare(run, JournalEvent::Completed)], false)
}

#[test]
fn a_job_in_a_quiet_lane_leaves_nothing_behind() {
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
fn each_statement_that_ends_a_run_says_which_kind_waits_for_it() {
    let ends: [fn(RunId) -> SettleAndClaim; 5] = [
        completion,
        |run| brief(vec![bare(run, JournalEvent::Completed)], true),
        |run| SettleAndClaim { claim: Some(Claim { kinds: vec!["c"], ..claim_a(ME) }), ..completion(run) },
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
    let reply = db.ask(SettleAndClaim { claim: Some(claim_a(ME)), ..completion(run) });
    assert_eq!(ids(&reply.claim.unwrap()), [next]);
}

#[test]
fn an_end_and_a_claim_that_overlap_miss_no_job() {
    for ends_first in [true, false] {
        let mut db = under(&Limits::none().per_lane(1));
        let run = db.run_in("x");
        let next = db.add(in_lane("x"));
        let claim = SettleAndClaim { settle: None, claim: Some(claim_a(OTHER)) };
        let (first, second) = if ends_first { (completion(run), claim) } else { (claim, completion(run)) };
        let mut other = session();
        other.batch_execute("BEGIN").unwrap();
        ask_inside(&mut other, &db.texts, &first).unwrap();
        let reply = db.ask(second);
        assert!(reply.claim.map_or(reply.freed_kinds == ["a"], |claim| claim.is_locked()));
        assert_eq!(db.start(), []);
        other.batch_execute("COMMIT").unwrap();
        assert_eq!(numbers(&db.start()), [next]);
    }
}
