//! Decides when to store the next mark.
//!
//! A *mark* says where the living entries of the indexes are, so that no statement steps over those
//! that an old snapshot keeps (`migrations/schema/marks.sql`). It is never wrong, but a claim
//! reads the entries of all jobs that have ended since. So a worker stores the next one
//!
//! 1. before its first claim, because there may be none for its kinds;
//! 2. after each few hundred jobs that it has claimed, or each two dozen claims that move turns;
//! 3. after each `poll_max`, when it also looks for rows that were written without triggers;
//! 4. at once, while the server says that a census goes on.
//!
//! Only the first uses the work connection, so neither claims nor results wait for the others.

use std::time::{Duration, Instant};

use tokio_postgres::error::SqlState;

use super::notice::Outage;
use super::queries::advance_mark::AdvanceMark;
use crate::worker::prelude::*;

/// A mark reads each index of each kind. So with many kinds, it has to be worth more jobs.
const LEAST_JOBS: usize = 500;
const JOBS_FOR_EACH_KIND: usize = 25;

/// A claim that moves turns writes late keys for lanes whose jobs it doesn't take, and reads those
/// of all claims since the last mark. If only jobs counted, slow claims would make marks rare, and
/// so become slower still.
const JOBS_FOR_MOVED_TURNS: usize = 20;

/// The shortest time between two marks.
const PAUSE: Duration = Duration::from_millis(250);

/// The same during a census. It is only there to let the other duties have the connection.
const PAUSE_IN_CENSUS: Duration = Duration::from_millis(1);

/// The bounds for the time between two marks of an idle worker. The server takes a mark of five
/// minutes ago for a sign that only workers of an older release have run since.
const SHORTEST_INTERVAL: Duration = Duration::from_secs(1);
const LONGEST_INTERVAL: Duration = Duration::from_secs(60);

pub(crate) struct Marking {
    /// The work connection is new, and the server behind it may have no mark.
    goes_first: bool,
    /// Claimed jobs since the last mark.
    jobs: usize,
    pause: Timer,
    interval: Timer,
    rereads: bool,
    restarts: bool,
    goes_on: bool,
}

impl Duty for Marking {
    const CONNECTION: ConnectionId = ConnectionId::Watch;

    fn uses(&self, cx: &WorkerContext, connection: ConnectionId) -> bool {
        let needs_work = self.goes_first || !cx.connections.is_up(Self::CONNECTION);
        connection == if needs_work { ConnectionId::Work } else { Self::CONNECTION }
    }

    fn next(&mut self, cx: &WorkerContext, _: ConnectionId) -> Option<Call<Self>> {
        let may_go = self.goes_first || self.is_wanted(cx) && !self.pause.is_running(cx.now);
        if !may_go || !cx.is_running() {
            return None;
        }
        let mark = AdvanceMark {
            kinds: cx.rules.names(),
            rereads: std::mem::take(&mut self.rereads) | std::mem::take(&mut self.goes_first),
            restarts: std::mem::take(&mut self.restarts),
        };
        if self.jobs >= enough_jobs(cx) {
            self.jobs = 0;
        }
        Some(Call::new(mark, Self::stored))
    }

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        let pause = self.is_wanted(cx).then_some(self.pause);
        cx.soonest(pause.into_iter().chain([self.interval])).filter(|_| cx.is_running())
    }

    fn on_notice(&mut self, _: &WorkerContext, notice: &Notice) {
        match *notice {
            Notice::Connected(ConnectionId::Work) => self.goes_first = true,
            Notice::Claimed { jobs, .. } => self.jobs = self.jobs.saturating_add(jobs),
            Notice::MovedTurns => self.jobs = self.jobs.saturating_add(JOBS_FOR_MOVED_TURNS),
            // Keys may have been written behind the mark, and still have looked on time.
            Notice::Outage(Outage::ClockJumped) => self.restarts = true,
            _ => {}
        }
    }

    fn tick(&mut self, cx: &WorkerContext) {
        if self.interval.has_expired(cx.now) {
            self.rereads = true;
            self.interval.set(cx.ranks.in_fleet.once_in(cx, interval(cx)));
        }
    }
}

impl Marking {
    pub(crate) fn new(cx: &WorkerContext) -> Self {
        Self {
            goes_first: true,
            // Workers that have started together should not all want a mark at the same moment.
            jobs: usize::try_from(cx.rules.seed).unwrap_or(0) % enough_jobs(cx),
            pause: Timer::default(),
            interval: Timer::at(cx.after(interval(cx))),
            rereads: false,
            restarts: false,
            goes_on: false,
        }
    }

    fn is_wanted(&self, cx: &WorkerContext) -> bool {
        self.rereads || self.restarts || self.goes_on || self.jobs >= enough_jobs(cx)
    }

    fn stored(&mut self, cx: &WorkerContext, sent: &AdvanceMark, reply: Replied<'_, AdvanceMark>) -> Handled {
        self.goes_on = reply.unwrap_or(true);
        self.pause.set(cx.after(if self.goes_on { PAUSE_IN_CENSUS } else { PAUSE }));
        if let Err(fault) = reply {
            // After a timeout, too many entries have died since the last mark. A census reads them
            // in parts.
            self.restarts |= sent.restarts || fault.code == Some(SqlState::QUERY_CANCELED);
            return Err(Resend::WithBackoff);
        }
        Ok(())
    }
}

fn enough_jobs(cx: &WorkerContext) -> usize {
    LEAST_JOBS.max(JOBS_FOR_EACH_KIND.saturating_mul(cx.rules.kinds.len()))
}

fn interval(cx: &WorkerContext) -> Duration {
    cx.rules.config.poll_max.clamp(SHORTEST_INTERVAL, LONGEST_INTERVAL)
}
