//! The queue of turns: who is next, what brings a blocked lane back, and what a claim costs.

use super::*;

/// Each reason to block a lane: its limits, and how the first job has ended.
fn blocks() -> [(Limits, Option<JournalEvent>); 4] {
    let none = Limits::none;
    [
        (none().per_lane(1), None),
        (none().rate_per_lane(1, 3_600 * SECOND), Some(JournalEvent::Completed)),
        (none().ordered(), Some(JournalEvent::Retried)),
        (none().ordered().on_dead(OnDead::Stop), Some(JournalEvent::Dead)),
    ]
}

impl Db {
    /// Leaves one job waiting in each of so many lanes.
    fn block(&mut self, lanes: usize, (limits, end): (Limits, Option<JournalEvent>)) {
        self.limit("a", "", limits);
        self.enqueue((0..2 * lanes).map(|nth| in_lane(&format!("blocked {}", nth % lanes))).collect());
        let runs = self.start();
        assert_eq!(runs.len(), lanes);
        if let Some(end) = end {
            self.settle(ME, runs.iter().map(|run| Settlement { delay: 3_600.0, ..bare(*run, end) }).collect());
        }
        assert!(self.start().is_empty());
    }

    /// The rows and index entries that this claim reads.
    fn reads(&mut self, claim: Claim) -> (ClaimReply, i64) {
        let read = "SELECT sum(pg_stat_get_xact_tuples_returned(oid))::bigint FROM pg_class \
                    WHERE relnamespace = to_regnamespace(E'{schema_in_text}')";
        self.run("BEGIN");
        let before: i64 = self.value(read);
        let reply = ask_inside(&mut self.client, &self.texts, &SettleAndClaim { settle: None, claim: Some(claim) });
        let after: i64 = self.value(read);
        self.run("COMMIT");
        (reply.unwrap().claim.unwrap(), after - before)
    }
}

#[test]
fn one_slot_goes_to_a_free_lane_and_no_claim_reads_the_blocked_ones() {
    for block in blocks() {
        let mut db = Db::new();
        db.block(500, block.clone());
        // The snapshots of other tests would keep the deleted rows.
        for table in ["turn", "lane_change"] {
            db.run(&format!(
                "CREATE TEMP TABLE kept AS TABLE {{schema}}.{table}; TRUNCATE {{schema}}.{table}; \
                 INSERT INTO {{schema}}.{table} TABLE kept; DROP TABLE kept"
            ));
        }
        let free = db.enqueue(vec![in_lane("free")]);
        for expected in [free, Vec::new()] {
            let (reply, reads) = db.reads(Claim { want: 1, ..claim_a(ME) });
            assert!(ids(&reply) == expected && reads < 40, "{block:?}: {reads} reads for {reply:?}");
            assert!(reply.size() == 1 || reply.rest.ready.is_empty(), "{block:?}");
        }
    }
}

#[test]
fn new_limits_reach_all_blocked_lanes() {
    for block in blocks() {
        let mut db = Db::new();
        db.block(250, block.clone());
        db.limit("a", "", Limits::none().per_lane(2));
        assert_eq!(db.start().len(), 250, "{block:?}");
    }
}

#[test]
fn writes_by_hand_unblock_a_lane() {
    let [full, rate, retry, dead] = blocks();
    for (block, sql) in [
        (&full, "DELETE FROM {schema}.live WHERE state = 2"),
        (&full, "UPDATE {schema}.live SET lane = 'other' WHERE state = -1"),
        (&full, "INSERT INTO {schema}.limits (kind, lane, per_lane) VALUES ('a', 'blocked 0', 2)"),
        (&full, "UPDATE {schema}.limits SET kind = 'b'"),
        (&full, "TRUNCATE {schema}.live; SELECT {schema}.enqueue('a', lane => 'blocked 0')"),
        (&rate, "UPDATE {schema}.limits SET lane_period = 0.0001"),
        (&retry, "DELETE FROM {schema}.live WHERE state = 1"),
        (&retry, "UPDATE {schema}.live SET lane = NULL WHERE state = 1"),
        (&dead, "DELETE FROM {schema}.finished"),
        (&dead, "TRUNCATE {schema}.finished, {schema}.turn; SELECT {schema}.recheck_lanes('a')"),
    ] {
        let mut db = Db::new();
        db.block(1, block.clone());
        db.run(sql);
        assert_eq!(db.start().len(), 1, "{sql}");
    }
}

#[test]
fn a_slot_that_a_locked_job_leaves_goes_to_the_next_lane_of_the_round() {
    let mut db = Db::new();
    db.limit("a", "", Limits::none().per_lane(1));
    db.start();
    db.enqueue((0..20).map(|nth| in_lane(&(nth % 10).to_string())).collect());
    let first = db.claim(Claim { want: 1, ..claim_a(ME) }).jobs[0].id;
    let mut other = session();
    other.batch_execute(&db.render("BEGIN; SELECT FROM {schema}.live WHERE lane = '1' FOR UPDATE")).unwrap();
    db.ended(first, JournalEvent::Completed, 0.0);
    assert!(db.lanes(2).contains(&"2".to_owned()));
    assert_eq!(db.lanes(1), ["3"]);
}

#[test]
fn a_free_lane_starts_before_a_long_round_whose_lanes_have_just_been_blocked() {
    let mut db = Db::new();
    db.limit("a", "free", Limits::none().per_lane(1_000));
    db.enqueue((0..2_000).map(|nth| in_lane(&nth.to_string())).collect());
    while db.value("SELECT EXISTS (TABLE {schema}.lane_change)") {
        db.lanes(1);
    }
    db.limit("a", "", Limits::none().per_lane(0));
    db.enqueue(vec![in_lane("free")]);
    assert_eq!(db.lanes(1), ["free"]);
}

#[test]
fn each_priority_has_its_own_round() {
    let mut db = Db::new();
    db.enqueue((0..60).map(|nth| in_lane(&(nth % 20).to_string())).collect());
    for nth in 0..60 {
        if nth % 3 == 0 {
            db.enqueue(vec![NewJob { priority: Priority::High, ..in_lane("0") }]);
            assert_eq!(db.lanes(1), ["0"]);
        }
        assert_eq!(db.lanes(1), [(nth % 20).to_string()]);
    }
}

#[test]
fn a_mark_passes_no_transaction_that_commits_late() {
    let mut db = Db::new();
    db.limit("a", "", Limits::none().ordered());
    let mut open: Vec<_> = (0..6).map(|_| session()).collect();
    let enqueue = db.render("SELECT {schema}.enqueue('a', lane => 'x')");
    let mut late = Vec::new();
    for client in &mut open {
        client.batch_execute("BEGIN").unwrap();
        late.push(client.query_one(&enqueue, &[]).unwrap().get::<_, i64>(0));
    }
    let newer = db.enqueue(vec![in_lane("x"); 9]);
    let next = |db: &mut Db| {
        let reply = db.claim(for_slots(1));
        db.ended(reply.jobs[0].id, JournalEvent::Completed, 0.0);
        db.run("SELECT {schema}.advance_mark('{a}', true, false)");
        reply.jobs[0].id.job
    };
    assert_eq!([next(&mut db), next(&mut db), next(&mut db)], newer[..3]);
    for (mut client, job) in open.into_iter().zip(late).rev() {
        client.batch_execute("COMMIT").unwrap();
        assert_eq!(next(&mut db), job);
    }
}

#[test]
fn a_job_that_ends_while_another_claim_blocks_its_lane_is_not_missed() {
    for lane in ["x", "/shared/x"] {
        let mut db = Db::new();
        db.limit("a", "", Limits::none().per_lane(1));
        db.enqueue(vec![in_lane(lane)]);
        let run = db.start()[0];
        let next = db.enqueue(vec![in_lane(lane)]);
        let mut other = session();
        other.batch_execute("BEGIN").unwrap();
        ask_inside(&mut other, &db.texts, &SettleAndClaim { settle: None, claim: Some(claim_a(OTHER)) }).unwrap();
        let exchange = brief(vec![bare(run, JournalEvent::Completed)], false);
        let reply = db.ask(SettleAndClaim { claim: Some(claim_a(ME)), ..exchange }).claim.unwrap();
        assert!(reply.jobs.is_empty() && reply.is_locked());
        other.batch_execute("COMMIT").unwrap();
        assert_eq!(numbers(&db.start()), next);
    }
}

#[test]
fn two_claims_serve_a_lane_without_limits_at_the_same_time() {
    let mut db = Db::new();
    db.enqueue(vec![in_lane("x"); 9]);
    db.lanes(1);
    let mut other = session();
    other.batch_execute("BEGIN").unwrap();
    let claim = Some(Claim { want: 3, ..claim_a(OTHER) });
    ask_inside(&mut other, &db.texts, &SettleAndClaim { settle: None, claim }).unwrap();
    assert_eq!(db.lanes(3).len(), 3);
    other.batch_execute("ROLLBACK").unwrap();
    assert_eq!(db.start().len(), 5);
}

#[test]
fn capacity_in_a_shared_lane_goes_to_the_most_urgent_job_and_other_kinds_hear_of_it() {
    let mut db = Db::new();
    ["a", "b", "c"].into_iter().for_each(|kind| db.limit(kind, "", Limits::none().per_lane(1)));
    let shared = |kind, priority| NewJob { priority, lane: Some("/x/1".to_owned()), ..job(kind) };
    db.enqueue(vec![shared("a", Priority::Low); 2]);
    let first = db.start()[0];
    let urgent = db.enqueue(vec![shared("b", Priority::High), shared("c", Priority::Low)])[0];
    assert!(db.claim(Claim { kinds: vec!["b", "c"], ..of_both() }).jobs.is_empty());
    let mut exchange = |run| {
        let exchange = brief(vec![bare(run, JournalEvent::Completed)], false);
        db.ask(SettleAndClaim { claim: Some(of_both()), ..exchange }).claim.unwrap()
    };
    let second = exchange(first);
    assert_eq!(ids(&second), [urgent]);
    let third = exchange(second.jobs[0].id);
    assert_eq!(exchange(third.jobs[0].id).rest.wakes, ["c"]);
}

#[test]
fn former_names_share_the_limits_and_the_order_of_their_kind() {
    let none = Limits::none;
    let hourly = |rate: fn(Limits, u32, Duration) -> Limits| (rate(none(), 1, 3_600 * SECOND), 1);
    let widths = [none().ordered(), none().per_lane(1), none().in_all(1)].map(|limits| (limits, 4));
    for (limits, starts) in widths.into_iter().chain([hourly(Limits::rate_in_all), hourly(Limits::rate_per_lane)]) {
        let mut db = Db::new();
        db.run("INSERT INTO {schema}.kind_state (kind, names) VALUES ('a', '{a,b}'), ('b', '{a,b}')");
        db.limit("a", "", limits.clone());
        db.claim(of_both());
        let kinds = if limits.ordered { ["b", "a", "a", "b"] } else { ["b", "a", "b", "a"] };
        let all = db.enqueue(kinds.map(|kind| NewJob { lane: Some("x".into()), ..job(kind) }).into());
        for job in &all[..starts] {
            let reply = db.claim(of_both());
            assert_eq!((ids(&reply), ids(&db.claim(of_both()))), (vec![*job], vec![]), "{limits}");
            assert_ne!(db.waits_for(all[3]), Some(WaitsFor::FreeWorker), "{limits}");
            db.ended(reply.jobs[0].id, JournalEvent::Completed, 0.0);
        }
    }
}

#[test]
fn a_claim_for_150_kinds_holds_few_locks() {
    test_support::not_on_citus!("it changes rows in a way that only the node could");
    let mut db = Db::new();
    db.run(
        "INSERT INTO {schema}.limits (kind, per_lane) SELECT n, 1 FROM generate_series(0, 149) n; \
         INSERT INTO {schema}.live (kind, state, lane, payload) \
         SELECT n % 150, -1, n, '1' FROM generate_series(1, 9000) n; BEGIN",
    );
    let kinds = (0..150).map(|nth| &*nth.to_string().leak()).collect();
    let claim = Some(Claim { kinds, leases: vec![60.0; 150], capacities: vec![100; 150], want: 100, ..of_both() });
    let reply = ask_inside(&mut db.client, &db.texts, &SettleAndClaim { settle: None, claim }).unwrap();
    let locks: i64 = db.value("SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()");
    db.run("COMMIT");
    assert!(reply.claim.unwrap().size() > 0 && locks < 1_500, "{locks} locks");
}

#[test]
fn retention_keeps_a_dead_job_for_as_long_as_it_stops_its_lane() {
    let mut db = Db::new();
    let [.., dead] = blocks();
    db.block(2, dead);
    let deleted = |db: &mut Db| {
        let counted = db.ask(CleanupCount(vec![(JobStatus::Dead, 0.0)]))[0].1;
        let deleted = db.ask(CleanupBatch { status: JobStatus::Dead, age: 0.0, from: f64::NEG_INFINITY, most: 9 });
        db.ask(CleanupKind(old_of("a")));
        (counted, deleted.jobs, db.value::<i64>("SELECT count(*) FROM {schema}.finished"))
    };
    assert_eq!(deleted(&mut db), (0, 0, 2));
    db.ask(ResumeLane { kind: "a".into(), lane: "blocked 0".into() });
    assert_eq!(deleted(&mut db), (1, 1, 1));
    db.limit("a", "", Limits::none().ordered().on_dead(OnDead::GoOn));
    assert_eq!(deleted(&mut db), (1, 1, 0));
}

#[test]
fn cleanup_goes_on_while_old_lanes_are_left_and_keeps_the_turns_of_waiting_jobs() {
    let mut db = Db::new();
    let [_, rate, ..] = blocks();
    db.block(1, rate);
    db.enqueue((0..6).map(|nth| in_lane(&nth.to_string())).collect());
    // The other five have to wait, and so get turns.
    db.lanes(1);
    db.start();
    let clean = |db: &mut Db| [0; 3].map(|_| db.ask(CleanupOnce { from: f64::NEG_INFINITY, most: 4 }).jobs);
    assert_eq!(clean(&mut db), [0, 0, 0]);
    db.run("UPDATE {schema}.turn SET checked_at = 'epoch'");
    assert_eq!(clean(&mut db), [4, 1, 0]);
    db.run("UPDATE {schema}.rate_state SET expires_at = 'epoch'");
    assert_eq!(clean(&mut db), [4, 3, 0]);
}

/// Runs retention until it rests, and returns the number of changes of each kind.
fn changes_after_cleanup(db: &mut Db) -> String {
    assert!((0..100).any(|_| db.ask(CleanupOnce { from: f64::NEG_INFINITY, most: 500 }).jobs < 500));
    db.value(
        "SELECT coalesce(string_agg(kind || n, ' ' ORDER BY kind), '')
         FROM (SELECT kind, count(*) AS n FROM {schema}.lane_change GROUP BY 1) c",
    )
}

#[test]
fn changes_do_not_pile_up_under_a_name_that_was_rolled_back() {
    let mut db = Db::new();
    let limits = || Limits::none().per_lane(1);
    db.ask(declaration("new", &["b", "a"], limits()));
    db.ask(declaration(ME, &["a"], limits()));
    db.ask(Leave("new".into()));
    db.enqueue(vec![in_lane("x"); 20]);
    let claim = || Claim { kinds: vec!["a"], leases: vec![60.0], capacities: vec![10], ..claim_a(ME) };
    for nth in 0..20 {
        let run = (0..5).find_map(|_| db.claim(claim()).jobs.pop()).unwrap().id;
        if nth == 19 {
            db.enqueue(vec![NewJob { lane: Some("x".into()), ..job("b") }]);
            assert_eq!(changes_after_cleanup(&mut db), "");
        }
        db.ended(run, JournalEvent::Completed, 0.0);
    }
    assert_eq!(changes_after_cleanup(&mut db), "a1");
    assert_eq!(db.claim(of_both()).jobs.len(), 1, "the job under the other name");
}

#[test]
fn cleanup_takes_the_changes_of_kinds_without_workers_and_keeps_their_round() {
    let mut db = Db::new();
    db.ask(declaration(ME, &["m"], Limits::none()));
    db.run(
        "SELECT {schema}.enqueue(k, lane => n::text) FROM unnest('{a,m,y,z}'::text[]) k, generate_series(700, 1, -1) n",
    );
    db.run("DELETE FROM {schema}.live WHERE kind > 'm'");
    assert_eq!(changes_after_cleanup(&mut db), "m700");
    assert_eq!(db.value::<i64>("SELECT count(since) FROM {schema}.turn"), 700);
    assert_eq!(db.lanes(1), ["700"]);
}

#[test]
fn the_names_of_a_kind_have_one_round_and_hear_of_each_others_capacity() {
    let mut db = Db::new();
    db.run("INSERT INTO {schema}.kind_state (kind, names) VALUES ('a', '{b,a}'), ('b', '{b,a}')");
    db.limit("b", "", Limits::none().in_all(4));
    db.claim(of_both());
    let large = db.enqueue(vec![in_lane("large"); 9]);
    let small = db.enqueue(vec![NewJob { lane: Some("small".into()), ..job("b") }; 9]);
    let runs = [0; 4].map(|_| db.claim(Claim { want: 1, ..of_both() }).jobs[0].id);
    assert_eq!(numbers(&runs), [large[0], small[0], large[1], small[1]]);
    let exchange = brief(vec![bare(runs[0], JournalEvent::Completed)], false);
    let reply = db.ask(SettleAndClaim { claim: Some(claim_a(ME)), ..exchange }).claim.unwrap();
    assert_eq!(reply.rest.wakes, ["*"]);
    assert!(db.claim(claim_a(ME)).rest.wakes.is_empty());
}

#[test]
fn a_choice_between_queues_reads_few_turns_for_each_job() {
    test_support::not_on_citus!("it reads counters or sizes on the coordinator");
    let low = || NewJob { priority: Priority::Low, ..job("a") };
    // A limit of the kind may leave most slots free.
    for (rival, want) in [(low(), 1), (job("b"), 1), (low(), 100)] {
        let mut db = Db::new();
        let lanes = || (0..400).map(|nth| Some(nth.to_string()));
        db.enqueue(
            lanes()
                .flat_map(|lane| [job("a"), rival.clone()].map(|job| NewJob { lane: lane.clone(), ..job }))
                .collect(),
        );
        while db.value("SELECT EXISTS (TABLE {schema}.lane_change)") {
            db.claim(Claim { want: 1, ..of_both() });
        }
        // Deleted rows don't count here, because the snapshots of other tests may keep them.
        let read = "SELECT pg_stat_get_xact_tuples_fetched(to_regclass(E'{schema_in_text}.turn_due'))";
        db.run("BEGIN");
        let before = db.value::<i64>(read);
        for draw in 0..100 {
            let claim = Some(Claim { want, capacities: vec![1, 1], draw, ..of_both() });
            let reply = ask_inside(&mut db.client, &db.texts, &SettleAndClaim { settle: None, claim });
            assert_eq!(reply.unwrap().claim.unwrap().size(), 1);
        }
        let reads = db.value::<i64>(read) - before;
        db.run("COMMIT");
        assert!((100..2_000).contains(&reads), "{reads} turns for 100 jobs and {want} slots");
    }
}

#[test]
fn a_first_limit_counts_the_jobs_that_started_before_its_commit_although_they_are_locked() {
    let mut db = Db::new();
    db.enqueue(vec![job("a"); 9]);
    let mut other = session();
    other.batch_execute(&db.render("BEGIN; INSERT INTO {schema}.limits (kind, in_all) VALUES ('a', 3)")).unwrap();
    db.claim(Claim { want: 2, ..claim(OTHER) });
    other
        .batch_execute(&db.render("COMMIT; BEGIN; SELECT FROM {schema}.live WHERE state = 2 LIMIT 1 FOR UPDATE"))
        .unwrap();
    assert_eq!(db.start().len(), 1);
    other.batch_execute("COMMIT").unwrap();
    assert!(db.start().is_empty() && db.start().is_empty());
}

#[test]
fn suspects_keep_their_round_and_their_priority_beside_locked_ones() {
    let mut db = Db::new();
    let low = NewJob { priority: Priority::Low, ..job("a") };
    db.enqueue([in_lane("locked"), in_lane("x"), in_lane("y"), low].map(|job| vec![job; 3]).concat());
    db.run("UPDATE {schema}.live SET losses = 2");
    let mut other = session();
    other.batch_execute(&db.render("BEGIN; SELECT FROM {schema}.live WHERE lane = 'locked' FOR UPDATE")).unwrap();
    for expected in ["x", "y"].repeat(3) {
        let reply = db.claim(Claim { suspect: true, ..claim_a(ME) });
        let jobs: Vec<_> = reply.jobs.iter().map(|job| (job.lane.as_deref().unwrap(), job.priority)).collect();
        assert_eq!(jobs, [(expected, Priority::Normal)]);
        for _ in 0..2 {
            assert!(db.claim(Claim { suspect: false, ..claim_a(OTHER) }).jobs.is_empty());
        }
        db.run("UPDATE {schema}.turn SET due = '3000-01-01' WHERE misses > 0 AND lane <> 'locked'");
    }
}
