//! Tests rows that a person has broken, names that look like SQL, and roles with few rights.

use std::time::Duration;

use test_support::wait::eventually;
use venturi::{CancelOutcome, Cleanup, JobFilter, JobStatus, RequeueOutcome};

use crate::harness::fixture::fresh_name;
use crate::harness::front::{Front, WorkerSpec};
use crate::harness::probe::{Kind, Manner, Step, job};
use crate::harness::stage::Stage;

/// Removes the constraints that would stop these mistakes.
const NO_RULES: &str = "\
    ALTER TABLE live DROP CONSTRAINT live_valid; ALTER TABLE journal DROP CONSTRAINT journal_valid; \
    DROP INDEX journal_run; \
    ALTER TABLE live ALTER created_at DROP NOT NULL, ALTER visible_at DROP NOT NULL, ALTER run_count DROP NOT NULL, \
    ALTER failure_count DROP NOT NULL, ALTER priority DROP NOT NULL, ALTER state DROP NOT NULL";

/// Each of these is set in one row.
const NONSENSE: &[&str] = &[
    "created_at = 'infinity'",
    "created_at = '-infinity'",
    "created_at = '4713-01-01 BC'",
    "created_at = '294276-12-31'",
    "created_at = NULL",
    "visible_at = 'infinity'",
    "visible_at = '-infinity'",
    "visible_at = NULL",
    "state = 1, visible_at = 'infinity'",
    "state = 1, visible_at = '-infinity'",
    "state = 1, visible_at = '4713-01-01 BC'",
    "state = 1, visible_at = NULL",
    "state = 7",
    "state = -1",
    "state = NULL",
    "lane = 'x'",
    "lane = ''",
    "state = -1, lane = ''",
    "state = -1, lane = repeat('l', 2000)",
    "state = 2, lane = 'x', claimed_by = 'x', claim_expires_at = now()",
    "kind = 'nobody''s'",
    "kind = ''",
    "kind = repeat('k', 2000)",
    "priority = 77",
    "priority = -5",
    "priority = NULL",
    "payload = NULL",
    "payload = 'null'",
    "payload = '[]'",
    r#"payload = '"\u0000"'"#,
    "payload = (repeat('[', 5000) || repeat(']', 5000))::json",
    "payload = '1e999'",
    "run_count = 2147483647",
    "run_count = -5",
    "run_count = -2147483648",
    "run_count = NULL",
    "failure_count = 2147483647",
    "failure_count = -1",
    "failure_count = -2147483648",
    "failure_count = NULL",
    r#"carry = '"text"'"#,
    "carry = 'null'",
    "carry = '1e999'",
    "dedup_key = ''",
    "dedup_key = repeat('d', 2000)",
    "claimed_by = ''",
    "claim_expires_at = 'infinity'",
    "cancel_requested_at = '-infinity'",
    "state = 2",
    "state = 2, claimed_by = ''",
    "state = 2, claimed_by = '', claim_expires_at = now()",
    "state = 2, claimed_by = 'x', claim_expires_at = '-infinity'",
    "state = 2, claimed_by = 'x', claim_expires_at = 'infinity'",
    "state = 2, claimed_by = NULL, claim_expires_at = now()",
    "state = 2, claimed_by = 'x', claim_expires_at = now(), run_count = NULL",
    "state = 2, claimed_by = 'x', claim_expires_at = now(), run_count = -7, failure_count = -9",
    "state = 2, claimed_by = 'x', claim_expires_at = now(), failure_count = NULL",
    "state = 2, claimed_by = 'x', claim_expires_at = now(), run_count = -2147483648",
    "state = 2, claimed_by = 'x', claim_expires_at = now(), priority = 77, cancel_requested_at = 'infinity'",
];

/// Each of these rows is written beside one job, with its number in `{id}`.
const BESIDE: &[&str] = &[
    "INSERT INTO journal (job_id, run_no, event, claimed_by) SELECT {id}, 1, 6, 'x' FROM generate_series(1, 3)",
    "INSERT INTO journal (job_id, run_no, event, at) VALUES ({id}, -1, 77, 'infinity'), ({id}, 0, -3, '-infinity')",
    "INSERT INTO payload (job_id, body) VALUES ({id}, '[[[]]]')",
];

const FINISHED: &str = "INSERT INTO finished (id, created_at, visible_at, run_count, failure_count, priority, status, outcome, \
     kind, claimed_by) VALUES ({id}, now(), now(), 9, 0, 1, 3, 3, 'plain', 'somebody')";

fn spoil(stage: &Stage<'_>) {
    stage.fixture.run(NO_RULES);
    let jobs = |count: usize| (0..count).map(|nth| job(format!("odd {nth}"))).collect::<Vec<_>>();
    for (id, change) in stage.enqueue_many(Kind::Plain, jobs(NONSENSE.len())).into_iter().zip(NONSENSE) {
        // The trigger for old jobs would refuse some of these changes.
        let renewal = format!("UPDATE live SET created_at = now() WHERE id = {id}");
        stage.fixture.run(&format!("{renewal}; UPDATE live SET {change} WHERE id = {id}"));
    }
    for (id, addition) in stage.enqueue_many(Kind::Plain, jobs(BESIDE.len())).into_iter().zip(BESIDE) {
        stage.fixture.run(&addition.replace("{id}", &id.to_string()));
    }
}

/// The good jobs are older and younger than the broken ones. Work must go on after workers have met all of them.
pub(crate) fn rows_edited_into_nonsense_stall_no_worker(front: &dyn Front) {
    for discard in [false, true] {
        let stage = Stage::new(front);
        let good = |name: &str| stage.enqueue_many(Kind::Plain, (0..10).map(|nth| job(format!("{name} {nth}"))));
        let older = good("older");
        spoil(&stage);
        let younger = good("younger");
        let spec = WorkerSpec {
            poll_max: Some(Duration::from_millis(200)),
            backoff: Some((Duration::from_millis(10), Duration::from_millis(50))),
            backstop: Some(Some(3)),
            discard_completed: discard,
            lease: Some(Duration::from_secs(3)),
            ..WorkerSpec::default()
        };
        let workers = [stage.work(&spec), stage.work(&spec)];
        let left = |ids: &[i64]| {
            let sql = "SELECT 1 FROM live WHERE id = ANY ($1)";
            stage.fixture.rows(sql, &[&ids]).is_empty().then_some(())
        };
        eventually("the good ones are done", || left(&older).and_then(|()| left(&younger)));
        eventually("what can end has ended", || {
            // A job that nobody can read waits for other code.
            let sql = "SELECT count(*) FROM live WHERE kind = 'plain' AND state IN (0, 1) AND priority IN (0, 1, 2) \
                 AND created_at IS NOT NULL \
                 AND (state = 0 OR visible_at < 'infinity' AND unreadable_since IS NULL)";
            (stage.fixture.number(sql) == 0).then_some(())
        });
        eventually("what ran out in any age has been recovered", || {
            let sql = "SELECT count(*) FROM live WHERE state = 2 AND claim_expires_at = '-infinity' AND kind = 'plain'";
            (stage.fixture.number(sql) == 0).then_some(())
        });
        let last = stage.enqueue(job("last"));
        eventually("work goes on", || left(&[last]));
        asked_about(&stage);
        for worker in workers {
            worker.stop();
        }
        let held = "SELECT count(*) FROM live WHERE state = 2 AND claimed_by LIKE '%:%'";
        assert_eq!(stage.fixture.number(held), 0, "no worker leaves a claim behind");
    }
}

/// Checks that no query fails because of one row.
fn asked_about(stage: &Stage<'_>) {
    let queue = stage.queue();
    let mut filter = JobFilter::new();
    loop {
        let page = queue.jobs(filter.clone()).expect("a page");
        for job in &page.jobs {
            queue.journal(job.id.get(), None).expect("a journal");
        }
        let Some(next) = page.next else { break };
        filter = filter.after(next);
    }
    queue.stats().expect("counts");
    queue.recover_stale().expect("recovering");
    queue.cancel_all(JobFilter::new().status(JobStatus::Pending)).expect("cancelling");
    queue.requeue_all(JobFilter::new().status(JobStatus::Dead)).expect("requeueing");
    queue.cleanup(Cleanup::new().completed(Duration::ZERO).dead(Duration::ZERO)).expect("cleaning up");
}

/// Only a person can cause this. The row in `live` counts. When the run ends, that row goes away and the result goes to
/// the journal. The finished row stays as it is. Workers and queues that have noticed it refuse to work, so these connect before.
pub(crate) fn an_id_in_both_tables_is_one_job_and_its_run_can_end(front: &dyn Front) {
    let stage = Stage::new(front);
    stage.fixture.run(crate::harness::effects::TABLE);
    let ends = [
        vec![Step::Note("twice".to_owned())],
        vec![Step::Permanent("twice".to_owned())],
        vec![Step::CompleteIn(crate::harness::probe::Finish::Commit)],
        vec![],
    ];
    stage.queue().pause_kind("plain").expect("an answer");
    let worker = stage.work_idle(&WorkerSpec::default());
    let ids = stage.enqueue_many(Kind::Plain, ends.map(|steps| job("double").run(steps)));
    for id in &ids {
        stage.fixture.run(&FINISHED.replace("{id}", &id.to_string()));
    }
    let queue = stage.queue();
    let listed = |filter: JobFilter| {
        let page = queue.jobs(filter).expect("a page");
        page.jobs.iter().map(|job| (job.id.get(), job.status)).collect::<Vec<_>>()
    };
    let newest_first = |status| ids.iter().rev().map(|id| (*id, status)).collect::<Vec<_>>();
    assert_eq!(listed(JobFilter::new()), newest_first(JobStatus::Pending));
    assert_eq!(listed(JobFilter::new().status(JobStatus::Completed)), newest_first(JobStatus::Completed));
    assert_eq!(queue.job(ids[0]).expect("an answer").expect("it is there").status, JobStatus::Pending);
    assert_eq!(queue.cancel(ids[3]).expect("an answer"), CancelOutcome::Cancelled);
    assert_eq!(stage.fixture.events(ids[3]), ["completed", "cancelled"]);
    queue.resume_kind("plain").expect("an answer");
    stage.fixture.wait_all_finished();
    assert_eq!(listed(JobFilter::new()), newest_first(JobStatus::Completed));
    for (id, event) in ids.iter().zip(["completed", "dead", "completed"]) {
        let entries = stage.fixture.journal(*id);
        let entry = entries.iter().find(|entry| entry.run == 1).expect("an entry of the run");
        assert_eq!(entry.event, event);
        assert_eq!(stage.fixture.job(*id).claimed_by.as_deref(), Some("somebody"), "what was there first stays");
    }
    let report = worker.stop();
    assert_eq!((report.settled, report.late), (3, 0), "{report:?}");
}

const NAME: &str = r#"'; DROP SCHEMA "{schema}" CASCADE; -- $1 \ % "#;

pub(crate) fn names_full_of_metacharacters_are_only_names(front: &dyn Front) {
    let mut stage = Stage::bare(front, crate::harness::fixture::url());
    // Keep the start of the name, and add a unique end.
    stage.fixture.schema = format!("{}{}", &NAME[..20], fresh_name("x"));
    let quoted = stage.fixture.schema.replace('"', "\"\"");
    stage.fixture.run(&format!("SET search_path = \"{quoted}\""));
    front.migrate(&stage.fixture.database()).expect("it is quoted wherever it stands");
    let queue = stage.queue();
    assert_eq!(Kind::Sharp.name(), NAME);
    let sharp = |tag: &str| job(tag).of(Kind::Sharp).keyed(NAME, Manner::Sum);
    let id = stage.enqueue(sharp(NAME));
    assert_eq!(stage.enqueue(sharp(NAME)), id, "merged");
    assert_eq!(queue.jobs(JobFilter::new().kind(NAME).dedup_key(NAME)).expect("a page").jobs.len(), 1);
    assert!(queue.pause_kind(NAME).expect("an answer"));
    assert_eq!(queue.paused_kinds().expect("an answer")[0].kind, NAME);
    assert!(queue.resume_kind(NAME).expect("an answer"));
    assert_eq!(queue.cancel(id).expect("an answer"), CancelOutcome::Cancelled);
    assert_eq!(queue.requeue(id).expect("an answer"), RequeueOutcome::Requeued);
    let spec = WorkerSpec { claimed_by: Some(NAME.to_owned()), ..WorkerSpec::of(&[Kind::Sharp]) };
    let worker = stage.work(&WorkerSpec { poll_max: WorkerSpec::without_polls().poll_max, ..spec });
    let row = stage.fixture.wait_status(id, "completed");
    assert!(row.claimed_by.is_some_and(|name| name.starts_with(NAME.trim_end())));
    let note = stage.enqueue(job(NAME).of(Kind::Sharp).run([Step::Attach(NAME.into()), Step::Note(NAME.into())]));
    assert_eq!(stage.fixture.wait_status(note, "completed").note.as_deref(), Some(NAME));
    assert_eq!(queue.stats().expect("counts").kinds[NAME].finished_last_minute, 2);
    worker.stop();
    stage.fixture.run(&format!("DROP SCHEMA \"{quoted}\" CASCADE"));
}

/// Makes a role that can log in, with these privileges.
fn role(stage: &Stage<'_>, part: &str) -> String {
    let name = format!("{}_{part}", stage.fixture.schema);
    stage.fixture.run(&format!("CREATE ROLE {name} LOGIN PASSWORD 'secret'; SELECT grant_role('{part}', '{name}')"));
    name
}

fn database(stage: &Stage<'_>, role: &str) -> venturi::Database {
    let mut config: tokio_postgres::Config = stage.fixture.url.parse().expect("a proper DSN");
    config.user(role).password("secret").application_name(&stage.fixture.name);
    venturi::Database::from_config(config).and_then(|it| it.schema(&stage.fixture.schema)).expect("a database")
}

/// Tests the roles of `docs/operate/security.md` with the front-ends. Another test checks each statement.
pub(crate) fn workers_and_queues_need_no_more_than_the_documented_rights(front: &dyn Front) {
    let stage = Stage::new(front);
    let parts = ["producer", "worker", "reader"];
    let roles = parts.map(|part| role(&stage, part));
    let [producer, worker, reader] = roles.each_ref().map(|role| database(&stage, role));
    let [producer, reader] = [producer, reader].map(|it| front.connect(&it).expect("connecting"));
    let enqueue = |job| producer.enqueue(job).expect("stored").id.get();
    let key = |amount| job("keyed").keyed("k", Manner::SumAndCarry).amount(amount).with_filler(2_000);
    let keyed = enqueue(key(1));
    assert_eq!(enqueue(key(2)), keyed);
    let many =
        producer.enqueue_many(Kind::Plain, (0..2_001).map(|nth| job(nth.to_string())).collect()).expect("copied");
    let dropped: Vec<i64> = many.iter().map(|it| it.id.get()).collect();
    assert_eq!(producer.cancel(dropped[0]).expect("an answer"), CancelOutcome::Cancelled);
    assert_eq!(producer.requeue(dropped[0]).expect("an answer"), RequeueOutcome::Requeued);
    let cancelled = producer.cancel_all(JobFilter::new().kind("plain").created_since(std::time::UNIX_EPOCH));
    cancelled.expect("cancelling by filter");
    producer.recover_stale().expect("recovering");
    let failing = enqueue(job("failing").failing(1));
    let spec =
        WorkerSpec { backoff: Some((Duration::from_millis(10), Duration::from_millis(10))), ..WorkerSpec::default() };
    let working = stage.work_on(&WorkerSpec { retain_cancelled: Some(Duration::from_secs(3_600)), ..spec }, worker);
    let steps = [Step::Checkpoint, Step::Recall(3), Step::Attach("a".into())];
    let asking = enqueue(job("asking").run(steps));
    for id in [failing, asking] {
        stage.fixture.wait_status(id, "completed");
    }
    let held = enqueue(job("held").run([Step::WaitForSignal, Step::Fail("no".into())]));
    stage.wait_start("held", 1);
    assert_eq!(producer.cancel(held).expect("an answer"), CancelOutcome::Requested);
    stage.fixture.wait_status(held, "cancelled");
    assert_eq!(working.stop().late, 0);
    assert!(!reader.jobs(JobFilter::new()).expect("a page").jobs.is_empty());
    assert!(reader.job(failing).expect("an answer").is_some());
    assert_eq!(reader.journal(failing, None).expect("a page").entries.len(), 2);
    reader.stats().expect("counts");
    reader.paused_kinds().expect("an answer");
    assert_eq!(reader.cancel(failing).expect_err("it may only read").kind(), venturi::ErrorKind::Permission);
    drop((producer, reader));
    for role in roles {
        stage.fixture.run(&format!("DROP OWNED BY {role}; DROP ROLE {role}"));
    }
}

/// Some hosts switch this on for every table. It hides all rows from roles that do not own them.
pub(crate) fn row_level_security_is_refused_with_its_name_and_its_remedy(front: &dyn Front) {
    let stage = Stage::new(front);
    let roles = ["producer", "worker", "reader"].map(|part| role(&stage, part));
    let [producer, worker, reader] = roles.each_ref().map(|role| database(&stage, role));
    let [producer, reader] = [producer, reader].map(|it| front.connect(&it).expect("connecting"));
    let names_it = |text: &str| text.contains("row-level security") && text.contains("BYPASSRLS");
    let waiting = stage.enqueue(job("hidden"));
    stage.fixture.run("ALTER TABLE live ENABLE ROW LEVEL SECURITY");
    for error in [producer.enqueue(job("a")).expect_err("it may not see it"), reader.stats().expect_err("nor this")] {
        assert!(error.kind() == venturi::ErrorKind::Permission && names_it(&error.to_string()), "{error}");
    }
    assert!(super::diagnosis::found_by(&*reader, "row_security").is_some());
    let working = stage.work_on(&WorkerSpec::default(), worker.clone());
    eventually("the worker says why it idles", || stage.refusals().iter().any(|it| names_it(it)).then_some(()));
    stage.fixture.run("ALTER TABLE live DISABLE ROW LEVEL SECURITY");
    stage.fixture.wait_status(waiting, "completed");
    working.stop();
    stage.fixture.run("ALTER TABLE migration ENABLE ROW LEVEL SECURITY");
    for error in crate::harness::front::refusals(front, &worker) {
        assert!(error.kind() == venturi::ErrorKind::Permission && names_it(&error.to_string()), "{error}");
    }
    drop((producer, reader));
    for role in roles {
        stage.fixture.run(&format!("DROP OWNED BY {role}; DROP ROLE {role}"));
    }
}
