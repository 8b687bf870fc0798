//! A queue of its own for each test, and the dashboard of it.
#![allow(dead_code, reason = "each test program uses a part of it")]

use std::time::Duration;

use axum::Router;
use axum::http::request::Parts;
use postgres::{Client, NoTls};
use test_support::wait::PATIENCE;
use venturi::Database;
use venturi::r#async::{Queue, migrate};
use venturi_web::Access;

/// A queue in a schema of its own, which is dropped with this value.
pub(crate) struct Place {
    url: String,
    pub(crate) schema: String,
    pub(crate) queue: Queue,
}

impl Place {
    pub(crate) async fn new(name: &str) -> Self {
        let place = Self::empty(name);
        migrate(&place.database("")).await.expect("tables");
        place
    }

    /// A place without tables.
    pub(crate) fn empty(name: &str) -> Self {
        let url = std::env::var("DATABASE_URL").expect("run it with scripts/with-server");
        let schema = format!("web_{name}_{}", std::process::id());
        let database = Database::new(&url).expect("a server").schema(&schema).expect("a name");
        Self { url, schema, queue: Queue::builder(&database).timeout(PATIENCE).lazy() }
    }

    /// The same place with a queue on this database, whose calls fail after `timeout`.
    pub(crate) fn over(&self, database: &Database, timeout: Duration) -> Self {
        Self {
            url: self.url.clone(),
            schema: self.schema.clone(),
            queue: Queue::builder(database).timeout(timeout).lazy(),
        }
    }

    /// The same schema over sessions with these settings, such as `-c role=ada`.
    pub(crate) fn database(&self, settings: &str) -> Database {
        let sign = if self.url.contains('?') { '&' } else { '?' };
        let settings = settings.replace(' ', "%20").replace('=', "%3D");
        let url = format!("{}{sign}options={settings}", self.url);
        Database::new(&url).expect("a server").schema(&self.schema).expect("a name")
    }

    /// Executes statements that name the schema as `{schema}`.
    pub(crate) fn execute(&self, sql: &str) {
        // The blocking client has a runtime of its own.
        tokio::task::block_in_place(|| {
            let mut client = Client::connect(&self.url, NoTls).expect("a connection");
            client.batch_execute(&sql.replace("{schema}", &self.schema)).expect("the test's own statements are right");
        });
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

impl Drop for Place {
    fn drop(&mut self) {
        self.execute("DROP SCHEMA IF EXISTS {schema} CASCADE");
    }
}
