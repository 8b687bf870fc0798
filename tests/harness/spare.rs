//! A [`TestSchema`] from the pool in `tests/support/src/spare_schemas.rs`.

use std::ops::Deref;

use postgres::{Client, NoTls};
use test_support::spare_schemas;
use venturi::Database;
use venturi::testing::TestSchema;

use super::fixture::url;

/// A schema on the shared server that is like a newly migrated one.
pub(crate) struct SpareSchema(TestSchema);

impl SpareSchema {
    pub(crate) fn new() -> Self {
        let mut client = Client::connect(&url(), NoTls).expect("a connection");
        Self::named(&spare_schemas::take(&mut client, migrate))
    }

    /// One that no other test has used or will use, for a test that reads the server's counters.
    pub(crate) fn fresh() -> Self {
        let name = spare_schemas::new_name();
        migrate(&name);
        Self::named(&name)
    }

    fn named(name: &str) -> Self {
        Self(TestSchema::existing(&database(name)).expect("a schema"))
    }
}

impl Deref for SpareSchema {
    type Target = TestSchema;

    fn deref(&self) -> &TestSchema {
        &self.0
    }
}

impl Drop for SpareSchema {
    fn drop(&mut self) {
        if spare_schemas::give_back(self.name()) {
            return;
        }
        // The blocking client would panic on a thread of tokio's.
        std::thread::scope(|scope| {
            scope.spawn(|| {
                let Ok(mut client) = Client::connect(&url(), NoTls) else { return };
                spare_schemas::drop_schema(&mut client, self.name());
            });
        });
    }
}

fn migrate(schema: &str) {
    venturi::blocking::migrate(&database(schema)).expect("migrating an empty schema");
}

/// The names of its connections begin with the schema, by which the pool finds them.
fn database(schema: &str) -> Database {
    let url = url();
    let joint = if url.contains('?') { '&' } else { '?' };
    Database::new(&format!("{url}{joint}application_name={schema}_spare"))
        .and_then(|it| it.schema(schema))
        .expect("a DSN")
}
