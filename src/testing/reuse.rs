//! One schema for all plays of a crash test. To empty it costs a fraction of a new one.
//!
//! It gets a new name for each play. A scenario may keep its data elsewhere under that name, or
//! leave a worker or a pool running. None of these must reach the next play.

use super::schema::{TestSchema, new_name};
use super::statements::values;
use crate::connection::database::Database;
use crate::error::Error;

const MEMBERS: &str = include_str!("reuse/members.sql");
const FINGERPRINT: &str = include_str!("reuse/fingerprint.sql");
const LOCK: &str = include_str!("reuse/lock.sql");
const DROP_ADDED: &str = include_str!("reuse/drop_added.sql");
const EMPTY: &str = include_str!("reuse/empty.sql");
const RENAME: &str = include_str!("reuse/rename.sql");

/// On Citus, a schema also has sequences and functions on other servers, so it is not used again.
const HAS_CITUS: &str = "SELECT to_regclass('pg_dist_node') IS NOT NULL";

/// Gives each play a schema that is like a new one.
pub(super) struct ReusedSchema {
    database: Database,
    last: Option<Used>,
}

/// The schema of the last play.
struct Used {
    schema: TestSchema,
    /// What [`MEMBERS`] and [`FINGERPRINT`] said before that play. `None` on Citus.
    before: Option<(String, String)>,
}

impl ReusedSchema {
    pub(super) fn within(database: &Database) -> Self {
        Self { database: database.clone(), last: None }
    }

    /// The database of the next play. Its schema lasts until the next call, or the drop of `self`.
    pub(super) fn next(&mut self) -> Result<Database, Error> {
        let used = match self.last.take().and_then(Used::emptied) {
            Some(emptied) => emptied,
            None => Used::new(&self.database)?,
        };
        Ok(self.last.insert(used).schema.database())
    }
}

impl Used {
    fn new(database: &Database) -> Result<Self, Error> {
        let schema = TestSchema::within(database)?;
        let questions = script(schema.name(), &[HAS_CITUS, MEMBERS, FINGERPRINT]);
        let before = match <[String; 3]>::try_from(values(&schema.database(), &questions)?) {
            Ok([has_citus, members, fingerprint]) if has_citus == "f" => Some((members, fingerprint)),
            _ => None,
        };
        Ok(Self { schema, before })
    }

    /// `None` means that something of the last play would be left: a lock, or a change of venturi's
    /// own tables and functions. The schema is dropped then.
    fn emptied(mut self) -> Option<Self> {
        let (members, before) = self.before.take()?;
        let name = new_name();
        let renamed = self.schema.database().schema(&name).ok()?;
        let reset = script(self.schema.name(), &[LOCK, DROP_ADDED, FINGERPRINT, EMPTY, RENAME]);
        let reset = reset.replace("{members}", &members).replace("{new_name}", &name);
        let fingerprints = values(&renamed, &format!("{reset};\n{}", script(&name, &[FINGERPRINT]))).ok()?;
        self.schema.follow_rename(renamed);
        let [after_the_play, now] = <[String; 2]>::try_from(fingerprints).ok()?;
        (after_the_play == before).then_some(Self { schema: self.schema, before: Some((members, now)) })
    }
}

/// The name of a test schema needs no quotes.
fn script(schema: &str, statements: &[&str]) -> String {
    statements.join(";\n").replace("{schema}", schema)
}
