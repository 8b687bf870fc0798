//! How a job ended, for a caller that waits for it.

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;

use crate::error::{Error, ErrorKind};
use crate::job::decode::decode_value;
use crate::job::id::JobId;
use crate::job::task::Task;
use crate::text::Json;

/// A task with a result. `#[task(result = …)]` implements it.
///
/// A handler function returns the result, which is stored as the attachment of the run. Callers get
/// it from `call`, `wait` and `follow` of a queue, and a parent from `child_results`.
///
/// ```
/// use serde::{Deserialize, Serialize};
/// use venturi::blocking::prelude::*;
///
/// #[derive(Serialize, Deserialize, Task)]
/// #[task(kind = "count_words", result = usize)]
/// struct CountWords {
///     path: String,
/// }
///
/// fn count_words(task: CountWords) -> anyhow::Result<usize> {
///     Ok(std::fs::read_to_string(task.path)?.split_whitespace().count())
/// }
///
/// let worker = Worker::recommended(()).register_fn(count_words);
/// ```
///
/// Other handlers call [`Context::set_result`](crate::Context::set_result). So do those of a task
/// that implements this trait by hand.
#[doc(alias = "output", alias = "result")]
#[diagnostic::on_unimplemented(
    message = "the task `{Self}` does not name the type of its result",
    note = "add `result = YourType` to its `#[task(…)]`, or `result = ()` if it has none"
)]
pub trait Attaches: Task {
    /// The type of the attachment. A run that attaches nothing has the JSON value `null`, which fits `()` and `Option`.
    type Attachment: DeserializeOwned;
}

/// A task whose handler may return its result. `#[task(result = …)]` implements it, unless that is
/// `()`: the compiler could not tell such a result from none.
pub trait ReturnsResult: Attaches {}

/// [`check_is_of`] for one task.
pub(crate) type KindCheck = fn(&[String]) -> Result<(), Error>;

/// Fails unless a job whose kind has these names is one of this task. Its ID may come from a URL.
pub(crate) fn check_is_of<T: Task>(names: &[String]) -> Result<(), Error> {
    if names.iter().any(|name| name == T::KIND || T::FORMERLY.contains(&name.as_str())) {
        return Ok(());
    }
    let found = names.first().map_or("", String::as_str);
    Err(Error::new(ErrorKind::Config, format!("the job has the kind {found:?}, not {:?}; check its ID", T::KIND)))
}

/// How a job ended, for a caller that has waited for it. As JSON, it is `{"status": "completed", "value": 7}`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "status", content = "value", rename_all = "lowercase")]
#[expect(clippy::exhaustive_enums, reason = "a caller has to handle each of them")]
pub enum Ended<A> {
    /// It was done. This is the attachment of its last run.
    Completed(A),
    /// It failed for good. The note is its last error.
    Dead(Option<String>),
    /// It was cancelled. The note says why, if there is one. It is `replaced by job 12` if that
    /// later job has [taken over](crate::Task::REPLACES) its dedup key.
    Cancelled(Option<String>),
    /// There is no such job any more. It was deleted, a failover has lost it, or its worker
    /// [discards completed jobs](crate::blocking::WorkerBuilder::discard_completed).
    Gone,
    /// The time is over, and the queue has not seen the job end. It continues. You can wait for it again, or cancel it.
    Late(JobId),
}

impl Ended<Option<Json>> {
    pub(crate) fn decode<A: DeserializeOwned>(self) -> Result<Ended<A>, Error> {
        Ok(match self {
            Self::Completed(Some(attachment)) => Ended::Completed(decode_value("attachment", &attachment)?),
            Self::Completed(None) => {
                let what = "attachment, because the handler has returned none, and has completed the job without calling set_result";
                Ended::Completed(decode_value(what, &RawValue::NULL.to_owned())?)
            }
            Self::Dead(note) => Ended::Dead(note),
            Self::Cancelled(note) => Ended::Cancelled(note),
            Self::Gone => Ended::Gone,
            Self::Late(job) => Ended::Late(job),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_that_attaches_nothing_fits_types_that_may_be_nothing() {
        let nothing = || Ended::Completed(None);
        assert_eq!(nothing().decode::<()>().unwrap(), Ended::Completed(()));
        assert_eq!(nothing().decode::<Option<u8>>().unwrap(), Ended::Completed(None));
        assert_eq!(nothing().decode::<u8>().unwrap_err().kind(), ErrorKind::Payload);
    }
}
