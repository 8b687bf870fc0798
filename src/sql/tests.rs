//! The statements against a server: that they fit their parameters, use their indexes, and do what their heads say.
#![allow(
    clippy::disallowed_methods,
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::cast_possible_truncation,
    reason = "the bans are for the library; a test may panic, and its threads are not the core's"
)]

mod assembled;
mod busy_kinds;
mod citus;
mod codes;
mod deadlines;
mod demand;
mod granting;
mod marks;
mod model;
mod nonsense;
mod notifying;
mod overtaken;
mod rights;
mod statistics;
mod storm;
mod text_form;
mod texts;

pub(crate) use std::collections::BTreeMap;

use std::hash::{BuildHasher, Hasher, RandomState};
use std::io::Write;
use std::path::PathBuf;

pub(crate) use std::sync::Arc;
pub(crate) use std::time::SystemTime;

pub(crate) use postgres::types::FromSql;
pub(crate) use postgres::{Client, GenericClient, NoTls, Row};
pub(crate) use test_support::cluster;
use test_support::spare_schemas;

pub(crate) use crate::connection::database::SchemaName;
pub(crate) use crate::features::admin::outcomes::{CancelOutcome, DeleteOutcome};
pub(crate) use crate::features::retry::outcomes::{RequeueOutcome, RunNowOutcome};
pub(crate) use crate::job::claimed::ClaimedJob;
pub(crate) use crate::job::filter::JobFilter;
pub(crate) use crate::job::id::RunId;
pub(crate) use crate::job::info::JobStatus;
pub(crate) use crate::job::journal::JournalEvent;
pub(crate) use crate::job::limits::{Limits, OnDead};
pub(crate) use crate::job::submit::{NewJob, NewJobs};
pub(crate) use crate::job::task::Priority;
pub(crate) use crate::schema::migration;
pub(crate) use crate::schema::migration::commands::commands;
pub(crate) use crate::text::Json;

pub(crate) use super::param::*;
pub(crate) use super::rows::Row as ReadRow;
pub(crate) use super::samples::*;
pub(crate) use super::session::*;
pub(crate) use super::statement::{self, AnyStatement, Reply};
pub(crate) use super::text::*;
pub(crate) use super::{Command, Operation};

/// For the messages of all tests.
impl std::fmt::Display for RunId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}/{}", self.job, self.run)
    }
}

/// A schema of its own in the shared database, and a session as the front-ends open them.
pub(crate) struct Db {
    pub(crate) client: Client,
    pub(crate) schema: SchemaName,
    pub(crate) texts: Texts,
}

impl Db {
    pub(crate) fn new() -> Self {
        let mut client = session();
        let schema = spare_schemas::take(&mut client, |name| _ = migrate(&mut session(), &schema_named(name)).unwrap());
        let schema = schema_named(&schema);
        let mut db = Self { client, texts: Texts::new(&schema), schema };
        db.texts.learn_distribution(
            db.client.query(&*db.texts.sql(super::citus::IS_DISTRIBUTED), &[]).unwrap().first().map(|row| row.get(0)),
        );
        db
    }

    pub(crate) fn without_schema() -> Self {
        let name = format!("statement_{:016x}", RandomState::new().build_hasher().finish());
        let schema = schema_named(&name);
        Self { client: session(), texts: Texts::new(&schema), schema }
    }

    /// The schema of a release, without its roles and its jobs.
    pub(crate) fn of_release(version: i32) -> Self {
        let path = format!("{}/tests/releases/schema_{version}/database.sql", env!("CARGO_MANIFEST_DIR"));
        let dump = std::fs::read_to_string(path).unwrap();
        let (without_roles, _) = dump.split_once("\nGRANT ").unwrap();
        let mut db = Self::without_schema();
        db.run("CREATE SCHEMA {schema}");
        // The dump changes the settings of its session.
        session().batch_execute(&without_roles.replace("frozen_schema", db.schema.as_str())).unwrap();
        let tables: String = db.value(
            "SELECT string_agg(oid::regclass::text, ', ') FROM pg_class
             WHERE relnamespace = E'{schema_in_text}'::regnamespace AND relkind = 'r' AND relname <> 'migration'",
        );
        db.run(&format!("TRUNCATE {tables}"));
        db
    }

    pub(crate) fn ask<Q: Question>(&mut self, question: Q) -> Q::Output {
        ask(&mut self.client, &self.texts, &question)
    }

    pub(crate) fn render(&self, sql: &str) -> String {
        render(sql, &self.schema)
    }

    pub(crate) fn run(&mut self, sql: &str) {
        let sql = self.render(sql);
        self.client.batch_execute(&sql).unwrap();
    }

    pub(crate) fn rows(&mut self, sql: &str) -> Vec<Row> {
        let sql = self.render(sql);
        self.client.query(&sql, &[]).unwrap()
    }

    pub(crate) fn value<T: for<'a> FromSql<'a>>(&mut self, sql: &str) -> T {
        self.rows(sql)[0].get(0)
    }

    pub(crate) fn enqueue(&mut self, rows: Vec<NewJob>) -> Vec<i64> {
        self.ask(enqueue(rows)).into_iter().map(|it| it.id).collect()
    }

    pub(crate) fn enqueue_one(&mut self, kind: &str) -> i64 {
        self.enqueue(vec![job(kind)])[0]
    }

    pub(crate) fn claim(&mut self, claim: Claim) -> ClaimReply {
        self.ask(SettleAndClaim { settle: None, claim: Some(claim) }).claim.unwrap()
    }

    /// Enqueues a job of kind "a" and claims it.
    pub(crate) fn claimed_one(&mut self, worker: &str) -> RunId {
        let id = self.enqueue_one("a");
        self.claim_one(worker, id)
    }

    /// Stores what a worker with a derived task of this kind would declare.
    pub(crate) fn declare_replacing(&mut self, kind: &str) {
        self.run(&format!(
            "INSERT INTO {{schema}}.policy (kind, delays, least_delay, jitter, on_cancel, replaces)
             VALUES ('{kind}', '{{1}}', 1, 0, false, true)"
        ));
    }

    pub(crate) fn claim_one(&mut self, worker: &str, id: i64) -> RunId {
        let reply = self.claim(claim(worker));
        reply.jobs.iter().map(|job| job.id).find(|run| run.job == id).unwrap()
    }

    pub(crate) fn settle(&mut self, worker: &str, rows: Vec<Settlement>) -> Vec<(RunId, Settled)> {
        match self.ask(settlement(worker, rows)) {
            Exchanged { settled, claim: None, .. } => settled,
            other => panic!("{other:?}"),
        }
    }

    pub(crate) fn settle_one(&mut self, worker: &str, row: Settlement) -> Settled {
        let id = row.id;
        let answers = self.settle(worker, vec![row]);
        assert_eq!(answers.len(), 1);
        assert_eq!(answers[0].0, id);
        answers[0].1
    }

    /// Lets the leases of all claims run out.
    pub(crate) fn expire(&mut self) {
        self.run("UPDATE {schema}.live SET claim_expires_at = now() - interval '5 s' WHERE state = 2");
    }

    /// Asks for a running job to be cancelled, as a queue would.
    pub(crate) fn request_cancel(&mut self, job: i64) {
        self.run(&format!("UPDATE {{schema}}.live SET cancel_requested_at = now() WHERE id = {job}"));
    }

    pub(crate) fn job(&mut self, id: i64) -> JobRow {
        let rows = self.rows(&format!(
            "SELECT status, run_count, failure_count, carry::text, claimed_by, outcome, note, attachment::text, \
             extract(epoch FROM visible_at - now())::float8 AS due_in FROM {{schema}}.jobs WHERE id = {id}"
        ));
        assert_eq!(rows.len(), 1, "job {id} is one row of the view");
        JobRow::from(&rows[0])
    }

    /// Run, event and note of each entry, in order of time.
    pub(crate) fn history(&mut self, id: i64) -> Vec<(i32, String, Option<String>)> {
        let sql = format!("SELECT * FROM {{schema}}.journal_entries WHERE job_id = {id} ORDER BY at, id");
        self.rows(&sql).iter().map(|row| (row.get("run_no"), row.get("event"), row.get("note"))).collect()
    }
}

impl Drop for Db {
    fn drop(&mut self) {
        // The session may be broken or in a failed transaction; a schema that stays behind does no harm.
        let _ = self.client.batch_execute("ROLLBACK");
        if !spare_schemas::give_back(self.schema.as_str()) {
            let _ = self.client.batch_execute(&render("DROP SCHEMA IF EXISTS {schema} CASCADE", &self.schema));
        }
    }
}

#[derive(Debug)]
pub(crate) struct JobRow {
    pub(crate) status: String,
    pub(crate) runs: i32,
    pub(crate) failures: i32,
    pub(crate) carry: Option<String>,
    pub(crate) claimed_by: Option<String>,
    pub(crate) outcome: Option<String>,
    pub(crate) note: Option<String>,
    pub(crate) attachment: Option<String>,
    pub(crate) due_in: f64,
}

impl JobRow {
    pub(crate) fn from(row: &Row) -> Self {
        Self {
            status: row.get("status"),
            runs: row.get("run_count"),
            failures: row.get("failure_count"),
            carry: row.get("carry"),
            claimed_by: row.get("claimed_by"),
            outcome: row.get("outcome"),
            note: row.get("note"),
            attachment: row.get("attachment"),
            due_in: row.get("due_in"),
        }
    }

    pub(crate) fn is_due_in(&self, seconds: f64) -> bool {
        (self.due_in - seconds).abs() < 20.0
    }
}

pub(crate) fn schema_named(name: &str) -> SchemaName {
    SchemaName::new(name).unwrap()
}

/// A session with the settings of the front-ends, but with more time. On a busy machine, filling a table takes long.
pub(crate) fn session() -> Client {
    let mut client = Client::connect(&cluster::shared_url().unwrap(), NoTls).unwrap();
    client.batch_execute(&format!("{SESSION} SET statement_timeout = '10min'")).unwrap();
    client
}

/// As a front-end does it.
pub(crate) fn migrate(client: &mut Client, schema: &SchemaName) -> Result<usize, crate::error::Error> {
    let mut transaction = client.transaction().unwrap();
    let run = |transaction: &mut postgres::Transaction<'_>, script: &str| {
        commands(script).into_iter().for_each(|command| transaction.batch_execute(command).unwrap());
    };
    run(&mut transaction, &migration::lock(schema));
    run(&mut transaction, &migration::bootstrap(schema));
    let rows = transaction.query(&migration::applied(schema), &[]).unwrap();
    let applied: Vec<(i32, i32)> = rows.iter().map(|row| (row.get("version"), row.get("compatible_from"))).collect();
    let (inventory, params) = migration::inventory(schema);
    let pieces = |transaction: &mut postgres::Transaction<'_>| {
        migration::pieces(transaction.query_typed(&inventory, &typed(&params)).unwrap())
    };
    let batches = migration::plan(schema, &applied, &pieces(&mut transaction)?)?;
    run(&mut transaction, &batches.concat());
    migration::check_whole(&applied, &pieces(&mut transaction)?)?;
    transaction.commit().unwrap();
    Ok(batches.len())
}

pub(crate) fn try_ask<Q: Question>(
    client: &mut impl GenericClient,
    texts: &Texts,
    question: &Q,
) -> Result<Q::Output, postgres::Error> {
    let mut transaction = client.transaction()?;
    let mut results = Vec::new();
    for Command { text, params, data } in question.erased().commands() {
        let mut sql = transaction.prepare(&texts.sql(text))?;
        if texts.is_distributed() == Some(true) {
            transaction.batch_execute("SET LOCAL plan_cache_mode = force_custom_plan")?;
            sql = transaction.prepare(&texts.for_node(text, question.erased().writes(), &sql))?;
        }
        if let Some(data) = data {
            let mut writer = transaction.copy_in(&sql)?;
            writer.write_all(data.as_ref()).unwrap();
            writer.finish()?;
            results.push(Vec::new());
            continue;
        }
        let params: Vec<_> = params.iter().map(|param| param.as_sql()).collect();
        results.push(ReadRow::all(transaction.query(&sql, &params)?));
    }
    transaction.commit()?;
    Ok(question.output(&results))
}

/// As it is asked over a client of the application's, in whatever transaction that is.
pub(crate) fn ask_inside<Q: Question>(
    client: &mut impl GenericClient,
    texts: &Texts,
    question: &Q,
) -> Result<Q::Output, postgres::Error> {
    let query = |it: &Command<'_>| {
        let sql = match texts.is_distributed() {
            Some(true) => texts.for_node(it.text, question.erased().writes(), &client.prepare(&texts.sql(it.text))?),
            _ => texts.sql(it.text),
        };
        client.query_typed(&sql, &typed(&it.params)).map(ReadRow::all)
    };
    let results: Vec<Vec<ReadRow>> = question.erased().commands().iter().map(query).collect::<Result<_, _>>()?;
    Ok(question.output(&results))
}

/// The text with this name.
pub(crate) fn named(name: &str) -> Text {
    texts().find(|text| text.name == name).unwrap()
}

pub(crate) fn ask<Q: Question>(client: &mut impl GenericClient, texts: &Texts, question: &Q) -> Q::Output {
    try_ask(client, texts, question).unwrap()
}

impl ClaimReply {
    /// True if a worker would claim again at once.
    pub(crate) fn has_more(&self) -> bool {
        !self.rest.ready.is_empty() && !self.rest.are_locked
    }

    pub(crate) fn is_locked(&self) -> bool {
        !self.rest.ready.is_empty() && self.rest.are_locked
    }

    /// The seconds until the first job may start that waits for a time.
    pub(crate) fn opens_in(&self) -> Option<f64> {
        self.rest.timed.iter().map(|it| it.opens_in).min().map(|wait| wait.as_secs_f64())
    }
}

pub(crate) fn ids(reply: &ClaimReply) -> Vec<i64> {
    reply.jobs.iter().map(|job| job.id.job).collect()
}

/// An operation, whose output is typed, or a statement from a mixed list.
pub(crate) trait Question {
    type Output;
    fn erased(&self) -> &dyn statement::AnyOperation;
    fn output(&self, results: &[Vec<ReadRow>]) -> Self::Output;
}

impl<O: Operation> Question for O {
    type Output = O::Output;

    fn erased(&self) -> &dyn statement::AnyOperation {
        self
    }

    fn output(&self, results: &[Vec<ReadRow>]) -> O::Output {
        self.read_all(results).unwrap()
    }
}

impl Question for AnyStatement {
    type Output = Reply;

    fn erased(&self) -> &dyn statement::AnyOperation {
        &**self
    }

    fn output(&self, results: &[Vec<ReadRow>]) -> Reply {
        self.read(results).unwrap()
    }
}

/// Each text that a sample sends, once.
pub(crate) fn texts() -> impl Iterator<Item = Text> {
    let all: BTreeMap<_, _> = samples().iter().flat_map(|it| it.commands()).map(|it| (it.text.name, it.text)).collect();
    all.into_values()
}

/// The production files in `src/` with this extension.
pub(crate) fn sources(extension: &str) -> Vec<PathBuf> {
    let (mut found, mut paths) = (Vec::new(), vec![PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("src")]);
    while let Some(path) = paths.pop() {
        if path.is_dir() {
            let entries = path.read_dir().unwrap().map(|entry| entry.unwrap().path());
            paths.extend(entries.filter(|path| path.file_stem().unwrap() != "tests"));
        } else if path.extension().is_some_and(|it| it == extension) {
            found.push(path);
        }
    }
    found
}

/// The SQL files of statements, by name. Parts are none, and neither are the queries of migrations
/// and of the test kit.
pub(crate) fn sql_files() -> BTreeMap<String, String> {
    let mut files = BTreeMap::new();
    for path in sources("sql") {
        if !["parts", "migration", "reuse"].iter().any(|folder| path.parent().unwrap().ends_with(folder)) {
            let name = path.file_stem().unwrap().to_str().unwrap().to_owned();
            assert!(
                files.insert(name, std::fs::read_to_string(&path).unwrap()).is_none(),
                "{path:?}: the name is taken"
            );
        }
    }
    files
}
