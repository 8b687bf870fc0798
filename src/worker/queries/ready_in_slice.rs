//! One slice of a search through an index that is full of deleted rows.

use std::time::SystemTime;

use crate::sql::param::Stamp;
use crate::sql::prelude::*;

#[derive(Clone, Debug)]
pub(crate) struct ReadyInSlice {
    pub(crate) kinds: Vec<&'static str>,
    /// Jobs to leave alone, as in a claim.
    pub(crate) skip: Vec<i64>,
    /// Count suspects as ready.
    pub(crate) suspect: bool,
    /// `None` means now, but later jobs count too.
    pub(crate) until: Option<SystemTime>,
    /// Seconds. `None` means from the beginning.
    pub(crate) width: Option<f64>,
    /// Stop counting a kind and priority here.
    pub(crate) most: i32,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Slice {
    /// How many are ready: three numbers for each kind, one for each priority.
    pub(crate) jobs: Vec<i32>,
    /// `None` means at the beginning.
    pub(crate) begins: Option<SystemTime>,
    /// Seconds on the server.
    pub(crate) took: f64,
}

impl Operation for ReadyInSlice {
    type Output = Slice;
    const TEXT: Text = sql!("ready_in_slice");

    fn params(&self) -> Vec<Param<'_>> {
        vec![
            param(&self.kinds),
            param(&self.skip),
            param(self.suspect),
            param(self.until.map(Stamp::from)),
            param(self.width),
            param(self.most),
        ]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let row = only(rows)?;
        Ok(Slice { jobs: get(row, "jobs")?, begins: get(row, "begins")?, took: get(row, "took")? })
    }
}
