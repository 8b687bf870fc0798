//! Checks after every step that all rules hold, whatever has gone wrong.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use super::keeping::Troubles;
use super::lost_commits::LostCommits;
use super::{World, ms};
use crate::events::observer::Event;
use crate::handler::report::RunEnd;
use crate::job::id::{JobId, RunId};
use crate::worker::shutdown_report::ShutdownReport;
use crate::worker::tests::server::Entry;

/// How many statements a worker may send in a second without a reason. Due jobs are not counted as reasons, and each causes
/// four. Nor are the 50 time slices of busy kinds, with a question for each that lingers.
const IDLE_STATEMENTS: usize = 170;

/// How many more it may send for each reason: the start or end of a run, a notification, or a failure.
const STATEMENTS_PER_STIR: usize = 6;

const SECOND: Duration = Duration::from_secs(1);

/// Facts from earlier steps.
#[derive(Debug, Default)]
pub(in crate::worker::tests) struct Audit {
    /// How each run has ended.
    ended: BTreeMap<RunId, &'static str>,
    claimed: BTreeSet<RunId>,
    /// Runs whose results were accepted, according to their workers.
    accepted: BTreeSet<RunId>,
    entries: usize,
    claims: usize,
    pub(super) troubles: Troubles,
    nodes: BTreeMap<usize, Watched>,
    /// The most statements that a worker has sent in a second.
    pub(in crate::worker::tests) busiest: usize,
    /// How often each thing has happened.
    pub(in crate::worker::tests) seen: BTreeMap<&'static str, u64>,
}

#[derive(Debug, Default)]
struct Watched {
    statements: VecDeque<Duration>,
    reasons: VecDeque<Duration>,
    stops_by: Option<Duration>,
    frozen_at: Option<Duration>,
}

fn forget_older(times: &mut VecDeque<Duration>, now: Duration) {
    while times.front().is_some_and(|at| *at + SECOND < now) {
        times.pop_front();
    }
}

impl Audit {
    pub(in crate::worker::tests) fn count(&mut self, what: &'static str) {
        *self.seen.entry(what).or_default() += 1;
    }

    /// The server has lost these commits, so the same runs may be claimed and ended again.
    pub(super) fn forget(&mut self, ends: &[Entry], claims: &[RunId]) {
        for entry in ends {
            self.ended.remove(&entry.id);
            self.count("ends forgotten");
        }
        for id in claims {
            self.claimed.remove(id);
            self.count("claims forgotten");
        }
        self.entries -= ends.len();
        self.claims -= claims.len();
    }

    /// A worker reports how it has stored a run's result.
    fn result(&mut self, lost: &LostCommits, job: JobId, run: u32, told: &str) {
        let id = RunId { job: job.get(), run: i32::try_from(run).unwrap() };
        if lost.ends_of(id).any(|entry| entry.what == told) {
            return;
        }
        if lost.ends_of(id).next().is_some() {
            self.accepted.remove(&id);
        }
        assert!(self.accepted.insert(id), "a result is accepted once: that of {id} was again");
        let stored = self.ended.get(&id).copied();
        assert!(stored == Some(told), "what is told was stored: of {id} it is {told}, and {stored:?} was");
    }
}

impl World {
    /// Checks each step from now on.
    pub(in crate::worker::tests) fn watch_closely(&mut self) {
        self.audit = Some(Audit::default());
    }

    pub(in crate::worker::tests) fn count(&mut self, what: &'static str) {
        if let Some(audit) = &mut self.audit {
            audit.count(what);
        }
    }

    pub(super) fn audit(&mut self) {
        self.audit_troubles();
        let Some(audit) = &self.audit else { return };
        let recovered = self.server.journal[audit.entries..].iter().filter(|entry| entry.what == "stale-recovered");
        recovered.for_each(|entry| self.audit_recovery(entry.id, &entry.by));
        let Some(audit) = &mut self.audit else { return };
        let server = &self.server;
        for entry in &server.journal[audit.entries..] {
            let before = audit.ended.insert(entry.id, entry.what);
            assert!(before.is_none(), "a run ends once: {} has ended again, as {}", entry.id, entry.what);
            audit.count(entry.what);
        }
        audit.entries = server.journal.len();
        for (_, id, by, _) in &server.claims[audit.claims..] {
            assert!(audit.claimed.insert(*id), "a run is claimed once: {id} was claimed again, by {by}");
            let before = RunId { run: id.run - 1, ..*id };
            let alone = before.run == 0 || audit.ended.contains_key(&before);
            assert!(alone, "a job has one claim at a time: {id} was claimed by {by} before {before} had ended");
        }
        audit.claims = server.claims.len();
        let there = server.live.len() + server.finished.len() + server.discarded.len();
        assert!(there == server.enqueued(), "no job is lost: of {} jobs {there} are left", server.enqueued());
        self.audit_stops();
    }

    fn audit_stops(&self) {
        let Some(audit) = &self.audit else { return };
        for (node, watched) in &audit.nodes {
            let it = &self.nodes[*node];
            let Some(by) = watched.stops_by.filter(|_| watched.frozen_at.is_none()) else { continue };
            let waits = it.engine.is_none() || it.stopped.is_some() || self.threads(*node) > 0;
            assert!(waits || self.time <= by, "a worker stops in time: {} should have by {by:?}", it.name);
        }
    }

    /// A worker was told to stop, so from now on its time is limited.
    pub(in crate::worker::tests) fn must_stop_within(&mut self, node: usize, own: Duration) {
        let by = self.time + self.nodes[node].clock.longest(own) + ms(100);
        let Some(audit) = &mut self.audit else { return };
        audit.nodes.entry(node).or_default().stops_by.get_or_insert(by);
    }

    pub(in crate::worker::tests) fn is_stopping(&self, node: usize) -> bool {
        let told = self.audit.as_ref().and_then(|audit| audit.nodes.get(&node)?.stops_by).is_some();
        told || !self.nodes[node].states.is_empty()
    }

    /// A thread has returned, or the worker has slept, so the worker has more time again.
    pub(super) fn may_stop_later(&mut self, node: usize) {
        let by = self.time + self.nodes[node].clock.longest(self.nodes[node].abort_grace) + ms(100);
        let Some(audit) = &mut self.audit else { return };
        if let Some(stops_by) = audit.nodes.get_mut(&node).and_then(|it| it.stops_by.as_mut()) {
            *stops_by = by.max(*stops_by);
        }
    }

    pub(super) fn freezes(&mut self, node: usize) {
        let Some(audit) = &mut self.audit else { return };
        audit.nodes.entry(node).or_default().frozen_at.get_or_insert(self.time);
    }

    pub(super) fn thaws(&mut self, node: usize) {
        let Some(audit) = &mut self.audit else { return };
        let watched = audit.nodes.entry(node).or_default();
        if let (Some(at), Some(by)) = (watched.frozen_at.take(), watched.stops_by.as_mut()) {
            *by += self.time - at;
        }
        self.may_stop_later(node);
    }

    /// Something has happened to this worker that is a reason for statements.
    pub(super) fn reasons(&mut self, node: usize) {
        let Some(audit) = &mut self.audit else { return };
        audit.nodes.entry(node).or_default().reasons.push_back(self.time);
    }

    pub(super) fn audit_rate(&mut self, node: usize) {
        let Some(audit) = &mut self.audit else { return };
        let watched = audit.nodes.entry(node).or_default();
        watched.statements.push_back(self.time);
        forget_older(&mut watched.statements, self.time);
        forget_older(&mut watched.reasons, self.time);
        let (sent, reasons) = (watched.statements.len(), watched.reasons.len());
        let most = IDLE_STATEMENTS + STATEMENTS_PER_STIR * reasons;
        let lately = self.nodes[node].statements.iter().filter(|(at, _)| *at + SECOND >= self.time);
        let names = || lately.map(|(at, name)| format!("{} {name}", at.as_millis())).collect::<Vec<_>>().join(", ");
        assert!(sent <= most, "no busy loop: {sent} statements in a second, for {reasons} reasons: {}", names());
        audit.busiest = audit.busiest.max(sent);
        audit.count("statements");
    }

    pub(super) fn audit_event(&mut self, event: &Event) {
        let Some(audit) = &mut self.audit else { return };
        match event {
            Event::Settled { job, run, outcome, .. } => audit.result(&self.lost, *job, *run, outcome.as_str()),
            Event::Released { job, run, .. } => audit.result(&self.lost, *job, *run, "released"),
            Event::Expired { job, run, .. } => {
                audit.result(&self.lost, *job, *run, "cancelled");
                // A requeued job may start before this worker learns of the reply.
                let mut earlier = self.starts.iter().filter(|(_, id)| id.job == job.get() && id.run_count() <= *run);
                let begun = earlier.any(|(_, id)| !matches!((self.behaviour)("", *id).end, RunEnd::Undecodable(_)));
                assert!(!begun || self.lost.has_run_of(job.get()), "a job that has started never expires: {job} has");
                audit.count("jobs expired");
            }
            Event::Defect { what } => panic!("the bookkeeping is right: {what}"),
            Event::ClaimLost { .. } => audit.count("claims lost"),
            Event::LateResult { .. } => audit.count("late results"),
            Event::Orphan { .. } => audit.count("claims never heard of"),
            Event::Overruled { .. } => audit.count("results overruled"),
            Event::LinkLost { .. } => audit.count("connections lost"),
            Event::LeftClaimed { .. } => audit.count("jobs left claimed"),
            Event::ShutdownState { state, .. } => audit.count(state),
            _ => {}
        }
    }

    pub(super) fn audit_report(&self, node: usize, report: &ShutdownReport) {
        if self.audit.is_some() {
            self.assert_stopped_soundly(node, report, self.nodes[node].abort_grace);
        }
    }
}
