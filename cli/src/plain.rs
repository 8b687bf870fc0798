//! Text of others, safe to print on a terminal.

/// Escapes characters that a terminal would obey.
pub(crate) fn plain(text: &str) -> String {
    text.chars()
        .flat_map(|letter| if is_unsafe(letter) { letter.escape_unicode().collect() } else { vec![letter] })
        .collect()
}

/// As [`plain`], but line breaks and tabs stay, because they can't overwrite anything.
pub(crate) fn plain_lines(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    for letter in text.replace("\r\n", "\n").chars() {
        if is_unsafe(letter) && !matches!(letter, '\n' | '\t') {
            shown.extend(letter.escape_unicode());
        } else {
            shown.push(letter);
        }
    }
    shown
}

/// Quotes a text that a shell would not read as one word.
pub(crate) fn for_shell(text: &str) -> String {
    if text.chars().all(|letter| letter.is_alphanumeric() || ":._-/@".contains(letter)) {
        text.to_owned()
    } else {
        format!("'{}'", text.replace('\'', "'\\''"))
    }
}

/// Control characters, separators of lines and paragraphs, and marks that change the direction of text.
fn is_unsafe(letter: char) -> bool {
    letter.is_control() || venturi::internal::rearranges(letter)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_that_a_terminal_obeys_is_shown() {
        assert_eq!(plain("a\u{1b}[31mb\u{9b}\u{202e}ö"), "a\\u{1b}[31mb\\u{9b}\\u{202e}ö");
        assert_eq!(plain("\u{61c}\u{2028}\u{2029}"), r"\u{61c}\u{2028}\u{2029}");
        assert_eq!(plain("👩\u{200d}👧\u{200c}"), "👩\u{200d}👧\u{200c}");
    }
}
