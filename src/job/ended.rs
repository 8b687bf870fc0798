//! How a job ended, for a caller that waits for it.

use serde::de::DeserializeOwned;
use serde_json::value::RawValue;

use crate::error::Error;
use crate::job::decode::decode_value;
use crate::job::id::JobId;
use crate::job::task::Task;
use crate::text::Json;

/// A task whose runs attach a result, for callers that wait for it.
///
/// The handler attaches it with [`Context::set_attachment`](crate::Context::set_attachment). The `call` of a queue
/// returns what the last run has attached.
///
/// ```
/// use serde::{Deserialize, Serialize};
/// use venturi::blocking::Handler;
/// use venturi::{Attaches, Context, Outcome, Task, TaskError};
///
/// #[derive(Serialize, Deserialize, Task)]
/// #[task(kind = "count_words")]
/// struct CountWords {
///     text: String,
/// }
///
/// impl Attaches for CountWords {
///     type Attachment = usize;
/// }
///
/// impl Handler<()> for CountWords {
///     fn handle(&self, context: &mut Context<()>, _state: &()) -> Result<Outcome, TaskError> {
///         context.set_attachment(&self.text.split_whitespace().count())?;
///         Ok(Outcome::completed())
///     }
/// }
/// ```
#[doc(alias = "output")]
pub trait Attaches: Task {
    /// The type of the attachment. A run that attaches nothing has the JSON value `null`, which fits `()` and `Option`.
    type Attachment: DeserializeOwned;
}

/// How a job ended, for a caller that has waited for it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(clippy::exhaustive_enums, reason = "a caller has to handle each of them")]
pub enum Ended<A> {
    /// It was done. This is the attachment of its last run.
    Completed(A),
    /// It failed for good. The note is its last error.
    Dead(Option<String>),
    /// It was cancelled. The note says why, if there is one.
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
            Self::Completed(attachment) => {
                let attachment = attachment.unwrap_or_else(|| RawValue::NULL.to_owned());
                Ended::Completed(decode_value("attachment", &attachment)?)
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
    use crate::error::ErrorKind;

    #[test]
    fn a_run_that_attaches_nothing_fits_types_that_may_be_nothing() {
        let nothing = || Ended::Completed(None);
        assert_eq!(nothing().decode::<()>().unwrap(), Ended::Completed(()));
        assert_eq!(nothing().decode::<Option<u8>>().unwrap(), Ended::Completed(None));
        assert_eq!(nothing().decode::<u8>().unwrap_err().kind(), ErrorKind::Payload);
    }
}
