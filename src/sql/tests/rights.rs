//! The roles of `docs/operate/security.md`: each can do its work with what `grant_role` gives it.

use super::*;
use crate::job::journal::JournalEvent;
use crate::job::lost_claim::ClaimRecovery;
use crate::job::submit::{NewJob, NewJobs, Once};

const PAGE: &str = include_str!("../../../docs/operate/security.md");

/// Goes on as a new role that has these privileges.
fn become_role(db: &mut Db, role: &str) {
    let name = format!("{}_{role}", db.schema.as_str());
    db.run(&format!("CREATE ROLE {name}; SELECT {{schema}}.grant_role('{role}', '{name}'); SET ROLE {name}"));
}

/// The page's example for an SQL caller.
fn example_of_wrappers() -> &'static str {
    let mut blocks = PAGE.split("```").filter_map(|block| block.strip_prefix("sql\n"));
    blocks.find(|block| block.contains("SECURITY DEFINER SET")).unwrap()
}

fn end(db: &mut Db, roles: &[&str]) {
    let schema = db.schema.as_str().to_owned();
    db.run("RESET ROLE");
    for role in roles {
        db.run(&format!("DROP OWNED BY {schema}_{role}; DROP ROLE {schema}_{role}"));
    }
}

fn large() -> Json {
    json(&format!("\"{}\"", "x".repeat(2_000)))
}

fn keyed(payload: Json, stance: Option<Stance>) -> EnqueueKeyed {
    let job = NewJob { dedup_key: Some("k".into()), payload, ..job("a") };
    let rows = vec![Arc::new(KeyedJob { job: Arc::new(job), stance, skip: Vec::new() })];
    EnqueueKeyed { rows, wait: true, notify: true }
}

fn produce(db: &mut Db) -> i64 {
    db.ask(CheckVersion);
    let id = db.enqueue(vec![job("a"), NewJob { payload: large(), ..job("a") }])[0];
    let jobs = NewJobs::new(vec![NewJob { payload: large(), ..job("a") }]);
    let numbers = db.ask(ReserveIds(1));
    db.ask(CopyJobs { jobs, numbers });
    db.ask(keyed(json("1"), None));
    let once = Some(Once { key: "k".into(), period: 60.0, until_ended: true });
    let repeated = KeyedJob { job: Arc::new(NewJob { once, ..job("a") }), stance: None, skip: Vec::new() };
    db.ask(EnqueueKeyed { rows: vec![Arc::new(repeated)], wait: true, notify: true });
    for payload in [large(), large(), json("2")] {
        let replace = Stance { decision: Decision::Replace, expected: "*".into() };
        db.ask(keyed(payload, Some(replace)));
    }
    db.ask(Notify::new(db.schema.as_str(), &["a"], std::time::Duration::ZERO, &[]));
    id
}

fn control(db: &mut Db, id: i64) {
    db.ask(WatchJobs);
    // That statement does not come to these while a job is ready.
    db.rows("SELECT {schema}.has_wakes(NULL), {schema}.has_due_schedules()");
    let hold = ChangeLease { token: "c".into(), holder: 1, lease: std::time::Duration::ZERO };
    assert!(db.ask(BeginChange { hold: hold.clone(), progress: "p".into() }));
    assert!(db.ask(SaveChange { hold, progress: None, is_last: true }));
    assert!(db.ask(ReadChange("c".into())).is_some());
    let found = db.ask(find(JobFilter::new(), &JobStatus::ALL));
    assert!(!found.jobs.is_empty());
    let touch = Touch { ids: vec![id], statuses: vec![JobStatus::Pending], runs: Vec::new(), patient: true, by: None };
    db.ask(RunNow::new(touch));
    let both = vec![JobStatus::Pending, JobStatus::Claimed];
    db.ask(JobOfKey { kinds: vec!["a".into()], key: "no once key".into(), for_cancel: true });
    let cancelled = db.ask(Cancel(Touch { ids: vec![id], statuses: both, runs: Vec::new(), patient: true, by: None }));
    assert!(cancelled[0].1 == Touched::Outcome(CancelOutcome::Cancelled, None), "{cancelled:?}");
    let ended = vec![JobStatus::Cancelled];
    let requeued = db
        .ask(Requeue::new(Touch { ids: vec![id], statuses: ended, runs: Vec::new(), patient: true, by: None }))
        .answers;
    assert!(matches!(requeued[0].1, Touched::Outcome(RequeueOutcome::Requeued, Some(_))), "{requeued:?}");
}

fn read(db: &mut Db, id: i64) {
    db.ask(CheckVersion);
    db.ask(ReadJob(id));
    db.ask(ReadEnds([id].into()));
    db.ask(find(JobFilter::new(), &JobStatus::ALL));
    db.ask(ReadJournal { job: id, after: 0, most: 10 });
    db.ask(follow(id, Default::default()));
    db.ask(RecentOutput { job: id, most: 10 });
    db.ask(JobOfKey { kinds: vec!["a".into()], key: "k".into(), for_cancel: false });
    db.rows("SELECT * FROM {schema}.output_items");
    db.ask(WatchJobs);
    db.ask(CountJobsUpTo(10));
    db.ask(ListLanes);
    db.ask(ListCooldowns);
    db.ask(ReadThroughput);
    db.ask(ListPausedKinds);
    db.ask(ListSchedules);
    db.ask(ListWorkers);
    db.ask(ListLiveWorkers);
    db.ask(ListUnservedKinds);
    db.ask(ReadDailyThroughput);
    db.ask(ReadTimings(Period::Hour));
    db.ask(LaneRules(lane("x")));
    db.ask(FindOfLane { target: lane("x"), ids: 0..i64::MAX, with_history: true, look: 10, most: 10 });
    db.ask(ListFailures { most: 10, older: 10, older_dead: 10 });
    db.ask(FindOldestDue { kind: None, most: 5 });
    db.ask(LookUp { id: Some(id), key: "k".into() });
    db.ask(SearchJobs {
        regex: "1".into(),
        in_payloads: true,
        in_traces: true,
        below: i64::MAX,
        look: 10,
        bytes: 10,
        most: 10,
    });
    db.ask(CountScheduled { most: 10, journals: 10 });
    db.ask(ReadTimeline { job: id, from: 0, most: 10 });
    db.ask(CountChildren { job: id, most: 10 });
    db.ask(Diagnose);
    db.ask(TakeInventory);
    db.ask(EstimateHistory);
    db.ask(UncoveredKinds);
    db.ask(CleanupCount(vec![(JobStatus::Dead, 1.0)]));
    db.ask(CleanupKindCount(old_of("a")));
    db.rows("SELECT {schema}.demand(), {schema}.demand('{idle}')");
    db.rows("SELECT * FROM {schema}.jobs");
    db.rows("SELECT * FROM {schema}.journal_entries");
}

fn clean(db: &mut Db, status: JobStatus) -> Deleted {
    let from = f64::NEG_INFINITY;
    db.ask(CleanupBatch { status, age: 0.0, from, most: 100 })
}

#[test]
fn an_sql_caller_enqueues_but_reaches_no_payload() {
    let mut db = Db::new();
    let other = NewJob { dedup_key: Some("k".into()), payload: large(), ..job("a") };
    db.enqueue(vec![other]);
    let schema = db.schema.as_str().to_owned();
    let (api, team) = (format!("{schema}_mail_api"), format!("{schema}_mail_team"));
    let example = example_of_wrappers().replace("venturi", &schema);
    let example = example.replace("mail_api", &api).replace("mail_team", &team);
    db.run(&format!("CREATE ROLE {team}; {example} SET ROLE {team}"));
    for table in ["live", "payload", "finished", "journal", "output", "jobs"] {
        assert!(is_denied(&mut db, &format!("TABLE {{schema}}.{table}")), "{table}");
    }
    for rewrite in [
        "UPDATE {schema}.live SET payload = '1'",
        "UPDATE {schema}.payload SET body = '1'",
        "SELECT {schema}.enqueue('a', '1', dedup_key => 'k', on_duplicate => 'replace')",
    ] {
        assert!(is_denied(&mut db, rewrite), "{rewrite}");
    }
    let id: i64 = db.value(&format!("SELECT {api}.enqueue_email('ada')"));
    end(&mut db, &["mail_team"]);
    assert_eq!(db.job(id).status, "pending");
    db.run(&format!("DROP SCHEMA {api} CASCADE"));
}

#[test]
fn a_producer_may_call_the_functions_in_sql() {
    let mut db = Db::new();
    become_role(&mut db, "producer");
    db.rows("SELECT {schema}.enqueue('a', to_json(pg_catalog.repeat('x', 2000)), delay => 5)");
    for payload in ["'1'", "to_json(pg_catalog.repeat('x', 2000))", "to_json(pg_catalog.repeat('y', 2000))", "'2'"] {
        for way in ["keep", "replace"] {
            let how = format!("dedup_key => 'k', on_duplicate => '{way}'");
            db.rows(&format!("SELECT {{schema}}.enqueue('a', {payload}, {how})"));
        }
    }
    for _ in 0..2 {
        db.rows("SELECT {schema}.enqueue('a', once_key => 'k', once_for => 0)");
        db.rows("SELECT {schema}.enqueue('a', once_key => 'u', until_ended => true, dedup_key => 'k')");
        db.rows("SELECT {schema}.enqueue('a', dedup_key => 'k', debounce => 1, debounce_at_most => 2)");
        db.rows("SELECT {schema}.push_or_start('a', '1', 'chat', 'message', '1', id => 'i')");
    }
    end(&mut db, &["producer"]);
}

#[test]
fn a_producer_needs_no_more_than_it_is_granted() {
    let mut db = Db::new();
    let run = db.claimed_one(OTHER);
    db.expire();
    become_role(&mut db, "producer");
    let id = produce(&mut db);
    control(&mut db, id);
    db.ask(Stale { worker: ME.into(), most: 10 });
    let row =
        ClaimRecovery { resets: false, id: run, claimed_by: OTHER.into(), dead: false, suspect: false, delay: 0.0 };
    assert!(db.ask(Recover { rows: vec![row] }).len() == 1);
    end(&mut db, &["producer"]);
}

#[test]
fn a_worker_needs_no_more_than_it_is_granted() {
    let mut db = Db::new();
    let lost = db.claimed_one(OTHER);
    db.expire();
    let ids = db.enqueue((0..7).map(|_| NewJob { payload: large(), ..job("a") }).collect());
    db.enqueue(vec![NewJob { delay: 1_000.0, ..job("b") }]);
    become_role(&mut db, "worker");
    db.ask(CheckVersion);
    db.ask(ShowInterest { keys: vec![1] });
    db.ask(Listen);
    db.ask(AdvanceMark { kinds: vec!["a", "b"], rereads: true, restarts: false });
    db.ask(poll_of(&["a", "b"], ME));
    db.ask(Promote { kinds: vec!["a", "b"], most: 10, ..Promote::default() });
    let runs: Vec<RunId> = db.claim(claim(ME)).jobs.iter().map(|job| job.id).collect();
    assert_eq!(runs.len(), ids.len());
    db.ask(OwnClaims { worker: ME.into(), runs: runs.clone() });
    db.ask(Renew { worker: ME.into(), rows: runs.iter().map(|run| (*run, 60.0)).collect() });
    db.ask(AnyStartable { kinds: vec!["a"], skip: Vec::new() });
    db.ask(Cancellations { worker: ME.into(), runs: runs.clone() });
    db.ask(Checkpoint { worker: ME.into(), id: runs[0], carry: json("1") });
    db.ask(output(ME, runs[0], 1, &["1"]));
    db.ask(MarkNoLane { worker: ME.into(), runs: runs.clone() });
    db.ask(FindStops(vec![runs[0].job]));
    db.ask(History { job: runs[0].job, most: 10 });
    let endings = [JournalEvent::Retried, JournalEvent::Paused, JournalEvent::Released, JournalEvent::Dead];
    let rows = runs.iter().zip(endings).map(|(run, ending)| bare(*run, ending)).collect();
    assert!(db.settle(ME, rows).iter().all(|(_, answer)| *answer == Settled::Accepted));
    db.ask(brief(vec![bare(runs[4], JournalEvent::Completed)], false));
    db.ask(brief(vec![bare(runs[5], JournalEvent::Completed)], true));
    let complete = Complete {
        worker: ME.into(),
        id: runs[6],
        note: None,
        attachment: None,
        slot_wait: 0.0,
        lease: Some(900.0),
        next_jobs: None,
    };
    ask_inside(&mut db.client, &db.texts, &complete).unwrap();
    db.ask(Stale { worker: ME.into(), most: 10 });
    let row =
        ClaimRecovery { resets: false, id: lost, claimed_by: OTHER.into(), dead: true, suspect: false, delay: 0.0 };
    assert!(db.ask(Recover { rows: vec![row] }).len() == 1);
    clean(&mut db, JobStatus::Completed);
    clean(&mut db, JobStatus::Dead);
    db.ask(announce_schedules());
    db.ask(find_declared());
    db.ask(change_declared());
    db.ask(FindDueSchedules { worker: ME.into(), most: 1, skip: Vec::new(), served: Vec::new() });
    db.ask(FireSchedules([firing("s")].into()));
    db.ask(throughput(vec![ended("a")]));
    db.ask(throughput(vec![ended("a")]));
    db.ask(cool_down(0));
    db.ask(CleanupOnce { from: f64::NEG_INFINITY, most: 100 });
    db.ask(TakeUnreadReports { kinds: vec!["a"], most: 100 });
    db.ask(declaration(ME, &["a", "former"], Limits::none().in_all(1)));
    db.ask(heartbeat(ME));
    db.ask(Leave(ME.into()));
    end(&mut db, &["worker"]);
    assert_eq!(db.value::<i64>("SELECT count(*) FROM {schema}.finished"), 0, "the sweep has deleted them");
}

#[test]
fn a_reader_needs_no_more_than_it_is_granted_and_can_change_nothing() {
    let mut db = Db::new();
    let run = db.claimed_one(ME);
    db.settle_one(ME, bare(run, JournalEvent::Retried));
    become_role(&mut db, "reader");
    read(&mut db, run.job);
    let texts = db.texts.clone();
    let error = try_ask(&mut db.client, &texts, &enqueue(vec![job("a")])).unwrap_err();
    assert_eq!(error.code().unwrap().code(), "42501");
    end(&mut db, &["reader"]);
}

#[test]
fn an_operator_needs_no_more_than_it_is_granted() {
    let mut db = Db::new();
    let run = db.claimed_one(ME);
    db.settle_one(ME, bare(run, JournalEvent::Dead));
    db.ask(declaration(ME, &["b"], Limits::none().in_all(1)));
    db.ask(cool_down(60));
    become_role(&mut db, "operator");
    assert!([None, Some("x"), Some("/a/b")].iter().all(|lane| db.ask(LiftCooldown::new("a", *lane).unwrap())));
    db.run("DELETE FROM {schema}.limits");
    let id = produce(&mut db);
    control(&mut db, id);
    read(&mut db, id);
    db.ask(PauseKind("a".into()));
    db.ask(PauseKind("a".into()));
    db.ask(ResumeKind("a".into()));
    let dead = Touch { ids: vec![run.job], statuses: vec![JobStatus::Dead], runs: Vec::new(), patient: true, by: None };
    assert!(db.ask(Delete(dead))[0].1 == Touched::Outcome(DeleteOutcome::Deleted, None));
    assert_eq!(clean(&mut db, JobStatus::Dead).jobs, 0);
    db.ask(CleanupKind(old_of("a")));
    db.ask(SetSchedule(schedule("s")));
    assert!(
        db.ask(ChangeSchedule { given: crate::features::schedule::ScheduleChange::default(), whole: schedule("s") })
    );
    db.ask(RunSchedule { name: "s".into(), at: None });
    db.ask(PauseSchedule { name: "s".into(), pause: true });
    db.ask(RemoveSchedule("s".into()));
    db.ask(EraseSchedules(lane("x")));
    db.ask(EraseJobs(vec![id]));
    db.ask(HoldLane(lane("x")));
    db.ask(ReleaseLane(lane("x")));
    db.ask(SharedNamesakes(lane("x")));
    db.ask(ForgetLane(lane("x")));
    end(&mut db, &["operator"]);
}

fn is_denied(db: &mut Db, sql: &str) -> bool {
    let sql = db.render(sql);
    db.client.batch_execute(&sql).is_err_and(|error| error.code().unwrap().code() == "42501")
}

#[test]
fn a_reader_can_make_no_kind_busy() {
    let mut db = Db::new();
    become_role(&mut db, "reader");
    assert!(is_denied(&mut db, "SELECT {schema}.watch_busy_kinds('{a}', '{a}', 0)"));
    end(&mut db, &["reader"]);
}

#[test]
fn only_a_role_that_may_send_signals_can_lock_a_dead_job() {
    let mut db = Db::new();
    let run = db.claimed_one(ME);
    db.settle_one(ME, bare(run, JournalEvent::Dead));
    let signal = format!("SELECT {{schema}}.signal({}, 'paid', '1')", run.job);
    for (role, locks) in [("reader", false), ("producer", true)] {
        become_role(&mut db, role);
        assert_eq!(is_denied(&mut db, &signal), !locks, "{role}");
        end(&mut db, &[role]);
        assert_eq!(db.value::<bool>("SELECT xmax::text <> '0' FROM {schema}.finished"), locks, "{role}");
    }
}

#[test]
fn the_roles_work_where_functions_are_not_public() {
    let mut db = Db::new();
    db.run("REVOKE EXECUTE ON ALL FUNCTIONS IN SCHEMA {schema} FROM PUBLIC");
    become_role(&mut db, "producer");
    let id = produce(&mut db);
    end(&mut db, &["producer"]);
    become_role(&mut db, "reader");
    read(&mut db, id);
    end(&mut db, &["reader"]);
}

/// `pg_restore --no-acl` makes all functions public.
#[test]
fn no_trigger_lends_the_privileges_of_the_owner_to_another_table() {
    let mut db = Db::new();
    db.run("GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA {schema} TO PUBLIC");
    let triggers: Vec<String> = db.value(&format!(
        "SELECT array_agg(proname::text) FROM pg_proc
         WHERE pronamespace = '{}'::regnamespace AND prosecdef AND prorettype = 'trigger'::regtype",
        db.schema.as_str()
    ));
    assert_eq!(triggers.len(), 9);
    become_role(&mut db, "reader");
    for trigger in triggers {
        let attach = format!(
            "CREATE TEMP TABLE own ON COMMIT DROP AS SELECT f.*, 0 AS event FROM {{schema}}.finished f;
             CREATE TRIGGER own BEFORE INSERT ON own FOR EACH ROW EXECUTE FUNCTION {{schema}}.{trigger}();
             INSERT INTO own (parent, finished_at) VALUES (1, 'infinity')"
        );
        assert!(is_denied(&mut db, &attach), "{trigger}");
    }
    end(&mut db, &["reader"]);
}

#[test]
fn a_function_of_the_owners_enqueues_for_its_role_and_no_other() {
    let mut db = Db::new();
    let schema = db.schema.as_str().to_owned();
    let named = |sql: &str| {
        let own = ["mail_api", "mail_team", "anon", "exposed"].into_iter();
        own.fold(sql.replace("venturi", &schema), |sql, name| sql.replace(name, &format!("{schema}_{name}")))
    };
    // Supabase sets up the schema `public` like this.
    db.run(&named(
        "CREATE ROLE mail_team; CREATE ROLE anon; CREATE SCHEMA exposed; GRANT USAGE ON SCHEMA exposed TO anon;
         ALTER DEFAULT PRIVILEGES IN SCHEMA exposed GRANT EXECUTE ON FUNCTIONS TO anon; SET search_path = exposed, mail_api",
    ));
    db.run(&named(example_of_wrappers()));
    let home: String = db.value("SELECT (pg_identify_object('pg_proc'::regclass, 'enqueue_email'::regproc, 0)).schema");
    let enqueue = format!("SELECT {home}.enqueue_email('ada')");
    db.run(&named("SET ROLE anon"));
    assert!(is_denied(&mut db, &enqueue));
    db.run(&named("SET ROLE mail_team"));
    let id: i64 = db.value(&enqueue);
    db.run(&named("RESET ROLE; SELECT {schema}.watch_busy_kinds('{}', ARRAY(SELECT kind FROM {schema}.live), 0)"));
    db.run(&format!("{}; {enqueue}", named("SET ROLE mail_team")));
    end(&mut db, &["mail_team", "anon"]);
    assert_eq!(db.job(id).status, "pending");
    db.run(&named("DROP SCHEMA exposed, mail_api CASCADE"));
}
