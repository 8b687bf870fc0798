//! Sends the notifications of the application's transactions for them while they are frequent, so that they share their flushes.
//!
//! `migrations/functions/enqueue/relay.sql` has the outbox. Any worker may empty it at any time, so no leader is needed. The worker
//! that has relayed last goes on, and the others take over when they hear nothing from it.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use crate::job::backoff::mix;
use crate::worker::prelude::*;
use crate::worker::queries::relay::{OutboxState, RelayNews};

/// The rate is judged by this many commits.
const SAMPLE: usize = 20;

/// The outbox opens if the sample has come within this time, which means 40 commits a second. A server whose commits take 20 ms
/// still reaches that rate.
const OPENS_WITHIN: Duration = Duration::from_millis(500);

/// It stays open down to half of that rate.
const STAYS_WITHIN: Duration = Duration::from_secs(1);

/// The time between two rounds, and so the most that the outbox adds to the wait of a job.
const INTERVAL: Duration = Duration::from_millis(20);

/// While only long transactions are left, the interval doubles up to this.
const LONGEST_INTERVAL: Duration = Duration::from_millis(500);

/// A worker takes over after one to two times this silence.
const SILENCE_MS: u64 = 100;

#[derive(Default)]
pub(in crate::worker) struct Relay {
    /// When this worker has heard of the latest commits.
    commits: VecDeque<Instant>,
    next_round: Timer,
    /// Another worker has relayed since this one's last round began.
    stands_by: bool,
    interval: Duration,
}

impl Duty for Relay {
    const LINK: Link = Link::Watch;
    /// `relay_news` sets its own `lock_timeout`, which saves a transaction block in each round.
    const LOCK_WAIT: LockWait = LockWait::Long;

    fn next(&mut self, cx: &WorkerContext, _: Link) -> Option<Call<Self>> {
        if !takes_part(cx) || !self.next_round.take(cx.now) {
            return None;
        }
        self.stands_by = false;
        let round = RelayNews { sender: sender(cx), extends: self.is_busy(cx, STAYS_WITHIN) };
        Some(Call::new(round, Self::relayed))
    }

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        self.next_round.after(cx.now).filter(|_| takes_part(cx))
    }

    fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        match *notice {
            // A worker that is gone may have left the outbox open.
            Notice::Rescan => self.next_round.set(cx.now),
            Notice::Commits(commits, relay) => self.heard(cx, commits, relay),
            _ => {}
        }
    }
}

impl Relay {
    fn heard(&mut self, cx: &WorkerContext, commits: usize, relay: Option<i64>) {
        self.commits.extend(std::iter::repeat_n(cx.now, commits.min(SAMPLE)));
        self.commits.drain(..self.commits.len().saturating_sub(SAMPLE));
        // All workers hear the notifications in one order, so they agree on who was last.
        if let Some(relay) = relay {
            self.stands_by = relay != sender(cx);
            let silence = Duration::from_millis(SILENCE_MS + mix(cx.rules.seed) % SILENCE_MS);
            self.next_round.set(cx.after(if self.stands_by { silence } else { INTERVAL }));
        } else if !self.stands_by && self.is_busy(cx, OPENS_WITHIN) {
            self.next_round.set_sooner(cx.after(INTERVAL));
        }
    }

    fn relayed(&mut self, cx: &WorkerContext, _: &RelayNews, reply: Replied<'_, RelayNews>) -> Handled {
        self.interval = match reply {
            Ok(OutboxState::Closing) => (2 * self.interval).clamp(INTERVAL, LONGEST_INTERVAL),
            _ => INTERVAL,
        };
        if !self.stands_by && !matches!(reply, Ok(OutboxState::Over)) {
            self.next_round.set_sooner(cx.after(self.interval));
        }
        Ok(reply.map(drop)?)
    }

    fn is_busy(&self, cx: &WorkerContext, within: Duration) -> bool {
        self.commits.len() == SAMPLE && self.commits.front().is_some_and(|first| cx.since(*first) <= within)
    }
}

fn takes_part(cx: &WorkerContext) -> bool {
    cx.is_running() && cx.hears_notifications() && !cx.shutdown.stops_by_itself()
}

fn sender(cx: &WorkerContext) -> i64 {
    i64::from_ne_bytes(cx.rules.seed.to_ne_bytes())
}
