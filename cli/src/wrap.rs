//! Wraps sentences between words for a terminal.

use anstream::adapter::strip_str;
use textwrap::core::Word;
use textwrap::{Options, WordSeparator, WordSplitter};
use unicode_width::UnicodeWidthStr;

/// The rest of a sentence is indented further than a line that belongs to it, such as a remedy.
/// So no text of a user can pose as one of our lines, either.
const HANGING: &str = "    ";

/// The SQL in advice has no backticks, and begins with one of these.
const SQL_VERBS: [&str; 7] = ["ALTER", "ANALYZE", "DROP", "GRANT", "REINDEX", "SELECT", "VACUUM"];

/// Lines that fit stay as they are, and so do all without a `width`.
pub(crate) fn lines(text: &str, width: Option<u16>) -> String {
    let wrap = |line: &str| {
        let words = line.trim_start_matches(' ');
        let indent = line.strip_suffix(words).unwrap_or_default();
        behind(indent, words, if indent.is_empty() { HANGING } else { indent }, width)
    };
    Vec::from_iter(text.split('\n').map(wrap)).join("\n")
}

/// Wraps the words behind a label, and begins each further line with `indent`.
///
/// A word or a command that is wider than the line is left to the terminal, which breaks it in a
/// way that copying undoes.
pub(crate) fn behind(label: &str, words: &str, indent: &str, width: Option<u16>) -> String {
    let line = format!("{label}{words}");
    let is_too_wide = |width: &usize| strip_str(&line).to_string().width() > *width;
    let Some(width) = width.map(usize::from).filter(is_too_wide) else { return line };
    let options = Options::new(width)
        .initial_indent(label)
        .subsequent_indent(indent)
        .break_words(false)
        .word_splitter(WordSplitter::NoHyphenation)
        .word_separator(WordSeparator::Custom(pieces));
    textwrap::fill(words, options)
}

/// The parts of a line that stay together: words, commands, and options with their values.
fn pieces(line: &str) -> Box<dyn Iterator<Item = Word<'_>> + '_> {
    let words = Vec::from_iter(line.split_inclusive(' '));
    let (mut pieces, mut rest, mut words) = (Vec::new(), line, words.as_slice());
    while let Some((piece, later)) = words.split_at_checked(together(words)) {
        let Some((text, behind)) = rest.split_at_checked(piece.iter().map(|word| word.len()).sum()) else { break };
        pieces.push(Word::from(text));
        (rest, words) = (behind, later);
    }
    Box::new(pieces.into_iter())
}

/// How many of the first words stay together. It is at least 1.
fn together(words: &[&str]) -> usize {
    match words {
        [first, ..] if first.contains('`') => in_backticks(words),
        [first, ..] if SQL_VERBS.contains(&first.trim_end()) => in_statement(words),
        [option, value, ..] if option.starts_with("--") && !ends_clause(option) && !value.contains('`') => 2,
        _ => 1,
    }
}

/// A backtick without a partner holds nothing together.
fn in_backticks(words: &[&str]) -> usize {
    let mut backticks = 0_usize;
    let closes = |word: &&str| {
        backticks += word.matches('`').count();
        backticks.is_multiple_of(2)
    };
    words.iter().position(closes).map_or(1, |last| last + 1)
}

/// A statement goes on within brackets, and as long as one of two neighbours is a keyword.
fn in_statement(words: &[&str]) -> usize {
    let is_keyword = |word: &str| !word.contains(char::is_lowercase);
    let mut is_in_brackets = false;
    let ends = |(word, next): (&&str, &&str)| {
        is_in_brackets = (is_in_brackets || word.contains('(')) && !word.contains(')');
        !is_in_brackets && (ends_clause(word) || !is_keyword(word) && !is_keyword(next))
    };
    words.iter().zip(words.iter().skip(1)).position(ends).map_or(words.len(), |last| last + 1)
}

fn ends_clause(word: &str) -> bool {
    word.trim_end().ends_with(['.', ',', ';', ':'])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_break_between_words_and_keep_their_indent() {
        assert_eq!(
            lines("one well-known word\n  and two more", Some(12)),
            "one\n    well-known\n    word\n  and two\n  more"
        );
        assert_eq!(lines("one two three", None), "one two three");
    }

    #[test]
    fn colour_takes_no_room_and_wide_letters_take_two_columns() {
        assert_eq!(lines("\u{1b}[31mred\u{1b}[0m one two", Some(8)), "\u{1b}[31mred\u{1b}[0m one\n    two");
        assert_eq!(lines("注文が 来た", Some(9)), "注文が\n    来た");
    }

    #[test]
    fn commands_stay_whole() {
        for command in [
            "`venturi jobs cancel 8`",
            "`--error 'crate `a` is gone'`",
            "--lane LANE",
            "SELECT * FROM repair()",
            "REINDEX TABLE CONCURRENTLY live.",
            "ALTER TABLE live SET (fillfactor = 50, autovacuum_enabled = on);",
        ] {
            assert_eq!(
                lines(&format!("so run {command} then wait"), Some(8)),
                format!("so run\n    {command}\n    then\n    wait")
            );
        }
        assert_eq!(lines("a ` is no command", Some(11)), "a ` is no\n    command");
    }

    #[test]
    fn no_word_is_lost_at_any_width() {
        let text = "  a  `b c` --d  SELECT (e ` 注文 --f ";
        for width in 0..40 {
            assert!(lines(text, Some(width)).split_whitespace().eq(text.split_whitespace()), "{width}");
        }
    }
}
