//! Formats the progress and the output of a job.

use serde_json::json;
use venturi::{OutputItem, Progress, Update};

use crate::json::Json;
use crate::plain::plain_lines;
use crate::show::instant;
use crate::{out, wrap};

/// `jobs show` prints so many items, which leaves the job's facts in sight.
pub(crate) const NEWEST_ITEMS: u32 = 20;

pub(crate) const GAP: &str = "(items are missing here)";

/// `[====......] 2 of 5`, or `2 done` without a total.
pub(crate) fn bar(progress: Progress) -> String {
    const WIDTH: u8 = 10;
    let Some(fraction) = progress.fraction() else { return format!("{progress} done") };
    let cell = |nth| if f64::from(nth) / f64::from(WIDTH) <= fraction { '=' } else { '.' };
    format!("[{}] {progress}", String::from_iter((1..=WIDTH).map(cell)))
}

/// Such as `run 2, step "draft"`. The quotes also escape control characters.
pub(crate) fn origin(item: &OutputItem) -> String {
    match &item.step {
        Some(step) => format!("run {}, step {step:?}", item.run_count),
        None => format!("run {}", item.run_count),
    }
}

/// The end of the text about a job. Items are indented further, so that none can pose as one of our lines.
pub(crate) fn latest(updates: &[Update<()>]) -> String {
    if updates.is_empty() {
        return String::new();
    }
    let title = "\n\nlatest output (`venturi jobs follow` prints all, and its --join joins tokens):";
    let mut text = wrap::lines(title, out::width());
    let mut last_origin = String::new();
    for (nth, update) in updates.iter().enumerate() {
        let Update::Item(item) = update else {
            text += &format!("\n  {}", if nth == 0 { "(earlier items are left out)" } else { GAP });
            continue;
        };
        if origin(item) != last_origin {
            last_origin = origin(item);
            text += &format!("\n  {last_origin}");
        }
        for line in plain_lines(&item.to_string()).lines() {
            text += &format!("\n    {line}");
        }
    }
    text
}

/// `None` means the end, which `jobs follow` describes.
pub(crate) fn update_json<R>(update: &Update<R>) -> Option<Json> {
    match update {
        Update::Progress(it) => Some(json!({ "type": "progress", "done": it.done, "total": it.total }).into()),
        Update::Item(item) => {
            let facts = json!({
                "type": "item", "cursor": item.cursor.to_string(), "run": item.run_count, "step": item.step,
                "at": instant(item.stored_at),
            });
            Some(Json::from(facts).with("value", Json::stored(Some(item.json()))))
        }
        Update::Gap => Some(json!({ "type": "gap" }).into()),
        Update::Ended(_) => None,
    }
}
