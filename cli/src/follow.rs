//! Follows a job until it ends.

use std::time::Duration;

use serde_json::{Value, json};
use venturi::blocking::Queue;
use venturi::{Ended, JobId, Update};

use crate::args::Following;
use crate::failure::Failure;
use crate::jobs::no_such;
use crate::json::Json;
use crate::out;
use crate::output::{GAP, update_json};
use crate::screen::Screen;

/// Returns the exit code, which says how the job has ended.
pub(crate) fn follow(queue: &Queue, asked: &Following, as_json: bool) -> Result<u8, Failure> {
    match print_updates(queue, asked, as_json) {
        // The usual code for this is 0, which would say that the job has completed.
        Err(Failure::NobodyReads) => Ok(1),
        other => other,
    }
}

fn print_updates(queue: &Queue, asked: &Following, as_json: bool) -> Result<u8, Failure> {
    let id = JobId::from(asked.id);
    let mut has_existed = queue.job(id)?.is_some();
    let mut screen = Screen::new(asked.join);
    let updates = queue.follow_raw(id).after(asked.after.unwrap_or_default());
    for update in updates.timeout(asked.timeout.unwrap_or(Duration::MAX)) {
        match update? {
            Update::Ended(Ended::Gone) if !has_existed => break,
            Update::Ended(ended) => {
                let end = End::read(queue, id, ended);
                if as_json {
                    print_line(&end.document())?;
                } else {
                    screen.remark(&end.sentence(id))?;
                }
                return Ok(end.code);
            }
            update if as_json => update_json(&update).iter().try_for_each(print_line)?,
            Update::Progress(progress) => screen.progress(progress),
            Update::Item(item) => screen.item(&item)?,
            Update::Gap => screen.remark(GAP)?,
        }
        // The output of a discarded job outlasts the job.
        has_existed = true;
    }
    Err(no_such(asked.id))
}

/// Stored JSON may have line breaks, but only between its values.
fn print_line(document: &Json) -> Result<(), Failure> {
    let line = document.to_string().replace(['\n', '\r'], " ") + "\n";
    out::raw(line.as_bytes())
}

struct End {
    code: u8,
    status: &'static str,
    words: &'static str,
    note: Option<String>,
    /// As JSON.
    result: Option<String>,
}

impl End {
    fn read(queue: &Queue, id: JobId, ended: Ended<Value>) -> Self {
        let end = |code, status, words| Self { code, status, words, note: None, result: None };
        match ended {
            Ended::Completed(value) => {
                Self { result: stored_result(queue, id, &value), ..end(0, "completed", "has completed") }
            }
            Ended::Dead(note) => Self { note, ..end(4, "dead", "is dead") },
            Ended::Cancelled(note) => Self { note, ..end(5, "cancelled", "was cancelled") },
            Ended::Late(_) => end(6, "late", "has not ended yet"),
            Ended::Gone => end(7, "gone", "was deleted, so its end is unknown"),
        }
    }

    fn document(&self) -> Json {
        let facts = json!({ "type": "end", "status": self.status, "note": self.note });
        Json::from(facts).with("result", Json::stored(self.result.as_deref()))
    }

    fn sentence(&self, id: JobId) -> String {
        match self.result.as_ref().or(self.note.as_ref()) {
            Some(detail) => format!("job {id} {}: {detail}", self.words),
            None => format!("job {id} {}", self.words),
        }
    }
}

/// A `Value` rounds long numbers, so it serves only if the job can't be read any more.
fn stored_result(queue: &Queue, id: JobId, parsed: &Value) -> Option<String> {
    if parsed.is_null() {
        return None;
    }
    let job = queue.job(id).ok().flatten();
    let stored = job.as_ref().and_then(|job| job.attachment_json());
    Some(stored.map_or_else(|| parsed.to_string(), str::to_owned))
}
