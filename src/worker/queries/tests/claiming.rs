//! What a claim takes, and what it tells.

use crate::job::submit::NewJob;
use crate::sql::tests::*;

const MANY: [&str; 12] = ["k0", "k1", "k2", "k3", "k4", "k5", "k6", "k7", "k8", "k9", "k10", "k11"];

fn of_many(want: i32) -> Claim {
    let leases = vec![60.0; MANY.len()];
    Claim { kinds: MANY.to_vec(), leases, capacities: vec![1_000; MANY.len()], want, spare: 0, ..claim(ME) }
}

/// What the claim should take, by a query that reads all jobs.
fn first_jobs(db: &mut Db, claim: &Claim) -> Vec<i64> {
    let sql = db.render(
        "SELECT id FROM (
           SELECT *, row_number() OVER (PARTITION BY kind ORDER BY priority, created_at, id) AS nth
           FROM {schema}.live WHERE priority >= $1::int AND id <> ALL ($2)) job
         WHERE nth <= ($3::int[])[array_position($4, kind)]
         ORDER BY priority, created_at, id LIMIT $5::int",
    );
    let rows =
        db.client.query(&sql, &[&claim.priority_floor, &claim.skip, &claim.capacities, &claim.kinds, &claim.want]);
    rows.unwrap().iter().map(|row| row.get(0)).collect()
}

#[test]
fn among_many_kinds_the_most_urgent_and_oldest_jobs_are_claimed() {
    let mut db = Db::new();
    // The same in each run, and no order in it: kinds that have none, few or many, of all priorities and ages.
    db.run(
        "INSERT INTO {schema}.live (kind, priority, created_at, payload, state) \
         SELECT 'k' || (i * i * 7 % 11), (i * 5 % 7) % 3, '2020-01-01'::timestamptz + make_interval(secs => i * 37 % 101), \
         '1', 0 FROM generate_series(1, 150) i",
    );
    let skip: Vec<i64> = (1..150).step_by(4).collect();
    let variants: [fn(Claim) -> Claim; 4] = [
        |it| it,
        |it| Claim { priority_floor: 1, ..it },
        |it| Claim { priority_floor: 2, capacities: (1..=12).map(|nth| nth % 3 + 1).collect(), ..it },
        |it| Claim { capacities: vec![1; 12], ..it },
    ];
    for want in 1..9 {
        for vary in variants {
            for skip in [Vec::new(), skip.clone()] {
                let claim = vary(Claim { skip, ..of_many(want) });
                assert_eq!(first_jobs(&mut db, &claim), ids(&db.claim(claim.clone())), "{claim:?}");
                db.run(
                    "UPDATE {schema}.live SET state = 0, claimed_by = NULL, claim_expires_at = NULL WHERE state = 2",
                );
            }
        }
    }
}

#[test]
fn paused_kinds_take_no_slot_among_many() {
    let mut db = Db::new();
    let all: Vec<i64> = MANY.iter().map(|kind| db.enqueue_one(kind)).collect();
    db.run("INSERT INTO {schema}.kind_state (kind, paused_at) SELECT 'k' || i, now() FROM generate_series(0, 8) i");
    assert_eq!(ids(&db.claim(of_many(3))), all[9..]);
}

#[test]
fn a_worker_skips_kinds_that_need_more_than_it_knows() {
    let mut db = Db::new();
    let [ours, later] = ["a", "b"].map(|kind| db.enqueue_one(kind));
    db.run("INSERT INTO {schema}.kind_state (kind, needs) VALUES ('a', 1), ('b', 2)");
    assert!(db.ask(NextReady::of(&Claim { kinds: vec!["b"], ..claim(ME) })).is_empty());
    assert_eq!(ids(&db.claim(claim(ME))), [ours]);
    assert!(db.claim(claim(ME)).rest.ready.is_empty(), "a worker would look for it again and again");
    // Pausing a kind and resuming it forgets nothing.
    db.ask(PauseKind("b".into()));
    db.ask(ResumeKind("b".into()));
    assert_eq!(ids(&db.claim(claim(ME))), [0; 0]);
    db.run("UPDATE {schema}.kind_state SET needs = 0");
    assert_eq!(ids(&db.claim(claim(ME))), [later]);
}

#[test]
fn among_many_kinds_few_are_looked_through() {
    test_support::not_on_citus!("it sends several commands at once");
    let mut db = Db::new();
    db.run(
        "INSERT INTO {schema}.live (kind, payload, state) \
         SELECT 'k' || k, '1', 0 FROM generate_series(0, 11) k, generate_series(1, 40)",
    );
    let rows = "SELECT pg_stat_get_xact_tuples_fetched('{schema}.live_ready'::regclass)";
    db.run("BEGIN");
    let before: i64 = db.value(rows);
    ask_inside(&mut db.client, &db.texts, &SettleAndClaim { settle: None, claim: Some(of_many(2)) }).unwrap();
    let read = db.value::<i64>(rows) - before;
    assert!(read <= 12 + 4 + 3 + 2 + 1, "the head of each kind, and a few jobs of the first four: {read}");
}

#[test]
fn each_sort_of_claim_fails_without_the_declarations_that_it_names() {
    let mut db = Db::new();
    let exchanges = samples().into_iter().filter_map(|statement| statement.get::<SettleAndClaim>().cloned());
    let claims: Vec<_> = exchanges.filter_map(|exchange| Some((exchange.settle, exchange.claim?))).collect();
    assert!(claims.len() >= 4);
    for (settle, claim) in claims {
        let exchange = SettleAndClaim { settle, claim: Some(Claim { declared: vec!["a"], ..claim }) };
        let error = try_ask(&mut db.client, &db.texts, &exchange).unwrap_err();
        assert!(format!("{error:?}").contains("VT003"), "{error:?}");
    }
}

#[test]
fn a_claim_in_a_backlog_takes_rows_whose_locks_have_ended() {
    let mut db = Db::new();
    let all: Vec<i64> = (0..4).map(|_| db.enqueue_one("a")).collect();
    db.run(&format!("SELECT FROM {{schema}}.live WHERE id = {} FOR UPDATE", all[0]));
    db.run(&format!("BEGIN; DELETE FROM {{schema}}.live WHERE id = {}; ROLLBACK", all[1]));
    // As a settlement does in the transaction of the claim.
    db.run(&format!("BEGIN; SELECT FROM {{schema}}.live WHERE id = {} FOR UPDATE", all[2]));
    db.run(&format!("UPDATE {{schema}}.live SET losses = 1 WHERE id = {}", all[2]));
    assert_eq!(ids(&db.claim(claim(ME))), all);
    db.run("COMMIT");
}

#[test]
fn jobs_are_claimed_by_priority_then_age_then_number() {
    let mut db = Db::new();
    let of = |priority, kind: &str| NewJob { priority, ..job(kind) };
    let rows =
        vec![of(Priority::Low, "a"), of(Priority::Normal, "b"), of(Priority::Normal, "a"), of(Priority::High, "b")];
    let all = db.enqueue(rows);
    db.run(&format!("UPDATE {{schema}}.live SET created_at = now() - interval '1 h' WHERE id = {}", all[2]));
    let expected = [all[3], all[2], all[1], all[0]];
    let mut one_by_one = Vec::new();
    for _ in &expected {
        let reply = db.claim(Claim { want: 1, ..claim(ME) });
        one_by_one.extend(ids(&reply));
    }
    assert_eq!(one_by_one, expected);
    db.run("UPDATE {schema}.live SET state = 0, claimed_by = NULL, claim_expires_at = NULL, created_at = '2020-01-01'");
    db.run(&format!("UPDATE {{schema}}.live SET created_at = now() - interval '9 y' WHERE id = {}", all[2]));
    assert_eq!(ids(&db.claim(claim(ME))), expected, "the rows of one claim come in the same order");
}

#[test]
fn a_claim_brings_what_was_enqueued_and_counts_the_run() {
    let mut db = Db::new();
    let payload = r#"{"text": "\u0000 \ud800", "n": 1e400}"#;
    let id = db.enqueue(vec![NewJob { payload: json(payload), priority: Priority::Low, ..job("b") }])[0];
    let reply = db.claim(claim(ME));
    let ClaimedJob { id: run, kind, priority, failure_count, payload: got, carry, .. } = &reply.jobs[0];
    assert_eq!(*run, RunId { job: id, run: 1 });
    assert_eq!((kind.as_str(), *priority, *failure_count), ("b", Priority::Low, 0));
    assert_eq!(got.get(), payload);
    assert!(carry.is_none());
    let row = db.job(id);
    assert_eq!((row.status.as_str(), row.runs, row.claimed_by.as_deref()), ("claimed", 1, Some(ME)));
}

#[test]
fn how_long_a_job_waited_is_told_by_the_servers_clock_however_odd_its_time() {
    let mut db = Db::new();
    for (due, least, most) in
        [("now() - interval '7 s'", 7.0, 9.0), ("now() + interval '1 d'", 0.0, 0.0), ("'infinity'", 0.0, 0.0)]
    {
        let id = db.enqueue_one("a");
        db.run(&format!("UPDATE {{schema}}.live SET visible_at = {due} WHERE id = {id}"));
        let reply = db.claim(claim(ME));
        let waited = reply.jobs[0].waited().as_secs_f64();
        assert!((least..=most).contains(&waited), "{due}: {waited} s");
    }
}

#[test]
fn a_priority_floor_keeps_more_urgent_jobs_out() {
    let mut db = Db::new();
    let rows = [Priority::High, Priority::Normal, Priority::Low].map(|priority| NewJob { priority, ..job("a") });
    let all = db.enqueue(rows.to_vec());
    assert_eq!(ids(&db.claim(Claim { priority_floor: 2, ..claim(ME) })), [all[2]]);
    assert_eq!(ids(&db.claim(Claim { priority_floor: 1, ..claim(ME) })), [all[1]]);
    assert_eq!(ids(&db.claim(Claim { priority_floor: 0, ..claim(ME) })), [all[0]]);
}

#[test]
fn a_kind_is_claimed_only_up_to_its_capacity_and_a_claim_up_to_what_it_wants() {
    let mut db = Db::new();
    db.enqueue(vec![job("a"); 5]);
    let other = db.enqueue(vec![job("b"); 5]);
    let reply = db.claim(Claim { capacities: vec![2, 1_000], want: 4, ..claim(ME) });
    let kinds: Vec<&str> = reply.jobs.iter().map(|job| job.kind.as_str()).collect();
    assert_eq!(kinds, ["a", "a", "b", "b"]);
    assert_eq!(ids(&reply)[2..], other[..2]);
}

#[test]
fn scheduled_jobs_foreign_kinds_and_jobs_to_skip_are_left() {
    let mut db = Db::new();
    let skipped = db.enqueue_one("a");
    db.enqueue(vec![NewJob { delay: 60.0, ..job("a") }, job("foreign")]);
    let taken = db.enqueue_one("a");
    let reply = db.claim(Claim { skip: vec![skipped], ..claim(ME) });
    assert_eq!(ids(&reply), [taken]);
    assert_eq!(reply.rest, Rest::default(), "none of them is worth another claim");
}

#[test]
fn claims_at_the_same_time_take_different_jobs_and_never_wait() {
    let mut db = Db::new();
    let all = db.enqueue(vec![job("a"); 6]);
    let mut second = session();
    let mut open = second.transaction().unwrap();
    let first =
        ask(&mut open, &db.texts, &SettleAndClaim { settle: None, claim: Some(Claim { want: 2, ..claim(OTHER) }) });
    let first = first.claim.unwrap();
    assert_eq!(ids(&first), all[..2]);
    assert_eq!(ids(&db.claim(Claim { want: 3, spare: 0, ..claim(ME) })), all[2..5]);
    let reply = db.claim(claim(ME));
    assert!(ids(&reply) == all[5..] && reply.has_more());
    assert!(db.claim(claim(ME)).is_locked(), "the other claim may be rolled back");
    open.commit().unwrap();
}

#[test]
fn each_claim_gets_the_lease_of_its_kind() {
    let mut db = Db::new();
    db.enqueue(vec![job("a"), job("b")]);
    db.claim(Claim { leases: vec![100.0, 1_000.0], ..claim(ME) });
    for (kind, lease) in [("a", 100.0), ("b", 1_000.0)] {
        let sql = format!(
            "SELECT extract(epoch FROM claim_expires_at - clock_timestamp())::float8 FROM {{schema}}.live WHERE kind = '{kind}'"
        );
        let left: f64 = db.value(&sql);
        assert!(left > lease - 20.0 && left <= lease, "{kind}: {left}");
    }
}

#[test]
fn a_row_without_its_payload_is_malformed_and_its_neighbours_are_not() {
    let mut db = Db::new();
    let broken = db.enqueue(vec![NewJob { payload: json(&large()), ..job("a") }])[0];
    let sound = db.enqueue_one("a");
    db.run(&format!("DELETE FROM {{schema}}.payload WHERE job_id = {broken}"));
    let reply = db.claim(claim(ME));
    assert_eq!(ids(&reply), [sound]);
    let expected = Malformed {
        id: RunId { job: broken, run: 1 },
        kind: "a".into(),
        why: "there is no payload".into(),
        failure_count: 0,
    };
    assert_eq!(reply.malformed, [expected]);
}

#[test]
fn an_empty_claim_says_nothing() {
    let reply = Db::new().claim(claim(ME));
    assert!(reply.size() == 0 && reply.rest == Rest::default());
}

fn large() -> String {
    format!("\"{}\"", "x".repeat(2_000))
}

#[test]
fn many_workers_at_once_claim_every_job_exactly_once() {
    const WORKERS: usize = 4;
    let mut db = Db::new();
    let all = db.enqueue(vec![job("a"); 200]);
    let texts = db.texts.clone();
    let mut taken: Vec<i64> = std::thread::scope(|scope| {
        let threads: Vec<_> = (0..WORKERS)
            .map(|n| {
                scope.spawn({
                    let texts = &texts;
                    move || drain(texts, n)
                })
            })
            .collect();
        threads.into_iter().flat_map(|thread| thread.join().unwrap()).collect()
    });
    taken.sort_unstable();
    assert_eq!(taken, all);
}

/// Claims three at a time until nothing is ready; a claim that lost all its candidates to others asks again.
fn drain(texts: &Texts, worker: usize) -> Vec<i64> {
    let mut client = session();
    let worker = format!("w{worker}");
    let mut taken = Vec::new();
    loop {
        let claim = Claim { want: 3, ..claim(&worker) };
        let reply = ask(&mut client, texts, &SettleAndClaim { settle: None, claim: Some(claim) });
        let reply = reply.claim.unwrap();
        taken.extend(ids(&reply));
        if reply.rest.ready.is_empty() {
            return taken;
        }
    }
}

#[test]
fn a_cap_that_names_share_goes_to_the_most_urgent_job() {
    let mut db = Db::new();
    let [_, urgent] = ["a", "b"].map(|kind| db.enqueue_one(kind));
    db.run("UPDATE {schema}.live SET priority = 0 WHERE kind = 'b'");
    let reply = db.claim(Claim { capacities: vec![1, 1], sharers: vec!["b"], ..claim(ME) });
    assert_eq!((ids(&reply), reply.rest.ready), (vec![urgent], vec!["a".to_owned()]));
}

#[test]
fn the_buffers_of_a_plain_claim_do_not_depend_on_the_jobs_and_limits_of_other_kinds() {
    let mut db = Db::new();
    let buffers = |db: &mut Db| {
        let fetched = "SELECT sum(pg_stat_get_xact_blocks_fetched(oid))::bigint FROM pg_class \
                       WHERE relnamespace = to_regnamespace(E'{schema_in_text}')";
        db.enqueue_one("a");
        let claim = Some(claim(ME));
        db.run("BEGIN");
        let before = db.value::<i64>(fetched);
        let reply = ask_inside(&mut db.client, &db.texts, &SettleAndClaim { settle: None, claim });
        assert_eq!(reply.unwrap().claim.unwrap().jobs.len(), 1);
        let after = db.value::<i64>(fetched);
        db.run("COMMIT");
        after - before
    };
    let alone = buffers(&mut db);
    db.run("INSERT INTO {schema}.limits (kind, per_lane) VALUES ('k0', 3)");
    db.run(
        "INSERT INTO {schema}.live (kind, payload, lane, state) \
         SELECT 'k' || n % 20, '1', CASE WHEN n % 2 = 0 THEN n END, n % 2 - 1 FROM generate_series(1, 4000) n",
    );
    let among_others = buffers(&mut db);
    assert!(among_others <= alone + 30, "only the indexes are deeper: {alone} and {among_others} buffers");
}
