//! Encodes the values of an application that have a type: tasks, carries, results and the results
//! of steps. A value is stored only if its type reads it back as it was.
//!
//! serde does not promise that. An untagged enum may come back as another variant, and a field that
//! was skipped may be missing. A worker would find out only when the caller has committed.

use std::fmt::{self, Display};
use std::io;
use std::mem::discriminant;

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::error::{Error, ErrorKind};
use crate::job::decode::without_value;
use crate::job::fingerprint::Fingerprint;
use crate::job::submit::payload_too_large;
use crate::job::task::Task;
use crate::limits::MAX_CARRY;
use crate::panic_boundary::{Contained, guarded};
use crate::text::{self, Json};

/// The payload of a task, with at most `most` bytes.
pub(crate) fn payload<T: Task>(task: &T, most: usize) -> Result<Json, Error> {
    let what = TheTask(T::KIND);
    let json = text::encode(task).map_err(|cause| text::not_encoded(&what, cause))?;
    if json.get().len() > most {
        return Err(payload_too_large(T::KIND, json.get().len(), most));
    }
    let copy = read_back(&what, task, &json, T::LOSSY)?;
    // Two variants of an untagged enum may have the same JSON. All structs have one discriminant.
    let is_other_variant = copy.get().is_some_and(|copy| discriminant(copy) != discriminant(task));
    if is_other_variant && !T::LOSSY { Err(differs(&what)) } else { Ok(json) }
}

/// `is_lossy` is [`Task::LOSSY`] of the carry's kind.
pub(crate) fn carry<C: Serialize + DeserializeOwned>(carry: &C, is_lossy: bool) -> Result<Json, Error> {
    Ok(value("the carry", carry, MAX_CARRY, is_lossy)?.0)
}

/// Any other value, with at most `most` bytes. It comes with the copy that was read back.
pub(crate) fn value<V: Serialize + DeserializeOwned>(
    what: &str,
    value: &V,
    most: usize,
    is_lossy: bool,
) -> Result<(Json, Contained<V>), Error> {
    let json = text::encode_within(what, value, most)?;
    let copy = read_back(&what, value, &json, is_lossy)?;
    Ok((json, copy))
}

/// Decodes the JSON of this value. Unless the kind is lossy, the copy has to equal the value.
fn read_back<V: Serialize + DeserializeOwned>(
    what: &dyn Display,
    value: &V,
    json: &Json,
    is_lossy: bool,
) -> Result<Contained<V>, Error> {
    let decoded = guarded(|| serde_json::from_str::<V>(json.get()).map(Contained::new));
    let copy = decoded.map_err(|panic| panicked(what, &panic))?.map_err(|cause| unreadable(what, cause))?;
    let is_same = guarded(|| is_lossy || copy.get().is_some_and(|copy| is_equal(value, json, copy)));
    if is_same.map_err(|panic| panicked(what, &panic))? { Ok(copy) } else { Err(differs(what)) }
}

/// Nearly each copy has the same JSON, which is cheap to find out. One with a `HashSet` has not.
fn is_equal<V: Serialize>(value: &V, json: &Json, copy: &V) -> bool {
    let mut expected = Unwritten(json.get().as_bytes());
    if serde_json::to_writer(&mut expected, copy).is_ok() && expected.0.is_empty() {
        return true;
    }
    matches!((Fingerprint::of(value), Fingerprint::of(copy)), (Ok(one), Ok(other)) if one == other)
}

/// The bytes that have to be written next. Writing any others fails.
struct Unwritten<'a>(&'a [u8]);

impl io::Write for Unwritten<'_> {
    #[inline]
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0 = self.0.strip_prefix(bytes).ok_or(io::ErrorKind::InvalidData)?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Names a task in errors. A `String` would cost each enqueue an allocation.
struct TheTask(&'static str);

impl Display for TheTask {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the task {}", self.0)
    }
}

fn panicked(what: &dyn Display, panic: &str) -> Error {
    Error::new(ErrorKind::Payload, format!("{what} can't be read back from its JSON: its type {panic}"))
}

fn unreadable(what: &dyn Display, cause: serde_json::Error) -> Error {
    let cause = without_value(cause);
    let message = format!(
        "{what} can't be read back from its JSON: {cause}; check the serde attributes of its type, such as \
         `skip_serializing_if` without `default`"
    );
    Error::new(ErrorKind::Payload, message).with_source(cause.into())
}

fn differs(what: &dyn Display) -> Error {
    let message = format!(
        "{what} would be read back as another value; check the serde attributes of its type, such as `untagged`, \
         or give the task the option `lossy` if the difference is meant"
    );
    Error::new(ErrorKind::Payload, message)
}
