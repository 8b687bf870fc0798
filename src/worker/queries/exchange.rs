//! Settling and claiming in one transaction, and in one statement where that is possible.

use std::slice;
use std::time::SystemTime;

use crate::job::id::RunId;
use crate::sql::prelude::*;
use crate::sql::text::with_part;
use crate::worker::queries::claim::{CLAIM, Claim, Method};
use crate::worker::queries::claim_reply::ClaimReply;
use crate::worker::queries::settle::{
    COMPLETED, DISCARDED, Settle, Settled, Successors, UnreadCounts, accepted, brief, settled, successors, unread,
    with_accepted,
};

const EXCHANGE_BY_ID: Text = Text::new("exchange_by_id", || exchange(COMPLETED, Method::ById));
const EXCHANGE_COMPLETED: Text = Text::new("exchange_completed", || exchange(COMPLETED, Method::Plain));
const EXCHANGE_LOCKING: Text = Text::new("exchange_locking", || exchange(COMPLETED, Method::Locking));
const EXCHANGE_LOCKING_DISCARDED: Text =
    Text::new("exchange_locking_discarded", || exchange(DISCARDED, Method::Locking));
const EXCHANGE_IN_LANES: Text = Text::new("exchange_in_lanes", || exchange(COMPLETED, Method::InLanes));
const EXCHANGE_IN_LANES_DISCARDED: Text =
    Text::new("exchange_in_lanes_discarded", || exchange(DISCARDED, Method::InLanes));

fn exchange(settle: &str, method: Method) -> String {
    let template = match method {
        Method::ById => include_str!("exchange_by_id.sql"),
        Method::Plain | Method::Locking => include_str!("exchange.sql"),
        Method::InLanes => include_str!("exchange_in_lanes.sql"),
    };
    with_part(&method.fill(&with_accepted(template)), "{settled}", &behind(&brief(settle), method.params()))
}

/// The text with its parameters from the second on behind this many others. The first one, the worker, is the same.
fn behind(sql: &str, others: usize) -> String {
    let mut parts = sql.split('$');
    let mut moved = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let rest = part.trim_start_matches(|digit: char| digit.is_ascii_digit());
        let nth: usize = part.strip_suffix(rest).and_then(|digits| digits.parse().ok()).unwrap_or_default();
        let nth = if nth > 1 { nth + others - 1 } else { nth };
        moved.push_str(&format!("${nth}{rest}"));
    }
    moved
}

/// Settles, then claims. So the claim finds the slots' jobs gone, and the jobs that came back ready.
#[derive(Clone, Debug)]
pub(crate) struct SettleAndClaim {
    pub(crate) settle: Option<Settle>,
    pub(crate) claim: Option<Claim>,
}

#[derive(Debug)]
pub(crate) struct Exchanged {
    pub(crate) settled: Vec<(RunId, Settled)>,
    pub(crate) unread: UnreadCounts,
    /// The kinds whose jobs may have waited for these runs to leave their lanes.
    pub(crate) freed_kinds: Vec<String>,
    pub(crate) successors: Successors,
    pub(crate) claim: Option<ClaimReply>,
}

/// One statement for both. A brief settlement makes no job ready, so the claim misses nothing.
/// Rarer pairs are two statements in one round trip.
fn in_one(settle: &Settle, claim: &Claim) -> Option<Text> {
    match (claim.method(), settle.discard) {
        _ if !settle.brief => None,
        (Method::ById, false) => Some(EXCHANGE_BY_ID),
        (Method::Plain, false) => Some(EXCHANGE_COMPLETED),
        (Method::ById | Method::Plain, true) => None,
        (Method::Locking, false) => Some(EXCHANGE_LOCKING),
        (Method::Locking, true) => Some(EXCHANGE_LOCKING_DISCARDED),
        (Method::InLanes, false) => Some(EXCHANGE_IN_LANES),
        (Method::InLanes, true) => Some(EXCHANGE_IN_LANES_DISCARDED),
    }
}

impl Operation for SettleAndClaim {
    type Output = Exchanged;
    const TEXT: Text = CLAIM;
    const WRITES: bool = true;

    fn commands(&self) -> Vec<Command<'_>> {
        if let (Some(settle), Some(claim)) = (&self.settle, &self.claim)
            && let Some(text) = in_one(settle, claim)
        {
            let params = claim.params().into_iter().chain(settle.params().into_iter().skip(1)).collect();
            return vec![Command::new(text, params)];
        }
        let settle = self.settle.as_ref().map(|settle| Command::new(settle.text(), settle.params()));
        let claim = self.claim.as_ref().map(|claim| Command::new(claim.text(), claim.params()));
        settle.into_iter().chain(claim).collect()
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let (settled, claimed) = match (&self.settle, &self.claim) {
            (Some(_), Some(claim)) => (claim.split(rows).map_or(&[][..], |(report, _)| slice::from_ref(report)), rows),
            (Some(_), None) => (rows, [].as_slice()),
            (None, _) => ([].as_slice(), rows),
        };
        self.read_both(settled, claimed)
    }

    fn read_all(&self, results: &[Vec<Row>]) -> Result<Self::Output, ReadError> {
        match results {
            [settled, claimed] if self.settle.is_some() && self.claim.is_some() => self.read_both(settled, claimed),
            [rows] => self.read(rows),
            _ => Err(ReadError::new(format!("{} results of an exchange", results.len()))),
        }
    }

    #[cfg(test)]
    fn name(&self) -> &'static str {
        match (&self.settle, &self.claim) {
            (Some(_), Some(Claim { by_id: Some(_), .. })) => "exchange_by_id",
            (None, Some(Claim { by_id: Some(_), .. })) => "claim_by_id",
            (Some(_), Some(_)) => "exchange",
            (Some(_), None) => "settle",
            (None, _) => "claim",
        }
    }

    fn server_time(exchanged: &Self::Output) -> Option<SystemTime> {
        exchanged.claim.as_ref()?.jobs.first().map(|job| job.claimed_at)
    }
}

impl SettleAndClaim {
    fn read_both(&self, settled_rows: &[Row], claimed: &[Row]) -> Result<Exchanged, ReadError> {
        let settled = match &self.settle {
            None => Vec::new(),
            Some(settle) if settle.brief => accepted(only(settled_rows)?)?,
            Some(_) => each(settled_rows, settled)?,
        };
        let claim = self.claim.as_ref().map(|claim| ClaimReply::read(claim, claimed));
        let unread = settled_rows.first().map(unread).transpose()?.unwrap_or_default();
        let freed_kinds = settled_rows.first().map_or(Ok(None), |row| get(row, "freed_kinds"))?.unwrap_or_default();
        let is_full = self.settle.as_ref().is_some_and(|settle| !settle.brief);
        let successors = if is_full { successors(settled_rows)? } else { Successors::new() };
        Ok(Exchanged { settled, unread, freed_kinds, successors, claim })
    }
}
