//! Claiming ready jobs.

use std::sync::Arc;
use std::time::SystemTime;

use serde_json::{Value, json};

use crate::job::batch::Batch;
use crate::sql::param::Stamp;
use crate::sql::prelude::*;
use crate::sql::text::with_part;

pub(super) const CLAIM: Text = Text::new("claim", || with_claim(include_str!("claim.sql")));

/// How many parameters a claim has.
pub(super) const PARAMS: usize = 16;

pub(super) fn with_claim(template: &str) -> String {
    with_part(template, "{claim_jobs}", include_str!("parts/claim_jobs.sql"))
}

/// Up to `want` jobs of these kinds. `kinds`, `leases` and `capacities` belong together.
#[derive(Clone, Debug, Default)]
pub(crate) struct Claim {
    pub(crate) worker: Arc<str>,
    pub(crate) kinds: Vec<&'static str>,
    /// Seconds.
    pub(crate) leases: Vec<f64>,
    /// How many more of each kind the worker may take.
    pub(crate) capacities: Vec<i32>,
    /// Names that share the capacity of the name before them.
    pub(crate) sharers: Vec<&'static str>,
    /// The claim fails unless the database has what the worker has declared for these kinds.
    pub(crate) declared: Vec<&'static str>,
    /// The code of the most urgent priority to take; 0 takes all.
    pub(crate) priority_floor: i32,
    pub(crate) want: i32,
    /// How many more lanes and rows to try than `want` needs.
    pub(crate) spare: i32,
    /// Jobs to leave alone, such as those whose earlier run still goes on here.
    pub(crate) skip: Vec<i64>,
    /// Take one suspect at most, or none.
    pub(crate) suspect: bool,
    /// Decides which kinds go first in lanes. With 0, that is the one that has waited longest.
    pub(crate) draw: i64,
    pub(crate) boost: Option<Boost>,
    /// The names whose batches linger. A rate saves its starts for them.
    pub(crate) lingers: Vec<(&'static str, Batch)>,
    pub(crate) purpose: Purpose,
}

/// What a claim means for a worker that fetches ahead. `src/worker/claim/batching/ahead.rs` has
/// the rules.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// Each job has a slot.
    #[default]
    FreeSlots,
    /// The same, and it finds out which kinds may be fetched ahead.
    Probe,
    /// The jobs may have to wait for slots.
    Ahead,
}

/// The jobs that a claim takes before more urgent ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Boost {
    /// The code of their most urgent priority; 0 boosts none.
    pub(crate) priority_floor: i32,
    /// They are older than this.
    pub(crate) passed_at: SystemTime,
}

impl Claim {
    /// How many jobs it is for.
    pub(crate) fn size(&self) -> usize {
        usize::try_from(self.want).unwrap_or(0)
    }

    /// The capacities as the SQL function `place_of_room` reads them.
    pub(crate) fn encoded_capacities(&self) -> Vec<i32> {
        let (mut capacities, mut owner) = (self.capacities.clone(), 0);
        for ((nth, name), capacity) in (1..).zip(&self.kinds).zip(&mut capacities) {
            if *capacity > 0 && self.sharers.contains(name) {
                *capacity = -owner;
            } else {
                owner = nth;
            }
        }
        capacities
    }

    pub(super) fn params(&self) -> Vec<Param<'_>> {
        debug_assert!(
            self.kinds.len() == self.leases.len() && self.kinds.len() == self.capacities.len(),
            "each kind has its lease and its capacity"
        );
        vec![
            param(&*self.worker),
            param(self.leases.iter().copied().map(seconds).collect::<Vec<_>>()),
            param(&self.kinds),
            param(self.encoded_capacities()),
            param(self.priority_floor),
            param(self.want),
            param(self.spare),
            param(&self.skip),
            param(self.suspect),
            param(self.draw),
            param(self.boost.map(|it| it.priority_floor)),
            param(self.boost.map(|it| Stamp::from(it.passed_at))),
            param(self.lingers_as_json()),
            param(self.purpose == Purpose::Ahead),
            param(self.purpose == Purpose::Probe),
            param(&self.declared),
        ]
    }

    fn lingers_as_json(&self) -> Option<String> {
        let each = self.lingers.iter().map(|(name, batch)| (*name, json!([batch.jobs, batch.linger.as_secs_f64()])));
        (!self.lingers.is_empty()).then(|| each.collect::<Value>().to_string())
    }
}
