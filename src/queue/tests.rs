//! The engine in simulated time.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime};

use crate::connection::fault::OutcomeKnown;
use crate::error::ErrorKind;
use crate::features::admin::outcomes::CancelOutcome;
use crate::features::admin::queries::cancel::Cancel;
use crate::features::admin::queries::find::ReadJob;
use crate::features::admin::queries::kinds::{ListPausedKinds, ResumeKind};
use crate::features::admin::queries::touch::{Touch, Touched};
use crate::features::retry::outcomes::RunNowOutcome;
use crate::features::retry::queries::run_now::RunNow;
use crate::handler::queries::signals::{SendSignal, SignalOutcome};
use crate::handler::queries::wake::Woken;
use crate::job::id::RunId;
use crate::job::info::JobStatus;
use crate::job::lost_claim::LostClaim;
use crate::job::submit::{NewJob, NewJobs};
use crate::job::task::Priority;
use crate::queue::queries::stats::CountJobs;
use crate::queue::queries::{CopyJobs, NewId, ReserveIds, ReservedIds};
use crate::schema::check::Version;
use crate::schema::migration::latest;
use crate::schema::setup::{Problem, Setup};
use crate::sql::statement::{AnyStatement, Reply};
use crate::worker::recovery::queries::{Recover, Recovered};

use super::inserting::COPY_FROM;
use super::*;

mod keyed;
mod setup;
mod versions;
mod waiting;

/// Stored JSON has no equality, so tests compare the debug output.
impl PartialEq for Response {
    fn eq(&self, other: &Self) -> bool {
        format!("{self:?}") == format!("{other:?}")
    }
}

fn version(version: i32, compatible_from: i32) -> Version {
    Version { version, compatible_from, at: SystemTime::UNIX_EPOCH, installed_at: SystemTime::UNIX_EPOCH }
}

/// An engine with its clock, its answers and the statement in flight.
struct TestQueue {
    engine: QueueEngine,
    now: Instant,
    epoch: Epoch,
    /// Only a notification follows another statement.
    in_flight: VecDeque<(StatementId, AnyStatement)>,
    answers: BTreeMap<CallId, Result<Response, Error>>,
    connects: usize,
    takes_standby: bool,
    events: Vec<Event>,
    stopped: bool,
    /// What each check of the setup finds. These are answered at once.
    problems: Vec<Problem>,
    setup_checks: usize,
    /// With this, each check of the version is answered at once, too.
    version: Option<Version>,
    version_checks: usize,
}

impl TestQueue {
    fn new() -> Self {
        Self::with(QueueSettings::default())
    }

    fn with(settings: QueueSettings) -> Self {
        #[expect(clippy::disallowed_methods, reason = "the simulated clock has to start somewhere")]
        let now = Instant::now();
        Self {
            engine: QueueEngine::new("venturi".into(), settings, BatchSize::default(), 1, now),
            now,
            epoch: 0,
            in_flight: VecDeque::new(),
            answers: BTreeMap::new(),
            connects: 0,
            takes_standby: false,
            events: Vec::new(),
            stopped: false,
            problems: Vec::new(),
            setup_checks: 0,
            version: None,
            version_checks: 0,
        }
    }

    /// Connected, and the schema checked.
    fn ready() -> Self {
        Self::ready_with(QueueSettings::default())
    }

    fn ready_with(settings: QueueSettings) -> Self {
        let mut queue = Self::with(settings);
        queue.version = Some(version(latest(), 1));
        queue.tell(QueueInput::Call(0, Request::Probe));
        queue.tell(QueueInput::Connected(queue.epoch, Route::Direct));
        assert_eq!(queue.answers.remove(&0).unwrap().unwrap(), Response::Ready);
        queue
    }

    fn tell(&mut self, input: QueueInput) {
        self.engine.input(self.now, input);
        self.drain();
    }

    fn drain(&mut self) {
        while let Some(output) = self.engine.output(self.now) {
            match output {
                QueueOutput::Connect(epoch) => {
                    self.epoch = epoch;
                    self.connects += 1;
                }
                QueueOutput::ConnectToStandby(epoch) => {
                    assert_eq!(epoch, self.epoch);
                    self.takes_standby = true;
                }
                QueueOutput::Disconnect => self.in_flight.clear(),
                QueueOutput::Execute(id, statement, _) if statement.is::<CheckSetup>() => {
                    self.setup_checks += 1;
                    let version_fits = self.version.is_none_or(|it| it.check(false).is_ok());
                    let reply = Reply::new::<CheckSetup>(Setup { problems: self.problems.clone(), version_fits });
                    self.engine.input(self.now, QueueInput::Reply(id, Ok(reply)));
                }
                QueueOutput::Execute(id, statement, _) if statement.is::<CheckVersion>() && self.version.is_some() => {
                    self.version_checks += 1;
                    let reply = Reply::new::<CheckVersion>(self.version.unwrap());
                    self.engine.input(self.now, QueueInput::Reply(id, Ok(reply)));
                }
                QueueOutput::Execute(id, statement, _) => {
                    let follows = statement.is::<Notify>() && self.in_flight.len() == 1;
                    assert!(
                        self.in_flight.is_empty() || follows,
                        "one statement in flight, and perhaps its notification"
                    );
                    self.in_flight.push_back((id, statement));
                }
                QueueOutput::Answer(id, answer) => {
                    assert!(self.answers.insert(id, answer).is_none(), "one answer a call")
                }
                QueueOutput::Observe(event) => self.events.push(event),
                QueueOutput::Stopped => self.stopped = true,
            }
        }
    }

    fn enqueue(&mut self, id: CallId, delay: f64) {
        self.tell(QueueInput::Call(id, Request::Enqueue(NewJobs::new(vec![job("a", delay)]))));
    }

    fn enqueue_many(&mut self, id: CallId, count: usize) {
        let rows = (0..count).map(|_| job("a", 0.0)).collect();
        self.tell(QueueInput::Call(id, Request::Enqueue(NewJobs::new(rows))));
    }

    /// Returns the reserved ids for a call that is copied.
    fn reserve(&mut self) {
        let ReserveIds(count) = *self.sent().get::<ReserveIds>().unwrap();
        self.reply(Reply::new::<ReserveIds>(ReservedIds { ids: (1..=i64::from(count)).collect(), at: 0 }));
    }

    /// Returns the reply to a COPY.
    fn copy(&mut self) {
        let copy = self.sent().get::<CopyJobs>().unwrap();
        let ids = copy.numbers.ids.iter().map(|id| NewId { id: *id, due_in: None }).collect();
        self.reply(Reply::new::<InsertJobs>(ids));
    }

    fn cut(&mut self) {
        self.tell(QueueInput::Lost(self.epoch, Fault::connection("cut")));
        self.in_flight.clear();
    }

    fn connect_again(&mut self) {
        self.pass(Duration::from_secs(1));
        self.tell(QueueInput::Connected(self.epoch, Route::Direct));
    }

    fn sent(&self) -> &AnyStatement {
        &self.in_flight.front().expect("a statement is in flight").1
    }

    fn rows(&self) -> usize {
        let enqueue = self.sent().get::<InsertJobs>().unwrap();
        enqueue.len()
    }

    fn reply(&mut self, reply: Reply) {
        let (id, _) = self.in_flight.pop_front().expect("a statement is in flight");
        self.tell(QueueInput::Reply(id, Ok(reply)));
    }

    fn store(&mut self) {
        let enqueue = self.sent().get::<InsertJobs>().unwrap();
        let jobs = enqueue.calls.iter().flat_map(NewJobs::rows);
        let ids = (1..).zip(jobs).map(|(id, job)| NewId { id, due_in: Some(job.delay) }).collect();
        self.reply(Reply::new::<InsertJobs>(ids));
    }

    /// Refuses the first statement in flight. If that stores jobs, the notification behind them still gets its answer.
    fn refuse(&mut self, kind: FaultKind) {
        let (id, refused) = self.in_flight.pop_front().expect("a statement is in flight");
        let fault = Fault { kind, outcome: OutcomeKnown::NotDone, ..Fault::connection("refused") };
        self.tell(QueueInput::Reply(id, Err(fault)));
        if refused.is::<InsertJobs>() && !self.in_flight.is_empty() {
            self.reply(Reply::new::<Notify>(true));
        }
    }

    fn pass(&mut self, time: Duration) {
        self.now += time;
        self.tell(QueueInput::Tick);
    }

    fn told(&self, id: CallId) -> String {
        self.answers[&id].as_ref().unwrap_err().to_string()
    }

    fn failure(&self, id: CallId) -> ErrorKind {
        self.answers[&id].as_ref().unwrap_err().kind()
    }
}

fn job(kind: &str, delay: f64) -> NewJob {
    let payload = serde_json::value::to_raw_value(&1).unwrap();
    NewJob { delay, ..NewJob::new(kind.to_owned().into(), Priority::Normal, payload) }
}

#[test]
fn calls_that_come_while_a_statement_is_in_flight_share_the_next() {
    let mut queue = TestQueue::ready();
    queue.enqueue(1, 0.0);
    assert_eq!(queue.rows(), 1, "a single call is sent at once");
    for id in 2..=5 {
        queue.enqueue(id, 0.0);
    }
    queue.store();
    queue.reply(Reply::new::<Notify>(true));
    assert_eq!(queue.rows(), 4);
}

#[test]
fn a_call_is_answered_when_its_notification_has_been_sent() {
    let mut queue = TestQueue::ready();
    queue.enqueue(1, 0.0);
    queue.store();
    assert!(queue.answers.is_empty());
    assert!(matches!(queue.sent().get::<Notify>(), Some(notify) if notify.payload == "v1;a;0"));
    queue.reply(Reply::new::<Notify>(true));
    assert_eq!(queue.answers[&1].as_ref().unwrap(), &Response::Enqueued(vec![1]));
}

#[test]
fn new_jobs_and_their_notification_are_sent_together() {
    let mut queue = TestQueue::ready();
    queue.enqueue(1, 0.0);
    assert!(matches!(queue.in_flight[1].1.get::<Notify>(), Some(it) if it.has_lot && it.payload == "v1;a;0"));
    queue.store();
    queue.reply(Reply::new::<Notify>(true));
    queue.enqueue_many(2, 3);
    assert!(queue.in_flight[1].1.get::<Notify>().unwrap().has_lot);
    queue.store();
    queue.reply(Reply::new::<Notify>(true));
    queue.enqueue_many(3, 17);
    assert!(!queue.in_flight[1].1.get::<Notify>().unwrap().has_lot);
}

#[test]
fn behind_a_pooler_a_few_jobs_are_announced_with_a_lot() {
    for (jobs, has_lot) in [(16, true), (17, false)] {
        let mut queue = TestQueue::ready_with(QueueSettings { pooled: true, ..QueueSettings::default() });
        queue.enqueue_many(1, jobs);
        queue.store();
        assert_eq!(queue.sent().get::<Notify>().unwrap().has_lot, has_lot);
    }
}

#[test]
fn a_notification_follows_the_answer_if_it_depends_on_it_or_if_there_is_a_pooler() {
    let mut queue = TestQueue::ready();
    queue.enqueue(1, 1.0);
    assert_eq!(queue.in_flight.len(), 1);
    let mut queue = TestQueue::ready_with(QueueSettings { pooled: true, ..QueueSettings::default() });
    queue.enqueue(1, 0.0);
    assert_eq!(queue.in_flight.len(), 1);
    queue.store();
    assert!(queue.sent().is::<Notify>());
}

#[test]
fn once_the_server_has_accepted_a_notification_calls_do_not_wait_for_theirs() {
    let mut queue = TestQueue::ready();
    queue.enqueue(1, 0.0);
    queue.store();
    assert!(queue.answers.is_empty(), "the server may refuse it");
    queue.reply(Reply::new::<Notify>(true));
    queue.enqueue(2, 0.0);
    queue.store();
    assert!(queue.answers[&2].is_ok());
    queue.enqueue(3, 0.0);
    assert!(queue.sent().is::<Notify>(), "the next statement waits for it");
    queue.reply(Reply::new::<Notify>(true));
    assert_eq!(queue.rows(), 1);
}

#[test]
fn a_large_job_is_sent_together_with_its_notification_and_its_call_waits_for_both() {
    let mut queue = TestQueue::ready();
    for call in 1..=2 {
        let payload = serde_json::value::to_raw_value(&"x".repeat(100_000)).unwrap();
        let large = NewJob::new("mail".into(), Priority::Normal, payload);
        queue.tell(QueueInput::Call(call, Request::Enqueue(NewJobs::new(vec![large]))));
        assert_eq!(queue.in_flight.len(), 2);
        queue.store();
        assert!(!queue.answers.contains_key(&call), "the program could end before it has sent the notification");
        queue.reply(Reply::new::<Notify>(true));
        assert!(queue.answers[&call].is_ok() && queue.in_flight.is_empty());
    }
}

#[test]
fn a_refused_notification_is_sent_once_more_to_all_workers() {
    let mut queue = TestQueue::ready();
    queue.enqueue(1, 0.0);
    queue.store();
    queue.enqueue(2, 0.0);
    assert!(matches!(queue.sent().get::<Notify>(), Some(notify) if !notify.keys.is_empty()));
    queue.refuse(FaultKind::Statement);
    assert!(
        matches!(queue.sent().get::<Notify>(), Some(Notify { payload, keys, .. }) if payload == "v1;a;0" && keys.is_empty())
    );
    assert!(queue.answers.is_empty(), "the caller waits for that");
    queue.refuse(FaultKind::Statement);
    assert_eq!(queue.answers[&1].as_ref().unwrap(), &Response::Enqueued(vec![1]));
    assert_eq!(queue.rows(), 1, "the next call had to wait in line, no longer");
}

#[test]
fn observers_get_an_event_for_each_stored_job_and_for_the_connection() {
    let mut queue = TestQueue::ready_with(QueueSettings { observed: true, ..QueueSettings::default() });
    assert_eq!(queue.events, [Event::LinkUp { link: "queue" }]);
    queue.enqueue(1, 0.0);
    assert_eq!(queue.events.len(), 1, "not before");
    queue.store();
    assert_eq!(queue.events.pop(), Some(Event::Enqueued { job: 1.into(), kind: "a".into() }));
    queue.tell(QueueInput::Lost(queue.epoch, Fault::connection("cut")));
    assert!(matches!(queue.events.pop(), Some(Event::LinkLost { link: "queue", .. })));
}

#[test]
fn a_scheduled_job_is_announced_with_its_time() {
    let mut queue = TestQueue::ready();
    queue.enqueue(1, 1.5);
    queue.store();
    assert!(matches!(queue.sent().get::<Notify>(), Some(notify) if notify.payload == "v1;a;1500"));
}

#[test]
fn ready_and_scheduled_jobs_of_one_insert_are_announced_apart() {
    let mut queue = TestQueue::ready();
    let jobs = vec![job("a", 0.0), job("a", 2.0), job("b", 1.5)];
    queue.tell(QueueInput::Call(1, Request::Enqueue(NewJobs::new(jobs))));
    queue.store();
    for payload in ["v1;a;0", "v1;a,b;1500"] {
        assert!(queue.answers.is_empty(), "the program may end when it has its result");
        assert_eq!(notified(&queue), payload);
        queue.reply(Reply::new::<Notify>(true));
    }
    assert!(queue.answers[&1].is_ok() && queue.in_flight.is_empty());
}

#[test]
fn a_job_whose_reply_was_lost_is_reported_as_unknown_and_not_stored_again() {
    let mut queue = TestQueue::ready();
    queue.enqueue(1, 0.0);
    queue.tell(QueueInput::Lost(queue.epoch, Fault::connection("cut")));
    assert_eq!(queue.failure(1), ErrorKind::Unknown);
    queue.in_flight.clear();
    queue.enqueue(2, 0.0);
    queue.pass(Duration::from_secs(1));
    queue.tell(QueueInput::Connected(queue.epoch, Route::Direct));
    assert_eq!(queue.rows(), 1);
}

#[test]
fn a_job_that_was_never_sent_is_sent_over_the_next_connection() {
    let mut queue = TestQueue::ready();
    queue.enqueue(1, 0.0);
    let (id, _) = queue.in_flight.pop_front().unwrap();
    queue.tell(QueueInput::Reply(id, Err(Fault::connection("closed").not_sent())));
    assert!(queue.answers.is_empty());
    queue.pass(Duration::from_secs(1));
    queue.tell(QueueInput::Connected(queue.epoch, Route::Direct));
    queue.store();
    queue.reply(Reply::new::<Notify>(true));
    assert!(queue.answers[&1].is_ok());
}

#[test]
fn a_job_that_could_not_be_sent_in_time_is_reported_as_not_enqueued() {
    let mut queue = TestQueue::ready();
    queue.tell(QueueInput::Lost(queue.epoch, Fault::connection("cut")));
    queue.enqueue(1, 0.0);
    for _ in 0..11 {
        queue.pass(Duration::from_secs(1));
        queue.tell(QueueInput::Lost(queue.epoch, Fault::connection("refused")));
    }
    assert_eq!(queue.failure(1), ErrorKind::NotEnqueued);
    assert!(queue.told(1).contains("could not be reached in time (refused)"), "{}", queue.told(1));
}

#[test]
fn a_job_that_the_server_refused_until_the_timeout_is_reported_with_the_servers_message() {
    let mut queue = TestQueue::ready();
    for (id, has_key) in [(1, false), (2, true)] {
        if has_key {
            queue.enqueue_keyed(id, "k");
        } else {
            queue.enqueue(id, 0.0);
        }
        while !queue.answers.contains_key(&id) {
            if !queue.in_flight.is_empty() {
                queue.refuse(FaultKind::Transient);
            }
            queue.pass(Duration::from_secs(1));
        }
        assert_eq!(queue.failure(id), ErrorKind::NotEnqueued);
        assert!(queue.told(id).contains("did not accept it in time (refused)"), "{}", queue.told(id));
    }
}

#[test]
fn one_refused_job_does_not_take_its_neighbours_along() {
    let mut queue = TestQueue::ready();
    queue.enqueue(1, 0.0);
    for id in 2..=4 {
        queue.enqueue(id, 0.0);
    }
    queue.store();
    queue.reply(Reply::new::<Notify>(true));
    queue.refuse(FaultKind::Statement);
    let mut outcomes = Vec::new();
    for id in 2..=4 {
        assert_eq!(queue.rows(), 1);
        if id == 3 {
            queue.refuse(FaultKind::Statement);
        } else {
            queue.store();
            queue.reply(Reply::new::<Notify>(true));
        }
        outcomes.push(queue.answers[&id].is_ok());
    }
    assert_eq!(outcomes, [true, false, true]);
    assert_eq!(queue.failure(3), ErrorKind::Database);
}

#[test]
fn an_error_that_waiting_does_not_solve_is_not_retryable() {
    let rows = |count: usize| Request::Enqueue(NewJobs::new((0..count).map(|_| job("a", 0.0)).collect()));
    for (fault, kind) in [
        (FaultKind::Fatal(ErrorKind::Permission), ErrorKind::Permission),
        (FaultKind::Fatal(ErrorKind::SchemaMissing), ErrorKind::SchemaMissing),
        (FaultKind::Statement, ErrorKind::Database),
    ] {
        let mut queue = TestQueue::ready();
        queue.tell(QueueInput::Call(1, rows(1)));
        queue.refuse(fault);
        queue.tell(QueueInput::Call(2, rows(COPY_FROM)));
        queue.refuse(fault);
        queue.tell(QueueInput::Call(3, rows(COPY_FROM)));
        queue.reserve();
        queue.refuse(fault);
        queue.enqueue_keyed(4, "k");
        queue.refuse(fault);
        for id in 1..=4 {
            let error = queue.answers[&id].as_ref().unwrap_err();
            assert_eq!((error.kind(), error.is_retryable()), (kind, false), "{id}");
            assert!(error.to_string().starts_with("the job was not enqueued: refused"), "{error}");
        }
    }
}

#[test]
fn a_server_that_is_busy_is_asked_again_a_little_later() {
    let mut queue = TestQueue::ready();
    queue.enqueue(1, 0.0);
    queue.refuse(FaultKind::Transient);
    assert!(queue.in_flight.is_empty() && queue.answers.is_empty());
    queue.pass(Duration::from_millis(200));
    queue.store();
    queue.reply(Reply::new::<Notify>(true));
    assert!(queue.answers[&1].is_ok());
}

#[test]
fn a_hung_server_is_given_up_and_the_call_is_answered() {
    let mut queue = TestQueue::ready();
    queue.enqueue(1, 0.0);
    queue.pass(Duration::from_secs(13));
    assert_eq!(queue.failure(1), ErrorKind::Unknown);
}

#[test]
fn a_wrong_password_is_reported_at_once() {
    let mut queue = TestQueue::new();
    queue.tell(QueueInput::Call(1, Request::Probe));
    queue.enqueue(2, 0.0);
    let fault = Fault { kind: FaultKind::Fatal(ErrorKind::Authentication), ..Fault::connection("no") };
    queue.tell(QueueInput::Lost(queue.epoch, fault));
    assert_eq!((queue.failure(1), queue.failure(2)), (ErrorKind::Authentication, ErrorKind::Authentication));
}

#[test]
fn an_unusable_schema_is_reported_once_and_the_queue_ends_with_its_handle() {
    let mut queue = TestQueue::new();
    queue.tell(QueueInput::Call(1, Request::Probe));
    queue.tell(QueueInput::Connected(queue.epoch, Route::Direct));
    queue.reply(Reply::new::<CheckVersion>(Version {
        version: latest() + 1,
        compatible_from: latest() + 1,
        at: SystemTime::UNIX_EPOCH,
        installed_at: SystemTime::UNIX_EPOCH,
    }));
    assert_eq!(queue.failure(1), ErrorKind::SchemaTooNew);
    assert!(queue.in_flight.is_empty(), "no call waits, so no statement is sent");
    queue.tell(QueueInput::Closed);
    assert!(queue.stopped);
}

#[test]
fn a_missing_schema_is_checked_again_only_for_the_next_call() {
    let mut queue = TestQueue::new();
    queue.tell(QueueInput::Call(1, Request::Probe));
    queue.tell(QueueInput::Connected(queue.epoch, Route::Direct));
    queue.refuse(FaultKind::Fatal(ErrorKind::SchemaMissing));
    assert_eq!(queue.failure(1), ErrorKind::SchemaMissing);
    queue.pass(Duration::from_secs(60));
    assert!(queue.in_flight.is_empty());
    queue.enqueue(2, 0.0);
    queue.reply(Reply::new::<CheckVersion>(Version {
        version: latest(),
        compatible_from: 1,
        at: SystemTime::UNIX_EPOCH,
        installed_at: SystemTime::UNIX_EPOCH,
    }));
    assert_eq!(queue.rows(), 1);
}

#[test]
fn an_unused_queue_does_not_connect_again() {
    let mut queue = TestQueue::ready();
    let before = queue.connects;
    queue.tell(QueueInput::Lost(queue.epoch, Fault::connection("restarted")));
    queue.pass(Duration::from_secs(60));
    assert_eq!((queue.connects, queue.engine.deadline()), (before, None));
}

#[test]
fn waiting_calls_are_done_after_the_last_handle_is_dropped() {
    let mut queue = TestQueue::ready();
    queue.enqueue(1, 0.0);
    queue.tell(QueueInput::Closed);
    assert!(!queue.stopped);
    queue.store();
    queue.reply(Reply::new::<Notify>(true));
    assert!(queue.stopped && queue.answers[&1].is_ok());
}

#[test]
fn expired_claims_are_recovered_pass_by_pass_with_their_failures_counted() {
    let mut queue = TestQueue::ready();
    queue.tell(QueueInput::Call(1, Request::RecoverStale));
    let stale = |failure_count| LostClaim {
        resets: false,
        was_suspect: false,
        id: RunId { job: 7, run: 1 },
        kind: "a".into(),
        failure_count,
        claimed_by: "gone:1:x".into(),
        found_at: SystemTime::UNIX_EPOCH,
        policy: Default::default(),
    };
    assert!(queue.sent().is::<Stale>());
    queue.reply(Reply::new::<Stale>(vec![stale(0), stale(19)]));
    let Recover { rows } = queue.sent().get().unwrap();

    assert!(rows[0].delay > 0.0 && !rows[0].dead, "never at once: a crash must not be repeated at once");
    assert!(rows[1].dead, "the twentieth failure is the last");

    let recovered = |status| Recovered {
        id: RunId { job: 7, run: 1 },
        kind: "a".into(),
        status,
        delay: 0.5,
        vacated: None,
        parent: None,
    };
    let statuses = [JobStatus::Pending, JobStatus::Dead, JobStatus::Cancelled];
    queue.reply(Reply::new::<Recover>(statuses.map(recovered).into()));
    queue.reply(Reply::new::<Stale>(Vec::new()));
    queue.reply(Reply::new::<Notify>(true));
    let done = RecoveredStale { repended: 1, dead: 1, cancelled: 1 };
    assert_eq!(queue.answers[&1].as_ref().unwrap(), &Response::Recovered(done));
    let told = queue.events.iter().filter_map(|event| match event {
        Event::Recovered { status, .. } => Some(*status),
        _ => None,
    });
    assert_eq!(told.collect::<Vec<_>>(), statuses);
}

#[test]
fn a_recovery_without_jobs_sends_no_notification() {
    let mut queue = TestQueue::ready();
    queue.tell(QueueInput::Call(1, Request::RecoverStale));
    queue.reply(Reply::new::<Stale>(Vec::new()));
    assert!(queue.in_flight.is_empty());
    assert_eq!(queue.answers[&1].as_ref().unwrap(), &Response::Recovered(RecoveredStale::default()));
}

#[test]
fn many_rows_are_copied_under_numbers_that_were_reserved() {
    let mut queue = TestQueue::ready();
    queue.enqueue_many(1, COPY_FROM);
    queue.reserve();
    queue.copy();
    assert!(queue.sent().is::<Notify>());
    queue.reply(Reply::new::<Notify>(true));
    let Response::Enqueued(ids) = queue.answers[&1].as_ref().unwrap() else { panic!() };
    assert_eq!((ids.len(), ids[0], ids.is_sorted()), (COPY_FROM, 1, true));
}

#[test]
fn a_copy_shares_nothing_with_the_calls_around_it_and_keeps_its_position() {
    let mut queue = TestQueue::ready();
    queue.enqueue(1, 0.0);
    queue.enqueue(2, 0.0);
    queue.enqueue_many(3, COPY_FROM);
    queue.enqueue(4, 0.0);
    for rows in [1, 1] {
        assert_eq!(queue.rows(), rows);
        queue.store();
        queue.reply(Reply::new::<Notify>(true));
    }
    queue.reserve();
    queue.copy();
    queue.reply(Reply::new::<Notify>(true));
    assert_eq!(queue.rows(), 1);
}

#[test]
fn a_copy_whose_reply_was_lost_is_unknown_and_lost_numbers_are_not() {
    let mut queue = TestQueue::ready();
    queue.enqueue_many(1, COPY_FROM);
    queue.cut();
    assert!(queue.answers.is_empty(), "only numbers were asked for");
    queue.connect_again();
    queue.reserve();
    queue.cut();
    assert_eq!(queue.failure(1), ErrorKind::Unknown);
    queue.connect_again();
    assert!(queue.in_flight.is_empty(), "it is not stored again");
}

#[test]
fn a_copy_that_is_refused_for_now_is_copied_under_new_numbers() {
    let mut queue = TestQueue::ready();
    queue.enqueue_many(1, COPY_FROM);
    queue.reserve();
    queue.refuse(FaultKind::Transient);
    queue.pass(Duration::from_millis(200));
    queue.reserve();
    queue.refuse(FaultKind::Statement);
    assert_eq!(queue.failure(1), ErrorKind::Database);
}

#[test]
fn waiting_calls_hold_no_more_memory_than_the_limit() {
    let mut queue = TestQueue::ready_with(QueueSettings { max_waiting: 10_000, ..QueueSettings::default() });
    queue.cut();
    for id in 1..=100 {
        queue.enqueue(id, 0.0);
    }
    let refused: Vec<CallId> = queue.answers.keys().copied().collect();
    assert!(refused.len() > 60 && refused.is_sorted() && refused.ends_with(&[100]), "{refused:?}");
    assert!(refused.iter().all(|id| queue.failure(*id) == ErrorKind::Overloaded));
    queue.connect_again();
    queue.store();
    queue.reply(Reply::new::<Notify>(true));
    assert_eq!(queue.answers.values().filter(|answer| answer.is_ok()).count(), 100 - refused.len());
    queue.enqueue(101, 0.0);
    assert_eq!(queue.rows(), 1, "there is capacity again");
}

#[test]
fn a_call_of_any_size_is_accepted_when_no_other_waits() {
    let mut queue = TestQueue::ready_with(QueueSettings { max_waiting: 0, ..QueueSettings::default() });
    queue.enqueue_many(1, 50);
    queue.enqueue(2, 0.0);
    assert_eq!((queue.rows(), queue.answers.len()), (50, 0), "one is on its way, one waits");
    queue.enqueue(3, 0.0);
    assert_eq!(queue.failure(3), ErrorKind::Overloaded);
}

#[test]
fn a_call_waits_until_the_queues_timeout() {
    let mut queue =
        TestQueue::ready_with(QueueSettings { timeout: Duration::from_millis(300), ..QueueSettings::default() });
    queue.cut();
    queue.enqueue(1, 0.0);
    queue.pass(Duration::from_millis(299));
    assert!(queue.answers.is_empty());
    queue.pass(Duration::from_millis(1));
    assert_eq!(queue.failure(1), ErrorKind::NotEnqueued);
}

#[test]
fn a_queue_without_notifications_answers_at_the_commit() {
    let mut queue = TestQueue::ready_with(QueueSettings { notify: false, ..QueueSettings::default() });
    queue.enqueue(1, 0.0);
    queue.store();
    assert!(queue.answers[&1].is_ok() && queue.in_flight.is_empty());
}

fn inquire(queue: &mut TestQueue, id: CallId, inquiry: AnyStatement) {
    queue.tell(QueueInput::Call(id, Request::Inquire(inquiry)));
}

fn cancel(patient: bool) -> AnyStatement {
    Cancel(Touch {
        ids: vec![7],
        statuses: vec![JobStatus::Pending, JobStatus::Claimed],
        runs: Vec::new(),
        patient,
        by: None,
    })
    .into()
}

fn cancelled(answer: Touched<CancelOutcome>) -> Reply {
    Reply::new::<Cancel>(vec![(7, answer)])
}

fn notified(queue: &TestQueue) -> &str {
    let notify = queue.sent().get::<Notify>().unwrap();
    &notify.payload
}

#[test]
fn the_cancel_of_a_running_job_returns_when_its_worker_trusts_no_earlier_reply() {
    let mut queue = TestQueue::ready();
    inquire(&mut queue, 1, cancel(true));
    queue.reply(cancelled(Touched::Outcome(CancelOutcome::Requested, None)));
    queue.reply(Reply::new::<Notify>(true));
    inquire(&mut queue, 2, cancel(true));
    queue.reply(cancelled(Touched::Outcome(CancelOutcome::Cancelled, None)));
    queue.tell(QueueInput::Closed);
    assert!(queue.answers.keys().eq(&[2]) && !queue.stopped, "other calls don't wait");
    queue.now += crate::limits::CONFIRMED_FOR;
    assert_eq!(queue.engine.deadline(), Some(queue.now));
    queue.tell(QueueInput::Tick);
    assert!(queue.answers[&1].is_ok() && queue.stopped);
}

#[test]
fn an_admin_statement_is_sent_between_the_inserts() {
    let mut queue = TestQueue::ready();
    queue.enqueue(1, 0.0);
    inquire(&mut queue, 2, ReadJob(7).into());
    queue.enqueue(3, 0.0);
    queue.store();
    queue.reply(Reply::new::<Notify>(true));
    assert!(matches!(queue.sent().get::<ReadJob>(), Some(ReadJob(7))));
    queue.reply(Reply::new::<ReadJob>(None));
    assert!(matches!(&queue.answers[&2], Ok(Response::Found(job)) if job.get::<ReadJob>().unwrap().is_none()));
    assert_eq!(queue.rows(), 1, "and the next insert goes on");
}

#[test]
fn workers_are_notified_before_an_admin_call_is_answered() {
    let mut queue = TestQueue::ready();
    inquire(&mut queue, 1, cancel(true));
    queue.reply(cancelled(Touched::Outcome(CancelOutcome::Requested, None)));
    assert!(queue.answers.is_empty());
    assert_eq!(notified(&queue), "v1;*;3153600000000;cancel=7");
    queue.now += crate::limits::CONFIRMED_FOR;
    queue.tell(QueueInput::Tick);
    assert!(queue.answers.is_empty());
    queue.reply(Reply::new::<Notify>(true));
    assert!(queue.answers[&1].is_ok());
    inquire(&mut queue, 2, ResumeKind("a".into()).into());
    queue.reply(Reply::new::<ResumeKind>(true));
    assert_eq!(notified(&queue), "v1;a;0");
    queue.reply(Reply::new::<Notify>(true));
    let touch =
        Touch { ids: vec![7, 8], statuses: vec![JobStatus::Pending], runs: Vec::new(), patient: false, by: None };
    inquire(&mut queue, 4, RunNow::new(touch).into());
    queue.reply(Reply::new::<RunNow>(vec![
        (7, Touched::Outcome(RunNowOutcome::Ready, Some("b".into()))),
        (8, Touched::Outcome(RunNowOutcome::Running, None)),
    ]));
    assert_eq!(notified(&queue), "v1;b;0");
    queue.reply(Reply::new::<Notify>(true));
    inquire(&mut queue, 3, cancel(true));
    queue.reply(cancelled(Touched::Outcome(CancelOutcome::Cancelled, None)));
    assert!(queue.answers[&3].is_ok(), "no worker needs to know of a job that was only pending");
    inquire(&mut queue, 5, cancel(true));
    queue.reply(cancelled(Touched::Outcome(CancelOutcome::Cancelled, Some("b".into()))));
    assert_eq!(notified(&queue), "v1;b;0", "the next job of its lane may start");
}

#[test]
fn a_job_that_waits_is_woken_before_a_call_is_answered() {
    let mut queue = TestQueue::ready();
    inquire(&mut queue, 1, cancel(true));
    queue.reply(Reply::new::<Cancel>(vec![
        (7, Touched::Outcome(CancelOutcome::Cancelled, None)),
        (5, Touched::MayGoOn),
    ]));
    assert!(matches!(queue.sent().get::<Wake>(), Some(wake) if wake.jobs == [5]), "{:?}", queue.sent());
    queue.reply(Reply::new::<Wake>(Woken { kinds: vec!["parent".into()], ..Woken::default() }));
    assert_eq!(notified(&queue), "v1;parent;0");
    queue.reply(Reply::new::<Notify>(true));
    assert!(queue.answers[&1].is_ok());
    let (name, value) = ("paid".into(), serde_json::value::to_raw_value(&1).unwrap());
    let signal = SendSignal { job: Some(5), kinds: Vec::new(), key: None, name, value, is_pushed: false, id: None };
    inquire(&mut queue, 2, signal.clone().into());
    queue.reply(Reply::new::<SendSignal>((SignalOutcome::Sent, Some(5))));
    queue.reply(Reply::new::<Wake>(Woken::default()));
    assert!(queue.answers[&2].is_ok(), "the job does not wait for it yet");
    inquire(&mut queue, 3, signal.into());
    queue.reply(Reply::new::<SendSignal>((SignalOutcome::Sent, Some(5))));
    queue.refuse(FaultKind::Transient);
    assert!(queue.answers[&3].is_ok(), "a worker finds the job");
}

#[test]
fn a_busy_row_is_tried_again_and_other_calls_go_first() {
    let mut queue = TestQueue::ready();
    inquire(&mut queue, 1, cancel(true));
    queue.reply(cancelled(Touched::Busy));
    assert!(queue.in_flight.is_empty());
    queue.enqueue(2, 0.0);
    queue.store();
    queue.reply(Reply::new::<Notify>(true));
    assert!(queue.answers[&2].is_ok());
    queue.pass(Duration::from_millis(60));
    queue.reply(cancelled(Touched::Outcome(CancelOutcome::AlreadyFinished, None)));
    assert!(queue.answers[&1].is_ok());
    inquire(&mut queue, 3, cancel(false));
    queue.reply(cancelled(Touched::Busy));
    assert!(queue.answers[&3].is_ok(), "for many at once busy is an answer");
}

#[test]
fn a_row_that_stays_busy_is_given_up_at_the_deadline() {
    let mut queue = TestQueue::ready();
    inquire(&mut queue, 1, cancel(true));
    for _ in 0..300 {
        if !queue.in_flight.is_empty() {
            queue.reply(cancelled(Touched::Busy));
        }
        queue.pass(Duration::from_millis(50));
    }
    assert_eq!(queue.failure(1), ErrorKind::Unavailable);
    queue.tell(QueueInput::Closed);
    assert!(queue.stopped);
}

#[test]
fn after_a_lost_answer_a_read_is_repeated_and_a_write_is_not() {
    let mut queue = TestQueue::ready();
    inquire(&mut queue, 1, CountJobs.into());
    inquire(&mut queue, 2, cancel(true));
    let lose = |queue: &mut TestQueue| {
        queue.in_flight.clear();
        queue.tell(QueueInput::Lost(queue.epoch, Fault::connection("cut")));
        queue.pass(Duration::from_secs(1));
        queue.tell(QueueInput::Connected(queue.epoch, Route::Direct));
    };
    lose(&mut queue);
    assert!(queue.sent().is::<CountJobs>());
    queue.reply(Reply::new::<ListPausedKinds>(Vec::new()));
    lose(&mut queue);
    assert_eq!(queue.failure(2), ErrorKind::Unknown);
    assert!(!queue.answers[&2].as_ref().unwrap_err().is_retryable());
}

#[test]
fn a_write_that_was_certainly_not_done_is_tried_again_until_its_deadline() {
    let mut queue = TestQueue::ready();
    inquire(&mut queue, 1, cancel(true));
    queue.refuse(FaultKind::Transient);
    queue.pass(Duration::from_secs(1));
    queue.refuse(FaultKind::Transient);
    queue.pass(Duration::from_secs(10));
    assert_eq!(queue.failure(1), ErrorKind::Unavailable);
    inquire(&mut queue, 2, cancel(true));
    queue.refuse(FaultKind::Statement);
    assert_eq!(queue.failure(2), ErrorKind::Database);
}

#[test]
fn a_queue_that_found_only_standbys_waits_for_no_primary_until_it_has_found_one() {
    let mut queue = TestQueue::ready_with(QueueSettings { reading: true, notify: false, ..QueueSettings::default() });
    let refuse = |queue: &mut TestQueue| {
        let (id, _) = queue.in_flight.pop_front().expect("a statement is in flight");
        queue.tell(QueueInput::Reply(id, Err(Fault::takes_no_writes())));
    };
    queue.enqueue(1, 0.0);
    refuse(&mut queue);
    assert_eq!(queue.failure(1), ErrorKind::ReadOnly);
    assert!(queue.told(1).ends_with("connect to the primary"), "{}", queue.told(1));
    queue.enqueue(2, 0.0);
    queue.connect_again();
    queue.store();
    assert!(queue.answers[&2].is_ok());
    queue.enqueue(3, 0.0);
    refuse(&mut queue);
    assert!(!queue.answers.contains_key(&3), "it may have moved");
    queue.connect_again();
    queue.store();
    assert!(queue.answers[&3].is_ok());
}

#[test]
fn only_the_first_connection_turns_to_a_standby() {
    let find_standby = |queue: &mut TestQueue| queue.tell(QueueInput::Lost(queue.epoch, Fault::takes_no_writes()));
    let mut queue = TestQueue::new();
    queue.tell(QueueInput::Call(1, Request::Inquire(ReadJob(7).into())));
    find_standby(&mut queue);
    assert!(queue.takes_standby && queue.answers.is_empty());
    queue.tell(QueueInput::Connected(queue.epoch, Route::Direct));
    assert!(queue.sent().is::<CheckVersion>());

    let mut queue = TestQueue::ready();
    queue.cut();
    queue.enqueue(1, 0.0);
    queue.pass(Duration::from_secs(1));
    find_standby(&mut queue);
    assert!(!queue.takes_standby && queue.answers.is_empty(), "a primary will be back");
}

/// Enqueues 100 payloads of 0.4 MB over a connection that carries `line` bytes a second. Returns the bytes of each statement.
fn sent_over(line: usize) -> Vec<usize> {
    let mut queue = TestQueue::ready_with(QueueSettings {
        timeout: Duration::from_secs(3_600),
        notify: false,
        ..QueueSettings::default()
    });
    let payload = serde_json::value::to_raw_value(&"x".repeat(400_000)).unwrap();
    for id in 1..=100 {
        let rows = vec![NewJob { payload: payload.clone(), ..job("a", 0.0) }];
        queue.tell(QueueInput::Call(id, Request::Enqueue(NewJobs::new(rows))));
    }
    let mut sent = Vec::new();
    while !queue.in_flight.is_empty() {
        let enqueue = queue.sent().get::<InsertJobs>().unwrap();
        let bytes = enqueue.calls.iter().map(NewJobs::bytes).sum();
        sent.push(bytes);
        queue.now += Duration::from_secs(1) * u32::try_from(bytes).unwrap() / u32::try_from(line).unwrap();
        queue.store();
    }
    assert!(queue.answers.values().all(Result::is_ok));
    sent
}

#[test]
fn batches_get_over_a_slow_connection_in_time_and_grow_on_a_fast_one() {
    for line in [200_000, 400_000, 1_000_000, 4_000_000] {
        let sent = sent_over(line);
        assert!(sent.iter().all(|bytes| bytes / line <= 5), "{line} bytes a second: {sent:?}");
    }
    let sent = sent_over(100_000_000);
    assert!(sent.len() <= 9 && sent.iter().any(|bytes| *bytes > 7_000_000), "{sent:?}");
}

#[test]
fn after_a_statement_without_an_answer_the_next_ones_are_small_again() {
    let mut queue = TestQueue::ready();
    let size = queue.engine.batch_size.clone();
    for megabytes in [1, 2, 4] {
        size.answered(megabytes * 1_000_000, Duration::from_millis(100));
    }
    assert_eq!(size.get(), 8_000_000);
    queue.enqueue(1, 0.0);
    queue.pass(Duration::from_secs(13));
    assert_eq!((queue.failure(1), size.get()), (ErrorKind::Unknown, 1_000_000));
}
