//! The pattern of an error: its text without what differs from job to job.

use super::error_cause::ANY_CONTEXT;

/// The characters of an error that count.
pub(crate) const READ: usize = 1_000;

/// Patterns stand in links and on command lines. A long one keeps this much of each end, because the root cause comes last.
const EACH_END: usize = 120;

const MASK: char = '#';
const EMPTY: &str = "(no message)";

/// Shortly after a word with one of these, each number from 100 to 599 is the status of a response.
const NAMES_STATUS: [&str; 2] = ["http", "status"];

/// Shortly after a word that begins like this, a number such as 503 is one.
const BEFORE_FAILURE: [&str; 9] = ["answer", "code", "error", "got", "receiv", "repl", "respon", "return", "with"];

/// Masks e-mail addresses and words with digits. HTTP statuses stay, because they tell causes apart.
pub(crate) fn pattern(error: &str) -> String {
    let masked: Vec<char> = whole_pattern(error).chars().collect();
    match (masked.first_chunk::<EACH_END>(), masked.last_chunk::<EACH_END>()) {
        (Some(head), Some(tail)) if masked.len() > 2 * EACH_END + 1 => {
            self::masked(&String::from_iter(head.iter().chain([&MASK]).chain(tail)))
        }
        _ => String::from_iter(masked),
    }
}

/// The same, however long it is.
pub(super) fn whole_pattern(error: &str) -> String {
    let error: String = error.chars().take(READ).collect();
    let words = Vec::from_iter(error.split_whitespace());
    if words.is_empty() { EMPTY.to_owned() } else { masked(&words.join(" ")) }
}

/// A mask may hide the word that has announced a status. But a filter has a pattern, whose own pattern must be the same.
fn masked(text: &str) -> String {
    let next = |text: &String| Some(masked_once(text)).filter(|next| next != text);
    std::iter::successors(Some(text.to_owned()), next).last().unwrap_or_default()
}

fn masked_once(text: &str) -> String {
    let is_address = |part: &str| part.split_once('@').is_some_and(|(name, host)| !name.is_empty() && !host.is_empty());
    let text: String = split(text, is_in_address).map(|part| if is_address(part) { "#" } else { part }).collect();
    let parts = Vec::from_iter(split(&text, is_in_word));
    let stays = |nth: usize, part: &str| {
        // Words and gaps alternate. Three words reach over the version in "HTTP/1.1 503".
        let before = parts.iter().copied().take(nth).rev().skip(1).step_by(2).take(3);
        let begins_source = parts.iter().take(nth).next_back().is_some_and(|gap| gap.ends_with(": "));
        !has_digit(part)
            || is_name(part)
            || is_status(before, part, parts.get(nth + 2).copied())
            || begins_source && is_status(std::iter::empty(), part, None)
    };
    parts.iter().enumerate().map(|(nth, part)| if stays(nth, part) { part } else { "#" }).collect()
}

/// Where letters of this class begin or end.
pub(super) fn split(mut text: &str, is_of_class: impl Fn(char) -> bool) -> impl Iterator<Item = &str> {
    std::iter::from_fn(move || {
        let class = is_of_class(text.chars().next()?);
        let part;
        (part, text) = text.split_at_checked(text.find(|it| is_of_class(it) != class).unwrap_or(text.len()))?;
        Some(part)
    })
}

/// For SQL's LIKE. It fits each error with the pattern of this text, and some others.
pub(crate) fn like(text: &str) -> String {
    let pattern = pattern(text.strip_prefix(ANY_CONTEXT).unwrap_or(text));
    let known = if pattern == EMPTY { "" } else { &pattern };
    let parts = known.split([MASK, ' ', '%', '_', '\\']).filter(|part| !part.is_empty());
    parts.fold("%".to_owned(), |like, part| like + part + "%")
}

fn is_in_word(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || matches!(letter, '-' | '_')
}

fn is_in_address(letter: char) -> bool {
    is_in_word(letter) || matches!(letter, '@' | '.' | '+' | '%' | 'À'..='ɏ')
}

/// Such as `s3`, `ec2` or `utf8`.
fn is_name(word: &str) -> bool {
    let letters = word.strip_suffix(|it: char| it.is_ascii_digit()).unwrap_or_default();
    (1..=3).contains(&letters.len()) && letters.bytes().all(|byte| byte.is_ascii_alphabetic())
}

fn has_digit(word: &str) -> bool {
    word.bytes().any(|byte| byte.is_ascii_digit())
}

/// `before` has the nearest word first. In doubt a number stays: the retry of a group must not run jobs with other errors.
fn is_status<'a>(before: impl Iterator<Item = &'a str>, word: &str, after: Option<&str>) -> bool {
    let Some(code) = word.parse::<u16>().ok().filter(|_| word.len() == 3) else { return false };
    let before = Vec::from_iter(before.map(str::to_lowercase));
    let is_status = before.iter().any(|word| NAMES_STATUS.iter().any(|name| word.contains(name)));
    let is_announced = before.iter().any(|word| BEFORE_FAILURE.iter().any(|start| word.starts_with(start)));
    // As in "503 Service Unavailable".
    let is_named = after.is_some_and(|word| word.starts_with(char::is_uppercase) && !has_digit(word));
    let is_known_failure = matches!(code, 400..=431 | 451 | 499..=511 | 520..=530);
    is_status && (100..600).contains(&code) || is_known_failure && (before.is_empty() || is_announced || is_named)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_are_masked_and_statuses_stay() {
        for (error, expected) in [
            ("order 404 not found", "order # not found"),
            ("timed out after 1s\n  caused by: x", "timed out after # caused by: x"),
            ("no row 0b7e4c1a-abcd-4f7e-9c3b-aaaaaaaaaaaa for <ada@example.org>", "no row # for <#>"),
            (
                "server error (503 Service Unavailable) for /orders/17",
                "server error (503 Service Unavailable) for /orders/#",
            ),
            ("http status: 429", "http status: 429"),
            ("429", "429"),
            ("450 rows were rejected", "# rows were rejected"),
            ("upstream responded with 503", "upstream responded with 503"),
            ("bad response: HTTP/1.1 301", "bad response: HTTP/#.# 301"),
            (r#"{"statusCode":500} status_code=429"#, r#"{"statusCode":500} status_code=429"#),
            (r#"{"error":"unsubscribed","to":"a.b+c@example.org"}"#, r##"{"error":"unsubscribed","to":"#"}"##),
            ("s3 and ec2 refuse user7", "s3 and ec2 refuse #"),
            ("注文17が見つかりません", "注文#が見つかりません"),
            ("panicked: no row 17 (at src/mail.rs:42)", "panicked: no row # (at src/mail.rs:#)"),
            (" \n", EMPTY),
        ] {
            assert_eq!(pattern(error), expected);
            assert_eq!(pattern(expected), expected);
        }
    }

    #[test]
    fn a_long_error_keeps_its_root_cause() {
        let of = |cause: &str| pattern(&format!("{}{cause}", "cannot send the request: ".repeat(30)));
        assert!(of("refused").ends_with("request: refused") && of("refused").len() < 250);
    }

    proptest::proptest! {
        #![proptest_config(proptest::test_runner::Config::with_cases(64))]

        #[test]
        fn a_pattern_is_its_own_pattern(error in "(503|301|17|s3|http|with|Gone|a|@|#|ü|[ ./:-]){0,400}") {
            proptest::prop_assert_eq!(pattern(&pattern(&error)), pattern(&error));
        }
    }

    #[test]
    fn a_pattern_has_no_wildcard_of_its_error() {
        assert_eq!(like(r"100% of a_b\c for 7"), "%of%a%b%c%for%");
        assert_eq!(like(""), "%");
    }
}
