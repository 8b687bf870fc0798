//! The latest output of a job, as log lines or as one text.

use maud::{Html, html};
use venturi::{JobId, OutputItem, Update};

use crate::text::when;

/// Enough tokens for some paragraphs. The bytes are bounded by what a job keeps.
pub(crate) const NEWEST_ITEMS: u32 = 1_000;

/// How the items of one step are put together.
#[derive(Clone, Copy, PartialEq, Eq, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Layout {
    Lines,
    Joined,
}

/// Without a layout, each step gets the one that suits its items.
pub(crate) fn output(job: JobId, updates: &[Update<()>], layout: Option<Layout>) -> Html {
    html! {
        @if !updates.is_empty() {
            section #output {
                h2 { "Output" }
                div.output tabindex="0" role="region" aria-label="Output" {
                    div {
                        @for (nth, updates) in updates.chunk_by(belong_together).enumerate() {
                            @match updates.first() {
                                Some(Update::Item(first)) => { (heading(first)) (items(updates, layout)) }
                                _ if nth == 0 => { p.gap { "Earlier items are left out." } }
                                _ => { p.gap { "Items are missing here." } }
                            }
                        }
                    }
                }
                p.small {
                    "Show the items " a href={ "job?id=" (job) "&output=lines#output" } { "as lines" }
                    " or " a href={ "job?id=" (job) "&output=joined#output" } { "joined" } ". "
                    code { "venturi jobs follow " (job) } " prints all that are kept."
                }
            }
        }
    }
}

fn belong_together(earlier: &Update<()>, later: &Update<()>) -> bool {
    match (earlier, later) {
        (Update::Item(earlier), Update::Item(later)) => {
            earlier.run_count == later.run_count && earlier.step == later.step
        }
        _ => false,
    }
}

fn heading(item: &OutputItem) -> Html {
    html! {
        h3 {
            span { "run " (item.run_count) @if let Some(step) = &item.step { ", step “" (visible(step)) "”" } }
            (when(item.stored_at))
        }
    }
}

fn items(updates: &[Update<()>], layout: Option<Layout>) -> Html {
    let mut texts = Vec::new();
    for update in updates {
        if let Update::Item(item) = update {
            texts.push(visible(&item.to_string()));
        }
    }
    match layout.unwrap_or_else(|| guess_layout(&texts)) {
        Layout::Lines => html! { @for text in &texts { samp { (text) } } },
        Layout::Joined => html! { samp { (texts.concat()) } },
    }
}

/// Many tokens are one word with the space beside it, which a log line rarely is.
fn guess_layout(texts: &[String]) -> Layout {
    let is_token = |text: &&String| {
        let word = text.strip_prefix(' ').or_else(|| text.strip_suffix(' '));
        word.is_some_and(|word| !word.contains(' '))
    };
    if texts.iter().filter(is_token).count() * 4 > texts.len() { Layout::Joined } else { Layout::Lines }
}

/// Spells out control characters, which a browser hides and a terminal obeys after a paste.
fn visible(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    for letter in text.replace("\r\n", "\n").chars() {
        if letter.is_control() && !matches!(letter, '\n' | '\t') {
            shown.extend(letter.escape_unicode());
        } else {
            shown.push(letter);
        }
    }
    shown
}
