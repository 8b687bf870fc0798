//! The ends and the output of jobs, for callers that follow them.

use tokio_postgres::types::Json as AsJson;

use super::ends::{Ends, ReadEnds};
use crate::connection::batch_size::PORTION;
use crate::job::output::{ItemPosition, OutputCursor, OutputItem, Progress, StoredItems};
use crate::sql::job_rows::progress;
use crate::sql::prelude::*;
use crate::text::Json;

/// The readers of one statement share this many rows, but each may get a few.
const ROWS: usize = 2_000;
const LEAST_ROWS: usize = 5;

/// Reads the ends first. A job stores nothing after its end, so the second command sees all items of a job that has ended.
#[derive(Clone, Debug)]
pub(crate) struct ReadOutput {
    pub(crate) ends: ReadEnds,
    pub(crate) readers: Vec<Reader>,
}

/// A job, and how much of its output is known.
pub(crate) type Reader = (i64, ItemPosition);

#[derive(Clone, Debug, Default)]
pub(crate) struct OutputPage {
    pub(crate) progress: Option<Progress>,
    pub(crate) rows: Vec<StoredItems>,
    /// Further rows may be stored already.
    pub(crate) has_more: bool,
}

impl ReadOutput {
    fn rows_for_each(&self) -> usize {
        (ROWS / self.readers.len().max(1)).max(LEAST_ROWS)
    }
}

impl Operation for ReadOutput {
    type Output = Ends;
    const TEXT: Text = sql!("read_output");

    fn params(&self) -> Vec<Param<'_>> {
        let readers = Vec::from_iter(&self.readers);
        vec![
            column(&readers, |(job, _)| *job),
            column(&readers, |(_, cursor)| cursor.run),
            column(&readers, |(_, cursor)| cursor.number),
            param(i64::try_from(self.rows_for_each()).unwrap_or(i64::MAX)),
            param(i64::from(PORTION)),
        ]
    }

    fn commands(&self) -> Vec<Command<'_>> {
        vec![Command::new(ReadEnds::TEXT, self.ends.params()), Command::new(Self::TEXT, self.params())]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let mut pages = vec![OutputPage::default(); self.readers.len()];
        for row in rows {
            let nth = usize::try_from(count(row, "reader")?).ok().and_then(|nth| nth.checked_sub(1));
            let page = nth.and_then(|nth| pages.get_mut(nth)).ok_or_else(|| ReadError::new("a row for no reader"))?;
            if get::<i32>(row, "run_no")? == 0 {
                page.progress = progress(row)?;
            } else if get(row, "has_room")? {
                page.rows.push(stored_items(row)?);
                page.has_more = page.rows.len() >= self.rows_for_each();
            } else {
                page.has_more = true;
            }
        }
        Ok(Ends { output: self.readers.iter().copied().zip(pages).collect(), ..Ends::default() })
    }

    fn read_all(&self, results: &[Vec<Row>]) -> Result<Self::Output, ReadError> {
        let [ends, output] = results else {
            return Err(ReadError::new(format!("{} results for readers", results.len())));
        };
        Ok(Ends { output: self.read(output)?.output, ..self.ends.read(ends)? })
    }
}

pub(crate) fn stored_items(row: &Row) -> Result<StoredItems, ReadError> {
    let last = ItemPosition { run: get(row, "run_no")?, number: get(row, "last_no")? };
    let after = ItemPosition { run: get(row, "after_run")?, number: get(row, "after_no")? };
    let job = get(row, "job_id")?;
    let stored_at = get(row, "at")?;
    let AsJson::<Vec<Json>>(values) = get(row, "items")?;
    let AsJson::<Vec<Option<String>>>(steps) = get(row, "steps")?;
    let mut items = Vec::with_capacity(values.len());
    for (number, (value, step)) in (1..=last.number).rev().zip(values.into_iter().zip(steps).rev()) {
        items.push(OutputItem {
            cursor: OutputCursor { job, position: ItemPosition { number, ..last } },
            run_count: last.run.unsigned_abs(),
            step,
            stored_at,
            value,
        });
    }
    items.reverse();
    Ok(StoredItems { after, last, items })
}
