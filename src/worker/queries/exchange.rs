//! Settling and claiming in one transaction, and in one statement where that is possible.

use std::slice;
use std::time::SystemTime;

use crate::job::id::RunId;
use crate::sql::prelude::*;
use crate::sql::text::with_part;
use crate::worker::queries::claim::{self, CLAIM, Claim, with_claim};
use crate::worker::queries::claim_reply::ClaimReply;
use crate::worker::queries::settle::{
    COMPLETED, DISCARDED, Settle, Settled, Successors, UnreadCounts, accepted, brief, settled, successors, unread,
};

const EXCHANGE_COMPLETED: Text = Text::new("exchange_completed", || exchange(COMPLETED));
const EXCHANGE_DISCARDED: Text = Text::new("exchange_discarded", || exchange(DISCARDED));

fn exchange(settle: &str) -> String {
    with_part(&with_claim(include_str!("exchange.sql")), "{settled}", &behind(&brief(settle), claim::PARAMS))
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

impl Operation for SettleAndClaim {
    type Output = Exchanged;
    const TEXT: Text = CLAIM;
    const WRITES: bool = true;

    fn commands(&self) -> Vec<Command<'_>> {
        // A brief settlement makes no job ready, so the claim misses nothing in the same statement.
        // Other pairs are two statements in one round trip.
        if let (Some(settle), Some(claim)) = (&self.settle, &self.claim)
            && settle.brief
        {
            let text = if settle.discard { EXCHANGE_DISCARDED } else { EXCHANGE_COMPLETED };
            let params = claim.params().into_iter().chain(settle.params().into_iter().skip(1)).collect();
            return vec![Command::new(text, params)];
        }
        let settle = self.settle.as_ref().map(|settle| Command::new(settle.text(), settle.params()));
        let claim = self.claim.as_ref().map(|claim| Command::new(CLAIM, claim.params()));
        settle.into_iter().chain(claim).collect()
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let (settled, claimed) = match (&self.settle, &self.claim) {
            (Some(_), Some(_)) => (rows.last().map_or(&[][..], slice::from_ref), rows),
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
