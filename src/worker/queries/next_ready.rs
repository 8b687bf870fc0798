//! The job that a claim of one would take, for a claim that fails.

use std::sync::Arc;

use super::claim::Claim;
use crate::sql::prelude::*;

#[derive(Clone, Debug)]
pub(crate) struct NextReady {
    pub(crate) kinds: Vec<String>,
    pub(crate) priority_floor: i32,
    pub(crate) skip: Vec<i64>,
    pub(crate) suspect: bool,
    pub(crate) worker: Arc<str>,
    pub(crate) draw: i64,
}

impl NextReady {
    pub(crate) fn of(claim: &Claim) -> Self {
        let open = claim.kinds.iter().zip(&claim.capacities).filter(|(_, capacity)| **capacity > 0);
        let (kinds, skip) = (open.map(|(kind, _)| (*kind).to_owned()).collect(), claim.skip.clone());
        Self {
            kinds,
            priority_floor: claim.priority_floor,
            skip,
            suspect: claim.suspect,
            worker: Arc::clone(&claim.worker),
            draw: claim.draw,
        }
    }
}

impl Operation for NextReady {
    /// Ids of ready jobs.
    type Output = Vec<i64>;
    const TEXT: Text = sql!("next_ready");
    /// It locks rows, and moves turns.
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![
            param(&self.kinds),
            param(self.priority_floor),
            param(&self.skip),
            param(self.suspect),
            param(&*self.worker),
            param(self.draw),
        ]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| get(row, "id"))
    }
}
