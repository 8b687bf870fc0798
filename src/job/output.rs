//! The progress and the live output of a job, as its readers see them.

use std::fmt;
use std::str::FromStr;
use std::time::SystemTime;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::error::{Error, ErrorKind};
use crate::job::decode::decode_value;
use crate::job::ended::Ended;
use crate::text::Json;

/// How far a job has come, as its handler has told [`Context::progress`](crate::Context::progress).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[expect(clippy::exhaustive_structs, reason = "callers match and compare it")]
pub struct Progress {
    /// The work that is done, in a unit of the handler's choice.
    pub done: u64,
    /// All work. 0 means that the handler does not know it.
    pub total: u64,
}

impl Progress {
    /// The part that is done, from 0 to 1. `None` means that the total is unknown.
    #[must_use]
    pub fn fraction(self) -> Option<f64> {
        (self.total > 0).then(|| (self.done as f64 / self.total as f64).min(1.0))
    }
}

/// `3 of 8`, or `3` if the total is unknown.
impl fmt::Display for Progress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.total {
            0 => write!(f, "{}", self.done),
            total => write!(f, "{} of {total}", self.done),
        }
    }
}

/// An event of a job that you follow. `R` is the type of its result.
#[derive(Clone, Debug)]
#[expect(clippy::exhaustive_enums, reason = "a reader has to handle each of them")]
pub enum Update<R> {
    /// The latest progress. Values that were replaced in the meantime are left out.
    Progress(Progress),
    /// A value that the handler has emitted.
    Item(OutputItem),
    /// Items are missing here. They were too old to be kept, or could not be stored. A gap also
    /// ends each run whose worker was killed, because that worker may have had further items.
    Gap,
    /// The last update. It comes after all items.
    Ended(Ended<R>),
}

/// A value that a handler has given to [`Context::emit`](crate::Context::emit).
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct OutputItem {
    /// Its position, after which a reader can resume.
    pub cursor: OutputCursor,
    /// The run that has emitted it. A retry emits its items again, with a higher number here.
    pub run_count: u32,
    /// The step in whose work it was emitted.
    pub step: Option<String>,
    /// When it was stored, by the database's clock.
    pub stored_at: SystemTime,
    pub(crate) value: Json,
}

impl OutputItem {
    /// The value as JSON text.
    #[must_use]
    pub fn json(&self) -> &str {
        self.value.get()
    }

    /// The value as a `T`.
    ///
    /// # Errors
    /// [`ErrorKind::Payload`] when it is not a `T`.
    pub fn value<T: DeserializeOwned>(&self) -> Result<T, Error> {
        decode_value("item of the output", &self.value)
    }
}

/// A string without its quotes, and any other value as JSON.
impl fmt::Display for OutputItem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(serde_json::from_str::<String>(self.json()).as_deref().unwrap_or(self.json()))
    }
}

/// A position in the output of a job. The default is the beginning.
///
/// Its text can be the ID of a server-sent event. `2-17@52` stands for the 17th item of the second run of job 52. A reader of another
/// job ignores such a cursor, because a later job may have taken its key. `2-17` applies to any job.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct OutputCursor {
    pub(crate) job: Option<i64>,
    pub(crate) position: ItemPosition,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct ItemPosition {
    pub(crate) run: i32,
    pub(crate) number: i64,
}

/// The number of the gap with which recovery ends the output of a lost run. No item reaches it.
pub(crate) const END_OF_LOST_RUN: i64 = i64::MAX;

impl OutputCursor {
    pub(crate) fn position_in(self, job: i64) -> ItemPosition {
        if self.job.is_none_or(|own| own == job) { self.position } else { ItemPosition::default() }
    }

    fn read(text: &str) -> Option<Self> {
        let (position, job) = match text.split_once('@') {
            Some((position, job)) => (position, Some(job.parse().ok()?)),
            None => (text, None),
        };
        let (run, number) = position.split_once('-')?;
        let position = ItemPosition { run: run.parse().ok()?, number: number.parse().ok()? };
        (position.number >= 0).then_some(Self { job, position })
    }
}

impl fmt::Display for OutputCursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.position.run, self.position.number)?;
        self.job.map_or(Ok(()), |job| write!(f, "@{job}"))
    }
}

impl FromStr for OutputCursor {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        Self::read(text)
            .ok_or_else(|| Error::new(ErrorKind::Config, "this is not the cursor of an item, such as \"2-17@52\""))
    }
}

/// The consecutive items of one row. A row without items only records a gap.
#[derive(Clone, Debug)]
pub(crate) struct StoredItems {
    /// The item before the first one, whether it is stored or not.
    pub(crate) after: ItemPosition,
    pub(crate) last: ItemPosition,
    pub(crate) items: Vec<OutputItem>,
}

/// What the rows tell a reader at this cursor. Moves the cursor behind them.
pub(crate) fn updates<R>(rows: Vec<StoredItems>, cursor: &mut ItemPosition) -> Vec<Update<R>> {
    let mut updates = Vec::new();
    for row in rows {
        if row.after > *cursor && !matches!(updates.last(), Some(Update::Gap)) {
            updates.push(Update::Gap);
        }
        updates.extend(row.items.into_iter().filter(|item| item.cursor.position > *cursor).map(Update::Item));
        *cursor = row.last.max(*cursor);
    }
    updates
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cursor_is_read_from_its_text_and_from_no_other() {
        let cursor = OutputCursor { job: Some(52), position: ItemPosition { run: 2, number: 17 } };
        assert_eq!(cursor.to_string().parse::<OutputCursor>().unwrap(), cursor);
        for text in ["", "17", "-1-2", "0--1", "1-x", "99999999999-1"] {
            assert_eq!(text.parse::<OutputCursor>().unwrap_err().kind(), ErrorKind::Config, "{text}");
        }
    }

    #[test]
    fn a_fraction_needs_a_total_and_ends_at_one() {
        let fractions = [(1, 0), (1, 4), (5, 4)].map(|(done, total)| Progress { done, total }.fraction());
        assert_eq!(fractions, [None, Some(0.25), Some(1.0)]);
    }
}
