//! The records of `scripts/release/freeze-release`, and their databases on a server.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::sync::{Arc, Mutex};

use postgres::{Client, NoTls};
use test_support::cluster::shared_url;
use venturi::Database;
use venturi::testing::TestSchema;

/// The roles of `docs/operate/security.md`, the one that migrates, and one without privileges.
const ROLES: [&str; 7] = ["caller", "producer", "worker", "reader", "operator", "owner", "guest"];

/// Moves all times, as if the release had just stopped.
const TO_THE_PRESENT: &str = "DO $$
    DECLARE
      age interval := (SELECT now() - max(created_at) FROM frozen_schema.live);
      it record;
    BEGIN
      FOR it IN SELECT attrelid::regclass, attname FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
        WHERE relnamespace = 'frozen_schema'::regnamespace AND relkind = 'r' AND atttypid = 'timestamptz'::regtype LOOP
        EXECUTE format('UPDATE %s SET %2$I = %2$I + $1', it.attrelid, it.attname) USING age;
      END LOOP;
      IF to_regclass('frozen_schema.rate_state') IS NOT NULL THEN
        UPDATE frozen_schema.rate_state SET times = ARRAY(SELECT at + age FROM unnest(times) at);
      END IF;
    END $$";

/// Handles whose schemas are gone. A release needs only a handle, and a new one costs a migration.
static VACANT: Mutex<Vec<Arc<TestSchema>>> = Mutex::new(Vec::new());

/// The schema version of each release, oldest first.
pub(super) fn releases() -> BTreeSet<i32> {
    let folder = fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/releases")).expect("the folder");
    let version = |entry: fs::DirEntry| entry.file_name().to_str()?.strip_prefix("schema_")?.parse().ok();
    let all: BTreeSet<_> = folder.flatten().filter_map(version).collect();
    assert!([4, 10, 31, 37, 42, 46, 50, 51].iter().all(|version| all.contains(version)), "{all:?}");
    all
}

/// The last release. Only its workers may run during an upgrade.
pub(super) fn last_release() -> i32 {
    releases().last().copied().expect("a release")
}

/// Those that a test upgrades from: all under `--full`, and otherwise the last one.
pub(super) fn releases_of_tier() -> BTreeSet<i32> {
    let all = releases();
    test_support::size(all.last().copied().into_iter().collect(), all)
}

pub(super) fn file(path: &str) -> String {
    fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(path)).expect(path)
}

fn recorded(version: i32, name: &str) -> String {
    file(&format!("tests/releases/schema_{version}/{name}"))
}

fn migrated() -> Arc<TestSchema> {
    let database = Database::new(&shared_url().expect("a server")).expect("a DSN");
    Arc::new(TestSchema::within(&database).expect("a schema"))
}

/// A schema with its roles. In SQL, `frozen_schema` stands for its name, and `frozen_schema_worker` for a role.
pub(super) struct Frozen {
    pub(super) schema: Arc<TestSchema>,
    /// Then the role `owner` owns the schema, and they go together.
    is_restored: bool,
    url: String,
    client: Client,
}

impl Frozen {
    /// Today's schema, without jobs.
    pub(super) fn fresh() -> Self {
        Self::with_roles(migrated(), false)
    }

    /// The database as this release has left it, when it is ready for `migrate`.
    pub(super) fn of(version: i32) -> Self {
        let mut this = Self::with_live_workers(version);
        if version < last_release() {
            this.let_workers_expire();
        }
        this
    }

    /// The database at the moment when the workers of this release were killed.
    pub(super) fn with_live_workers(version: i32) -> Self {
        let vacant = VACANT.lock().expect("no panic").pop();
        let mut this = Self::with_roles(vacant.unwrap_or_else(migrated), true);
        this.run("DROP SCHEMA IF EXISTS frozen_schema CASCADE");
        this.run("CREATE SCHEMA frozen_schema AUTHORIZATION frozen_schema_owner");
        let mut owner = Client::connect(&this.url("owner"), NoTls).expect("a connection");
        // The literals of a dump need these, and the server reads a whole batch before it runs it.
        owner.batch_execute("SET standard_conforming_strings = on; SET array_nulls = on").expect("settings");
        owner.batch_execute(&this.named(&recorded(version, "database.sql"))).expect("the dump");
        if version >= 51 {
            // Its manual has no such role any more, but an upgraded database still may.
            let grants = include_str!("caller_grants.sql").replace("venturi", "frozen_schema");
            owner.batch_execute(&this.named(&grants.replace(" TO ", " TO frozen_schema_"))).expect("the grants");
        }
        // The triggers of schema 51 need it.
        this.run("SET test.has_md5 = on");
        this.run(TO_THE_PRESENT);
        this
    }

    /// Before the table `worker`, only claims have shown that a worker runs.
    pub(super) fn let_workers_expire(&mut self) {
        if self.rows("SELECT 1 WHERE to_regclass('frozen_schema.worker') IS NOT NULL").is_empty() {
            self.run("UPDATE frozen_schema.live SET claim_expires_at = now() WHERE state = 2");
        } else {
            self.run("UPDATE frozen_schema.worker SET expires_at = least(expires_at, now())");
        }
    }

    fn with_roles(schema: Arc<TestSchema>, is_restored: bool) -> Self {
        let url = shared_url().expect("a server");
        let mut this = Self { schema, is_restored, client: Client::connect(&url, NoTls).expect("a connection"), url };
        this.run(&ROLES.map(|role| format!("CREATE ROLE frozen_schema_{role};")).concat());
        this.run("SET timezone = UTC; GRANT frozen_schema_producer, frozen_schema_reader TO frozen_schema_operator");
        this
    }

    pub(super) fn url(&self, role: &str) -> String {
        let joint = if self.url.contains('?') { '&' } else { '?' };
        format!("{}{joint}options=-c%20role%3D{}_{role}", self.url, self.schema.name())
    }

    pub(super) fn database(&self, role: &str) -> Database {
        Database::new(&self.url(role)).and_then(|it| it.schema(self.schema.name())).expect("a DSN")
    }

    pub(super) fn migrate(&self) {
        venturi::blocking::migrate(&self.database("owner")).expect("a release can be migrated");
    }

    /// Does what the upgrade of the next release begins with.
    pub(super) fn drop_leftovers(&self) {
        let script = file("migrations/upgrades/next.sql").replace("{schema_in_text}", "frozen_schema");
        self.run_as("owner", &script.replace("{schema}", "frozen_schema"));
    }

    pub(super) fn named(&self, sql: &str) -> String {
        sql.replace("frozen_schema", self.schema.name())
    }

    #[track_caller]
    pub(super) fn run(&mut self, sql: &str) {
        self.client.batch_execute(&self.named(sql)).expect(sql);
    }

    #[track_caller]
    pub(super) fn run_as(&self, role: &str, sql: &str) {
        Client::connect(&self.url(role), NoTls).expect("a connection").batch_execute(&self.named(sql)).expect(role);
    }

    /// Each row as text, in which the schema has its frozen name.
    #[track_caller]
    pub(super) fn rows(&mut self, sql: &str) -> BTreeSet<String> {
        let rows = self.client.query(&self.named(&format!("SELECT it::text FROM ({sql}) it")), &[]).expect(sql);
        rows.iter().map(|row| row.get::<_, &str>(0).replace(self.schema.name(), "frozen_schema")).collect()
    }
}

impl Drop for Frozen {
    fn drop(&mut self) {
        let roles = self.named(&ROLES.map(|role| format!("frozen_schema_{role}")).join(", "));
        let dropped = self.client.batch_execute(&format!("DROP OWNED BY {roles} CASCADE; DROP ROLE {roles}"));
        assert!(dropped.is_ok() || std::thread::panicking(), "{dropped:?}");
        if self.is_restored && !std::thread::panicking() {
            VACANT.lock().expect("no panic").push(Arc::clone(&self.schema));
        }
    }
}
