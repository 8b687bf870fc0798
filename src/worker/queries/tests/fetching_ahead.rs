//! Jobs that are claimed before slots are free. Each test has them with a lane and without.

use crate::job::lost_claim::ClaimRecovery;
use crate::sql::tests::*;
use crate::worker::queries::claim::Purpose;
use crate::worker::queries::window::{CheckWindow, RecordStarts, RecordWait};

const LANES: [Option<&str>; 2] = [None, Some("acme")];

fn job_in(lane: Option<&str>) -> NewJob {
    NewJob { lane: lane.map(str::to_owned), ..job("a") }
}

impl Db {
    fn fetch_ahead(&mut self, lane: Option<&str>) -> ClaimReply {
        let claim = if lane.is_some() { claim_a(ME) } else { claim(ME) };
        self.claim(Claim { want: 100, capacities: vec![100; claim.kinds.len()], purpose: Purpose::Ahead, ..claim })
    }

    /// Recovery finds that the job has no attempt left, and is a suspect.
    fn lose(&mut self, id: RunId) {
        self.expire();
        let lost = ClaimRecovery { resets: false, id, claimed_by: ME.into(), dead: true, suspect: true, delay: 9.0 };
        assert_eq!(self.ask(Recover { rows: vec![lost] }).len(), 1);
    }
}

#[test]
fn a_lost_job_keeps_its_attempts_and_its_deadline_until_its_start_is_recorded() {
    for lane in LANES {
        let mut db = Db::new();
        db.enqueue(vec![NewJob { start_within: Some(3_600.0), ..job_in(lane) }]);
        for _ in 0..3 {
            let run = db.fetch_ahead(lane).jobs[0].id;
            db.lose(run);
            let sql = "SELECT failure_count = 0 AND losses = 1 AND state < 1 AND start_by > now() FROM {schema}.live";
            assert!(db.value::<bool>(sql));
        }
        let run = db.fetch_ahead(lane).jobs[0].id;
        assert_eq!(db.ask(RecordStarts { worker: ME.into(), runs: vec![run] }), [run]);
        db.lose(run);
        assert_eq!(db.value::<i16>("SELECT status FROM {schema}.finished"), 4);
    }
}

#[test]
fn a_later_claim_for_a_free_slot_is_not_spared() {
    let mut db = Db::new();
    db.enqueue_one("a");
    let run = db.fetch_ahead(None).jobs[0].id;
    db.settle_one(ME, bare(run, JournalEvent::Released));
    let run = db.claim(claim(ME)).jobs[0].id;
    db.lose(run);
    assert_eq!(db.value::<i16>("SELECT status FROM {schema}.finished"), 4);
}

#[test]
fn only_a_job_with_a_deadline_or_a_loss_needs_a_record() {
    for lane in LANES {
        let mut db = Db::new();
        db.enqueue(vec![job_in(lane), job_in(lane), job_in(lane), NewJob { start_within: Some(99.0), ..job_in(lane) }]);
        db.run("UPDATE {schema}.live SET run_count = 1, failure_count = 1, losses = id - 2 WHERE id IN (2, 3)");
        let needs = Vec::from_iter(db.fetch_ahead(lane).jobs.iter().map(|job| job.needs_record));
        assert_eq!(needs, [false, false, true, true]);
    }
}

#[test]
fn no_start_is_recorded_for_a_job_that_is_late_cancelled_locked_or_lost() {
    test_support::not_on_citus!("it locks a row through the coordinator");
    let mut db = Db::new();
    db.enqueue(vec![job("a"); 5]);
    let runs = Vec::from_iter(db.fetch_ahead(None).jobs.iter().map(|job| job.id));
    db.run("UPDATE {schema}.live SET start_by = now() WHERE id = 1");
    db.request_cancel(2);
    db.run("UPDATE {schema}.live SET claimed_by = 'other' WHERE id = 3");
    let mut other = session();
    other.batch_execute(&db.render("BEGIN; SELECT FROM {schema}.live WHERE id = 4 FOR UPDATE")).unwrap();
    assert_eq!(db.ask(RecordStarts { worker: ME.into(), runs: runs.clone() }), [runs[4]]);
}

#[test]
fn a_check_names_the_jobs_that_may_no_longer_begin() {
    let cool = |kind: &str, lane: &str| {
        format!("INSERT INTO {{schema}}.lane (kind, lane, cools_until) VALUES ('{kind}', '{lane}', 'infinity')")
    };
    let renamed = "INSERT INTO {schema}.kind_state (kind, names) VALUES ('a', '{b,a}'), ('b', '{b,a}')";
    let limit = |kind: &str, lane: &str| {
        format!("INSERT INTO {{schema}}.limits (kind, lane, per_lane) VALUES ('{kind}', '{lane}', 0)")
    };
    let changes = [
        (limit("b", ""), vec![]),
        (limit("a", ""), vec![1, 2, 3]),
        (limit("a", "acme"), vec![2]),
        (format!("{renamed}; {}", limit("b", "/shared")), vec![3]),
        (format!("{}; UPDATE {{schema}}.limits SET changed_at = 'epoch'", limit("a", "")), vec![]),
        ("DELETE FROM {schema}.live WHERE id = 1".into(), vec![1]),
        ("UPDATE {schema}.live SET claimed_by = 'other' WHERE id = 2".into(), vec![2]),
        ("UPDATE {schema}.live SET claim_expires_at = now() WHERE id = 3".into(), vec![3]),
        (cool("b", "acme"), vec![]),
        (cool("a", "acme"), vec![2]),
        (cool("", "/shared"), vec![3]),
        (format!("{renamed}; {}", cool("b", "acme")), vec![2]),
        ("UPDATE {schema}.live SET cancel_requested_at = now() WHERE id = 1".into(), vec![1]),
        ("INSERT INTO {schema}.kind_state (kind, paused_at) VALUES ('a', now())".into(), vec![1, 2, 3]),
        ("INSERT INTO {schema}.kind_state (kind, cools_until) VALUES ('a', 'infinity')".into(), vec![1, 2, 3]),
    ];
    for (change, expected) in changes {
        let mut db = Db::new();
        db.enqueue([None, Some("acme"), Some("/shared")].map(job_in).into());
        let runs = Vec::from_iter(db.fetch_ahead(Some("")).jobs.iter().map(|job| job.id));
        assert_eq!(runs.len(), 3);
        db.run(&change);
        let named = db.ask(CheckWindow { worker: ME.into(), runs, kinds: vec!["a", "b"] });
        assert_eq!(Vec::from_iter(named.iter().map(|run| run.job)), expected, "{change}");
    }
}

#[test]
fn a_probe_names_the_kinds_with_a_rate_or_an_order() {
    let second = std::time::Duration::from_secs(1);
    let cases = [
        ("", Limits::none().per_lane(3).in_all(9), false),
        ("", Limits::none().ordered(), true),
        ("", Limits::none().rate_in_all(9, second), true),
        ("", Limits::none().rate_per_lane(9, second), true),
        ("acme", Limits::none().rate_per_lane(9, second), true),
    ];
    for (lane, limits, is_named) in cases {
        let mut db = Db::new();
        db.ask(SetLimits { kind: "a".into(), lane: lane.into(), limits: limits.clone(), replaces: true });
        let seen = db.claim(Claim { purpose: Purpose::Probe, ..claim_a(ME) }).rest;
        assert_eq!(seen.with_rate_or_order == ["a"], is_named, "{limits}");
    }
}

#[test]
fn a_claim_returns_16_mb_of_payloads_however_well_they_compress() {
    for lane in LANES {
        let mut db = Db::new();
        let large = NewJob { payload: json(&format!("\"{}\"", "x".repeat(999_998))), ..job_in(lane) };
        (0..4).for_each(|_| _ = db.enqueue(vec![large.clone(); 5]));
        db.enqueue(vec![job_in(lane)]);
        let reply = db.fetch_ahead(lane);
        assert_eq!((reply.jobs.len(), reply.without_payload.len(), reply.malformed.len()), (17, 4, 0));
        db.settle(ME, reply.without_payload.iter().map(|(run, _)| bare(*run, JournalEvent::Released)).collect());
        assert_eq!(db.fetch_ahead(lane).jobs.len(), 4, "each claim has its own budget");
    }
}

#[test]
fn carries_count_for_the_16_mb_and_no_job_comes_without_its_carry() {
    for (lane, payload_bytes, fit) in
        [(None, 0, 16), (Some("acme"), 0, 16), (None, 999_998, 8), (Some("acme"), 999_998, 8)]
    {
        let mut db = Db::new();
        let paused = NewJob { payload: json(&format!("\"{}\"", "x".repeat(payload_bytes))), ..job_in(lane) };
        (0..4).for_each(|_| _ = db.enqueue(vec![paused.clone(); 5]));
        db.run("UPDATE {schema}.live SET carry = to_json(repeat('x', 999998))");
        db.enqueue(vec![job_in(lane)]);
        let reply = db.fetch_ahead(lane);
        assert_eq!((reply.jobs.len(), reply.without_payload.len(), reply.malformed.len()), (fit + 1, 20 - fit, 0));
        assert_eq!(reply.jobs.iter().filter(|job| job.carry.is_some()).count(), fit);
    }
}

#[test]
fn a_stored_run_counts_from_its_start() {
    for (outcome, table) in
        [(JournalEvent::Completed, "finished"), (JournalEvent::Dead, "finished"), (JournalEvent::Retried, "journal")]
    {
        let mut db = Db::new();
        db.enqueue(vec![job("a"); 3]);
        let runs = Vec::from_iter(db.fetch_ahead(None).jobs.iter().map(|job| job.id));
        db.run("UPDATE {schema}.live SET claimed_at = 'epoch'");
        let result = |nth: usize| Settlement { slot_wait: nth as f64, ..bare(runs[nth], outcome) };
        db.settle(ME, [2, 0, 1].map(result).into());
        let id = if table == "journal" { "job_id" } else { "id" };
        let sql = format!("SELECT array_agg(date_part('epoch', claimed_at) ORDER BY {id}) FROM {{schema}}.{table}");
        assert_eq!(db.value::<Vec<f64>>(&sql), [0.0, 1.0, 2.0], "{outcome:?}");
    }
}

#[test]
fn a_job_that_is_given_back_has_had_a_run_of_no_length() {
    let mut db = Db::new();
    db.enqueue_one("a");
    let run = db.fetch_ahead(None).jobs[0].id;
    db.run("UPDATE {schema}.live SET claimed_at = 'epoch'");
    db.settle_one(ME, Settlement { unstarted: true, ..bare(run, JournalEvent::Released) });
    assert!(db.value::<bool>("SELECT at - claimed_at BETWEEN '0' AND '1 s' FROM {schema}.journal"));
}

#[test]
fn a_task_joins_the_newest_job_of_its_key_even_if_an_older_one_has_come_back() {
    const ENQUEUE: &str = "SELECT {schema}.enqueue('a', dedup_key => 'k', on_duplicate => 'replace')";
    for has_run in [false, true] {
        let mut db = Db::new();
        let runs = [1, 2].map(|_| {
            db.run(ENQUEUE);
            db.fetch_ahead(None).jobs[0].id
        });
        db.settle_one(ME, Settlement { unstarted: !has_run, ..bare(runs[0], JournalEvent::Released) });
        db.settle_one(ME, Settlement { unstarted: true, ..bare(runs[1], JournalEvent::Released) });
        assert_eq!(db.value::<i64>(ENQUEUE), 2);
    }
}

#[test]
fn a_job_whose_wait_is_recorded_loses_no_attempt_and_stays_a_suspect() {
    let mut db = Db::new();
    let id = db.claimed_one(ME);
    db.run("UPDATE {schema}.live SET losses = 2");
    assert!(!db.ask(RecordWait { worker: OTHER.into(), id }));
    assert!(!db.ask(RecordWait { worker: ME.into(), id: RunId { run: 2, ..id } }));
    assert!(db.ask(RecordWait { worker: ME.into(), id }));
    db.lose(id);
    assert_eq!(db.value::<String>("SELECT concat_ws(' ', failure_count, losses) FROM {schema}.live"), "0 2");
}
