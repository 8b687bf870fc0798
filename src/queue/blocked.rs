//! Calls that have met a lock of another session. They wait here and not on the server, so that other calls can use the connection.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use crate::sql::session::LockWait;
use crate::sql::statement::AnyStatement;
use crate::time::later;

use super::call::{Call, CallId};

/// How soon a call is tried again. Most locks last a few milliseconds, as that of a renewal does.
const RETRY: Duration = Duration::from_millis(50);

/// After a call has met a lock, none is tried again for this long, so that other calls go first.
const GAP: Duration = Duration::from_millis(2);

/// Calls with the same key keep their order.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Key {
    Shared(String),
    Own(CallId),
}

impl Key {
    fn of(call: &Call<AnyStatement>) -> Self {
        call.request.order_key().map_or(Self::Own(call.id), Self::Shared)
    }
}

/// The calls with one key. Only the oldest is tried, because the others would meet the same lock.
#[derive(Debug)]
struct Line {
    retry_at: Instant,
    calls: BTreeMap<CallId, Call<AnyStatement>>,
}

#[derive(Debug, Default)]
pub(super) struct BlockedCalls {
    /// No line is empty.
    lines: BTreeMap<Key, Line>,
    gap_until: Option<Instant>,
    /// What to send next, so that the holders of the last call's lock give way.
    pub(super) want: Option<AnyStatement>,
}

impl BlockedCalls {
    pub(super) fn is_empty(&self) -> bool {
        self.lines.is_empty()
    }

    /// How long the next call may wait on the server. While calls are blocked, many more may follow, and their waits would add up.
    pub(super) fn lock_wait(&self) -> LockWait {
        if self.is_empty() { LockWait::Short } else { LockWait::Shortest }
    }

    pub(super) fn push(&mut self, now: Instant, call: Call<AnyStatement>) {
        let line = self.lines.entry(Key::of(&call)).or_insert_with(|| Line { retry_at: now, calls: BTreeMap::new() });
        line.retry_at = later(now, RETRY);
        line.calls.insert(call.id, call);
        self.gap_until = Some(later(now, GAP));
    }

    /// Returns the call, unless it has to wait here behind an earlier one with its key.
    pub(super) fn let_pass(&mut self, call: Call<AnyStatement>) -> Option<Call<AnyStatement>> {
        match self.lines.get_mut(&Key::of(&call)) {
            Some(line) if line.calls.range(..call.id).next().is_some() => {
                line.calls.insert(call.id, call);
                None
            }
            _ => Some(call),
        }
    }

    pub(super) fn retry_at(&self) -> Option<Instant> {
        let soonest = self.lines.values().map(|line| line.retry_at).min()?;
        self.gap_until.max(Some(soonest))
    }

    /// The call to try again now.
    pub(super) fn pop_due(&mut self, now: Instant) -> Option<Call<AnyStatement>> {
        if self.retry_at()? > now {
            return None;
        }
        self.pop_first_by(|line| Some(line.retry_at))
    }

    pub(super) fn deadline(&self) -> Option<Instant> {
        self.lines.values().filter_map(Line::deadline).min()
    }

    /// The next call whose deadline has passed.
    pub(super) fn pop_late(&mut self, now: Instant) -> Option<Call<AnyStatement>> {
        if self.deadline()? > now {
            return None;
        }
        self.pop_first_by(Line::deadline)
    }

    fn pop_first_by(&mut self, time: fn(&Line) -> Option<Instant>) -> Option<Call<AnyStatement>> {
        let (_, call) = self.lines.values_mut().min_by_key(|line| time(line))?.calls.pop_first()?;
        self.lines.retain(|_, line| !line.calls.is_empty());
        Some(call)
    }
}

impl Line {
    fn deadline(&self) -> Option<Instant> {
        self.calls.values().next().map(|call| call.deadline)
    }
}
