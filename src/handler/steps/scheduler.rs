//! Orders the steps and waits that one future runs side by side, as in `join!` or `select!`.
//!
//! A combinator may drop all others when one returns. So a wait lines up behind all running steps, and waits that are over go before
//! those that are blocked. The first blocked one then pauses the job for all of them. The order in which waits have returned is
//! stored, so that `select!` has the same winner in each replay.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;
use std::sync::Arc;
use std::task::Waker;
use std::time::SystemTime;

use super::Step;
use crate::error::{Error, ErrorKind};
use crate::handler::outcome::TaskError;
use crate::job::wait::Wait;

pub(crate) type Ticket = usize;

#[derive(Default)]
pub(super) struct StepScheduler {
    members: BTreeMap<Ticket, Member>,
    line: BTreeSet<(Rank, Ticket)>,
    /// The members that are being polled. All but the last one have it in their work.
    polled: Vec<Ticket>,
    /// Counts all changes of the line. It also gives the tickets.
    changes: usize,
    /// How many members may pause the job.
    waits: usize,
}

struct Member {
    name: Arc<str>,
    is_wait: bool,
    rank: Rank,
    blocked_on: Vec<Wait>,
    /// The enclosing steps. They can't finish before this member, so waiting for them would deadlock.
    enclosing: Vec<Ticket>,
    /// How many members in its work stand in line.
    nested: usize,
    polls: usize,
    waker: Option<Waker>,
    /// The members that wait until it changes.
    waiters: BTreeSet<Ticket>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rank {
    /// It works, or asks the server.
    Busy,
    /// It has returned in an earlier run, at this position in the journal.
    Replayed(usize),
    OverSince(SystemTime),
    /// A step that is about to try again.
    Retries,
    Blocked,
}

/// A member that has to go first, as it was when it was woken.
pub(crate) struct Ahead {
    pub(crate) ticket: Ticket,
    polls: usize,
}

impl StepScheduler {
    #[cfg(feature = "async")]
    fn join(&mut self, name: Arc<str>, is_wait: bool) -> Ticket {
        self.changes += 1;
        self.waits += usize::from(is_wait);
        let ticket = self.changes;
        let member = Member {
            name,
            is_wait,
            rank: Rank::Busy,
            blocked_on: Vec::new(),
            enclosing: Vec::new(),
            nested: 0,
            polls: 0,
            waker: None,
            waiters: BTreeSet::new(),
        };
        self.members.insert(ticket, member);
        self.line.insert((Rank::Busy, ticket));
        ticket
    }

    /// Makes this member wait for the last one that has to go before it. Returns that one, with its waker.
    fn wait_for_next(&mut self, own: Ticket, stuck: &BTreeSet<Ticket>) -> Option<(Ahead, Option<Waker>)> {
        let position = (self.members.get(&own)?.rank, own);
        let mut ahead = self.line.range(..position.min((Rank::Blocked, 0))).rev().map(|(_, ticket)| *ticket);
        let ticket = ahead.find(|it| !stuck.contains(it) && self.members.get(it).is_some_and(|it| it.nested == 0))?;
        let member = self.members.get_mut(&ticket)?;
        member.waiters.insert(own);
        Some((Ahead { ticket, polls: member.polls }, member.waker.take()))
    }

    pub(super) fn take_blocked(&mut self) -> impl Iterator<Item = Vec<Wait>> {
        self.members.values_mut().map(|member| take(&mut member.blocked_on))
    }

    /// For a member that has returned: true if others run beside it, apart from those that have it in their work.
    pub(super) fn has_others(&self) -> bool {
        self.members.len() > self.polled.len() + 1
    }

    /// For the same member: true if it is in the work of another one.
    pub(super) fn is_nested(&self) -> bool {
        !self.polled.is_empty()
    }

    /// Gives a member another rank, or none. Returns the wakers of those that this concerns.
    fn rank(&mut self, ticket: Ticket, rank: Option<Rank>) -> Vec<Waker> {
        let Some(mut member) = self.members.remove(&ticket) else { return Vec::new() };
        self.line.remove(&(member.rank, ticket));
        let enclosing = if rank > Some(Rank::Busy) { self.polled.clone() } else { Vec::new() };
        for outer in take(&mut member.enclosing) {
            self.members.entry(outer).and_modify(|it| it.nested -= 1);
        }
        let mut waiters = take(&mut member.waiters);
        for outer in &enclosing {
            self.members.entry(*outer).and_modify(|it| {
                it.nested += 1;
                waiters.append(&mut it.waiters);
            });
        }
        match rank {
            Some(rank) => {
                self.line.insert((rank, ticket));
                self.members.insert(ticket, Member { rank, enclosing, ..member });
            }
            None => self.waits -= usize::from(member.is_wait),
        }
        self.changes += 1;
        waiters.iter().filter_map(|it| self.members.get_mut(it)?.waker.take()).collect()
    }
}

impl Step {
    /// For the step of a future. It stays a member until it is dropped.
    #[cfg(feature = "async")]
    pub(crate) fn join_as_step(self) -> Self {
        self.join(false)
    }

    /// The same for one that may pause the job.
    #[cfg(feature = "async")]
    pub(crate) fn join_as_wait(self) -> Self {
        self.join(true)
    }

    #[cfg(feature = "async")]
    fn join(mut self, is_wait: bool) -> Self {
        let ticket = self.steps.state().scheduler.join(Arc::clone(&self.name), is_wait);
        self.ticket = Some(ticket);
        self
    }

    pub(crate) fn is_future(&self) -> bool {
        self.ticket.is_some()
    }

    /// Notes a poll of this member, which lasts until the guard is dropped.
    #[cfg(feature = "async")]
    pub(crate) fn enter(&self, waker: Waker) -> impl Drop {
        let scheduler = &mut self.steps.state().scheduler;
        if let Some(member) = self.ticket.and_then(|ticket| scheduler.members.get_mut(&ticket)) {
            (member.polls, member.waker) = (member.polls + 1, Some(waker));
        }
        scheduler.polled.extend(self.ticket);
        Polled(self)
    }

    pub(crate) fn line_up(&self, rank: Rank, blocked_on: Vec<Wait>) {
        let Some(ticket) = self.ticket else { return };
        self.steps.state().scheduler.members.entry(ticket).and_modify(|it| it.blocked_on = blocked_on);
        self.rank(ticket, Some(rank));
    }

    /// Waits for and wakes the last member that has to go before this one, apart from those that the handler doesn't poll.
    pub(crate) fn wait_for_next(&self, stuck: &BTreeSet<Ticket>) -> Option<Ahead> {
        let (ahead, waker) = self.steps.state().scheduler.wait_for_next(self.ticket?, stuck)?;
        waker.into_iter().for_each(Waker::wake);
        Some(ahead)
    }

    pub(crate) fn was_polled(&self, ahead: &Ahead) -> bool {
        self.steps.state().scheduler.members.get(&ahead.ticket).is_none_or(|it| it.polls != ahead.polls)
    }

    /// False when that member has changed or left.
    pub(crate) fn is_waiting_for(&self, ahead: &Ahead) -> bool {
        let scheduler = &self.steps.state().scheduler;
        scheduler.members.get(&ahead.ticket).zip(self.ticket).is_some_and(|(it, own)| it.waiters.contains(&own))
    }

    pub(crate) fn changes(&self) -> usize {
        self.steps.state().scheduler.changes
    }

    /// True if another wait runs beside this member.
    pub(crate) fn has_other_wait(&self) -> bool {
        let scheduler = &self.steps.state().scheduler;
        self.ticket
            .and_then(|it| scheduler.members.get(&it))
            .is_some_and(|it| scheduler.waits > usize::from(it.is_wait))
    }

    /// Fails if the pause would drop a running step that the handler doesn't poll.
    pub(crate) fn check_stuck(&self, stuck: &BTreeSet<Ticket>) -> Result<(), TaskError> {
        let state = self.steps.state();
        let mut members = stuck.iter().filter_map(|ticket| state.scheduler.members.get(ticket));
        let Some(running) = members.find(|it| state.admission.is_running(&it.name)) else { return Ok(()) };
        let what = format!(
            "the wait {:?} can't pause the job, because the step {:?} has begun and is not polled meanwhile; await all steps \
             before the wait, or put both into join!; for the first of several waits, use first_of",
            self.name, running.name
        );
        Err(TaskError::permanent(Error::new(ErrorKind::Config, what)))
    }

    /// Takes this member out of the line.
    pub(super) fn leave(&self) {
        if let Some(ticket) = self.ticket {
            self.rank(ticket, None);
        }
    }

    /// Wakers are the application's code, so they are called without the lock.
    fn rank(&self, ticket: Ticket, rank: Option<Rank>) {
        let wakers = self.steps.state().scheduler.rank(ticket, rank);
        wakers.into_iter().for_each(Waker::wake);
    }
}

#[cfg(feature = "async")]
struct Polled<'a>(&'a Step);

#[cfg(feature = "async")]
impl Drop for Polled<'_> {
    fn drop(&mut self) {
        self.0.steps.state().scheduler.polled.retain(|ticket| Some(*ticket) != self.0.ticket);
    }
}
