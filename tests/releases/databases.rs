//! The database of each release opens whole. All work is done in the roles that the release has described.

mod last_release;
mod old_rows;
mod older;

use std::collections::BTreeSet;
use std::sync::mpsc::channel;
use std::thread;
use std::time::Duration;

use futures_lite::future::block_on;
use sha2::{Digest, Sha256};
use venturi::blocking::{Queue, pending_migrations};
use venturi::{
    Cleanup, Ended, ErrorKind, JobFilter, JobInfo, JobStatus, Recipient, Schedule, SignalOutcome, Submit, Update,
    r#async, blocking,
};

use super::ahead::{Import, Payout};
use super::chains::{Auction, Subscription};
use super::chats::Chat;
use super::coalescing::{Refresh, refresh};
use super::cooling::Poll;
use super::frozen::{Frozen, file, last_release, releases, releases_of_tier};
use super::ledgers::{Code, Entry, Price, Text};
use super::policies::{Apology, Refund};
use super::tasks::{Chore, HOUR, Hand, Held, chore};
use super::workflows::{Booking, Order};

const TIMEOUT: Duration = Duration::from_secs(120);

/// Of tables, and of the columns of tables on which the role lacks them as a whole. The operator of
/// a release inherits some from other roles. The upgrade drops `shared_rule`.
const PRIVILEGES: &str = "SELECT relname::text, holder::regrole, privilege_type
    FROM pg_class, aclexplode(relacl),
      LATERAL (SELECT grantee UNION SELECT member FROM pg_auth_members WHERE roleid = grantee) holders (holder)
    WHERE relnamespace = 'frozen_schema'::regnamespace AND grantee <> relowner AND relname <> 'shared_rule'
    UNION SELECT relname || '.' || attname, grantee::regrole, privilege_type
    FROM pg_class c JOIN pg_attribute ON attrelid = c.oid, aclexplode(attacl)
    WHERE relnamespace = 'frozen_schema'::regnamespace AND NOT has_table_privilege(grantee, c.oid, privilege_type)";

/// No release reads them.
const DROPPED_COLUMNS: &str = "'{next_names,parted_at,parted_from,relatives,shared_cooldown,used_at,walked_at,held_until,\
     laneless_at,laneless_job,next_lane,conflict_at,resume_at}'";

#[track_caller]
fn assert_same(found: &BTreeSet<String>, expected: &BTreeSet<String>, version: i32) {
    assert!(!expected.is_empty());
    assert!(found == expected, "from {version}: extra {:#?}, missing {:#?}", found - expected, expected - found);
}

/// The inventory of everything in the schema, with the definitions that it leaves out.
fn inventory(frozen: &mut Frozen) -> BTreeSet<String> {
    let inventory = file("src/schema/inventory.sql").replace("{schema_in_text}", "frozen_schema");
    let inventory = inventory.replace("$1::", "ARRAY[c.relname]::").replace("$2::", "ARRAY[p.proname]::");
    &frozen.rows(&inventory) | &frozen.rows(include_str!("definitions.sql"))
}

/// Queries for all that is stored, which name the columns that there are now. They leave out
/// the rows that `old_rows` is about, and the table `shared_rule`, which is empty.
fn queries_of_contents(frozen: &mut Frozen) -> Vec<String> {
    let queries = frozen.rows(&format!(
        "SELECT format('SELECT %L, %s FROM %s t %s', relname, string_agg('t.' || attname, ', '), c.oid::regclass,
           CASE relname WHEN 'once' THEN 'WHERE ascii(key) > 1' END)
         FROM pg_class c JOIN pg_attribute ON attrelid = c.oid
         WHERE relnamespace = 'frozen_schema'::regnamespace AND relkind IN ('r', 'S') AND attnum > 0
           AND relname NOT IN ('migration', 'shared_rule') AND attname <> ALL ({DROPPED_COLUMNS})
           AND NOT (relname = 'lane' AND attname IN ('debt', 'memory', 'starts', 'times')) GROUP BY c.oid"
    ));
    queries.iter().map(|row| row.trim_matches(['(', '"', ')']).to_owned()).collect()
}

#[test]
fn each_way_to_migrate_keeps_all_rows_and_leads_to_the_schema_and_privileges_of_today() {
    let ways: [fn(&Frozen, i32); 3] = [
        |frozen, _| frozen.migrate(),
        |frozen, _| block_on(r#async::migrate(&frozen.database("owner"))).expect("it migrates"),
        |frozen, from| frozen.run_as("owner", &frozen.database("owner").migration_script(from).expect("a script")),
    ];
    let mut fresh = Frozen::fresh();
    let (pieces, granted) = (inventory(&mut fresh), privileges_of_the_manual(&mut fresh));
    // All ways run the same steps, and the oldest release needs each step. So each later release
    // gets one of the ways, in rotation.
    let mut later = releases_of_tier();
    let oldest = later.pop_first().expect("a release");
    let later = later.into_iter().zip(ways.into_iter().cycle());
    for (version, migrate) in ways.map(|way| (oldest, way)).into_iter().chain(later) {
        let mut frozen = Frozen::of(version);
        let queries = queries_of_contents(&mut frozen);
        let contents = |frozen: &mut Frozen| queries.iter().flat_map(|query| frozen.rows(query)).collect();
        let (before, privileges) = (contents(&mut frozen), frozen.rows(PRIVILEGES));
        assert_a_reader_learns_what_is_pending(&frozen, version);
        migrate(&frozen, version);
        assert_same(&contents(&mut frozen), &before, version);
        assert_same(&frozen.rows(PRIVILEGES), &(&privileges | &granted), version);
        assert_a_reader_finds_no_damage(&frozen, version);
        frozen.drop_leftovers();
        // The manual allows this.
        frozen.run("DROP FUNCTION IF EXISTS frozen_schema.enqueue_4, frozen_schema.enqueue_keyed_4");
        frozen.run("DROP FUNCTION IF EXISTS frozen_schema.enqueue_16, frozen_schema.enqueue_keyed_16");
        assert_same(&inventory(&mut frozen), &pieces, version);
        assert_only_the_last_release_may_go_on(&mut frozen, version);
    }
}

/// Programs read the last row.
#[track_caller]
fn assert_only_the_last_release_may_go_on(frozen: &mut Frozen, from: i32) {
    let newest = pending_migrations(&frozen.database("reader")).expect("an answer").newest_known;
    let oldest = if from == last_release() { from } else { newest };
    let recorded = frozen.rows("SELECT compatible_from FROM frozen_schema.migration ORDER BY version DESC LIMIT 1");
    assert_eq!(Vec::from_iter(recorded), [format!("({oldest})")], "from {from}");
}

#[test]
fn a_release_whose_record_of_migrations_is_lost_is_adopted_and_upgraded() {
    let record = "SELECT version, name FROM frozen_schema.migration";
    let mut fresh = Frozen::fresh();
    let (pieces, steps) = (inventory(&mut fresh), fresh.rows(record));
    // Schema 4 is not adopted.
    for version in releases_of_tier().split_off(&5) {
        let mut frozen = Frozen::of(version);
        frozen.run("TRUNCATE frozen_schema.migration");
        let pending = pending_migrations(&frozen.database("reader")).expect("it is recognised");
        assert!(pending.adopts && pending.version == version, "{pending:?}");
        frozen.migrate();
        assert_same(&frozen.rows(record), &steps, version);
        assert_only_the_last_release_may_go_on(&mut frozen, version);
        frozen.drop_leftovers();
        frozen.run("DROP FUNCTION IF EXISTS frozen_schema.enqueue_16, frozen_schema.enqueue_keyed_16");
        assert_same(&inventory(&mut frozen), &pieces, version);
        assert!(!work(&frozen, false).is_empty());
    }
}

#[track_caller]
fn assert_a_reader_learns_what_is_pending(frozen: &Frozen, version: i32) {
    let reader = frozen.database("reader");
    let pending = pending_migrations(&reader).expect("it can be migrated");
    let mut later = releases();
    later.insert(pending.newest_known);
    assert!(pending.steps.iter().map(|step| step.version).eq(later.split_off(&(version + 1))), "{pending:?}");
    assert_eq!((pending.version, pending.functions), (version, vec![]));
    if version < pending.newest_known {
        let error = Queue::lazy(&reader).doctor().expect_err("it is too old");
        assert!(error.kind() == ErrorKind::SchemaTooOld && error.to_string().contains("run the `migrate`"), "{error}");
    }
}

#[track_caller]
fn assert_a_reader_finds_no_damage(frozen: &Frozen, version: i32) {
    let reader = frozen.database("reader");
    assert_eq!(pending_migrations(&reader).expect("it is whole").steps, []);
    let queue = Queue::connect(&reader).expect("a queue");
    let findings = queue.doctor().expect("findings");
    assert!(!findings.iter().any(|it| it.code.starts_with("schema") || it.code.starts_with("index")), "{findings:?}");
    assert_eq!(queue.paused_kinds().expect("kinds").len(), 1);
    assert_eq!(queue.workers().expect("workers").len(), if version < 50 { 1 } else { 2 });
    queue.stats().expect("counts");
    for job in queue.jobs(JobFilter::new()).expect("jobs").jobs {
        queue.journal(job.id, None).expect("a journal");
    }
}

/// The privileges that `grant_role` gives today, and those of earlier callers.
fn privileges_of_the_manual(fresh: &mut Frozen) -> BTreeSet<String> {
    for role in ["producer", "worker", "reader", "operator"] {
        fresh.run(&format!("SELECT frozen_schema.grant_role('{role}', 'frozen_schema_{role}')"));
    }
    fresh.run(
        &include_str!("caller_grants.sql").replace("venturi", "frozen_schema").replace(" TO ", " TO frozen_schema_"),
    );
    fresh.rows(PRIVILEGES)
}

/// The program of each release since schema 10 has declared it, and the upgraded one still does.
fn rare() -> Schedule {
    Schedule::every("rare", 240 * HOUR).expect("a schedule").of(chore("scheduled", 0))
}

/// Runs all that is due, and returns the effects in their order.
fn work(frozen: &Frozen, is_async: bool) -> Vec<String> {
    work_with(frozen, is_async, None)
}

/// The same with a worker that declares this schedule.
fn work_with(frozen: &Frozen, is_async: bool, schedule: Option<Schedule>) -> Vec<String> {
    let (effects, done) = channel();
    let (hand, database) = (Hand { is_old: false, effects }, frozen.database("worker"));
    let drain = move || {
        if is_async {
            let worker = r#async::Worker::builder(hand).register_blocking::<Chore>().register_blocking::<Held>();
            let worker = worker.register_blocking::<Order>().register_blocking::<Booking>().register_blocking::<Chat>();
            let worker =
                worker.register_blocking::<Refund>().register_blocking::<Apology>().register_blocking::<Poll>();
            let worker = worker.register_blocking::<Subscription>().register_blocking::<Auction>();
            let worker =
                worker.register_blocking::<Refresh>().register_blocking::<Import>().register_blocking::<Payout>();
            let worker = worker.register_blocking::<Entry>().register_blocking::<Text>();
            let worker = worker.register_blocking::<Price>().register_blocking::<Code>();
            let worker = schedule.into_iter().fold(worker, r#async::WorkerBuilder::schedule);
            block_on(worker.database(database).build().expect("a worker").drain_leaving(&["*"]))
        } else {
            let worker = blocking::Worker::builder(hand).register::<Chore>().register::<Held>();
            let worker = worker.register::<Refund>().register::<Apology>().register::<Poll>().register::<Chat>();
            let worker = worker.register::<Subscription>().register::<Auction>().register::<Refresh>();
            let worker = worker.register::<Import>().register::<Payout>();
            let worker = worker.register::<Entry>().register::<Text>().register::<Price>().register::<Code>();
            let worker = schedule.into_iter().fold(worker, blocking::WorkerBuilder::schedule);
            worker
                .register::<Order>()
                .register::<Booking>()
                .database(database)
                .build()
                .expect("a worker")
                .drain_leaving(&["*"])
        }
    };
    // A worker that lacks a privilege tries again without end.
    let (end, ended) = channel();
    thread::spawn(move || end.send(drain()).is_ok());
    ended.recv_timeout(TIMEOUT).expect("the worker ends").expect("the worker works");
    done.try_iter().collect()
}

/// `of_workflows` are expected from schema 10 on.
#[track_caller]
fn assert_effects(mut found: Vec<String>, version: i32, plain: &[&str], of_workflows: &[&str]) {
    assert!(found.iter().filter(|it| it.starts_with("booking")).is_sorted(), "{found:?}");
    let mut expected = [plain, if version >= 10 { of_workflows } else { &[] }].concat();
    found.sort();
    expected.sort_unstable();
    assert_eq!(found, expected, "from {version}");
}

/// Returns the effects of the plain jobs that are ready afterwards.
fn repeat_the_calls_of_the_release(frozen: &mut Frozen, producer: &Queue, version: i32) -> Vec<&'static str> {
    producer.enqueue(chore("keyed", 3)).expect("it is merged");
    producer.enqueue(Submit::new(chore("once", 0)).once("call", HOUR)).expect("a job, or the stored one");
    producer.enqueue(Submit::new(chore("unique", 0)).once_until_ended("unique").delay(HOUR)).expect("one job");
    producer.enqueue(Submit::new(chore("debounced", 1)).dedup_key("edit").debounce(HOUR, HOUR)).expect("one job");
    let mut ready = vec!["ready: 1300 bytes, carry 0", "keyed: 3 bytes, carry 0"];
    // Releases with once keys have done this call.
    ready.extend((version == 4).then_some("once: 0 bytes, carry 0"));
    ready.extend((version >= 31).then_some("apology: declined"));
    if version >= 37 {
        assert_eq!(frozen.rows("TABLE frozen_schema.outbox").len(), usize::from(version <= 51));
        let push = |message, id| producer.push_signal(Recipient::key::<Chat>("chat"), "message", &message, Some(id));
        assert_eq!(push("two", "2").expect("an answer"), SignalOutcome::NotNeeded);
        assert_eq!(push("three", "3").expect("an answer"), SignalOutcome::Sent);
        ready.extend(["in the outbox: 0 bytes, carry 0", "echo two", "echo three"]);
    }
    if version >= 42 {
        push_old_and_new_signals(producer);
        ready.extend(["month 4 has payment 4", "month 5 is billed", "month 5 has payment 5"]);
    }
    if version >= 46 {
        assert_eq!(producer.enqueue(refresh("pending")).expect("an answer").effect, venturi::Effect::Kept);
        ready.push("refresh: pending");
    }
    ready
}

#[test]
fn each_job_is_finished_once_and_none_early() {
    // The front-ends share all code that reads stored data.
    for (version, is_async) in releases_of_tier().into_iter().zip([false, true].into_iter().cycle()) {
        let mut frozen = Frozen::of(version);
        frozen.migrate();
        // The leases of the oldest releases had to end for the upgrade. Here they end later.
        frozen.run("UPDATE frozen_schema.live SET claim_expires_at = now() + '15 min' WHERE state = 2");
        let work = |frozen: &Frozen| work_with(frozen, is_async, (version >= 10).then(rare));
        let [producer, operator] = ["producer", "operator"].map(|role| Queue::lazy(&frozen.database(role)));
        let ready = repeat_the_calls_of_the_release(&mut frozen, &producer, version);
        assert_effects(work(&frozen), version, &ready, &["booking 2.0", "booking 2.1"]);
        if version >= 37 {
            assert_the_chat_has_all_its_output(&producer);
        }

        frozen.schema.advance(2 * HOUR).expect("time passes");
        producer.recover_stale_after(Duration::ZERO).expect("the claims are taken back");
        frozen.schema.advance(HOUR).expect("their backoff passes");
        let mut due = vec![
            "debounced: 1 bytes, carry 0",
            "unique: 0 bytes, carry 0",
            "claimed: 1200 bytes, carry 1",
            "delayed: 0 bytes, carry 0",
            "paused: 0 bytes, carry 1",
            "retried: 0 bytes, carry 3",
        ];
        due.extend((version >= 31).then_some("poll"));
        due.extend((version >= 42).then_some("auction: [1]"));
        due.extend((version >= 46).then_some("refresh: postponed"));
        due.extend((version >= 50).then_some("payout: reserved before true"));
        due.extend(if version >= 51 { &["text 1", "price 200"][..] } else { &[] });
        let woken = [
            "booking 1.1",
            "booking 1.2",
            "booking 1.3",
            "paused: 1 bytes, carry 1",
            "Children: charged before true, got [Completed, Completed]",
            "EarlySignal: charged before true, got early",
            "Sleep: charged before true, got nothing",
        ];
        assert_effects(work(&frozen), version, &due, &woken);

        for job in producer.jobs(JobFilter::new().kind("order").status(JobStatus::Pending)).expect("jobs").jobs {
            producer.signal(job.id, "approval", &"late").expect("a signal");
        }
        let retried = producer.retry_all(JobFilter::new().status(JobStatus::Dead)).expect("it is requeued");
        assert_eq!(retried.expired, u64::from(version >= 51));
        operator.resume_kind("held").expect("it is resumed");
        frozen.schema.advance(240 * HOUR).expect("time passes");
        let last = ["Signal: charged before true, got late", "scheduled: 0 bytes, carry 0"];
        let mut requeued = vec!["held", "dead: 0 bytes, carry 0"];
        requeued.extend((version >= 31).then_some("refund"));
        requeued.extend(if version >= 51 { &["entry 0", "entry 1", "entry 2"][..] } else { &[] });
        assert_effects(work(&frozen), version, &requeued, &last);

        producer.enqueue(Order::Children).expect("a new workflow");
        let end = work(&frozen).pop();
        assert_eq!(end.as_deref(), Some("Children: charged before false, got [Completed, Completed]"));

        let rest = frozen.rows("SELECT payload ->> 'name', status FROM frozen_schema.jobs WHERE status <> 'completed'");
        let mut given_up = Vec::from_iter((version >= 46).then_some(r#"("cancelled when dead",dead)"#));
        given_up.extend(["(cancelled,cancelled)", "(cancelling,cancelled)"]);
        // The code, and the price that was replaced.
        given_up.extend(if version >= 51 { &["(expired,dead)", "(,cancelled)"][..] } else { &[] });
        assert_eq!(rest, BTreeSet::from_iter(given_up.into_iter().map(str::to_owned)));
        operator.cleanup(Cleanup::new().completed(HOUR)).expect("old jobs are deleted");
    }
}

#[test]
fn jobs_that_were_fetched_ahead_a_failed_step_and_declared_schedules_are_as_they_were() {
    let mut frozen = Frozen::of(50);
    let ahead = frozen.rows("SELECT id, 0 FROM frozen_schema.live WHERE ahead_run = run_count");
    frozen.migrate();
    let operator = Queue::lazy(&frozen.database("operator"));
    let schedules = operator.schedules().expect("schedules");
    assert_eq!(Vec::from_iter(schedules.iter().map(|it| it.name.as_str())), ["leap-day", "rare"]);
    let steps = frozen.rows("SELECT failed_step FROM frozen_schema.journal WHERE failed_step > ''");
    assert_eq!(Vec::from_iter(steps), ["(transfer)"]);

    frozen.schema.advance(2 * HOUR).expect("time passes");
    operator.recover_stale_after(Duration::ZERO).expect("the claims are taken back");
    work(&frozen, false);
    let ended = frozen.rows("SELECT id, failure_count FROM frozen_schema.finished WHERE status = 3");
    assert!(ahead.len() > 1 && ahead.is_subset(&ended), "{ahead:?}");
}

#[test]
fn the_first_id_of_a_chain_leads_to_its_current_job_although_that_first_job_is_deleted() {
    let frozen = Frozen::of(46);
    frozen.migrate();
    let producer = Queue::lazy(&frozen.database("producer"));
    let (first, current) = (venturi::JobId::from(24), venturi::JobId::from(27));
    assert!(producer.job(first).expect("an answer").is_none());
    assert_eq!(producer.current_job(first).expect("an answer").map(|job| job.id), Some(current));
    assert_eq!(producer.cancel(first).expect("an answer"), venturi::CancelOutcome::Cancelled);
    assert_eq!(producer.job(current).expect("an answer").map(|job| job.status), Some(JobStatus::Cancelled));
}

/// The IDs of earlier jobs of a chain are remembered, also those of the deleted one. A closed series stays closed.
fn push_old_and_new_signals(queue: &Queue) {
    use SignalOutcome::{AlreadyFinished, NotNeeded, Sent};
    let push =
        |to: Recipient, name, id: u32| queue.push_signal(to, name, &id, Some(&id.to_string())).expect("an answer");
    let payments = [1, 2, 3, 4, 5].map(|id| push(Recipient::key::<Subscription>("plan"), "paid", id));
    assert_eq!(payments, [NotNeeded, NotNeeded, NotNeeded, Sent, Sent]);
    let bids = [1, 2].map(|id| push(Recipient::key::<Auction>("lot"), "bid", id));
    assert_eq!(bids, [NotNeeded, AlreadyFinished]);
}

fn assert_the_chat_has_all_its_output(queue: &Queue) {
    let updates = queue.follow_by_key::<Chat>("chat").map(|update| match update.expect("an update") {
        Update::Item(item) => item.to_string(),
        Update::Progress(progress) => progress.to_string(),
        Update::Ended(Ended::Completed(messages)) => messages.join(" "),
        other => panic!("{other:?}"),
    });
    assert_eq!(Vec::from_iter(updates), ["one", "two", "three", "3 of 3", "one two three"]);
}

#[test]
fn a_database_that_keeps_functions_from_public_stays_so_and_works() {
    let may_enqueue = "SELECT proname, grantee::regrole, is_grantable
        FROM pg_proc, aclexplode(coalesce(proacl, acldefault('f', proowner)))
        WHERE pronamespace = 'frozen_schema'::regnamespace AND proname IN ('enqueue', 'enqueue_keyed')";
    for version in releases_of_tier() {
        for defaults in ["", "ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC"] {
            let mut frozen = Frozen::of(version);
            frozen.run_as("owner", defaults);
            frozen.run(
                "REVOKE EXECUTE ON ALL FUNCTIONS IN SCHEMA frozen_schema FROM PUBLIC;
                 GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA frozen_schema TO frozen_schema_caller WITH GRANT OPTION;
                 GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA frozen_schema TO frozen_schema_reader, frozen_schema_worker",
            );
            let before = frozen.rows(may_enqueue);
            frozen.migrate();
            assert_same(&frozen.rows(may_enqueue), &before, version);
            frozen.run_as("caller", "SELECT frozen_schema.enqueue('mail', dedup_key => 'key')");
            frozen.run_as("reader", "SELECT * FROM frozen_schema.jobs");
            assert!(!work(&frozen, false).is_empty());
        }
    }
}

#[test]
fn views_triggers_and_calls_of_users_keep_working() {
    let objects = "SET search_path = frozen_schema;
        CREATE VIEW own_jobs AS SELECT * FROM jobs;
        CREATE VIEW own_entries AS SELECT * FROM journal_entries;
        CREATE FUNCTION own_bound() RETURNS bigint RETURN enqueue('mail', '1', priority => 0);
        CREATE FUNCTION own_trigger() RETURNS trigger LANGUAGE plpgsql
          AS $$ BEGIN PERFORM frozen_schema.enqueue('mail', '2'); RETURN NEW; END $$;
        CREATE TABLE own_table ();
        CREATE TRIGGER own AFTER INSERT ON own_table FOR EACH ROW EXECUTE FUNCTION own_trigger();
        GRANT INSERT ON own_table TO frozen_schema_caller";
    let calls = "SET ROLE frozen_schema_caller;
        SELECT frozen_schema.own_bound();
        INSERT INTO frozen_schema.own_table DEFAULT VALUES;
        SELECT frozen_schema.enqueue('mail', '3', 2, 0, 'a', 'independent', NULL, true);
        SELECT frozen_schema.enqueue(kind => 'mail', payload => '4', priority => 1, delay => 0, dedup_key => 'b',
          on_duplicate => 'keep', due_at => NULL, notify => false);
        RESET ROLE";
    for version in releases_of_tier() {
        let mut frozen = Frozen::of(version);
        frozen.run_as("owner", objects);
        // The functions of the releases up to schema 50 depend on this setting.
        frozen.run("SET array_nulls = on");
        frozen.run(calls);
        frozen.run("RESET array_nulls");
        let entries = frozen.rows("TABLE frozen_schema.own_entries");
        frozen.migrate();
        assert_same(&frozen.rows("TABLE frozen_schema.own_entries"), &entries, version);
        frozen.run(calls);
        let mails =
            "SELECT payload::text, priority, count(*) FROM frozen_schema.own_jobs WHERE kind = 'mail' GROUP BY 1, 2";
        assert_eq!(Vec::from_iter(frozen.rows(mails)), ["(1,0,2)", "(2,1,2)", "(3,2,2)", "(4,1,1)"]);
    }
}

#[test]
fn default_privileges_on_tables_are_enough_for_a_worker_in_a_new_schema() {
    let mut frozen = Frozen::of(46);
    frozen.run("DROP SCHEMA frozen_schema CASCADE; CREATE SCHEMA frozen_schema AUTHORIZATION frozen_schema_owner");
    frozen.run_as(
        "owner",
        "GRANT USAGE ON SCHEMA frozen_schema TO frozen_schema_worker;
         ALTER DEFAULT PRIVILEGES GRANT SELECT, INSERT, UPDATE, DELETE ON TABLES TO frozen_schema_worker",
    );
    frozen.migrate();
    Queue::lazy(&frozen.database("worker")).enqueue(Order::Children).expect("a workflow");
    let end = work(&frozen, false).pop();
    assert_eq!(end.as_deref(), Some("Children: charged before false, got [Completed, Completed]"));
}

#[test]
fn no_released_upgrade_was_edited() {
    let hashes = include_str!("upgrades.sha256");
    // No upgrade leads to the first release.
    assert_eq!(hashes.lines().count(), releases().len() - 1);
    for line in hashes.lines() {
        let (released, path) = line.split_once("  ").expect("a line of sha256sum");
        let hash: String = Sha256::digest(file(path)).iter().map(|byte| format!("{byte:02x}")).collect();
        assert_eq!(hash, released, "{path} is released; undo the change, and make it in the newest upgrade");
    }
}
