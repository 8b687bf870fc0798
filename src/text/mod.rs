//! Prepares text for the database and the log: notes, error chains and the messages of panics.
#![deny(clippy::disallowed_methods)]

mod finite;
mod quoted;
mod untyped;
mod visible;

use std::any::Any;
use std::error::Error;
use std::fmt;

use serde::Serialize;
use serde_json::value::{RawValue, to_raw_value};

use crate::error::{self, ErrorKind};
use crate::limits::MAX_NOTE;

pub use quoted::quoted;
pub(crate) use untyped::check_json;
pub use visible::rearranges;
pub(crate) use visible::{Spelt, Visible};

/// JSON text that is never decoded or changed on its way.
pub(crate) type Json = Box<RawValue>;

/// Space for ` ... [18446744073709551615 bytes cut]`. It is ASCII, so any database can store it.
const MARKER: usize = 40;

/// The most sources of an error that are followed. An error may name itself as its source.
const MAX_CHAIN: usize = 32;

/// PostgreSQL can't store this character.
const NUL: char = '\0';

/// Encodes a value of the application. It fails for a float that would not be read back.
pub(crate) fn encode(value: &impl Serialize) -> serde_json::Result<Json> {
    to_raw_value(&finite::Finite(value))
}

/// The error of [`encode`], for the caller. `what` names the value.
pub(crate) fn not_encoded(what: &dyn fmt::Display, cause: serde_json::Error) -> error::Error {
    error::Error::new(ErrorKind::Payload, format!("cannot encode {what} as JSON: {cause}")).with_source(cause.into())
}

/// Encodes a value whose type only its reader knows, such as a signal. `job/stored.rs` encodes the
/// other values.
pub(crate) fn to_json(what: &str, value: &impl Serialize, most: usize) -> Result<Json, error::Error> {
    let json = encode_within(what, value, most)?;
    check_json(&what, &json)?;
    Ok(json)
}

/// Encodes a value as JSON of at most `most` bytes. `what` names it in errors.
pub(crate) fn encode_within(what: &str, value: &impl Serialize, most: usize) -> Result<Json, error::Error> {
    let json = encode(value).map_err(|cause| not_encoded(&what, cause))?;
    let size = json.get().len();
    if size <= most {
        return Ok(json);
    }
    let why =
        format!("{what} has {size} bytes, but the limit is {most}; store it elsewhere, and keep only its id here");
    Err(error::Error::new(ErrorKind::Payload, why))
}

/// Makes text fit for a note. NULs are replaced, and text over [`MAX_NOTE`] bytes is cut. The end then says how much
/// was cut.
pub(crate) fn note(text: &str) -> String {
    let (whole, used) = fitting(text, MAX_NOTE);
    if used == text.len() {
        return whole;
    }
    let (mut start, used) = fitting(text, MAX_NOTE - MARKER);
    start.push_str(&format!(" ... [{} bytes cut]", text.len() - used));
    start
}

/// Copies as much of `text` as fits into `capacity` bytes, with NULs replaced. Also returns the
/// number of bytes that were copied from.
fn fitting(text: &str, capacity: usize) -> (String, usize) {
    let mut out = String::with_capacity(text.len().min(capacity));
    for (at, letter) in text.char_indices() {
        let letter = if letter == NUL { char::REPLACEMENT_CHARACTER } else { letter };
        if out.len() + letter.len_utf8() > capacity {
            return (out, at);
        }
        out.push(letter);
    }
    (out, text.len())
}

/// Escapes characters that a database with another encoding than UTF-8 may lack, such as `\u{2713}`. `None` means that
/// there are none.
///
/// Such a database usually has the letters of its users. So symbols are escaped first, and letters only when no symbol
/// is left.
pub(crate) fn escaped(text: &str) -> Option<String> {
    let is_symbol = |letter: char| !letter.is_ascii() && !letter.is_alphanumeric();
    let letters_too = !text.contains(is_symbol);
    let is_meant = |letter: char| is_symbol(letter) || letters_too && !letter.is_ascii();
    let write = |letter: char| if is_meant(letter) { letter.escape_unicode().to_string() } else { letter.into() };
    text.contains(is_meant).then(|| note(&text.chars().map(write).collect::<String>()))
}

/// Writes the JSON in ASCII only. `None` means that it already is.
pub(crate) fn escaped_json(json: &Json) -> Option<Json> {
    if json.get().is_ascii() {
        return None;
    }
    let mut text = String::with_capacity(json.get().len() * 2);
    for letter in json.get().chars() {
        if letter.is_ascii() {
            text.push(letter);
        } else {
            // A character outside of ASCII can only be in a JSON string, so it can be escaped.
            letter.encode_utf16(&mut [0; 2]).iter().for_each(|unit| text.push_str(&format!("\\u{unit:04x}")));
        }
    }
    RawValue::from_string(text).ok()
}

/// Joins an error and its sources as `outer: inner: innermost`. A source is left out if its text is already there.
pub(crate) fn chain(error: &(dyn Error + 'static)) -> String {
    let mut text = error.to_string();
    for cause in causes(error).skip(1) {
        let said = cause.to_string();
        if !text.contains(&said) {
            text.push_str(": ");
            text.push_str(&said);
        }
    }
    text
}

/// The error itself, and then its sources. They may form a circle, so their number is limited.
pub(crate) fn causes<'a>(error: &'a (dyn Error + 'static)) -> impl Iterator<Item = &'a (dyn Error + 'static)> {
    std::iter::successors(Some(error), |error| (*error).source()).take(MAX_CHAIN + 1)
}

/// The message of a panic.
pub(crate) fn panic_text(payload: &(dyn Any + Send)) -> String {
    if let Some(text) = payload.downcast_ref::<&str>() {
        (*text).to_owned()
    } else if let Some(text) = payload.downcast_ref::<String>() {
        text.clone()
    } else {
        "a value that is not text".to_owned()
    }
}

#[cfg(test)]
mod tests {
    use std::io;

    use proptest::prelude::*;

    use super::*;

    #[derive(Debug)]
    struct Layer(&'static str, Option<Box<Self>>);

    impl fmt::Display for Layer {
        fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str(self.0)
        }
    }

    impl Error for Layer {
        fn source(&self) -> Option<&(dyn Error + 'static)> {
            self.1.as_deref().map(|inner| inner as _)
        }
    }

    fn layers(texts: &[&'static str]) -> Layer {
        let (first, rest) = texts.split_first().unwrap();
        Layer(first, (!rest.is_empty()).then(|| Box::new(layers(rest))))
    }

    #[derive(Debug)]
    struct Ouroboros;

    impl fmt::Display for Ouroboros {
        fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("round")
        }
    }

    impl Error for Ouroboros {
        fn source(&self) -> Option<&(dyn Error + 'static)> {
            Some(self)
        }
    }

    #[test]
    fn a_short_note_stays_as_it_is() {
        assert_eq!(note("done: 3 päges"), "done: 3 päges");
        assert_eq!(note(""), "");
        let full = "x".repeat(MAX_NOTE);
        assert_eq!(note(&full), full);
    }

    #[test]
    fn nul_is_replaced_since_the_database_refuses_it() {
        assert_eq!(note("bad\0byte"), "bad\u{fffd}byte");
    }

    #[test]
    fn a_long_note_says_how_much_was_cut() {
        let cut = note(&"x".repeat(MAX_NOTE + 1));
        assert!(cut.len() <= MAX_NOTE);
        assert!(cut.ends_with("x ... [41 bytes cut]"), "{}", &cut[MAX_NOTE - 60..]);
    }

    #[test]
    fn a_note_of_nuls_is_cut_by_its_stored_length() {
        let cut = note(&"\0".repeat(MAX_NOTE));
        assert!(cut.len() <= MAX_NOTE);
        assert!(cut.contains("bytes cut"));
    }

    #[test]
    fn symbols_are_escaped_before_letters() {
        let first = escaped("größer ✓").unwrap();
        assert_eq!(first, r"größer \u{2713}");
        let second = escaped(&first).unwrap();
        assert_eq!(second, r"gr\u{f6}\u{df}er \u{2713}");
        assert_eq!(escaped(&second), None);
    }

    #[test]
    fn an_escaped_note_is_cut_like_any_other() {
        let cut = escaped(&"✓".repeat(MAX_NOTE / 3)).unwrap();
        assert!(cut.len() <= MAX_NOTE && cut.is_ascii() && cut.ends_with("bytes cut]"), "{cut}");
    }

    proptest! {
        #[test]
        fn escaped_json_has_the_same_value(value in ".*") {
            let json = to_raw_value(&value).unwrap();
            let escaped = escaped_json(&json).unwrap_or(json);
            prop_assert!(escaped.get().is_ascii());
            prop_assert_eq!(serde_json::from_str::<String>(escaped.get()).unwrap(), value);
        }

        #[test]
        fn every_note_fits_and_keeps_the_start(text in ".{0,40}", times in 1_usize..1_000) {
            let text = text.repeat(times);
            let stored = note(&text);
            prop_assert!(stored.len() <= MAX_NOTE);
            prop_assert!(!stored.contains(NUL));
            let clean = text.replace(NUL, "\u{fffd}");
            let start = stored.split(" ... [").next().unwrap();
            prop_assert!(stored == clean || clean.starts_with(start));
        }
    }

    #[test]
    fn a_chain_reads_from_the_outside_in() {
        let error = layers(&["cannot send", "connection refused", "os error 111"]);
        assert_eq!(chain(&error), "cannot send: connection refused: os error 111");
    }

    #[test]
    fn a_chain_says_nothing_twice() {
        let error = layers(&["cannot send: refused", "refused", "refused"]);
        assert_eq!(chain(&error), "cannot send: refused");
        assert_eq!(chain(&io::Error::other("plain")), "plain");
    }

    #[test]
    fn an_error_that_is_its_own_source_ends() {
        assert_eq!(chain(&Ouroboros), "round");
    }
}
