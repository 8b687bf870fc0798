//! Decides when to delete old rows, and which.
//!
//! Workers that were built with a retention delete the finished jobs of their kinds. All workers
//! delete expired once keys, and the reports of unread signals, which they pass on to their
//! observers.
//!
//! They delete one small batch at a time over the watch connection, so no claim and no settlement waits for it. Renewals and
//! notifications go before the next batch. The statements skip locked rows, so several workers can share the work.
//!
//! A round begins with the oldest job. But another program may keep ten million older ones, and no
//! index leads past them. So a round that meets very many jobs which have to stay *skips* to the
//! point up to which any worker has read, and goes on from there. Jobs before that point may have
//! been locked or needed then. To find those, each round begins one batch further than the last.
//!
//! Beside an old snapshot, the server lets each round begin where the last one of any worker has
//! ended: see `migrations/functions/retention.sql`.

use std::time::{Duration, Instant};

use super::queries::{CleanupOnce, Deleted, Sweep, Swept, TakeUnreadReports, UnreadReport};
use crate::connection::fault::{Fault, FaultKind};
use crate::job::backoff::mix;
use crate::job::info::JobStatus;
use crate::worker::prelude::*;

/// The average time between two rounds. The more workers there are, the sooner one of them starts the next round.
const REST: Duration = Duration::from_secs(60);

/// The first rest is this much shorter, so that workers which live less than a minute delete old rows, too.
const FIRST_REST_PART: u32 = 8;

/// The time between two batches of a round. So a worker deletes about 10,000 rows a second at most.
const PAUSE: Duration = Duration::from_millis(50);

/// The rows of one batch, which takes about 5 ms. After a failure the next batch is half as large, because jobs can have any
/// number of journal entries.
const BATCH: i32 = 500;

/// What a part of a round deletes.
#[derive(Clone, Copy, Debug)]
enum OldRows {
    /// Jobs that ended with this status so long ago.
    Jobs(JobStatus, Duration),
    OnceKeys,
    UnreadReports,
}

struct Part {
    rows: OldRows,
    /// How far its batches have come, in seconds since 1970.
    from: f64,
    /// This round has skipped.
    has_skipped: bool,
    /// How far the batches behind a skip have come.
    skipped_to: Option<f64>,
    /// `from` was set to a random point.
    has_jumped: bool,
}

pub(crate) struct Retention {
    parts: Vec<Part>,
    /// The index of the current part.
    current: usize,
    most: i32,
    /// Gives each rest another length, so that workers which start together don't stay together.
    seed: u64,
    due: Timer,
}

impl Duty for Retention {
    const CONNECTION: ConnectionId = ConnectionId::Watch;

    fn next(&mut self, cx: &WorkerContext, _: ConnectionId) -> Option<Call<Self>> {
        if !cx.is_running() || !self.due.take(cx.now) {
            return None;
        }
        let &Part { rows, from, has_skipped, skipped_to, .. } = self.parts.get(self.current)?;
        let most = self.most;
        Some(match rows {
            OldRows::Jobs(status, age) => {
                let from = if has_skipped { skipped_to.unwrap_or(f64::NEG_INFINITY) } else { from };
                let (age, kinds) = (age.as_secs_f64(), cx.rules.names());
                let batch = Sweep { status, age, from, most, kinds, resumes: has_skipped };
                Call::new(batch, |it: &mut Self, cx, _, reply| it.swept(cx, reply)).named("cleanup")
            }
            OldRows::OnceKeys => {
                let batch = CleanupOnce { from, most };
                Call::new(batch, |it: &mut Self, cx, _, reply| it.replied(cx, reply)).named("cleanup")
            }
            OldRows::UnreadReports => {
                let batch = TakeUnreadReports { kinds: cx.rules.names(), most };
                Call::new(batch, |it: &mut Self, cx, _, reply| it.replied(cx, reply.map(|taken| pass_on(cx, &taken))))
                    .named("cleanup")
            }
        })
    }

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        cx.soonest([self.due])
    }
}

impl Retention {
    pub(crate) fn new(cx: &WorkerContext) -> Self {
        let jobs = cx.rules.config.retention.ages().map(|(status, age)| OldRows::Jobs(status, age));
        let parts = jobs.chain([OldRows::OnceKeys, OldRows::UnreadReports]).map(|rows| Part {
            rows,
            from: f64::NEG_INFINITY,
            has_skipped: false,
            skipped_to: None,
            has_jumped: false,
        });
        let mut new =
            Self { parts: parts.collect(), current: 0, most: BATCH, seed: cx.rules.seed, due: Timer::default() };
        new.due = Timer::at(cx.after(new.rest() / FIRST_REST_PART));
        new
    }

    fn swept(&mut self, cx: &WorkerContext, reply: Replied<'_, Sweep>) -> Handled {
        let part = self.parts.get_mut(self.current);
        let (Ok(Swept { deleted, is_cut }), Some(part)) = (reply, part) else {
            return self.replied(cx, reply.map(|swept| swept.deleted));
        };
        if part.has_skipped {
            part.skipped_to = deleted.reached.or(part.skipped_to);
            if !is_cut && deleted.jobs < u64::from(self.most.unsigned_abs()) {
                part.end_skip(mix(self.seed));
                self.current += 1;
            }
        } else if is_cut {
            part.from = deleted.reached.unwrap_or(part.from);
            // Where it still finds jobs to delete, it is worth going on.
            part.has_skipped = deleted.jobs == 0;
        } else {
            return self.replied(cx, Ok(deleted));
        }
        self.most = self.most.saturating_mul(2).min(BATCH);
        self.due.set(cx.after(PAUSE));
        Ok(())
    }

    fn replied(&mut self, cx: &WorkerContext, reply: Replied<'_, CleanupOnce>) -> Handled {
        let wait = match reply {
            Ok(deleted) => self.deleted(deleted),
            Err(fault) => self.failed(fault),
        };
        self.due.set(cx.after(wait));
        reply.map(drop).map_err(|_| Resend::In(wait))
    }

    /// Between half and one and a half times the average.
    fn rest(&mut self) -> Duration {
        self.seed = mix(self.seed);
        let part = u32::try_from(self.seed % 1_024).unwrap_or(0);
        REST / 2 + REST * part / 1_024
    }

    /// Returns the time until the next batch.
    fn deleted(&mut self, deleted: Deleted) -> Duration {
        let was_full = deleted.jobs >= u64::from(self.most.unsigned_abs());
        self.most = self.most.saturating_mul(2).min(BATCH);
        if let Some(part) = self.parts.get_mut(self.current) {
            part.from = deleted.reached.unwrap_or(part.from);
        }
        if !was_full {
            self.end_part(deleted.has_reports);
        }
        if was_full || self.current > 0 { PAUSE } else { self.rest() }
    }

    fn end_part(&mut self, has_reports: bool) {
        if let Some(part) = self.parts.get_mut(self.current) {
            part.has_skipped = false;
            part.from = f64::NEG_INFINITY;
        }
        self.current = match self.parts.get(self.current + 1) {
            Some(Part { rows: OldRows::UnreadReports, .. }) if !has_reports => 0,
            Some(_) => self.current + 1,
            None => 0,
        };
    }

    /// Returns the time until the next batch.
    fn failed(&mut self, fault: &Fault) -> Duration {
        self.most = (self.most / 2).max(1);
        let may_pass = matches!(fault.kind, FaultKind::Connection | FaultKind::Transient);
        if !may_pass
            || matches!(
                self.parts.get(self.current),
                Some(Part { rows: OldRows::OnceKeys | OldRows::UnreadReports, .. })
            )
        {
            // The other parts must not wait for this one.
            self.end_part(false);
        }
        self.rest()
    }
}

impl Part {
    /// After the first skip, rounds begin at a random point of what was skipped. Otherwise workers
    /// that restart each day would never come to its end.
    fn end_skip(&mut self, random: u64) {
        self.has_skipped = false;
        if let Some(end) = self.skipped_to.filter(|end| !self.has_jumped && *end > self.from) {
            let part = f64::from(u32::try_from(random % 1_024).unwrap_or(0)) / 1_024.0;
            self.from += (end - self.from) * part;
            self.has_jumped = true;
        }
    }
}

fn pass_on(cx: &WorkerContext, reports: &[UnreadReport]) -> Deleted {
    for UnreadReport { id, kind, signals } in reports {
        let kind = cx.rules.kind_name(cx.rules.kind_index(kind));
        cx.out.observe(Event::SignalsUnread { job: id.job_id(), run: id.run_count(), kind, count: *signals });
    }
    Deleted { jobs: reports.len() as u64, reached: None, has_reports: false }
}
