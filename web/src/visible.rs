//! Spells out the characters with which a text could rearrange a page or a line of the log.

use venturi::internal::rearranges;

/// The attributes that people read. All others may go back to the server.
const READ: [&str; 5] = [" title=", " placeholder=", " alt=", " aria-label=", " data-label="];

/// Writes them as escapes, such as `\u{202e}`.
pub(crate) fn text(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    for letter in text.chars() {
        if rearranges(letter) {
            shown.extend(letter.escape_unicode());
        } else {
            shown.push(letter);
        }
    }
    shown
}

/// As [`text`], for all that a page shows. What its forms and links send back stays as it is.
///
/// maud escapes `<`, `>` and `"` in all texts and values, so each of them here belongs to a tag.
pub(crate) fn page(html: String) -> String {
    if !html.contains(rearranges) {
        return html;
    }
    let mut shown = String::with_capacity(html.len());
    for part in html.split_inclusive('<') {
        let (tag, content) = part.split_at_checked(part.find('>').unwrap_or(0)).unwrap_or(("", part));
        // Names and values alternate.
        let mut pieces = tag.split_inclusive('"');
        while let Some(name) = pieces.next() {
            let value = pieces.next().unwrap_or_default();
            let is_read = READ.iter().any(|read| name.trim_end_matches('"').ends_with(read));
            shown += name;
            shown += &if is_read { text(value) } else { value.to_owned() };
        }
        let is_sent = tag.starts_with("textarea") || tag.starts_with("option") && !tag.contains(" value=\"");
        shown += &if is_sent { content.to_owned() } else { text(content) };
    }
    shown
}

#[cfg(test)]
mod tests {
    use maud::html;

    use super::*;

    #[test]
    fn what_is_read_is_spelt_out_and_what_is_sent_stays() {
        let with = |read: &str, sent: &str| {
            let page = html! {
                title { (read) }
                a href=(sent) title=(read) { (read) }
                input placeholder=(read) value=(sent);
                textarea name="payload" { (sent) } (read)
                select { option { (sent) } option value=(sent) { (read) } }
            };
            page.into_string()
        };
        let raw = "<textarea title=\"\u{202e}\u{61c}\u{2029}\u{2066}> 👩\u{200d}👧\u{200c}";
        let spelt = "<textarea title=\"\\u{202e}\\u{61c}\\u{2029}\\u{2066}> 👩\u{200d}👧\u{200c}";
        assert_eq!(page(with(raw, raw)), with(spelt, raw));
    }
}
