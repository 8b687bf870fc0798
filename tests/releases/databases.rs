//! The database of each release opens whole. All work is done in the roles that the release has described.

use std::collections::BTreeSet;
use std::sync::mpsc::channel;
use std::thread;
use std::time::Duration;

use futures_lite::future::block_on;
use sha2::{Digest, Sha256};
use venturi::blocking::{Queue, pending_migrations};
use venturi::{
    Cleanup, Ended, ErrorKind, JobFilter, JobInfo, JobStatus, Recipient, SignalOutcome, Submit, Update, r#async,
    blocking,
};

use super::chains::{Auction, Subscription};
use super::chats::Chat;
use super::cooling::Poll;
use super::frozen::{Frozen, file, recorded, releases};
use super::policies::{Apology, Refund};
use super::tasks::{Chore, HOUR, Hand, Held, chore};
use super::workflows::{Booking, Order};

const PATIENCE: Duration = Duration::from_secs(120);

/// Of tables, and of the columns of tables on which the role lacks them as a whole.
const PRIVILEGES: &str = "SELECT relname::text, grantee::regrole, privilege_type FROM pg_class, aclexplode(relacl)
    WHERE relnamespace = 'frozen_schema'::regnamespace AND grantee <> relowner
    UNION SELECT relname || '.' || attname, grantee::regrole, privilege_type
    FROM pg_class c JOIN pg_attribute ON attrelid = c.oid, aclexplode(attacl)
    WHERE relnamespace = 'frozen_schema'::regnamespace AND NOT has_table_privilege(grantee, c.oid, privilege_type)";

/// No release reads them.
const DROPPED_COLUMNS: &str =
    "'{next_names,parted_at,parted_from,relatives,shared_cooldown,used_at,walked_at,held_until}'";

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

/// Queries for all that is stored, which name the columns that there are now.
fn queries_of_contents(frozen: &mut Frozen) -> Vec<String> {
    let queries = frozen.rows(&format!(
        "SELECT format('SELECT %L, %s FROM %s', relname, string_agg('t.' || attname, ', '), c.oid::regclass || ' t')
         FROM pg_class c JOIN pg_attribute ON attrelid = c.oid
         WHERE relnamespace = 'frozen_schema'::regnamespace AND relkind IN ('r', 'S') AND attnum > 0
           AND relname <> 'migration' AND attname <> ALL ({DROPPED_COLUMNS}) GROUP BY c.oid"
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
    // All ways run the same steps, and the oldest release needs each step. So the later ones take turns with the ways.
    let later = releases().into_iter().skip(1).zip(ways.into_iter().cycle());
    for (version, migrate) in ways.map(|way| (4, way)).into_iter().chain(later) {
        let mut frozen = Frozen::of(version);
        let queries = queries_of_contents(&mut frozen);
        let contents = |frozen: &mut Frozen| queries.iter().flat_map(|query| frozen.rows(query)).collect();
        let (before, privileges) = (contents(&mut frozen), frozen.rows(PRIVILEGES));
        assert_a_reader_learns_what_is_pending(&frozen, version);
        migrate(&frozen, version);
        assert_same(&contents(&mut frozen), &before, version);
        assert_same(&frozen.rows(PRIVILEGES), &(&privileges | &granted), version);
        assert_a_reader_finds_no_damage(&frozen, version);
        // The manual allows this.
        frozen.run("DROP FUNCTION IF EXISTS frozen_schema.enqueue_4, frozen_schema.enqueue_keyed_4");
        frozen.run("DROP FUNCTION IF EXISTS frozen_schema.enqueue_16, frozen_schema.enqueue_keyed_16");
        assert_same(&inventory(&mut frozen), &pieces, version);
        let refusing = frozen.rows(&format!("SELECT * FROM frozen_schema.migration WHERE compatible_from > {version}"));
        assert!(refusing.is_empty(), "workers of {version} could not start again: {refusing:?}");
    }
}

#[test]
fn a_release_whose_record_of_migrations_is_lost_is_adopted_and_upgraded() {
    let record = "SELECT version, name, compatible_from FROM frozen_schema.migration";
    let mut fresh = Frozen::fresh();
    let (pieces, steps) = (inventory(&mut fresh), fresh.rows(record));
    // Schema 4 has other steps than a schema of today, so it is not adopted.
    for version in releases().split_off(&5) {
        let mut frozen = Frozen::of(version);
        frozen.run("TRUNCATE frozen_schema.migration");
        let pending = pending_migrations(&frozen.database("reader")).expect("it is recognised");
        assert!(pending.adopts && pending.version == version, "{pending:?}");
        frozen.migrate();
        assert_same(&frozen.rows(record), &steps, version);
        frozen.run("DROP FUNCTION IF EXISTS frozen_schema.enqueue_16, frozen_schema.enqueue_keyed_16");
        assert_same(&inventory(&mut frozen), &pieces, version);
        assert!(!work(&frozen, false).is_empty());
    }
}

#[track_caller]
fn assert_a_reader_learns_what_is_pending(frozen: &Frozen, version: i32) {
    let reader = frozen.database("reader");
    let pending = pending_migrations(&reader).expect("it can be migrated");
    assert!(pending.steps.iter().map(|step| step.version).eq(version + 1..=pending.newest_known), "{pending:?}");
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
    assert_eq!(queue.workers().expect("workers").len(), 1);
    let live = queue.live_workers().expect("workers");
    let first = live.first().and_then(|worker| worker.kinds.first());
    assert!(version != 10 || first.is_some_and(|kind| kind.limits.ordered), "{live:?}");
    queue.stats().expect("counts");
    for job in queue.jobs(JobFilter::new()).expect("jobs").jobs {
        queue.journal(job.id, None).expect("a journal");
    }
}

/// The privileges that `docs/operate/security.md` names today.
fn privileges_of_the_manual(fresh: &mut Frozen) -> BTreeSet<String> {
    let page = file("docs/operate/security.md");
    for grants in page.split("```").filter_map(|block| block.strip_prefix("sql\n")) {
        for grant in grants.split(';').filter(|it| it.trim_start().starts_with("GRANT") && it.contains("venturi")) {
            fresh.run(&grant.replace("venturi", "frozen_schema").replace(" TO ", " TO frozen_schema_"));
        }
    }
    fresh.rows(PRIVILEGES)
}

/// Runs all that is due, and returns the effects in their order.
fn work(frozen: &Frozen, is_async: bool) -> Vec<String> {
    let (effects, done) = channel();
    let (hand, database) = (Hand { is_old: false, effects }, frozen.database("worker"));
    let drain = move || {
        if is_async {
            let worker = r#async::Worker::builder(hand).register_blocking::<Chore>().register_blocking::<Held>();
            let worker = worker.register_blocking::<Order>().register_blocking::<Booking>().register_blocking::<Chat>();
            let worker =
                worker.register_blocking::<Refund>().register_blocking::<Apology>().register_blocking::<Poll>();
            let worker = worker.register_blocking::<Subscription>().register_blocking::<Auction>();
            block_on(worker.database(database).build().expect("a worker").drain())
        } else {
            let worker = blocking::Worker::builder(hand).register::<Chore>().register::<Held>();
            let worker = worker.register::<Refund>().register::<Apology>().register::<Poll>().register::<Chat>();
            let worker = worker.register::<Subscription>().register::<Auction>();
            worker.register::<Order>().register::<Booking>().database(database).build().expect("a worker").drain()
        }
    };
    // A worker that lacks a privilege tries again without end.
    let (end, ended) = channel();
    thread::spawn(move || end.send(drain()).is_ok());
    ended.recv_timeout(PATIENCE).expect("the worker ends").expect("the worker works");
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

#[test]
fn each_job_is_finished_once_and_none_early() {
    // The front-ends share all code that reads stored data.
    for (version, is_async) in releases().into_iter().zip([false, true].into_iter().cycle()) {
        let mut frozen = Frozen::of(version);
        frozen.migrate();
        let [producer, operator] = ["producer", "operator"].map(|role| Queue::lazy(&frozen.database(role)));
        producer.enqueue(chore("keyed", 3)).expect("it is merged");
        producer.enqueue(Submit::new(chore("once", 0)).once("call", HOUR)).expect("a job, or the stored one");
        producer.enqueue(Submit::new(chore("unique", 0)).once_until_ended("unique").delay(HOUR)).expect("one job");
        producer.enqueue(Submit::new(chore("debounced", 1)).dedup_key("edit").debounce(HOUR, HOUR)).expect("one job");
        let mut ready = vec!["ready: 1300 bytes, carry 0", "keyed: 3 bytes, carry 0"];
        // Releases with once keys have done this call.
        ready.extend((version == 4).then_some("once: 0 bytes, carry 0"));
        ready.extend((version >= 31).then_some("apology: declined"));
        if version >= 37 {
            assert_eq!(frozen.rows("TABLE frozen_schema.outbox").len(), 1);
            let push =
                |message, id| producer.push_signal(Recipient::key::<Chat>("chat"), "message", &message, Some(id));
            assert_eq!(push("two", "2").expect("an answer"), SignalOutcome::NotNeeded);
            assert_eq!(push("three", "3").expect("an answer"), SignalOutcome::Sent);
            ready.extend(["in the outbox: 0 bytes, carry 0", "echo two", "echo three"]);
        }
        if version >= 42 {
            push_old_and_new_signals(&producer);
            ready.extend(["month 4 has payment 4", "month 5 is billed", "month 5 has payment 5"]);
        }
        assert_effects(work(&frozen, is_async), version, &ready, &["booking 2.0", "booking 2.1"]);
        if version >= 37 {
            assert_the_chat_has_all_its_output(&producer);
        }

        frozen.schema.advance(2 * HOUR).expect("time passes");
        producer.recover_stale().expect("the claims are taken back");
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
        let woken = [
            "booking 1.1",
            "booking 1.2",
            "booking 1.3",
            "paused: 1 bytes, carry 1",
            "Children: charged before true, got [Completed, Completed]",
            "EarlySignal: charged before true, got early",
            "Sleep: charged before true, got nothing",
        ];
        assert_effects(work(&frozen, is_async), version, &due, &woken);

        for job in producer.jobs(JobFilter::new().kind("order").status(JobStatus::Pending)).expect("jobs").jobs {
            producer.signal(job.id, "approval", &"late").expect("a signal");
        }
        producer.retry_all(JobFilter::new().status(JobStatus::Dead)).expect("it is requeued");
        operator.resume_kind("held").expect("it is resumed");
        frozen.schema.advance(240 * HOUR).expect("time passes");
        let last = ["Signal: charged before true, got late", "scheduled: 0 bytes, carry 0"];
        let mut requeued = vec!["held", "dead: 0 bytes, carry 0"];
        requeued.extend((version >= 31).then_some("refund"));
        assert_effects(work(&frozen, is_async), version, &requeued, &last);

        producer.enqueue(Order::Children).expect("a new workflow");
        let end = work(&frozen, is_async).pop();
        assert_eq!(end.as_deref(), Some("Children: charged before false, got [Completed, Completed]"));

        let rest = frozen.rows("SELECT payload ->> 'name', status FROM frozen_schema.jobs WHERE status <> 'completed'");
        assert_eq!(Vec::from_iter(rest), ["(cancelled,cancelled)", "(cancelling,cancelled)"]);
        operator.cleanup(Cleanup::new().completed(HOUR)).expect("old jobs are deleted");
    }
}

#[test]
fn the_first_id_of_an_old_chain_outlasts_retention() {
    let (first, current) = (24.into(), 27.into());
    for is_linked in [true, false] {
        let mut frozen = Frozen::of(42);
        frozen.migrate();
        let producer = Queue::lazy(&frozen.database("producer"));
        let id = if is_linked {
            producer.cleanup(Cleanup::new().completed(Duration::ZERO)).expect("an answer");
            first
        } else {
            // As if the upgrade had ended its walk before this chain. The oldest job that is left still leads on.
            frozen.run("DELETE FROM frozen_schema.chain_link");
            25.into()
        };
        assert_eq!(producer.current_job(id).expect("an answer").map(|job| job.id), Some(current));
        frozen.run_as("caller", &format!("SELECT frozen_schema.push_signal({id}, 'other', '1')"));
        assert_eq!(producer.unread_signals(current).expect("an answer").len(), 1);
        assert_eq!(producer.cancel(id).expect("an answer"), venturi::CancelOutcome::Cancelled);
    }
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

const MINUTE: Duration = Duration::from_secs(60);

/// Stores the pauses of the orders again, in the way of a worker of schema 10.
const PAUSE_AGAIN: &str = "SET search_path = frozen_schema;
    CREATE TEMP TABLE pause AS SELECT job_id, run_no, claimed_by, note FROM journal WHERE waits <> '[]';
    DELETE FROM journal WHERE waits <> '[]';
    UPDATE live SET visible_at = created_at WHERE kind = 'order';
    WITH back AS (
      UPDATE live j SET visible_at = clock_timestamp() + interval '1 hour' FROM pause p WHERE j.id = p.job_id RETURNING p.*)
    INSERT INTO journal (job_id, run_no, event, claimed_by, note) SELECT job_id, run_no, 7, claimed_by, note FROM back";

/// Runs all that is due, and returns what the orders have done.
fn work_on_orders(frozen: &Frozen) -> Vec<String> {
    let mut effects = work(frozen, false);
    effects.retain(|effect| effect.contains("charge"));
    effects.sort();
    effects
}

fn orders() -> JobFilter {
    JobFilter::new().kind("order")
}

/// The orders have waited for half an hour. Their sleeps and the last child take an hour, and the timeout is 1,000 hours.
#[track_caller]
fn assert_orders_end_on_time(frozen: &Frozen, is_child_cancelled: bool) {
    let after = |time| {
        frozen.schema.advance(time).expect("time passes");
        work_on_orders(frozen)
    };
    let mut woken = vec!["EarlySignal: charged before true, got early", "Sleep: charged before true, got nothing"];
    let mut at_once = Vec::new();
    if is_child_cancelled {
        at_once.push("Children: charged before true, got [Completed, Cancelled]");
    } else {
        woken.insert(0, "Children: charged before true, got [Completed, Completed]");
    }
    assert_eq!(work_on_orders(frozen), at_once);
    assert_eq!(after(20 * MINUTE), [""; 0]);
    assert_eq!(after(11 * MINUTE), woken);
    assert_eq!(after(998 * HOUR + 49 * MINUTE), [""; 0]);
    assert_eq!(after(11 * MINUTE), ["Signal: charged before true, got "]);
}

/// A migrated database whose orders have waited for half an hour.
fn with_old_waits(are_stored_after_the_migration: bool) -> (Frozen, Queue) {
    let mut frozen = Frozen::of(10);
    frozen.migrate();
    if are_stored_after_the_migration {
        frozen.run(PAUSE_AGAIN);
    }
    frozen.schema.advance(30 * MINUTE).expect("time passes");
    let operator = Queue::lazy(&frozen.database("operator"));
    (frozen, operator)
}

#[test]
fn old_waits_are_named_and_outlast_run_now_all() {
    for is_after in [false, true] {
        let (frozen, operator) = with_old_waits(is_after);
        assert_eq!(operator.run_now_all(orders()).expect("an answer").ready, 0);
        let jobs = operator.jobs(orders()).expect("jobs").jobs;
        let waits: Vec<_> = jobs.iter().flat_map(JobInfo::waits).map(|(what, name)| (what.as_str(), name)).collect();
        assert_eq!(
            waits,
            [("sleep", "delivery"), ("children", "parts"), ("signal", "approval"), ("sleep", "delivery")]
        );
        assert!(jobs.iter().map(|job| job.due_time().is_some()).eq([true, false, false, true]), "{jobs:?}");
        assert_orders_end_on_time(&frozen, false);
    }
}

#[test]
fn old_waits_outlast_a_cancel_and_a_requeue() {
    for is_after in [false, true] {
        let (frozen, operator) = with_old_waits(is_after);
        operator.cancel_all(orders()).expect("they are cancelled");
        assert_eq!(operator.requeue_all(orders().status(JobStatus::Cancelled)).expect("an answer").requeued, 4);
        assert_orders_end_on_time(&frozen, true);
    }
}

#[test]
fn waits_that_the_release_has_cancelled_or_requeued_keep_their_ends() {
    let cancel = "WITH gone AS (DELETE FROM live WHERE kind = 'order' RETURNING *)
        INSERT INTO finished (id, created_at, visible_at, run_count, failure_count, priority, status, outcome, kind, payload)
        SELECT id, created_at, visible_at, run_count, 0, priority, 5, 5, kind, payload FROM gone";
    let requeue = "WITH back AS (UPDATE live SET state = 0, visible_at = now() WHERE kind = 'order' RETURNING *)
        INSERT INTO journal (job_id, run_no, event) SELECT id, run_count, event FROM back, unnest('{5,11}'::int[]) event";
    for change in [cancel, requeue] {
        let mut frozen = Frozen::of(10);
        frozen.run(&format!("SET search_path = frozen_schema; {change}"));
        frozen.migrate();
        frozen.schema.advance(30 * MINUTE).expect("time passes");
        let operator = Queue::lazy(&frozen.database("operator"));
        operator.requeue_all(orders().status(JobStatus::Cancelled)).expect("they are requeued");
        assert_orders_end_on_time(&frozen, false);
    }
}

#[test]
fn a_signal_whose_old_sender_died_before_the_wake_is_noticed_at_once() {
    let signal = "INSERT INTO frozen_schema.journal (job_id, run_no, event, note, attachment)
        SELECT id, 1, 14, 'approval', '\"yes\"' FROM frozen_schema.live WHERE payload::text = '\"Signal\"'";
    for (before, after) in [(signal, ""), ("", signal)] {
        let mut frozen = Frozen::of(10);
        frozen.run_as("producer", before);
        frozen.migrate();
        frozen.run_as("producer", after);
        assert_eq!(work_on_orders(&frozen), ["Signal: charged before true, got yes"]);
        assert!(frozen.rows("TABLE frozen_schema.wake").is_empty());
    }
}

#[test]
fn only_the_notes_of_old_waits_become_waits() {
    let mut frozen = Frozen::fresh();
    let waits = frozen.rows(
        "SELECT w ->> 'for', w ->> 'name', w ->> 'or_dead'
         FROM unnest(ARRAY['sleeps', 'waits for children', 'waits for Ada: soon', ': ', '', NULL, 'sleeps: a:_b', 'sleeps: a: b',
                           'waits for children or a dead one: c']) note,
           jsonb_array_elements(frozen_schema.waits_in_note(note, 1)) w",
    );
    assert_eq!(Vec::from_iter(waits), ["(children,c,true)", "(sleep,\"a: b\",)", "(sleep,a:_b,)"]);
}

/// Old workers replay and wake a job by these entries alone. `scripts/check-upgrade` tries it with real ones.
#[test]
fn new_workers_write_steps_and_pauses_in_the_words_of_the_release() {
    let mut frozen = Frozen::of(10);
    let entries = "SELECT j.payload::text, e.event, e.note FROM frozen_schema.journal e
        JOIN frozen_schema.live j ON j.id = e.job_id WHERE j.kind = 'order' AND e.event <> 14";
    let old = frozen.rows(entries);
    frozen.migrate();
    let operator = Queue::lazy(&frozen.database("operator"));
    operator.cancel_all(orders()).expect("they are cancelled");
    operator.pause_kind("chore").expect("children wait");
    operator.enqueue_many([Order::Sleep, Order::Signal, Order::Children, Order::EarlySignal]).expect("new orders");
    work(&frozen, false);
    assert_same(&frozen.rows(entries), &old, 10);
}

#[test]
fn a_database_that_keeps_functions_from_public_stays_so_and_works() {
    let may_enqueue = "SELECT proname, grantee::regrole, is_grantable
        FROM pg_proc, aclexplode(coalesce(proacl, acldefault('f', proowner)))
        WHERE pronamespace = 'frozen_schema'::regnamespace AND proname IN ('enqueue', 'enqueue_keyed')";
    for version in releases() {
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
    for version in releases() {
        let mut frozen = Frozen::of(version);
        frozen.run_as("owner", objects);
        frozen.run(calls);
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
fn an_unused_column_stays_if_a_view_of_the_user_has_it() {
    let mut frozen = Frozen::of(42);
    frozen.run_as("owner", "CREATE VIEW frozen_schema.own_limits AS SELECT * FROM frozen_schema.limits");
    let before = frozen.rows("TABLE frozen_schema.own_limits");
    frozen.migrate();
    assert_same(&frozen.rows("TABLE frozen_schema.own_limits"), &before, 42);
    let findings = Queue::lazy(&frozen.database("reader")).doctor().expect("findings");
    let of_schema = Vec::from_iter(findings.iter().filter(|it| it.code.starts_with("schema")));
    assert!(matches!(of_schema[..], [it] if it.severity == venturi::Severity::Note), "{findings:?}");
    assert!(!work(&frozen, false).is_empty());
}

#[test]
fn default_privileges_on_tables_are_enough_for_a_worker_in_a_new_schema() {
    let mut frozen = Frozen::of(42);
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

/// An application that owns its tables has no grants that a migration could copy.
#[test]
fn what_another_role_adds_belongs_to_the_owner_of_the_tables() {
    let owners = "SELECT DISTINCT coalesce(c.relowner, p.proowner, t.typowner)::regrole FROM pg_depend d
        LEFT JOIN pg_class c ON c.oid = d.objid LEFT JOIN pg_proc p ON p.oid = d.objid LEFT JOIN pg_type t ON t.oid = d.objid
        WHERE d.refobjid = 'frozen_schema'::regnamespace";
    for (version, role) in [(4, "NONE"), (10, "frozen_schema_guest"), (10, "NONE")] {
        let mut frozen = Frozen::of(version);
        frozen.run("GRANT frozen_schema_owner TO frozen_schema_guest");
        let script = frozen.database("owner").migration_script(version).expect("a script");
        frozen.run(&format!("SET ROLE {role}; CREATE TABLE frozen_schema.own_table ()"));
        if role == "NONE" {
            frozen.run(&script);
        } else {
            blocking::migrate(&frozen.database("guest")).expect("a member may migrate");
        }
        let own = frozen.rows(
            "SELECT relowner = current_user::regrole FROM pg_class WHERE oid = 'frozen_schema.own_table'::regclass",
        );
        assert_eq!(Vec::from_iter(own), ["(t)"]);
        frozen.run("DROP TABLE frozen_schema.own_table; RESET ROLE");
        assert_eq!(Vec::from_iter(frozen.rows(owners)), ["(frozen_schema_owner)"], "from {version}");
        frozen.run_as("owner", "SELECT frozen_schema.enqueue('mail', lane => 'x'); TABLE frozen_schema.turn");
        assert!(!work(&frozen, false).is_empty());
    }
}

/// Triggers with the privileges of their owner need all tables and functions.
#[test]
fn nothing_is_given_to_an_owner_that_lacks_a_part_of_the_schema() {
    for part in ["TABLE frozen_schema.limits", "TABLE frozen_schema.live", "FUNCTION frozen_schema.current_trace"] {
        let mut frozen = Frozen::of(10);
        frozen.run(&format!("ALTER {part} OWNER TO CURRENT_USER"));
        frozen.run(&frozen.database("owner").migration_script(10).expect("a script"));
        let owners = "SELECT DISTINCT proowner = current_user::regrole FROM pg_proc
            WHERE pronamespace = 'frozen_schema'::regnamespace AND proname = 'rules_changed'";
        assert_eq!(Vec::from_iter(frozen.rows(owners)), ["(t)"], "{part}");
        frozen.run_as("operator", "INSERT INTO frozen_schema.limits (kind, per_lane) VALUES ('mail', 1)");
        frozen.run_as("owner", "DELETE FROM frozen_schema.turn");
    }
}

#[test]
fn a_function_with_one_of_our_names_gives_its_owner_no_privilege() {
    let mut frozen = Frozen::of(10);
    frozen.run("CREATE FUNCTION frozen_schema.signal() RETURNS int RETURN 1");
    frozen.run("ALTER FUNCTION frozen_schema.signal() OWNER TO frozen_schema_guest");
    frozen.run(&frozen.database("owner").migration_script(10).expect("a script"));
    assert!(!frozen.rows(PRIVILEGES).iter().any(|it| it.contains("guest")));
    frozen.run_as("owner", "DELETE FROM frozen_schema.turn");
}

#[test]
fn an_owner_that_may_not_create_gets_all_privileges_on_what_another_role_adds() {
    let mut frozen = Frozen::of(10);
    frozen.run(
        "GRANT frozen_schema_owner TO frozen_schema_guest; GRANT CREATE ON SCHEMA frozen_schema TO frozen_schema_guest;
         REVOKE CREATE ON SCHEMA frozen_schema FROM frozen_schema_owner",
    );
    blocking::migrate(&frozen.database("guest")).expect("a member may migrate");
    frozen.run_as("owner", "SELECT frozen_schema.enqueue('mail', lane => 'x'); DELETE FROM frozen_schema.turn");
}

#[test]
fn views_keep_the_options_that_an_operator_has_set() {
    for version in [4, 10] {
        let mut frozen = Frozen::of(version);
        frozen.run("ALTER VIEW frozen_schema.jobs SET (security_barrier)");
        frozen.migrate();
        let options = frozen.rows("SELECT reloptions FROM pg_class WHERE oid = 'frozen_schema.jobs'::regclass");
        assert_eq!(Vec::from_iter(options), ["({security_barrier=true})"], "from {version}");
    }
}

#[test]
fn a_shared_lane_keeps_the_rate_of_its_own_kind_beside_a_longer_one() {
    let mut frozen = Frozen::of(10);
    // Each lane has just started a job.
    frozen.run(
        "SET search_path = frozen_schema;
         INSERT INTO limits (kind, lane_starts, lane_period) VALUES ('mail', 10, 36000), ('rare', 1, 864000), ('many', 99999, 86400);
         INSERT INTO lane (kind, lane, next_start)
         VALUES ('', '/waits/1', now() + '1 h'), ('', '/ended/1', now() + '1 h'), ('', '/rare/1', now() + '10 days');
         INSERT INTO finished (id, kind, lane, created_at, visible_at, run_count, failure_count, priority, status, outcome, claimed_by)
         VALUES (-1, 'mail', '/ended/1', now(), now(), 1, 0, 1, 3, 3, 'old'), (-2, 'many', '/waits/1', now(), now(), 1, 0, 1, 3, 3, 'old');
         SELECT enqueue('mail', lane => '/waits/1'), enqueue('rare', lane => '/rare/1')",
    );
    frozen.migrate();
    let waits = frozen.rows(
        "SELECT lane, round(extract(epoch FROM waits_until - now()) / 3600) FROM frozen_schema.jobs
         WHERE lane ^@ '/' AND status = 'pending'",
    );
    assert_eq!(Vec::from_iter(waits), ["(/rare/1,240)", "(/waits/1,1)"]);
    let histories =
        frozen.rows("SELECT DISTINCT memory, debt, starts FROM frozen_schema.lane WHERE lane ~ 'waits|ended'");
    assert_eq!(histories.len(), 1, "{histories:?}");
}

#[test]
fn a_role_with_only_the_view_and_the_short_enqueue_keyed_of_schema_4_keep_working() {
    let mut frozen = Frozen::of(4);
    frozen.run("GRANT USAGE ON SCHEMA frozen_schema TO PUBLIC; GRANT SELECT ON frozen_schema.jobs TO PUBLIC");
    frozen.migrate();
    frozen.run_as("guest", "SELECT * FROM frozen_schema.jobs");
    let call = "SELECT answer FROM frozen_schema.enqueue_keyed('a', '1', 1, 0, NULL, 'k', 'keep', '*', NULL, NULL, true, true)";
    assert_eq!(Vec::from_iter(frozen.rows(call)), ["(inserted)"]);
    let bound = call.replace("enqueue_keyed", "enqueue_keyed_4").replace("true)", "true, NULL)");
    assert_eq!(Vec::from_iter(frozen.rows(&bound)), ["(kept)"]);
}

#[test]
fn no_released_migration_was_edited() {
    // Schema 4 has a step of its own instead of its migrations.
    for version in releases().split_off(&5) {
        for line in recorded(version, "migrations.sha256").lines() {
            let (released, path) = line.split_once("  ").expect("a line of sha256sum");
            let hash: String = Sha256::digest(file(path)).iter().map(|byte| format!("{byte:02x}")).collect();
            assert_eq!(hash, released, "{path} is released; undo the change and add a migration");
        }
    }
}
