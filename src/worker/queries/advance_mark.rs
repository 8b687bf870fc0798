//! Storing the next mark of where the living entries of the indexes are.

use crate::sql::prelude::*;

#[derive(Clone, Debug)]
pub(crate) struct AdvanceMark {
    pub(crate) kinds: Vec<&'static str>,
    /// Also read each index from its beginning, if that is quick.
    pub(crate) rereads: bool,
    /// The stored mark may be wrong or useless.
    pub(crate) restarts: bool,
}

impl Operation for AdvanceMark {
    /// True if the mark is incomplete, so that the next statement should follow at once.
    type Output = bool;
    const TEXT: Text = sql!("advance_mark");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.kinds), param(self.rereads), param(self.restarts)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        get(only(rows)?, "goes_on")
    }
}
