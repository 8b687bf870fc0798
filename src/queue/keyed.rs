//! Calls that store a job with a dedup key or a once key: which of them share the next statement, and what its answers mean.
//!
//! While a caller decides how to merge its task with a pending job, other calls with the same key wait, because each
//! would undo the other's decision. They wait for a short time only. A decision that comes too late
//! is made again, and then holds the key for longer.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::mem;
use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::connection::fault::Fault;
use crate::error::{Error, ErrorKind};
use crate::events::observer::Event;
use crate::job::backoff::Retry;
use crate::job::enqueued::Effect;
use crate::job::id::JobId;
use crate::job::submit::NewJob;
use crate::queue::queries::keyed::{EnqueueChain, EnqueueKeyed, KeyedAnswer, KeyedJob};
use crate::sql::statement::AnyStatement;
use crate::time::{later, sooner};

use super::call::{CallId, KeyedRequest, KeyedResponse, Response, unreachable_server};
use super::inserting::{AfterFault, not_stored};
use super::{QueueEngine, QueuePurpose};

/// The most jobs of one statement. Each takes a lock, and the whole server has about 6,400 by default.
pub(crate) const MAX_KEYED: usize = 100;

/// How long other calls with the key wait for a caller that decides.
const HOLD: Duration = Duration::from_millis(50);

/// The same for a caller that decides again. So a slow `merge` does not lose each time.
const LONG_HOLD: Duration = Duration::from_secs(1);

/// The first and the longest wait for another transaction that holds a key.
const BUSY: (Duration, Duration) = (Duration::from_millis(1), Duration::from_millis(100));

/// Kind and dedup key. Jobs that have both in common may be merged.
type Key = (Cow<'static, str>, Option<String>);

#[derive(Debug)]
pub(super) struct KeyedCall {
    id: CallId,
    keyed: Arc<KeyedJob>,
    followers: Vec<Arc<KeyedJob>>,
    deadline: Instant,
    /// The waits while another transaction holds the key.
    retry: Retry,
    /// When to try again. `None` means now.
    retry_at: Option<Instant>,
    /// An earlier request for this task found a pending job.
    has_met: bool,
    /// It has waited while the server was there, as a rule for other calls with its key.
    held_up: bool,
}

impl KeyedCall {
    pub(super) fn weight(&self) -> usize {
        self.jobs().map(|it| it.weight()).sum()
    }

    fn jobs(&self) -> impl Iterator<Item = &Arc<KeyedJob>> {
        std::iter::once(&self.keyed).chain(&self.followers)
    }

    fn is_chain(&self) -> bool {
        !self.followers.is_empty()
    }

    fn has_decided(&self) -> bool {
        self.keyed.stance.is_some()
    }

    fn key(&self) -> Key {
        (self.keyed.job.kind.clone(), self.keyed.job.dedup_key.clone())
    }

    /// Without a dedup key, nothing is decided.
    fn waits_in_line(&self) -> bool {
        self.keyed.job.dedup_key.is_some()
    }
}

/// A caller decides about a key.
#[derive(Debug)]
struct KeyHold {
    until: Instant,
    /// During a long hold, only the task with this deadline may store its decision. All requests of
    /// a task have the same deadline.
    only_for: Option<Instant>,
}

/// The waiting calls with dedup keys.
#[derive(Debug)]
pub(super) struct KeyedCalls {
    /// Differs between processes, so that those that want the same key don't try again at the same time.
    seed: u64,
    waiting: VecDeque<KeyedCall>,
    holds: BTreeMap<Key, KeyHold>,
    /// Bytes that the calls hold. An estimate.
    bytes: usize,
    /// How many calls still go one by one, because the statement that they shared was refused.
    one_by_one: usize,
}

impl KeyedCalls {
    pub(super) fn new(seed: u64) -> Self {
        Self { seed, waiting: VecDeque::new(), holds: BTreeMap::new(), bytes: 0, one_by_one: 0 }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    pub(super) fn push(&mut self, id: CallId, request: KeyedRequest, deadline: Instant) {
        let KeyedRequest { keyed, followers, until } = request;
        let deadline = until.unwrap_or(deadline);
        let retry = Retry::between(self.seed ^ id, BUSY.0, BUSY.1);
        let call = KeyedCall {
            id,
            keyed,
            followers,
            deadline,
            retry,
            retry_at: None,
            has_met: until.is_some(),
            held_up: false,
        };
        self.bytes += call.weight();
        self.waiting.push_back(call);
    }

    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    pub(super) fn deadline(&self) -> Option<Instant> {
        let calls = self.waiting.iter().filter_map(|call| sooner(Some(call.deadline), call.retry_at)).min();
        let holds = if self.waiting.is_empty() { None } else { self.holds.values().map(|hold| hold.until).min() };
        sooner(calls, holds)
    }

    pub(super) fn pass_time(&mut self, now: Instant) {
        self.holds.retain(|_, hold| hold.until > now);
        for call in &mut self.waiting {
            call.retry_at.take_if(|at| *at <= now);
        }
    }

    /// Takes the calls whose deadlines have passed, with their errors.
    pub(super) fn take_late(&mut self, now: Instant, trouble: Option<&Fault>) -> Vec<(CallId, Error)> {
        let is_late = |call: &KeyedCall| call.deadline <= now;
        if !self.waiting.iter().any(is_late) {
            return Vec::new();
        }
        let late: VecDeque<KeyedCall>;
        (late, self.waiting) = mem::take(&mut self.waiting).into_iter().partition(is_late);
        self.bytes -= late.iter().map(KeyedCall::weight).sum::<usize>();
        late.iter().map(|call| (call.id, timed_out(call, trouble))).collect()
    }

    pub(super) fn take_all(&mut self) -> impl Iterator<Item = CallId> + use<> {
        self.bytes = 0;
        mem::take(&mut self.waiting).into_iter().map(|call| call.id)
    }

    /// Takes the calls of the next statement, at most two for each key: one that has decided, and one that has not. The
    /// second sees what the first has stored. A chain has a statement of its own.
    fn gather(&mut self, max_bytes: usize) -> Vec<KeyedCall> {
        let mut max_calls = if self.one_by_one > 0 { 1 } else { MAX_KEYED };
        let (mut calls, mut bytes) = (Vec::new(), 0);
        let (decided, others): (Vec<_>, Vec<_>) =
            mem::take(&mut self.waiting).into_iter().partition(KeyedCall::has_decided);
        let (mut deciders, mut askers) = (BTreeSet::new(), BTreeSet::new());
        // The keys with a decision that waits for a later statement.
        let mut left_behind = BTreeSet::new();
        for call in decided.into_iter().chain(others) {
            if call.is_chain() && call.retry_at.is_none() && !calls.is_empty() {
                // Later calls wait, or the chain might never be first.
                max_calls = 0;
            }
            let fits = calls.len() < max_calls && (calls.is_empty() || bytes + call.weight() <= max_bytes);
            let goes = call.retry_at.is_none() && fits && {
                let key = call.key();
                let hold = self.holds.get(&key);
                if !call.waits_in_line() {
                    true
                } else if call.has_decided() {
                    hold.and_then(|hold| hold.only_for).is_none_or(|task| task == call.deadline) && deciders.insert(key)
                } else {
                    (deciders.contains(&key) || hold.is_none()) && !left_behind.contains(&key) && askers.insert(key)
                }
            };
            if goes {
                max_calls = if call.is_chain() { 1 } else { max_calls };
                bytes += call.weight();
                calls.push(call);
            } else {
                left_behind.extend(call.has_decided().then(|| call.key()));
                self.waiting.push_back(KeyedCall { held_up: true, ..call });
            }
        }
        self.bytes -= bytes;
        self.one_by_one = self.one_by_one.saturating_sub(calls.len());
        calls
    }
}

impl QueueEngine {
    pub(super) fn next_keyed(&mut self) -> Option<(AnyStatement, QueuePurpose)> {
        let calls = self.keyed.gather(self.batch_size.get());
        if calls.is_empty() {
            return None;
        }
        let rows = calls.iter().flat_map(KeyedCall::jobs).cloned().collect();
        let keyed = EnqueueKeyed { rows, wait: false, notify: false };
        let statement = if calls.iter().any(KeyedCall::is_chain) { EnqueueChain(keyed).into() } else { keyed.into() };
        Some((statement, QueuePurpose::Keyed(calls)))
    }

    pub(super) fn keyed_answered(&mut self, now: Instant, calls: Vec<KeyedCall>, answers: Vec<KeyedAnswer>) {
        let (mut answers, mut busy) = (answers.into_iter(), Vec::new());
        // The keys for which this statement could not store a caller's decision.
        let mut unstored = BTreeSet::new();
        for mut call in calls {
            let Some(first) = answers.next() else { break };
            let others = answers.by_ref().take(call.followers.len()).collect();
            let (key, is_changed) = (call.key(), matches!(first, KeyedAnswer::Changed(Some(_))));
            if is_changed && unstored.contains(&key) {
                // It waits for that caller. Otherwise each conflict with another process would add a caller that decides.
                busy.push(KeyedCall { held_up: true, ..call });
                continue;
            }
            if call.has_decided() && (is_changed || matches!(first, KeyedAnswer::Busy)) {
                unstored.insert(key.clone());
            }
            if is_changed {
                let only_for = call.has_decided().then_some(call.deadline);
                let until = later(now, if only_for.is_some() { LONG_HOLD } else { HOLD });
                self.keyed.holds.insert(key, KeyHold { until, only_for });
            } else if !unstored.contains(&key) {
                self.keyed.holds.remove(&key);
            }
            if let KeyedAnswer::Busy = first {
                call.held_up = true;
                call.retry_at = Some(later(now, call.retry.next_delay()));
                busy.push(call);
            } else {
                self.keyed_respond(&call, first, others);
            }
        }
        self.keyed_wait_again(busy);
    }

    fn keyed_respond(&mut self, call: &KeyedCall, first: KeyedAnswer, others: Vec<KeyedAnswer>) {
        let mut must_notify = false;
        for (keyed, answer) in call.jobs().zip([&first].into_iter().chain(&others)) {
            must_notify |= self.announce_keyed(&keyed.job, answer);
        }
        let first = KeyedResponse::new(first, Some(call.deadline));
        // The time of a follower begins when it leads a chain.
        let others = others.into_iter().map(|answer| KeyedResponse::new(answer, None));
        let response = if call.is_chain() {
            Response::Chain([first].into_iter().chain(others).collect())
        } else {
            Response::Keyed(first)
        };
        if must_notify {
            self.done.push((call.id, response));
        } else {
            self.answer(call.id, Ok(response));
        }
    }

    /// Returns whether workers will be notified.
    fn announce_keyed(&mut self, job: &NewJob, answer: &KeyedAnswer) -> bool {
        let KeyedAnswer::Stored { id, effect, due_in, wakes } = *answer else { return false };
        if self.is_observed() {
            let (job, kind) = (JobId(id), job.kind.clone());
            self.observe(match effect {
                Effect::Inserted => Event::Enqueued { job, kind },
                _ => Event::Merged { job, kind, effect },
            });
        }
        let notifies = wakes && self.settings.notify;
        if notifies {
            self.notifications.add_one_job(&job.kind, due_in);
        }
        notifies
    }

    pub(super) fn keyed_failed(&mut self, now: Instant, calls: Vec<KeyedCall>, fault: &Fault) {
        match self.after_fault(now, calls.len(), fault) {
            AfterFault::Retry => self.keyed_wait_again(calls),
            AfterFault::RetryOneByOne => {
                self.keyed.one_by_one = calls.len();
                self.keyed_wait_again(calls);
            }
            AfterFault::GiveUp => {
                for call in calls {
                    self.keyed.holds.remove(&call.key());
                    self.answer(call.id, Err(not_stored(fault)));
                }
            }
        }
    }

    fn keyed_wait_again(&mut self, calls: Vec<KeyedCall>) {
        for call in calls.into_iter().rev() {
            self.keyed.bytes += call.weight();
            self.keyed.waiting.push_front(call);
        }
    }
}

/// The error of a request that comes after the task's deadline.
pub(super) fn merge_too_slow(request: &KeyedRequest) -> Error {
    let job = &request.keyed.job;
    let what = format!(
        "the job was not enqueued: `merge` took longer than the call's timeout to decide about the pending {} with \
         the key {:?}; make it faster, and don't enqueue with the same key in it",
        job.kind,
        job.dedup_key.as_deref().unwrap_or_default()
    );
    Error::new(ErrorKind::Contended, what)
}

fn timed_out(call: &KeyedCall, trouble: Option<&Fault>) -> Error {
    let NewJob { kind, dedup_key, once, .. } = &*call.keyed.job;
    if !call.held_up || dedup_key.is_none() && once.is_none() {
        let when = if call.has_met { "in the time that `merge` had left" } else { "in time" };
        return unreachable_server(ErrorKind::NotEnqueued, "the job was not enqueued: ", when, trouble);
    }
    let once = once.as_ref().map(|once| format!("once key {:?}", once.key));
    let keys: Vec<String> = dedup_key.iter().map(|key| format!("dedup key {key:?}")).chain(once).collect();
    let keys = keys.join(" or the ");
    let what = format!(
        "the job was not enqueued: other calls had the {keys} of {kind} until the call's timeout; try again later"
    );
    Error::new(ErrorKind::Contended, what)
}
