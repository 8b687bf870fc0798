//! The key that finds a pending job again.

use std::fmt;

use crate::error::{Error, ErrorKind};
use crate::limits::MAX_KEY;

/// A key that finds a pending job again, so that a new task can be merged into it.
///
/// While a job is pending, a new task of the same kind with the same key is merged into it.
/// [`Task::merge`](crate::Task::merge) says how. A job that runs or has ended is not pending.
///
/// A key has 1 to 1,000 bytes and no control characters. Enqueueing checks this. If a key is
/// longer, use a hash of it.
///
/// ```
/// use venturi::enqueue::DedupKey;
///
/// assert_eq!(DedupKey::from("page:7"), DedupKey::new(format!("page:{}", 7)));
/// assert_eq!(DedupKey::from(7_u64).as_str(), "7");
/// ```
///
/// A tuple of two to six values is a key, too. Colons join their texts, and a backslash escapes a colon or a backslash within one.
///
/// ```
/// # use venturi::enqueue::DedupKey;
/// assert_eq!(DedupKey::from(("serde", 7)).as_str(), "serde:7");
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct DedupKey(String);

impl DedupKey {
    /// Creates a key from this text.
    pub fn new(text: impl Into<String>) -> Self {
        Self(text.into())
    }

    /// The text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the text if it may be stored as the dedup key of a job. The database checks it again.
    pub(crate) fn checked(self, kind: &str) -> Result<String, Error> {
        self.checked_as("dedup", kind)
    }

    /// The same for the once key of a call.
    pub(crate) fn checked_as_once(self, kind: &str) -> Result<String, Error> {
        self.checked_as("once", kind)
    }

    fn checked_as(self, use_of_it: &str, kind: &str) -> Result<String, Error> {
        let Some(problem) = problem_of_key(&self.0) else { return Ok(self.0) };
        Err(Error::new(ErrorKind::DedupKey, format!("the {use_of_it} key of a {kind} {problem}")))
    }
}

/// The reason why this can't be a dedup key, a once key or a lane.
pub(crate) fn problem_of_key(key: &str) -> Option<String> {
    if key.is_empty() {
        Some("is empty; leave it out if the job has none".to_owned())
    } else if key.len() > MAX_KEY {
        Some(format!("has {} bytes, but the limit is {MAX_KEY}; use a hash of it", key.len()))
    } else {
        key.contains(char::is_control).then(|| format!("has a control character: {key:?}; remove it"))
    }
}

impl fmt::Display for DedupKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl From<String> for DedupKey {
    fn from(text: String) -> Self {
        Self(text)
    }
}

macro_rules! keys_from {
    ($($type:ty),*) => {
        $(impl From<$type> for DedupKey {
            fn from(key: $type) -> Self {
                Self(key.to_string())
            }
        })*
    };
}

keys_from!(&str, i32, i64, u32, u64);

macro_rules! keys_from_tuples {
    ($($index:tt $part:ident),*) => {
        impl<$($part: fmt::Display),*> From<($($part),*)> for DedupKey {
            fn from(tuple: ($($part),*)) -> Self {
                let parts = [$(tuple.$index.to_string()),*];
                Self(parts.map(|part| part.replace('\\', r"\\").replace(':', r"\:")).join(":"))
            }
        }
    };
}

keys_from_tuples!(0 A, 1 B);
keys_from_tuples!(0 A, 1 B, 2 C);
keys_from_tuples!(0 A, 1 B, 2 C, 3 D);
keys_from_tuples!(0 A, 1 B, 2 C, 3 D, 4 E);
keys_from_tuples!(0 A, 1 B, 2 C, 3 D, 4 E, 5 F);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn different_tuples_are_different_keys() {
        let keys = [("a:b", "c"), ("a", "b:c"), (r"a\", "b:c"), (r"a:b\", "c")].map(|it| DedupKey::from(it).0);
        assert_eq!(keys, [r"a\:b:c", r"a:b\:c", r"a\\:b\:c", r"a\:b\\:c"]);
    }

    #[test]
    fn a_key_must_be_short_printable_and_not_empty() {
        let refusal = |key: &str| DedupKey::from(key).checked("a").map_err(|error| error.kind());
        assert_eq!(refusal("é; x"), Ok("é; x".to_owned()));
        assert!(refusal(&"x".repeat(1_000)).is_ok());
        for key in ["", &"x".repeat(1_001), "a\nb", "a\0b", "a\u{85}b"] {
            assert_eq!(refusal(key), Err(ErrorKind::DedupKey), "{key:?}");
        }
    }
}
