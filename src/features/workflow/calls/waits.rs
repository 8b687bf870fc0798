//! `sleep`, and what all waits have in common.

use std::time::SystemTime;

use serde::de::IgnoredAny;

use super::line::{block, wait_in_line};
use super::steps::{read, store_part};
use crate::handler::outcome::TaskError;
use crate::handler::steps::scheduler::Rank;
use crate::handler::steps::waits::Timing;
use crate::handler::steps::winner::Winner;
use crate::handler::steps::{Part, Step};
use crate::job::crash::Moment;
use crate::job::wait::{Cause, Wait};

/// How a wait stands.
pub(super) enum Standing<T> {
    /// With its value, and since when.
    Over(T, SystemTime),
    /// The same, if it still has to store that it takes a signal.
    Takes(T, SystemTime, Receipt),
    Blocked(Vec<Wait>),
}

/// Says which signal a wait has returned. It is stored when the wait is first in line, so one that
/// `select!` drops takes no signal.
pub(super) enum Receipt {
    /// Of `signal`: the number of the signal, or `None` for the timeout.
    Signal(Option<u32>),
    FirstOf(Winner),
}

/// Returns the value of a wait when it is first in line, or pauses the job. `check` runs after the
/// journal is read.
pub(super) async fn wait<T>(
    step: &Step,
    check: impl Future<Output = Result<Standing<T>, TaskError>>,
) -> Result<T, TaskError> {
    let standing = match read(step).await {
        Ok(()) => check.await,
        Err(error) => Err(error.into()),
    };
    match standing {
        Ok(Standing::Blocked(waits)) => Err(block(step, waits).await),
        Ok(Standing::Over(value, since)) => finish(step, since, None).await.map(|()| value),
        Ok(Standing::Takes(value, since, receipt)) => finish(step, since, Some(receipt)).await.map(|()| value),
        Err(error) => {
            wait_in_line(step, Rank::Retries, Vec::new()).await;
            Err(error)
        }
    }
}

/// Waits until a wait that is over is first in line, and stores what a replay needs to return the
/// same.
async fn finish(step: &Step, since: SystemTime, receipt: Option<Receipt>) -> Result<(), TaskError> {
    let rank = step.rank_since(since);
    wait_in_line(step, rank, Vec::new()).await;
    let is_replayed = matches!(rank, Rank::Replayed(_));
    let stores_order = step.has_other_wait() && !is_replayed;
    if receipt.is_none() && !stores_order {
        return Ok(());
    }
    step.line_up(Rank::Busy, Vec::new());
    match receipt {
        Some(Receipt::Signal(nth)) => {
            let is_late = step.was_passed_after(0);
            store_part(step, &step.name, Part::Took { nth, is_late }).await?;
        }
        Some(Receipt::FirstOf(winner)) => {
            step.take_signal(&winner.name, winner.nth);
            store_winner(step, winner).await?;
        }
        None => {}
    }
    if stores_order {
        store_part(step, &step.name, Part::WentFirst).await?;
    }
    // A step may have begun meanwhile. The order is stored now, so this wait stays ahead of the
    // others.
    wait_in_line(step, if is_replayed { rank } else { Rank::Replayed(usize::MAX) }, Vec::new()).await;
    Ok(())
}

pub(super) async fn store_winner(step: &Step, winner: Winner) -> Result<(), TaskError> {
    step.check_capacity()?;
    step.look_ahead();
    let winner = winner.encode()?;
    step.earlier(step.store(step.entry(winner)).await?)?;
    step.mark_stored();
    step.pass(Moment::AfterStore);
    Ok(())
}

/// A sleep.
pub(crate) async fn until(step: &Step, timing: Timing) -> Result<(), TaskError> {
    let check = async {
        let end = step.end(Cause::Sleep, timing);
        // `run_now` ends a sleep with a step.
        let woken = step.result::<IgnoredAny>()?.map(|_| step.claimed_at());
        Ok(match end.passed().or(woken) {
            Some(since) => Standing::Over((), since),
            None => Standing::Blocked(vec![end.wait(Cause::Sleep, &step.name)]),
        })
    };
    wait(step, check).await
}
