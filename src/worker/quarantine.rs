//! Jobs that the server can't work on, because they lie on a damaged page or a trigger raises an error.
//!
//! One such job fails the claim, or the recovery, of all jobs in the same statement. So a rejected statement is sent again
//! with half of the jobs, until it is for a single one. That job is then skipped for a while, and an event names it.

use std::collections::BTreeMap;
use std::time::Duration;

use super::context::WorkerContext;
use super::timer::Timer;
use crate::events::observer::Event;

/// A job's first quarantine. It doubles each time. It is short at first, because the cause may be short as well, such as a
/// trigger that rejects all claims.
const FIRST: Duration = Duration::from_secs(1);
const LONGEST: Duration = Duration::from_secs(3_600);

/// The most jobs that are skipped at the same time. Each claim carries their ids.
const MOST: usize = 1_000;

/// By job: the end of its last quarantine, and its length.
#[derive(Default)]
pub(crate) struct Quarantine(BTreeMap<i64, (Timer, Duration)>);

impl Quarantine {
    pub(crate) fn add(&mut self, cx: &WorkerContext, job: i64, error: String) {
        let retry_in = self.0.remove(&job).map_or(FIRST, |(_, before)| before.saturating_mul(2).min(LONGEST));
        if self.0.len() >= MOST {
            self.0.pop_first();
        }
        self.0.insert(job, (Timer::at(cx.after(retry_in)), retry_in));
        cx.out.observe(Event::Unclaimable { job: job.into(), error, retry_in });
    }

    pub(crate) fn jobs(&self) -> impl Iterator<Item = i64> {
        self.0.iter().filter(|(_, (end, _))| end.is_set()).map(|(job, _)| *job)
    }

    pub(crate) fn timers(&self) -> impl Iterator<Item = Timer> {
        self.0.values().map(|(end, _)| *end)
    }

    /// Ends the quarantines whose time is over. Returns true if there were any.
    pub(crate) fn release(&mut self, cx: &WorkerContext) -> bool {
        self.0.values_mut().fold(false, |any, (end, _)| end.take(cx.now) | any)
    }
}
