//! A job as plain values, for database clients that this crate doesn't support itself.

use std::time::UNIX_EPOCH;

use crate::connection::database::Database;
use crate::error::Error;
use crate::job::submit::{NewJob, Submit};
use crate::job::task::Task;
use crate::limits::MAX_PAYLOAD;
use crate::sql::text::render;

/// The order of the arguments that [`Prepared::sql`] takes. The rest of the call depends on the job.
const CALL: &str = "SELECT {schema}.enqueue(kind => $1::text, payload => $2::text::json, priority => $3::int, \
                    delay => $4::float8, dedup_key => $5::text, due_at => to_timestamp($6::float8)";

/// The arguments of the SQL function `enqueue`, to call it through sqlx, diesel, SeaORM or any other client.
///
/// [`Submit::prepare`] returns it. If you call the function in a transaction, the job is there when the transaction
/// commits, and the commit wakes waiting workers.
///
/// ```
/// # use serde::{Deserialize, Serialize};
/// # #[derive(Serialize, Deserialize)]
/// # struct Remind { who: String }
/// # impl venturi::Task for Remind { const KIND: &'static str = "remind"; type Carry = (); }
/// use venturi::{Database, Submit};
///
/// let database = Database::new("postgres://localhost/app")?;
/// let remind = Remind { who: "Ada".into() };
/// let job = Submit::new(&remind).prepare()?;
/// assert!(job.sql(&database).starts_with(r#"SELECT "venturi".enqueue(kind => $1::text, "#));
/// assert_eq!((job.kind(), job.payload(), job.priority()), ("remind", r#"{"who":"Ada"}"#, 1));
/// assert_eq!((job.delay(), job.dedup_key(), job.due_at()), (0.0, None, None));
/// // With sqlx:
/// // let id: i64 = sqlx::query_scalar(&job.sql(&database)).bind(job.kind()).bind(job.payload())
/// //     .bind(job.priority()).bind(job.delay()).bind(job.dedup_key()).bind(job.due_at())
/// //     .fetch_one(&mut *transaction).await?;
/// # Ok::<(), venturi::Error>(())
/// ```
///
/// A pending job with the same dedup key is replaced by the new one. The task's own `merge` is not called, because the
/// database can't run Rust code.
///
/// For a two-phase commit write the call yourself, with `notify => false`. PostgreSQL refuses `PREPARE TRANSACTION`
/// after a notification.
#[derive(Clone, Debug)]
pub struct Prepared {
    job: NewJob,
}

impl<T: Task> Submit<'_, T> {
    /// Returns the job as plain values, to enqueue it through any database client.
    ///
    /// # Errors
    /// [`ErrorKind::Payload`](crate::ErrorKind::Payload) when the task can't be written as JSON of at most 1 MB.
    /// [`ErrorKind::DedupKey`](crate::ErrorKind::DedupKey) when its key is not valid.
    /// [`ErrorKind::Config`](crate::ErrorKind::Config) when its kind or trace context is not valid.
    pub fn prepare(self) -> Result<Prepared, Error> {
        let (job, _task) = self.into_job(MAX_PAYLOAD)?;
        Ok(Prepared { job })
    }
}

impl Prepared {
    /// The statement that enqueues the job. It returns one row with one column, the job's `id`, a `bigint`.
    ///
    /// Its parameters `$1` to `$6` are the values below, in their order. After them come the [`trace`](Self::trace), the
    /// [`once_key`](Self::once_key) and the [`lane`](Self::lane), if the job has them.
    #[must_use]
    pub fn sql(&self, database: &Database) -> String {
        let NewJob { start_within, once, trace, lane, .. } = &self.job;
        let mut sql = render(CALL, database.schema_name());
        if let Some(seconds) = start_within {
            sql.push_str(&format!(", start_within => {seconds}"));
        }
        if let Some(once) = once {
            let nth = if trace.is_some() { 8 } else { 7 };
            sql.push_str(&format!(", once_key => ${nth}::text, once_for => {}", once.period));
        }
        if lane.is_some() {
            let nth = 7 + usize::from(trace.is_some()) + usize::from(once.is_some());
            sql.push_str(&format!(", lane => ${nth}::text"));
        }
        sql.push_str(") AS id");
        if trace.is_some() {
            // It makes the transaction's setting before `enqueue` reads it.
            sql.push_str(" FROM pg_catalog.set_config('venturi.trace', $7::text, true)");
        }
        sql
    }

    /// `$1`, text: the task's kind.
    #[must_use]
    pub fn kind(&self) -> &str {
        &self.job.kind
    }

    /// `$2`, text: the task as JSON.
    #[must_use]
    pub fn payload(&self) -> &str {
        self.job.payload.get()
    }

    /// `$3`, a 32-bit integer: 0 high, 1 normal, 2 low.
    #[must_use]
    pub fn priority(&self) -> i32 {
        self.job.priority.code().into()
    }

    /// `$4`, a 64-bit float: the delay in seconds. 0 means that the job is due at once.
    #[must_use]
    pub fn delay(&self) -> f64 {
        self.job.delay
    }

    /// `$5`, text or NULL: the dedup key.
    #[must_use]
    pub fn dedup_key(&self) -> Option<&str> {
        self.job.dedup_key.as_deref()
    }

    /// `$6`, a 64-bit float or NULL: when the job is due, in seconds since 1970. Used instead of a delay.
    #[must_use]
    pub fn due_at(&self) -> Option<f64> {
        self.job.due_at.map(|at| at.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs_f64())
    }

    /// `$7`, text: the trace context. `None` means that the statement has no parameter for it.
    ///
    /// It becomes the transaction's setting `venturi.trace`. So later jobs in the same transaction have it as well,
    /// unless they have their own.
    #[must_use]
    pub fn trace(&self) -> Option<&str> {
        self.job.trace.as_deref()
    }

    /// The next parameter, text: the key of [`Submit::once`]. `None` means that the statement has no parameter for it.
    #[must_use]
    pub fn once_key(&self) -> Option<&str> {
        self.job.once.as_ref().map(|once| &*once.key)
    }

    /// The last parameter, text: the job's [lane](Task::lane). `None` means that the statement has no parameter for it.
    #[must_use]
    pub fn lane(&self) -> Option<&str> {
        self.job.lane.as_deref()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use serde::Deserialize;

    use super::*;
    use crate::job::task::Priority;

    #[derive(serde::Serialize, Deserialize)]
    struct PageTask(u8);

    impl Task for PageTask {
        const KIND: &'static str = "page";
        type Carry = ();
    }

    #[test]
    fn a_prepared_job_has_everything_that_it_was_submitted_with() {
        let submit = || Submit::from(PageTask(7)).dedup_key("k").priority(Priority::Low);
        let job = submit().delay(Duration::from_millis(1_500)).prepare().unwrap();
        assert_eq!((job.kind(), job.payload(), job.priority()), ("page", "7", 2));
        assert_eq!((job.delay(), job.dedup_key(), job.due_at()), (1.5, Some("k"), None));
        let job = submit().due_at(UNIX_EPOCH + Duration::from_millis(4_102_444_800_250)).prepare().unwrap();
        assert_eq!((job.delay(), job.due_at()), (0.0, Some(4_102_444_800.25)));
    }

    #[test]
    fn the_statement_is_one_of_the_databases_schema() {
        let database = Database::new("host=localhost").unwrap().schema("a\"b").unwrap();
        let sql = Submit::from(PageTask(7)).prepare().unwrap().sql(&database);
        assert!(sql.starts_with("SELECT \"a\"\"b\".enqueue("), "{sql}");
        assert!((1..=6).all(|nth| sql.contains(&format!("${nth}::"))) && !sql.contains("$7"), "{sql}");
        let job = Submit::from(PageTask(7)).trace("t").prepare().unwrap();
        assert!(job.sql(&database).starts_with(&sql) && job.sql(&database).contains("$7::text"));
        assert_eq!(job.trace(), Some("t"));
        let hour = Duration::from_secs(3_600);
        let job = || Submit::from(PageTask(7)).once("k", hour).start_within(hour / 2_000);
        let sql = job().prepare().unwrap().sql(&database);
        assert!(sql.contains(", start_within => 1.8, once_key => $7::text, once_for => 3600) AS id"), "{sql}");
        let job = job().trace("t").prepare().unwrap();
        assert!(job.sql(&database).contains("once_key => $8::text") && job.sql(&database).contains("$7::text, true"));
        assert_eq!((job.once_key(), job.lane()), (Some("k"), None));
        let job = Submit::from(PageTask(7)).once("k", hour).trace("t").lane("x").prepare().unwrap();
        assert!(job.sql(&database).contains("lane => $9::text) AS id"));
        assert_eq!(job.lane(), Some("x"));
    }
}
