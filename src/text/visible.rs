//! Spells out the characters with which a text could rearrange a line of the log.

use std::fmt::{self, Write};

/// Writes the controls of bidirectional text and the separators of lines and paragraphs as escapes, such as `\u{202e}`.
///
/// The joiners U+200C and U+200D stay, because emoji and Persian need them.
pub(crate) struct Visible<W>(pub(crate) W);

impl<W: Write> Write for Visible<W> {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        if !text.contains(rearranges) {
            return self.0.write_str(text);
        }
        text.chars().try_for_each(|letter| {
            if rearranges(letter) { write!(self.0, "{}", letter.escape_unicode()) } else { self.0.write_char(letter) }
        })
    }
}

/// Shows a message as [`Visible`] writes it.
pub(crate) struct Spelt<'a>(pub(crate) fmt::Arguments<'a>);

impl fmt::Display for Spelt<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Visible(f).write_fmt(self.0)
    }
}

/// True for the characters that could rearrange a line. The dashboard and the CLI spell them out, too.
#[must_use]
pub fn rearranges(letter: char) -> bool {
    matches!(letter, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_rearranges_a_line_is_spelt_out_and_joiners_stay() {
        let marks = "\u{61c}\u{200e}\u{200f}\u{2028}\u{2029}\u{202a}\u{202e}\u{2066}\u{2069}";
        assert_eq!(Spelt(format_args!("a{marks}b")).to_string(), format!("a{}b", marks.escape_unicode()));
        let joined = "👩\u{200d}👧 می\u{200c}روم";
        assert_eq!(Spelt(format_args!("{joined}")).to_string(), joined);
    }
}
