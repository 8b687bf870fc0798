//! The cause of an error: its innermost part, without the item that it names.
//!
//! An error is stored with its sources, each behind a colon. The outer parts say what the job was doing, so they differ from job to job.

use super::error_pattern::{split, whole_pattern};

/// It begins the pattern of a group whose errors have only their cause in common.
pub(super) const ANY_CONTEXT: &str = "... ";

const BEFORE_SOURCE: &str = ": ";

/// The characters of a cause that count. The rest is usually the body of a response.
const LONGEST: usize = 200;

/// Another single word may be the item, as in "no such user: ada". So it counts together with the part before it.
const SHORT_CAUSES: [&str; 6] = ["elapsed", "forbidden", "refused", "timeout", "unauthorized", "unavailable"];

/// A quoted name after one of these tells causes apart.
const BEFORE_CAUSE: [&str; 10] =
    ["code", "column", "constraint", "error", "field", "reason", "relation", "status", "table", "type"];

/// The pattern of all errors with the cause of this one.
pub(crate) fn cause(error: &str) -> String {
    let text = without_quoted_names(&without_paths(&whole_pattern(error)));
    let parts = parts(&text);
    // A status comes before the body of its response.
    let with_status = parts.iter().position(|part| has_status(part));
    let first = with_status.or_else(|| parts.iter().rposition(|part| says_enough(part))).unwrap_or(0);
    let cause: String = parts.iter().skip(first).flat_map(|part| part.chars()).take(LONGEST).collect();
    format!("{ANY_CONTEXT}{}", cause.trim_end())
}

/// The error and each of its sources. A colon between brackets belongs to JSON or to the output of `Debug`.
fn parts(text: &str) -> Vec<String> {
    let mut parts: Vec<String> = Vec::new();
    let is_open = |part: &str| part.matches(['(', '[', '{']).count() > part.matches([')', ']', '}']).count();
    for piece in text.split_inclusive(BEFORE_SOURCE) {
        match parts.last_mut() {
            Some(last) if is_open(last) => last.push_str(piece),
            _ => parts.push(piece.to_owned()),
        }
    }
    parts
}

/// All other numbers of three digits are masked.
fn has_status(part: &str) -> bool {
    part.split(|letter: char| !letter.is_ascii_digit()).any(|number| number.len() == 3)
}

fn says_enough(part: &str) -> bool {
    let words = part.split_whitespace().filter(|word| word.contains(char::is_alphabetic));
    words.count() > 1 || SHORT_CAUSES.iter().any(|cause| part.eq_ignore_ascii_case(cause)) || is_variant(part)
}

/// True for the name of an enum's variant that has several words, such as `PoolTimedOut`.
fn is_variant(word: &str) -> bool {
    let joins_words = |(last, next): (char, char)| last.is_lowercase() && next.is_uppercase();
    word.starts_with(char::is_uppercase)
        && word.chars().all(char::is_alphabetic)
        && word.chars().zip(word.chars().skip(1)).any(joins_words)
}

/// Masks URLs and the paths of files, but not the location of a panic.
fn without_paths(text: &str) -> String {
    let is_in_path = |letter: char| !letter.is_whitespace() && !"\"'`()[]{}<>,".contains(letter);
    let mask = |word: &str| {
        let path = word.trim_end_matches([':', ';', '.']);
        let slashes = path.matches(['/', '\\']).count();
        let is_path = slashes > 1 || slashes == 1 && (path.starts_with('/') || path.contains('.'));
        if is_path && !path.starts_with("HTTP/") && !path.contains(".rs:") {
            word.replacen(path, "#", 1)
        } else {
            word.to_owned()
        }
    };
    split(text, is_in_path).map(mask).collect()
}

/// Masks the quoted words of a sentence, but not those of JSON.
fn without_quoted_names(text: &str) -> String {
    let (sentence, data) = text.find('{').and_then(|at| text.split_at_checked(at)).unwrap_or((text, ""));
    let words_before = [""].into_iter().chain(sentence.split(' '));
    let mask = |(before, word): (&str, &str)| {
        let name = word.trim_matches(['(', ')', ':', ';', ',', '.']);
        let is_quoted = ['"', '\'', '`'].into_iter().any(|quote| name.starts_with(quote) && name.ends_with(quote));
        let is_cause = BEFORE_CAUSE.iter().any(|it| before.trim_end_matches(':').eq_ignore_ascii_case(it));
        if is_quoted && !is_cause && !has_status(name) { word.replacen(name, "#", 1) } else { word.to_owned() }
    };
    Vec::from_iter(words_before.zip(sentence.split(' ')).map(mask)).join(" ") + data
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::io;

    use super::*;

    /// Each is another cause. `NAME` stands for the item.
    const CAUSES: &[&str] = &[
        // reqwest
        "HTTP status server error (503 Service Unavailable) for url (http://127.0.0.1:8080/readmes/NAME?of=NAME)",
        "HTTP status client error (404 Not Found) for url (http://127.0.0.1:8080/readmes/NAME?of=NAME)",
        "error sending request for url (http://127.0.0.1:8080/NAME): operation timed out",
        "error sending request for url (http://127.0.0.1:8080/NAME): client error (Connect): tcp connect error: \
         Connection refused (os error 111)",
        "error sending request for url (https://NAME.example.org/)",
        // sqlx
        "pool timed out while waiting for an open connection",
        "no rows returned by a query that expected to return at least one row",
        r#"error returned from database: duplicate key value violates unique constraint "crates_name_key""#,
        r#"error returned from database: duplicate key value violates unique constraint "crates_pkey""#,
        r#"error returned from database: invalid input syntax for type integer: "NAME""#,
        // Others
        "503",
        "404",
        "timeout",
        "NotFound",
        "PoolTimedOut",
        "status 503: something went wrong",
        "status 404: something went wrong",
        "the bank has answered: card_declined",
        "the bank has answered: rate_limit",
        r#"{"error": "card_declined", "message": "please try again"}"#,
        r#"{"error": "rate_limit", "message": "please try again"}"#,
        "crate `NAME` has no file /srv/NAME/README.md",
        "panicked: no value (at src/mail.rs:7)",
        "panicked: no value (at src/bill.rs:7)",
    ];

    #[test]
    fn errors_have_one_pattern_for_each_cause_whatever_their_items_are() {
        let mut causes = Vec::from_iter(CAUSES.iter().map(ToString::to_string));
        causes.extend([2, 13, 28].map(|code| io::Error::from_raw_os_error(code).to_string()));
        causes.push(format!("status 502: {}", "<p style=\"color: red\">Bad Gateway</p>".repeat(90)));
        let mut seen = BTreeSet::new();
        for text in causes {
            let of = |name| cause(&format!("Failed to upload the readme of NAME: {text}").replace("NAME", name));
            let patterns = BTreeSet::from(["serde", "tokio-util", "base64", "müsli", "http"].map(of));
            assert_eq!(patterns.len(), 1, "{patterns:?}");
            assert!(seen.insert(patterns), "{text}");
        }
    }

    #[test]
    fn an_item_at_the_end_is_no_cause() {
        for item in ["ada", "17", "/srv/ada", "\"ada\""] {
            assert_ne!(cause(&format!("no such user: {item}")), cause(&format!("the user is banned: {item}")));
        }
    }
}
