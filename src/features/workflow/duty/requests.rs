//! Requests of running handlers, such as to store a carry or the result of a step.
//!
//! They are sent one at a time, in the order in which they came, between two exchanges. Only the results of steps go together,
//! because most handlers that use steps have several.

use std::collections::VecDeque;
use std::time::Duration;

use crate::connection::fault::{Fault, FaultKind};
use crate::error::{Error, ErrorKind};
use crate::features::admin::queries::cancel::{Cancel, CancelAnswer, Touch};
use crate::features::workflow::queries::{
    ChildrenPage, ReadChildren, ReadSteps, RefuseSignal, StepAnswer, StepEntry, StoreChildren, StoreSteps,
};
use crate::handler::queries::{Checkpoint, History};
use crate::handler::request::{AnswerSender, HandlerRequest, StoreStep};
use crate::job::id::RunId;
use crate::job::info::{JobInfo, JobStatus};
use crate::sql::Operation;
use crate::worker::prelude::*;

/// The most steps that one statement stores, and the bytes after which it takes no more.
const MAX_STEPS: usize = 500;
const MAX_BYTES: usize = 1_000_000;

/// Children for later are announced as due in so many seconds. Workers then scan for due jobs, and learn the true time.
const DUE_SOON: f64 = 0.001;

#[derive(Default)]
pub(crate) struct Requests(VecDeque<Waiting>);

enum Waiting {
    Single(Call<Requests>),
    /// With the bytes of their results.
    Steps(Vec<StoreStep>, usize),
}

impl Duty for Requests {
    const LINK: Link = Link::Work;
    const LOCK_WAIT: LockWait = LockWait::Long;

    fn next(&mut self, cx: &Context, _: Link) -> Option<Call<Self>> {
        Some(match self.0.pop_front()? {
            Waiting::Single(call) => call,
            Waiting::Steps(steps, _) => store_steps(cx, steps),
        })
    }

    fn on_request(&mut self, cx: &Context, id: RunId, request: HandlerRequest) -> Option<HandlerRequest> {
        let worker = cx.rules.worker.clone();
        let waiting = match request {
            HandlerRequest::CheckClaim { .. } | HandlerRequest::InTransaction(_) => return Some(request),
            HandlerRequest::StoreStep(step) => {
                self.add_step(step);
                return None;
            }
            HandlerRequest::Checkpoint { carry, sender } => checkpoint(Checkpoint { worker, id, carry }, sender),
            HandlerRequest::History { most, sender } => {
                let history = History { job: id.job, most: i32::try_from(most).unwrap_or(i32::MAX) };
                ask(history, "reading a job's history", sender, answer)
            }
            HandlerRequest::Steps(sender) => read_steps(ReadSteps { job: id.job, after: 0 }, Vec::new(), sender),
            HandlerRequest::RefuseSignal { name, sender } => {
                ask(RefuseSignal { worker, id, name }, "putting a signal aside", sender, answer)
            }
            HandlerRequest::StoreChildren { name, jobs, sender } => {
                store_children(StoreChildren { worker, id, name, jobs }, sender)
            }
            HandlerRequest::Children { first, last, or_cancel, sender } => {
                read_children(ReadChildren { parent: id.job, first, last, after: 0, or_cancel }, Vec::new(), sender)
            }
            HandlerRequest::Cancel { jobs, sender } => cancel(jobs, sender),
        };
        self.0.push_back(waiting);
        None
    }

    /// Dropping a request fails it. Otherwise a worker that stops without a server would wait for its handlers, and they for it.
    fn tick(&mut self, cx: &Context) {
        if cx.shutdown.is_forced() && !cx.connections.is_up(Self::LINK) {
            self.0.clear();
        }
    }
}

/// A request is sent again, which does no harm. It fails only if the server rejects its content, or if the shutdown was forced.
pub(super) fn is_final(cx: &Context, fault: &Fault) -> bool {
    fault.kind == FaultKind::Statement || cx.shutdown.is_forced()
}

/// `then` answers the handler, or returns the next statement for it.
fn ask<O: Operation + Clone, T: 'static>(
    operation: O,
    doing: &'static str,
    sender: AnswerSender<T>,
    then: impl FnOnce(&Context, &O, O::Output, AnswerSender<T>) -> Option<Waiting> + 'static,
) -> Waiting {
    let call = Call::new(operation, move |requests: &mut Requests, cx, sent, reply| match reply {
        Ok(output) => {
            then(cx, sent, output, sender).into_iter().for_each(|next| requests.0.push_front(next));
            Ok(())
        }
        Err(fault) if is_final(cx, fault) => {
            sender.send(Err(fault.to_error(doing)));
            Err(Resend::In(Duration::ZERO))
        }
        Err(_) => {
            requests.0.push_front(ask(sent.clone(), doing, sender, then));
            Err(Resend::WithBackoff)
        }
    });
    Waiting::Single(call.named("ask"))
}

fn answer<O, T>(_: &Context, _: &O, output: T, sender: AnswerSender<T>) -> Option<Waiting> {
    sender.send(Ok(output));
    None
}

fn checkpoint(checkpoint: Checkpoint, sender: AnswerSender<()>) -> Waiting {
    ask(checkpoint, "storing a checkpoint", sender, |_, _, is_stored, sender| {
        let lost = "storing a checkpoint: the job is not this run's any more; stop working on it";
        sender.send(if is_stored { Ok(()) } else { Err(Error::new(ErrorKind::ClaimLost, lost)) });
        None
    })
}

fn read_steps(read: ReadSteps, mut found: Vec<StepEntry>, sender: AnswerSender<Vec<StepEntry>>) -> Waiting {
    ask(read, "reading the steps of a job", sender, |cx, sent, page, sender| {
        found.extend(page.entries);
        let Some(after) = page.next else { return answer(cx, sent, found, sender) };
        Some(read_steps(ReadSteps { after, ..*sent }, found, sender))
    })
}

fn read_children(read: ReadChildren, mut jobs: Vec<JobInfo>, sender: AnswerSender<ChildrenPage>) -> Waiting {
    ask(read, "reading the ends of children", sender, |cx, sent, mut page, sender| {
        jobs.append(&mut page.jobs);
        let Some(after) = page.next else { return answer(cx, sent, ChildrenPage { jobs, ..page }, sender) };
        Some(read_children(ReadChildren { after, ..*sent }, jobs, sender))
    })
}

fn store_children(store: StoreChildren, sender: AnswerSender<StepAnswer>) -> Waiting {
    ask(store, StoreChildren::DOING, sender, |cx, sent, (stored, kinds), sender| {
        kinds.iter().for_each(|kind| cx.announce(kind, 0.0));
        if sent.jobs.iter().any(|job| job.delay > 0.0 || job.due_at.is_some()) {
            kinds.iter().for_each(|kind| cx.announce(kind, DUE_SOON));
        }
        let StepAnswer::Again = stored else { return answer(cx, sent, stored, sender) };
        Some(store_children(sent.clone(), sender))
    })
}

fn cancel(ids: Vec<i64>, sender: AnswerSender<()>) -> Waiting {
    let touch = Touch { ids, statuses: vec![JobStatus::Pending, JobStatus::Claimed], patient: false, by: None };
    ask(Cancel(touch), "cancelling children", sender, |cx, sent, jobs, sender| {
        let running = jobs.into_iter().filter(|(_, answer)| *answer == CancelAnswer::Requested);
        running.for_each(|(job, _)| cx.out.notice(Notice::Announce(Announcement::Cancelled(job))));
        answer(cx, sent, (), sender)
    })
}

fn store_steps(cx: &Context, asked: Vec<StoreStep>) -> Call<Requests> {
    let (worker, steps) = (cx.rules.worker.clone(), asked.iter().map(|it| it.step.clone()).collect());
    Call::new(StoreSteps { worker, steps }, |requests: &mut Requests, cx, _, reply| {
        requests.steps_stored(cx, asked, reply)
    })
}

impl Requests {
    fn add_step(&mut self, it: StoreStep) {
        let size = it.step.result.as_ref().map_or(0, |result| result.get().len());
        match self.0.iter_mut().rfind(|waiting| matches!(waiting, Waiting::Steps(..))) {
            Some(Waiting::Steps(steps, bytes)) if steps.len() < MAX_STEPS && *bytes < MAX_BYTES => {
                steps.push(it);
                *bytes += size;
            }
            _ => self.0.push_back(Waiting::Steps(vec![it], size)),
        }
    }

    fn steps_stored(&mut self, cx: &Context, asked: Vec<StoreStep>, reply: Replied<'_, StoreSteps>) -> Handled {
        let answers = match reply {
            Ok(answers) => answers,
            Err(fault) => return Err(self.steps_failed(cx, asked, fault)),
        };
        for (it, answer) in asked.into_iter().zip(answers) {
            // A step without a result is the end of a wait.
            if let (Some(_), StepAnswer::Stored, id) = (&it.step.result, &answer, it.step.id) {
                let (kind, step) = (cx.rules.kind_name(cx.runs.get(id).map(|run| run.kind)), it.step.name.to_string());
                cx.out.observe(Event::StepStored { job: id.job_id(), run: id.run_count(), kind, step });
            }
            if let StepAnswer::Again = answer { self.add_step(it) } else { it.sender.send(Ok(answer)) }
        }
        Ok(())
    }

    /// The server may reject only one of several steps, so each is then sent alone.
    fn steps_failed(&mut self, cx: &Context, asked: Vec<StoreStep>, fault: &Fault) -> Resend {
        if is_final(cx, fault) && (asked.len() == 1 || cx.shutdown.is_forced()) {
            asked.into_iter().for_each(|it| it.sender.send(Err(fault.to_error(StoreSteps::DOING))));
        } else {
            asked.into_iter().rev().for_each(|it| self.0.push_front(Waiting::Single(store_steps(cx, vec![it]))));
        }
        if is_final(cx, fault) { Resend::In(Duration::ZERO) } else { Resend::WithBackoff }
    }
}
