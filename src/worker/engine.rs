//! Routes between the driver and the parts of a worker, and between the parts. It decides nothing itself.

use std::time::{Duration, Instant};

use super::bookkeeping::Bookkeeping;
use super::connections::{EndedStatement, Sent};
use super::context::WorkerContext;
use super::duty::{AnyDuty, Duties, Scheduled};
use super::exchange::Exchanger;
use super::health::{Ping, SchemaCheck};
use super::lease::{reconcile::Reconciler, renew::Renewer};
use super::notice::{Admission, Directive, Notice};
use super::notify::{Notifier, subscription::Subscription};
use super::notify::{busy_kinds::BusyKinds, peers::Peers};
use super::remaining::Remaining;
use super::runs::{
    cancellations::Cancelling, failing::FailureDetector, stall::StallDetector, window_checks::WindowChecks,
};
use super::status::HealthStatus;
use super::{ConnectionId, Input, Output, Rules};
use crate::connection::fault::Fault;
use crate::sql::statement::AnyStatement;

/// A worker that wakes up this much too late was suspended. On a busy machine it is seldom that late.
const SUSPENDED: Duration = Duration::from_secs(1);

/// The worker's state machine. It never waits.
///
/// The driver tells it what has happened and does what it says:
///
/// > 1. Call [`output`](Self::output) until it is `None`, doing each thing at once and waiting for none of them.
/// > 2. Wait until something happened, at most until [`deadline`](Self::deadline).
/// > 3. Pass everything that happened to [`input`](Self::input), with the time at which it is passed.
///
/// The driver passes on all events before it asks for the next output. This makes batches: results gather while a
/// statement is in flight, and then one exchange settles them all and claims jobs for all free slots.
///
/// An input may come late, twice or never. The engine has its own deadline for each statement and for each attempt to
/// connect. `now` must not run backwards.
pub(crate) struct Engine {
    cx: WorkerContext,
    duties: AllDuties,
    bookkeeping: Bookkeeping,
    admission: Admission,
    must_reconnect: bool,
    /// The deadline that the driver was given last.
    deadline: Option<Instant>,
}

struct AllDuties {
    /// The check of the schema is the first one, and the renewal of leases the second.
    others: Duties,
    /// It comes last, because a busy worker always has an exchange to send.
    exchanger: Box<Scheduled<Exchanger>>,
}

impl AllDuties {
    fn iter(&mut self) -> impl Iterator<Item = &mut (dyn AnyDuty + 'static)> {
        let exchanger: &mut dyn AnyDuty = &mut *self.exchanger;
        self.others.iter_mut().map(Box::as_mut).chain([exchanger])
    }

    /// The statement of the most urgent among the first `admitted` duties that has a share left.
    fn send(&mut self, cx: &WorkerContext, connection: ConnectionId, admitted: usize) -> Option<(AnyStatement, Sent)> {
        self.iter().take(admitted).enumerate().find_map(|(nth, duty)| duty.send(cx, connection, nth))
    }

    /// Returns true if a duty had used all of its last share.
    fn renew_shares(&mut self, connection: ConnectionId) -> bool {
        self.iter().fold(false, |was_used, duty| duty.renew_share(connection) | was_used)
    }

    fn is_any_failing(&self, cx: &WorkerContext) -> bool {
        self.others.iter().any(|duty| duty.is_failing(cx)) || self.exchanger.is_failing(cx)
    }
}

impl Engine {
    /// `wake` has to pass on [`Input::SlotsLeft`]. It is called on threads of other workers.
    pub(crate) fn new(
        rules: Rules,
        features: fn(&WorkerContext) -> Duties,
        now: Instant,
        wake: Box<dyn Fn() + Send + Sync>,
    ) -> Self {
        let cx = WorkerContext::new(rules, now);
        let mut others: Duties = vec![
            Scheduled::new(SchemaCheck::new()),
            Scheduled::new(Renewer::default()),
            Scheduled::new(Reconciler::default()),
            Scheduled::new(Subscription::default()),
            Scheduled::new(Cancelling::default()),
            Scheduled::new(WindowChecks::default()),
            Scheduled::new(Notifier::default()),
            Scheduled::new(Peers::default()),
            Scheduled::new(BusyKinds::new(&cx)),
            Scheduled::new(StallDetector::default()),
            Scheduled::new(FailureDetector::default()),
        ];
        others.extend(features(&cx));
        others.push(Scheduled::new(Ping));
        let exchanger = Scheduled::new(Exchanger::new(&cx, wake));
        Self {
            cx,
            duties: AllDuties { others, exchanger },
            bookkeeping: Bookkeeping::default(),
            admission: Admission::Closed,
            must_reconnect: false,
            deadline: None,
        }
    }

    /// Takes in an event. [`output`](Self::output) decides what follows from it.
    pub(crate) fn input(&mut self, now: Instant, input: Input) {
        let cx = &mut self.cx;
        if cx.shutdown.is_stopped() {
            return;
        }
        if self.deadline.take().is_some_and(|due| now.saturating_duration_since(due) >= SUSPENDED) {
            cx.connections.was_silent(cx.now, now);
        }
        cx.now = now;
        let mut ended = None;
        match input {
            Input::Tick | Input::SlotsLeft => {}
            Input::Notified(payload) => cx.out.notice(Notice::Notified(payload)),
            Input::Connected(connection, epoch, route) => cx.connections.connected(now, connection, epoch, route),
            Input::Lost(connection, epoch, fault) => ended = cx.connections.lost(now, connection, epoch, fault),
            Input::Reply(id, reply) => ended = cx.connections.replied(now, id, reply),
            Input::Started(id) => cx.runs.handler_started(now, id),
            Input::Finished(id, report) => cx.runs.handler_stopped(now, id, report),
            Input::Asked(id, request) => {
                self.duties.iter().try_fold(request, |request, duty| duty.on_request(cx, id, request));
            }
            Input::Shutdown => cx.shutdown.begin(now, &mut cx.runs, None),
            Input::Abandoned => cx.shutdown.abandon(now, &mut cx.runs),
        }
        self.deliver(ended);
    }

    /// The next thing to do. `None` until something happens again.
    ///
    /// Decisions are made here and not in [`input`](Self::input), so that they see everything that has happened by now.
    pub(crate) fn output(&mut self, now: Instant) -> Option<Output> {
        self.cx.out.next_output().or_else(|| {
            if !self.cx.shutdown.is_stopped() {
                self.cx.now = now;
                self.advance();
                let exchanger = &mut *self.duties.exchanger;
                exchanger.duty.report_shared_slots(&self.cx, exchanger.backs_off(now));
            }
            self.cx.out.next_output()
        })
    }

    /// When to come back even if nothing happens.
    pub(crate) fn deadline(&mut self) -> Option<Instant> {
        let cx = &self.cx;
        let own = cx.soonest(cx.connections.timers().chain(cx.runs.timers()).chain(cx.shutdown.timers(&cx.runs)));
        let all = self.duties.iter().filter_map(|duty| duty.deadline(cx)).chain(own);
        self.deadline = all.min().filter(|_| !cx.shutdown.is_stopped());
        self.deadline
    }

    pub(crate) fn status(&self) -> HealthStatus {
        match self.admission {
            _ if !self.cx.is_running() => HealthStatus::Stopping,
            Admission::Closed => HealthStatus::Starting,
            Admission::Suspended => HealthStatus::Disconnected,
            Admission::Open if self.cx.connections.has_outage() => HealthStatus::Disconnected,
            Admission::Open if self.duties.is_any_failing(&self.cx) => HealthStatus::Failing,
            Admission::Open => HealthStatus::Working,
        }
    }

    /// True if no slot will be free until a handler returns that should have done so, or if slots may be lost.
    pub(crate) fn is_stuck(&self) -> bool {
        self.bookkeeping.is_broken() || self.cx.is_running() && self.cx.runs.has_only_hung_slots(self.cx.now)
    }

    pub(crate) fn remaining(&mut self) -> Remaining {
        let cx = &self.cx;
        let has_statement = self.duties.iter().any(|duty| duty.delays_stop(cx));
        Remaining::new(cx, &self.duties.exchanger.duty, has_statement)
    }

    #[cfg(test)]
    pub(super) fn context(&self) -> &WorkerContext {
        &self.cx
    }

    #[cfg(test)]
    pub(super) fn leak_slot(&mut self) {
        self.cx.runs.leak_slot();
    }

    fn advance(&mut self) {
        self.tick();
        self.bookkeeping.check(&self.cx, &self.duties.exchanger.duty);
        if self.cx.shutdown.is_out_of_time(self.cx.now, &self.cx.runs) {
            self.cx.shutdown.give_up(&mut self.cx.runs);
            self.duties.exchanger.duty.give_up(&self.cx);
            self.route();
            return self.cx.shutdown.stop(&self.cx.runs);
        }
        let cx = &mut self.cx;
        if cx.shutdown.stops_by_itself() && !self.duties.exchanger.delays_stop(cx) {
            let is_quiet = self.admission == Admission::Open && !self.duties.iter().any(|duty| duty.may_find_jobs(cx));
            cx.shutdown.end_drain(cx.now, &mut cx.runs, is_quiet);
            self.route();
        }
        self.start_from_window();
        ConnectionId::ALL.into_iter().for_each(|connection| self.drive(connection));
        let cx = &mut self.cx;
        if !cx.is_running() && cx.runs.is_empty() && !self.duties.iter().any(|duty| duty.delays_stop(cx)) {
            cx.shutdown.stop(&cx.runs);
        }
    }

    fn tick(&mut self) {
        let now = self.cx.now;
        let must_reconnect = std::mem::take(&mut self.must_reconnect);
        for connection in ConnectionId::ALL {
            let ended = if must_reconnect && self.cx.connections.is_up(connection) {
                self.cx.connections.disconnect(now, connection, Fault::connection("the schema is gone"))
            } else {
                self.cx.connections.time_out(now, connection)
            };
            self.deliver(ended);
        }
        self.cx.runs.tick(now);
        self.cx.shutdown.tick(now, &mut self.cx.runs);
        self.duties.iter().for_each(|duty| duty.tick(&self.cx));
        self.route();
    }

    fn start_from_window(&mut self) {
        if self.cx.rules.config.fetch_ahead > 0 {
            let kept_slots = self.duties.exchanger.duty.kept_slots(&self.cx);
            self.cx.runs.start_from_window(self.cx.now, kept_slots);
        }
    }

    /// Connects, or sends the most urgent statement.
    fn drive(&mut self, connection: ConnectionId) {
        let cx = &mut self.cx;
        if !connection.pick([
            true,
            connection == ConnectionId::Second && self.duties.iter().any(|duty| duty.wants_second(cx)),
            self.admission != Admission::Closed,
        ]) {
            return;
        }
        cx.connections.connect(cx.now, connection);
        if cx.connections.is_idle(connection) {
            let admitted = match self.admission {
                Admission::Closed => 1,
                // A worker that stops claims nothing, and has to store its results.
                Admission::Suspended if cx.is_running() => 2,
                Admission::Suspended | Admission::Open => usize::MAX,
            };
            let mut next = self.duties.send(cx, connection, admitted);
            if next.is_none() && self.duties.renew_shares(connection) {
                next = self.duties.send(cx, connection, admitted);
            }
            if let Some((statement, sent)) = next {
                cx.connections.execute(cx.now, connection, statement, sent);
            }
            self.route();
        }
    }

    /// Gives a reply to its duty, which first hears what else has happened.
    fn deliver(&mut self, ended: Option<EndedStatement>) {
        self.route();
        let Some(ended) = ended else { return };
        if let Some(duty) = self.duties.iter().nth(ended.duty) {
            duty.on_end(&self.cx, ended);
        }
        self.route();
    }

    fn route(&mut self) {
        let cx = &mut self.cx;
        while let Some(directive) = cx.out.next_directive() {
            match directive {
                Directive::Notice(notice) => {
                    cx.shutdown.on_notice(&notice);
                    self.duties.iter().for_each(|duty| duty.on_notice(cx, &notice));
                }
                Directive::Admit(admission) => {
                    if std::mem::replace(&mut self.admission, admission) == Admission::Suspended {
                        cx.out.notice(Notice::Rescan);
                    }
                }
                Directive::Reconnect => self.must_reconnect = true,
                Directive::Rank(ranks) => cx.ranks = ranks,
                Directive::Start(sent_at, jobs) => cx.runs.start(cx.now, sent_at, jobs),
                Directive::AddToWindow(sent_at, jobs) => cx.runs.add_to_window(cx.now, sent_at, jobs),
                Directive::WindowChecked(sent_at) => cx.runs.window_checked(cx.now, sent_at),
                Directive::StartRecorded(id) => cx.runs.start_recorded(cx.now, id),
                Directive::WaitRecorded(id) => cx.runs.wait_recorded(id),
                Directive::GiveBack(id) => _ = cx.runs.take_back(id),
                Directive::Cooling(kinds) => cx.runs.set_cooling(cx.now, kinds),
                Directive::Fill(jobs) => cx.runs.fill_batches(cx.now, jobs),
                Directive::StartBatch(kind) => cx.runs.start_batch(cx.now, kind),
                Directive::Cancel(id) => cx.runs.cancel(cx.now, id),
                Directive::Progressed(id) => cx.runs.progressed(id),
                Directive::Confirm(id, confirmation) => cx.runs.confirm(id, confirmation),
                Directive::Settle(result) => self.duties.exchanger.duty.settle(cx, result),
                Directive::Orphan(id) => self.duties.exchanger.duty.release_orphan(cx, id),
                Directive::Row(id, row) => cx.runs.set_row(id, row),
                Directive::ClaimLost(id) => cx.runs.claim_lost(cx.now, id),
                Directive::Fail(error) => cx.shutdown.begin(cx.now, &mut cx.runs, Some(error)),
            }
        }
    }
}
