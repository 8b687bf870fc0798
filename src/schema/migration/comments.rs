//! Removes the comments from SQL.

/// The tags of the dollar quotes around our bodies. These are code, so their comments go, too.
const BODIES: [&str; 2] = ["$venturi", "$node$"];

/// Removes each `--` comment with the white space before it, as `inventory.sql` does.
pub(super) fn without_comments(sql: &str) -> String {
    let (mut kept, mut rest) = (String::with_capacity(sql.len()), sql);
    while let Some(first) = rest.chars().next() {
        if rest.starts_with("--") {
            kept.truncate(kept.trim_end().len());
            rest = rest.split_at(rest.find('\n').unwrap_or(rest.len())).1;
            continue;
        }
        let length = match first {
            '\'' if ends_with_escape_prefix(&kept) => escape_string(rest),
            '\'' => quoted(rest, "'", "'"),
            '"' => quoted(rest, "\"", "\""),
            '$' => dollar_string(rest),
            '/' => quoted(rest, "/*", "*/"),
            _ => None,
        };
        let (token, after) = rest.split_at(length.unwrap_or(first.len_utf8()));
        kept.push_str(token);
        rest = after;
    }
    kept
}

fn is_in_word(character: char) -> bool {
    character.is_alphanumeric() || character == '_'
}

/// The `E` of `E'…'`, but not that of `ELSE'…'`.
fn ends_with_escape_prefix(sql: &str) -> bool {
    sql.strip_suffix(['E', 'e']).is_some_and(|before| !before.ends_with(is_in_word))
}

/// The length of what `sql` begins with, from `open` to `close`. A doubled quote needs no care,
/// because it looks like two texts in a row.
fn quoted(sql: &str, open: &str, close: &str) -> Option<usize> {
    Some(open.len() + sql.strip_prefix(open)?.find(close)? + close.len())
}

/// The length of the string at the beginning, in which a backslash hides the next character.
fn escape_string(sql: &str) -> Option<usize> {
    let mut characters = sql.char_indices().skip(1).peekable();
    while let Some((index, character)) = characters.next() {
        if character == '\\' {
            characters.next();
        } else if character == '\'' && characters.next_if(|(_, next)| *next == '\'').is_none() {
            return Some(index + 1);
        }
    }
    None
}

/// The length of the string in dollar quotes at the beginning, or only of the tag of a body.
/// `None` is for a parameter such as `$1`.
fn dollar_string(sql: &str) -> Option<usize> {
    let (tag, _) = sql.split_at(quoted(sql, "$", "$")?);
    if !tag.trim_matches('$').chars().all(is_in_word) {
        return None;
    }
    if BODIES.iter().any(|body| tag.starts_with(body)) { Some(tag.len()) } else { quoted(sql, tag, tag) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn comments_go_with_the_space_before_them_also_in_a_body() {
        let sql =
            "-- It's first.\nDO $venturi_a$\nBEGIN\n  -- \"Why\n  a := $1; -- Ä $$\n  b := $2;\nEND $venturi_a$; --";
        assert_eq!(without_comments(sql), "\nDO $venturi_a$\nBEGIN\n  a := $1;\n  b := $2;\nEND $venturi_a$;");
    }

    #[test]
    fn literals_and_names_stay_as_they_are() {
        let texts = [
            "'a -- b'",
            "'it''s\n  -- b\n'",
            r"'\' || '--'",
            r"E'\' -- b'",
            r"e'a'' \' -- b \\'",
            r"CASE WHEN a THEN b ELSE'\' END || '--'",
            "\"a -- b\"",
            "$$ -- b $$",
            "$text$ $$ -- b $text$",
            "/* it's */ '--'",
            "'a\n' || 1 - -1",
        ];
        for text in texts {
            assert_eq!(without_comments(&format!("SELECT {text} -- c\n;")), format!("SELECT {text}\n;"));
        }
    }
}
