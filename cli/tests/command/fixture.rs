//! A schema for each test, and the command in it.

use std::io::Write;
use std::process::{Command, Output, Stdio};

use postgres::types::FromSql;
use postgres::{Client, NoTls};
use test_support::spare_schemas;
use venturi::Database;

/// A schema that the test has as long as this value.
pub(crate) struct Fixture {
    pub(crate) url: String,
    pub(crate) schema: String,
}

impl Fixture {
    pub(crate) fn empty(name: &str) -> Self {
        Self::at(name, shared_url())
    }

    /// A schema on the test's own server, which must live longer.
    pub(crate) fn at(name: &str, url: String) -> Self {
        Self { url, schema: format!("cli_{name}_{}", std::process::id()) }
    }

    /// A migrated schema, which an earlier test may have used.
    pub(crate) fn new() -> Self {
        let url = shared_url();
        let mut client = Client::connect(&url, NoTls).expect("a connection");
        let schema = spare_schemas::take(&mut client, |name| {
            let database = Database::new(&url).and_then(|it| it.schema(name)).expect("a database");
            venturi::blocking::migrate(&database).expect("tables");
        });
        Self { url, schema }
    }

    /// A migrated schema with the name that [`at`](Self::at) gives one on another server.
    pub(crate) fn named(name: &str) -> Self {
        let fixture = Self::empty(name);
        assert_eq!(fixture.venturi(&["migrate"]).code, 0);
        fixture
    }

    pub(crate) fn venturi(&self, arguments: &[&str]) -> Ended {
        self.venturi_at(&self.url, arguments)
    }

    pub(crate) fn venturi_at(&self, url: &str, arguments: &[&str]) -> Ended {
        let mut command = self.command(arguments);
        Ended::of(&command.env("DATABASE_URL", url).stdin(Stdio::null()).output().expect("the binary runs"))
    }

    /// The schema's name as an SQL identifier.
    fn quoted(&self) -> String {
        format!("\"{}\"", self.schema.replace('"', "\"\""))
    }

    /// Runs the command with this text as standard input.
    pub(crate) fn venturi_reading(&self, arguments: &[&str], text: &str) -> Ended {
        let mut command = self.command(arguments);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().expect("the binary runs");
        // Some commands end before they have read everything.
        let _ = child.stdin.take().expect("a pipe").write_all(text.as_bytes());
        Ended::of(&child.wait_with_output().expect("it ends"))
    }

    pub(crate) fn command(&self, arguments: &[&str]) -> Command {
        // Let Ctrl-C end the command. A shell may have switched that off for background processes.
        let mut command = Command::new("env");
        command.args(["--default-signal=INT", env!("CARGO_BIN_EXE_venturi")]);
        command.env("DATABASE_URL", &self.url).args(["--schema", &self.schema]).args(arguments);
        command
    }

    pub(crate) fn value<T: for<'a> FromSql<'a>>(&self, sql: &str) -> T {
        let mut client = Client::connect(&self.url, NoTls).expect("a connection");
        client.batch_execute("SET standard_conforming_strings = on").expect("a setting");
        let row = client.query_one(&sql.replace("{schema}", &self.quoted()), &[]);
        row.expect("the test's own statements are right").get(0)
    }

    pub(crate) fn run(&self, sql: &str) {
        let mut client = Client::connect(&self.url, NoTls).expect("a connection");
        client.batch_execute("SET standard_conforming_strings = on").expect("a setting");
        client.batch_execute(&sql.replace("{schema}", &self.quoted())).expect("the test's own statements are right");
    }

    /// Adds a dead job with a note that would control a terminal.
    pub(crate) fn add_dead(&self) {
        self.run(
            "INSERT INTO {schema}.finished (id, created_at, visible_at, run_count, failure_count, priority, status, outcome, \
             kind, claimed_by, payload, note) \
             VALUES (7, now(), now(), 1, 1, 1, 4, 4, 'mail', 'ada', '{\"to\":1}', E'red \\x1b[31m'); \
             SELECT setval('{schema}.job_id', greatest(nextval('{schema}.job_id'), 7))",
        );
    }
}

impl Drop for Fixture {
    fn drop(&mut self) {
        if !spare_schemas::give_back(&self.schema) {
            self.run("DROP SCHEMA IF EXISTS {schema} CASCADE");
        }
    }
}

fn shared_url() -> String {
    std::env::var("DATABASE_URL").expect("run it with scripts/test, which starts a server")
}

pub(crate) struct Ended {
    pub(crate) code: i32,
    pub(crate) out: String,
    pub(crate) err: String,
}

impl Ended {
    fn of(output: &Output) -> Self {
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        Self { code: output.status.code().unwrap_or(-1), out: text(&output.stdout), err: text(&output.stderr) }
    }

    pub(crate) fn json(&self) -> serde_json::Value {
        serde_json::from_str(&self.out).expect("one JSON document")
    }
}
