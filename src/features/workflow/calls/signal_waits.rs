//! `signal`, `next_signal` and `next_signal_or_close`, and how a wait finds its signal.

use std::time::{Duration, SystemTime};

use serde::de::DeserializeOwned;

use super::first_of::first_of;
use super::line::let_others_replay;
use super::steps::store_part;
use super::waits::{Receipt, Standing, wait};
use crate::error::{Error, ErrorKind};
use crate::handler::outcome::TaskError;
use crate::handler::steps::first_of::{FirstOf, decode_signal, fits};
use crate::handler::steps::signals::{Fits, Next, Signal, Wanted, note};
use crate::handler::steps::waits::{End, Timing};
use crate::handler::steps::{Part, Step};
use crate::job::wait::{Cause, Wait};
use crate::text::Json;

pub(crate) async fn next_signal<T: DeserializeOwned>(
    step: &Step,
    name: &str,
    timeout: Duration,
) -> Result<Option<T>, TaskError> {
    first_of(step, FirstOf::new().signal(name, Some).timeout(timeout, None)).await
}

pub(crate) async fn next_signal_or_close<T: DeserializeOwned>(
    step: &Step,
    name: &str,
    timeout: Duration,
) -> Result<Option<T>, TaskError> {
    first_of(step, FirstOf { closes_series: true, ..FirstOf::new().signal(name, Some).timeout(timeout, None) }).await
}

/// Closes a series, unless it has another signal. The closing entry takes the next number, so either it or a sender comes first.
pub(super) async fn close_if_empty(step: &Step, name: &str, fits: Fits) -> Result<(), Error> {
    loop {
        let next = find_next(step, &[(name, fits)], Wanted::Untaken).await?.pop();
        let Next { nth, signal, .. } = next.ok_or_else(|| Error::defect("a wait has lost its signal"))?;
        if signal.is_some() || step.signal(name, nth - 1).is_some_and(|last| last.closes_series()) {
            return Ok(());
        }
        step.earlier(step.store(step.closing(name, nth)).await?)?;
    }
}

pub(crate) async fn signal<T: DeserializeOwned>(step: &Step, timeout: Duration) -> Result<Option<T>, TaskError> {
    let name = &*step.name;
    let check = async {
        let end = step.end(Cause::Signal, Timing::After(timeout));
        match step.stored_signal() {
            Some(Some(nth)) => {
                let (value, at) = taken_signal(step, name, nth)?;
                Ok(Standing::Over(Some(step.decoded(decode_signal(name, &value))?), at))
            }
            Some(None) => Ok(Standing::Over(None, end.at.unwrap_or(step.claimed_at()))),
            None => choose(step, end).await,
        }
    };
    wait(step, check).await
}

/// Decides a wait `signal` that no run has stored.
async fn choose<T: DeserializeOwned>(step: &Step, end: End) -> Result<Standing<Option<T>>, TaskError> {
    let name = &*step.name;
    check_unrecorded::<T>(step).await?;
    loop {
        let next = find_next(step, &[(name, fits::<T>)], Wanted::First).await?.pop();
        let Next { nth, signal, unreadable } = next.ok_or_else(|| Error::defect("a wait has lost its signal"))?;
        if let Some(Signal { value, at, .. }) = signal {
            let timeout = end.at.filter(|timeout| *timeout < at);
            // An older worker may have taken a late signal, unless the timeout was stored.
            let Some(value) = value.filter(|_| timeout.is_none() || !end.is_stored) else {
                return Ok(Standing::Takes(None, timeout.unwrap_or(at), Receipt::Signal(None)));
            };
            step.reserve_signal(name, nth);
            let value = step.decoded(decode_signal(name, &value))?;
            return Ok(Standing::Takes(Some(value), at, Receipt::Signal(Some(nth))));
        }
        report_unreadable(step, name, unreadable).await?;
        if !end.is_now() {
            return Ok(Standing::Blocked(vec![Wait { nth, ..end.wait(Cause::Signal, name) }]));
        }
        // The timeout takes the number of the signal, because that may come at this very moment. The next round sees which one it was.
        let note = note(name, nth);
        if step.earlier(step.store(step.timeout(&note)).await?)?.is_none() {
            step.learn_signal(
                note,
                Signal { value: None, at: end.at.unwrap_or(step.claimed_at()), is_pushed: false, entry: None },
            );
        }
    }
}

/// Workers of schema 31 store nothing when they read a signal. If the job has gone on after this wait, its first signal is final.
async fn check_unrecorded<T: DeserializeOwned>(step: &Step) -> Result<(), Error> {
    let name = &*step.name;
    let first = step.signal(name, 1).filter(|_| !step.is_marked_unreadable(name, 1));
    let Some(Signal { value: Some(value), entry: Some(entry), .. }) = first else { return Ok(()) };
    let Err(error) = decode_signal::<T>(name, &value).map(drop) else { return Ok(()) };
    let_others_replay(step).await;
    if step.was_passed_after(entry) { step.decoded(Err(error)) } else { Ok(()) }
}

/// The value and the time of a signal that an earlier run has taken.
pub(super) fn taken_signal(step: &Step, name: &str, nth: u32) -> Result<(Json, SystemTime), Error> {
    step.signal(name, nth).and_then(|it| Some((it.value?, it.at))).ok_or_else(|| {
        let what = format!("the signal {name:?} that the job has read is no longer in its journal; send it again");
        Error::new(ErrorKind::Database, what)
    })
}

/// The next signal of each name. A signal can come at any time, so the server is asked for those that the run doesn't know.
///
/// One statement has looked for all that are missing in the result. So none of them was sent before one that is there.
pub(super) async fn find_next(step: &Step, names: &[(&str, Fits)], wanted: Wanted) -> Result<Vec<Next>, Error> {
    let mut asked = Vec::new();
    loop {
        let next: Vec<Next> = names.iter().map(|(name, fits)| step.next_signal(name, wanted, *fits)).collect();
        let missing = names.iter().zip(&next).filter(|(_, next)| next.signal.is_none());
        let missing: Vec<String> = missing.map(|((name, _), next)| note(name, next.nth)).collect();
        if missing.iter().all(|note| asked.contains(note)) {
            return Ok(next);
        }
        asked = missing;
        for entry in step.find_signals(asked.clone()).await? {
            step.learn_found(&entry);
        }
    }
}

/// Fails one run for values that the wait can't decode, so that somebody notices. Later runs wait for another value, and say so in their pause.
pub(super) async fn report_unreadable(step: &Step, name: &str, unreadable: Vec<(u32, Error)>) -> Result<(), Error> {
    let mut result = Ok(());
    for (nth, error) in unreadable {
        if !step.is_marked_unreadable(name, nth) {
            store_part(step, &note(name, nth), Part::Unreadable).await?;
            result = Err(error);
        } else {
            step.warn(format!(
                "this code can't read a stored value of the signal {name:?}, and leaves it to other workers"
            ));
        }
        step.note_passed_signal(result.is_err());
    }
    step.decoded(result)
}
