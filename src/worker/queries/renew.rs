//! Extending the leases of running jobs.

use std::sync::Arc;
use std::time::SystemTime;

use crate::job::id::RunId;
use crate::sql::prelude::*;

#[derive(Clone, Debug)]
pub(crate) struct Renew {
    pub(crate) worker: Arc<str>,
    /// With the lease from now on, in seconds.
    pub(crate) rows: Vec<(RunId, f64)>,
}

impl Operation for Renew {
    /// Says of each job if it is to be cancelled. The server's time is there if anything was renewed.
    type Output = (Vec<(RunId, bool)>, Option<SystemTime>);
    const TEXT: Text = sql!("renew");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        let mut rows: Vec<&(RunId, f64)> = self.rows.iter().collect();
        rows.sort_by_key(|(id, _)| *id);
        vec![
            param(&*self.worker),
            column(&rows, |(id, _)| id.job),
            column(&rows, |(id, _)| id.run),
            column(&rows, |(_, lease)| seconds(*lease)),
        ]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let at = rows.first().map(|row| get(row, "at")).transpose()?;
        Ok((each(rows, |row| Ok((run_id(row)?, get(row, "cancel_requested")?)))?, at))
    }

    fn server_time((_, at): &Self::Output) -> Option<SystemTime> {
        *at
    }
}
