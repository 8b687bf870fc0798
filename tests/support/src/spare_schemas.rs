//! The pool of migrated schemas, which all test programs of a run share. To make and drop a schema
//! costs more than the rest of a usual test.
//!
//! The pool is a folder, with a file for each schema that no test is using. Whoever renames the
//! file has the schema. It is used again only if its last test has changed no definition of
//! venturi's, and has no connection left. Without that folder, as under `cargo test`, each schema
//! is a new one.

use std::collections::BTreeMap;
use std::fs;
use std::hash::{BuildHasher, RandomState};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use postgres::{Client, SimpleQueryMessage};

/// Names the folder of the pool.
pub const POOL_VARIABLE: &str = "VENTURI_SCHEMA_POOL";

/// The names of its schemas begin with this. So `TestSchema::drop_leftovers` finds those that an
/// interrupted run has left on a user's server.
const PREFIX: &str = "venturi_test_";

// A `CrashTest` uses its schema again in the same way.
const FINGERPRINT: &str = include_str!("../../../src/testing/reuse/fingerprint.sql");
const MEMBERS: &str = include_str!("../../../src/testing/reuse/members.sql");
const DROP_ADDED: &str = include_str!("../../../src/testing/reuse/drop_added.sql");
const EMPTY: &str = include_str!("../../../src/testing/reuse/empty.sql");

/// The application names of a test's workers and queues begin with its schema.
const CONNECTIONS: &str = "SELECT FROM pg_stat_get_activity(NULL) WHERE starts_with(application_name, '{schema}')";

/// Returns the name of a schema that is like a newly migrated one. If the pool has none, `migrate`
/// gets the name for a new one.
pub fn take(client: &mut Client, migrate: impl FnOnce(&str)) -> String {
    let schema = take_from_pool(client).unwrap_or_else(|| {
        let name = new_name();
        migrate(&name);
        name
    });
    if let Some(state) = folder().and_then(|_| run(client, &schema, &[MEMBERS, FINGERPRINT])) {
        in_use().insert(schema.clone(), state.join("\n"));
    }
    schema
}

/// A name that no schema has.
pub fn new_name() -> String {
    format!("{PREFIX}{:016x}", RandomState::new().hash_one(PREFIX))
}

/// No other test gets this schema, because something may still write to it after its test.
pub fn retire(schema: &str) {
    in_use().remove(schema);
}

/// Ends the use of a schema. Returns false if the caller must drop it.
pub fn give_back(schema: &str) -> bool {
    let (Some(folder), Some(state)) = (folder(), in_use().remove(schema)) else { return false };
    if std::thread::panicking() {
        return false;
    }
    // Others must not see the file before it is whole.
    let draft = folder.join(format!("draft_{schema}"));
    fs::write(&draft, state).and_then(|()| fs::rename(&draft, folder.join(schema))).is_ok()
}

/// Drops the schemas of a pool, after its last test.
pub fn drop_all(client: &mut Client, folder: &Path) {
    for schema in names_in(folder) {
        drop_schema(client, &schema);
    }
}

/// Leaves the schema behind if a session keeps it locked, because that fails no test.
pub fn drop_schema(client: &mut Client, schema: &str) {
    let _ = client.batch_execute(&format!("SET LOCAL lock_timeout = '5s'; DROP SCHEMA IF EXISTS {schema} CASCADE"));
}

fn take_from_pool(client: &mut Client) -> Option<String> {
    let folder = folder()?;
    for schema in names_in(&folder) {
        let file = folder.join(&schema);
        // Only one test can rename the file.
        let taken = folder.join(format!("taken_{schema}"));
        if fs::rename(&file, &taken).is_err() {
            continue;
        }
        if has_connections(client, &schema) {
            // They are probably closing, so a later test can have the schema.
            fs::rename(&taken, &file).ok()?;
            continue;
        }
        if empty_if_unchanged(client, &schema, &fs::read_to_string(&taken).ok()?) {
            fs::remove_file(&taken).ok()?;
            return Some(schema);
        }
        drop_schema(client, &schema);
    }
    None
}

fn has_connections(client: &mut Client, schema: &str) -> bool {
    !client.query_typed(&CONNECTIONS.replace("{schema}", schema), &[]).is_ok_and(|rows| rows.is_empty())
}

/// Returns true if the schema is as its state says, and is empty now.
fn empty_if_unchanged(client: &mut Client, schema: &str, state: &str) -> bool {
    let Some((members, before)) = state.split_once('\n') else { return false };
    run(client, schema, &[&DROP_ADDED.replace("{members}", members), FINGERPRINT]).is_some_and(|now| now == [before])
        && run(client, schema, &[EMPTY]).is_some()
}

/// Returns the first value of each row. `None` means that a statement has failed.
fn run(client: &mut Client, schema: &str, statements: &[&str]) -> Option<Vec<String>> {
    let messages = client.simple_query(&statements.join(";\n").replace("{schema}", schema)).ok()?;
    let value = |message: &SimpleQueryMessage| match message {
        SimpleQueryMessage::Row(row) => row.get(0).map(str::to_owned),
        _ => None,
    };
    Some(messages.iter().filter_map(value).collect())
}

fn folder() -> Option<PathBuf> {
    std::env::var_os(POOL_VARIABLE).map(PathBuf::from)
}

fn names_in(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let names = entries.filter_map(|entry| entry.file_name().into_string().ok());
    names.filter(|name| name.starts_with(PREFIX)).collect()
}

/// The schemas of this program that may go back to the pool, with their state from the start of
/// their tests: a line for [`MEMBERS`], and one for [`FINGERPRINT`].
fn in_use() -> MutexGuard<'static, BTreeMap<String, String>> {
    static IN_USE: Mutex<BTreeMap<String, String>> = Mutex::new(BTreeMap::new());
    IN_USE.lock().unwrap_or_else(PoisonError::into_inner)
}
