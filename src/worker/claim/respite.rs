//! Puts off slow full searches while nothing suggests that they would find a job.
//!
//! Beside an old snapshot, only a full search finds jobs that sort before the last claim, such as retries. Those jobs are announced,
//! too. So while all news is of single new jobs, and claims get each of them, a rare full search is enough.

use std::time::{Duration, Instant};

use super::Claimer;
use super::start::VERY_SLOW;
use crate::time::later;
use crate::worker::context::WorkerContext;
use crate::worker::queries::claim::{Claim, ClaimReply};

/// The time between two full searches then. They find jobs that nobody has announced, and notice the end of the snapshot.
const RESPITE: Duration = Duration::from_secs(5);

/// More new jobs than this are a backlog.
const MOST_ANNOUNCED: usize = 64;

/// The news since the last full search was sent. A later variant replaces an earlier one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Heard {
    #[default]
    Nothing,
    NewJobs,
    Other,
}

/// Plain claims have one, and so do claims through lanes.
#[derive(Debug, Default)]
pub(super) struct Respite {
    heard: Heard,
    end: Option<Instant>,
}

impl Respite {
    pub(super) fn search_sent(&mut self) {
        *self = Self::default();
    }

    pub(super) fn searched(&mut self, now: Instant, took: Duration) {
        self.end = (took > VERY_SLOW).then(|| later(now, RESPITE));
    }

    /// No full search is needed before this time.
    pub(super) fn end(&self) -> Option<Instant> {
        self.end.filter(|_| self.heard == Heard::NewJobs)
    }
}

impl Claimer {
    pub(super) fn hear(&mut self, news: Heard) {
        if news == Heard::Other {
            self.announced.clear();
        }
        for respite in self.lanes.iter_mut().map(|lanes| &mut lanes.respite).chain([&mut self.start.respite]) {
            respite.heard = respite.heard.max(news);
        }
    }

    pub(super) fn expect_new_job(&mut self, cx: &WorkerContext, kind: usize, job: i64) {
        self.announced.push(job);
        let comes_next = self.announced.len() <= MOST_ANNOUNCED && !cx.rules.lingers(kind);
        self.hear(if comes_next { Heard::NewJobs } else { Heard::Other });
    }

    /// A job that is still missing when no further claim follows may lie before the bounds, because its transaction was long.
    pub(super) fn check_announced(&mut self, sent: &Claim, reply: &ClaimReply) {
        self.announced.retain(|announced| reply.jobs.iter().all(|job| job.id.job != *announced));
        if reply.size() >= sent.size() || !self.announced.is_empty() && !self.plain.is_wanted() {
            self.hear(Heard::Other);
        }
    }
}
