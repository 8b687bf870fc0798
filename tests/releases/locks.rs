//! A migration runs beside the transactions of others, and fails none of them.

use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use postgres::{Client, NoTls};
use venturi::blocking;

use super::frozen::{Frozen, releases};

const ENQUEUE: &str = "SELECT enqueue('mail', lane => 'x')";

fn session(frozen: &Frozen, first: &str) -> Client {
    let mut client = Client::connect(&frozen.url("owner"), NoTls).expect("a connection");
    client.batch_execute(&frozen.named("SET search_path = frozen_schema")).expect("a path");
    client.batch_execute(first).expect("it begins");
    client
}

/// Returns once a session that uses the schema waits for such a lock.
fn until_one_waits<T>(frozen: &mut Frozen, lock: &str, waiter: &thread::JoinHandle<T>) {
    let waiting = format!(
        "SELECT pid FROM pg_locks l LEFT JOIN pg_class c ON c.oid = l.relation GROUP BY pid
         HAVING bool_or(c.relnamespace = 'frozen_schema'::regnamespace) AND bool_or(NOT granted AND {lock})"
    );
    while frozen.rows(&waiting).is_empty() {
        assert!(!waiter.is_finished(), "it has not waited");
        thread::sleep(Duration::from_millis(10));
    }
}

/// Migrates schema 10 while each transaction is repeated in a session of its own.
fn migrate_beside(transactions: &[String]) {
    let frozen = Frozen::of(10);
    let (owner, is_over) = (frozen.database("owner"), &AtomicBool::new(false));
    let migrated = thread::scope(|scope| {
        for sql in transactions {
            let mut client = session(&frozen, "");
            scope.spawn(move || {
                while !is_over.load(Ordering::SeqCst) {
                    client.batch_execute(sql).expect("no deadlock");
                }
            });
        }
        let migrated = blocking::migrate(&owner);
        is_over.store(true, Ordering::SeqCst);
        migrated
    });
    migrated.expect("it migrates");
}

#[test]
fn a_call_that_waits_for_the_migration_stores_its_job() {
    // Each waits in another function.
    let calls = [
        "enqueue('mail')",
        "enqueue('mail', lane => 'acme', delay => 60)",
        "enqueue('mail', dedup_key => 'key')",
        "enqueue('mail', once_key => 'key', once_for => 60)",
    ];
    // The programs of older releases are stopped for the upgrade.
    let version = releases().pop_last().expect("a release");
    let mut frozen = Frozen::of(version);
    let connect = |role| Client::connect(&frozen.url(role), NoTls).expect("a connection");
    let (mut owner, callers) = (connect("owner"), calls.map(|call| (connect("producer"), call)));
    let script = frozen.database("owner").migration_script(version).expect("a script");
    let script = script.strip_suffix("COMMIT;\n").expect("one transaction");
    owner.batch_execute(&frozen.named(&format!("{script} LOCK frozen_schema.live"))).expect("it migrates");
    let calls = callers.map(|(mut caller, call)| {
        let call = frozen.named(&format!("SET lock_timeout = '1h'; SELECT frozen_schema.{call}"));
        thread::spawn(move || caller.batch_execute(&call))
    });
    let waiting = "SELECT pid FROM pg_locks JOIN pg_class ON oid = relation
        WHERE relnamespace = 'frozen_schema'::regnamespace AND NOT granted";
    while frozen.rows(waiting).len() < calls.iter().filter(|call| !call.is_finished()).count() {
        thread::sleep(Duration::from_millis(10));
    }
    owner.batch_execute("COMMIT").expect("it ends");
    for call in calls {
        call.join().expect("no panic").expect("the call goes on");
    }
    assert_eq!(frozen.rows("SELECT id FROM frozen_schema.jobs WHERE kind = 'mail'").len(), 4);
}

#[test]
fn a_migration_that_only_replaces_functions_waits_for_no_reader_or_writer() {
    let mut frozen = Frozen::of(31);
    frozen.migrate();
    // One function with a wrong path makes `migrate` install all of them again.
    frozen.run("ALTER FUNCTION frozen_schema.recheck_lanes SET search_path = pg_catalog");
    let astray = || blocking::pending_migrations(&frozen.database("owner")).expect("an answer").functions;
    assert_eq!(astray(), ["recheck_lanes(text)"]);
    let _open = session(&frozen, &format!("BEGIN; TABLE jobs; UPDATE schedule SET zone = 'UTC'; {ENQUEUE}"));
    frozen.migrate();
    assert_eq!(astray(), [""; 0]);
}

#[test]
fn a_migration_that_waits_for_a_caller_holds_no_table_that_it_needs_next() {
    for table in ["once", "journal", "kind_state", "limits"] {
        let mut frozen = Frozen::of(10);
        let mut caller = Client::connect(&frozen.url("owner"), NoTls).expect("a connection");
        caller.batch_execute(&frozen.named(&format!("BEGIN; TABLE frozen_schema.{table}"))).expect("it reads");
        let owner = frozen.database("owner");
        let migration = thread::spawn(move || blocking::migrate(&owner));
        let waits_with_no_table = format!(
            "SELECT pid FROM pg_locks WHERE mode = 'AccessExclusiveLock' AND locktype = 'relation' GROUP BY pid
             HAVING bool_and(NOT granted AND relation = 'frozen_schema.{table}'::regclass)"
        );
        while frozen.rows(&waits_with_no_table).is_empty() {
            assert!(!migration.is_finished(), "{table}");
            thread::sleep(Duration::from_millis(10));
        }
        let call = "SELECT frozen_schema.enqueue('mail', once_key => 'key', once_for => 60); COMMIT";
        caller.batch_execute(&frozen.named(call)).expect("no deadlock");
        migration.join().expect("no panic").expect("it migrates");
        assert_eq!(frozen.rows("SELECT id FROM frozen_schema.jobs WHERE kind = 'mail'").len(), 1);
    }
}

#[test]
fn a_migration_gets_tables_that_overlapping_transactions_never_leave_free() {
    let read = |table| format!("SELECT count(*) FROM {table}; SELECT pg_sleep(0.2 + random() / 5)");
    migrate_beside(&Vec::from_iter(["live", "finished"].repeat(4).into_iter().map(read)));
}

#[test]
fn a_migration_gets_tables_that_others_use_in_several_orders() {
    let read = |table| format!("SELECT count(*) FROM {table}; SELECT pg_sleep(0.03)");
    let enqueues = ["limits", "finished", "once", "live"].map(|it| format!("{}; {ENQUEUE}", read(it)));
    migrate_beside(&[&["jobs", "journal_entries", "jobs"].map(read)[..], &enqueues].concat());
}

/// Two open transactions: the caller has locked a row of its own table, and the reader uses one of ours.
fn caller_and_reader() -> (Frozen, Client, Client) {
    let frozen = Frozen::of(10);
    frozen.run_as("owner", "CREATE TABLE frozen_schema.account AS SELECT 1 AS balance");
    let caller = session(&frozen, "BEGIN; UPDATE account SET balance = 2");
    let reader = session(&frozen, "BEGIN; TABLE finished");
    (frozen, caller, reader)
}

/// The server looks for a deadlock once, a second after the reader has begun to wait.
#[test]
fn a_migration_closes_no_circle_with_a_reader_that_waits_for_a_caller() {
    let (mut frozen, mut caller, mut reader) = caller_and_reader();
    let reader = thread::spawn(move || reader.batch_execute("UPDATE account SET balance = 3; COMMIT"));
    until_one_waits(&mut frozen, "locktype = 'transactionid'", &reader);
    thread::sleep(Duration::from_millis(400));
    let owner = frozen.database("owner");
    let migration = thread::spawn(move || blocking::migrate(&owner));
    until_one_waits(&mut frozen, "relname = 'finished'", &migration);
    caller.batch_execute(&format!("{ENQUEUE}; COMMIT")).expect("no deadlock");
    reader.join().expect("no panic").expect("no deadlock");
    migration.join().expect("no panic").expect("it migrates");
}

/// The same circle, which the reader closes while the migration waits for it.
#[test]
fn a_migration_lets_a_caller_through_before_the_server_looks_for_a_deadlock() {
    let (mut frozen, mut caller, mut reader) = caller_and_reader();
    let owner = frozen.database("owner");
    let migration = thread::spawn(move || blocking::migrate(&owner));
    let caller = thread::spawn(move || {
        let wait =
            "DO $$ BEGIN WHILE NOT EXISTS (SELECT FROM pg_locks WHERE relation = 'finished'::regclass AND NOT granted)
            LOOP PERFORM pg_sleep(0.001); END LOOP; END $$";
        caller.batch_execute(&format!("{wait}; {ENQUEUE}; COMMIT"))
    });
    until_one_waits(&mut frozen, "relname = 'finished'", &migration);
    reader.batch_execute("SELECT pg_sleep(0.5); UPDATE account SET balance = 3; COMMIT").expect("no deadlock");
    caller.join().expect("no panic").expect("no deadlock");
    migration.join().expect("no panic").expect("it migrates");
}

#[test]
fn a_script_keeps_a_start_that_is_stored_while_it_waits_whatever_the_default_isolation() {
    for has_own_transaction in [true, false] {
        let mut frozen = Frozen::of(10);
        frozen.run(
            "INSERT INTO frozen_schema.limits (kind, lane_starts, lane_period) VALUES ('mail', 1, 3600);
             SELECT frozen_schema.enqueue('mail', lane => 'x')",
        );
        let database = frozen.database("owner");
        let script = if has_own_transaction {
            database.migration_script(10)
        } else {
            database.migration_script_in_transaction(10).map(|script| format!("BEGIN; {script} COMMIT"))
        };
        let mut worker =
            session(&frozen, "BEGIN; INSERT INTO lane (kind, lane, next_start) VALUES ('mail', 'x', now() + '1 h')");
        let mut owner = session(&frozen, "RESET search_path; SET default_transaction_isolation = serializable");
        let migration = thread::spawn(move || owner.batch_execute(&script.expect("a script")));
        until_one_waits(&mut frozen, "relname = 'lane'", &migration);
        worker.batch_execute("COMMIT").expect("it ends");
        migration.join().expect("no panic").expect("it migrates");
        let waits = frozen.rows("SELECT waits_until > now() + '50 min' FROM frozen_schema.jobs WHERE kind = 'mail'");
        assert_eq!(Vec::from_iter(waits), ["(t)"]);
    }
}

#[test]
fn a_migration_fails_no_caller_whose_role_looks_for_deadlocks_sooner() {
    let mut frozen = Frozen::of(10);
    frozen.run("ALTER ROLE frozen_schema_caller SET deadlock_timeout = '300ms'");
    // The session only takes the role, so it does not get its settings.
    let mut caller =
        session(&frozen, "RESET ROLE; SET ROLE NONE; SET deadlock_timeout = '300ms'; BEGIN; TABLE finished");
    let owner = frozen.database("owner");
    let migration = thread::spawn(move || blocking::migrate(&owner));
    let wait =
        "DO $$ BEGIN WHILE NOT EXISTS (SELECT FROM pg_locks WHERE relation = 'finished'::regclass AND NOT granted
        AND waitstart < clock_timestamp() - interval '220 ms') LOOP PERFORM pg_sleep(0.001); END LOOP; END $$";
    caller.batch_execute(&format!("{wait}; {ENQUEUE}; COMMIT")).expect("no deadlock");
    migration.join().expect("no panic").expect("it migrates");
}

#[test]
fn a_view_keeps_an_option_that_is_set_while_the_migration_waits() {
    let mut frozen = Frozen::of(10);
    let mut operator = session(&frozen, "BEGIN; ALTER VIEW jobs SET (security_barrier)");
    let owner = frozen.database("owner");
    let migration = thread::spawn(move || blocking::migrate(&owner));
    let waiting = "SELECT pid FROM pg_locks WHERE relation = 'frozen_schema.jobs'::regclass AND NOT granted";
    while frozen.rows(waiting).is_empty() {
        assert!(!migration.is_finished(), "it has not waited");
    }
    operator.batch_execute("COMMIT").expect("it ends");
    migration.join().expect("no panic").expect("it migrates");
    let options = frozen.rows("SELECT reloptions FROM pg_class WHERE oid = 'frozen_schema.jobs'::regclass");
    assert_eq!(Vec::from_iter(options), ["({security_barrier=true})"]);
}
