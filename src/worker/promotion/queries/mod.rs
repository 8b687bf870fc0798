//! Making scheduled jobs ready when they are due.

use std::sync::Arc;

use crate::sql::prelude::*;

#[derive(Clone, Debug, Default)]
pub(crate) struct Promote {
    pub(crate) kinds: Vec<&'static str>,
    /// Seconds. Jobs that are due later are not read.
    pub(crate) horizon: f64,
    /// Rows per kind, in the order of their due times.
    pub(crate) most: i32,
    /// If a kind has more, it also takes about so many of each priority from all lanes.
    pub(crate) most_beside: i32,
    pub(crate) worker: Arc<str>,
    /// How many jobs it takes that other workers could not read.
    pub(crate) most_untried: i32,
    /// It only reads those that were left within so many seconds. `None`: all.
    pub(crate) untried_within: Option<f64>,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Promoted {
    /// Their IDs and kinds.
    pub(crate) jobs: Vec<(i64, String)>,
    /// Those of them that other workers could not read.
    pub(crate) untried: Vec<i64>,
    /// The jobs for which due ones with their dedup keys wait.
    pub(crate) earlier: Vec<i64>,
    pub(crate) more_due: bool,
    pub(crate) more_untried: bool,
    /// Seconds from now.
    pub(crate) next_due: Option<f64>,
}

impl Operation for Promote {
    type Output = Promoted;
    const TEXT: Text = sql!("promote");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![
            param(&self.kinds),
            param(seconds(self.horizon)),
            param(self.most),
            param(self.most_beside),
            param(&*self.worker),
            param(self.most_untried),
            param(self.untried_within.map(seconds)),
        ]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let row = only(rows)?;
        Ok(Promoted {
            jobs: std::iter::zip(get::<Vec<i64>>(row, "ids")?, get::<Vec<String>>(row, "kinds")?).collect(),
            untried: get(row, "untried")?,
            earlier: get(row, "earlier")?,
            more_due: get(row, "more_due")?,
            more_untried: get(row, "more_untried")?,
            next_due: wait(row, "next_due")?,
        })
    }
}
