//! Claiming ready jobs.

use std::sync::Arc;
use std::time::SystemTime;

use serde_json::{Value, json};

use crate::job::batch::Batch;
use crate::sql::param::Stamp;
use crate::sql::prelude::*;
use crate::sql::text::with_part;

pub(super) const CLAIM: Text = Text::new("claim", || claim(Method::Plain));
pub(super) const CLAIM_LOCKING: Text = Text::new("claim_locking", || claim(Method::Locking));
pub(super) const CLAIM_IN_LANES: Text =
    Text::new("claim_in_lanes", || Method::InLanes.fill(include_str!("claim_in_lanes.sql")));
const CLAIM_BY_ID: Text = Text::new("claim_by_id", || Method::ById.fill(include_str!("claim_by_id.sql")));

fn claim(method: Method) -> String {
    method.fill(include_str!("claim.sql"))
}

/// How a claim looks for ready jobs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Method {
    /// By their IDs.
    ById,
    /// It reads candidates, and then locks the first ones.
    Plain,
    /// It locks rows as it reads them.
    Locking,
    /// Through lanes, as far as their limits allow.
    InLanes,
}

/// How many rows a claim reads.
const ROWS: &str = "$6::int + $7::int + $10::int";

/// The candidates, with one suspect at most.
const ALLOWED: &str = "SELECT tid FROM candidates WHERE losses < {losses.of_suspect} \
                       OR id = (SELECT min(id) FROM candidates WHERE losses >= {losses.of_suspect})";

impl Method {
    /// How many parameters such a claim has.
    pub(super) fn params(self) -> usize {
        match self {
            Self::ById => 10,
            Self::Plain | Self::Locking => 14,
            Self::InLanes => 16,
        }
    }

    /// Puts the parts of this method into a template.
    pub(super) fn fill(self, template: &str) -> String {
        let head =
            |depth: &str, lock: &str| include_str!("parts/head.sql").replace("{depth}", depth).replace("{lock}", lock);
        let all_kinds = include_str!("parts/kinds.sql");
        let (kinds, lock, locked) = if self == Self::Locking {
            (all_kinds.to_owned(), " FOR NO KEY UPDATE OF ready SKIP LOCKED", ALLOWED.to_owned())
        } else {
            let kinds = with_part(include_str!("parts/kinds_many.sql"), "{kinds}", all_kinds);
            // A limit of 0 reads nothing.
            let kinds = with_part(&kinds, "{first}", &head("(cardinality($3::text[]) > {rows})::int", ""));
            (kinds.replace("{rows}", ROWS), "", with_part(include_str!("parts/lock.sql"), "{allowed}", ALLOWED))
        };
        let is_declared = include_str!("parts/is_declared.sql").replace("{last}", &format!("${}", self.params()));
        let parts = [
            ("{candidates}", include_str!("parts/candidates.sql")),
            ("{kinds}", &kinds),
            ("{head}", &head(ROWS, lock)),
            ("{seen}", include_str!("parts/seen.sql")),
            ("{mark_claimed}", include_str!("parts/mark_claimed.sql")),
            ("{locked}", &locked),
            ("{is_free}", include_str!("parts/is_free.sql")),
            ("{limited_kinds}", include_str!("parts/limited_kinds.sql")),
            ("{is_declared}", &is_declared),
        ];
        parts.iter().fold(template.to_owned(), |sql, (placeholder, part)| with_part(&sql, placeholder, part))
    }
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
    /// Names that share the capacity of the name before them. A plain search can't count them
    /// together.
    pub(crate) sharers: Vec<&'static str>,
    /// The claim fails unless the database has what the worker has declared for these kinds.
    pub(crate) declared: Vec<&'static str>,
    /// The code of the most urgent priority to take; 0 takes all.
    pub(crate) priority_floor: i32,
    pub(crate) want: i32,
    /// How many more rows to read than `want`.
    pub(crate) spare: i32,
    /// How many of the first rows to leave to another claim of this worker.
    pub(crate) past: i32,
    /// Jobs to leave alone, such as those whose earlier run still goes on here.
    pub(crate) skip: Vec<i64>,
    /// Take one suspect at most, or none. `claim.sql` says what a suspect is.
    pub(crate) suspect: bool,
    /// Lock rows while reading them, so that locked ones hide no others. The reply does not tell if there were any.
    pub(crate) past_locked: bool,
    /// Pass over the rows that other workers are claiming. The reply does not tell if there were any.
    pub(crate) passes_busy: bool,
    /// Go through lanes.
    pub(crate) round: Option<Round>,
    /// Find out if claims have to go through lanes. If so, take nothing.
    pub(crate) finds_lanes: bool,
    /// Take only these jobs, without a search.
    pub(crate) by_id: Option<ById>,
    pub(crate) purpose: Purpose,
}

/// What a search means for a worker that fetches ahead. `src/worker/claim/batching/ahead.rs` has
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

/// The jobs of a claim by ID.
#[derive(Clone, Debug, Default)]
pub(crate) struct ById {
    pub(crate) ids: Vec<i64>,
    /// Also those in the outbox.
    pub(crate) empties_outbox: bool,
    /// The kinds with limits in which no other job is known to wait. Under a limit in all, only their jobs start without a search.
    pub(crate) unblocked: Vec<&'static str>,
}

/// What only a claim through lanes needs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Round {
    /// Decides which kinds go first. With 0, that is the one that has waited longest.
    pub(crate) draw: i64,
    pub(crate) boost: Option<Boost>,
    /// The names whose batches linger. A rate saves its starts for them.
    pub(crate) lingers: Vec<(&'static str, Batch)>,
}

impl Round {
    fn lingers_as_json(&self) -> Option<String> {
        let each = self.lingers.iter().map(|(name, batch)| (*name, json!([batch.jobs, batch.linger.as_secs_f64()])));
        (!self.lingers.is_empty()).then(|| each.collect::<Value>().to_string())
    }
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

    /// True if it locks rows as it reads them. For one kind, that locks no more than it takes.
    pub(crate) fn locks_at_once(&self) -> bool {
        self.past_locked || self.passes_busy && self.kinds.len() == 1
    }

    pub(super) fn method(&self) -> Method {
        match self.round {
            Some(_) => Method::InLanes,
            None if self.by_id.is_some() => Method::ById,
            None if self.locks_at_once() => Method::Locking,
            None => Method::Plain,
        }
    }

    /// The row of a reply that has no job, and the others.
    pub(super) fn split<'a>(&self, rows: &'a [Row]) -> Option<(&'a Row, &'a [Row])> {
        if self.method() == Method::InLanes { rows.split_last() } else { rows.split_first() }
    }

    pub(super) fn text(&self) -> Text {
        match self.method() {
            Method::ById => CLAIM_BY_ID,
            Method::Plain => CLAIM,
            Method::Locking => CLAIM_LOCKING,
            Method::InLanes => CLAIM_IN_LANES,
        }
    }

    /// The capacities as the SQL function `place_of_room` reads them.
    pub(crate) fn encoded_capacities(&self) -> Vec<i32> {
        let (mut capacities, mut owner) = (self.capacities.clone(), 0);
        for ((nth, name), capacity) in (1..).zip(&self.kinds).zip(&mut capacities) {
            if *capacity > 0 && matches!(self.method(), Method::ById | Method::InLanes) && self.sharers.contains(name) {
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
        let (spare, past) = if self.method() == Method::Locking { (0, 0) } else { (self.spare, self.past) };
        let mut params = vec![
            param(&*self.worker),
            param(self.leases.iter().copied().map(seconds).collect::<Vec<_>>()),
            param(&self.kinds),
            param(self.encoded_capacities()),
        ];
        if let Some(by_id) = &self.by_id {
            params.extend([
                param(self.want),
                param(&by_id.ids),
                param(&self.skip),
                param(by_id.empties_outbox),
                param(&by_id.unblocked),
                param(&self.declared),
            ]);
            return params;
        }
        params.extend([
            param(self.priority_floor),
            param(self.want),
            param(spare),
            param(&self.skip),
            param(self.suspect),
        ]);
        if let Some(round) = &self.round {
            params.extend([
                param(round.draw),
                param(round.boost.map(|it| it.priority_floor)),
                param(round.boost.map(|it| Stamp::from(it.passed_at))),
                param(round.lingers_as_json()),
                param(self.purpose == Purpose::Ahead),
                param(self.purpose == Purpose::Probe),
                param(&self.declared),
            ]);
            return params;
        }
        params.extend([
            param(past),
            param(self.finds_lanes),
            param(self.passes_busy),
            param(self.purpose == Purpose::Ahead),
            param(&self.declared),
        ]);
        params
    }
}
