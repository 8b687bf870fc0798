//! The entries that venturi writes into the journal for a step or a wait. A worker ignores those that it doesn't know.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::Serialize;
use serde_json::json;
use serde_json::value::to_raw_value;

use super::pairing::StoredTasks;
use crate::error::{Error, ErrorKind};
use crate::text::Json;
use crate::time::seconds;

pub(crate) enum Part {
    /// The fingerprints of the tasks of children.
    Tasks(StoredTasks),
    /// A page of the ends of children, counted from 1.
    Ends { nth: usize, of: usize, page: Json },
    Failed {
        attempt: u32,
        is_last: bool,
        error: String,
        /// The delay before the next attempt. The pause stores it, too, but the run may end without that pause.
        retry_in: Option<Duration>,
    },
    /// The wait has returned before others that ran beside it.
    WentFirst,
    /// A child was requeued before the stored ends were fixed.
    Reopened,
    /// `run_now` has ended the backoff.
    Due,
    /// The wait `signal` has returned.
    Took {
        /// The number of its signal. `None` means that it has timed out.
        nth: Option<u32>,
        /// An older worker has passed the wait without such an entry, so this one stands behind later steps.
        is_late: bool,
    },
    /// A run has stored a step or paused before it came to this stored position.
    Ahead,
    /// The carry may let later runs skip these positions.
    Carried(Vec<String>),
    /// This position is in the work of the step with that name.
    Within(String),
    /// A run has failed because it could not decode this signal.
    Unreadable,
    /// The answer of `changed`.
    Changed(bool),
    /// An entry that a requeue has set aside. If it had taken a pushed signal that must not come again, this is its name and number.
    Forgotten(Option<(String, u32)>),
}

impl Part {
    /// The note of its entry. `migrations/functions/workflows/signal_rows.sql` looks for some of these.
    pub(super) fn note(&self, of: &str, run: i32) -> String {
        match self {
            Self::Tasks(_) => format!("{of} (tasks, run {run})"),
            Self::Ends { nth, of: pages, .. } => format!("{of} (ends {nth} of {pages}, run {run})"),
            Self::Failed { attempt, .. } => format!("{of} (attempt {attempt}, run {run})"),
            Self::WentFirst => format!("{of} (went first, run {run})"),
            Self::Reopened => format!("{of} (reopened, run {run})"),
            Self::Due => format!("{of} (due, run {run})"),
            Self::Took { .. } => format!("{of} (taken)"),
            Self::Ahead => format!("{of} (ahead)"),
            Self::Carried(_) => format!("{of} (carried)"),
            Self::Within(_) => format!("{of} (nested)"),
            Self::Unreadable => format!("{of} (unreadable)"),
            Self::Changed(_) => marker_note(of),
            Self::Forgotten(_) => format!("{of} (forgotten)"),
        }
    }

    pub(super) fn encode(&self) -> Result<Json, Error> {
        fn tagged(tag: &str, value: impl Serialize) -> serde_json::Result<Json> {
            to_raw_value(&BTreeMap::from([(tag, value)]))
        }
        let json = match self {
            Self::Tasks(tasks) => tagged("tasks", tasks),
            Self::Ends { nth, of, page } => tagged("ends", (nth, of, page)),
            // `decode` takes the first key for the tag.
            Self::Failed { attempt, is_last, error, retry_in } => to_raw_value(
                &json!({ "failed": (attempt, is_last, error), "retry_in": retry_in.map(|it| it.as_secs_f64()) }),
            ),
            Self::WentFirst => tagged("turn", true),
            Self::Reopened => tagged("reopened", true),
            Self::Due => tagged("due", true),
            Self::Took { nth, is_late } => tagged("took", (nth, is_late)),
            Self::Ahead => tagged("ahead", true),
            Self::Carried(positions) => tagged("carried", positions),
            Self::Within(outer) => tagged("within", outer),
            Self::Unreadable => tagged("unreadable", true),
            Self::Changed(answer) => tagged("changed", answer),
            Self::Forgotten(taken) => tagged("forgotten", taken),
        };
        json.map_err(|error| Error::new(ErrorKind::Internal, format!("encoding an entry of the journal: {error}")))
    }

    /// `None` means that a replay doesn't need it, or that a newer release has written it.
    pub(super) fn decode(json: &Json) -> Option<Self> {
        let mut keys = serde_json::from_str::<BTreeMap<String, Json>>(json.get()).ok()?;
        let (tag, value) = keys.pop_first()?;
        let retry_in = keys.get("retry_in").and_then(|it| serde_json::from_str(it.get()).ok()).map(seconds);
        let value = value.get();
        match &*tag {
            "tasks" => serde_json::from_str(value).ok().map(Self::Tasks),
            "ends" => serde_json::from_str(value).ok().map(|(nth, of, page)| Self::Ends { nth, of, page }),
            "failed" => serde_json::from_str(value).ok().map(|(attempt, is_last, error)| Self::Failed {
                attempt,
                is_last,
                error,
                retry_in,
            }),
            "turn" => Some(Self::WentFirst),
            "reopened" => Some(Self::Reopened),
            "due" => Some(Self::Due),
            "took" => serde_json::from_str(value).ok().map(|(nth, is_late)| Self::Took { nth, is_late }),
            "ahead" => Some(Self::Ahead),
            "carried" => serde_json::from_str(value).ok().map(Self::Carried),
            "within" => serde_json::from_str(value).ok().map(Self::Within),
            "unreadable" => Some(Self::Unreadable),
            "changed" => serde_json::from_str(value).ok().map(Self::Changed),
            "forgotten" => serde_json::from_str(value).ok().map(Self::Forgotten),
            _ => None,
        }
    }

    /// The number and the error of a failed attempt. Other entries may be large, so they are not parsed.
    pub(crate) fn failed_attempt(json: &Json) -> Option<(u32, String)> {
        if !json.get().starts_with(r#"{"failed""#) {
            return None;
        }
        match Self::decode(json)? {
            Self::Failed { attempt, error, .. } => Some((attempt, error)),
            _ => None,
        }
    }
}

/// A marker of `changed` may have the name of a step, so its note has this ending.
const MARKER: &str = " (changed)";

pub(super) fn marker_note(name: &str) -> String {
    format!("{name}{MARKER}")
}

pub(super) fn is_marker(position: &str) -> bool {
    position.ends_with(MARKER)
}
