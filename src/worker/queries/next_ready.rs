//! The job that a claim of one would take, for a claim that fails.

use std::sync::Arc;

use super::claim::Claim;
use crate::sql::prelude::*;

const IN_LANES: Text = sql!("next_ready_in_lanes");

#[derive(Clone, Debug)]
pub(crate) struct NextReady {
    pub(crate) kinds: Vec<String>,
    pub(crate) priority_floor: i32,
    pub(crate) skip: Vec<i64>,
    pub(crate) suspect: bool,
    /// The worker and the draw, if a claim through lanes would take it.
    pub(crate) in_lanes: Option<(Arc<str>, i64)>,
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
            in_lanes: claim.round.as_ref().map(|round| (Arc::clone(&claim.worker), round.draw)),
        }
    }
}

impl Operation for NextReady {
    /// Ids of ready jobs.
    type Output = Vec<i64>;
    const TEXT: Text = sql!("next_ready");
    /// It locks rows, and moves turns.
    const WRITES: bool = true;

    fn commands(&self) -> Vec<Command<'_>> {
        let mut params = self.params();
        let Some((worker, draw)) = &self.in_lanes else { return vec![Command::new(Self::TEXT, params)] };
        params.extend([param(&**worker), param(*draw)]);
        vec![Command::new(IN_LANES, params)]
    }

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.kinds), param(self.priority_floor), param(&self.skip), param(self.suspect)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| get(row, "id"))
    }
}
