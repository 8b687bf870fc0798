//! The documents of `--json`. Stored JSON stays text, because a parser would change its numbers and limit its depth.

use std::collections::BTreeMap;
use std::fmt;

use serde_json::Value;

pub(crate) enum Json {
    Text(String),
    List(Vec<Self>),
    Object(BTreeMap<String, Self>),
}

impl Json {
    /// The server has checked this text.
    pub(crate) fn stored(text: Option<&str>) -> Self {
        Self::Text(text.unwrap_or("null").to_owned())
    }

    /// Adds a field, if this is an object.
    pub(crate) fn with(mut self, name: &str, value: Self) -> Self {
        if let Self::Object(fields) = &mut self {
            fields.insert(name.to_owned(), value);
        }
        self
    }
}

impl From<Value> for Json {
    fn from(value: Value) -> Self {
        match value {
            Value::Array(items) => items.into_iter().map(Self::from).collect(),
            Value::Object(fields) => Self::Object(fields.into_iter().map(|(name, it)| (name, it.into())).collect()),
            plain => Self::Text(plain.to_string()),
        }
    }
}

impl FromIterator<Self> for Json {
    fn from_iter<I: IntoIterator<Item = Self>>(items: I) -> Self {
        Self::List(items.into_iter().collect())
    }
}

impl fmt::Display for Json {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let comma = |nth: usize| if nth > 0 { "," } else { "" };
        match self {
            Self::Text(text) => f.write_str(text),
            Self::List(items) => {
                f.write_str("[")?;
                items.iter().enumerate().try_for_each(|(nth, item)| write!(f, "{}{item}", comma(nth)))?;
                f.write_str("]")
            }
            Self::Object(fields) => {
                f.write_str("{")?;
                for (nth, (name, value)) in fields.iter().enumerate() {
                    write!(f, "{}{}:{value}", comma(nth), Value::from(name.as_str()))?;
                }
                f.write_str("}")
            }
        }
    }
}
