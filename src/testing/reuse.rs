//! One schema for all plays of a crash test. To empty it costs a fraction of a new one.

use std::sync::{Arc, Weak};
use std::thread;
use std::time::Duration;

use super::schema::TestSchema;
use super::statements::values;
use crate::connection::database::Database;
use crate::error::Error;
use crate::job::crash::Crashes;

const FINGERPRINT: &str = include_str!("reuse/fingerprint.sql");
const MEMBERS: &str = include_str!("reuse/members.sql");
const DROP_ADDED: &str = include_str!("reuse/drop_added.sql");
const EMPTY: &str = include_str!("reuse/empty.sql");

/// On Citus, a schema also has sequences on other servers, which [`EMPTY`] would not restart.
const HAS_CITUS: &str = "SELECT to_regclass('pg_dist_node') IS NOT NULL";

/// The thread of a queue ends a moment after the queue is dropped. So many looks wait for that.
const LOOKS: u32 = 100;
const PAUSE: Duration = Duration::from_millis(1);

/// Gives each play a schema that is like a new one.
pub(super) struct ReusedSchema {
    database: Database,
    last: Option<Used>,
}

/// The schema of the last play.
struct Used {
    schema: TestSchema,
    /// Each queue and worker of that play keeps this alive.
    crashes: Weak<Crashes>,
    /// What [`MEMBERS`] and [`FINGERPRINT`] said before that play. `None` on Citus.
    before: Option<(String, String)>,
}

impl ReusedSchema {
    pub(super) fn within(database: &Database) -> Self {
        Self { database: database.clone(), last: None }
    }

    /// The schema for a play, whose workers crash by this plan.
    pub(super) fn for_play(&mut self, crashes: &Arc<Crashes>) -> Result<TestSchema, Error> {
        let schema = match self.last.take().and_then(Used::emptied) {
            Some(schema) => schema,
            None => TestSchema::within(&self.database)?,
        };
        let before = match &run(&schema, &[HAS_CITUS, MEMBERS, FINGERPRINT])?[..] {
            [has_citus, members, fingerprint] if has_citus == "f" => Some((members.clone(), fingerprint.clone())),
            _ => None,
        };
        let mut database = schema.database();
        database.crashes = Some(Arc::clone(crashes));
        self.last = Some(Used { schema, crashes: Arc::downgrade(crashes), before });
        Ok(TestSchema::borrowing(database))
    }
}

impl Used {
    /// `None` means that something of the last play would be left: a worker, a lock, or a change of
    /// venturi's own tables and functions. The schema is dropped then.
    fn emptied(self) -> Option<TestSchema> {
        let (members, before) = self.before.as_ref()?;
        if !self.has_lost_its_users() {
            return None;
        }
        let now = run(&self.schema, &[&DROP_ADDED.replace("{members}", members), FINGERPRINT, EMPTY]).ok()?;
        (now.first() == Some(before)).then_some(self.schema)
    }

    fn has_lost_its_users(&self) -> bool {
        for _ in 0..LOOKS {
            if self.crashes.strong_count() == 0 {
                return true;
            }
            #[expect(clippy::disallowed_methods, reason = "the test kit blocks its caller")]
            thread::sleep(PAUSE);
        }
        false
    }
}

/// The name of a test schema needs no quotes.
fn run(schema: &TestSchema, statements: &[&str]) -> Result<Vec<String>, Error> {
    values(&schema.database(), &statements.join(";\n").replace("{schema}", schema.name()))
}
