//! A schema for one test.

use std::time::Duration;

use log::Level;

use crate::connection::database::Database;
use crate::error::Error;
use crate::job::filter::JobFilter;
use crate::job::info::JobInfo;
use crate::job::task::Task;
use crate::panic_boundary::log_safely;
#[cfg(feature = "schedules")]
use crate::testing::statements::fire_schedule;
use crate::testing::statements::{check_schema, execute, migrate, wait_for_jobs};
use crate::worker::builder::random_seed;

use super::advance;
use super::expected::Expected;

/// The names of all test schemas begin with this.
const PREFIX: &str = "venturi_test_";

/// A schema with venturi's tables, for one test.
///
/// Dropping this value drops the schema that it has created, with everything in it, also when the
/// test panics. Each test can have a schema of its own, so tests can run at the same time in one
/// database.
///
/// Drop workers and queues first. They can't work without the schema, and an open transaction delays the drop by up to
/// 5 seconds.
///
/// A test that is killed, or that has lost its server, leaves its schema behind.
/// [`drop_leftovers`](Self::drop_leftovers) removes these schemas. Their names begin with `venturi_test_`.
///
/// ```no_run
/// use venturi::testing::TestSchema;
///
/// # fn main() -> Result<(), venturi::Error> {
/// let schema = TestSchema::new()?;
/// let database = schema.database();
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct TestSchema {
    database: Database,
    /// This value has created the schema, and drops it.
    is_owner: bool,
}

impl TestSchema {
    /// Creates a schema in the database that the environment variable `DATABASE_URL` names.
    ///
    /// # Errors
    /// As [`Database::from_env`] and [`within`](Self::within).
    pub fn new() -> Result<Self, Error> {
        Self::within(&Database::from_env()?)
    }

    /// Creates a schema in this database. The schema that `database` has is not used.
    ///
    /// # Errors
    /// As the front-ends' `migrate`. The role needs the privilege to create schemas.
    pub fn within(database: &Database) -> Result<Self, Error> {
        let this = Self { database: database.clone().schema(&new_name())?, is_owner: true };
        migrate(&this.database)?;
        Ok(this)
    }

    /// Uses the schema that `database` names, which is migrated already, and never drops it.
    ///
    /// It is for a test with a database of its own, such as the copy of a template. Never give it
    /// the database of a live application, because [`advance`](Self::advance) changes all jobs.
    ///
    /// ```no_run
    /// use venturi::Database;
    /// use venturi::testing::TestSchema;
    ///
    /// let copy = Database::new("postgres://localhost/copy_of_the_template")?;
    /// let schema = TestSchema::existing(&copy)?;
    /// assert_eq!(schema.name(), "venturi");
    /// # Ok::<(), venturi::Error>(())
    /// ```
    ///
    /// # Errors
    /// As `Queue::connect`, such as [`ErrorKind::SchemaMissing`](crate::ErrorKind::SchemaMissing).
    pub fn existing(database: &Database) -> Result<Self, Error> {
        check_schema(database)?;
        Ok(Self::borrowing(database.clone()))
    }

    pub(super) fn borrowing(database: Database) -> Self {
        Self { database, is_owner: false }
    }

    pub(super) fn follow_rename(&mut self, renamed: Database) {
        self.database = renamed;
    }

    /// The database with this schema, for the test's queues and workers.
    #[must_use]
    pub fn database(&self) -> Database {
        self.database.clone()
    }

    /// The schema's name.
    #[must_use]
    pub fn name(&self) -> &str {
        self.database.schema_name().as_str()
    }

    /// Lets time pass for the existing jobs. Scheduled jobs and retries become due, leases and jobs expire, cooldowns end, rates
    /// allow new starts, and finished jobs grow old. Schedules come to their next time, which has moved, too.
    /// [Repeated calls](crate::Submit::once) are forgotten when their periods are over.
    ///
    /// It moves these times in the tables into the past. The database's clock does not change, and handlers see the real
    /// time.
    ///
    /// Call it while no worker runs. A running worker renews its leases by the real time, and may notice due jobs up to
    /// half a minute late.
    ///
    /// # Errors
    /// When the server could not be reached, or rejects the statement, as it does for more than 1,000 years. Nothing
    /// has moved then.
    pub fn advance(&self, time: Duration) -> Result<(), Error> {
        execute(&self.database, &advance::script(&self.database.schema_name().quoted(), time))
    }

    /// Stores the job that a schedule has at this time, past or future, even if it has none then. So a test can check what
    /// the handler does with [`scheduled_for`](crate::Context::scheduled_for).
    ///
    /// # Errors
    /// When there is no such schedule, or when the server could not be reached.
    #[cfg(feature = "schedules")]
    #[cfg_attr(docsrs, doc(cfg(feature = "schedules")))]
    pub fn fire_schedule(&self, name: &str, at: impl Into<std::time::SystemTime>) -> Result<(), Error> {
        fire_schedule(&self.database, name, at.into())
    }

    /// All jobs that match, newest first.
    ///
    /// # Errors
    /// As `Queue::jobs`.
    pub fn jobs(&self, filter: JobFilter) -> Result<Vec<JobInfo>, Error> {
        wait_for_jobs(&self.database, filter)
    }

    /// Checks that the expected jobs have been enqueued.
    ///
    /// ```no_run
    /// # use serde::{Deserialize, Serialize};
    /// # #[derive(Serialize, Deserialize)]
    /// # struct Remind { who: String }
    /// # impl venturi::Task for Remind { const KIND: &'static str = "remind"; type Carry = (); }
    /// # use venturi::testing::{Expected, TestSchema};
    /// # use std::time::Duration;
    /// # fn main() -> Result<(), venturi::Error> {
    /// # let schema = TestSchema::new()?;
    /// let hour = Duration::from_secs(3_600);
    /// schema.assert_enqueued(&Expected::<Remind>::new().matching(|it| it.who == "Ada").due_in(hour).times(1));
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Panics
    /// When they have not, with a list of all jobs of this kind. Also when the jobs can't be read.
    #[track_caller]
    pub fn assert_enqueued<T: Task>(&self, expected: &Expected<'_, T>) {
        let problem = match self.jobs(JobFilter::new().kind(T::KIND)) {
            Ok(jobs) => expected.check(&jobs).err(),
            Err(error) => Some(error.to_string()),
        };
        if let Some(problem) = problem {
            panic!("{problem}");
        }
    }

    /// Drops all test schemas of this database that killed tests have left behind.
    ///
    /// Call it while no test runs, because it also drops schemas in use.
    ///
    /// # Errors
    /// When the server could not be reached, or rejects the statement. Nothing was dropped then.
    pub fn drop_leftovers(database: &Database) -> Result<(), Error> {
        let drop_all = format!(
            "DO $$ DECLARE name text; BEGIN \
             FOR name IN SELECT nspname FROM pg_namespace WHERE nspname ~ '^{PREFIX}[0-9a-f]{{16}}$' LOOP \
             EXECUTE format('DROP SCHEMA %I CASCADE', name); END LOOP; END $$"
        );
        execute(database, &drop_all)
    }
}

pub(super) fn new_name() -> String {
    format!("{PREFIX}{:016x}", random_seed())
}

impl Drop for TestSchema {
    fn drop(&mut self) {
        if !self.is_owner {
            return;
        }
        let drop_it = format!("DROP SCHEMA IF EXISTS {} CASCADE", self.database.schema_name().quoted());
        if let Err(error) = execute(&self.database, &drop_it) {
            // Don't panic. The test may be panicking already, and a second panic would end the process.
            log_safely(Level::Warn, format_args!("the schema {} is left behind: {error}", self.name()));
        }
    }
}
