//! The journal of a job.

use crate::connection::batch_size::PORTION;
use crate::job::journal::JournalEntry;
use crate::sql::job_rows::readable;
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
