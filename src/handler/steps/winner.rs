//! The winner of a `first_of`, which is stored as the result of its step.

use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::value::RawValue;

use crate::error::Error;
use crate::job::wait::Cause;
use crate::text::{self, Json};

/// How the result begins if a signal has won.
const SIGNAL: &str = r#"["signal","#;

#[derive(Clone, Debug)]
pub(crate) struct Winner {
    pub(crate) cause: Cause,
    pub(crate) name: String,
    /// The number of a signal among those of its name.
    pub(crate) nth: u32,
}

/// As `["signal", "paid"]`, with the number if it is not 1.
#[derive(Serialize, Deserialize)]
#[serde(untagged)]
enum Stored {
    First(String, String),
    Later(String, String, u32),
}

impl Winner {
    pub(crate) fn new(cause: Cause, name: &str) -> Self {
        Self { cause, name: name.to_owned(), nth: 1 }
    }

    pub(crate) fn encode(&self) -> Result<Json, Error> {
        text::encode(self).map_err(|cause| text::not_encoded(&"the winner of a first_of", cause))
    }

    /// The signal that has won, if this result is that of a `first_of`.
    pub(super) fn signal_in(result: &Json) -> Option<Self> {
        let result = Some(result.get()).filter(|json| json.starts_with(SIGNAL))?;
        serde_json::from_str(result).ok()
    }

    /// The same value as the result of a user's step, which must not pass for a winner. All readers compare the text, here and
    /// in `unread.sql`, so a space tells the two apart.
    pub(super) fn set_apart(result: Json) -> Json {
        let rest = result.get().strip_prefix('[').filter(|_| result.get().starts_with(SIGNAL));
        rest.and_then(|rest| RawValue::from_string(format!("[ {rest}")).ok()).map_or(result, Json::from)
    }
}

impl Serialize for Winner {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let cause = self.cause.as_str().to_owned();
        let stored = match self.nth {
            1 => Stored::First(cause, self.name.clone()),
            nth => Stored::Later(cause, self.name.clone(), nth),
        };
        stored.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Winner {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let not_a_winner = || D::Error::custom("a step of another kind has stored it, and no first_of");
        let (cause, name, nth) = match Stored::deserialize(deserializer).map_err(|_| not_a_winner())? {
            Stored::First(cause, name) => (cause, name, 1),
            Stored::Later(cause, name, nth) => (cause, name, nth),
        };
        Ok(Self { cause: Cause::from_word(&cause).ok_or_else(not_a_winner)?, name, nth })
    }
}
