//! Claiming ready jobs.

use std::sync::Arc;
use std::time::SystemTime;

use log::Level;

use crate::job::claimed::ClaimedJob;
use crate::job::id::RunId;
use crate::panic_boundary::log_safely;
use crate::sql::param::Stamp;
use crate::sql::prelude::*;
use crate::sql::text::with_part;

pub(super) const CLAIM: Text = Text::new("claim", || claim(Look::Plain));
pub(super) const CLAIM_FROM: Text = Text::new("claim_from", || claim(Look::From));
pub(super) const CLAIM_MANY: Text = Text::new("claim_many", || claim(Look::Many));
pub(super) const CLAIM_UNLOCKED: Text = Text::new("claim_unlocked", || claim(Look::Unlocked));
pub(super) const CLAIM_IN_LANES: Text =
    Text::new("claim_in_lanes", || Look::InLanes.fill(include_str!("claim_in_lanes.sql")));

fn claim(look: Look) -> String {
    look.fill(include_str!("claim.sql"))
}

/// How a claim looks for ready jobs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Look {
    Plain,
    /// From known keys on, which need two more parameters.
    From,
    /// When there are more kinds than rows to read.
    Many,
    /// Past rows that other transactions have locked.
    Unlocked,
    /// Through lanes, as far as their limits allow.
    InLanes,
}

impl Look {
    pub(super) fn params(self) -> usize {
        match self {
            Self::From => 14,
            _ => 12,
        }
    }

    /// Puts the parts of this look into a template.
    pub(super) fn fill(self, template: &str) -> String {
        let filled = with_part(&self.fill_candidates(template), "{take}", include_str!("parts/take.sql"));
        with_part(&filled, "{stale}", include_str!("parts/stale.sql"))
    }

    fn fill_candidates(self, template: &str) -> String {
        let kinds = include_str!("parts/kinds.sql");
        let head = match self {
            Self::Plain | Self::Many | Self::InLanes => include_str!("parts/head.sql"),
            Self::From => include_str!("parts/head_from.sql"),
            Self::Unlocked => include_str!("parts/head_unlocked.sql"),
        };
        let kinds = if self == Self::Many {
            let many = with_part(include_str!("parts/kinds_many.sql"), "{kinds}", kinds);
            with_part(&many, "{first}", &head.replace("{depth}", "1"))
        } else {
            kinds.to_owned()
        };
        let template = with_part(template, "{candidates}", include_str!("parts/candidates.sql"));
        let template = with_part(&template, "{kinds}", &kinds);
        with_part(&template, "{head}", &head.replace("{depth}", "$6::int + $7::int + $11::int"))
    }
}

/// Up to `want` jobs of these kinds. `kinds`, `leases` and `room` belong together.
#[derive(Clone, Debug)]
pub(crate) struct Claim {
    pub(crate) worker: Arc<str>,
    pub(crate) kinds: Vec<&'static str>,
    /// Seconds.
    pub(crate) leases: Vec<f64>,
    /// How many more of each kind the worker may take.
    pub(crate) room: Vec<i32>,
    /// The code of the most urgent priority to take; 0 takes all.
    pub(crate) floor: i32,
    pub(crate) want: i32,
    /// How many more rows to read than `want`.
    pub(crate) spare: i32,
    /// How many of the first rows to leave to another claim of this worker.
    pub(crate) past: i32,
    /// Seconds.
    pub(crate) look_back: f64,
    /// Jobs to leave alone, such as those whose earlier run still goes on here.
    pub(crate) skip: Vec<i64>,
    /// Take one suspect at most, or none. `claim.sql` says what a suspect is.
    pub(crate) suspect: bool,
    /// Where to begin. `None` means at the beginning.
    pub(crate) bounds: Option<Bounds>,
    /// Look past all rows that other transactions have locked. Not together with `bounds`.
    pub(crate) past_locked: bool,
    /// Go through lanes.
    pub(crate) round: Option<Round>,
    /// Find out if claims have to go through lanes.
    pub(crate) finds_lanes: bool,
}

/// Where a round through the lanes begins.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Round {
    /// From the reply to the last claim of the same kinds.
    pub(crate) cursor: Option<String>,
    /// Begin to read at the cursor. The claim may then miss jobs.
    pub(crate) bounded: bool,
}

/// The first keys that a claim reads: one for each of its kinds and, within it, each priority.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Bounds {
    /// `None` means from the beginning.
    pub(crate) created_at: Vec<Option<SystemTime>>,
    pub(crate) ids: Vec<i64>,
}

impl ClaimReply {
    /// How many rows were claimed.
    pub(crate) fn size(&self) -> usize {
        self.jobs.len() + self.malformed.len()
    }
}

impl Claim {
    /// How many jobs it is for.
    pub(crate) fn size(&self) -> usize {
        usize::try_from(self.want).unwrap_or(0)
    }

    pub(super) fn look(&self) -> Look {
        match self.bounds {
            _ if self.round.is_some() => Look::InLanes,
            Some(_) => Look::From,
            None if self.past_locked => Look::Unlocked,
            None if self.has_many_kinds() => Look::Many,
            None => Look::Plain,
        }
    }

    pub(super) fn text(&self) -> Text {
        match self.look() {
            Look::Plain => CLAIM,
            Look::From => CLAIM_FROM,
            Look::Many => CLAIM_MANY,
            Look::Unlocked => CLAIM_UNLOCKED,
            Look::InLanes => CLAIM_IN_LANES,
        }
    }

    /// More kinds than rows to read, so that some kinds need no search.
    fn has_many_kinds(&self) -> bool {
        let depth = usize::try_from(self.want.saturating_add(self.spare).saturating_add(self.past)).unwrap_or(0);
        self.kinds.len() > depth
    }

    pub(super) fn params(&self) -> Vec<Param<'_>> {
        debug_assert!(
            self.kinds.len() == self.leases.len() && self.kinds.len() == self.room.len(),
            "each kind has its lease and its room"
        );
        let mut params = vec![
            param(&*self.worker),
            param(self.leases.iter().copied().map(seconds).collect::<Vec<_>>()),
            param(&self.kinds),
            param(&self.room),
            param(self.floor),
            param(self.want),
            param(self.spare),
            param(look_back(self.look_back)),
            param(&self.skip),
            param(self.suspect),
        ];
        params.extend(match &self.round {
            Some(round) => [param(round.cursor.as_deref()), param(round.bounded)],
            None => [param(self.past), param(self.finds_lanes)],
        });
        if let Some(Bounds { created_at, ids }) = &self.bounds {
            params.push(param(created_at.iter().map(|at| at.map(Stamp::from)).collect::<Vec<_>>()));
            params.push(param(ids));
        }
        params
    }
}

/// The claimed jobs, and what the claim has seen.
#[derive(Debug, Default)]
pub(crate) struct ClaimReply {
    /// By priority, age and id.
    pub(crate) jobs: Vec<ClaimedJob>,
    pub(crate) malformed: Vec<Malformed>,
    /// How many candidates the server read; 0 when nothing was claimed.
    pub(crate) looked: u64,
    /// A claim of another worker has run out. `false` when nothing was claimed, whatever is the case.
    pub(crate) stale: bool,
    /// How many seconds the server needed to find the rows. `None` when nothing was claimed.
    pub(crate) looked_for: Option<f64>,
    /// The answer to `finds_lanes`. `false` when nothing was claimed.
    pub(crate) has_lanes: bool,
    /// Only a claim through lanes has this.
    pub(crate) lanes: Option<LanesReply>,
}

/// The lanes and limits that a claim has seen.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct LanesReply {
    /// Seconds until a claim may find more.
    pub(crate) free_in: Option<f64>,
    /// It is short, and another one should follow at once.
    pub(crate) more: bool,
    /// It is short, because other transactions hold lanes or jobs.
    pub(crate) busy: bool,
    /// Some of the kinds have limits.
    pub(crate) limited: bool,
    /// It has met work in kinds with lanes or limits.
    pub(crate) served: bool,
    /// Kinds whose workers should hear of new turns.
    pub(crate) wakes: Vec<String>,
    /// Seconds of the search, if deleted rows have made it slow.
    pub(crate) took: Option<f64>,
    pub(crate) cursor: Option<String>,
}

/// A claimed row that no handler can take.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Malformed {
    pub(crate) id: RunId,
    pub(crate) kind: String,
    pub(crate) why: String,
    pub(crate) failure_count: i32,
}

impl ClaimReply {
    /// Never fails, because the rows are claimed whether they can be read or not.
    pub(super) fn read(claim: &Claim, rows: &[Row]) -> Self {
        let mut reply = Self::default();
        // It has what the claim has seen. In a claim through lanes, it has no job.
        let Some(first) = rows.first() else { return reply };
        reply.stale = get(first, "stale").unwrap_or(false);
        if claim.round.is_some() {
            reply.lanes = lanes(first).ok();
        } else {
            reply.looked_for = get(first, "looked_for").ok();
            reply.looked = count(first, "looked").unwrap_or(0);
            reply.has_lanes = get(first, "has_lanes").unwrap_or(false);
        }
        rows.iter().skip(claim.round.is_some().into()).for_each(|row| reply.add(row));
        reply.jobs.sort_by_key(|job| (job.priority, job.created_at, job.id));
        reply
    }

    fn add(&mut self, row: &Row) {
        match run_id(row).map(|id| (id, claimed_job(id, row))) {
            Ok((_, Ok(job))) => self.jobs.push(job),
            Ok((id, Err(error))) => self.malformed.push(malformed(id, row, error)),
            Err(error) => log_safely(
                Level::Warn,
                format_args!("a claimed row is left to recovery, for its number cannot be read: {error}"),
            ),
        }
    }
}

fn lanes(row: &Row) -> Result<LanesReply, ReadError> {
    Ok(LanesReply {
        free_in: wait(row, "free_in")?,
        more: get(row, "more")?,
        limited: get(row, "limited")?,
        served: get(row, "served")?,
        busy: get(row, "busy")?,
        wakes: get::<Option<_>>(row, "wakes")?.unwrap_or_default(),
        took: get(row, "took")?,
        cursor: get(row, "reached")?,
    })
}

fn claimed_job(id: RunId, row: &Row) -> Result<ClaimedJob, ReadError> {
    Ok(ClaimedJob {
        id,
        kind: get(row, "kind")?,
        priority: priority(get::<i16>(row, "priority")?.into())?,
        created_at: get(row, "created_at")?,
        visible_at: get(row, "visible_at")?,
        claimed_at: get(row, "claimed_at")?,
        failure_count: get(row, "failure_count")?,
        suspect: get(row, "suspect")?,
        expired: get(row, "too_late")?,
        payload: payload(row, "payload")?,
        carry: json(row, "carry")?,
        trace: get::<Option<&str>>(row, "trace")?.map(Arc::from),
        lane: get::<Option<&str>>(row, "lane")?.map(Arc::from),
        parent: get(row, "parent")?,
    })
}

fn malformed(id: RunId, row: &Row, error: ReadError) -> Malformed {
    let kind = get(row, "kind").unwrap_or_default();
    Malformed { id, kind, why: error.0, failure_count: get(row, "failure_count").unwrap_or_default() }
}
