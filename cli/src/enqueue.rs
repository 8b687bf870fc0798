//! Stores a job by the name of its kind.

use std::fs::File;
use std::io::{self, Read};

use serde_json::json;
use venturi::blocking::Queue;
use venturi::{Effect, OnDuplicate, RawJob};

use crate::answer::{Answer, answer};
use crate::args::Enqueue;
use crate::failure::Failure;
use crate::input;

/// The largest payload in bytes. It is the default of a queue, which this command does not change.
pub(crate) const MOST: u64 = 1_000_000;

/// White space around the payload is read but not stored. This many bytes of it are allowed.
pub(crate) const AROUND: u64 = 1_000;

pub(crate) fn enqueue(queue: &Queue, it: &Enqueue, as_json: bool) -> Result<Answer, Failure> {
    let stored = queue.enqueue_raw(job(it, &payload(&it.payload)?)?)?;
    let said = match stored.effect {
        Effect::Kept if it.coalesce => format!("job {} is equal and pending, and was kept", stored.id),
        Effect::Kept => format!("job {} is pending with this key, and was kept", stored.id),
        Effect::Replaced => format!("job {} was pending with this key, and is replaced", stored.id),
        Effect::Repeated => format!("job {} was stored by an earlier call with this once key", stored.id),
        _ => format!("job {}", stored.id),
    };
    answer(as_json, || json!({ "id": stored.id.get(), "effect": stored.effect.as_str() }), || said)
}

pub(crate) fn job(it: &Enqueue, payload: &str) -> Result<RawJob, Failure> {
    let job = RawJob::new(&it.kind, payload)?.priority(it.priority.into());
    let job = it.delay.iter().fold(job, |job, delay| job.delay(*delay));
    let job = it.due_at.iter().fold(job, |job, instant| job.due_at(*instant));
    let job = it.start_within.iter().fold(job, |job, time| job.start_within(*time));
    let job = it.debounce.zip(it.at_most).iter().fold(job, |job, (quiet, at_most)| job.debounce(*quiet, *at_most));
    let job = job.trace(it.trace.as_deref())?;
    let job = it.lane.iter().try_fold(job, |job, lane| job.lane(lane))?;
    let job = match (&it.once, it.once_for) {
        (Some(key), Some(period)) => job.once(key.as_str(), period)?,
        (Some(key), None) => job.once_until_ended(key.as_str())?,
        (None, _) => job,
    };
    match &it.key {
        Some(key) => Ok(job.dedup_key(key.as_str())?.on_duplicate(it.on_duplicate.into())),
        None if it.coalesce => Ok(job.on_duplicate(OnDuplicate::Coalesce)),
        None => Ok(job.on_duplicate(it.on_duplicate.into())),
    }
}

/// Reads the payload. JSON text never starts with `@` and is never `-`, so these can mean a file and standard input.
pub(crate) fn payload(given: &str) -> Result<String, Failure> {
    let unread = |error: io::Error| Failure::Usage(format!("the payload cannot be read: {given}: {error}"));
    let read = if let Some(file) = given.strip_prefix('@') {
        File::open(file).and_then(beginning)
    } else if given == "-" {
        beginning(io::stdin())
    } else {
        return Ok(given.trim().to_owned());
    };
    let bytes = read.map_err(unread)?;
    if bytes.len() as u64 > MOST + AROUND {
        let what = format!("the payload is too large: {given}: the limit is {MOST} bytes");
        return Err(Failure::Usage(format!("{what}; store the data elsewhere and enqueue its name")));
    }
    Ok(input::text_of(bytes).map_err(unread)?.trim().to_owned())
}

/// Reads just enough to see if there is too much. The input may have no end.
fn beginning(from: impl Read + 'static) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    input::decode(from).take(MOST + AROUND + 1).read_to_end(&mut bytes)?;
    Ok(bytes)
}
