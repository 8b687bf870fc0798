//! A job as plain values, for database clients that this crate doesn't support itself.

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
    /// It does not call the function of a queue's `trace_with`, so give the job its trace context
    /// with [`trace`](Self::trace).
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_statement_is_one_of_the_databases_schema() {
        let database = Database::new("host=localhost").unwrap().schema("a\"b").unwrap();
        let sql = Prepared::statement(&database);
        assert!(sql.contains(" \"a\"\"b\".enqueue("), "{sql}");
    }
}
