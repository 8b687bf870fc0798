//! Makes the tables, and refuses tables that this code cannot work with.

use std::fs::OpenOptions;
use std::os::unix::fs::OpenOptionsExt;
use std::thread;

use test_support::cluster::Cluster;
use test_support::wait::{TIMEOUT, eventually, for_a_while};
use venturi::{Database, Error, ErrorKind, JobFilter, Severity};

use crate::harness::fixture::{self, Fixture, fresh_name};
use crate::harness::front::{Front, WorkerSpec};
use crate::harness::stage::Stage;

/// The versions that the steps from an empty schema lead to.
fn versions() -> Vec<i32> {
    let nowhere = Database::new("host=localhost").expect("a proper DSN");
    (5..99).filter(|version| nowhere.migration_script(*version).is_ok()).collect()
}

/// The number of migrations.
fn steps() -> i64 {
    versions().len() as i64
}

/// The errors of a worker, a queue and a migration for this database, in this order.
fn refusals(front: &dyn Front, database: &Database) -> [Option<ErrorKind>; 3] {
    let running = front
        .start(&WorkerSpec::default(), database.clone(), Default::default())
        .expect("building connects to nothing");
    let worker = running.end_within(TIMEOUT).err();
    let queue = front.connect(database).err();
    let migration = front.migrate(database).err();
    [worker, queue, migration].map(|error| error.map(|error| error.kind()))
}

fn said(error: &Error, words: &[&str]) {
    let text = error.to_string();
    assert!(words.iter().all(|word| text.contains(word)), "{text}");
}

pub(crate) fn migrating_again_changes_nothing(front: &dyn Front) {
    let stage = Stage::new(front);
    let id = stage.enqueue(crate::harness::probe::job("kept"));
    for _ in 0..2 {
        front.migrate(&stage.fixture.database()).expect("migrating again");
    }
    assert_eq!(stage.fixture.number("SELECT count(*) FROM migration"), steps());
    assert_eq!(stage.fixture.job(id).status, "pending");
}

pub(crate) fn pending_migrations_are_listed_before_they_are_applied(front: &dyn Front) {
    let stage = Stage::bare(front, fixture::url());
    let database = stage.fixture.database();
    let pending = || front.pending_migrations(&database).expect("an answer");
    assert_eq!((pending().version, pending().steps.len() as i64), (0, steps()));
    front.migrate(&database).expect("migrating");
    assert_eq!((Some(&pending().version), pending().steps.len()), (versions().last(), 0));
}

pub(crate) fn callers_who_migrate_at_once_go_one_after_another(front: &dyn Front) {
    let stage = Stage::bare(front, fixture::url());
    let database = stage.fixture.database();
    thread::scope(|scope| {
        let callers: Vec<_> = (0..6).map(|_| scope.spawn(|| front.migrate(&database))).collect();
        for caller in callers {
            caller.join().expect("no panic").expect("each of them is content");
        }
    });
    assert_eq!(stage.fixture.number("SELECT count(*) FROM migration"), steps());
    stage.work(&WorkerSpec::default());
    stage.assert_works("afterwards");
}

/// Holds the lock that makes migrations run one after another.
fn hold_migrations(fixture: &Fixture) -> postgres::Client {
    let mut session = fixture.session();
    let key = format!("venturi migrate {}", fixture.schema);
    session.query("SELECT pg_advisory_lock(hashtextextended($1, 0))", &[&key]).expect("the lock");
    session
}

pub(crate) fn a_migration_that_is_cut_half_way_leaves_nothing_behind(front: &dyn Front) {
    let stage = Stage::bare(front, fixture::url());
    let holder = hold_migrations(&stage.fixture);
    thread::scope(|scope| {
        let database = stage.fixture.database();
        let caller = scope.spawn(move || front.migrate(&database));
        let waiting = eventually("the migration waits in line", || {
            Some(stage.fixture.blocked_backends()).filter(|waiting| !waiting.is_empty())
        });
        stage.fixture.terminate(&waiting);
        let error = caller.join().expect("no panic").expect_err("its connection is gone");
        assert_eq!((error.kind(), error.is_retryable()), (ErrorKind::Unavailable, true));
    });
    drop(holder);
    assert_eq!(
        stage.fixture.number("SELECT count(*) FROM pg_namespace WHERE nspname = current_setting('search_path')"),
        0
    );
    front.migrate(&stage.fixture.database()).expect("nothing is in the way");
    stage.work(&WorkerSpec::default());
    stage.assert_works("afterwards");
}

/// While it waits for a table, whoever asks for the table after it waits behind it.
pub(crate) fn a_migration_waits_for_a_table_and_lets_others_through(front: &dyn Front) {
    let stage = Stage::bare(front, fixture::url());
    let (fixture, database) = (&stage.fixture, stage.fixture.database());
    let script = database.migration_script(0).expect("version 0 is known");
    let (head, _steps) = script.split_once("-- Jobs, from their enqueue").expect("the first table");
    fixture.run(&format!("{head}\nCOMMIT"));
    // The migration writes to this table.
    let use_table = "LOCK TABLE migration IN SHARE MODE";
    let mut session = fixture.session();
    let mut report = session.transaction().expect("a transaction");
    report.batch_execute(use_table).expect("the table is there");
    thread::scope(|scope| {
        let migration = scope.spawn(|| front.migrate(&database));
        eventually("it has tried once", || {
            let paused = fixture.backends("state = 'idle in transaction' AND query LIKE '%pg_locks%'");
            (!paused.is_empty()).then_some(())
        });
        fixture.run(&format!("BEGIN; SET LOCAL lock_timeout = '1s'; {use_table}; COMMIT"));
        assert!(!migration.is_finished(), "the report still has the table");
        report.commit().expect("its end");
        migration.join().expect("no panic").expect("nothing is in the way");
    });
    assert_eq!(fixture.number("SELECT count(*) FROM migration"), steps());
}

pub(crate) fn a_schema_that_was_never_migrated_is_refused(front: &dyn Front) {
    let stage = Stage::bare(front, fixture::url());
    let database = stage.fixture.database();
    let running = front.start(&WorkerSpec::default(), database.clone(), stage.lab.clone()).expect("a worker");
    let error = running.end_within(TIMEOUT).expect_err("there is nothing to work on");
    assert_eq!(error.kind(), ErrorKind::SchemaMissing);
    said(&error, &["migrate"]);
    let error = front.connect(&database).err().expect("there is nothing to enqueue to");
    assert_eq!(error.kind(), ErrorKind::SchemaMissing);
    // An empty schema is refused like a missing one.
    stage.fixture.run(&format!("CREATE SCHEMA \"{}\"", stage.fixture.schema));
    let kinds = refusals(front, &database);
    assert_eq!(kinds, [Some(ErrorKind::SchemaMissing), Some(ErrorKind::SchemaMissing), None]);
}

pub(crate) fn a_schema_of_a_version_that_was_never_released_is_refused(front: &dyn Front) {
    let stage = Stage::new(front);
    stage.fixture.run("DELETE FROM migration WHERE version > 10; UPDATE migration SET version = 30");
    let database = stage.fixture.database();
    for error in crate::harness::front::refusals(front, &database) {
        assert_eq!((error.kind(), error.is_retryable()), (ErrorKind::SchemaTooOld, false), "{error}");
        said(&error, &["version 30", "never released", "version 31", "63858f24", "run `migrate`"]);
    }
    assert_eq!(front.pending_migrations(&database).expect_err("as well").kind(), ErrorKind::SchemaTooOld);
    assert_eq!(stage.fixture.number("SELECT max(version)::bigint FROM migration"), 30);
}

/// Errors tell users to run `migrate`. So `migrate` must say what is wrong.
pub(crate) fn a_schema_that_lacks_recorded_parts_is_refused(front: &dyn Front) {
    let stage = Stage::new(front);
    let database = stage.fixture.database();
    stage.fixture.run("ALTER TABLE finished DROP COLUMN attachment CASCADE; DROP FUNCTION enqueue");
    let damaged = || {
        let error = front.migrate(&database).expect_err("it is damaged");
        assert_eq!(error.kind(), ErrorKind::SchemaDamaged);
        assert_eq!(front.pending_migrations(&database).expect_err("as well").kind(), ErrorKind::SchemaDamaged);
        error
    };
    said(&damaged(), &["column attachment of finished", "function enqueue(text", "view jobs", "backup", "doctor"]);
    stage.fixture.run("DROP TABLE live CASCADE");
    let refused = stage.queue().enqueue(crate::harness::probe::job("lost")).expect_err("there is no such table");
    assert_eq!(refused.kind(), ErrorKind::SchemaMissing);
    said(&refused, &["`migrate`"]);
    said(&damaged(), &["table live", "backup", "doctor"]);
    stage.fixture.run("DROP TABLE migration");
    assert_eq!(front.connect(&database).err().expect("nothing is recorded").kind(), ErrorKind::SchemaMissing);
    said(&damaged(), &["no migration is recorded", "table live", "backup"]);
}

/// As a test suite of an application does it.
fn truncate_all_tables(fixture: &Fixture) {
    let tables = fixture.rows("SELECT tablename::text FROM pg_tables WHERE schemaname = current_schema", &[]);
    let tables: Vec<String> = tables.iter().map(|row| row.get(0)).collect();
    fixture.run(&format!("TRUNCATE {} RESTART IDENTITY", tables.join(", ")));
}

pub(crate) fn a_schema_whose_tables_were_all_truncated_is_adopted(front: &dyn Front) {
    let stage = Stage::fresh(front);
    let database = stage.fixture.database();
    let unrecorded = || super::diagnosis::found_by(stage.queue(), "schema_unrecorded");
    assert_eq!(unrecorded(), None);
    truncate_all_tables(&stage.fixture);

    let running = front.start(&WorkerSpec::default(), database.clone(), stage.lab.clone()).expect("a worker");
    for error in [running.end_within(TIMEOUT).err(), front.connect(&database).err()] {
        let error = error.expect("no version is recorded");
        assert_eq!(error.kind(), ErrorKind::SchemaMissing);
        said(&error, &["`migration` is empty", "run `migrate`"]);
    }
    assert_eq!(unrecorded().map(|(severity, _)| severity), Some(Severity::Error));
    let pending = front.pending_migrations(&database).expect("an answer");
    assert!(pending.adopts && pending.steps.is_empty(), "{pending:?}");
    assert_eq!(Some(&pending.version), versions().last());

    front.migrate(&database).expect("it matches the inventory");
    assert!(!front.pending_migrations(&database).expect("an answer").adopts);
    assert_eq!(unrecorded(), None);
    stage.work(&WorkerSpec::default());
    stage.assert_works("afterwards");
}

pub(crate) fn a_truncated_schema_that_was_changed_is_refused_in_a_few_words(front: &dyn Front) {
    let stage = Stage::fresh(front);
    let database = stage.fixture.database();
    truncate_all_tables(&stage.fixture);
    stage.fixture.run("DROP INDEX live_ready");
    for error in [front.migrate(&database).err(), front.pending_migrations(&database).err()] {
        let error = error.expect("it matches no version");
        let text = error.to_string();
        assert_eq!(error.kind(), ErrorKind::SchemaDamaged);
        assert!(text.starts_with("migrating the schema: choose another schema") && text.len() < 400, "{text}");
        said(&error, &["index live_ready"]);
    }
    assert_eq!(stage.fixture.number("SELECT count(*) FROM migration"), 0);
}

/// The functions find the tables by the schema's name.
pub(crate) fn functions_of_a_renamed_schema_use_its_tables_again(front: &dyn Front) {
    let stage = Stage::new(front);
    let (fixture, renamed) = (&stage.fixture, format!("{}_renamed", stage.fixture.schema));
    fixture.run(&format!("ALTER SCHEMA \"{}\" RENAME TO \"{renamed}\"", fixture.schema));
    front.migrate(&fixture.database()).expect("making another schema of the old name");
    let database = fixture.database().schema(&renamed).expect("a name");
    let astray = || front.pending_migrations(&database).expect("an answer").functions;
    assert!(astray().iter().any(|function| function.starts_with("enqueue(text")), "{:?}", astray());
    let queue = front.connect(&database).expect("a queue");
    assert!(super::diagnosis::found_by(&*queue, "schema_changed").is_some());
    front.migrate(&database).expect("migrating");
    assert_eq!(astray(), [""; 0]);
    assert_eq!(super::diagnosis::found_by(&*queue, "schema_changed"), None);
    fixture.run(&format!("SELECT \"{renamed}\".enqueue('a', dedup_key => 'k')"));
    let stored = format!("SELECT count(*) FROM \"{renamed}\".live");
    assert_eq!((fixture.number(&stored), fixture.number("SELECT count(*) FROM live")), (1, 0));
    fixture.run(&format!("DROP SCHEMA \"{renamed}\" CASCADE"));
}

pub(crate) fn a_table_called_migration_of_another_program_is_reported_at_once(front: &dyn Front) {
    let stage = Stage::bare(front, fixture::url());
    stage.fixture.run(&format!("CREATE SCHEMA \"{0}\"; CREATE TABLE \"{0}\".migration (x int)", stage.fixture.schema));
    let database = stage.fixture.database();
    for error in crate::harness::front::refusals(front, &database) {
        assert_eq!((error.kind(), error.is_retryable()), (ErrorKind::SchemaDamaged, false), "{error}");
        said(&error, &["`migration` of another program", "another schema"]);
    }
    assert_eq!(front.pending_migrations(&database).expect_err("as well").kind(), ErrorKind::SchemaDamaged);
}

pub(crate) fn a_newer_schema_that_allows_it_is_worked_with(front: &dyn Front) {
    let stage = Stage::new(front);
    stage.fixture.run("INSERT INTO migration (version, name, compatible_from) VALUES (99, 'of tomorrow', 1)");
    front.migrate(&stage.fixture.database()).expect("there is nothing to do");
    stage.work(&WorkerSpec::default());
    stage.assert_works("as before");
    assert_eq!(stage.fixture.number("SELECT count(*) FROM migration"), steps() + 1);
}

pub(crate) fn a_newer_schema_that_does_not_is_refused(front: &dyn Front) {
    let stage = Stage::new(front);
    stage.fixture.run("INSERT INTO migration (version, name, compatible_from) VALUES (99, 'of next year', 98)");
    let database = stage.fixture.database();
    assert_eq!(refusals(front, &database), [Some(ErrorKind::SchemaTooNew); 3]);
    let error = front.migrate(&database).expect_err("it is too new");
    said(&error, &["99", "update"]);
}

pub(crate) fn a_schema_may_have_any_name_that_postgresql_takes(front: &dyn Front) {
    test_support::not_on_citus!("it sends several commands at once");
    for name in ["", "pg_mine", "$user", "a\nb", &"x".repeat(64)] {
        let error = Database::new(&fixture::url()).and_then(|it| it.schema(name)).expect_err("it cannot be");
        assert_eq!(error.kind(), ErrorKind::Config);
    }
    let mut stage = Stage::bare(front, fixture::url());
    stage.fixture.schema = format!("Über \"{}\" {{schema}} ' \\$venturi_grants$", fresh_name("it"));
    let quoted = stage.fixture.schema.replace('"', "\"\"");
    stage.fixture.run(&format!("SET search_path = \"{quoted}\""));
    front.migrate(&stage.fixture.database()).expect("it is quoted wherever it stands");
    stage.work_idle(&WorkerSpec::without_polls());
    stage.assert_works("quoted");
    stage.fixture.run(&format!("DROP SCHEMA \"{quoted}\" CASCADE"));
}

/// A role without any rights, and the database as this role sees it. The role is removed on drop.
pub(crate) struct Role<'a> {
    fixture: &'a Fixture,
    pub(crate) name: String,
}

impl<'a> Role<'a> {
    pub(crate) fn new(fixture: &'a Fixture) -> Self {
        let name = fresh_name("role");
        fixture.run(&format!("CREATE ROLE {name} LOGIN PASSWORD 'secret'"));
        Self { fixture, name }
    }

    pub(crate) fn database(&self) -> Database {
        let mut config: tokio_postgres::Config = self.fixture.url.parse().expect("a proper DSN");
        config.user(&self.name).password("secret").application_name(&self.fixture.name);
        Database::from_config(config).and_then(|it| it.schema(&self.fixture.schema)).expect("a database")
    }
}

impl Drop for Role<'_> {
    fn drop(&mut self) {
        self.fixture.run(&format!("DROP OWNED BY {0} CASCADE; DROP ROLE {0}", self.name));
    }
}

pub(crate) fn a_role_that_may_not_create_gets_a_clear_error(front: &dyn Front) {
    let stage = Stage::bare(front, fixture::url());
    let role = Role::new(&stage.fixture);
    let error = front.migrate(&role.database()).expect_err("it may create nothing");
    assert_eq!(error.kind(), ErrorKind::Permission);
    said(&error, &["permission denied", "grant"]);
}

pub(crate) fn a_role_that_may_not_use_the_tables_gets_a_clear_error(front: &dyn Front) {
    let stage = Stage::new(front);
    let role = Role::new(&stage.fixture);
    assert_eq!(refusals(front, &role.database()), [Some(ErrorKind::Permission); 3]);
    said(&front.connect(&role.database()).err().expect("it is refused"), &["`venturi grant`"]);
    stage.fixture.run(&format!("SELECT grant_role('worker', '{}')", role.name));
    // This role may not create anything. That is enough if nothing has to be made.
    front.migrate(&role.database()).expect("there is nothing to do");
    let id = stage.enqueue(crate::harness::probe::job("granted"));
    let worker = stage.work_on(&WorkerSpec::default(), role.database());
    stage.fixture.wait_status(id, "completed");
    worker.stop();
}

/// Our sessions set what they need, whatever the role's defaults are.
pub(crate) fn a_role_with_strange_defaults_is_served_all_the_same(front: &dyn Front) {
    let stage = Stage::bare(front, fixture::url());
    let role = Role::new(&stage.fixture);
    let defaults = [
        "statement_timeout = '1ms'",
        "search_path = nowhere",
        "default_transaction_isolation = 'serializable'",
        "default_transaction_read_only = on",
        "quote_all_identifiers = on",
        "DateStyle = 'SQL, DMY'",
        "IntervalStyle = sql_standard",
        "bytea_output = escape",
        "extra_float_digits = -15",
    ];
    stage.fixture.run(&format!("CREATE SCHEMA \"{}\" AUTHORIZATION {}", stage.fixture.schema, role.name));
    defaults.iter().for_each(|it| stage.fixture.run(&format!("ALTER ROLE {} SET {it}", role.name)));
    stage.fixture.run(&format!(
        "{}; ALTER ROLE {} SET standard_conforming_strings FROM CURRENT; RESET standard_conforming_strings",
        test_support::NONSTANDARD_STRINGS,
        role.name
    ));
    for _ in 0..2 {
        front.migrate(&role.database()).expect("migrating");
        assert_eq!(front.pending_migrations(&role.database()).expect("an answer").steps, []);
    }
    let queue = front.connect(&role.database()).expect("a queue");
    assert_eq!(super::diagnosis::found_by(&*queue, "schema_changed"), None);
    let worker = stage.work_on(&WorkerSpec::default(), role.database());
    let id = queue.enqueue(crate::harness::probe::job("strange").failing(1)).expect("enqueueing").id.get();
    assert_eq!(stage.fixture.wait_status(id, "completed").run_count, 2);
    // The role owns the tables, so they go with it.
    worker.stop();
}

/// A standby takes no writes. After it was promoted, the waiting worker starts to work.
pub(crate) fn a_server_that_takes_no_writes_is_refused_and_waited_for(front: &dyn Front) {
    let cluster = Cluster::start().expect("a server of its own");
    let stage = Stage::at(front, cluster.url());
    let id = stage.enqueue(crate::harness::probe::job("patient"));
    cluster.stop_fast().expect("stopping the server");
    let signal = cluster.folder().join("data/standby.signal");
    OpenOptions::new().create(true).write(true).truncate(false).mode(0o666).open(signal).expect("a signal file");
    thread::scope(|scope| {
        // The harness waits for a primary, and the promotion below makes one.
        let restart = scope.spawn(|| cluster.restart());
        let standby = eventually("the standby answers", || {
            let is_standby = cluster.psql("SELECT pg_is_in_recovery()");
            is_standby.ok().filter(|answer| answer == "t")
        });
        let database = stage.fixture.database();
        let error = front.migrate(&database).expect_err("a standby takes no writes");
        assert_eq!((error.kind(), error.is_retryable(), standby.as_str()), (ErrorKind::ReadOnly, true, "t"), "{error}");
        let queue = front.connect(&database).expect("it can be read from");
        let enqueue = || queue.enqueue(crate::harness::probe::job("later"));
        assert_eq!(enqueue().expect_err("it takes no writes").kind(), ErrorKind::ReadOnly);
        let worker = stage.work_on(&WorkerSpec::default(), database);
        for_a_while(std::time::Duration::from_millis(300), "it has found that no server takes writes");
        assert!(!worker.has_ended(), "it may become a primary");
        cluster.psql("SELECT pg_promote()").expect("promoting the standby");
        restart.join().expect("no panic").expect("a primary");
        enqueue().expect("now it does");
    });
    stage.fixture.reconnect();
    stage.fixture.wait_status(id, "completed");
}

/// The connection string names the standby first.
pub(crate) fn a_queue_reads_from_a_standby_where_there_is_no_primary(front: &dyn Front) {
    let cluster = Cluster::start().expect("a server of its own");
    let stage = Stage::at(front, cluster.url());
    let standby = cluster.start_standby().expect("a standby");
    stage.fixture.reconnect();
    let mut config: tokio_postgres::Config = standby.url().parse().expect("a proper DSN");
    config.host("127.0.0.1").port(cluster.port());
    let both = Database::from_config(config).and_then(|it| it.schema(&stage.fixture.schema)).expect("a database");
    let id = front
        .connect(&both)
        .and_then(|queue| queue.enqueue(crate::harness::probe::job("a")))
        .expect("the primary is used")
        .id;
    cluster.stop_fast().expect("stopping the primary");
    for database in [both.clone(), both.pooled(true)] {
        let queue = front.connect(&database).expect("a standby will do");
        assert_eq!(queue.jobs(JobFilter::new()).expect("a page").jobs[0].id, id);
        assert_eq!(queue.job(id.get()).expect("an answer").expect("the job").id, id);
        assert_eq!(queue.stats().expect("counts").kinds["plain"].ready, 1);
        assert_eq!(queue.journal(id.get(), None).expect("a page").entries.len(), 0);
        assert_eq!((queue.workers().expect("an answer").len(), queue.paused_kinds().expect("an answer").len()), (0, 0));
        assert!(super::diagnosis::found_by(&*queue, "schema_missing").is_none());
        assert_eq!(front.pending_migrations(&database).expect("an answer").steps, []);
        let keyed = crate::harness::probe::job("b").keyed("k", crate::harness::probe::Manner::Sum);
        let writes = [
            queue.enqueue(crate::harness::probe::job("b")).err(),
            queue.enqueue(keyed).err(),
            queue.cancel(id.get()).err(),
            queue.pause_kind("plain").err(),
        ];
        for error in writes.map(|error| error.expect("it takes no writes")) {
            assert_eq!(error.kind(), ErrorKind::ReadOnly, "{error}");
            said(&error, &["rejects writes", "connect to the primary"]);
        }
    }
}
