//! Storing output, and reading its end. Followers read through `src/queue/queries/output.rs`.

use std::sync::Arc;

use serde::Serialize;
use tokio_postgres::types::Json as AsJson;

use crate::handler::output::buffer::OutputWrite;
use crate::job::id::RunId;
use crate::job::output::{END_OF_LOST_RUN, ItemPosition, Update, updates};
use crate::limits::MAX_OUTPUT;
use crate::queue::queries::output::stored_items;
use crate::sql::prelude::*;
use crate::text::{self, Json};

#[derive(Clone, Debug)]
pub(crate) struct StoreOutput {
    pub(crate) worker: Arc<str>,
    pub(crate) writes: Vec<OutputWrite>,
    /// Escape all other characters.
    pub(crate) is_ascii: bool,
}

impl StoreOutput {
    fn array(&self, values: impl Iterator<Item: Serialize>) -> Option<AsJson<Json>> {
        let array = serde_json::value::to_raw_value(&values.collect::<Vec<_>>()).ok()?;
        let escaped = if self.is_ascii { text::escaped_json(&array) } else { None };
        Some(AsJson(escaped.unwrap_or(array)))
    }
}

fn bigint(number: impl TryInto<i64>) -> i64 {
    number.try_into().unwrap_or(i64::MAX)
}

impl Operation for StoreOutput {
    /// The runs whose jobs were locked.
    type Output = Vec<RunId>;
    const TEXT: Text = sql!("store_output");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        let writes = &Vec::from_iter(&self.writes);
        vec![
            param(&*self.worker),
            column(writes, |it| it.id.job),
            column(writes, |it| it.id.run),
            column(writes, |it| Some(it.items.as_ref()?.last)),
            column(writes, |it| bigint(it.each_item().count())),
            column(writes, |it| self.array(it.each_item().map(|item| &item.value))),
            column(writes, |it| self.array(it.each_item().map(|item| item.step.as_deref()))),
            column(writes, |it| Some(bigint(it.progress?.value.done))),
            column(writes, |it| Some(bigint(it.progress?.value.total))),
            param(bigint(MAX_OUTPUT)),
            column(writes, |it| it.progress.is_some_and(|progress| progress.with_children)),
        ]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, run_id)
    }
}

#[derive(Clone, Debug)]
pub(crate) struct RecentOutput {
    pub(crate) job: i64,
    pub(crate) most: u32,
}

impl Operation for RecentOutput {
    type Output = Vec<Update<()>>;
    const TEXT: Text = sql!("recent_output");
    const DOING: &'static str = "reading the output of a job";

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(self.job), param(i64::from(self.most))]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let mut rows = each(rows, stored_items)?;
        // Each lost run leaves a gap, also in a job whose handler never writes any output.
        if rows.iter().all(|row| row.last.number == END_OF_LOST_RUN) {
            return Ok(Vec::new());
        }
        rows.reverse();
        let newest_left_out =
            rows.iter().flat_map(|row| &row.items).rev().nth(self.most as usize).map(|item| item.cursor.position);
        let mut cursor: ItemPosition = newest_left_out.unwrap_or_default();
        let mut recent = updates(rows, &mut cursor);
        if newest_left_out.is_some() && !matches!(recent.first(), Some(Update::Gap)) {
            recent.insert(0, Update::Gap);
        }
        Ok(recent)
    }
}

#[cfg(test)]
mod tests;
