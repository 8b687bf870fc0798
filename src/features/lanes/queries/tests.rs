//! Lanes and limits on a server.
#![allow(clippy::disallowed_methods, clippy::cast_possible_truncation, reason = "the bans are for the library")]

mod backlog;
mod deployments;
mod ends;
mod floods;
mod names;
mod nights;
mod order;
mod rates;
mod snapshots;
mod turns;

use std::thread;
use std::time::{Duration, Instant};

use crate::job::info::WaitsFor;
use crate::sql::tests::*;

const SECOND: Duration = Duration::from_secs(1);

fn in_lane(lane: &str) -> NewJob {
    NewJob { lane: Some(lane.to_owned()), ..job("a") }
}

/// A claim of the kinds "a" and "b".
fn of_both() -> Claim {
    Claim { spare: 0, ..claim(ME) }
}

fn for_slots(want: i32) -> Claim {
    Claim { want, ..claim_a(ME) }
}

impl Db {
    fn limit(&mut self, kind: &str, lane: &str, limits: Limits) {
        self.ask(SetLimits { kind: kind.to_owned(), lane: lane.to_owned(), limits, replaces: true });
    }

    /// Claims this many jobs, and returns their lanes.
    fn lanes(&mut self, want: i32) -> Vec<String> {
        let reply = self.claim(Claim { want, ..claim_a(ME) });
        reply.jobs.iter().map(|job| job.lane.as_deref().unwrap().to_owned()).collect()
    }

    /// Claims all jobs that may start.
    fn start(&mut self) -> Vec<RunId> {
        let mut runs = Vec::new();
        for _ in 0..100 {
            let reply = self.claim(claim_a(ME));
            runs.extend(reply.jobs.iter().map(|job| job.id));
            if !reply.has_more() {
                return runs;
            }
        }
        panic!("the claims don't end");
    }

    fn ended(&mut self, run: RunId, how: JournalEvent, delay: f64) {
        self.settle_one(ME, Settlement { delay, ..bare(run, how) });
    }

    fn waits_for(&mut self, id: i64) -> Option<WaitsFor> {
        self.ask(ReadJob(id)).unwrap().waits_for
    }
}

fn numbers(runs: &[RunId]) -> Vec<i64> {
    runs.iter().map(|run| run.job).collect()
}

#[test]
fn lanes_take_turns_however_many_jobs_each_has() {
    let mut db = Db::new();
    db.enqueue(vec![in_lane("many"); 20]);
    db.enqueue(vec![in_lane("one"), job("a"), in_lane("two"), in_lane("two")]);
    let mut lanes = db.lanes(4);
    lanes.sort_unstable();
    assert_eq!(lanes, ["", "many", "one", "two"]);
    let reply = db.claim(Claim { want: 5, ..claim_a(ME) });
    let lanes: Vec<&str> = reply.jobs.iter().filter_map(|job| job.lane.as_deref()).collect();
    assert_eq!(lanes.iter().filter(|lane| **lane == "two").count(), 1, "{lanes:?}");
    assert_eq!(lanes.len(), 5, "the others use the free slots");
}

#[test]
fn a_lane_runs_no_more_jobs_than_its_limit_and_the_others_go_on() {
    let mut db = Db::new();
    db.limit("a", "", Limits::none().per_lane(2));
    db.limit("a", "paying", Limits::none().per_lane(3));
    for lane in ["full", "other", "paying"] {
        db.enqueue(vec![in_lane(lane); 5]);
    }
    let first = db.start();
    assert_eq!(first.len(), 2 + 2 + 3);
    assert!(db.start().is_empty());
    db.ended(first[0], JournalEvent::Completed, 0.0);
    assert_eq!(db.start().len(), 1);
    db.limit("a", "", Limits::none().per_lane(1));
    db.limit("a", "paying", Limits::none().per_lane(0));
    let running = db.value::<i64>("SELECT count(*) FROM {schema}.live WHERE state = 2");
    assert_eq!((db.start().len(), running), (0, 7), "runs that have begun go on");
}

#[test]
fn a_limit_for_the_whole_kind_counts_jobs_with_and_without_lanes() {
    let mut db = Db::new();
    db.enqueue(vec![job("a"), job("a"), in_lane("x"), in_lane("y")]);
    db.claim(Claim { want: 1, ..claim(OTHER) });
    db.limit("a", "", Limits::none().in_all(3));
    let started = db.start();
    assert_eq!(started.len(), 2, "one runs already");
    assert!(db.start().is_empty());
    db.ended(started[0], JournalEvent::Retried, 0.0);
    assert_eq!(db.start().len(), 1, "a retry is a start like others");
}

#[test]
fn a_kind_without_lanes_may_have_a_limit_and_a_rate() {
    let mut db = Db::new();
    db.enqueue(vec![job("a"); 9]);
    db.limit("a", "", Limits::none().in_all(4));
    assert_eq!((db.start().len(), db.start().len()), (4, 0));
    db.limit("a", "", Limits::none().in_all(9).rate_in_all(10, 100 * SECOND).burst(3));
    assert_eq!((db.start().len(), db.start().len()), (3, 0));
}

#[test]
fn a_claim_says_whether_a_limit_in_all_holds_jobs_back() {
    for (jobs, full) in [(2, vec![]), (3, vec!["a".to_owned()])] {
        let mut db = Db::new();
        db.limit("a", "", Limits::none().in_all(2));
        db.enqueue(vec![job("a"); jobs]);
        let reply = db.claim(claim_a(ME));
        assert_eq!(Vec::from_iter(reply.jobs.iter().map(|job| job.fills_limit)), [false, true]);
        assert_eq!((reply.rest.ready, reply.rest.full), (vec![], full));
    }
}

#[test]
fn eight_sessions_that_race_never_run_more_jobs_of_a_lane_than_allowed() {
    const MOST: i64 = 3;
    let mut db = Db::new();
    db.limit("a", "", Limits::none().per_lane(3).in_all(20));
    let lanes = (0..10).map(|lane| format!("lane {lane}"));
    let all = db.enqueue(lanes.flat_map(|lane| vec![in_lane(&lane); 40]).collect());
    let texts = db.texts.clone();
    let left = || std::sync::atomic::AtomicUsize::new(0);
    let done = left();
    thread::scope(|scope| {
        let workers = [0, 1, 2, 3, 4, 5, 6, 7].map(|worker| {
            let (texts, done, all) = (&texts, &done, &all);
            scope.spawn(move || {
                let (mut client, worker) = (session(), format!("w{worker}"));
                while done.load(std::sync::atomic::Ordering::SeqCst) < all.len() {
                    let claim = Some(Claim { want: 4, ..claim_a(&worker) });
                    let reply = ask(&mut client, texts, &SettleAndClaim { settle: None, claim });
                    let reply = reply.claim.unwrap();
                    let rows: Vec<_> = reply.jobs.iter().map(|job| bare(job.id, JournalEvent::Completed)).collect();
                    if !rows.is_empty() {
                        done.fetch_add(rows.len(), std::sync::atomic::Ordering::SeqCst);
                        ask(&mut client, texts, &settlement(&worker, rows));
                    }
                }
            })
        });
        while !workers.iter().all(|worker| worker.is_finished()) {
            let running =
                db.rows("SELECT count(*) FROM {schema}.live WHERE state = 2 GROUP BY ROLLUP (lane) ORDER BY 1 DESC");
            let running: Vec<i64> = running.iter().map(|row| row.get(0)).collect();
            let in_all = running.first().copied().unwrap_or_default();
            assert!(in_all <= 20 && running.iter().skip(1).all(|lane| *lane <= MOST), "{running:?}");
        }
    });
}

#[test]
fn limits_of_lanes_leave_jobs_without_a_lane_alone() {
    let one = Limits::none;
    for limits in
        [one().per_lane(1), one().ordered(), one().ordered().on_dead(OnDead::Stop), one().rate_per_lane(1, 60 * SECOND)]
    {
        let mut db = Db::new();
        db.limit("a", "", limits.clone());
        db.enqueue(vec![
            job("a"),
            in_lane("x"),
            job("a"),
            in_lane("y"),
            in_lane("y"),
            job("a"),
            in_lane("x"),
            job("a"),
        ]);
        let first = db.claim(Claim { want: 3, ..claim_a(ME) }).jobs;
        assert_eq!(first.len(), 3, "{limits}");
        let runs: Vec<RunId> = first.iter().map(|job| job.id).collect();
        assert_eq!(db.start().len(), 3, "{limits}: four without a lane, and one of each lane");
        assert!(db.start().is_empty(), "{limits}");
        for run in runs {
            db.ended(run, JournalEvent::Dead, 0.0);
        }
        db.enqueue(vec![job("a"); 2]);
        let reply = db.claim(claim_a(ME));
        assert_eq!(reply.jobs.iter().filter(|job| job.lane.as_deref() == Some("")).count(), 2, "{limits}");
    }
}

#[test]
fn a_cancelled_retry_or_ready_job_says_which_kind_it_held_up() {
    let mut db = Db::new();
    db.limit("a", "", Limits::none().ordered());
    let all = db.enqueue(vec![in_lane("x"), in_lane("x"), in_lane("x")]);
    db.run(&format!("UPDATE {{schema}}.live SET state = 1, visible_at = now() + '1 h' WHERE id = {}", all[2]));
    let first = db.start();
    db.ended(first[0], JournalEvent::Retried, 1_000.0);
    let mut cancel = |id| {
        let touch =
            Touch { ids: vec![id], statuses: vec![JobStatus::Pending], runs: Vec::new(), patient: true, by: None };
        db.ask(Cancel(touch))[0].1.clone()
    };
    assert_eq!(cancel(all[0]), Touched::Outcome(CancelOutcome::Cancelled, Some("a".into())), "the next job may start");
    assert_eq!(cancel(all[1]), Touched::Outcome(CancelOutcome::Cancelled, Some("a".into())));
    assert_eq!(cancel(all[2]), Touched::Outcome(CancelOutcome::Cancelled, None));
}

#[test]
fn a_dead_job_stops_its_lane_until_somebody_decides() {
    let mut db = Db::new();
    db.limit("a", "", Limits::none().ordered().on_dead(OnDead::Stop));
    let all = db.enqueue(vec![in_lane("x"), in_lane("x"), in_lane("x"), in_lane("y")]);
    let first = db.start();
    db.ended(first[0], JournalEvent::Dead, 0.0);
    assert!(db.start().is_empty());
    assert_eq!(db.waits_for(all[1]), Some(WaitsFor::DeadJob));
    let resume = |db: &mut Db, lane: &str| db.ask(ResumeLane { kind: "a".into(), lane: lane.into() });
    assert!(!resume(&mut db, "y") && resume(&mut db, "x") && !resume(&mut db, "x"));
    let second = db.start();
    assert_eq!(numbers(&second), [all[1]]);
    db.ended(second[0], JournalEvent::Dead, 0.0);
    let dead = Touch { ids: all.clone(), statuses: vec![JobStatus::Dead], runs: Vec::new(), patient: true, by: None };
    db.ask(Requeue::new(dead));
    let mut order = Vec::new();
    while let [run] = db.start()[..] {
        order.push(run.job);
        db.ended(run, JournalEvent::Completed, 0.0);
    }
    assert_eq!(order, all[..3], "requeued jobs go back in by age");
}

#[test]
fn jobs_of_several_priorities_and_kinds_share_the_permits_of_one_claim() {
    let mut db = Db::new();
    db.limit("a", "", Limits::none().per_lane(1));
    db.limit("b", "", Limits::none().per_lane(1));
    let shared = |kind: &str, priority| NewJob { priority, lane: Some("/x".to_owned()), ..job(kind) };
    db.enqueue(vec![in_lane("own"), NewJob { priority: Priority::High, ..in_lane("own") }]);
    db.enqueue(vec![shared("a", Priority::Low), shared("b", Priority::High), shared("b", Priority::Low)]);
    assert_eq!(db.claim(of_both()).jobs.len(), 2, "one in each lane");
}

#[test]
fn several_kinds_share_the_permits_of_a_shared_lane() {
    let mut db = Db::new();
    db.limit("a", "", Limits::none().per_lane(1));
    db.limit("b", "", Limits::none().per_lane(2));
    let shared = |kind: &str, lane: &str| NewJob { lane: Some(lane.to_owned()), ..job(kind) };
    db.enqueue(vec![shared("a", "/customer/1"), shared("a", "own"), shared("b", "/customer/1"), shared("b", "own")]);
    let claim = |kind: &'static str| Claim { kinds: vec![kind], ..claim_a(ME) };
    assert_eq!(db.claim(claim("b")).jobs.len(), 2);
    let of_a: Vec<_> = db.claim(claim("a")).jobs.into_iter().filter_map(|job| job.lane).collect();
    assert_eq!(of_a.len(), 1, "a job of the other kind runs in the shared lane");
    assert_eq!(&*of_a[0], "own", "each kind has lanes of its own");
}

#[test]
fn after_the_urgent_ones_jobs_with_and_without_lanes_alternate() {
    let mut db = Db::new();
    let old = db.enqueue(vec![job("b"); 4]);
    let lanes = db.enqueue(vec![in_lane("x"), in_lane("x"), in_lane("y")]);
    let urgent = db.enqueue(vec![NewJob { priority: Priority::High, ..in_lane("z") }])[0];
    let mut jobs = ids(&db.claim(Claim { want: 5, ..of_both() }));
    jobs.sort_unstable();
    assert_eq!(jobs, [old[0], old[1], lanes[0], lanes[2], urgent], "two slots for the lanes, one for each");
}

#[test]
fn the_lane_is_kept_in_all_ways_to_enqueue_and_after_each_end() {
    let mut db = Db::new();
    let state = "SELECT array_agg(DISTINCT state || lane) FROM {schema}.live";
    db.enqueue(vec![in_lane("x")]);
    let keyed = Arc::new(NewJob { dedup_key: Some("k".into()), ..in_lane("x") });
    let rows = vec![Arc::new(KeyedJob { job: keyed, stance: None, skip: Vec::new() })];
    db.ask(EnqueueKeyed { rows, wait: true, notify: false });
    db.rows("SELECT {schema}.enqueue('a', lane => 'x')");
    let numbers = db.ask(ReserveIds(1));
    db.ask(CopyJobs { jobs: NewJobs::new(vec![in_lane("x")]), numbers });
    assert_eq!(db.value::<Vec<String>>(state), ["-1x"]);
    let runs = db.start();
    assert_eq!(runs.len(), 4);
    let ends = [JournalEvent::Retried, JournalEvent::Released, JournalEvent::Dead, JournalEvent::Completed];
    runs.iter().zip(ends).for_each(|(run, end)| db.ended(*run, end, 0.0));
    assert_eq!(db.value::<Vec<String>>(state), ["-1x"]);
    let touch =
        Touch { ids: vec![runs[2].job], statuses: vec![JobStatus::Dead], runs: Vec::new(), patient: true, by: None };
    db.ask(Requeue::new(touch));
    assert_eq!(db.start().len(), 3);
    db.expire();
    let lost = db.rows("SELECT id, run_count FROM {schema}.live WHERE state = 2");
    let rows = lost.iter().map(|row| RunId { job: row.get(0), run: row.get(1) });
    let rows = rows.map(|id| crate::job::lost_claim::ClaimRecovery {
        resets: false,
        id,
        claimed_by: ME.into(),
        dead: false,
        suspect: false,
        delay: 0.0,
    });
    let recovered = db.ask(Recover { rows: rows.collect() });
    assert!(recovered.len() == 3 && recovered.iter().all(|row| row.vacated.as_deref() == Some("a")));
    assert_eq!(db.value::<Vec<String>>(state), ["-1x"]);
}

#[test]
fn a_pending_job_says_what_it_waits_for() {
    let mut db = Db::new();
    db.ask(declaration(ME, &["other"], Limits::none()));
    let all = db.enqueue(vec![job("a"), in_lane("x"), in_lane("x"), NewJob { delay: 100.0, ..job("a") }]);
    assert_eq!(db.waits_for(all[3]), Some(WaitsFor::DueTime));
    assert_eq!(db.waits_for(all[0]), Some(WaitsFor::FreeWorker));
    db.limit("a", "", Limits::none().per_lane(1).in_all(0));
    assert_eq!(db.waits_for(all[0]), Some(WaitsFor::FullKind));
    db.limit("a", "", Limits::none().per_lane(1));
    assert_eq!(db.start().len(), 2);
    assert_eq!((db.waits_for(all[0]), db.waits_for(all[2])), (None, Some(WaitsFor::FullLane)));
    db.limit("a", "", Limits::none().rate_per_lane(1, 100 * SECOND));
    let run = db.rows("SELECT id, run_count FROM {schema}.live WHERE lane = 'x' AND state = 2");
    db.ended(RunId { job: run[0].get(0), run: run[0].get(1) }, JournalEvent::Retried, 0.0);
    assert_eq!(db.start().len(), 1);
    let waits = db.waits_for(all[2]).or(db.waits_for(all[1]));
    assert!(matches!(waits, Some(WaitsFor::RateOfLane(at)) if at > SystemTime::now() + 90 * SECOND), "{waits:?}");
    db.ask(PauseKind("a".into()));
    assert_eq!(db.waits_for(all[2]).or(db.waits_for(all[1])), Some(WaitsFor::PausedKind));
}

#[test]
fn what_an_operator_sets_counts_until_it_is_reset() {
    let mut db = Db::new();
    let declare = |db: &mut Db, limits: Limits| {
        db.ask(Leave(ME.into()));
        db.ask(declaration(ME, &["a"], limits))
    };
    let stored =
        |db: &mut Db| db.ask(ListLimits).into_iter().map(|it| (it.lane, it.limits, it.declared)).collect::<Vec<_>>();
    let (code, own) = (Limits::none().per_lane(3).rate_in_all(5, 2 * SECOND).burst(2), Limits::none().per_lane(9));
    declare(&mut db, code.clone());
    assert_eq!(stored(&mut db), [(None, code.clone(), true)]);
    db.limit("a", "", own.clone());
    db.limit("a", "x", own.clone());
    declare(&mut db, code.clone());
    assert_eq!(stored(&mut db), [(None, code.clone().per_lane(9), false), (Some("x".into()), own, false)]);
    for lane in ["", "x"] {
        db.ask(ResetLimits { kind: "a".into(), lane: lane.into() });
    }
    assert_eq!(stored(&mut db), [(None, code, true)]);
    declare(&mut db, Limits::none());
    assert_eq!(stored(&mut db), []);
    assert_eq!(db.value::<i32>("SELECT needs FROM {schema}.kind_state"), 0);
}

#[test]
fn a_locked_job_holds_up_only_its_own_ordered_lane() {
    for (limits, expected) in [(Limits::none().per_lane(1), vec![1, 2]), (Limits::none().ordered(), vec![2])] {
        let mut db = Db::new();
        db.limit("a", "", limits.clone());
        let all = db.enqueue(vec![in_lane("x"), in_lane("x"), in_lane("y")]);
        let mut other = session();
        let lock = format!("BEGIN; SELECT FROM {{schema}}.live WHERE id = {} FOR UPDATE", all[0]);
        other.batch_execute(&db.render(&lock)).unwrap();
        let first = db.claim(Claim { want: 1, ..claim_a(ME) });
        let second = db.claim(Claim { want: 1, ..claim_a(ME) });
        let expected: Vec<i64> = expected.into_iter().map(|nth| all[nth]).collect();
        assert_eq!([ids(&first), ids(&second)].concat(), expected, "{limits}");
    }
}

#[test]
fn a_claim_that_has_too_many_lanes_to_lock_says_that_there_is_more() {
    for limits in [Limits::none().per_lane(1), Limits::none().ordered()] {
        let mut db = Db::new();
        db.limit("a", "", limits.clone());
        db.enqueue((0..600).map(|nth| in_lane(&nth.to_string())).collect());
        let reply = db.claim(claim_a(ME));
        assert!(reply.jobs.len() < 600 && reply.has_more(), "{limits}");
    }
}

#[test]
fn a_job_waits_for_a_run_that_was_locked_when_its_kind_got_its_first_limit() {
    let mut db = Db::new();
    db.ask(declaration(ME, &["other"], Limits::none()));
    db.enqueue(vec![job("a")]);
    assert_eq!(db.claim(claim(ME)).jobs.len(), 1);
    let mut other = session();
    other.batch_execute(&db.render("BEGIN; SELECT FROM {schema}.live FOR UPDATE")).unwrap();
    db.limit("a", "", Limits::none().in_all(1));
    let next = db.enqueue(vec![job("a")])[0];
    assert_eq!((db.start(), db.waits_for(next)), (vec![], Some(WaitsFor::FullKind)));
}

#[test]
fn the_list_of_lanes_counts_delayed_jobs_that_are_due_although_no_worker_runs() {
    let mut db = Db::new();
    let all = db.enqueue(vec![in_lane("x"), in_lane("x"), in_lane("x"), job("a")]);
    for (id, due) in all[1..].iter().zip(["infinity", "epoch", "epoch"]) {
        db.run(&format!("UPDATE {{schema}}.live SET state = 1, visible_at = '{due}' WHERE id = {id}"));
    }
    let lanes: Vec<_> = db.ask(ListLanes).into_iter().map(|it| (it.lane, it.ready)).collect();
    assert_eq!(lanes, [("x".to_owned(), 2)]);
}

#[test]
fn a_lane_that_goes_on_after_a_dead_job_is_not_reported_as_resumed() {
    let mut db = Db::new();
    db.enqueue(vec![in_lane("x")]);
    let run = db.start()[0];
    db.ended(run, JournalEvent::Dead, 0.0);
    assert!(!db.ask(ResumeLane { kind: "a".into(), lane: "x".into() }));
}
