//! Callers that wait for jobs to end, or follow them. One statement looks for all of them.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use crate::connection::fault::{Fault, FaultKind};
use crate::error::Error;
use crate::job::ended::Ended;
use crate::queue::queries::ends::{Ends, JobEnd, ReadEnds};
use crate::queue::queries::output::{ReadOutput, Reader};
use crate::sql::statement::AnyStatement;
use crate::time::{later, sooner};

use super::call::{CallId, Response, WaitForEnd};
use super::{QueueEngine, QueuePurpose};

/// The first look for a caller comes after this time, because the quickest jobs have ended by then.
const SHORTEST_REST: Duration = Duration::from_millis(2);

/// The same for a follower that has caught up. Workers store output at twice this interval.
const FOLLOWER_REST: Duration = Duration::from_millis(50);

/// The longest time between two looks for a caller.
const LONGEST_REST: Duration = Duration::from_millis(250);

/// The rest before the next look is this part of the time that the caller has waited. So it hears of the end of a job
/// after an eighth of the job's time on average.
const PART: u32 = 4;

/// After a look, other calls have the connection for this many times as long as the look took.
const OTHERS: u32 = 4;

/// The most jobs in one look. The server needs some milliseconds for them, and other calls wait meanwhile.
const MOST_JOBS: usize = 1_000;

/// A caller without any time to wait still gets the answer of one look, if it comes within this time.
const ONE_LOOK: Duration = Duration::from_secs(1);

/// The same for a follower, who is owed the stored items, and whose look may read megabytes.
const ONE_LOOK_OF_FOLLOWER: Duration = Duration::from_secs(5);

#[derive(Debug)]
struct Waiter {
    id: CallId,
    request: WaitForEnd,
    since: Instant,
    /// The latest look that did not find the end of the job.
    looked: Option<Instant>,
    /// When the job that the first look has found was created.
    created_at: Option<f64>,
}

impl Waiter {
    /// True if the server has lost the job in a failover, and has given its ID to a later one.
    fn finds_another_job(&mut self, ends: &Ends) -> bool {
        let found = ends.created_at.get(&self.request.job.get());
        found.is_some_and(|found| found > self.created_at.get_or_insert(*found))
    }

    fn rest(&self) -> Duration {
        let waited = self.looked.unwrap_or(self.since).saturating_duration_since(self.since);
        let shortest = if self.has_caught_up() { FOLLOWER_REST } else { SHORTEST_REST };
        (waited / PART).clamp(shortest, LONGEST_REST)
    }

    fn has_caught_up(&self) -> bool {
        self.request.followed.is_some_and(|it| it.has_caught_up)
    }

    fn reader(&self) -> Option<Reader> {
        let job = self.request.job.get();
        Some((job, self.request.followed?.cursor.position_in(job)))
    }

    /// Its answer from a look for its job. `None` means that it goes on waiting.
    fn answer(&mut self, now: Instant, ends: &Ends) -> Option<Result<Response, Error>> {
        if self.finds_another_job(ends) {
            return Some(Ok(Response::Ended(Ended::Gone)));
        }
        let kind = self.request.check_kind.zip(ends.kinds.get(&self.request.job.get()));
        match kind.map(|(check, names)| check(names)) {
            Some(Err(error)) => Some(Err(error)),
            _ => self.events(now, ends).map(Ok),
        }
    }

    fn events(&mut self, now: Instant, ends: &Ends) -> Option<Response> {
        let job = self.request.job.get();
        if let Some(followed) = self.request.followed {
            let page = ends.output.get(&self.reader()?)?;
            self.looked = Some(now);
            return followed.events(job, page, ends).map(|events| Response::JobEvents(Box::new(events)));
        }
        match ends.ended.get(&job) {
            Some(JobEnd::Known(end)) => return Some(Response::Ended(end.clone())),
            // In these two cases, the next look is due at once.
            Some(JobEnd::Continued { current, .. }) => (self.request.job, self.created_at) = (*current, None),
            Some(JobEnd::TooLarge) => {}
            None => self.looked = Some(now),
        }
        None
    }

    fn next_look(&self) -> Instant {
        later(self.looked.unwrap_or(self.since), self.rest())
    }

    /// `true` when it takes part in a look, even if that is only for others.
    fn joins(&self, now: Instant) -> bool {
        later(now, self.rest() / 2) >= self.next_look()
    }

    /// How many rests have passed since its latest look, in thousandths. So new callers don't wait behind many old ones.
    fn urgency(&self, now: Instant) -> u128 {
        let rested = now.saturating_duration_since(self.looked.unwrap_or(self.since));
        rested.as_nanos() / (self.rest().as_micros().max(1))
    }

    fn late_at(&self) -> Instant {
        let one_look = if self.request.followed.is_some() { ONE_LOOK_OF_FOLLOWER } else { ONE_LOOK };
        if self.looked.is_some() { self.request.until } else { self.request.until.max(later(self.since, one_look)) }
    }
}

#[derive(Debug)]
pub(super) struct Waiters {
    all: Vec<Waiter>,
    /// When the first of them is late.
    late_at: Option<Instant>,
    /// When the first of them needs a look.
    look_at: Option<Instant>,
    /// Until then, the connection is for other calls.
    others_until: Instant,
}

impl Waiters {
    pub(super) fn new(now: Instant) -> Self {
        Self { all: Vec::new(), late_at: None, look_at: None, others_until: now }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    pub(super) fn push(&mut self, now: Instant, id: CallId, request: WaitForEnd) {
        let created_at = request.followed.and_then(|it| it.created_at);
        let waiter = Waiter { id, request, since: now, looked: None, created_at };
        self.late_at = sooner(self.late_at, Some(waiter.late_at()));
        self.look_at = sooner(self.look_at, Some(waiter.next_look()));
        self.all.push(waiter);
    }

    pub(super) fn late_at(&self) -> Option<Instant> {
        self.late_at
    }

    /// When the next look begins, if the connection is free.
    pub(super) fn look_at(&self) -> Option<Instant> {
        self.look_at.map(|at| at.max(self.others_until))
    }

    /// The callers to look for now, the most urgent first.
    fn due(&self, now: Instant) -> Vec<&Waiter> {
        if self.look_at().is_none_or(|at| at > now) {
            return Vec::new();
        }
        let mut due: Vec<_> = self.all.iter().filter(|waiter| waiter.joins(now)).collect();
        due.sort_by_cached_key(|waiter| Reverse(waiter.urgency(now)));
        due.truncate(MOST_JOBS);
        due
    }

    /// Also takes callers that have stopped waiting, before the next look.
    pub(super) fn take_late(&mut self, now: Instant) -> Vec<(CallId, Response)> {
        if sooner(self.late_at, self.look_at()).is_none_or(|at| at > now) {
            return Vec::new();
        }
        let mut late = Vec::new();
        self.keep(|waiter| {
            let is_late = waiter.late_at() <= now || waiter.request.caller.strong_count() == 0;
            if is_late {
                late.push((waiter.id, Response::Ended(Ended::Late(waiter.request.job))));
            }
            !is_late
        });
        late
    }

    /// Returns the answers for those whose jobs have ended.
    fn looked(
        &mut self,
        now: Instant,
        look: &Look,
        ends: &Ends,
        has_other_calls: bool,
    ) -> Vec<(CallId, Result<Response, Error>)> {
        let mut answers = Vec::new();
        self.keep(|waiter| {
            let job = waiter.request.job.get();
            // The job may have been requeued after the look, and before this caller came.
            if waiter.since > look.sent || !look.jobs.contains(&job) {
                return true;
            }
            let Some(answer) = waiter.answer(now, ends) else { return true };
            answers.push((waiter.id, answer));
            false
        });
        // A look that has answered everybody was a call like any other, so the next caller need not
        // wait for a rest.
        if !self.all.is_empty() || has_other_calls {
            self.others_until = later(now, (now.saturating_duration_since(look.sent) * OTHERS).min(LONGEST_REST));
        }
        answers
    }

    pub(super) fn take_all(&mut self) -> impl Iterator<Item = CallId> + use<> {
        (self.late_at, self.look_at) = (None, None);
        std::mem::take(&mut self.all).into_iter().map(|waiter| waiter.id)
    }

    fn keep(&mut self, keeps: impl FnMut(&mut Waiter) -> bool) {
        self.all.retain_mut(keeps);
        self.late_at = self.all.iter().map(Waiter::late_at).min();
        self.look_at = self.all.iter().map(Waiter::next_look).min();
    }
}

/// A look that is on its way.
#[derive(Debug)]
pub(super) struct Look {
    jobs: BTreeSet<i64>,
    sent: Instant,
}

impl QueueEngine {
    pub(super) fn next_look(&mut self, now: Instant) -> Option<(AnyStatement, QueuePurpose)> {
        let due = self.waiters.due(now);
        if due.is_empty() {
            return None;
        }
        let jobs: BTreeSet<i64> = due.iter().map(|waiter| waiter.request.job.get()).collect();
        let mut distinct = BTreeSet::new();
        let readers: Vec<Reader> =
            due.into_iter().filter_map(Waiter::reader).filter(|it| distinct.insert(*it)).collect();
        let ends = ReadEnds(jobs.clone());
        let statement = if readers.is_empty() { ends.into() } else { ReadOutput { ends, readers }.into() };
        Some((statement, QueuePurpose::Look(Look { jobs, sent: now })))
    }

    pub(super) fn looked(&mut self, now: Instant, look: &Look, mut ends: Ends) {
        if self.settings.reading {
            // A standby gets new jobs a little later.
            ends.ended.retain(|_, end| !matches!(end, JobEnd::Known(Ended::Gone)));
        }
        let has_other_calls = !self.waiting.is_empty() || !self.keyed.is_empty();
        for (id, answer) in self.waiters.looked(now, look, &ends, has_other_calls) {
            self.answer(id, answer);
        }
    }

    /// The callers go on waiting, unless the server refuses to answer at all.
    pub(super) fn look_failed(&mut self, now: Instant, fault: &Fault) {
        match fault.kind {
            FaultKind::Connection => {}
            _ if fault.is_lock_timeout() => self.waiters.others_until = later(now, LONGEST_REST),
            FaultKind::Transient => _ = self.connection.pause(now),
            FaultKind::Statement | FaultKind::Fatal(_) => {
                let error = fault.to_error("checking whether it has ended");
                for id in self.waiters.take_all() {
                    self.answer(id, Err(Error::new(error.kind(), error.to_string())));
                }
            }
        }
    }
}
