//! A queue of its own for each test, and the dashboard of it.
#![allow(dead_code, reason = "each test program uses a part of it")]

use std::time::Duration;

use axum::Router;
use axum::http::request::Parts;
use postgres::{Client, NoTls};
use test_support::spare_schemas;
use test_support::wait::TIMEOUT;
use tokio::runtime::Handle;
use tokio::task::block_in_place;
use venturi::Database;
use venturi::r#async::{Queue, migrate};
use venturi_web::Access;

/// A queue in a schema of its own, which the test has as long as this value.
pub(crate) struct Fixture {
    url: String,
    pub(crate) schema: String,
    pub(crate) queue: Queue,
    /// False if another fixture has the schema.
    is_owner: bool,
}

impl Fixture {
    /// A migrated schema, which an earlier test may have used.
    pub(crate) fn new() -> Self {
        let schema = block_in_place(|| {
            let mut client = Client::connect(&shared_url(), NoTls).expect("a connection");
            spare_schemas::take(&mut client, |name| {
                Handle::current().block_on(migrate(&database(&shared_url(), name))).expect("tables");
            })
        });
        Self::in_schema(schema)
    }

    /// A fixture without tables.
    pub(crate) fn empty(name: &str) -> Self {
        Self::in_schema(format!("web_{name}_{}", std::process::id()))
    }

    fn in_schema(schema: String) -> Self {
        let url = shared_url();
        let queue = Queue::builder(&database(&url, &schema)).timeout(TIMEOUT).lazy();
        Self { url, schema, queue, is_owner: true }
    }

    /// The same fixture with a queue on this database, whose calls fail after `timeout`.
    pub(crate) fn over(&self, database: &Database, timeout: Duration) -> Self {
        Self {
            url: self.url.clone(),
            schema: self.schema.clone(),
            queue: Queue::builder(database).timeout(timeout).lazy(),
            is_owner: false,
        }
    }

    /// The same schema over sessions with these settings, such as `-c role=ada`.
    pub(crate) fn database(&self, settings: &str) -> Database {
        let sign = if self.url.contains('?') { '&' } else { '?' };
        let settings = settings.replace(' ', "%20").replace('=', "%3D");
        database(&format!("{}{sign}options={settings}", self.url), &self.schema)
    }

    /// Executes statements that name the schema as `{schema}`.
    pub(crate) fn execute(&self, sql: &str) {
        // The blocking client has a runtime of its own.
        block_in_place(|| {
            let mut client = Client::connect(&self.url, NoTls).expect("a connection");
            client.batch_execute("SET standard_conforming_strings = on").expect("a setting");
            client.batch_execute(&sql.replace("{schema}", &self.schema)).expect("the test's own statements are right");
        });
    }

    /// The first column of a query, which has to be text.
    pub(crate) fn texts(&self, sql: &str) -> Vec<String> {
        block_in_place(|| {
            let mut client = Client::connect(&self.url, NoTls).expect("a connection");
            let rows =
                client.query(&sql.replace("{schema}", &self.schema), &[]).expect("the test's own query is right");
            rows.iter().map(|row| row.get(0)).collect()
        })
    }

    pub(crate) fn router(&self) -> Router {
        Router::new().nest_service("/admin/queue", venturi_web::router(self.queue.clone(), access))
    }
}

/// The header `x-user` names a viewer or an operator. A stranger has none.
pub(crate) fn access(request: &Parts) -> Access {
    match request.headers.get("x-user").and_then(|user| user.to_str().ok()) {
        Some("viewer") => Access::look(),
        Some("guest") => Access::look().without_payloads(),
        Some("secretive") => Access::act("secretive").without_payloads(),
        Some(user) => Access::act(user),
        None => Access::nothing(),
    }
}

impl Drop for Fixture {
    fn drop(&mut self) {
        if self.is_owner && !spare_schemas::give_back(&self.schema) {
            self.execute("DROP SCHEMA IF EXISTS {schema} CASCADE");
        }
    }
}

fn shared_url() -> String {
    std::env::var("DATABASE_URL").expect("run it with scripts/with-server")
}

fn database(url: &str, schema: &str) -> Database {
    Database::new(url).expect("a server").schema(schema).expect("a name")
}
