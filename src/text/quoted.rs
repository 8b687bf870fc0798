//! Quotes a name in an error. The name may come from a request, and may have any length.

use std::fmt;

use crate::limits::MAX_KEY;

/// The characters that are shown of a name that is too long.
const SHOWN: usize = 40;

/// Shows a name as `{:?}` does. Of one that is longer than any valid name, it shows the beginning
/// and the length. The dashboard and the CLI use it, too.
#[must_use]
pub fn quoted(name: &str) -> impl fmt::Display {
    Quoted(name)
}

struct Quoted<'a>(&'a str);

impl fmt::Display for Quoted<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self(name) = self;
        if name.len() <= MAX_KEY {
            return write!(f, "{name:?}");
        }
        let start: String = name.chars().take(SHOWN).collect();
        write!(f, "{start:?}... ({} bytes)", name.len())
    }
}
