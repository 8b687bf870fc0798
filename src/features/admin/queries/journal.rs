//! The journal of a job.

use log::Level;

use crate::connection::batch_size::PORTION;
use crate::job::journal::{JournalEntry, JournalEvent};
use crate::panic_boundary::log_safely;
use crate::sql::prelude::*;

/// One page of the journal.
#[derive(Clone, Debug)]
pub(crate) struct ReadJournal {
    pub(crate) job: i64,
    /// The last entry of the page before; 0 for the first page.
    pub(crate) after: i64,
    pub(crate) most: i32,
}

/// One page of a journal.
#[derive(Debug)]
pub(crate) struct FoundJournal {
    pub(crate) entries: Vec<JournalEntry>,
    /// How many rows came, readable or not.
    pub(crate) rows: usize,
    /// Some entries of the page did not fit into the answer.
    pub(crate) more: bool,
    /// The last entry, unless that is the job's end.
    pub(crate) last: Option<i64>,
}

impl Operation for ReadJournal {
    type Output = FoundJournal;
    const TEXT: Text = sql!("journal");
    const DOING: &'static str = "reading a journal";

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(self.job), param(self.after), param(self.most), param(i64::from(PORTION))]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(FoundJournal {
            entries: rows.iter().filter_map(readable).collect(),
            rows: rows.len(),
            more: rows.last().is_some_and(|row| get(row, "more").unwrap_or_default()),
            last: rows.last().and_then(|row| get(row, "entry").ok().flatten()),
        })
    }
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
