//! The pattern of an error: its text without what differs from job to job.

/// The characters of an error that count, and those of a pattern. Patterns stand in links and on command lines.
pub(crate) const READ: usize = 300;
const LONGEST: usize = 160;

const MASK: char = '#';
const EMPTY: &str = "(no message)";

/// After these words, a number such as 503 is the status of a response.
const BEFORE_STATUS: [&str; 7] = ["answered", "code", "error", "got", "http", "returned", "status"];

/// Masks e-mail addresses and words with digits. HTTP statuses stay, because they tell causes apart.
pub(crate) fn pattern(error: &str) -> String {
    let error: String = error.chars().take(READ).collect();
    let chunks = error.split_whitespace().map(|chunk| if chunk.contains('@') { "#" } else { chunk });
    let letters: Vec<char> = Vec::from_iter(chunks).join(" ").chars().collect();
    let parts: Vec<String> = letters.chunk_by(|a, b| is_in_word(*a) == is_in_word(*b)).map(String::from_iter).collect();
    let mut pattern = String::new();
    for (nth, part) in parts.iter().enumerate() {
        // Words and gaps take turns.
        let before = nth.checked_sub(2).and_then(|nth| parts.get(nth));
        if has_digit(part) && !is_status(before, part, parts.get(nth + 2)) {
            pattern.push(MASK);
        } else {
            pattern.push_str(part);
        }
    }
    let pattern: String = pattern.chars().take(LONGEST).collect();
    if pattern.is_empty() { EMPTY } else { pattern.trim_end() }.to_owned()
}

/// For SQL's LIKE. It fits each error with the pattern of this text, and some others.
pub(crate) fn like(text: &str) -> String {
    let pattern = pattern(text);
    let known = if pattern == EMPTY { "" } else { &pattern };
    let parts = known.split([MASK, ' ', '%', '_', '\\']).filter(|part| !part.is_empty());
    parts.fold("%".to_owned(), |like, part| like + part + "%")
}

fn is_in_word(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || matches!(letter, '-' | '_')
}

fn has_digit(word: &str) -> bool {
    word.bytes().any(|byte| byte.is_ascii_digit())
}

fn is_status(before: Option<&String>, word: &str, after: Option<&String>) -> bool {
    let is_announced = before.is_none_or(|word| BEFORE_STATUS.contains(&word.to_lowercase().as_str()));
    // As in "503 Service Unavailable".
    let is_named = after.is_some_and(|word| word.starts_with(char::is_uppercase) && !has_digit(word));
    word.len() == 3 && word.parse().is_ok_and(|code: u16| (400..600).contains(&code)) && (is_announced || is_named)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_are_masked_and_statuses_stay() {
        for (error, expected) in [
            ("order 404 not found", "order # not found"),
            ("timed out after 1s\n  caused by: x", "timed out after # caused by: x"),
            ("no row 0b7e4c1a-abcd-4f7e-9c3b-aaaaaaaaaaaa for <ada@example.org>", "no row # for #"),
            (
                "server error (503 Service Unavailable) for /orders/17",
                "server error (503 Service Unavailable) for /orders/#",
            ),
            ("http status: 429", "http status: 429"),
            ("429", "429"),
            ("注文17が見つかりません", "注文#が見つかりません"),
            (" \n", EMPTY),
        ] {
            assert_eq!(pattern(error), expected);
            assert_eq!(pattern(expected), expected);
        }
    }

    #[test]
    fn a_pattern_has_no_wildcard_of_its_error() {
        assert_eq!(like(r"100% of a_b\c for 7"), "%of%a%b%c%for%");
        assert_eq!(like(""), "%");
    }
}
