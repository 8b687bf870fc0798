//! Listing, journals and counts: what they return, and that they read no more than they must.

use std::time::{Duration, SystemTime};

use crate::job::journal::JournalEvent;
use crate::job::submit::NewJob;
use crate::sql::tests::*;

fn found(db: &mut Db, find: Find) -> FoundJobs {
    db.ask(find)
}

fn numbers(found: &FoundJobs) -> Vec<i64> {
    found.jobs.iter().map(|job| job.id.get()).collect()
}

fn all(db: &mut Db, filter: JobFilter) -> Vec<i64> {
    let statuses = filter.statuses_among(&JobStatus::ALL);
    numbers(&found(db, find(filter, &statuses)))
}

fn stats(db: &mut Db) -> crate::job::stats::Stats {
    db.ask(CountJobs)
}

#[test]
fn a_filter_finds_what_fits_in_either_table_newest_first() {
    let mut db = Db::new();
    let completed = db.claimed_one(ME);
    db.settle_one(ME, bare(completed, JournalEvent::Completed));
    let dead = db.claimed_one(ME);
    db.settle_one(ME, bare(dead, JournalEvent::Dead));
    let ids = db.enqueue(vec![job("b"), NewJob { dedup_key: Some("k".into()), ..job("a") }]);
    let (plain, keyed) = (ids[0], ids[1]);
    let claimed = db.claim_one(ME, plain).job;
    db.run(&format!(
        "UPDATE {{schema}}.live SET state = 0, claimed_by = NULL, claim_expires_at = NULL WHERE id = {keyed}"
    ));
    assert_eq!(all(&mut db, JobFilter::new()), [keyed, plain, dead.job, completed.job]);
    assert_eq!(all(&mut db, JobFilter::new().kind("b")), [plain]);
    assert_eq!(all(&mut db, JobFilter::new().dedup_key("k")), [keyed]);
    assert_eq!(all(&mut db, JobFilter::new().status(JobStatus::Pending)), [keyed]);
    assert_eq!(all(&mut db, JobFilter::new().status(JobStatus::Claimed)), [claimed]);
    assert_eq!(all(&mut db, JobFilter::new().status(JobStatus::Dead)), [dead.job]);
    let ended = JobFilter::new().status(JobStatus::Completed).status(JobStatus::Dead);
    assert_eq!(all(&mut db, ended), [dead.job, completed.job]);
    assert!(all(&mut db, JobFilter::new().status(JobStatus::Cancelled)).is_empty());
    let hour = Duration::from_secs(3_600);
    let now: SystemTime = db.value("SELECT now()");
    assert_eq!(all(&mut db, JobFilter::new().created_since(now - hour)).len(), 4);
    assert!(all(&mut db, JobFilter::new().created_until(now - hour)).is_empty());
    assert_eq!(all(&mut db, JobFilter::new().finished_since(now - hour)).len(), 2, "what has not ended does not fit");
    assert!(all(&mut db, JobFilter::new().finished_until(now - hour)).is_empty());
    let begin = SystemTime::UNIX_EPOCH.checked_sub(Duration::from_secs(1_000_000_000_000)).unwrap();
    assert_eq!(all(&mut db, JobFilter::new().created_since(begin).created_until(now + hour)).len(), 4);
}

#[test]
fn a_key_is_a_dedup_key_or_a_once_key_of_any_kind() {
    let mut db = Db::new();
    let calls =
        ["'a', dedup_key => 'k'", "'b', once_key => 'k', once_for => 60", "'c', once_key => 'k', until_ended => true"];
    let [dedup, once, unique] = calls.map(|call| db.value::<i64>(&format!("SELECT {{schema}}.enqueue({call})")));
    db.rows("SELECT {schema}.enqueue('b', once_key => 'other', once_for => 60)");
    assert_eq!(all(&mut db, JobFilter::new().key("k")), [unique, once, dedup]);
    assert_eq!(all(&mut db, JobFilter::new().key("k").kind("b")), [once]);
    assert_eq!(all(&mut db, JobFilter::new().dedup_key("k")), [dedup]);
}

#[test]
fn an_instant_is_compared_to_the_microsecond() {
    let mut db = Db::new();
    let id = db.enqueue_one("a");
    for micros in [0_u32, 1, 333_333, 999_999] {
        db.run(&format!("UPDATE {{schema}}.live SET created_at = '2026-03-04 05:06:07.{micros:06}+00'"));
        let at: SystemTime = db.value("SELECT created_at FROM {schema}.live");
        assert_eq!(all(&mut db, JobFilter::new().created_since(at)), [id], "{micros}");
        assert!(all(&mut db, JobFilter::new().created_until(at)).is_empty(), "{micros}");
        let tick = Duration::from_micros(1);
        assert!(all(&mut db, JobFilter::new().created_since(at + tick)).is_empty(), "{micros}");
        assert_eq!(all(&mut db, JobFilter::new().created_until(at + tick)), [id], "{micros}");
    }
}

#[test]
fn content_comes_only_when_it_is_asked_for() {
    let mut db = Db::new();
    let large = format!("\"{}\"", "x".repeat(5_000));
    db.enqueue(vec![NewJob { payload: json(&large), ..job("a") }]);
    let whole = found(&mut db, find(JobFilter::new(), &JobStatus::ALL));
    assert_eq!(whole.jobs[0].payload_json(), Some(large.as_str()));
    assert_eq!(whole.jobs[0].payload::<String>().unwrap().len(), 5_000);
    assert!(whole.jobs[0].payload::<u8>().is_err());
    let bare = found(&mut db, find(JobFilter::new().without_content(), &JobStatus::ALL));
    assert_eq!(bare.jobs[0].payload_json(), None);
    assert!(bare.jobs[0].payload::<String>().is_err());
}

/// With random text, which the server cannot make smaller.
fn large_jobs(db: &mut Db, count: usize) -> Vec<i64> {
    let text: String =
        db.value("SELECT string_agg(encode(sha256(int4send(i)), 'hex'), '') FROM generate_series(1, 6250) i");
    let payload = json(&format!("\"{text}\""));
    db.enqueue((0..count).map(|_| NewJob { payload: payload.clone(), ..job("a") }).collect())
}

#[test]
fn a_look_returns_no_more_than_a_slow_line_carries_and_says_where_to_go_on() {
    test_support::not_on_citus!("it changes rows in a way that only the node could");
    let mut db = Db::new();
    let mut ids = large_jobs(&mut db, 6);
    ids.reverse();
    let first = found(&mut db, find(JobFilter::new(), &JobStatus::ALL));
    assert_eq!((numbers(&first), first.lower_bound), (ids[..2].to_vec(), Some(ids[2] + 1)), "0.4 MB each");
    let next = found(&mut db, Find { below: ids[2] + 1, most: 2, ..find(JobFilter::new(), &JobStatus::ALL) });
    assert_eq!((numbers(&next), next.lower_bound), (ids[2..4].to_vec(), Some(ids[3])));
    let bare = found(&mut db, find(JobFilter::new().without_content(), &JobStatus::ALL));
    assert_eq!((bare.jobs.len(), bare.lower_bound), (6, None));
    db.run("UPDATE {schema}.payload SET body = to_json(body #>> '{}' || (body #>> '{}') || (body #>> '{}'))");
    let one = found(&mut db, find(JobFilter::new(), &JobStatus::ALL));
    assert_eq!((numbers(&one), one.lower_bound), (vec![ids[0]], Some(ids[1] + 1)), "the first comes in any case");
}

#[test]
fn a_journal_and_a_history_are_no_longer_than_a_slow_line_carries() {
    let mut db = Db::new();
    let id = db.enqueue_one("a");
    db.run(&format!(
        "INSERT INTO {{schema}}.journal (job_id, run_no, event, attachment) \
         SELECT {id}, i, 10, to_json(repeat('x', 60000)) FROM generate_series(1, 40) i"
    ));
    let (mut runs, mut after) = (Vec::new(), 0);
    loop {
        let page = db.ask(ReadJournal { job: id, after, most: 1_000 });
        runs.extend(page.entries.iter().map(|entry| entry.run_count));
        assert!(page.entries.len() <= 16, "{}", page.entries.len());
        if !page.more {
            break;
        }
        after = page.last.unwrap();
    }
    assert_eq!(runs, (1..=40).collect::<Vec<_>>());
    let newest = db.ask(History { job: id, most: 100 });
    assert_eq!(newest.iter().map(|entry| entry.run_count).collect::<Vec<_>>(), (25..=40).collect::<Vec<_>>());
}

#[test]
fn a_look_goes_no_deeper_than_it_says_and_tells_how_deep_it_went() {
    let mut db = Db::new();
    let ids = db.enqueue((0..40).map(|nth| job(if nth == 0 { "rare" } else { "a" })).collect());
    let rare = JobFilter::new().kind("rare");
    let shallow = found(&mut db, Find { look: 10, ..find(rare.clone(), &JobStatus::ALL) });
    assert_eq!((numbers(&shallow), shallow.lower_bound), (vec![], Some(ids[30])));
    let next = found(&mut db, Find { look: 30, below: ids[30], ..find(rare.clone(), &JobStatus::ALL) });
    assert_eq!(
        (numbers(&next), next.lower_bound),
        (vec![ids[0]], Some(ids[0])),
        "it cannot know that nothing is below"
    );
    let deep = found(&mut db, Find { look: 41, ..find(rare, &JobStatus::ALL) });
    assert_eq!((numbers(&deep), deep.lower_bound), (vec![ids[0]], None));
}

#[test]
fn finished_jobs_are_found_by_a_part_of_their_error() {
    let mut db = Db::new();
    let ids = db.enqueue(vec![job("a"); 3]);
    let runs: Vec<RunId> = db.claim(claim(ME)).jobs.iter().map(|job| job.id).collect();
    for (run, note) in runs.iter().zip(["the server Timed Out", "100% wrong"]) {
        db.settle_one(ME, Settlement { note: Some(note.to_owned()), ..bare(*run, JournalEvent::Dead) });
    }
    for (text, fits) in [("timed out", &ids[..1]), ("%", &ids[1..2]), ("_", &[]), ("", &ids[..2])] {
        let listed = found(&mut db, find(JobFilter::new().note(text), &JobStatus::ALL));
        assert_eq!(numbers(&listed), fits.iter().rev().copied().collect::<Vec<_>>(), "{text:?}");
    }
}

/// The two tables are looked at equally often, not equally far: what lies below the higher of their
/// lower bounds waits.
#[test]
fn a_window_that_ends_in_one_table_hides_nothing_of_the_other() {
    let mut db = Db::new();
    let ids = db.enqueue((0..20).map(|_| job("a")).collect());
    let statuses = vec![JobStatus::Pending];
    db.ask(Cancel(Touch { ids: ids[..10].to_vec(), statuses, runs: Vec::new(), patient: false, by: None }));
    let mut seen = Vec::new();
    let mut below = i64::MAX;
    loop {
        let it = found(&mut db, Find { look: 3, most: 2, below, ..find(JobFilter::new(), &JobStatus::ALL) });
        seen.extend(numbers(&it));
        below = match (it.jobs.len(), it.lowest, it.lower_bound) {
            (2, Some(lowest), _) => lowest,
            (_, _, Some(lower_bound)) => lower_bound,
            _ => break,
        };
    }
    let newest_first: Vec<i64> = ids.into_iter().rev().collect();
    assert_eq!(seen, newest_first);
}

#[test]
fn rows_that_make_no_sense_are_named_and_hide_no_other() {
    let mut db = Db::new();
    let ids = db.enqueue((0..6).map(|_| job("a")).collect());
    db.run("ALTER TABLE {schema}.live DROP CONSTRAINT live_valid");
    db.run(&format!("UPDATE {{schema}}.live SET priority = 77 WHERE id = {}", ids[1]));
    db.run(&format!("UPDATE {{schema}}.live SET run_count = -1 WHERE id = {}", ids[2]));
    db.run(&format!(
        "UPDATE {{schema}}.live SET kind = E'\\n\\t' || repeat('x', 5000), payload = NULL WHERE id = {}",
        ids[3]
    ));
    db.run(&format!(
        "UPDATE {{schema}}.live SET created_at = '-infinity', visible_at = 'infinity', state = 1 WHERE id = {}",
        ids[4]
    ));
    let page = found(&mut db, find(JobFilter::new(), &JobStatus::ALL));
    assert_eq!(numbers(&page), [ids[5], ids[4], ids[3], ids[0]]);
    assert_eq!(page.unreadable, [ids[2], ids[1]]);
    assert_eq!(page.lowest, Some(ids[0]));
    let total = stats(&mut db).total();
    assert_eq!(total.ready + total.scheduled, 6);
    db.run("UPDATE {schema}.live SET state = 0, visible_at = '-infinity'");
    assert!(stats(&mut db).total().oldest_ready > Some(Duration::from_secs(1_000_000)));
}

#[test]
fn a_journal_is_read_in_the_order_in_which_it_was_written() {
    let mut db = Db::new();
    let run = db.claimed_one(ME);
    db.settle_one(ME, bare(run, JournalEvent::Retried));
    let run = db.claim_one(ME, run.job);
    db.settle_one(ME, Settlement { note: Some("end".into()), ..bare(run, JournalEvent::Completed) });
    // A clock that was set back changes nothing.
    db.run("UPDATE {schema}.finished SET finished_at = now() - interval '1 day'");
    let mut page = |after, most| db.ask(ReadJournal { job: run.job, after, most });
    let whole = page(0, 10);
    let events: Vec<_> = whole.entries.iter().map(|entry| entry.event).collect();
    assert_eq!(events, [crate::job::journal::JournalEvent::Retried, crate::job::journal::JournalEvent::Completed]);
    assert_eq!((whole.rows, whole.last), (2, None), "the end comes last");
    let first = page(0, 1);
    assert_eq!(first.entries.len(), 1);
    let second = page(first.last.unwrap(), 1);
    assert_eq!((second.entries.len(), second.last), (1, None));
    assert_eq!(second.entries[0].note.as_deref(), Some("end"));
}

#[test]
fn counts_are_of_one_instant_and_by_kind() {
    let mut db = Db::new();
    let started: SystemTime = db.value("SELECT now()");
    let none = stats(&mut db);
    assert!(none.kinds.is_empty() && none.at >= started, "the instant is known where there is nothing");
    db.enqueue(vec![job("a"), job("a"), NewJob { delay: 100.0, ..job("a") }, job("b")]);
    let run = db.claimed_one(ME);
    db.settle_one(ME, bare(run, JournalEvent::Dead));
    db.run("UPDATE {schema}.live SET visible_at = now() - interval '90 s' WHERE kind = 'b'");
    db.run(
        "INSERT INTO {schema}.live (kind, payload, state, visible_at) VALUES ('due', '1', 1, now() - interval '5 s')",
    );
    db.ask(PauseKind("c".into()));
    let stats = stats(&mut db);
    let a = &stats.kinds["a"];
    assert_eq!((a.scheduled, a.dead, a.finished_last_minute, a.paused), (1, 1, 1, false));
    assert_eq!(a.ready + a.claimed, 2);
    let b = &stats.kinds["b"];
    assert_eq!(b.ready + b.claimed, 1);
    let due = &stats.kinds["due"];
    assert_eq!((due.ready, due.scheduled), (1, 0));
    assert!(due.oldest_ready.is_some_and(|age| (5..60).contains(&age.as_secs())), "{due:?}");
    assert!(stats.kinds["c"].paused);
    assert!(stats.at > none.at && !stats.kinds.contains_key(""));
}

/// How many rows each statement reads, and of which plan, beside a million finished jobs.
#[test]
fn history_costs_what_it_returns_beside_a_million_finished_jobs() {
    test_support::not_on_citus!("it changes rows in a way that only the node could");
    let mut db = Db::new();
    db.run(
        "INSERT INTO {schema}.finished (id, created_at, visible_at, finished_at, run_count, failure_count, priority, \
           status, outcome, kind, claimed_by, payload) \
         SELECT i, t, t, t, 1, 0, 1, s, s, 'kind_' || i % 10, 'w', '1' \
         FROM generate_series(1, 1000000) i, LATERAL (SELECT now() - (1000000 - i) * interval '1 s' AS t, \
           CASE i % 1000 WHEN 0 THEN 4 WHEN 1 THEN 5 ELSE 3 END AS s) x",
    );
    db.run("INSERT INTO {schema}.journal (job_id, run_no, event) SELECT i, 0, 10 FROM generate_series(1, 100000) i");
    db.run("INSERT INTO {schema}.payload (job_id, body) SELECT i, '1' FROM generate_series(1, 100000) i");
    db.run("INSERT INTO {schema}.once (kind, key, job_id, expires_at) SELECT 'kind_' || i % 10, i, i, 'infinity' FROM generate_series(1, 20000) i");
    db.run("SELECT setval('{schema}.job_id', 1000001)");
    db.enqueue((0..1_000).map(|_| job("a")).collect());
    for analysed in [false, true] {
        if analysed {
            db.run(
                "ANALYZE {schema}.finished; ANALYZE {schema}.live; ANALYZE {schema}.journal; ANALYZE {schema}.payload",
            );
        }
        for (what, inquiry, most) in inquiries() {
            let read = rows_read(&mut db, what, &inquiry);
            println!("{what}: {read}, analysed: {analysed}");
            assert!(read <= most, "{what} reads {read} entries, analysed: {analysed}");
        }
    }
}

/// With the most entries that each may read, from all indexes together.
fn inquiries() -> Vec<(&'static str, AnyStatement, i64)> {
    let all = JobStatus::ALL;
    let page = |filter: JobFilter, look| {
        let statuses = filter.statuses_among(&all);
        Find { look, most: 101, ..find(filter, &statuses) }
    };
    let requeue =
        Touch { ids: vec![1_000, 2_000], statuses: vec![JobStatus::Dead], runs: Vec::new(), patient: true, by: None };
    let waiting = Touch {
        ids: vec![77, 1_000_005],
        statuses: vec![JobStatus::Pending],
        runs: Vec::new(),
        patient: true,
        by: None,
    };
    let rare = KindBatch { first: 1, ..old_of("rare") };
    let old = |status| CleanupBatch { status, age: 3_600.0, from: f64::NEG_INFINITY, most: 100 };
    vec![
        ("a job", ReadJob(77).into(), 4),
        ("a page of all", page(JobFilter::new(), 101).into(), 900),
        ("a page of the dead", page(JobFilter::new().status(JobStatus::Dead), 101).into(), 900),
        (
            "a look for the dead of a kind",
            page(JobFilter::new().status(JobStatus::Dead).kind("none"), 20_000).into(),
            2_100,
        ),
        ("a look for a rare kind", page(JobFilter::new().kind("none"), 1_000).into(), 2_100),
        ("a look for a key", page(JobFilter::new().key("none"), 1_000).into(), 2_100),
        ("a journal", ReadJournal { job: 77, after: 0, most: 1_000 }.into(), 10),
        ("the counts", CountJobs.into(), 3_200),
        ("the paused kinds", ListPausedKinds.into(), 1),
        (
            "cancelling",
            Cancel(Touch {
                ids: vec![77, 1_000_005],
                statuses: all.to_vec(),
                runs: Vec::new(),
                patient: true,
                by: None,
            })
            .into(),
            20,
        ),
        ("requeueing", Requeue::new(requeue.clone()).into(), 40),
        ("deleting", Delete(requeue).into(), 40),
        ("deleting completed jobs", old(JobStatus::Completed).into(), 700),
        ("deleting dead jobs", old(JobStatus::Dead).into(), 700),
        ("deleting jobs of a rare kind", CleanupKind(rare.clone()).into(), 20_100),
        ("counting old jobs of a rare kind", CleanupKindCount(rare).into(), 20_100),
        ("running jobs now", RunNow::new(waiting).into(), 20),
    ]
}

/// Runs the statement as a session does, rolls it back, and returns how many entries its scans have read.
fn rows_read(db: &mut Db, what: &str, statement: &AnyStatement) -> i64 {
    let mut client = session();
    let mut transaction = client.transaction().unwrap();
    for Command { text, params, .. } in statement.commands() {
        let sql = transaction.prepare(&db.texts.sql(text)).unwrap();
        let params: Vec<_> = params.iter().map(|param| param.as_sql()).collect();
        transaction.query(&sql, &params).unwrap();
    }
    let counts = "SELECT sum(pg_stat_get_xact_tuples_returned(c.oid))::int8, \
           sum(pg_stat_get_xact_numscans(c.oid)) FILTER (WHERE c.relkind = 'r' AND c.relname <> 'kind_state')::int8 \
         FROM pg_class c WHERE c.relnamespace = $1::text::regnamespace AND c.relkind IN ('r', 'i')";
    let row = transaction.query_one(counts, &[&db.schema.quoted()]).unwrap();
    assert_eq!(row.get::<_, i64>(1), 0, "{what}: sequential scans");
    transaction.rollback().unwrap();
    row.get(0)
}

#[test]
fn counts_that_stop_at_a_number_are_right_below_it() {
    let mut db = Db::new();
    let run = db.claimed_one(ME);
    db.settle_one(ME, bare(run, JournalEvent::Dead));
    db.claimed_one(ME);
    db.enqueue((0..30).map(|nth| NewJob { delay: f64::from(nth % 3) * 100.0, ..job("b") }).collect());
    db.enqueue((0..7).map(|nth| NewJob { lane: Some(nth.to_string()), ..job("c") }).collect());
    db.run("INSERT INTO {schema}.kind_state (kind, paused_at) VALUES ('d', now())");
    db.run("UPDATE {schema}.live SET visible_at = now() - interval '1 hour' WHERE kind = 'c'");
    let mut up_to = |most| db.ask(CountJobsUpTo(most)).kinds;
    let kinds = up_to(8);
    let of = |kind: &str| (kinds[kind].ready, kinds[kind].scheduled, kinds[kind].claimed, kinds[kind].dead);
    assert_eq!((of("a"), of("b"), of("c")), ((0, 0, 1, 1), (8, 8, 0, 0), (7, 0, 0, 0)));
    assert!(kinds["d"].paused && kinds["c"].oldest_ready >= Some(Duration::from_secs(3_600)), "{kinds:?}");
    let (mut all, mut exact) = (up_to(1_000), stats(&mut db).kinds);
    for kind in all.values_mut().chain(exact.values_mut()) {
        (kind.finished_last_minute, kind.oldest_ready, kind.waits_for_worker) = (0, None, None);
    }
    assert_eq!(all, exact);
}

#[test]
fn a_sample_of_ready_jobs_is_never_younger_than_one_that_waits_for_a_worker() {
    let mut db = Db::new();
    db.run(
        "INSERT INTO {schema}.live (kind, state, visible_at, payload) \
         SELECT 'ballast', 1, now() + interval '1 day', '0' FROM generate_series(1, 10000)",
    );
    db.run("INSERT INTO {schema}.limits (kind, per_lane) VALUES ('a', 1)");
    db.enqueue(["ada", "zoe"].map(|lane| NewJob { lane: Some(lane.to_owned()), ..job("a") }).into());
    db.run("UPDATE {schema}.live SET visible_at = now() - interval '1 hour' WHERE lane = 'zoe'");
    let kinds = db.ask(CountJobsUpTo(1)).kinds;
    assert!(kinds["a"].waits_for_worker >= Some(Duration::from_secs(3_600)), "{kinds:?}");
    assert_eq!(kinds["a"].oldest_ready, kinds["a"].waits_for_worker);
}

#[test]
fn the_largest_lanes_come_first_also_when_only_a_sample_is_read() {
    let mut db = Db::new();
    let mut lanes = |jobs: u32| {
        db.run(&format!(
            "INSERT INTO {{schema}}.live (kind, state, lane, payload) \
             SELECT 'a', -1, CASE WHEN i % 3 = 0 THEN 'small' ELSE 'large' END, to_json(repeat('x', 1000)) \
             FROM generate_series(1, {jobs}) i",
        ));
        let lanes = db.ask(ListLanes);
        lanes.into_iter().map(|it| (it.lane, it.ready)).collect::<Vec<_>>()
    };
    assert!(lanes(0).is_empty());
    assert_eq!(lanes(90), [("large".to_owned(), 60), ("small".to_owned(), 30)]);
    let found = lanes(10_000);
    assert_eq!([&*found[0].0, &*found[1].0], ["large", "small"]);
    assert!((5_000..8_500).contains(&found[0].1), "{found:?}");
}

#[test]
fn the_ends_of_runs_add_up_in_their_minute() {
    let mut db = Db::new();
    for _ in 0..2 {
        db.ask(throughput(vec![EndedRuns { kind: "b", retried: 3, ..ended("b") }, ended("a")]));
    }
    db.run("INSERT INTO {schema}.throughput SELECT now() - h * interval '1 hour', 'a', 1, 1, 1 FROM unnest('{2,25}'::int[]) h");
    let minutes = db.ask(ReadThroughput);
    let sum = |kind: &str| {
        let of_kind = minutes.iter().filter(|it| it.kind == kind);
        of_kind.fold((0, 0, 0), |sum, it| (sum.0 + it.completed, sum.1 + it.retried, sum.2 + it.dead))
    };
    assert_eq!((sum("a"), sum("b")), ((2, 0, 0), (2, 6, 0)), "{minutes:?}");
    assert_eq!(db.ask(ReadDailyThroughput).iter().map(|it| it.dead).sum::<u64>(), 1);
    db.ask(CleanupOnce { from: f64::NEG_INFINITY, most: 100 });
    assert_eq!(db.value::<i64>("SELECT count(*) FROM {schema}.throughput WHERE minute < now() - interval '1 hour'"), 1);
}

#[test]
fn the_journal_says_once_that_a_running_job_was_asked_to_end() {
    let mut db = Db::new();
    let run = db.claimed_one(ME);
    for user in ["ada", "bo"] {
        let touch = Touch {
            ids: vec![run.job],
            statuses: vec![JobStatus::Claimed],
            runs: Vec::new(),
            patient: true,
            by: Some(user.into()),
        };
        db.ask(Cancel(touch));
    }
    let rows = db.rows("SELECT run_no, event, note FROM {schema}.journal_entries");
    let [row] = &rows[..] else { panic!("{} rows", rows.len()) };
    assert_eq!((row.get(0), row.get(1), row.get(2)), (1, "cancel-requested", "by ada"));
}

#[test]
fn jobs_and_stats_are_serialized_and_a_status_is_parsed_again() {
    let mut db = Db::new();
    let id = db.enqueue_one("a");
    let job = serde_json::to_value(db.ask(ReadJob(id))).unwrap();
    let fields = ["id", "status", "priority", "payload", "outcome"].map(|name| &job[name]);
    assert_eq!(serde_json::json!(fields), serde_json::json!([id, "pending", "normal", {}, null]));
    assert_eq!(serde_json::to_value(db.ask(CountJobs)).unwrap()["kinds"]["a"]["ready"], 1);
    assert_eq!(JobStatus::ALL.map(|status| status.as_str().parse::<JobStatus>().unwrap()), JobStatus::ALL);
    assert!("ready".parse::<JobStatus>().unwrap_err().to_string().contains("use one of pending, claimed"));
}
