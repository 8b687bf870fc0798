//! Reads jobs and journal entries, for all statements that return them.

use std::time::SystemTime;

use log::Level;

use crate::job::id::JobId;
use crate::job::info::{JobInfo, JobStatus, WaitsFor};
use crate::job::journal::{JournalEntry, JournalEvent};
use crate::job::output::Progress;
use crate::panic_boundary::log_safely;
use crate::sql::prelude::*;
use crate::sql::rows::waits;

pub(crate) fn job_info(row: &Row) -> Result<JobInfo, ReadError> {
    let status: &str = get(row, "status")?;
    let outcome: Option<&str> = get(row, "outcome")?;
    let waits = waits(row, None)?;
    // Statements for finished jobs lack these columns.
    let of_pending = |name| if status == "pending" { get::<Option<&str>>(row, name) } else { Ok(None) };
    Ok(JobInfo {
        id: JobId(get(row, "id")?),
        kind: get(row, "kind")?,
        priority: priority(get::<i16>(row, "priority")?.into())?,
        status: JobStatus::from_word(status).ok_or_else(|| ReadError::new(format!("status is {status}")))?,
        created_at: get(row, "created_at")?,
        due_at: get(row, "visible_at")?,
        claimed_at: get(row, "claimed_at")?,
        lease_expires_at: get(row, "claim_expires_at")?,
        cancel_requested_at: get(row, "cancel_requested_at")?,
        finished_at: get(row, "finished_at")?,
        claimed_by: get(row, "claimed_by")?,
        run_count: unsigned(row, "run_count")?,
        failure_count: unsigned(row, "failure_count")?,
        dedup_key: get(row, "dedup_key")?,
        once_key: get(row, "once_key")?,
        progress: progress(row)?,
        outcome: outcome.and_then(JournalEvent::from_word),
        note: get(row, "note")?,
        trace: get(row, "trace")?,
        start_by: get(row, "start_by")?,
        lane: get(row, "lane")?,
        waits_for: WaitsFor::first_of(&waits).or(waits_for(row)?),
        parent: get::<Option<i64>>(row, "parent")?.map(JobId),
        children: count(row, "children")?.try_into().unwrap_or(u32::MAX),
        pending_state: of_pending("pending_state")?.and_then(|word| word.parse().ok()),
        last_error: of_pending("error")?.map(str::to_owned),
        preview: None,
        waits,
        payload: json(row, "payload")?,
        carry: json(row, "carry")?,
        attachment: json(row, "attachment")?,
    })
}

pub(crate) fn progress(row: &Row) -> Result<Option<Progress>, ReadError> {
    let number =
        |name| Ok::<_, ReadError>(get::<Option<i64>>(row, name)?.and_then(|number| u64::try_from(number).ok()));
    Ok(number("progress_done")?.zip(number("progress_total")?).map(|(done, total)| Progress { done, total }))
}

fn waits_for(row: &Row) -> Result<Option<WaitsFor>, ReadError> {
    let (reason, until): (Option<&str>, Option<SystemTime>) = (get(row, "waits_for")?, get(row, "waits_until")?);
    Ok(reason.and_then(|reason| WaitsFor::from_word(reason, until)))
}

/// Leaves out an entry that cannot be read, because its reader can do nothing about it.
pub(crate) fn readable(row: &Row) -> Option<JournalEntry> {
    entry(row)
        .inspect_err(|error| log_safely(Level::Warn, format_args!("a journal entry cannot be read: {error}")))
        .ok()
}

fn entry(row: &Row) -> Result<JournalEntry, ReadError> {
    let event: i16 = get(row, "event")?;
    Ok(JournalEntry {
        run_count: unsigned(row, "run_no")?,
        at: get(row, "at")?,
        event: JournalEvent::from_code(event).ok_or_else(|| ReadError::new(format!("event is {event}")))?,
        claimed_by: get(row, "claimed_by")?,
        note: get(row, "note")?,
        attachment: json(row, "attachment")?,
    })
}
