//! The statements with which an operator looks into a workflow and repairs it.

pub(crate) mod push_or_start;

use crate::connection::batch_size::PORTION;
use crate::handler::steps::unread::UnreadSignal;
use crate::sql::prelude::*;

#[derive(Clone, Debug)]
pub(crate) struct ReadUnread {
    pub(crate) job: i64,
    /// The last entry of the page before; 0 for the first page.
    pub(crate) after: i64,
}

#[derive(Debug)]
pub(crate) struct UnreadPage {
    pub(crate) signals: Vec<UnreadSignal>,
    /// There are more, behind this entry.
    pub(crate) next: Option<i64>,
}

impl Operation for ReadUnread {
    type Output = UnreadPage;
    const TEXT: Text = sql!("unread_signals");
    const DOING: &'static str = "listing unread signals";

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(self.job), param(self.after), param(i64::from(PORTION))]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let last = rows.last().filter(|row| get(row, "more").unwrap_or_default());
        Ok(UnreadPage { signals: each(rows, unread_signal)?, next: last.map(|row| get(row, "entry")).transpose()? })
    }
}

fn unread_signal(row: &Row) -> Result<UnreadSignal, ReadError> {
    Ok(UnreadSignal {
        name: get(row, "name")?,
        number: unsigned(row, "nth")?,
        sent_at: get(row, "at")?,
        value: json(row, "value")?.ok_or_else(|| ReadError::new("a signal has no value"))?,
    })
}

#[derive(Clone, Debug)]
pub(crate) struct SetSignalAside {
    pub(crate) job: i64,
    pub(crate) name: String,
    pub(crate) nth: i32,
    pub(crate) by: Option<String>,
}

impl Operation for SetSignalAside {
    /// Whether the signal was unread. `None` means that the job is running.
    type Output = Option<bool>;
    const TEXT: Text = sql!("set_signal_aside");
    const DOING: &'static str = "setting a signal aside";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(self.job), param(&*self.name), param(self.nth), param(self.by.as_deref())]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        get(only(rows)?, "is_done")
    }
}
