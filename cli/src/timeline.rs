//! Formats the timeline of a job.

use std::time::Duration;

use serde_json::{Value, json};
use venturi::{ChildCounts, Span};

use crate::answer::Table;
use crate::show::{age, instant, optional};

pub(crate) fn table(spans: &[Span]) -> Table {
    let row = |span: &Span| {
        let took = match span.duration {
            Some(time) if time < Duration::from_secs(10) => format!("{}ms", time.as_millis()),
            other => age(other),
        };
        let (note, result) = (span.note.clone().unwrap_or_default(), span.result.clone().unwrap_or_default());
        vec![span.to_string(), span.outcome().to_owned(), optional(span.began_at), took, note, result]
    };
    Table::new(&["WHAT", "OUTCOME", "BEGAN", "TOOK", "NOTE", "RESULT"], spans.iter().map(row))
        .optional(&["RESULT"])
        .cuts(&[("WHAT", 24), ("NOTE", 24), ("RESULT", 12)])
        .drops(&["BEGAN", "RESULT", "TOOK"])
}

/// `result` is a text, because it may be cut off.
pub(crate) fn span_json(span: &Span) -> Value {
    json!({
        "kind": span.kind.as_str(), "title": span.to_string(), "run": span.run_count, "name": span.name,
        "outcome": span.outcome(), "began_at": span.began_at.map(instant), "open": span.is_open,
        "seconds": span.duration.map(|time| time.as_secs_f64()), "claimed_by": span.claimed_by, "note": span.note,
        "result": span.result, "other_job": span.other_job.map(|job| job.get()), "forgotten": span.is_forgotten,
    })
}

pub(crate) fn children_json(it: ChildCounts) -> Value {
    json!({
        "total": it.total, "unfinished": it.unfinished, "completed": it.completed, "dead": it.dead,
        "cancelled": it.cancelled, "exact": it.is_exact, "retrying": it.retrying, "cooling_down": it.cooling_down,
        "cools_until": it.cools_until.map(instant),
    })
}
