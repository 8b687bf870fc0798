//! A search for jobs by one text.

use std::collections::BTreeSet;

use crate::error::{Error, ErrorKind};
use crate::job::filter::Cursor;
use crate::job::id::JobId;
use crate::job::info::JobInfo;
use crate::limits::{DEFAULT_PAGE, MAX_PAGE};

/// Bytes. A longer text would be slow to compile.
const LONGEST: usize = 1_000;

/// The letters of scripts that have gaps between their words: Latin, Greek and Cyrillic.
const LETTERS: &str = r"0-9A-Za-z\u00C0-\u00D6\u00D8-\u00F6\u00F8-\u052F";

/// The escapes of JSON for all other characters.
const OTHER_ESCAPE: &str =
    r"\\u(?:00[DFdf]7|(?:00[0-9ABab]|05[3-9A-Fa-f]|0[6-9A-Fa-f][0-9A-Fa-f]|[1-9A-Fa-f][0-9A-Fa-f]{2})[0-9A-Fa-f])";

/// The text and the options of a [`search`](crate::blocking::Queue::search).
///
/// A job fits if the text is its ID, or its once key within that key's period. It also fits if its dedup key, its lane, its trace or its payload has the words of the text
/// in a row. Case and punctuation don't count. So `order 7` finds `{"order": 7}` and the key `Order-7`, but not order 70.
/// A trace ID finds each job whose `traceparent` contains it.
///
/// ```
/// let search = venturi::admin::Search::new("order 7").limit(20);
/// ```
#[derive(Clone, Debug)]
#[must_use]
pub struct Search {
    pub(super) text: String,
    pub(super) in_payloads: bool,
    pub(super) after: Option<Cursor>,
    limit: u32,
}

/// One page of a search. Its jobs have a [preview](JobInfo::payload_preview) instead of their content.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct SearchPage {
    /// The jobs that have exactly this ID or once key, and pending ones with exactly this dedup key. Only the first page has them.
    pub exact: Vec<JobInfo>,
    /// The other jobs that fit, newest first.
    pub jobs: Vec<JobInfo>,
    /// The oldest job that was searched so far. `None` means that all were.
    pub searched_to: Option<JobId>,
    /// Where the next page begins. `None` means that this is the last page.
    pub next: Option<Cursor>,
}

impl Search {
    /// Creates a search for this text. Spaces around it don't count.
    pub fn new(text: impl AsRef<str>) -> Self {
        Self { text: text.as_ref().trim().to_owned(), in_payloads: true, after: None, limit: DEFAULT_PAGE }
    }

    /// Neither searches nor returns payloads, for users who may not see them.
    pub fn without_payloads(self) -> Self {
        Self { in_payloads: false, ..self }
    }

    /// Continues after the page that returned this cursor.
    pub fn after(self, cursor: Cursor) -> Self {
        Self { after: Some(cursor), ..self }
    }

    /// The most jobs on a page, beside the exact ones. Default: 100. Range: 1 to 1,000; values outside are clamped.
    pub fn limit(self, jobs: u32) -> Self {
        Self { limit: jobs, ..self }
    }

    pub(super) fn most(&self) -> i32 {
        self.limit.clamp(1, MAX_PAGE).try_into().unwrap_or(1)
    }

    /// People also write `#7`.
    pub(super) fn job_id(&self) -> Option<i64> {
        self.text.strip_prefix('#').unwrap_or(&self.text).parse().ok()
    }

    /// Each `traceparent` has a version and flags of two digits, so `01` would find all jobs with a trace.
    pub(super) fn may_be_trace(&self) -> bool {
        self.text.len() > 2
    }

    /// For PostgreSQL's `~`. It names each case and escape, so that the server's locale doesn't matter.
    pub(super) fn regex(&self) -> Result<String, Error> {
        let wrong = |what: &str| Err(Error::new(ErrorKind::Config, format!("the text of a search {what}")));
        match &self.text {
            text if text.is_empty() => return wrong("is empty; give a job ID, a key, a lane or a value"),
            text if text.contains('\0') => return wrong("has a NUL character; remove it"),
            text if text.len() > LONGEST => return wrong(&format!("has more than {LONGEST} bytes; give a part of it")),
            _ => {}
        }
        // The lower case of `İ` has a combining dot, which would split the word.
        let text = self.text.replace("i\u{307}", "i");
        let mut words = Vec::from_iter(text.split(|it: char| !it.is_alphanumeric()).filter(|it| !it.is_empty()));
        if words.is_empty() {
            words.push(&self.text);
        }
        // Some scripts have no gaps between their words.
        let has_edge = |letter: Option<char>| letter.is_some_and(|it| it.is_alphanumeric() && it <= '\u{52f}');
        let gap = format!(r"(?:[^{LETTERS}]|\\[bfnrt]|{OTHER_ESCAPE})");
        let (first, last) =
            (words.iter().flat_map(|it| it.chars()).next(), words.iter().flat_map(|it| it.chars()).last());
        let start = if has_edge(first) { format!("(?:^|{gap})") } else { String::new() };
        let end =
            if has_edge(last) { format!(r"(?:$|[^{LETTERS}\\]|\\(?:$|[^u])|{OTHER_ESCAPE})") } else { String::new() };
        let words: Vec<String> = words.iter().map(|word| any_spelling(word)).collect();
        Ok(format!("{start}{}{end}", words.join(&format!("{gap}+"))))
    }
}

/// The capital of `ß` is `SS`, so both spellings fit.
fn any_spelling(word: &str) -> String {
    let word = word.replace(['ß', 'ẞ'], "ss").to_ascii_lowercase();
    let double = format!("(?:[sS][sS]|{})", any_form('ẞ'));
    let letters = |part: &str| String::from_iter(part.chars().map(any_form));
    let doubles = |part: &str| Vec::from_iter(part.split("ss").map(letters)).join(&double);
    let triple = format!("(?:{double}[sS]|[sS]{double})");
    let triples = |part: &str| Vec::from_iter(part.split("sss").map(doubles)).join(&triple);
    Vec::from_iter(word.split("ssss").map(triples)).join(&format!("(?:{double}{double}|[sS]{double}[sS])"))
}

/// A character in each case. JSON may write it as an escape, unless it is ASCII.
fn any_form(letter: char) -> String {
    // In Turkish, the capital of `i` is `İ`, and that of `ı` is `I`.
    if "iIİı".contains(letter) {
        return r"(?:[iI](?:\u0307|\\u0307)?|İ|ı|\\u013[01])".to_owned();
    } else if letter.is_ascii_alphanumeric() {
        return format!("[{}{}]", letter.to_ascii_lowercase(), letter.to_ascii_uppercase());
    } else if letter.is_ascii() {
        return format!(r"\u{:04x}", u32::from(letter));
    }
    let mut cases =
        BTreeSet::from([letter.to_string(), letter.to_lowercase().collect(), letter.to_uppercase().collect()]);
    if cases.contains("Σ") {
        cases.extend(["σ", "ς"].map(String::from));
    }
    let escape = |unit: u16| format!(r"\\u{}", String::from_iter(format!("{unit:04x}").chars().map(any_form)));
    let forms = cases.into_iter().flat_map(|case| [case.encode_utf16().map(escape).collect(), case]);
    format!("(?:{})", Vec::from_iter(forms).join("|"))
}
