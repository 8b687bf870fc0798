//! Making scheduled jobs ready when they are due.

use std::sync::Arc;

use crate::sql::prelude::*;

#[derive(Clone, Debug, Default)]
pub(crate) struct Promote {
    pub(crate) kinds: Vec<&'static str>,
    /// Seconds.
    pub(crate) look_back: f64,
    /// Rows per kind.
    pub(crate) most: i32,
    pub(crate) worker: Arc<str>,
    /// How many jobs it takes that other workers could not read.
    pub(crate) most_untried: i32,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Promoted {
    /// Their IDs and kinds.
    pub(crate) jobs: Vec<(i64, String)>,
    /// Those of them that other workers could not read.
    pub(crate) untried: Vec<i64>,
    pub(crate) waiting: Option<Waiting>,
    pub(crate) more_due: bool,
    /// Seconds from now.
    pub(crate) next_due: Option<f64>,
}

/// Due jobs that wait for earlier ones with their dedup keys.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Waiting {
    pub(crate) earlier: Vec<i64>,
    /// For how many seconds the first waiting job has been due.
    pub(crate) overdue: f64,
}

impl Operation for Promote {
    type Output = Promoted;
    const TEXT: Text = sql!("promote");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![
            param(&self.kinds),
            param(look_back(self.look_back)),
            param(self.most),
            param(&*self.worker),
            param(self.most_untried),
        ]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let row = only(rows)?;
        let earlier = get(row, "earlier")?;
        Ok(Promoted {
            jobs: std::iter::zip(get::<Vec<i64>>(row, "ids")?, get::<Vec<String>>(row, "kinds")?).collect(),
            untried: get(row, "untried")?,
            waiting: get::<Option<f64>>(row, "overdue")?.map(|overdue| Waiting { earlier, overdue }),
            more_due: get(row, "more_due")? || get(row, "more_untried")?,
            next_due: wait(row, "next_due")?,
        })
    }
}
