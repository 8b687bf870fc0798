//! Requests of running handlers, such as to store a carry or the result of a step.
//!
//! They are sent one at a time, in the order in which they came, between two exchanges. Only the results of steps go together,
//! because most handlers that use steps have several. A request that fails or meets a lock delays only its own run.

pub(crate) mod claim_checks;
mod events;
pub(crate) mod fallback;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::{Duration, Instant};

use crate::connection::fault::{Fault, FaultKind};
use crate::error::{Error, ErrorKind};
use crate::handler::queries::children::{ChildrenPage, ReadChildren, StoreChildren};
use crate::handler::queries::signals::ReadSignals;
use crate::handler::queries::steps::{FindSteps, ReadSteps, StepAnswer, StepEntry, StoreSteps};
use crate::handler::queries::wake::{CancelChildren, Woken};
use crate::handler::queries::{Checkpoint, History};
use crate::handler::request::{AnswerSender, HandlerRequest, StoreStep};
use crate::job::backoff::Retry;
use crate::job::id::RunId;
use crate::job::info::JobInfo;
use crate::job::submit::NewJob;
use crate::limits::CONFIRMED_FOR;
use crate::sql::Operation;
use crate::sql::notification::CancelledJobs;
use crate::worker::notice::Directive;
use crate::worker::prelude::*;
use crate::worker::runs::confirmation::Confirmation;
use crate::worker::runs::run::RowState;

/// The most steps that one statement stores, and the bytes after which it takes no more.
const MAX_STEPS: usize = 500;
const MAX_BYTES: usize = 1_000_000;

/// Children for later are announced as due in so many seconds. Workers then scan for due jobs, and learn the true time.
const DUE_SOON: f64 = 0.001;

/// The server counts microseconds, so a child with a shorter delay may be ready.
const SHORTEST_DELAY: f64 = 1e-6;

/// The pause of all requests after a failure. It leaves the connection to exchanges.
const PAUSE: Duration = Duration::from_millis(25);

/// How long a request is tried against a lock, even if there is no time left for it.
const LAST_CHANCE: Duration = Duration::from_millis(300);

/// How long a request is repeated whose reply asks for that.
const RETRY_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Default)]
pub(crate) struct Requests {
    waiting: VecDeque<Waiting>,
    /// Runs whose last request has failed: their backoff, and since when.
    failing: BTreeMap<RunId, (Timer, Retry, Instant)>,
    pause: Timer,
    /// Cancels of running children, which are answered when those can begin no further step.
    cancels: Vec<(Timer, AnswerSender<()>)>,
}

enum Waiting {
    Single(RunId, Request),
    /// With the bytes of their results.
    Steps(Vec<StoreStep>, usize),
}

impl Waiting {
    fn is_of(&self, is_such_a_run: impl Fn(RunId) -> bool) -> bool {
        match self {
            Self::Single(id, _) => is_such_a_run(*id),
            Self::Steps(steps, _) => steps.iter().any(|it| is_such_a_run(it.step.id)),
        }
    }
}

/// Makes the statement for a run.
type Request = Box<dyn FnOnce(RunId) -> Call<Requests>>;

impl Duty for Requests {
    const CONNECTION: ConnectionId = ConnectionId::Work;

    fn next(&mut self, cx: &WorkerContext, _: ConnectionId) -> Option<Call<Self>> {
        let backs_off = |id| self.failing.get(&id).is_some_and(|(timer, ..)| timer.is_running(cx.now));
        // The requests of a run that has ended must come before its result.
        let can_go =
            |id| has_ended(cx, id) || !self.pause.is_running(cx.now) && (cx.shutdown.is_forced() || !backs_off(id));
        let first = self.waiting.iter().position(|waiting| waiting.is_of(can_go));
        Some(match self.waiting.remove(first?)? {
            Waiting::Single(id, request) => request(id),
            Waiting::Steps(steps, _) => store_steps(cx, steps),
        })
    }

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        let cancel = self.cancels.first().map(|(timer, _)| *timer);
        cx.soonest(self.failing.values().map(|(timer, ..)| *timer).chain([self.pause]).chain(cancel))
    }

    /// The requests of a run that has ended must come before its result.
    fn keeps_its_place(&self, cx: &WorkerContext) -> bool {
        let has_result = |id| cx.runs.get(id).is_some_and(|run| !run.is_running() && run.row == RowState::Unsettled);
        self.waiting.iter().any(|waiting| waiting.is_of(has_result))
    }

    fn on_request(&mut self, cx: &WorkerContext, id: RunId, request: HandlerRequest) -> Option<HandlerRequest> {
        let worker = cx.rules.worker.clone();
        let request = match request {
            HandlerRequest::CheckClaim { .. }
            | HandlerRequest::InTransaction(_)
            | HandlerRequest::CoolDown(_)
            | HandlerRequest::Output(_)
            | HandlerRequest::FlushOutput(_)
            | HandlerRequest::HasNoLane => {
                return Some(request);
            }
            HandlerRequest::StoreStep(step) => {
                self.add_step(step);
                return None;
            }
            HandlerRequest::Progressed => {
                cx.out.direct(Directive::Progressed(id));
                return None;
            }
            HandlerRequest::Checkpoint { carry, sender } => checkpoint(Checkpoint { worker, id, carry }, sender),
            HandlerRequest::History { most, sender } => {
                let history = History { job: id.job, most: i32::try_from(most).unwrap_or(i32::MAX) };
                ask(history, "reading a job's history", sender, answer)
            }
            HandlerRequest::Steps(sender) => read_steps(ReadSteps { job: id.job, after: 0 }, Vec::new(), sender),
            HandlerRequest::Signals { notes, sender } => {
                ask(ReadSignals { job: id.job, notes }, ReadSignals::DOING, sender, answer)
            }
            HandlerRequest::FindSteps(find, sender) => ask(find, FindSteps::DOING, sender, answer),
            HandlerRequest::StoreChildren { name, jobs, fingerprints, began_at, sender } => {
                store_children(StoreChildren { worker, id, name, jobs, fingerprints, began_at }, sender)
            }
            HandlerRequest::Children { first, last, rest, sender } => {
                read_children(ReadChildren { parent: id.job, first, last, after: 0, rest }, Vec::new(), sender)
            }
            HandlerRequest::Cancel { jobs, sender } => cancel(CancelChildren { worker, id, children: jobs }, sender),
        };
        self.waiting.push_back(Waiting::Single(id, request));
        None
    }

    /// Dropping a request fails it. Otherwise a worker that stops without a server would wait for its handlers, and they for it.
    fn tick(&mut self, cx: &WorkerContext) {
        if cx.shutdown.is_forced() && !cx.connections.is_up(Self::CONNECTION) {
            self.waiting.clear();
        }
        let due = self.cancels.partition_point(|(timer, _)| !timer.is_running(cx.now));
        self.cancels.drain(..due).for_each(|(_, sender)| sender.send(Ok(())));
    }
}

fn has_ended(cx: &WorkerContext, id: RunId) -> bool {
    !cx.runs.get(id).is_some_and(|run| run.is_running())
}

/// `then` answers the handler, or returns the next request for it.
fn ask<O: Operation + Clone, T: 'static>(
    operation: O,
    doing: &'static str,
    sender: AnswerSender<T>,
    then: impl FnOnce(&WorkerContext, &O, O::Output, AnswerSender<T>) -> Option<Request> + 'static,
) -> Request {
    ask_with(operation, doing, sender, |_, cx, sent, output, sender| then(cx, sent, output, sender))
}

/// The same, if `then` needs the duty.
fn ask_with<O: Operation + Clone, T: 'static>(
    operation: O,
    doing: &'static str,
    sender: AnswerSender<T>,
    then: impl FnOnce(&mut Requests, &WorkerContext, &O, O::Output, AnswerSender<T>) -> Option<Request> + 'static,
) -> Request {
    Box::new(move |id| {
        let call = Call::new(operation, move |requests: &mut Requests, cx, sent: &O, reply| {
            if reply.as_ref().is_ok_and(|output| sent.should_retry(output)) && requests.repeats(cx, id) {
                requests.waiting.push_front(Waiting::Single(id, ask_with(sent.clone(), doing, sender, then)));
                return Ok(());
            }
            let retry_in = requests.retry_in(cx, id, reply.as_ref().err().copied());
            let handled = if reply.is_ok() { Ok(()) } else { Err(Resend::In(retry_in.unwrap_or_default())) };
            let next = match reply {
                Ok(output) => then(requests, cx, sent, output, sender),
                Err(_) if retry_in.is_some() => Some(ask_with(sent.clone(), doing, sender, then)),
                Err(fault) => {
                    sender.send(Err(fault.to_error(doing)));
                    None
                }
            };
            next.into_iter().for_each(|next| requests.waiting.push_front(Waiting::Single(id, next)));
            handled
        });
        call.named("ask")
    })
}

fn answer<O, T>(_: &WorkerContext, _: &O, output: T, sender: AnswerSender<T>) -> Option<Request> {
    sender.send(Ok(output));
    None
}

fn checkpoint(checkpoint: Checkpoint, sender: AnswerSender<()>) -> Request {
    ask(checkpoint, "storing a checkpoint", sender, |_, _, is_stored, sender| {
        let lost = "storing a checkpoint: the job is not this run's any more; stop working on it";
        sender.send(if is_stored { Ok(()) } else { Err(Error::new(ErrorKind::ClaimLost, lost)) });
        None
    })
}

fn read_steps(read: ReadSteps, mut found: Vec<StepEntry>, sender: AnswerSender<Vec<StepEntry>>) -> Request {
    ask(read, ReadSteps::DOING, sender, |cx, sent, page, sender| {
        found.extend(page.entries);
        let Some(after) = page.next else { return answer(cx, sent, found, sender) };
        Some(read_steps(ReadSteps { after, ..*sent }, found, sender))
    })
}

fn read_children(read: ReadChildren, mut jobs: Vec<JobInfo>, sender: AnswerSender<ChildrenPage>) -> Request {
    ask(read, "reading the ends of children", sender, |cx, sent, mut page, sender| {
        jobs.append(&mut page.jobs);
        let Some(after) = page.next else { return answer(cx, sent, ChildrenPage { jobs, ..page }, sender) };
        Some(read_children(ReadChildren { after, ..*sent }, jobs, sender))
    })
}

fn store_children(store: StoreChildren, sender: AnswerSender<StepAnswer>) -> Request {
    ask(store, StoreChildren::DOING, sender, |cx, sent, (stored, ids), sender| {
        if !ids.is_empty() {
            events::children_stored(cx, sent);
        }
        announce_children(cx, &ids, &sent.jobs);
        let StepAnswer::Again = stored else { return answer(cx, sent, stored, sender) };
        Some(store_children(sent.clone(), sender))
    })
}

/// Only the server knows whether a due time has passed, so such a child is announced in both ways.
fn announce_children(cx: &WorkerContext, ids: &[i64], jobs: &[NewJob]) {
    let children = || ids.iter().zip(jobs);
    let ready = children().filter(|(_, job)| job.delay < SHORTEST_DELAY || job.due_at.is_some());
    cx.made_ready(&Vec::from_iter(ready.map(|(id, job)| (*id, job.kind.to_string()))));
    let later = children().filter(|(_, job)| job.delay > 0.0 || job.due_at.is_some());
    BTreeSet::from_iter(later.map(|(_, job)| &job.kind)).into_iter().for_each(|kind| cx.announce(kind, DUE_SOON));
}

fn cancel(cancel: CancelChildren, sender: AnswerSender<()>) -> Request {
    ask_with(cancel, CancelChildren::DOING, sender, |requests, cx, sent, woken, sender| {
        announce(cx, &woken);
        woken.again.iter().for_each(|job| cx.out.notice(Notice::MayResume(*job)));
        if woken.cancelled.is_empty() && woken.again.is_empty() {
            return answer(cx, sent, (), sender);
        }
        requests.cancels.push((Timer::at(cx.after(CONFIRMED_FOR)), sender));
        None
    })
}

fn store_steps(cx: &WorkerContext, asked: Vec<StoreStep>) -> Call<Requests> {
    let (worker, steps) = (cx.rules.worker.clone(), asked.iter().map(|it| it.step.clone()).collect());
    let sent_at = cx.now;
    Call::new(StoreSteps { worker, steps }, move |requests: &mut Requests, cx, _, reply| {
        requests.steps_stored(cx, sent_at, asked, reply)
    })
}

impl Requests {
    fn add_step(&mut self, it: StoreStep) {
        let size = it.step.result.as_ref().map_or(0, |result| result.get().len());
        match self.waiting.iter_mut().rfind(|waiting| matches!(waiting, Waiting::Steps(..))) {
            Some(Waiting::Steps(steps, bytes)) if steps.len() < MAX_STEPS && *bytes < MAX_BYTES => {
                steps.push(it);
                *bytes += size;
            }
            _ => self.waiting.push_back(Waiting::Steps(vec![it], size)),
        }
    }

    fn steps_stored(
        &mut self,
        cx: &WorkerContext,
        sent_at: Instant,
        asked: Vec<StoreStep>,
        reply: Replied<'_, StoreSteps>,
    ) -> Handled {
        let answers = match reply {
            Ok(answers) => answers,
            Err(fault) => return Err(self.steps_failed(cx, asked, fault)),
        };
        for (it, (answer, claim)) in asked.into_iter().zip(answers) {
            self.failing.remove(&it.step.id);
            let confirmation = claim.map(|claim| Confirmation::of_step(sent_at, cx.now, &it.step, claim));
            cx.out.direct(Directive::Confirm(it.step.id, confirmation));
            if let StepAnswer::Stored = answer {
                events::step_stored(cx, &it.step);
            }
            if let StepAnswer::Again = answer { self.add_step(it) } else { it.sender.send(Ok(answer)) }
        }
        Ok(())
    }

    /// The cause may be only one of several steps, so each is then sent alone.
    fn steps_failed(&mut self, cx: &WorkerContext, asked: Vec<StoreStep>, fault: &Fault) -> Resend {
        let retry_in =
            if let [only] = &*asked { self.retry_in(cx, only.step.id, Some(fault)) } else { Some(Duration::ZERO) };
        for it in asked.into_iter().rev() {
            match retry_in {
                Some(_) => self.waiting.push_front(Waiting::Steps(vec![it], MAX_BYTES)),
                None => it.sender.send(Err(fault.to_error(StoreSteps::DOING))),
            }
        }
        Resend::In(retry_in.unwrap_or_default())
    }

    /// Lets this run back off, unless it has waited long enough.
    fn repeats(&mut self, cx: &WorkerContext, id: RunId) -> bool {
        let (timer, retry, since) = self.failing.entry(id).or_insert((
            Timer::default(),
            Retry::between(cx.rules.seed, PAUSE, LAST_CHANCE),
            cx.now,
        ));
        timer.set(cx.after(retry.next_delay()));
        cx.since(*since) < RETRY_TIMEOUT && !cx.shutdown.is_forced() && !has_ended(cx, id)
    }

    /// When a request of this run is sent again, which does no harm. It fails only if the server rejects its content, or if there is
    /// no time left.
    fn retry_in(&mut self, cx: &WorkerContext, id: RunId, fault: Option<&Fault>) -> Option<Duration> {
        let (earlier, fault) = (self.failing.remove(&id), fault.filter(|fault| fault.kind != FaultKind::Statement)?);
        let (mut retry, since) =
            earlier.map_or((Retry::new(cx.rules.seed), cx.now), |(_, retry, since)| (retry, since));
        let is_late = cx.shutdown.is_forced() || has_ended(cx, id) && cx.connections.is_up(Self::CONNECTION);
        if is_late && (!fault.is_lock_timeout() || cx.since(since) >= LAST_CHANCE) {
            return None;
        }
        let wait = retry.next_delay();
        self.failing.insert(id, (Timer::at(cx.after(wait)), retry, since));
        self.pause.set(cx.after(PAUSE));
        Some(wait)
    }
}

/// Tells all workers of the jobs that a statement has woken or cancelled.
pub(crate) fn announce(cx: &WorkerContext, woken: &Woken) {
    cx.made_ready(&woken.jobs);
    woken.kinds.iter().for_each(|kind| cx.announce(kind, 0.0));
    for job in &woken.cancelled {
        cx.out.notice(Notice::Announce(Announcement::Cancelled(*job)));
        // A worker doesn't hear its own notifications.
        cx.out.notice(Notice::CancelRequested(CancelledJobs::These(vec![*job])));
    }
}
