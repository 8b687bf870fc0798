//! A [`TestSchema`] that an earlier test may have used, by the rules in `tests/support/src/spare_schemas.rs`.

use std::collections::VecDeque;
use std::ops::Deref;
use std::sync::{Mutex, MutexGuard, PoisonError};

use postgres::{Client, NoTls};
use test_support::spare_schemas::{empty_if_unchanged, fingerprint, is_left};
use venturi::Database;
use venturi::testing::TestSchema;

use super::place::{fresh_name, url};

/// A schema on the shared server that is like a newly migrated one.
pub(crate) struct SpareSchema(Option<Entry>);

struct Entry {
    schema: TestSchema,
    /// The application name of the connections of its database.
    name: String,
    /// From the start of the test. A schema without one is not used again.
    fingerprint: Option<String>,
}

struct Pool {
    in_use: usize,
    spare: VecDeque<Entry>,
}

impl SpareSchema {
    pub(crate) fn new() -> Self {
        let mut client = Client::connect(&url(), NoTls).expect("a connection");
        let mut entry = take(&mut client).unwrap_or_else(migrate);
        entry.fingerprint = fingerprint(&mut client, entry.schema.name()).ok();
        pool().in_use += 1;
        Self(Some(entry))
    }

    /// One that no other test has used or will use, for a test that reads the server's counters.
    pub(crate) fn fresh() -> Self {
        let entry = migrate();
        pool().in_use += 1;
        Self(Some(entry))
    }
}

impl Deref for SpareSchema {
    type Target = TestSchema;

    fn deref(&self) -> &TestSchema {
        &self.0.as_ref().expect("only the drop takes it").schema
    }
}

impl Drop for SpareSchema {
    fn drop(&mut self) {
        let kept = self.0.take().filter(|entry| entry.fingerprint.is_some() && !std::thread::panicking());
        let mut pool = pool();
        pool.spare.extend(kept);
        pool.in_use -= 1;
        // This may be the last test, and nothing must stay in the user's database.
        let rest = if pool.in_use == 0 { std::mem::take(&mut pool.spare) } else { VecDeque::new() };
        drop(pool);
        drop(rest);
    }
}

fn take(client: &mut Client) -> Option<Entry> {
    let entry = pool().spare.pop_front()?;
    if !is_left(client, &entry.name) {
        // Its connections may still be closing. If no test is left to remove it later, it goes now.
        let mut pool = pool();
        if pool.in_use > 0 {
            pool.spare.push_back(entry);
        }
        return None;
    }
    let schema = entry.schema.name();
    // The tests of steps add this table and change nothing else.
    client.batch_execute(&format!("SET lock_timeout = '1s'; DROP TABLE IF EXISTS {schema}.effect")).ok()?;
    empty_if_unchanged(client, schema, entry.fingerprint.as_deref()?).then_some(entry)
}

fn migrate() -> Entry {
    let (url, name) = (url(), fresh_name("spare"));
    let joint = if url.contains('?') { '&' } else { '?' };
    let database = Database::new(&format!("{url}{joint}application_name={name}")).expect("a DSN");
    Entry { schema: TestSchema::within(&database).expect("a schema"), name, fingerprint: None }
}

fn pool() -> MutexGuard<'static, Pool> {
    static POOL: Mutex<Pool> = Mutex::new(Pool { in_use: 0, spare: VecDeque::new() });
    POOL.lock().unwrap_or_else(PoisonError::into_inner)
}
