//! Fits the columns of a table into the width of a terminal.

use unicode_segmentation::UnicodeSegmentation;
use unicode_width::UnicodeWidthStr;

/// Each cell has a space on both sides.
const PADDING: usize = 2;

/// More digits in a row are a name, whose beginning tells more than nothing.
const LONGEST_NUMBER: usize = 20;

#[derive(Clone, Copy)]
pub(crate) struct Column {
    /// The width of its widest cell, or of its title.
    pub(crate) whole: usize,
    /// It is cut to this width before any column is dropped.
    pub(crate) useful: usize,
    /// It is cut to this width if no column may be dropped any more.
    pub(crate) least: usize,
    /// The column with the lowest rank is dropped first. One without a rank stays as long as it can.
    pub(crate) rank: Option<usize>,
}

/// The width of each column. `None` means that it is dropped.
///
/// The first column always stays, even if it is too wide.
pub(crate) fn widths(columns: &[Column], space: usize) -> Vec<Option<usize>> {
    let need = |kept: &[(usize, Column)], width: fn(&Column) -> usize| -> usize {
        kept.iter().map(|(_, it)| width(it) + PADDING).sum()
    };
    let mut kept: Vec<(usize, Column)> = columns.iter().copied().enumerate().collect();
    // The next one to be dropped is the last.
    kept.sort_by_key(|(nth, it)| (it.rank.map(std::cmp::Reverse), *nth));
    let mut dropped = Vec::new();
    while kept.len() > 1 && need(&kept, |it| it.useful) > space && kept.last().is_some_and(|(_, it)| it.rank.is_some())
    {
        dropped.extend(kept.pop());
    }
    while kept.len() > 1 && need(&kept, |it| it.least) > space {
        kept.pop();
    }
    // A wide column may have left space that a narrow one can use.
    for (nth, column) in dropped.into_iter().rev() {
        if need(&kept, |it| it.whole) + column.useful + PADDING <= space {
            kept.push((nth, column));
        }
    }
    let mut shares: Vec<_> = kept.iter().map(|(nth, it)| (*nth, it, it.least)).collect();
    for _ in need(&kept, |it| it.least)..space {
        // Texts grow in proportion to their useful widths.
        let short = shares.iter_mut().filter(|(_, it, width)| *width < it.whole);
        let Some((_, _, width)) = short.min_by_key(|(_, it, width)| *width * 1_000 / it.useful.max(1)) else { break };
        *width += 1;
    }
    (0..columns.len()).map(|nth| shares.iter().find(|share| share.0 == nth).map(|share| share.2)).collect()
}

/// The beginning of a text with an ellipsis, if the whole is wider than `width`. A number stays whole or goes.
pub(crate) fn cut(text: &str, width: usize) -> String {
    if text.width() <= width {
        return text.to_owned();
    }
    let mut used = 0;
    let first_too_wide = text.grapheme_indices(true).find(|(_, letter)| {
        used += letter.width();
        used >= width
    });
    let (kept, rest) = first_too_wide.and_then(|(at, _)| text.split_at_checked(at)).unwrap_or((text, ""));
    let is_separator = |letter: char| matches!(letter, '.' | ',');
    let splits_number = rest.strip_prefix(is_separator).unwrap_or(rest).starts_with(|it: char| it.is_ascii_digit());
    let before_number = kept.trim_end_matches(|it: char| it.is_ascii_digit() || is_separator(it));
    let digits = text.bytes().skip(before_number.len()).take_while(u8::is_ascii_digit).count();
    let kept = if splits_number && digits <= LONGEST_NUMBER { before_number } else { kept };
    format!("{kept}…")
}

/// As [`cut`], but the words before the cause go first. The cause begins with an HTTP status, or behind the last colon.
pub(crate) fn cut_error(text: &str, width: usize) -> String {
    let words = Vec::from_iter(text.split(' '));
    let has_status = |word: &&str| word.split(|it: char| !it.is_ascii_digit()).any(|number| number.len() == 3);
    let last_source = || text.rsplit_once(": ").map_or(0, |(context, _)| context.split(' ').count());
    let cause = words.iter().position(has_status).unwrap_or_else(last_source);
    let from = |first: usize| match words.get(first..) {
        Some(rest) if first > 0 => format!("…{}", rest.join(" ")),
        _ => text.to_owned(),
    };
    (0..cause).map(from).find(|rest| rest.width() <= width).unwrap_or_else(|| cut(&from(cause), width))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cut_error_keeps_its_cause() {
        for (error, shown) in [
            ("upload: refused", "upload: refused"),
            ("Failed to upload the readme of serde: timed out", "…of serde: timed out"),
            ("Failed to upload: Connection refused (os error #)", "…Connection refused (os…"),
            ("HTTP status server error (503 Service Unavailable) for url (#)", "…(503 Service Unavailab…"),
            ("the server has said no to all of these:", "the server has said no …"),
        ] {
            assert_eq!(cut_error(error, 24), shown);
        }
    }

    fn number(whole: usize, rank: Option<usize>) -> Column {
        Column { whole, useful: whole, least: whole, rank }
    }

    fn text(whole: usize, rank: Option<usize>) -> Column {
        Column { whole, useful: 10, least: 4, rank }
    }

    #[test]
    fn texts_are_cut_before_columns_are_dropped_in_their_order() {
        let columns = [number(5, None), number(8, Some(0)), text(30, None), number(8, Some(1))];
        assert_eq!(widths(&columns, 59), [Some(5), Some(8), Some(30), Some(8)]);
        assert_eq!(widths(&columns, 39), [Some(5), Some(8), Some(10), Some(8)]);
        assert_eq!(widths(&columns, 38), [Some(5), None, Some(19), Some(8)]);
        assert_eq!(widths(&columns, 28), [Some(5), None, Some(19), None]);
        assert_eq!(widths(&columns, 13), [Some(5), None, Some(4), None]);
        assert_eq!(widths(&columns, 1), [Some(5), None, None, None]);
    }

    #[test]
    fn a_narrow_column_takes_the_space_that_a_wide_one_has_left() {
        let columns = [number(5, None), number(4, Some(0)), number(40, Some(1))];
        assert_eq!(widths(&columns, 20), [Some(5), Some(4), None]);
    }

    #[test]
    fn no_width_is_exceeded_and_no_number_is_narrowed() {
        let columns = [number(5, None), text(50, Some(1)), number(19, Some(0)), text(30, None), number(7, None)];
        for terminal in 7..130 {
            let widths = widths(&columns, terminal);
            assert!(widths.iter().flatten().map(|width| width + PADDING).sum::<usize>() <= terminal, "{widths:?}");
            assert!(matches!(widths[..], [Some(5), _, None | Some(19), _, None | Some(7)]), "{widths:?}");
        }
    }

    #[test]
    fn a_text_is_cut_by_its_width_on_the_screen() {
        assert_eq!([cut("import", 6), cut("imports", 6)], ["import", "impor…"]);
        assert_eq!([cut("注文が来た", 6), cut("注文が来た", 7)], ["注文…", "注文が…"]);
        assert_eq!(cut("👩‍👩‍👧👩‍👩‍👧👩‍👩‍👧", 4), "👩‍👩‍👧…");
        assert_eq!(cut("e\u{301}e\u{301}e\u{301}", 2), "e\u{301}…");
    }

    #[test]
    fn a_number_in_a_text_is_whole_or_gone() {
        assert_eq!([cut("job 12345 died", 8), cut("job 12345 died", 10)], ["job …", "job 12345…"]);
        assert_eq!([6, 7, 8].map(|width| cut("pay 1,250.50", width)), ["pay …"; 3]);
        assert_eq!(cut(&format!("tenant-{}", "0123456789".repeat(6)), 12), "tenant-0123…");
    }
}
