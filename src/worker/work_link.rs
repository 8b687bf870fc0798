//! The work link: it claims and settles, one statement at a time, and sends the most urgent one first.

use std::time::Instant;

use crate::events::observer::Event;
use crate::features::promotion::queries::Promote;
use crate::features::recovery::queries::{Recover, Recovered, Stale};
use crate::job::id::RunId;
use crate::job::info::JobStatus;
use crate::job::lost_claim::PASS;
use crate::schema::check::CheckVersion;
use crate::schema::migration::check_version;
use crate::sql::statement::Statement;
use crate::worker::kinds::KindRule;
use crate::worker::queries::exchange::SettleAndClaim;
use crate::worker::queries::next_work::NextWork;

use super::in_flight::{Sent, SentExchange};
use super::{Engine, Link, Output};

/// The check that the schema fits this code. Nothing else is sent before it.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) enum SchemaCheck {
    #[default]
    Wanted,
    Sent,
    Done,
}

impl Engine {
    pub(super) fn work_link_up(&mut self, now: Instant, again: bool) {
        self.outage_ends(now);
        if again {
            self.extend_doubt(now);
            self.search_everything();
        }
    }

    pub(super) fn checked_schema(&mut self, now: Instant, version: i32, compatible_from: i32) {
        match check_version(version, compatible_from) {
            Ok(()) => {
                self.schema_check = SchemaCheck::Done;
                let (worker, slots) = (self.rules.worker.to_string(), self.rules.config.concurrency);
                self.observe(Event::WorkerStarted { worker, slots });
            }
            Err(error) => self.give_up(now, error),
        }
    }

    pub(super) fn recovered(&mut self, now: Instant, sent_at: Instant, claims: usize, rows: Vec<Recovered>) {
        self.lost_claims.recovered(claims, now.saturating_duration_since(sent_at));
        for row in rows {
            if row.status == JobStatus::Pending {
                self.announce_pending(now, &row.kind, row.delay);
            }
            if row.counted {
                self.announce_pending(now, &row.kind, 0.0);
            }
            self.waits.wake(row.parent);
            let kind = match self.kind_name(self.kind_index(&row.kind)) {
                "" => row.kind.into(),
                known => known.into(),
            };
            let (job, run) = (row.id.job_id(), row.id.run_count());
            self.observe(Event::Recovered { job, run, kind, status: row.status });
        }
    }

    pub(super) fn drive_work(&mut self, now: Instant) {
        if self.is_stopped() {
            return;
        }
        if let Some(epoch) = self.work.connect(now) {
            self.outbox.push_back(Output::Connect(Link::Work, epoch));
        }
        if let Some((statement, sent)) = self.next_for_work_link(now) {
            self.execute(now, Link::Work, statement, sent);
        }
    }

    /// The most urgent statement.
    fn next_for_work_link(&mut self, now: Instant) -> Option<(Statement, Sent)> {
        if self.work.is_idle() && self.schema_check == SchemaCheck::Wanted {
            self.schema_check = SchemaCheck::Sent;
            return Some((CheckVersion.into(), Sent::Check));
        }
        if let Some(renewal) = self.next_renewal(now, Link::Work) {
            return Some(renewal);
        }
        if !self.work.is_idle() {
            return None;
        }
        if let Some(limits) = self.declare_limits(now) {
            return Some(limits);
        }
        let urgent = self.next_comparison(now).or_else(|| self.handler_requests.next(&self.rules.worker));
        let urgent = urgent.or_else(|| self.next_wake(now)).or_else(|| self.next_upkeep(now));
        if urgent.is_some() || self.results_wait(now) {
            return urgent;
        }
        self.next_exchange(now, Link::Work).or_else(|| self.ask_for_next_work(now))
    }

    /// Statements that make jobs claimable: recovering lost claims, and promoting due jobs.
    fn next_upkeep(&mut self, now: Instant) -> Option<(Statement, Sent)> {
        if !self.is_running() {
            return None;
        }
        if let Some(search) = self.find_refused_job() {
            return Some(search);
        }
        let rows = self.lost_claims.next(now, &self.timers);
        if !rows.is_empty() {
            let jobs = rows.iter().map(|row| row.id.job).collect();
            return Some((Recover { rows }.into(), Sent::Recover(jobs)));
        }
        let most = PASS;
        if let Some(look_back) = self.next_search_for_lost_claims(now) {
            let worker = self.rules.worker.clone();
            return Some((Stale { worker, look_back, most }.into(), Sent::Stale));
        }
        let look_back = self.next_look_for_due_jobs(now)?;
        Some((Promote { kinds: self.all_kinds(), look_back, most }.into(), Sent::Promote))
    }

    /// Settles results, and claims jobs for the slots that become free.
    pub(super) fn next_exchange(&mut self, now: Instant, link: Link) -> Option<(Statement, Sent)> {
        let most = self.most_of_exchange(now);
        let batch = self.settling.batch(now, link, most);
        let goes_alone = !batch.rows.is_empty() && self.settling.goes_alone();
        let claim = if self.is_running() && !goes_alone { self.next_claim(now, &batch.rows, link) } else { None };
        if batch.rows.is_empty() && claim.is_none() {
            return None;
        }
        let settled: Vec<RunId> = batch.rows.iter().map(|it| it.id).collect();
        let (claim, sent_claim) = claim.unzip();
        let statement = SettleAndClaim { settle: self.settle_statement(batch), claim }.into();
        Some((statement, Sent::Exchange(SentExchange { settled, link, claim: sent_claim })))
    }

    /// Asks what there is to do, before the worker goes idle.
    fn ask_for_next_work(&mut self, now: Instant) -> Option<(Statement, Sent)> {
        if !self.is_running() || !self.asks_for_next_work(now) {
            return None;
        }
        self.due_jobs.asked();
        let next_work = NextWork {
            kinds: self.all_kinds(),
            worker: self.rules.worker.clone(),
            look_back: self.lost_claims.look_back_of_next_work(now),
            horizon: self.rules.config.poll_max.as_secs_f64(),
            open: self.open_now(),
            skip: self.left_alone(now),
            suspect: !self.runs.have_suspect(),
        };
        Some((next_work.into(), Sent::NextWork))
    }

    /// The names that jobs for this worker may be stored with.
    pub(super) fn all_kinds(&self) -> Vec<&'static str> {
        self.rules.kinds.iter().flat_map(KindRule::names).collect()
    }
}
