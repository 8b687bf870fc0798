//! A schema for each test, with functions to look at its rows.

use std::collections::HashMap;
use std::hash::{BuildHasher, RandomState};
use std::sync::{Mutex, MutexGuard, PoisonError};

use postgres::types::ToSql;
use postgres::{Client, NoTls, Row, Statement};
use test_support::cluster;
use test_support::interest::in_everything;
use test_support::spare_schemas;
use test_support::wait::eventually;
use venturi::Database;

/// True for the row of a listening worker in `pg_stat_activity`. It shows only the latest statement. But a worker holds
/// the locks of its interest from just before LISTEN until its connection ends.
pub(crate) const LISTENS: &str = "query LIKE '%LISTEN%' OR (query NOT LIKE '-- interest:%' \
    AND pid IN (SELECT pid FROM pg_locks WHERE locktype = 'advisory' AND mode = 'ShareLock'))";

/// The server for the whole program.
pub(crate) fn url() -> String {
    cluster::shared_url().expect("a server")
}

/// A unique name.
pub(crate) fn fresh_name(what: &str) -> String {
    format!("{what}_{}_{:08x}", std::process::id(), RandomState::new().hash_one(what) & 0xffff_ffff)
}

pub(crate) struct Fixture {
    pub(crate) url: String,
    pub(crate) schema: String,
    /// The application name of this test's workers.
    pub(crate) name: String,
    session: Mutex<Session>,
}

/// The test's own connection, with its prepared statements.
struct Session {
    client: Client,
    prepared: HashMap<String, Statement>,
}

impl Session {
    fn new(url: &str, schema: &str) -> Self {
        Self { client: observer(url, schema), prepared: HashMap::new() }
    }

    fn query(&mut self, sql: &str, params: &[&(dyn ToSql + Sync)]) -> Vec<Row> {
        let statement = match self.prepared.get(sql) {
            Some(statement) => statement.clone(),
            None => {
                let statement = self.client.prepare(sql).expect("the test's own queries are right");
                self.prepared.insert(sql.to_owned(), statement.clone());
                statement
            }
        };
        self.client.query(&statement, params).expect("the test's own queries are right")
    }
}

/// A job as the view `jobs` shows it.
#[derive(Clone, Debug)]
pub(crate) struct JobRow {
    pub(crate) status: String,
    pub(crate) priority: i16,
    pub(crate) claimed_by: Option<String>,
    pub(crate) run_count: i32,
    pub(crate) failure_count: i32,
    pub(crate) payload: Option<String>,
    pub(crate) carry: Option<String>,
    pub(crate) note: Option<String>,
    pub(crate) attachment: Option<String>,
    /// In seconds from now.
    pub(crate) due_in: f64,
    pub(crate) lease_left: Option<f64>,
}

/// An entry of the journal.
#[derive(Clone, Debug)]
pub(crate) struct Entry {
    pub(crate) run: i32,
    pub(crate) event: String,
    pub(crate) claimed_by: Option<String>,
    pub(crate) note: Option<String>,
    pub(crate) attachment: Option<String>,
}

const JOB: &str = "SELECT status, priority, claimed_by, run_count, failure_count, payload::text AS payload, \
     carry::text AS carry, note, attachment::text AS attachment, \
     extract(epoch FROM visible_at - clock_timestamp())::float8 AS due_in, \
     extract(epoch FROM claim_expires_at - clock_timestamp())::float8 AS lease_left \
     FROM jobs WHERE id = $1";

const JOURNAL: &str = "SELECT run_no, event, claimed_by, note, attachment::text AS attachment \
     FROM journal_entries WHERE job_id = $1 ORDER BY at, id";

impl Fixture {
    /// A new name for a schema on this server. Migrating makes the schema.
    pub(crate) fn new(url: String) -> Self {
        let schema = fresh_name("suite");
        let session = Mutex::new(Session::new(&url, &schema));
        Self { url, name: schema.clone(), schema, session }
    }

    /// A migrated schema on the shared server. It is a spare one, or else `migrate` makes it.
    pub(crate) fn migrated(migrate: impl FnOnce(&Database)) -> Self {
        let mut fixture = Self::new(url());
        let schema = spare_schemas::take(&mut fixture.own().client, |name| {
            migrate(&fixture.database().schema(name).expect("a name"));
        });
        fixture.run(&format!("SET search_path = \"{schema}\""));
        (fixture.name, fixture.schema) = (schema.clone(), schema);
        fixture
    }

    /// The database as workers get it.
    pub(crate) fn database(&self) -> Database {
        self.database_named(&self.name)
    }

    /// The database with another application name.
    pub(crate) fn database_named(&self, name: &str) -> Database {
        let mut config: tokio_postgres::Config = self.url.parse().expect("the harness writes proper DSNs");
        config.application_name(name);
        Database::from_config(config).and_then(|it| it.schema(&self.schema)).expect("a database")
    }

    /// Connects again, after the server was away.
    pub(crate) fn reconnect(&self) {
        *self.own() = Session::new(&self.url, &self.schema);
    }

    /// Another client in this schema, for transactions that stay open.
    pub(crate) fn session(&self) -> Client {
        observer(&self.url, &self.schema)
    }

    /// A client that listens in this schema, without telling queues that it does.
    pub(crate) fn bystander(&self) -> Client {
        let mut session = self.session();
        session.batch_execute(&format!("LISTEN \"{}\"", self.schema)).expect("listening");
        session
    }

    /// A client that listens and tells queues to notify about all kinds.
    pub(crate) fn listener(&self) -> Client {
        let mut session = self.bystander();
        session.query("SELECT pg_advisory_lock_shared($1)", &[&in_everything(&self.schema)]).expect("a lock");
        session
    }

    /// The server's URL with one more option.
    pub(crate) fn url_with(&self, option: &str) -> String {
        format!("{}{}{option}", self.url, if self.url.contains('?') { '&' } else { '?' })
    }

    pub(crate) fn run(&self, sql: &str) {
        self.own().client.batch_execute(sql).expect("the test's own statements are right");
    }

    pub(crate) fn rows(&self, sql: &str, params: &[&(dyn ToSql + Sync)]) -> Vec<Row> {
        self.own().query(sql, params)
    }

    /// Returns the one value of a query.
    pub(crate) fn number(&self, sql: &str) -> i64 {
        self.rows(sql, &[])[0].get(0)
    }

    /// Runs an `INSERT … RETURNING id` and returns the id.
    pub(crate) fn insert(&self, sql: &str) -> i64 {
        self.number(sql)
    }

    pub(crate) fn job(&self, id: i64) -> JobRow {
        let rows = self.rows(JOB, &[&id]);
        let row = rows.first().unwrap_or_else(|| panic!("there is no job {id}"));
        JobRow {
            status: row.get("status"),
            priority: row.get("priority"),
            claimed_by: row.get("claimed_by"),
            run_count: row.get("run_count"),
            failure_count: row.get("failure_count"),
            payload: row.get("payload"),
            carry: row.get("carry"),
            note: row.get("note"),
            attachment: row.get("attachment"),
            due_in: row.get("due_in"),
            lease_left: row.get("lease_left"),
        }
    }

    pub(crate) fn journal(&self, id: i64) -> Vec<Entry> {
        let entry = |row: &Row| Entry {
            run: row.get("run_no"),
            event: row.get("event"),
            claimed_by: row.get("claimed_by"),
            note: row.get("note"),
            attachment: row.get("attachment"),
        };
        self.rows(JOURNAL, &[&id]).iter().map(entry).collect()
    }

    /// The events of a job's journal, oldest first.
    pub(crate) fn events(&self, id: i64) -> Vec<String> {
        self.journal(id).into_iter().map(|entry| entry.event).collect()
    }

    /// True if the job was put back with a delay. It uses the time of that change, because the job may be due by now.
    pub(crate) fn was_put_off(&self, id: i64) -> bool {
        let sql = "SELECT visible_at > (SELECT max(at) FROM journal WHERE job_id = live.id) FROM live WHERE id = $1";
        self.rows(sql, &[&id])[0].get(0)
    }

    /// Gives the claim to another worker for the next hour.
    pub(crate) fn give_away(&self, id: i64) {
        self.run(&format!(
            "UPDATE live SET claimed_by = 'another', run_count = run_count + 1, \
             claim_expires_at = now() + interval '1 hour' WHERE id = {id}"
        ));
    }

    /// Waits until the job has this status.
    pub(crate) fn wait_status(&self, id: i64, status: &str) -> JobRow {
        self.wait_job(id, status, |job| job.status == status)
    }

    pub(crate) fn wait_job(&self, id: i64, what: &str, wanted: impl Fn(&JobRow) -> bool) -> JobRow {
        let mut last = None;
        let found = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
            eventually(what, || {
                let job = self.job(id);
                let found = wanted(&job).then(|| job.clone());
                last = Some(job);
                found
            })
        }));
        found.unwrap_or_else(|_| panic!("job {id} is not {what}: {last:#?}, journal {:#?}", self.journal(id)))
    }

    /// Waits until all jobs are finished.
    pub(crate) fn wait_all_finished(&self) {
        eventually("every job is finished", || (self.number("SELECT count(*) FROM live") == 0).then_some(()));
    }

    /// The connections of this test's workers and queues, without the test's own.
    pub(crate) fn backends(&self, condition: &str) -> Vec<i32> {
        let sql = format!("SELECT pid FROM pg_stat_activity WHERE application_name = $1 AND ({condition})");
        self.rows(&sql, &[&self.name]).iter().map(|row| row.get(0)).collect()
    }

    /// The connections that wait for a lock of this test. Any commit may wait for the lock of NOTIFY, which is an `object`.
    pub(crate) fn blocked_backends(&self) -> Vec<i32> {
        self.backends("wait_event_type = 'Lock' AND wait_event NOT IN ('object', 'extend')")
    }

    /// The start of the latest statement of this test's workers, in microseconds.
    pub(crate) fn last_statement(&self) -> i64 {
        self.number(
            "SELECT coalesce(max(extract(epoch FROM query_start) * 1000000), 0)::int8 FROM pg_stat_activity \
             WHERE application_name = current_schema()",
        )
    }

    /// Ends these connections, and waits until they are gone.
    pub(crate) fn terminate(&self, pids: &[i32]) {
        for pid in pids {
            self.rows("SELECT pg_terminate_backend($1)", &[pid]);
        }
        eventually("the backends are gone", || {
            let left = self.rows("SELECT 1 FROM pg_stat_activity WHERE pid = ANY ($1)", &[&pids]);
            left.is_empty().then_some(())
        });
    }

    pub(crate) fn wait_no_backends(&self) {
        eventually("no connection is left", || self.backends("true").is_empty().then_some(()));
    }

    /// Gives the schema back or removes it, even if the test's own connection is broken.
    pub(crate) fn clean_up(&self) {
        let _ = self.own().client.batch_execute("ROLLBACK");
        if spare_schemas::give_back(&self.schema) {
            return;
        }
        let clean_up = format!(
            "ROLLBACK; SET lock_timeout = '5s'; SET client_min_messages = warning; DROP SCHEMA IF EXISTS \"{}\" CASCADE",
            self.schema
        );
        if self.own().client.batch_execute(&clean_up).is_err() {
            // The connection may have been cut, or its server stopped.
            let Ok(mut client) = Client::connect(&self.url, NoTls) else { return };
            let _ = client.batch_execute(&clean_up);
        }
    }

    fn own(&self) -> MutexGuard<'_, Session> {
        self.session.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn observer(url: &str, schema: &str) -> Client {
    let mut config: postgres::Config = url.parse().expect("the harness writes proper DSNs");
    config.application_name("observer");
    let mut client = config.connect(NoTls).expect("the server is there");
    client.batch_execute(&format!("SET search_path = \"{schema}\"")).expect("a search path");
    client.batch_execute("SET standard_conforming_strings = on").expect("a setting");
    client
}
