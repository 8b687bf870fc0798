//! A job as plain values, for database clients that this crate doesn't support itself.

use std::time::UNIX_EPOCH;

use serde_json::json;

use crate::connection::database::Database;
use crate::error::{Error, ErrorKind};
use crate::job::submit::{NewJob, Submit};
use crate::job::task::Task;
use crate::limits::MAX_PAYLOAD;
use crate::queue::raw_job::OnDuplicate;
use crate::sql::param::Stamp;
use crate::sql::text::render;

/// All options travel in one parameter, so a caller can leave none out. The function takes the trace from a setting, which is put back
/// afterwards. `OFFSET 0` keeps these steps in their order.
const STATEMENT: &str = "\
SELECT CASE WHEN set_config('venturi.trace', e.before, true) IS NOT NULL THEN e.id END AS id
FROM (
  SELECT j.before, {schema}.enqueue(
    kind => j.kind, payload => j.payload::json, priority => j.priority, delay => j.delay, due_at => j.due_at, lane => j.lane,
    dedup_key => j.dedup_key, on_duplicate => j.on_duplicate, start_within => j.start_within, once_key => j.once_key,
    once_for => j.once_for, until_ended => j.until_ended, debounce => j.debounce, debounce_at_most => j.debounce_at_most) AS id
  FROM (
    SELECT j.*, s.before
    FROM json_to_record($1::text::json) j (kind text, payload text, priority int, delay float8, due_at timestamptz, lane text,
           dedup_key text, on_duplicate text, start_within float8, once_key text, once_for float8, trace text, until_ended bool,
           debounce float8, debounce_at_most float8),
      (SELECT coalesce(current_setting('venturi.trace', true), '') OFFSET 0) s (before)
    WHERE set_config('venturi.trace', coalesce(j.trace, s.before), true) IS NOT NULL OFFSET 0) j
  OFFSET 0) e";

/// The order of the arguments that [`Prepared::sql`] takes. The rest of the call depends on the job.
const CALL: &str = "SELECT {schema}.enqueue(kind => $1::text, payload => $2::text::json, priority => $3::int, \
                    delay => $4::float8, dedup_key => $5::text, due_at => to_timestamp($6::float8)";

/// A call of the SQL function `enqueue`, for a client without a [session](crate::session).
///
/// [`Submit::prepare`] returns it. If you call the function in a transaction, the job is there when the transaction
/// commits, and the commit wakes waiting workers.
///
/// ```
/// # use serde::{Deserialize, Serialize};
/// # #[derive(Serialize, Deserialize)]
/// # struct Remind { who: String }
/// # impl venturi::Task for Remind { const KIND: &'static str = "remind"; type Carry = (); }
/// # fn example(database: &venturi::Database, client: &mut postgres::Client) -> Result<(), venturi::TaskError> {
/// use venturi::enqueue::Prepared;
/// use venturi::Submit;
///
/// let job = Submit::new(Remind { who: "Ada".into() }).prepare()?;
/// let id: i64 = client.query_one(&Prepared::statement(database), &[&job.argument()?])?.get("id");
/// # Ok(())
/// # }
/// ```
///
/// The database can't call a task's `merge`. So a job with a dedup key needs [`on_duplicate`](Self::on_duplicate).
///
/// For a two-phase commit write the call yourself, with `notify => false`. PostgreSQL rejects `PREPARE TRANSACTION`
/// after a notification.
#[derive(Clone, Debug)]
pub struct Prepared {
    job: NewJob,
    on_duplicate: Option<OnDuplicate>,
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
        Ok(Prepared { job, on_duplicate: None })
    }
}

impl Prepared {
    /// The statement, which is the same for all jobs. `$1` is the [`argument`](Self::argument), a `text`. It returns one row with the
    /// job's `id`, a `bigint`.
    #[must_use]
    pub fn statement(database: &Database) -> String {
        render(STATEMENT, database.schema_name())
    }

    /// Says what to do instead of the task's `merge`, if a job with the same dedup key is pending.
    #[must_use]
    pub fn on_duplicate(self, on_duplicate: OnDuplicate) -> Self {
        Self { on_duplicate: Some(on_duplicate), ..self }
    }

    /// The job with all its options, for the [`statement`](Self::statement) of the same version of venturi.
    ///
    /// # Errors
    /// [`ErrorKind::Merge`] when the job has a dedup key, and [`on_duplicate`](Self::on_duplicate) was not called.
    pub fn argument(&self) -> Result<String, Error> {
        let NewJob {
            kind,
            formerly: _,
            priority,
            payload,
            dedup_key,
            coalesces,
            delay,
            due_at,
            trace,
            start_within,
            once,
            debounce_at_most,
            lane,
        } = &self.job;
        let on_duplicate = match self.on_duplicate {
            None if dedup_key.is_some() => {
                let what = format!(
                    "preparing {kind}: it has a dedup key, and SQL can't call its `merge`; use `enqueue_with`, or choose `on_duplicate`"
                );
                return Err(Error::new(ErrorKind::Merge, what));
            }
            _ if *coalesces => "coalesce",
            Some(OnDuplicate::Coalesce) => "coalesce",
            None | Some(OnDuplicate::Auto) => "auto",
            Some(OnDuplicate::Replace) => "replace",
            Some(OnDuplicate::Keep) => "keep",
            Some(OnDuplicate::Independent) => "independent",
        };
        let argument = json!({
            "kind": kind, "payload": payload.get(), "priority": priority.code(), "lane": lane, "trace": trace,
            "delay": debounce_at_most.map_or(*delay, |_| 0.0), "due_at": due_at.map(|at| Stamp::from(at).to_string()), "start_within": start_within,
            "dedup_key": dedup_key, "on_duplicate": on_duplicate,
            "once_key": once.as_ref().map(|once| &once.key), "once_for": once.as_ref().map(|once| once.period),
            "until_ended": once.as_ref().map(|once| once.until_ended),
            "debounce": debounce_at_most.and(Some(delay)), "debounce_at_most": debounce_at_most,
        });
        Ok(argument.to_string())
    }
}

/// The form with six to nine parameters.
impl Prepared {
    /// The statement that enqueues the job. It returns one row with one column, the job's `id`, a `bigint`.
    /// A pending job with the same dedup key is treated as by [`OnDuplicate::Auto`].
    ///
    /// Its parameters `$1` to `$6` are the values below, in their order. After them come the [`trace`](Self::trace), the
    /// [`once_key`](Self::once_key) and the [`lane`](Self::lane), if the job has them.
    #[must_use]
    #[deprecated(note = "it is easy to lose a lane or a merge this way; use `statement` and `argument`")]
    pub fn sql(&self, database: &Database) -> String {
        let NewJob { start_within, once, trace, lane, delay, debounce_at_most, .. } = &self.job;
        let mut sql = render(CALL, database.schema_name());
        if self.job.coalesces {
            sql.push_str(", on_duplicate => 'coalesce'");
        }
        if let Some(seconds) = start_within {
            sql.push_str(&format!(", start_within => {seconds}"));
        }
        if let Some(once) = once {
            let nth = if trace.is_some() { 8 } else { 7 };
            sql.push_str(&format!(", once_key => ${nth}::text, once_for => {}", once.period));
            sql.push_str(if once.until_ended { ", until_ended => true" } else { "" });
        }
        if let Some(most) = debounce_at_most {
            sql.push_str(&format!(", debounce => {delay}, debounce_at_most => {most}"));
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
    #[deprecated(note = "it is easy to lose a lane or a merge this way; use `statement` and `argument`")]
    pub fn kind(&self) -> &str {
        &self.job.kind
    }

    /// `$2`, text: the task as JSON.
    #[must_use]
    #[deprecated(note = "it is easy to lose a lane or a merge this way; use `statement` and `argument`")]
    pub fn payload(&self) -> &str {
        self.job.payload.get()
    }

    /// `$3`, a 32-bit integer: 0 high, 1 normal, 2 low.
    #[must_use]
    #[deprecated(note = "it is easy to lose a lane or a merge this way; use `statement` and `argument`")]
    pub fn priority(&self) -> i32 {
        self.job.priority.code().into()
    }

    /// `$4`, a 64-bit float: the delay in seconds. 0 means that the job is due at once.
    #[must_use]
    #[deprecated(note = "it is easy to lose a lane or a merge this way; use `statement` and `argument`")]
    pub fn delay(&self) -> f64 {
        self.job.debounce_at_most.map_or(self.job.delay, |_| 0.0)
    }

    /// `$5`, text or NULL: the dedup key.
    #[must_use]
    #[deprecated(note = "it is easy to lose a lane or a merge this way; use `statement` and `argument`")]
    pub fn dedup_key(&self) -> Option<&str> {
        self.job.dedup_key.as_deref()
    }

    /// `$6`, a 64-bit float or NULL: when the job is due, in seconds since 1970. Used instead of a delay.
    #[must_use]
    #[deprecated(note = "it is easy to lose a lane or a merge this way; use `statement` and `argument`")]
    pub fn due_at(&self) -> Option<f64> {
        self.job.due_at.map(|at| at.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs_f64())
    }

    /// `$7`, text: the trace context. `None` means that the statement has no parameter for it.
    ///
    /// It becomes the transaction's setting `venturi.trace`. So later jobs in the same transaction have it as well,
    /// unless they have their own.
    #[must_use]
    #[deprecated(note = "it is easy to lose a lane or a merge this way; use `statement` and `argument`")]
    pub fn trace(&self) -> Option<&str> {
        self.job.trace.as_deref()
    }

    /// The next parameter, text: the key of [`Submit::once`]. `None` means that the statement has no parameter for it.
    #[must_use]
    #[deprecated(note = "it is easy to lose a lane or a merge this way; use `statement` and `argument`")]
    pub fn once_key(&self) -> Option<&str> {
        self.job.once.as_ref().map(|once| &*once.key)
    }

    /// The last parameter, text: the job's [lane](Task::lane). `None` means that the statement has no parameter for it.
    #[must_use]
    #[deprecated(note = "it is easy to lose a lane or a merge this way; use `statement` and `argument`")]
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
    #[expect(deprecated, reason = "released programs use this form")]
    fn a_prepared_job_has_everything_that_it_was_submitted_with() {
        let submit = || Submit::from(PageTask(7)).dedup_key("k").priority(Priority::Low);
        let job = submit().delay(Duration::from_millis(1_500)).prepare().unwrap();
        assert_eq!((job.kind(), job.payload(), job.priority()), ("page", "7", 2));
        assert_eq!((job.delay(), job.dedup_key(), job.due_at()), (1.5, Some("k"), None));
        let job = submit().due_at(UNIX_EPOCH + Duration::from_millis(4_102_444_800_250)).prepare().unwrap();
        assert_eq!((job.delay(), job.due_at()), (0.0, Some(4_102_444_800.25)));
    }

    #[test]
    #[expect(deprecated, reason = "released programs use this form")]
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
