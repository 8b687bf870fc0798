//! Opens the outbox while the application's transactions are frequent, and has it emptied at the
//! start of each time slice of this worker.
//!
//! `migrations/functions/enqueue/outbox.sql` has the outbox. Usually a claim empties it, and takes
//! the jobs. If the worker can't send one in time, this duty *relays*: it sends the notifications.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use crate::worker::prelude::*;
use crate::worker::queries::relay::{OutboxState, RelayNotifications};
use crate::worker::time_slices::TIME_SLICE;

/// The outbox opens if so many commits have come within this time. That is the rate at which it stays open, too, because
/// commits that notify wait for each other, and on a slow disk reach little more.
const OPENING_COMMITS: usize = 20;
const OPENS_WITHIN: Duration = Duration::from_secs(1);

/// How long this worker waits for a claim after its time slice has begun. Meanwhile the next
/// workers take the jobs.
pub(in crate::worker) const CLAIM_WITHIN: Duration = Duration::from_millis(50);

/// The length of a time slice while only long transactions are left.
const CLOSING_TIME_SLICE: Duration = Duration::from_millis(250);

#[derive(Default)]
pub(in crate::worker) struct OutboxTimer {
    /// When this worker has heard of the latest commits that have notified by themselves.
    commits: VecDeque<Instant>,
    slice_start: Timer,
    relay: Timer,
    /// The work connection is at another server than the outbox, so this duty empties it in each
    /// time slice.
    are_claims_elsewhere: bool,
}

impl Duty for OutboxTimer {
    const CONNECTION: ConnectionId = ConnectionId::Watch;
    /// `take_notifications` sets its own `lock_timeout`, which saves a transaction block in each
    /// round.
    const LOCK_WAIT: LockWait = LockWait::Long;

    fn next(&mut self, cx: &WorkerContext, _: ConnectionId) -> Option<Call<Self>> {
        (takes_part(cx) && self.relay.take(cx.now))
            .then(|| Call::new(RelayNotifications { opens: self.is_busy(cx) }, Self::relayed))
    }

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        cx.soonest([self.slice_start, self.relay]).filter(|_| takes_part(cx))
    }

    fn tick(&mut self, cx: &WorkerContext) {
        if takes_part(cx) && self.slice_start.take(cx.now) {
            self.relay.set_sooner(cx.after(CLAIM_WITHIN));
            cx.out.notice(Notice::SliceBegan);
        }
    }

    fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        let next_slice = |slice| cx.ranks.in_fleet.next_slice(cx, slice, cx.now);
        match *notice {
            // A worker that is gone may have left the outbox open.
            Notice::Rescan | Notice::SliceFailed => self.relay.set(cx.now),
            Notice::SliceUsed => self.relay.stop(),
            Notice::Connected(ConnectionId::Work) => self.are_claims_elsewhere = false,
            Notice::Outbox(OutboxState::Elsewhere) => {
                self.are_claims_elsewhere = true;
                self.relay.set(cx.now);
            }
            Notice::Outbox(OutboxState::Open) if self.are_claims_elsewhere => {
                self.relay.set_sooner(next_slice(TIME_SLICE))
            }
            Notice::Outbox(OutboxState::Open) => self.slice_start.set_sooner(next_slice(TIME_SLICE)),
            Notice::Outbox(OutboxState::Closing) => self.relay.set_sooner(next_slice(CLOSING_TIME_SLICE)),
            Notice::Committed => {
                self.commits.push_front(cx.now);
                self.commits.truncate(OPENING_COMMITS);
                if self.is_busy(cx) {
                    self.relay.set_sooner(next_slice(TIME_SLICE));
                }
            }
            _ => {}
        }
    }
}

impl OutboxTimer {
    fn relayed(
        &mut self,
        cx: &WorkerContext,
        _: &RelayNotifications,
        reply: Replied<'_, RelayNotifications>,
    ) -> Handled {
        cx.out.notice(Notice::Outbox(reply.inspect_err(|_| self.relay.set(cx.now))?));
        Ok(())
    }

    fn is_busy(&self, cx: &WorkerContext) -> bool {
        self.commits.get(OPENING_COMMITS - 1).is_some_and(|first| cx.since(*first) <= OPENS_WITHIN)
    }
}

fn takes_part(cx: &WorkerContext) -> bool {
    cx.is_running() && cx.hears_notifications() && !cx.shutdown.stops_by_itself()
}
