//! Making kinds busy, so that their enqueues send no notification.

use crate::sql::prelude::*;

#[derive(Clone, Debug, Default)]
pub(crate) struct WatchBusyKinds {
    /// The names that the reply is about.
    pub(crate) kinds: Vec<&'static str>,
    /// Those of them that shall be busy for the next two seconds.
    pub(crate) renewed: Vec<&'static str>,
    /// Seconds. A later due time is not read.
    pub(crate) horizon: f64,
}

#[derive(Debug, Default)]
pub(crate) struct Watched {
    /// The names whose enqueues are silent.
    pub(crate) busy: Vec<String>,
    /// Those that only have silent transactions left, which may still commit.
    pub(crate) closing: Vec<String>,
    /// Seconds until the first delayed job of these kinds is due.
    pub(crate) next_due: Option<f64>,
    /// How many notifications it has sent for other servers of Citus. `None` on a single server.
    pub(crate) relayed: Option<i32>,
}

impl Operation for WatchBusyKinds {
    type Output = Watched;
    const TEXT: Text = sql!("watch_busy_kinds");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.kinds), param(&self.renewed), param(seconds(self.horizon))]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let row = only(rows)?;
        Ok(Watched {
            busy: get::<Option<_>>(row, "busy")?.unwrap_or_default(),
            closing: get::<Option<_>>(row, "closing")?.unwrap_or_default(),
            next_due: wait(row, "next_due")?,
            relayed: get(row, "relayed")?,
        })
    }
}
