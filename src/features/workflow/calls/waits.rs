//! `sleep` and `signal`, and what all waits have in common.

use std::time::{Duration, SystemTime};

use serde::de::{DeserializeOwned, IgnoredAny};

use super::steps::{read, store_part};
use super::turns::{block, take_turn};
use crate::error::Error;
use crate::features::workflow::steps::company::Rank;
use crate::features::workflow::steps::first_of::what_of_signal;
use crate::features::workflow::steps::waits::{Signal, Timing};
use crate::features::workflow::steps::{Part, Step};
use crate::handler::outcome::TaskError;
use crate::job::decode::decode_value;
use crate::job::wait::{Cause, Wait};
use crate::text::Json;

/// How a wait stands.
pub(super) enum Standing<T> {
    /// With its value, and since when.
    Over(T, SystemTime),
    Blocked(Vec<Wait>),
}

/// Returns the value of a wait in its turn, or pauses the job. `check` runs after the journal is read.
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
        Ok(Standing::Over(value, since)) => {
            let rank = step.rank_since(since);
            take_turn(step, rank, Vec::new()).await;
            if step.has_rival() && !matches!(rank, Rank::Replayed(_)) {
                step.line_up(Rank::Busy, Vec::new());
                store_part(step, &step.name, Part::Turn).await?;
                // A step may have begun meanwhile. The turn is stored now, so this wait stays ahead of the others.
                take_turn(step, Rank::Replayed(usize::MAX), Vec::new()).await;
            }
            Ok(value)
        }
        Err(error) => {
            take_turn(step, Rank::Retries, Vec::new()).await;
            Err(error)
        }
    }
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

pub(crate) async fn signal<T: DeserializeOwned>(step: &Step, timeout: Duration) -> Result<Option<T>, TaskError> {
    let name = &*step.name;
    let check = async {
        find_signals(step, vec![name.to_owned()]).await?;
        let end = step.end(Cause::Signal, Timing::After(timeout));
        let Signal { value, at } = match step.signal(name) {
            Some(signal) => signal,
            // The end of the wait is stored, because the signal may come at this very moment.
            None if end.is_now() => {
                let value = step.earlier(step.store(step.entry(None)).await?)?;
                let signal = Signal { value, at: end.at.unwrap_or(step.claimed_at()) };
                // For a `first_of` that waits for the same signal.
                if signal.value.is_none() {
                    step.learn_signal(name.to_owned(), signal.clone());
                }
                signal
            }
            None => return Ok(Standing::Blocked(vec![end.wait(Cause::Signal, name)])),
        };
        let timeout = end.at.filter(|timeout| *timeout < at);
        // An older worker may have taken a late signal, unless the timeout was stored.
        let Some(value) = value.filter(|_| timeout.is_none() || !end.is_stored) else {
            return Ok(Standing::Over(None, timeout.unwrap_or(at)));
        };
        let value = take_signal(step, name, &value, |value| decode_value(&what_of_signal(name), value)).await?;
        Ok(Standing::Over(Some(value), at))
    };
    wait(step, check).await
}

/// Asks for those of these signals that the run doesn't know. A signal can come at any time.
pub(super) async fn find_signals(step: &Step, mut names: Vec<String>) -> Result<(), Error> {
    names.retain(|name| step.signal(name).is_none());
    if !names.is_empty() {
        let found = step.find_signals(names).await?;
        found.into_iter().for_each(|it| step.learn_signal(it.name, Signal { value: it.result, at: it.at }));
    }
    Ok(())
}

/// Reads the value of a signal. One of another type is refused, so that another one can come.
pub(super) async fn take_signal<T>(
    step: &Step,
    name: &str,
    value: &Json,
    decode: impl FnOnce(&Json) -> Result<T, Error>,
) -> Result<T, Error> {
    let error = match decode(value) {
        Ok(value) => return Ok(value),
        Err(error) => error,
    };
    step.refuse_signal(name).await?;
    Err(error)
}
