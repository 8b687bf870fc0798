//! After a cancel, no step of that chain or family begins until somebody retries that very job.
//!
//! A cancel puts a [`Ban`] on chains, and only certain calls lift it. A job without a successor is a chain, too.
//! A descendant that was locked during the cancel gets no ban. Its cancel is a debt in `cancelled.rs`.

use std::collections::BTreeSet;
use std::iter::successors;
use std::ops::Range;

use super::history::{History, Time, now};
use super::views::{JobRow, Snapshot};
use super::workload::{Kind, Status, Verb};
use super::{Breach, Check};

/// The time in which a chain must not go on.
#[derive(Debug)]
pub(in super::super) struct Ban {
    kind: Kind,
    since: Time,
    until: Option<Time>,
    /// How the chain had ended soon after the cancel.
    end: Option<Status>,
    /// A cancel has named it, so it does not come back with its parent.
    is_named: bool,
}

/// What a cancel has promised to reach.
#[derive(Clone, Copy, PartialEq)]
pub(in super::super) enum Reach {
    /// The chain with this first job.
    Chain(i64),
    WholeKind,
    DeadJobs,
    /// Only the view can tell.
    Unknown,
}

pub(in super::super) struct CancelSeen {
    pub(in super::super) kind: Kind,
    pub(in super::super) reach: Reach,
    pub(in super::super) time: Range<Time>,
    pub(in super::super) after: Snapshot,
}

pub(super) fn judge(history: &History, found: &mut Vec<Breach>) {
    let is_banned = |job: i64, from: Time, to: Time| {
        let mut bans = history.bans.get(&history.first_job(job)).into_iter().flatten();
        bans.any(|ban| ban.since < from && ban.until.is_none_or(|until| to < until))
    };
    let breach =
        |job, what: &str| Check::StaysCancelled.of(job, format!("{what} after a cancel that nobody has undone"));
    for run in history.runs.values() {
        let mut steps = run.lines.iter().filter(|line| line.worked || line.host.is_some());
        if let Some(line) = steps.find(|line| is_banned(run.job, line.reached, line.reached)) {
            found.push(breach(run.job, &format!("run {} began {}", run.number, line.name)));
        } else if is_banned(run.job, run.claim.at, run.began) {
            found.push(breach(run.job, &format!("run {} was claimed", run.number)));
        }
    }
    let signals = history.signals.iter().filter(|it| it.counts()).map(|it| (it.job, it.ended));
    let messages = history.messages.iter().filter(|it| it.counts()).map(|it| (it.conversation, it.ended));
    for (job, _) in signals.chain(messages).filter(|&(job, sent)| is_banned(job, sent, sent)) {
        found.push(breach(job, "it has accepted a signal"));
    }
}

impl CancelSeen {
    pub(in super::super) fn impose_bans(&self, history: &mut History) {
        let roots = self.after.jobs.iter().filter(|job| self.has_hit(history, job));
        let roots = BTreeSet::from_iter(roots.map(|job| history.first_job(job.id)));
        for chain in self.promised(history) {
            impose(history, chain, self.kind, self.time.end);
        }
        for job in self.after.jobs.iter().filter(|job| job.status != Status::Completed) {
            let chain = history.first_job(job.id);
            let mut family = successors(Some(job.id), |id| self.after.job(*id)?.parent);
            let has_stopped = job.status == Status::Cancelled || job.cancel_requested || self.was_dead(history, job);
            if has_stopped && family.any(|id| roots.contains(&history.first_job(id))) {
                impose(history, chain, job.kind, now());
            }
            if let Some(ban) = ban_mut(history, chain) {
                ban.end = job.finished.and(Some(job.status));
                ban.is_named |= self.reach == Reach::Chain(chain);
            }
        }
    }

    /// The chains that are cancelled, whatever the view shows.
    fn promised(&self, history: &History) -> Vec<i64> {
        let dead = self.after.jobs.iter().filter(|job| job.kind == self.kind && self.was_dead(history, job));
        let dead = dead.map(|job| history.first_job(job.id));
        let enqueued = history.tasks.iter().filter(|task| task.batch.kind == self.kind).filter_map(|task| task.job);
        match self.reach {
            Reach::Chain(first) => vec![first],
            Reach::WholeKind => enqueued.chain(dead).collect(),
            Reach::DeadJobs => dead.collect(),
            Reach::Unknown => Vec::new(),
        }
    }

    /// True if this call was the first to cancel the job.
    fn has_hit(&self, history: &History, job: &JobRow) -> bool {
        let chain = history.first_job(job.id);
        let is_meant = if let Reach::Chain(first) = self.reach { first == chain } else { job.kind == self.kind };
        is_meant && job.cancelled.is_some_and(|at| at > self.time.start) && ban(history, chain).is_none()
    }

    fn was_dead(&self, history: &History, job: &JobRow) -> bool {
        let settled = history.runs.get(&(job.id, job.runs)).and_then(|run| run.settled);
        job.status == Status::Dead && settled.is_some_and(|(at, _)| at < self.time.start)
    }
}

/// Somebody has brought back the job of this chain. A retry also does so for its descendants.
pub(in super::super) fn lift_ban(history: &mut History, verb: Verb, chain: i64, at: Time) {
    lift(history, vec![chain], at);
    if verb == Verb::Retry {
        lift(history, returning_with(history, |ancestor| ancestor == chain), at);
    }
}

/// A call for many jobs undoes a cancel only if it names the status, and never that of a dead job.
pub(in super::super) fn lift_bans(history: &mut History, verb: Verb, kind: Kind, status: Option<Status>, at: Time) {
    if matches!((verb, status), (_, Some(Status::Cancelled)) | (Verb::Requeue, Some(Status::Completed))) {
        let matches = |ban: &Ban| ban.kind == kind && (ban.end.is_none() || ban.end == status);
        let chains = history.bans.keys().copied().filter(|chain| ban(history, *chain).is_some_and(matches)).collect();
        lift(history, chains, at);
    }
    if verb == Verb::Retry {
        let may_be_retried = |chain| ban(history, chain).is_none() && history.runs_of(chain).any(|it| it.kind == kind);
        lift(history, returning_with(history, may_be_retried), at);
    }
}

/// The banned descendants of the retried chains. One that a cancel has named stays behind with its own descendants.
fn returning_with(history: &History, is_retried: impl Fn(i64) -> bool) -> Vec<i64> {
    let comes_with = |chain: &i64| {
        let parent = history.origin_of(*chain)?.parent()?;
        ban(history, *chain).is_none_or(|it| !it.is_named).then(|| history.first_job(parent))
    };
    history.bans.keys().copied().filter(|chain| successors(comes_with(chain), comes_with).any(&is_retried)).collect()
}

fn impose(history: &mut History, chain: i64, kind: Kind, since: Time) {
    if ban(history, chain).is_none() {
        history.bans.entry(chain).or_default().push(Ban { kind, since, until: None, end: None, is_named: false });
    }
}

fn lift(history: &mut History, chains: Vec<i64>, at: Time) {
    for chain in chains {
        if let Some(ban) = ban_mut(history, chain) {
            ban.until = Some(at);
        }
    }
}

/// The ban that is in force.
fn ban(history: &History, chain: i64) -> Option<&Ban> {
    history.bans.get(&chain)?.last().filter(|it| it.until.is_none())
}

fn ban_mut(history: &mut History, chain: i64) -> Option<&mut Ban> {
    history.bans.get_mut(&chain)?.last_mut().filter(|it| it.until.is_none())
}
