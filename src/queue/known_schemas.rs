//! Which schemas this process has met, so that `tx.enqueue` can guess the next one.
//!
//! No client tells one of its connections from another, so all of them share this knowledge.

use parking_lot::Mutex;

use crate::connection::database::DEFAULT_SCHEMA;
use crate::sql::search_path::Guess;

/// After a wrong guess, so many calls ask for the schema. If one of them meets another schema, the
/// guesses end for good. Otherwise they resume, because the schema may have been missing only for
/// a while.
const CALLS_AFTER_WRONG_GUESS: u32 = 1_000;

static KNOWN: Mutex<Known> =
    Mutex::new(Known { has_default: false, has_other: false, has_answer: false, calls_that_ask: 0 });

struct Known {
    has_default: bool,
    has_other: bool,
    /// A connection of the application has said which schema it means.
    has_answer: bool,
    calls_that_ask: u32,
}

/// A guess that fails aborts the caller's transaction. So there is none once the process has met
/// both the default schema and another one.
pub(super) fn guess() -> Option<Guess> {
    let mut known = KNOWN.lock();
    match *known {
        Known { calls_that_ask: 1.., .. } => {
            known.calls_that_ask -= 1;
            None
        }
        Known { has_answer: true, has_default: true, has_other: false, .. } => Some(Guess::Default),
        Known { has_answer: true, has_default: false, has_other: true, .. } => Some(Guess::OnPath),
        _ => None,
    }
}

/// For each schema that the process uses, or that one of its databases has.
pub(crate) fn note(schema: &str) {
    let mut known = KNOWN.lock();
    known.has_default |= schema == DEFAULT_SCHEMA;
    known.has_other |= schema != DEFAULT_SCHEMA;
}

pub(super) fn note_answer(schema: &str) {
    note(schema);
    KNOWN.lock().has_answer = true;
}

pub(super) fn note_wrong_guess() {
    KNOWN.lock().calls_that_ask = CALLS_AFTER_WRONG_GUESS;
}

pub(super) fn stop_guessing() {
    let mut known = KNOWN.lock();
    (known.has_default, known.has_other) = (true, true);
}
