//! The statements with which a call for many jobs finds its next batch.

use std::time::SystemTime;

use crate::features::admin::queries::find::Find;
use crate::job::id::JobId;
use crate::sql::prelude::*;

#[derive(Clone, Debug)]
pub(crate) struct ReadPresent;

#[derive(Debug)]
pub(crate) struct Present {
    pub(crate) at: SystemTime,
    /// The ID of the newest job.
    pub(crate) highest: i64,
}

impl Operation for ReadPresent {
    type Output = Present;
    const TEXT: Text = sql!("present");
    const DOING: &'static str = Find::DOING;

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let row = only(rows)?;
        Ok(Present { at: get(row, "at")?, highest: get(row, "highest")? })
    }
}

/// The ID below which this search reads no more than its `look` rows, counted from its lowest ID.
#[derive(Clone, Debug)]
pub(crate) struct WindowEnd(pub(crate) Find);

impl Operation for WindowEnd {
    /// `None` means that there are no more rows than that.
    type Output = Option<i64>;
    const TEXT: Text = sql!("window_end");
    const DOING: &'static str = Find::DOING;

    fn params(&self) -> Vec<Param<'_>> {
        let Find { filter, statuses, from, look, .. } = &self.0;
        vec![
            codes(statuses),
            param(*from),
            param(*look),
            param(filter.parent.map(JobId::get)),
            param(filter.needs_a_run()),
        ]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        get(only(rows)?, "below")
    }
}

/// The descendants of these jobs that have failed, and the dead jobs before them in ordered lanes.
#[derive(Clone, Debug)]
pub(crate) struct AheadOfDescendants {
    pub(crate) parents: Vec<i64>,
    pub(crate) ids: std::ops::Range<i64>,
    pub(crate) most: i32,
}

impl Operation for AheadOfDescendants {
    type Output = Vec<i64>;
    const TEXT: Text = sql!("ahead_of_descendants");
    const DOING: &'static str = Find::DOING;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.parents), param(self.ids.start), param(self.ids.end), param(self.most)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| get(row, "id"))
    }
}
