//! Pauses and resumes kinds.

use serde_json::json;
use venturi::blocking::Queue;

use crate::answer::{Answer, answer};
use crate::args::Kinds;
use crate::failure::Failure;

pub(crate) fn run(queue: &Queue, command: &Kinds, as_json: bool) -> Result<Answer, Failure> {
    let (kind, paused, changed, said) = match command {
        Kinds::Pause { kind, .. } => {
            let changed = queue.pause_kind(kind)?;
            (kind, true, changed, if changed { "paused" } else { "it was already paused" })
        }
        Kinds::Resume { kind } => {
            let changed = queue.resume_kind(kind)?;
            (kind, false, changed, if changed { "resumed" } else { "it was not paused" })
        }
    };
    answer(as_json, || json!({ "kind": kind, "paused": paused, "changed": changed }), || said.to_owned())
}
