//! That texts, files and parameters belong together.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use crate::job::journal::JournalEvent;
use crate::job::lost_claim::ClaimRecovery;
use crate::job::submit::{NewJob, NewJobs};

use tokio_postgres::types::private::BytesMut;

use super::scheduling::{firing, schedule};
use super::*;

/// One statement per text at least, with rows in it.
pub(super) fn samples() -> Vec<Statement> {
    let id = RunId { job: 1, run: 1 };
    let worker: Arc<str> = ME.into();
    vec![
        Statement::Exchange(SettleAndClaim {
            settle: Some(Settle {
                worker: worker.clone(),
                rows: vec![full_settlement(id), bare(id, JournalEvent::Completed)],
                discard: false,
                brief: false,
            }),
            claim: Some(Claim { skip: vec![1], ..claim(ME) }),
        }),
        Statement::Exchange(SettleAndClaim { settle: None, claim: Some(claim(ME)) }),
        both(false, claim(ME)),
        both(true, claim(ME)),
        both(false, Claim { bounds: Some(bounds()), ..claim(ME) }),
        both(true, Claim { bounds: Some(bounds()), ..claim(ME) }),
        both(false, many()),
        both(true, many()),
        both(false, in_lanes(ME, "")),
        both(true, in_lanes(ME, "")),
        Statement::Exchange(SettleAndClaim { settle: None, claim: Some(many()) }),
        Statement::Exchange(SettleAndClaim { settle: None, claim: Some(in_lanes(ME, "")) }),
        Statement::Exchange(SettleAndClaim { settle: None, claim: Some(Claim { past_locked: true, ..claim(ME) }) }),
        brief(vec![bare(id, JournalEvent::Completed)], false),
        brief(vec![bare(id, JournalEvent::Completed)], true),
        Statement::Exchange(SettleAndClaim {
            settle: None,
            claim: Some(Claim { bounds: Some(bounds()), ..claim(ME) }),
        }),
        Statement::Stale(Stale { worker: worker.clone(), look_back: 1.0, most: 1 }),
        Statement::Recover(Recover {
            rows: vec![ClaimRecovery { id, claimed_by: OTHER.into(), dead: false, delay: 1.0 }],
        }),
        Statement::Promote(Promote { kinds: vec!["a"], look_back: 1.0, most: 1 }),
        Statement::NextWork(survey_of(&["a"], ME)),
        Statement::Renew(Renew { worker: worker.clone(), rows: vec![(id, 60.0)] }),
        Statement::OwnClaims(OwnClaims { worker, runs: vec![id] }),
        enqueue(vec![NewJob { dedup_key: Some("k".into()), ..job("a") }, job("b")]),
        Statement::EnqueueKeyed(EnqueueKeyed {
            rows: vec![keyed("k", Some(Decision::With(Some(json("1"))))), keyed("l", None)],
            wait: false,
            notify: false,
        }),
        Statement::Reserve(ReserveIds(1)),
        Statement::Copy(CopyJobs {
            jobs: NewJobs::new(vec![NewJob { payload: json(&format!("\"{}\"", "x".repeat(2_000))), ..job("a") }]),
            numbers: ReservedIds { ids: vec![1_000], at: 0 },
        }),
        Statement::Checkpoint(Checkpoint { worker: ME.into(), id, carry: json("1") }),
        Statement::History(History { job: 1, most: 1 }),
        Statement::Notify(Notify::new("c", &["a"], Duration::ZERO, &[])),
        Statement::Check(CheckVersion),
        Statement::Interest(ShowInterest { keys: vec![1, 2] }),
        Statement::Listen(Listen),
    ]
    .into_iter()
    .chain(inquiries())
    .chain(samples_inside())
    .collect()
}

fn bounds() -> Bounds {
    Bounds { created_at: vec![None, Some(SystemTime::UNIX_EPOCH), None], ids: vec![0, 1, 0] }
}

/// Of more kinds than rows that are looked at.
fn many() -> Claim {
    Claim { want: 1, spare: 0, ..claim(ME) }
}

/// A brief settlement with a claim.
fn both(discard: bool, claim: Claim) -> Statement {
    let settle = Settle {
        worker: ME.into(),
        rows: vec![bare(RunId { job: 1, run: 1 }, JournalEvent::Completed)],
        discard,
        brief: true,
    };
    Statement::Exchange(SettleAndClaim { settle: Some(settle), claim: Some(claim) })
}

fn inquiries() -> Vec<Statement> {
    let id = RunId { job: 1, run: 1 };
    vec![
        Statement::Job(ReadJob(1)),
        Statement::Ends(ReadEnds([1].into())),
        Statement::Find(find(JobFilter::new().kind("a").dedup_key("k"), &JobStatus::ALL)),
        Statement::Journal(ReadJournal { job: 1, after: 0, most: 1 }),
        Statement::Stats(CountJobs),
        Statement::PausedKinds(ListPausedKinds),
        Statement::Workers(ListWorkers),
        Statement::Diagnose(Diagnose),
        Statement::Inventory(TakeInventory),
        Statement::NextReady(NextReady {
            kinds: vec!["a".into()],
            floor: 0,
            skip: vec![1],
            suspect: true,
            in_lanes: false,
        }),
        Statement::NextReady(NextReady {
            kinds: vec!["a".into()],
            floor: 0,
            skip: vec![1],
            suspect: true,
            in_lanes: true,
        }),
        Statement::FirstReady(FirstReady(1)),
        Statement::Cancel(Cancel(Touch { ids: vec![1], statuses: vec![JobStatus::Pending], patient: true, by: None })),
        Statement::Requeue(Requeue(Touch { ids: vec![1], statuses: vec![JobStatus::Dead], patient: true, by: None })),
        Statement::RunNow(RunNow(Touch { ids: vec![1], statuses: vec![JobStatus::Pending], patient: true, by: None })),
        Statement::Delete(Delete(Touch { ids: vec![1], statuses: vec![JobStatus::Dead], patient: true, by: None })),
        Statement::PauseKind(PauseKind("a".into())),
        DeclareLimits { kinds: vec![("a", Limits::none().in_all(1))], hold: Duration::ZERO, starting: true }.into(),
        Statement::SetLimits(SetLimits { kind: "a".into(), lane: "x".into(), limits: Limits::none().per_lane(1) }),
        Statement::ResetLimits(ResetLimits { kind: "a".into(), lane: String::new() }),
        Statement::Limits(ListLimits),
        Statement::ResumeLane(ResumeLane { kind: "a".into(), lane: "x".into() }),
        Statement::ResumeKind(ResumeKind("a".into())),
        Statement::Cleanup(CleanupBatch { status: JobStatus::Dead, age: 1.0, from: f64::NEG_INFINITY, most: 1 }),
        Statement::CleanupOnce(CleanupOnce { from: f64::NEG_INFINITY, most: 1 }),
        Statement::CleanupCount(CleanupCount(vec![(JobStatus::Dead, 1.0)])),
        Statement::CleanupKind(CleanupKind(old_of("a"))),
        Statement::CleanupKindCount(CleanupKindCount(old_of("a"))),
        Statement::Cancellations(Cancellations { worker: ME.into(), runs: vec![id] }),
        Statement::Schedules(ListSchedules),
        Statement::SetSchedule(SetSchedule(schedule("s"))),
        Statement::DeclareSchedules(DeclareSchedules { schedules: [schedule("s")].into(), store: true }),
        Statement::PauseSchedule(PauseSchedule { name: "s".into(), pause: true }),
        Statement::RunSchedule(RunSchedule { name: "s".into(), at: None }),
        Statement::RemoveSchedule(RemoveSchedule("s".into())),
        Statement::FindDueSchedules(FindDueSchedules { most: 1, skip: vec!["s".into()] }),
        Statement::FireSchedules(FireSchedules([firing("s")].into())),
        Statement::AddThroughput(AddThroughput(vec![ended("a")])),
        Statement::Throughput(ReadThroughput),
        Statement::StatsUpTo(CountJobsUpTo(1)),
        Statement::Lanes(ListLanes),
        CheckClaims { worker: ME.into(), runs: vec![id] }.into(),
        ReadSteps { job: 1, after: 0 }.into(),
        StoreSteps { worker: ME.into(), steps: vec![StepResult { id, name: "s".into(), result: Some(json("1")) }] }
            .into(),
        SendSignal { job: 1, name: "s".into(), value: json("1") }.into(),
        RefuseSignal { worker: ME.into(), id, name: "s".into() }.into(),
        Wake { jobs: vec![1], look_back: 1.0 }.into(),
        StoreChildren { worker: ME.into(), id, name: "s".into(), jobs: vec![job("a")].into() }.into(),
        ReadChildren { parent: 1, first: 1, last: 2, after: 0, or_cancel: true }.into(),
        ForgetChildren(vec![1]).into(),
    ]
}

/// Those for a transaction of the application's.
pub(super) fn samples_inside() -> Vec<Statement> {
    let id = RunId { job: 1, run: 1 };
    let (note, attachment) = (Some("note".into()), Some(json("[1]")));
    vec![
        Statement::Complete(Complete { worker: ME.into(), id, note, attachment }),
        Statement::Enqueue(Enqueue { calls: vec![NewJobs::new(vec![job("a")])], channel: Some("c".into()) }),
        Statement::EnqueueKeyed(EnqueueKeyed {
            rows: vec![keyed("k", Some(Decision::With(Some(json("1"))))), keyed("l", None)],
            wait: true,
            notify: true,
        }),
    ]
}

fn keyed(key: &str, decision: Option<Decision>) -> Arc<KeyedJob> {
    let stance = decision.map(|decision| Stance { decision, expected: "1".into() });
    let job = Arc::new(NewJob { dedup_key: Some(key.to_owned()), ..job("a") });
    Arc::new(KeyedJob { job, stance, skip: vec![1, 2] })
}

fn full_settlement(id: RunId) -> Settlement {
    Settlement {
        note: Some("note".into()),
        attachment: Some(json("[1]")),
        carry: Some(json("2")),
        ..bare(id, JournalEvent::Retried)
    }
}

#[test]
fn every_text_prepares_and_takes_the_parameters_that_its_command_encodes() {
    let mut db = Db::new();
    let mut seen = BTreeSet::new();
    for command in samples().iter().flat_map(Statement::commands) {
        let name = command.text.name;
        let prepared =
            db.client.prepare(db.texts.sql(command.text)).unwrap_or_else(|error| panic!("{name}: {error:?}"));
        assert_eq!(prepared.params().len(), command.params.len(), "{name}: the number of parameters");
        for (nth, (param, ty)) in command.params.iter().zip(prepared.params()).enumerate() {
            let refusal = param.to_sql_checked(ty, &mut BytesMut::new()).err();
            assert!(refusal.is_none(), "{name}: ${} is {ty}: {refusal:?}", nth + 1);
            // What it is sent as when nothing is prepared.
            assert_eq!(param.ty(), *ty, "{name}: ${}", nth + 1);
        }
        seen.insert(name);
    }
    assert_eq!(seen.len(), texts().count(), "each text has a sample: {seen:?}");
}

/// On Citus this shows that it can pass each of them on.
#[test]
fn every_statement_runs() {
    let mut db = Db::new();
    let mut refused = Vec::new();
    for statement in samples() {
        let names: Vec<&str> = statement.commands().iter().map(|command| command.text.name).collect();
        let Err(error) = try_ask(&mut db.client, &db.texts, &statement) else { continue };
        refused.push(format!("{names:?}: {}", error.as_db_error().map_or(error.to_string(), ToString::to_string)));
    }
    assert!(refused.is_empty(), "{}", refused.join("\n"));
}

#[test]
fn each_text_has_its_file_and_each_file_a_text() {
    let files = file_names("src/sql");
    let is_of = |text: &str, file: &str| text == file || text.starts_with(&format!("{file}_"));
    for text in texts() {
        assert!(files.iter().any(|file| is_of(text.name, file)), "{text:?}");
    }
    for file in &files {
        assert!(texts().any(|text| is_of(text.name, file)), "{file}");
    }
    let names: BTreeSet<&str> = texts().map(|text| text.name).collect();
    assert_eq!(names.len(), texts().count(), "each name is one text's");
}

/// The names of the `.sql` files in a folder of this package.
fn file_names(folder: &str) -> BTreeSet<String> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join(folder);
    let names = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
    names.filter_map(|name| Some(name.strip_suffix(".sql")?.to_owned())).collect()
}

#[test]
fn each_head_names_its_text_and_explains_every_parameter() {
    let schema = schema_named("s");
    for text in texts() {
        let (sql, name) = (text.render(&schema), text.name);
        let (head, body): (Vec<&str>, Vec<&str>) = sql.lines().partition(|line| line.trim_start().starts_with("--"));
        let (head, body) = (head.join("\n"), body.join("\n"));
        assert!(head.starts_with(&format!("-- {name}: ")), "{name}");
        for word in ["Rows", "Locks", "Index"] {
            assert!(head.contains(word), "{name}: {word}");
        }
        for nth in (1..20).filter(|nth| body.contains(&format!("${nth}::")) || body.contains(&format!("${nth})"))) {
            assert!(head.contains(&format!("${nth} ")), "{name}: ${nth}");
        }
        assert!(!body.contains('{') || body.contains("'{"), "{name}: every place is filled");
        assert!(!body.trim_end().ends_with(';'), "{name}");
    }
}

#[test]
fn a_schema_is_spliced_in_once_and_quoted_wherever_it_stands() {
    let schema = schema_named(r#"a"b'c\d{schema}"#);
    let quoted = r#""a""b'c\d{schema}""#;
    assert_eq!(render("{schema}.t {other} {channel}", &schema), format!("{quoted}.t {{other}} {quoted}"));
    assert_eq!(render("E'{schema_in_text}.s'", &schema), r#"E'"a""b''c\\d{schema}".s'"#);
    assert_eq!(render("no place } {", &schema), "no place } {");
}

#[test]
fn the_session_settings_are_in_force_whatever_the_role_has_set() {
    let mut client = session();
    let mut setting =
        |name: &str| client.query_one("SELECT current_setting($1)", &[&name]).unwrap().get::<_, String>(0);
    for name in ["enable_seqscan", "enable_bitmapscan", "enable_hashjoin", "enable_mergejoin", "enable_memoize", "jit"]
    {
        assert_eq!(setting(name), "off", "{name}");
    }
    assert_eq!(setting("plan_cache_mode"), "force_generic_plan");
    assert_eq!(setting("statement_timeout"), "10s");
    assert_eq!(setting("lock_timeout"), "5s");
    assert_eq!(setting("idle_in_transaction_session_timeout"), "1min");
    assert_eq!(setting("idle_session_timeout"), "0");
    assert_eq!(setting("default_transaction_isolation"), "read committed");
    assert_eq!(setting("transaction_read_only"), "off");
    assert_eq!(setting("search_path"), "pg_catalog");
    assert_eq!(setting("quote_all_identifiers"), "off");
}

#[test]
fn a_transaction_over_a_pooler_has_the_settings_of_a_session_and_takes_them_with_it() {
    let names: Vec<&str> = SESSION.lines().filter_map(|line| line.split(' ').nth(1)).collect();
    let settings = |client: &mut Client| -> Vec<String> {
        let row = |name: &&str| client.query_one("SELECT current_setting($1)", &[name]).unwrap().get(0);
        names.iter().map(row).collect()
    };
    let mut own = session();
    let mut lent = Client::connect(&cluster::shared_url().unwrap(), NoTls).unwrap();
    let database = crate::connection::database::Database::new("host=localhost").unwrap();
    lent.batch_execute("SET SESSION CHARACTERISTICS AS TRANSACTION READ ONLY, ISOLATION LEVEL SERIALIZABLE").unwrap();
    let before = settings(&mut lent);
    lent.batch_execute(database.begin(crate::connection::pooler::Route::Pooler)).unwrap();
    assert_eq!(settings(&mut lent), settings(&mut own));
    let now = "SELECT current_setting('transaction_isolation') || ' ' || current_setting('transaction_read_only')";
    assert_eq!(lent.query_one(now, &[]).unwrap().get::<_, String>(0), "read committed off");
    lent.batch_execute("COMMIT").unwrap();
    lent.batch_execute(&trial(false)).unwrap();
    assert_eq!(settings(&mut lent), before);
}

#[test]
fn absurd_seconds_are_brought_into_range() {
    let mut db = Db::new();
    let claim = Claim { leases: vec![f64::INFINITY, f64::NAN], look_back: f64::MAX, ..claim(ME) };
    assert!(db.claim(claim).jobs.is_empty());
    let id = db.enqueue(vec![NewJob { delay: f64::MAX, ..job("a") }])[0];
    assert!(db.job(id).due_in > 99.0 * 365.0 * 86_400.0);
}

#[test]
fn a_reply_that_does_not_fit_its_statement_is_an_error() {
    let mut db = Db::new();
    assert!(Statement::Check(CheckVersion).read(&[]).is_err());
    assert!(settlement(ME, Vec::new()).read(&[Vec::new(), Vec::new()]).is_err());
    let rows = db.rows("SELECT 1 AS version");
    let error = Statement::Check(CheckVersion).read(&[rows]).unwrap_err().to_string();
    assert!(error.contains("compatible_from"), "{error}");
    assert!(enqueue(vec![job("a")]).read(&[Vec::new()]).is_err());
}
