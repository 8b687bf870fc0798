//! Claiming ready jobs.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use log::Level;
use serde_json::{Value, json};

use crate::job::batch::Batch;
use crate::job::claimed::ClaimedJob;
use crate::job::id::RunId;
use crate::panic_boundary::log_safely;
use crate::sql::param::Stamp;
use crate::sql::prelude::*;
use crate::sql::text::with_part;

pub(super) const CLAIM: Text = Text::new("claim", || claim(Look::Plain));
pub(super) const CLAIM_LOCKING: Text = Text::new("claim_locking", || claim(Look::Locking));
pub(super) const CLAIM_IN_LANES: Text =
    Text::new("claim_in_lanes", || Look::InLanes.fill(include_str!("claim_in_lanes.sql")));
const CLAIM_SHORT: Text = Text::new("claim_short", || {
    let sql = with_part(include_str!("claim_short.sql"), "{mark_claimed}", include_str!("parts/mark_claimed.sql"));
    with_part(&sql, "{locked}", include_str!("parts/lock_seen.sql"))
});

fn claim(look: Look) -> String {
    look.fill(include_str!("claim.sql"))
}

/// How a claim looks for ready jobs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Look {
    /// It reads candidates, and then locks the first ones.
    Plain,
    /// It locks rows as it reads them.
    Locking,
    /// Through lanes, as far as their limits allow.
    InLanes,
}

/// How many rows a claim reads.
const ROWS: &str = "$6::int + $7::int + $11::int";

/// The candidates, with one suspect at most.
const ALLOWED: &str =
    "SELECT tid FROM candidates WHERE losses < 2 OR id = (SELECT min(id) FROM candidates WHERE losses > 1)";

impl Look {
    /// How many parameters such a claim has.
    pub(super) fn params(self) -> usize {
        if self == Self::InLanes { 16 } else { 15 }
    }

    /// Puts the parts of this look into a template.
    pub(super) fn fill(self, template: &str) -> String {
        let head =
            |depth: &str, lock: &str| include_str!("parts/head.sql").replace("{depth}", depth).replace("{lock}", lock);
        let all_kinds = include_str!("parts/kinds.sql");
        let (kinds, lock, locked) = if self == Self::Locking {
            (all_kinds.to_owned(), " FOR NO KEY UPDATE OF r SKIP LOCKED", ALLOWED.to_owned())
        } else {
            let kinds = with_part(include_str!("parts/kinds_many.sql"), "{kinds}", all_kinds);
            // A limit of 0 reads nothing.
            let kinds = with_part(&kinds, "{first}", &head("(cardinality($3::text[]) > {rows})::int", ""));
            (kinds.replace("{rows}", ROWS), "", with_part(include_str!("parts/lock.sql"), "{allowed}", ALLOWED))
        };
        let parts = [
            ("{candidates}", include_str!("parts/candidates.sql")),
            ("{kinds}", &kinds),
            ("{head}", &head(ROWS, lock)),
            ("{take}", include_str!("parts/take.sql")),
            ("{mark_claimed}", include_str!("parts/mark_claimed.sql")),
            ("{locked}", &locked),
            ("{is_free}", include_str!("parts/is_free.sql")),
            ("{batch_limit}", include_str!("parts/batch_limit.sql")),
            ("{limited_kinds}", include_str!("parts/limited_kinds.sql")),
            ("{stale}", include_str!("parts/stale.sql")),
        ];
        parts.iter().fold(template.to_owned(), |sql, (place, part)| with_part(&sql, place, part))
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
    /// Pass over the rows that other workers are claiming. The reply does not tell if there were any.
    pub(crate) passes_busy: bool,
    /// Lock rows while reading them, so that locked ones hide no others. The reply does not tell if there were any.
    pub(crate) reads_locking: bool,
    /// Go through lanes.
    pub(crate) round: Option<Round>,
    /// Find out if claims have to go through lanes. If so, take nothing.
    pub(crate) finds_lanes: bool,
    /// Take all ready jobs, or decline. Only for a claim that [may be short](Self::may_be_short).
    pub(crate) is_short: bool,
}

/// Where a round through the lanes begins.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Round {
    /// From the reply to the last claim of the same kinds.
    pub(crate) cursor: Option<String>,
    /// Begin to read at the cursor. The claim may then miss jobs.
    pub(crate) bounded: bool,
    /// So long after a survey of all queues, a bounded claim may go on with the only backlog.
    pub(crate) survey_lasts: Duration,
    pub(crate) favour: Option<Favour>,
    /// Names that share the room of the name before them.
    pub(crate) sharers: Vec<&'static str>,
    /// The names whose batches linger. A rate saves its starts for them.
    pub(crate) lingers: Vec<(&'static str, Batch)>,
}

impl Round {
    fn lingers_as_json(&self) -> String {
        let each = self.lingers.iter().map(|(name, batch)| (*name, json!([batch.jobs, batch.linger.as_secs_f64()])));
        each.collect::<Value>().to_string()
    }
}

/// The jobs that a claim takes before more urgent ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Favour {
    /// The code of their most urgent priority; 0 favours none.
    pub(crate) floor: i32,
    /// They are older than this.
    pub(crate) passed_at: SystemTime,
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

    /// True if the claim has seen jobs that it did not get.
    pub(crate) fn saw_more(&self) -> bool {
        self.looked > u64::try_from(self.size()).unwrap_or(u64::MAX) || self.lanes.as_ref().is_some_and(|it| it.more)
    }
}

impl Claim {
    /// How many jobs it is for.
    pub(crate) fn size(&self) -> usize {
        usize::try_from(self.want).unwrap_or(0)
    }

    /// True if it locks rows as it reads them. For one kind, that locks no more than it takes.
    pub(crate) fn locks_at_once(&self) -> bool {
        self.past_locked || self.reads_locking || self.passes_busy && self.kinds.len() == 1
    }

    /// True if it asks for nothing that `claim_short.sql` leaves out.
    pub(crate) fn may_be_short(&self) -> bool {
        let reads_all = self.floor == 0 && self.past == 0 && self.bounds.is_none() && !self.passes_busy;
        reads_all && self.look() == Look::Plain && self.look_back <= 0.0
    }

    /// How many jobs the worker can take, whichever of the kinds they have.
    pub(crate) fn room_for_any_kind(&self) -> i32 {
        self.room.iter().copied().fold(self.want, i32::min)
    }

    pub(super) fn look(&self) -> Look {
        match self.round {
            Some(_) => Look::InLanes,
            None if self.locks_at_once() => Look::Locking,
            None => Look::Plain,
        }
    }

    pub(super) fn text(&self) -> Text {
        match self.look() {
            Look::Plain if self.is_short => CLAIM_SHORT,
            Look::Plain => CLAIM,
            Look::Locking => CLAIM_LOCKING,
            Look::InLanes => CLAIM_IN_LANES,
        }
    }

    /// The rooms as `place_of_room` reads them.
    pub(crate) fn rooms(&self) -> Vec<i32> {
        let (mut rooms, mut owner) = (self.room.clone(), 0);
        for ((nth, name), room) in (1..).zip(&self.kinds).zip(&mut rooms) {
            if *room > 0 && self.round.as_ref().is_some_and(|round| round.sharers.contains(name)) {
                *room = -owner;
            } else {
                owner = nth;
            }
        }
        rooms
    }

    pub(super) fn params(&self) -> Vec<Param<'_>> {
        debug_assert!(
            self.kinds.len() == self.leases.len() && self.kinds.len() == self.room.len(),
            "each kind has its lease and its room"
        );
        let (spare, past) = if self.look() == Look::Locking { (0, 0) } else { (self.spare, self.past) };
        let mut params = vec![
            param(&*self.worker),
            param(self.leases.iter().copied().map(seconds).collect::<Vec<_>>()),
            param(&self.kinds),
        ];
        if self.is_short {
            params.extend([param(self.room_for_any_kind()), param(&self.skip)]);
            return params;
        }
        params.extend([
            param(self.rooms()),
            param(self.floor),
            param(self.want),
            param(spare),
            param(look_back(self.look_back)),
            param(&self.skip),
            param(self.suspect),
        ]);
        if let Some(round) = &self.round {
            params.extend([
                param(round.cursor.as_deref()),
                param(round.bounded),
                param(round.survey_lasts.as_secs_f64()),
                param(round.favour.map(|it| it.floor)),
                param(round.favour.map(|it| Stamp::from(it.passed_at))),
                param(round.lingers_as_json()),
            ]);
            return params;
        }
        let (created_at, ids) = self.bounds.as_ref().map_or((&[][..], &[][..]), |it| (&it.created_at, &it.ids));
        let created_at: Vec<_> = created_at.iter().map(|at| at.map(Stamp::from)).collect();
        params.extend([
            param(past),
            param(self.finds_lanes),
            param(created_at),
            param(ids.to_vec()),
            param(self.passes_busy),
        ]);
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
    /// The answer to `finds_lanes`.
    pub(crate) has_lanes: bool,
    /// A short claim has left the choice to a full one.
    pub(crate) is_declined: bool,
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
    /// The kinds that have limits.
    pub(crate) limited: Vec<String>,
    /// It has met work in kinds with lanes or limits.
    pub(crate) served: bool,
    /// Kinds whose workers should hear of new turns.
    pub(crate) wakes: Vec<String>,
    /// Seconds of the search, if deleted rows have made it slow.
    pub(crate) took: Option<f64>,
    /// All work of the kinds is in the lanes of one kind and priority.
    pub(crate) one_backlog: bool,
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
        if claim.is_short && matches!(get::<Option<i64>>(first, "id"), Ok(None)) {
            return Self { is_declined: get(first, "declined").unwrap_or(true), ..reply };
        }
        reply.stale = get(first, "stale").unwrap_or(false);
        if claim.round.is_some() {
            reply.lanes = lanes(first).ok();
        } else if let Ok(Some(has_lanes)) = get(first, "has_lanes") {
            return Self { has_lanes, ..reply };
        } else {
            reply.looked_for = get(first, "looked_for").ok();
            reply.looked = count(first, "looked").unwrap_or(0);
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
                format_args!("a claimed row is left to recovery, because its ID cannot be read: {error}"),
            ),
        }
    }
}

fn lanes(row: &Row) -> Result<LanesReply, ReadError> {
    let cursor: Option<String> = get(row, "reached")?;
    Ok(LanesReply {
        free_in: wait(row, "free_in")?,
        more: get(row, "more")?,
        limited: get(row, "limited_kinds")?,
        served: get(row, "served")?,
        busy: get(row, "busy")?,
        wakes: get::<Option<_>>(row, "wakes")?.unwrap_or_default(),
        took: get(row, "took")?,
        one_backlog: cursor.as_ref().is_some_and(|cursor| cursor.contains('/')),
        cursor,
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
        batch_limit: get::<Option<i32>>(row, "batch_limit")?.and_then(|jobs| usize::try_from(jobs).ok()),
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
