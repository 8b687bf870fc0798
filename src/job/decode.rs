//! Decodes the payload and the carry of a stored job.
//!
//! Decoding runs user code, which may panic. The panic is caught here, so that it does not unwind through other user
//! values.

use crate::error::{Error, ErrorKind};
use crate::job::task::Task;
use crate::panic_boundary::{Contained, guarded};
use crate::text::Json;
use serde::de::DeserializeOwned;

/// A workflow's error with this text is about the version of its code, however a handler wraps it.
pub(crate) const DOES_NOT_FIT: &str = "the stored JSON does not fit this type";

/// The reason why a stored job does not decode as this task type.
pub(crate) enum DecodeError {
    Undecodable(String),
    /// The text begins with "panicked: ".
    Panicked(String),
}

impl DecodeError {
    pub(crate) fn into_text(self) -> String {
        let (Self::Undecodable(text) | Self::Panicked(text)) = self;
        text
    }
}

/// Decodes both. A missing carry becomes the default.
pub(crate) fn decode_job<T: Task>(payload: &str, carry: Option<&str>) -> Result<(T, T::Carry), DecodeError> {
    let task: T = decode_part("payload", payload)?;
    let default = || guarded(T::Carry::default).map_err(DecodeError::Panicked);
    match carry.map_or_else(default, |carry| decode_part("carry", carry)) {
        Ok(carry) => Ok((task, carry)),
        Err(why) => {
            drop(Contained::new(task));
            Err(why)
        }
    }
}

fn decode_part<D: DeserializeOwned>(what: &str, json: &str) -> Result<D, DecodeError> {
    let decoded = guarded(|| from_json(json)).map_err(DecodeError::Panicked)?;
    decoded.map_err(|error| DecodeError::Undecodable(format!("cannot decode the {what}: {}", without_value(error))))
}

/// A unit struct is stored as `null`, and a struct as `{}`. Either reads the other, so that a task
/// may get its first optional field, and a producer in SQL need not know the difference.
pub(super) fn from_json<D: DeserializeOwned>(json: &str) -> serde_json::Result<D> {
    serde_json::from_str(json).or_else(|error| {
        let json = json.trim();
        let inside = json.strip_prefix('{').and_then(|rest| rest.strip_suffix('}'));
        if json == "null" {
            serde_json::from_str("{}").map_err(|_| error)
        } else if inside.is_some_and(|fields| fields.trim().is_empty()) {
            serde_json::from_str("null").map_err(|_| error)
        } else {
            Err(error)
        }
    })
}

/// serde quotes the value that does not fit. But errors reach logs, and people who may not see payloads.
pub(super) fn without_value(error: serde_json::Error) -> serde_json::Error {
    let text = error.to_string();
    let quotes_value = ["invalid type: ", "invalid value: ", "unknown variant "].iter().any(|it| text.starts_with(it));
    let parts = text.rsplit_once(", expected ").filter(|_| quotes_value);
    match parts.and_then(|(found, expected)| Some((found.split_once(['"', '`'])?.0.trim_end(), expected))) {
        Some((found, expected)) => serde::de::Error::custom(format!("{found}, expected {expected}")),
        None => error,
    }
}

/// As [`decode_value`], if there is a value.
pub(crate) fn decode_json<T: DeserializeOwned>(what: &str, json: Option<&Json>) -> Result<Option<T>, Error> {
    json.map(|json| decode_value(what, json)).transpose()
}

/// Decodes stored JSON as the type that the caller asks for. The type's own code may panic.
pub(crate) fn decode_value<T: DeserializeOwned>(what: &str, json: &Json) -> Result<T, Error> {
    let read = guarded(|| from_json(json.get()))
        .map_err(|panic| Error::new(ErrorKind::Payload, format!("cannot read the {what}: its type {panic}")))?;
    read.map_err(|error| {
        let message = format!("cannot read the {what}: {DOES_NOT_FIT}");
        Error::new(ErrorKind::Payload, message).with_source(without_value(error).into())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_says_what_does_not_fit_and_where_but_quotes_no_value() {
        fn error<D: DeserializeOwned>(json: &str) -> String {
            decode_part::<D>("payload", json).err().unwrap().into_text().replace("cannot decode the payload: ", "")
        }
        assert_eq!(error::<u32>(r#""a, expected b""#), "invalid type: string, expected u32 at line 1 column 15");
        assert_eq!(error::<u8>("4711"), "invalid value: integer, expected u8 at line 1 column 4");
        assert_eq!(error::<u8>("[]"), "invalid type: sequence, expected u8 at line 1 column 0");
        assert_eq!(error::<Result<u8, u8>>(r#""pin""#), "unknown variant, expected `Ok` or `Err` at line 1 column 5");
        let signal = decode_value::<u32>("signal", &serde_json::value::to_raw_value("pin").unwrap());
        assert!(!format!("{signal:?}").contains("pin") && format!("{signal:?}").contains("expected u32"), "{signal:?}");
    }
}
