//! The state of a run that has steps. `src/features/workflow/calls/` awaits the worker's answers, and
//! asks here what to do.
//!
//! The job's journal has the results of earlier runs, under the names of their steps.

mod admission;
pub(crate) mod attempts;
mod carried;
pub(crate) mod children;
mod commits;
mod ending;
pub(crate) mod first_of;
mod names;
pub(crate) mod pairing;
mod part;
mod past;
mod positions;
mod reading;
pub(crate) mod record;
pub(crate) mod scheduler;
pub(crate) mod signals;
pub(crate) mod unread;
mod versions;
pub(crate) mod waits;
pub(crate) mod winner;

use std::sync::{Arc, OnceLock};
use std::time::SystemTime;

use serde::Serialize;
use serde::de::DeserializeOwned;

use self::winner::Winner;
use crate::error::{Error, ErrorKind};
use crate::handler::cancellation::CancellationToken;
use crate::handler::crash::Crasher;
use crate::handler::outcome::TaskError;
use crate::handler::queries::steps::{StepAnswer, StepResult};
use crate::handler::request::{Answer, AnswerSender, Fallback, HandlerRequest, SendRequest, StoreStep, ask};
use crate::handler::steps::attempts::StepFailed;
use crate::job::claimed::JobFacts;
use crate::job::crash::Moment;
use crate::job::decode::decode_value;
use crate::job::policy::Policy;
use crate::job::stored;
use crate::limits::MAX_RESULT;
use crate::sync::{Mutex, MutexGuard};
use crate::text::Json;

use admission::Admission;
pub(crate) use admission::Running;
use carried::Carried;
use commits::Commits;
use ending::Ending;
use names::Names;
pub(crate) use names::{Use, check_name, used_twice};
pub(crate) use part::Part;
use past::Past;
use positions::Visits;
use reading::Reading;
use scheduler::{StepScheduler, Ticket};

/// The steps of one run. All clones share them.
#[derive(Clone)]
pub(crate) struct RunSteps(Arc<SharedSteps>);

pub(crate) struct SharedSteps {
    pub(crate) facts: JobFacts,
    pub(crate) policy: Policy,
    pub(crate) worker: Arc<str>,
    /// The lease of the job's kind, in seconds.
    pub(crate) lease: Option<f64>,
    pub(crate) send_request: SendRequest,
    pub(crate) token: CancellationToken,
    pub(crate) crasher: Option<Crasher>,
    pub(crate) state: Mutex<State>,
}

#[derive(Default)]
pub(crate) struct State {
    past: Past,
    reading: Reading,
    names: Names,
    visits: Visits,
    carried: Carried,
    /// This run has checked whether a stored position is still ahead of it.
    has_looked_ahead: bool,
    /// This run has stored a step, and that is committed.
    has_progressed: bool,
    /// This run could not decode a stored step or signal.
    has_decode_error: bool,
    /// A wait has left a signal for code that can decode it.
    has_passed_signal: bool,
    /// It is the first run that does so, and fails so that somebody notices.
    reports_passed_signal: bool,
    admission: Admission,
    commits: Commits,
    scheduler: StepScheduler,
    ending: Ending,
}

impl RunSteps {
    pub(crate) fn new(run: SharedSteps) -> Self {
        Self(Arc::new(run))
    }

    /// Begins a wait, or a step that may wait.
    pub(crate) fn begin_wait(&self, name: &str) -> Result<Step, TaskError> {
        check_name(name).map_err(TaskError::permanent)?;
        if self.state().commits.has(name) {
            return Err(used_twice(name));
        }
        self.begin(name, Use::Stored)
    }

    /// Begins a step, which may repeat one that was not stored.
    pub(crate) fn begin_step(&self, name: &str) -> Result<Step, TaskError> {
        check_name(name).map_err(TaskError::permanent)?;
        self.begin(name, Use::Running)
    }

    fn begin(&self, name: &str, used_as: Use) -> Result<Step, TaskError> {
        self.go_on()?;
        let mut state = self.state();
        state.names.take(name, used_as)?;
        if let Some(crasher) = self.0.crasher.as_ref().filter(|_| state.admission.is_in_work()) {
            crasher.note_nested(name);
        }
        drop(state);
        let step = self.step(name);
        step.visit(name);
        Ok(step)
    }

    fn step(&self, name: &str) -> Step {
        Step { steps: self.clone(), name: name.into(), ticket: None, began_at: OnceLock::new() }
    }

    pub(crate) fn has_children(&self) -> bool {
        self.state().names.has_children()
    }

    pub(crate) fn has_progressed(&self) -> bool {
        self.state().has_progressed
    }

    /// A step of this run is committed. The worker hears of the first one now, because the run may end without a report of its own.
    fn note_progress(&self) {
        let is_first = !std::mem::replace(&mut self.state().has_progressed, true);
        if is_first && self.0.facts.failure_count > 0 {
            (self.0.send_request)(self.0.facts.id, HandlerRequest::Progressed);
        }
    }

    pub(crate) fn ask<T>(&self, request: impl FnOnce(AnswerSender<T>) -> HandlerRequest) -> Answer<T> {
        ask(&self.0.send_request, self.0.facts.id, request)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.state.lock()
    }
}

/// A step, or a wait, of a run.
pub(crate) struct Step {
    pub(crate) steps: RunSteps,
    pub(crate) name: Arc<str>,
    /// Only a future has one, because only it may be dropped by another step's end.
    ticket: Option<Ticket>,
    /// When the server let its work begin.
    began_at: OnceLock<SystemTime>,
}

impl Step {
    pub(crate) fn job(&self) -> i64 {
        self.steps.0.facts.id.job
    }

    pub(crate) fn lease(&self) -> Option<f64> {
        self.steps.0.lease
    }

    pub(crate) fn policy(&self) -> Policy {
        self.steps.0.policy
    }

    pub(crate) fn worker(&self) -> Arc<str> {
        Arc::clone(&self.steps.0.worker)
    }

    #[cfg(feature = "tracing")]
    pub(crate) fn token(&self) -> &CancellationToken {
        &self.steps.0.token
    }

    /// A crash test may end the run here.
    pub(crate) fn pass(&self, moment: fn(String) -> Moment) {
        let Some(crasher) = &self.steps.0.crasher else { return };
        let drops_work = self.steps.state().admission.runs_other_than(&self.name);
        crasher.pass_beside(moment(self.name.to_string()), drops_work);
    }

    /// The result that an earlier run has stored.
    pub(crate) fn result<T: DeserializeOwned>(&self) -> Result<Option<T>, TaskError> {
        if self.steps.state().names.is_of_children(&self.name) {
            return Err(used_twice(&self.name));
        }
        let Some(stored) = self.steps.state().past.result(&self.name) else { return Ok(None) };
        self.keep_name(Use::Stored);
        Ok(Some(self.decode(&stored)?))
    }

    /// The server has confirmed the result of this step.
    pub(crate) fn mark_stored(&self) {
        self.keep_name(Use::Stored);
        self.steps.state().commits.set_last_durable(&self.name);
        self.steps.note_progress();
    }

    /// Keeps the name of this step taken after its end.
    pub(crate) fn keep_name(&self, used_as: Use) {
        self.steps.state().names.set(&self.name, used_as);
    }

    /// Encodes the result of this run, and reads it back as each replay will. If that fails, another try would do the work again and
    /// fail, too.
    pub(crate) fn encode<T: Serialize + DeserializeOwned>(&self, result: T) -> Result<(T, Json), TaskError> {
        let (what, is_lossy) = (format!("the result of the step {:?}", self.name), self.steps.0.facts.is_lossy);
        let (json, mut copy) = stored::value(&what, &result, MAX_RESULT, is_lossy).map_err(TaskError::permanent)?;
        Ok((copy.0.take().unwrap_or(result), Winner::set_apart(json)))
    }

    pub(crate) fn decode<T: DeserializeOwned>(&self, json: &Json) -> Result<T, Error> {
        self.decoded(decode_value(&format!("result of the step {:?}", self.name), json))
    }

    /// Fails if the journal takes no further step or wait.
    pub(crate) fn check_capacity(&self) -> Result<(), TaskError> {
        self.steps.state().past.check_capacity(&self.name).map_err(TaskError::permanent)
    }

    /// This step with its result, as it is stored.
    pub(crate) fn entry(&self, result: Json) -> StepResult {
        self.steps.state().past.add_own(Some(&result));
        let (id, began_at) = (self.steps.0.facts.id, self.began_at.get().copied());
        StepResult {
            id,
            name: Arc::clone(&self.name),
            result: Some(result),
            part_of: None,
            began_at,
            last_step: None,
            copies_children: false,
        }
    }

    /// The entry that says that the job has stopped waiting for the signal with this note.
    pub(crate) fn timeout(&self, note: &str) -> StepResult {
        self.steps.state().past.add_own(None);
        StepResult {
            id: self.steps.0.facts.id,
            name: note.into(),
            result: None,
            part_of: None,
            began_at: None,
            last_step: None,
            copies_children: false,
        }
    }

    /// The same, if no signal of this name may follow.
    pub(crate) fn closing(&self, name: &str, nth: u32) -> StepResult {
        StepResult { part_of: Some(name.into()), ..self.timeout(&signals::note(name, nth)) }
    }

    /// An entry that belongs to the step with this name.
    pub(crate) fn part(&self, of: &str, part: Part) -> Result<StepResult, Error> {
        let (id, json) = (self.steps.0.facts.id, part.encode()?);
        let name = part.note(of, id.run).into();
        let copies_children = matches!(part, Part::Ends { .. });
        self.steps.state().past.add_own_part(of, part, &json);
        Ok(StepResult {
            id,
            name,
            result: Some(json),
            part_of: Some(of.into()),
            began_at: self.began_at.get().copied(),
            last_step: None,
            copies_children,
        })
    }

    pub(crate) fn store(&self, step: StepResult) -> Answer<StepAnswer> {
        let step = StepResult { last_step: self.steps.state().commits.last_durable(), ..step };
        self.steps.ask(|sender| HandlerRequest::StoreStep(StoreStep { step, sender }))
    }

    /// The result that was stored under this name before, if there is one.
    pub(crate) fn earlier(&self, answer: StepAnswer) -> Result<Option<Json>, Error> {
        match answer {
            StepAnswer::Stored => Ok(None),
            StepAnswer::Earlier(earlier) => Ok(earlier),
            StepAnswer::Lost | StepAnswer::Again => {
                let what = format!(
                    "storing the step {:?}: this run no longer has the job, or the server has lost an earlier step; stop the work",
                    self.name
                );
                Err(Error::new(ErrorKind::ClaimLost, what))
            }
        }
    }

    /// How many attempts have failed, or the last failure if no attempt is left.
    pub(crate) fn failed_attempts(&self) -> Result<u32, StepFailed> {
        self.steps.state().past.failed_attempts(&self.name)
    }

    /// Lets the worker give this answer instead, if the handler's transaction keeps it from reaching the server.
    fn beside_transaction<T: Send + 'static>(&self, answer: Answer<T>, instead: Result<T, Error>) -> Answer<T> {
        let fallback = HandlerRequest::InTransaction(Fallback::new(&answer, instead));
        (self.steps.0.send_request)(self.steps.0.facts.id, fallback);
        answer
    }
}

impl Drop for Step {
    fn drop(&mut self) {
        let mut state = self.steps.state();
        state.names.end(&self.name);
        state.past.signals.release(&self.name);
        drop(state);
        self.leave();
    }
}
