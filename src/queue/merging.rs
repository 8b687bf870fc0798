//! Merges a task with the pending job that has the same dedup key.
//!
//! 1. The first request stores the task's job if no job with the key is pending.
//! 2. Otherwise the response is the pending job. The task's `merge` decides about it here, in the caller's own code,
//!    while nothing is locked.
//! 3. The next request stores the decision if the pending job has not changed. If it has, the response is its new
//!    state, and `merge` decides again.
//!
//! A derived task replaces whatever job it meets, so it needs only one request.

mod fold;

use std::sync::Arc;
use std::time::Instant;

use log::Level;
use serde_json::value::RawValue;

use crate::error::{Error, ErrorKind};
use crate::handler::current::{may_be_next_round, running_jobs};
use crate::job::decode::{DecodeError, decode_job};
use crate::job::enqueued::Enqueued;
use crate::job::id::JobId;
use crate::job::stored;
use crate::job::submit::{EncodedTask, MaybeOwned, NewJob};
use crate::job::task::{Merge, Pending, Task};
use crate::panic_boundary::{Contained, guarded, log_safely};
use crate::queue::queries::keyed::{Candidate, Decision, Found, KeyedJob, Stance};

use super::call::{KeyedRequest, KeyedResponse};
use fold::Fold;

/// How often a task decides before it gives up. Calls of the same queue wait in line, so only other
/// sessions can change the pending job that often.
const MAX_ROUNDS: u32 = 100;

/// A task that [needs a check](needs_check), or one in the same lane.
pub(super) struct KeyedTask<'a> {
    /// In its batch.
    pub(super) position: usize,
    /// `None` without a key.
    task: Option<Box<dyn Merges + 'a>>,
    /// The task's own job, before any merge.
    own: Arc<NewJob>,
    max_payload: usize,
    next: KeyedJob,
    rounds: u32,
    /// The task's deadline, from the first response. `None` means that it has none.
    until: Option<Instant>,
    done: bool,
    /// Later tasks of its batch have its dedup key.
    pub(super) has_followers: bool,
    /// Set while its decision about a pending job can take in later tasks.
    fold: Option<Fold>,
}

impl<'a> KeyedTask<'a> {
    pub(super) fn new(position: usize, (own, task): AnyTask<'a>, max_payload: usize) -> Self {
        let own = Arc::new(own);
        let next = first_round(Arc::clone(&own), None);
        Self {
            position,
            task,
            own,
            max_payload,
            next,
            rounds: 0,
            until: None,
            done: false,
            has_followers: false,
            fold: None,
        }
    }

    /// The once key and the dedup key. The server locks them in this order.
    pub(super) fn keys(&self) -> [Option<&str>; 2] {
        [self.own.once.as_ref().map(|once| &*once.key), self.own.dedup_key.as_deref()]
    }

    pub(super) fn is_done(&self) -> bool {
        self.done
    }

    pub(super) fn lane(&self) -> Option<&str> {
        self.own.lane.as_deref()
    }

    pub(super) fn next_request(&mut self) -> KeyedRequest {
        // Later tasks of the batch can join only a decision about a known job.
        let is_decided = self.own.dedup_key.is_some() && self.task.as_ref().is_some_and(|task| task.replaces());
        if is_decided && self.rounds == 0 && !self.has_followers {
            self.next.stance = Some(Stance::about_any_job(Decision::Replace));
        }
        self.rounds += 1;
        KeyedRequest { keyed: self.next_job(), followers: Vec::new(), until: self.until }
    }

    /// For a follower in a chain. It counts as no round, because any task in front may hold it up.
    pub(super) fn next_job(&self) -> Arc<KeyedJob> {
        Arc::new(self.next.clone())
    }

    /// A request that only takes the keys.
    pub(super) fn lock_request(&self) -> KeyedRequest {
        let job = Arc::new(self.own.with(self.own.priority, RawValue::NULL.to_owned()));
        let stance = Some(Stance { decision: Decision::Keep, expected: "look".to_owned() });
        KeyedRequest { keyed: Arc::new(KeyedJob { job, stance, skip: Vec::new() }), followers: Vec::new(), until: None }
    }

    /// Returns the job if it is stored. `None` means that another request follows.
    pub(super) fn answered(&mut self, response: KeyedResponse) -> Result<Option<Enqueued>, Error> {
        match response {
            KeyedResponse::Stored(stored) => {
                self.done = true;
                Ok(Some(stored))
            }
            KeyedResponse::Changed { .. } if self.rounds >= MAX_ROUNDS => Err(self.contended()),
            // A task in front has held it up, and its decision still stands.
            KeyedResponse::Changed { candidate: Some(candidate), .. }
                if self.next.stance.as_ref().is_some_and(|it| it.expected == candidate.version) =>
            {
                Ok(None)
            }
            KeyedResponse::Changed { candidate, until } => {
                self.until = until;
                self.next.job = Arc::clone(&self.own);
                self.next.stance = None;
                self.fold = None;
                if let Some(candidate) = candidate {
                    self.meet(candidate)?;
                }
                Ok(None)
            }
        }
    }

    fn contended(&self) -> Error {
        let key = self.own.dedup_key.as_deref().unwrap_or_default();
        let what = format!(
            "the job was not enqueued: the pending {} with the key {key:?} has changed {MAX_ROUNDS} times while \
             `merge` decided about it; try again later",
            self.own.kind
        );
        Error::new(ErrorKind::Contended, what)
    }

    /// Decides about the pending job. Skips it if this code can't read it.
    fn meet(&mut self, candidate: Candidate) -> Result<(), Error> {
        let Candidate { id, version, found } = candidate;
        let kind = &self.own.kind;
        let met = found.as_ref().ok().filter(|_| self.has_followers).cloned();
        let merged = found.and_then(|found| match &self.task {
            Some(task) => task.merge_with(id, found, &self.own, self.max_payload),
            None => Ok(Err("found no task".to_owned())),
        });
        let (decision, job) = match merged {
            Ok(Ok(decided)) => decided?,
            Ok(Err(panic)) => {
                let what = format!("the job was not enqueued: merging a {kind} with the pending job {id} {panic}");
                return Err(Error::new(ErrorKind::Merge, what));
            }
            Err(why) => {
                log_safely(
                    Level::Warn,
                    format_args!("an enqueue skips the pending job {id}, a {kind} with the same dedup key: {why}"),
                );
                self.next.skip.push(id);
                return Ok(());
            }
        };
        self.fold = met.and_then(|found| Fold::new(id, found, &decision, &job));
        self.next.job = job;
        self.next.stance = Some(Stance { decision, expected: version });
        Ok(())
    }
}

/// So many tasks of one call may be next rounds of its handler's job. The server checks those one
/// by one, which is too slow for an import. If it refuses them, the later ones are not sent.
pub(super) const MOST_ROUNDS: usize = 100;

/// True if the server has to check the job: for its keys, or because a cancel stops next rounds.
/// `nth` is its position in its call. Call it where the task is enqueued.
pub(super) fn needs_check(job: &NewJob, nth: usize) -> bool {
    job.has_key() || nth < MOST_ROUNDS && may_be_next_round(job)
}

/// Call it where the task is enqueued. If that is a handler, its own job can't stand for the task.
pub(super) fn first_round(job: Arc<NewJob>, stance: Option<Stance>) -> KeyedJob {
    let names_caller = job.once.is_some() || may_be_next_round(&job);
    let skip = if names_caller { running_jobs().iter().map(|job| job.get()).collect() } else { Vec::new() };
    KeyedJob { job, stance, skip }
}

/// A job, with its task if that may have to merge. The task has lost its type, so that the code for
/// batches and keys is compiled only once.
pub(super) type AnyTask<'a> = (NewJob, Option<Box<dyn Merges + 'a>>);

pub(super) fn without_type<T: Task>((job, task): EncodedTask<'_, T>) -> AnyTask<'_> {
    match task {
        Some(task) => (job, Some(Box::new(task))),
        None => (job, None),
    }
}

/// The decision and the job to store.
type Decided = Result<(Decision, Arc<NewJob>), Error>;

/// The same, or the text of the first panic.
type Merged = Result<Decided, String>;

/// The part of a merge that needs the type of the task.
pub(super) trait Merges: Send + Sync {
    /// `own` is the job of this task. The error says why the pending job can't be read.
    fn merge_with(&self, id: i64, found: Found, own: &Arc<NewJob>, max_payload: usize) -> Result<Merged, String>;

    /// True if it is known to have the default `merge`.
    fn replaces(&self) -> bool;
}

impl<T: Task> Merges for MaybeOwned<'_, T> {
    fn merge_with(&self, id: i64, found: Found, own: &Arc<NewJob>, max_payload: usize) -> Result<Merged, String> {
        Ok(merge(self.borrow(), pending(id, found)?, own, max_payload))
    }

    fn replaces(&self) -> bool {
        T::IS_DERIVED
    }
}

/// Each step has a guard of its own, and the user's values stay outside of the guards. Otherwise a
/// panic would unwind through them, and a second one in their `Drop` would end the process.
fn merge<T: Task>(task: Option<&T>, pending: Pending<T>, own: &Arc<NewJob>, max_payload: usize) -> Merged {
    let merge = match task {
        Some(task) => guarded(|| task.merge(&pending)),
        None => Err("found no task".to_owned()),
    };
    let Pending { task, carry, .. } = pending;
    let ended = Contained::new(task).end().and(Contained::new(carry).end());
    let merge = merge?;
    let decided = guarded(|| decide(&merge, own, max_payload));
    let merged = match merge {
        Merge::With { task, carry } => Contained::new(task).end().and(Contained::new(carry).end()),
        _ => Ok(()),
    };
    let decided = decided?;
    ended.and(merged)?;
    Ok(decided)
}

fn decide<T: Task>(merge: &Merge<T>, own: &Arc<NewJob>, max_payload: usize) -> Decided {
    Ok(match merge {
        Merge::Keep => (Decision::Keep, Arc::clone(own)),
        Merge::Replace => (Decision::Replace, Arc::clone(own)),
        Merge::Independent => (Decision::Independent, Arc::clone(own)),
        Merge::With { task, carry } => {
            let payload = stored::payload(task, max_payload)?;
            let carry = carry.as_ref().map(|carry| stored::carry(carry, T::LOSSY)).transpose()?;
            let priority = own.priority.min(task.priority());
            (Decision::With(carry), Arc::new(own.with(priority, payload)))
        }
    })
}

/// Decodes the pending job, or says why it can't be read.
fn pending<T: Task>(id: i64, found: Found) -> Result<Pending<T>, String> {
    let (task, carry) = decode_job::<T>(&found.payload, found.carry.as_deref()).map_err(DecodeError::into_text)?;
    Ok(Pending {
        id: JobId(id),
        task,
        carry,
        priority: found.priority,
        created_at: found.created_at,
        due_at: found.visible_at,
        run_count: found.run_count.unsigned_abs(),
        failure_count: found.failure_count.unsigned_abs(),
    })
}

#[cfg(test)]
mod tests;
