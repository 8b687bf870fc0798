//! Checks JSON whose type only its reader knows. The SQL function `problem_of_json` does the same.
//!
//! JSON's grammar allows some texts that serde_json can't read into any type.

use std::fmt;

use serde::de::{Deserialize, Deserializer, MapAccess, SeqAccess, Visitor};

use super::Json;
use crate::error::{Error, ErrorKind};

/// `what` names the value in the error.
pub(crate) fn check_json(what: &dyn fmt::Display, json: &Json) -> Result<(), Error> {
    let Err(cause) = serde_json::from_str::<AnyValue>(json.get()) else { return Ok(()) };
    // serde_json has no public codes for its errors.
    let problem = match cause.to_string() {
        said if said.starts_with("recursion limit") => "it has more than 127 levels of arrays and objects",
        said if said.starts_with("number out of range") => "it has a number that is too large for a float",
        _ => "it has half of a character, such as \\ud83d; cut texts only between characters",
    };
    let message = format!("{what} could never be read, because {problem}");
    Err(Error::new(ErrorKind::Payload, message).with_source(cause.into()))
}

/// Unlike `IgnoredAny`, it makes serde_json read each text and number. It keeps nothing.
struct AnyValue;

impl<'de> Deserialize<'de> for AnyValue {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(Self)
    }
}

macro_rules! accepted {
    ($($method:ident($($type:ty)?);)*) => {$(
        fn $method<E>(self $(, _: $type)?) -> Result<Self, E> {
            Ok(self)
        }
    )*};
}

impl<'de> Visitor<'de> for AnyValue {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("any value")
    }

    accepted! {
        visit_unit();
        visit_bool(bool);
        visit_i64(i64);
        visit_u64(u64);
        visit_f64(f64);
        visit_str(&str);
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut elements: A) -> Result<Self, A::Error> {
        while elements.next_element::<Self>()?.is_some() {}
        Ok(self)
    }

    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<Self, A::Error> {
        while entries.next_entry::<Self, Self>()?.is_some() {}
        Ok(self)
    }
}
