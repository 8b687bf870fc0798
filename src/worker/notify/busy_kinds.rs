//! Makes kinds busy while the application's transactions are frequent.
//!
//! The enqueues of a *busy* kind send no notification
//! (`migrations/functions/enqueue/busy_kinds.sql`). Instead, each of its workers claims at the
//! start of its own time slice. A kind
//!
//! 1. becomes busy when a worker hears of 20 commits in a second, and of two with that kind;
//! 2. stays busy while the workers claim 20 jobs a second, and one of that kind in two seconds;
//! 3. is then *closing*, until its last silent transaction has ended.
//!
//! A rare kind thus goes on notifying, and costs the claims of the busy ones nothing.
//!
//! While a worker knows of such kinds, it asks about them at the start of each of its long time
//! slices. The reply also has the next due time, because delayed jobs are silent, too. The worker
//! promotes the jobs that fall due in that slice, so they start on time.
//!
//! On Citus, the same statement sends the notifications that other servers have left in the outbox.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use crate::time::seconds;
use crate::worker::prelude::*;
use crate::worker::queries::busy_kinds::{WatchBusyKinds, Watched};
use crate::worker::time_slices::{LONG_TIME_SLICE, Rank, TIME_SLICE};

/// So many commits or jobs in each [`PERIOD`] make kinds busy. Commits that notify wait for each
/// other, and on a slow disk reach little more.
const ENOUGH: u32 = 20;
const PERIOD: Duration = Duration::from_secs(1);

/// The time slice for an outbox that was empty.
const RELAY_TIME_SLICE: Duration = Duration::from_millis(250);

pub(in crate::worker) struct BusyKinds {
    kinds: Vec<Kind>,
    /// When this worker has heard of the latest commits, the newest first, each with its lot.
    commits: VecDeque<(Instant, u64)>,
    /// The jobs of busy kinds that it has claimed since `counts_from`.
    claimed: u32,
    counts_from: Instant,
    next_call: Timer,
    /// It may have missed that a kind has become busy.
    asks_about_all: bool,
}

#[derive(Clone, Default)]
struct Kind {
    state: State,
    heard_at: Option<Instant>,
    /// This worker has claimed one of its jobs since `counts_from`.
    has_had_job: bool,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum State {
    #[default]
    Notifies,
    /// It still notifies, and the next call makes it busy.
    Wanted,
    Busy,
    Closing,
}

impl Duty for BusyKinds {
    const CONNECTION: ConnectionId = ConnectionId::Watch;
    /// The function sets its own `lock_timeout`, which saves a transaction block in each call.
    const LOCK_WAIT: LockWait = LockWait::Long;

    fn next(&mut self, cx: &WorkerContext, _: ConnectionId) -> Option<Call<Self>> {
        if !takes_part(cx) || !self.next_call.take(cx.now) {
            return None;
        }
        let asks_about_all = std::mem::take(&mut self.asks_about_all);
        let renews = self.has_claimed_enough(cx);
        let mut watch = WatchBusyKinds { horizon: 2.0 * cx.rules.config.poll_max.as_secs_f64(), ..Default::default() };
        for (kind, rule) in self.kinds.iter_mut().zip(&cx.rules.kinds) {
            if asks_about_all || kind.state != State::Notifies {
                watch.kinds.extend(rule.names());
            }
            if kind.state == State::Wanted || kind.state == State::Busy && kind.has_had_job && renews == Some(true) {
                watch.renewed.extend(rule.names());
            }
            kind.has_had_job &= renews.is_none();
        }
        Some(Call::new(watch, Self::watched))
    }

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        cx.soonest([self.next_call]).filter(|_| takes_part(cx))
    }

    fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        match *notice {
            // A worker that is gone may have left kinds busy.
            Notice::Rescan => {
                self.asks_about_all = true;
                self.next_call.set(cx.now);
            }
            Notice::Committed { lot, ref kinds } => {
                // One transaction may send several notifications.
                if self.commits.front().is_none_or(|(_, last)| *last != lot) {
                    self.commits.push_front((cx.now, lot));
                    self.commits.truncate(ENOUGH as usize);
                }
                kinds.iter().for_each(|kind| self.hear_of_commit(cx, *kind, lot));
            }
            Notice::BecameBusy(kind) => self.set(cx, kind, State::Busy),
            Notice::ClaimedWhileBusy(kind) => {
                self.claimed = self.claimed.saturating_add(1);
                if let Some(kind) = self.kinds.get_mut(kind) {
                    kind.has_had_job = true;
                }
            }
            _ => {}
        }
    }
}

impl BusyKinds {
    pub(in crate::worker) fn new(cx: &WorkerContext) -> Self {
        Self {
            kinds: vec![Kind::default(); cx.rules.kinds.len()],
            commits: VecDeque::new(),
            claimed: 0,
            counts_from: cx.now,
            next_call: Timer::default(),
            asks_about_all: false,
        }
    }

    fn hear_of_commit(&mut self, cx: &WorkerContext, index: usize, lot: u64) {
        let is_recent = |at: Instant| cx.since(at) <= PERIOD;
        // The commits of busy kinds are not heard, but they were frequent.
        let are_frequent = self.commits.get(ENOUGH as usize - 1).is_some_and(|(first, _)| is_recent(*first))
            || self.busy().next().is_some();
        let Some(kind) = self.kinds.get_mut(index) else { return };
        let is_repeated = kind.heard_at.replace(cx.now).is_some_and(is_recent);
        // All workers hear the same, and one is enough.
        if are_frequent && is_repeated && kind.state != State::Busy && cx.ranks.of_kind(index).owns(lot) {
            kind.state = State::Wanted;
            self.next_call.set(cx.now);
        }
    }

    /// Whether the busy kinds are worth their time slices. `None` until a period has passed, and
    /// then the count begins anew.
    fn has_claimed_enough(&mut self, cx: &WorkerContext) -> Option<bool> {
        let counted_for = cx.since(self.counts_from);
        if counted_for < PERIOD {
            return None;
        }
        // The other workers have claimed about as many.
        let workers = self.busy().map(|kind| cx.ranks.of_kind(kind)).map(Rank::workers).max().unwrap_or(1);
        let jobs = std::mem::take(&mut self.claimed).saturating_mul(workers);
        self.counts_from = cx.now;
        Some(PERIOD.saturating_mul(jobs) >= counted_for.saturating_mul(ENOUGH))
    }

    fn watched(&mut self, cx: &WorkerContext, sent: &WatchBusyKinds, reply: Replied<'_, WatchBusyKinds>) -> Handled {
        let Watched { busy, closing, next_due, relayed } = reply.inspect_err(|_| {
            self.asks_about_all = true;
            self.next_call.set(cx.now);
        })?;
        for (kind, rule) in cx.rules.kinds.iter().enumerate().filter(|(_, rule)| sent.kinds.contains(&rule.kind)) {
            let is_in = |list: &[String]| rule.names().any(|name| list.iter().any(|it| it == name));
            let state = match (is_in(&busy), is_in(&closing)) {
                (true, _) => State::Busy,
                (false, true) => State::Closing,
                (false, false) => State::Notifies,
            };
            self.set(cx, kind, state);
        }
        if let Some(wait) = next_due {
            cx.out.notice(Notice::DueAt(cx.after(seconds(wait))));
        }
        if let Some(relayed) = relayed {
            let slice = if relayed > 0 { TIME_SLICE } else { RELAY_TIME_SLICE };
            self.next_call.set_sooner(cx.ranks.in_fleet.next_slice(cx, slice, cx.now));
        }
        Ok(())
    }

    fn set(&mut self, cx: &WorkerContext, index: usize, state: State) {
        // The first busy kind begins the count.
        if self.busy().next().is_none() {
            (self.claimed, self.counts_from) = (0, cx.now);
        }
        let Some(kind) = self.kinds.get_mut(index) else { return };
        let before = std::mem::replace(&mut kind.state, state);
        if state != State::Notifies {
            self.next_call.set_sooner(cx.ranks.of_kind(index).next_slice(cx, LONG_TIME_SLICE, cx.now));
        }
        // Silent jobs may have been committed since the last claim, also if the silence is over.
        if state != State::Notifies || before != State::Notifies {
            cx.out.notice(Notice::Silence { kind: index, goes_on: state == State::Busy });
        }
    }

    fn busy(&self) -> impl Iterator<Item = usize> {
        self.kinds.iter().enumerate().filter(|(_, kind)| kind.state == State::Busy).map(|(index, _)| index)
    }
}

fn takes_part(cx: &WorkerContext) -> bool {
    cx.is_running() && cx.hears_notifications() && !cx.shutdown.stops_by_itself()
}
