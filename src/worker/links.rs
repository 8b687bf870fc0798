//! The connections of a worker: what happens when one comes up or is lost, and which part takes in a reply.

use std::time::{Duration, Instant};

use crate::connection::fault::{Fault, FaultKind};
use crate::connection::link::{Epoch, StatementId};
use crate::events::observer::Event;
use crate::features::promotion::queries::{Promote, Promoted};
use crate::features::recovery::queries::{Recover, Stale};
use crate::features::retention::queries::CleanupBatch;
use crate::features::schedule::queries::{DeclareSchedules, FindDueSchedules, FireSchedules};
use crate::features::workflow::queries::{CheckClaims, StoreSteps, Wake};
use crate::schema::check::{CheckVersion, Version};
use crate::sql::notify::{Notify, ShowInterest};
use crate::sql::statement::{Reply, Statement};
use crate::time::later;
use crate::worker::queries::cancellations::Cancellations;
use crate::worker::queries::exchange::{Exchanged, SettleAndClaim};
use crate::worker::queries::next_ready::NextReady;
use crate::worker::queries::next_work::NextWork;
use crate::worker::queries::own_claims::OwnClaims;
use crate::worker::queries::renew::Renew;

use super::in_flight::Sent;
use super::timers::Timer;
use super::watch_link::MAX_INTEREST_RETRY;
use super::work_link::SchemaCheck;
use super::{Engine, Link, Output, schedules};

impl Engine {
    pub(super) fn connected(&mut self, now: Instant, link: Link, epoch: Epoch) {
        if !self.link(link).is_current(epoch) {
            return;
        }
        let again = self.link(link).proven;
        self.link(link).up();
        self.observe(Event::LinkUp { link: link.name() });
        match link {
            Link::Work => self.work_link_up(now, again),
            Link::Second | Link::Watch if again => self.suspect_outage(now, now),
            Link::Second | Link::Watch => {}
        }
        if link == Link::Watch {
            self.watch_link_up(now);
        }
    }

    pub(super) fn lost(&mut self, now: Instant, link: Link, epoch: Epoch, fault: &Fault) {
        if !self.link(link).is_current(epoch) {
            return;
        }
        if link == Link::Work && !self.work.proven && matches!(fault.kind, FaultKind::Fatal(_)) {
            return self.give_up(now, fault.to_error("connecting the worker"));
        }
        if link == Link::Work {
            self.outages.begins(now, &self.timers);
        } else if self.link(link).is_up() {
            self.suspect_outage(now, now);
        }
        let (retry_in, sent) = self.link(link).down(now);
        self.observe(Event::LinkLost { link: link.name(), error: fault.message.clone(), retry_in });
        if let Some(sent) = sent {
            if link != Link::Watch {
                self.lost_reply(now, &sent);
            }
            self.failed(now, sent, fault);
        }
    }

    /// Drops a connection that is of no more use.
    pub(super) fn drop_link(&mut self, now: Instant, link: Link, fault: &Fault) {
        self.outbox.push_back(Output::Disconnect(link));
        let epoch = self.link(link).epoch;
        self.lost(now, link, epoch, fault);
    }

    pub(super) fn execute(&mut self, now: Instant, link: Link, statement: Statement, sent: Sent) {
        if matches!(&sent, Sent::Exchange(it) if it.claim.is_some()) {
            self.first_look.looks(&mut self.timers);
        }
        self.statements += 1;
        let id = StatementId(self.statements);
        self.link(link).sent(id, sent, now);
        self.outbox.push_back(Output::Execute(link, id, statement));
    }

    pub(super) fn replied(&mut self, now: Instant, id: StatementId, reply: Result<Reply, Fault>) {
        let Some(link) = Link::ALL.into_iter().find(|link| self.link(*link).is_in_flight(id)) else {
            return;
        };
        if let Err(fault) = &reply {
            if matches!(fault.kind, FaultKind::Link) {
                return self.drop_link(now, link, fault);
            }
        }
        let sent_at = self.link(link).sent_at().unwrap_or(now);
        let Some(sent) = self.link(link).take(id) else { return };
        self.replied_after(now, sent_at);
        if link == Link::Work {
            self.notice_refusal(now, &reply);
        }
        match reply {
            Ok(reply) => {
                self.link(link).healthy(&sent);
                self.compare_clocks(now, sent_at, &reply);
                self.succeeded(now, sent_at, sent, reply);
            }
            Err(fault) => self.refused(now, link, sent, &fault),
        }
    }

    /// A server that refuses statements for now is an outage, because other workers can't renew their leases either.
    fn notice_refusal(&mut self, now: Instant, reply: &Result<Reply, Fault>) {
        match reply {
            Ok(_) if self.outages.is_outage() => self.outage_ends(now),
            Err(fault) if matches!(fault.kind, FaultKind::Transient) => self.outages.begins(now, &self.timers),
            _ => {}
        }
    }

    /// The server has refused a statement. The connection still works.
    fn refused(&mut self, now: Instant, link: Link, sent: Sent, fault: &Fault) {
        let of_record = fault.of_record();
        if matches!(sent, Sent::Check) && matches!(of_record.kind, FaultKind::Fatal(_)) {
            return self.give_up(now, of_record.to_error("looking for venturi's tables"));
        }
        let retry_in = match sent {
            // The next one is smaller, so it may succeed at once.
            _ if matches!(fault.kind, FaultKind::Statement) && sent.can_be_halved() => Duration::ZERO,
            // No other statement has to wait for it.
            Sent::Interest => MAX_INTEREST_RETRY,
            Sent::FireSchedules(_) => schedules::LOOK_AGAIN,
            Sent::DeclareSchedules | Sent::FindDueSchedules => schedules::REFUSED,
            Sent::Throughput => self.throughput_refused(now),
            _ => self.link(link).pause(now),
        };
        self.observe(Event::StatementFailed { statement: sent.name(), error: fault.message.clone(), retry_in });
        self.failed(now, sent, fault);
    }

    /// The statement was not carried out, or its reply was lost. The part that sent it will want it again.
    fn failed(&mut self, now: Instant, sent: Sent, fault: &Fault) {
        match sent {
            Sent::Check => self.schema_check = SchemaCheck::Wanted,
            Sent::Pulse | Sent::Throughput | Sent::DeclareLimits => {}
            Sent::Exchange(sent) => self.exchange_failed(now, &sent, fault),
            Sent::FindRefused(claim) => self.refused_jobs.find(claim),
            Sent::Stale => self.lost_claims.search_again(),
            Sent::Recover(jobs) => self.recovery_failed(now, &jobs, fault),
            Sent::Promote => self.due_jobs.want(),
            Sent::NextWork => self.claiming.want_next_work(),
            Sent::OwnClaims => self.compare_claims(now),
            Sent::Interest => self.interest_failed(now),
            Sent::Listen => self.listen_failed(),
            Sent::Renew(_) => self.renewal_failed(now),
            Sent::Notify(payload) => self.notification_failed(now, &payload),
            Sent::HandlerRequest(id, ask) => self.handler_requests.failed(id, ask, fault, self.is_forced()),
            Sent::CheckClaims(asked) => self.handler_requests.checks_failed(asked, fault, self.is_forced()),
            Sent::StoreSteps(steps) => self.handler_requests.steps_failed(steps, fault, self.is_forced()),
            Sent::Wake(jobs) => self.waits.wake(jobs),
            // They stay until an operator deletes them.
            Sent::ForgetChildren => {}
            Sent::Cancellations(runs) => self.cancelling.failed(&runs),
            Sent::Cleanup => {
                let rest = self.cleanup.failed();
                self.timers.set(Timer::Cleanup, later(now, rest));
            }
            Sent::DeclareSchedules | Sent::FindDueSchedules | Sent::FireSchedules(_) => {
                self.schedules_failed(now, sent, fault);
            }
        }
    }

    fn succeeded(&mut self, now: Instant, sent_at: Instant, sent: Sent, reply: Reply) {
        match sent {
            Sent::Check => {
                if let Ok(Version { version, compatible_from, .. }) = reply.take::<CheckVersion>() {
                    self.checked_schema(now, version, compatible_from);
                }
            }
            Sent::Exchange(exchange) => {
                if let Ok(Exchanged { settled, claim }) = reply.take::<SettleAndClaim>() {
                    self.settled(now, sent_at, &exchange.settled, settled);
                    if let (Some(sent), Some(claim)) = (&exchange.claim, claim) {
                        self.first_look.took(claim.jobs.iter().map(|job| job.id.job));
                        self.claimed(now, sent_at, exchange.link, sent, claim);
                    }
                    self.tell_about_room(now, &exchange);
                }
            }
            Sent::Stale => {
                if let Ok(rows) = reply.take::<Stale>() {
                    self.found_lost_claims(now, rows)
                }
            }
            Sent::Recover(jobs) => {
                if let Ok(rows) = reply.take::<Recover>() {
                    self.recovered(now, sent_at, jobs.len(), rows)
                }
            }
            Sent::Promote => {
                if let Ok(Promoted { promoted, more_due, next_due }) = reply.take::<Promote>() {
                    self.promoted(now, promoted, more_due, next_due);
                }
            }
            Sent::NextWork => {
                if let Ok(reply) = reply.take::<NextWork>() {
                    self.learn_next_work(now, &reply)
                }
            }
            Sent::OwnClaims => {
                if let Ok(rows) = reply.take::<OwnClaims>() {
                    self.compare(now, &rows)
                }
            }
            Sent::Renew(asked) => {
                if let Ok((renewed, _)) = reply.take::<Renew>() {
                    self.renewed(now, &asked, &renewed)
                }
            }
            Sent::Interest => {
                if let Ok(keys) = reply.take::<ShowInterest>() {
                    self.interested(now, keys)
                }
            }
            Sent::Listen => self.listens(),
            Sent::Pulse => {}
            Sent::Notify(payload) => {
                if let Ok(told) = reply.take::<Notify>() {
                    if !told {
                        self.notified_nobody(now, &payload)
                    }
                }
            }
            Sent::HandlerRequest(id, ask) => self.answer_handler(now, id, ask, reply),
            Sent::CheckClaims(asked) => {
                if let Ok(states) = reply.take::<CheckClaims>() {
                    self.claims_checked(now, sent_at, asked, states)
                }
            }
            Sent::StoreSteps(asked) => {
                if let Ok(answers) = reply.take::<StoreSteps>() {
                    self.answer_steps(asked, answers)
                }
            }
            Sent::Wake(_) => {
                if let Ok(jobs) = reply.take::<Wake>() {
                    self.woken(now, &jobs)
                }
            }
            Sent::Cancellations(_) => {
                if let Ok(runs) = reply.take::<Cancellations>() {
                    self.cancel_runs(&runs)
                }
            }
            Sent::Cleanup => {
                if let Ok(deleted) = reply.take::<CleanupBatch>() {
                    let rest = self.cleanup.deleted(deleted);
                    self.timers.set(Timer::Cleanup, later(now, rest));
                }
            }
            Sent::DeclareLimits => self.declaration.stored(),
            Sent::Throughput | Sent::ForgetChildren => {}
            Sent::DeclareSchedules => {
                if let Ok(answers) = reply.take::<DeclareSchedules>() {
                    self.declared_schedules(now, answers)
                }
            }
            Sent::FindDueSchedules => {
                if let Ok(found) = reply.take::<FindDueSchedules>() {
                    self.found_due_schedules(now, found)
                }
            }
            Sent::FireSchedules(due) => {
                if let Ok(jobs) = reply.take::<FireSchedules>() {
                    self.fired_schedules(now, &due, jobs)
                }
            }
            Sent::FindRefused(claim) => {
                if let Ok(jobs) = reply.take::<NextReady>() {
                    self.found_refused_job(now, jobs.first().copied(), claim);
                }
            }
        }
    }
}
