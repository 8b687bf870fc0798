//! The state of a run that has steps. `calls/` awaits the worker's answers, and asks here what to do.
//!
//! The job's journal has the results of earlier runs, under the names of their steps.

mod admission;
pub(crate) mod children;
mod commits;
pub(crate) mod company;
mod ending;
pub(crate) mod first_of;
mod past;
mod reading;
pub(crate) mod waits;

use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};
use std::time::SystemTime;

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::error::{Error, ErrorKind};
use crate::features::workflow::attempts::StepFailed;
use crate::features::workflow::queries::steps::{StepAnswer, StepResult};
use crate::handler::cancellation::CancellationToken;
use crate::handler::crash::Crasher;
use crate::handler::outcome::TaskError;
use crate::handler::request::{Answer, AnswerSender, Fallback, HandlerRequest, SendRequest, StoreStep, ask};
use crate::job::claimed::JobFacts;
use crate::job::crash::Moment;
use crate::job::decode::decode_value;
use crate::job::task::problem_of_name;
use crate::limits::{MAX_KEY, MAX_RESULT};
use crate::sync::{Mutex, MutexGuard};
use crate::text::{self, Json};

use admission::Admission;
pub(crate) use admission::Running;
use commits::Commits;
use company::{Company, Ticket};
use ending::Ending;
pub(crate) use past::Part;
use past::Past;
use reading::Reading;

/// Refuses names that can't be stored.
pub(crate) fn check_name(name: &str) -> Result<(), Error> {
    let Some(problem) = problem_of_name(name, MAX_KEY) else { return Ok(()) };
    Err(Error::new(ErrorKind::Config, format!("the name {name:?} of a step or signal {problem}; choose another one")))
}

fn used_twice(name: &str) -> TaskError {
    let what = format!(
        "the step {name:?} was used before in this run, so its result could not be told from the other one; choose another name"
    );
    TaskError::permanent(Error::new(ErrorKind::Config, what))
}

/// The steps of one run. All clones share them.
#[derive(Clone)]
pub(crate) struct Steps(Arc<StepsOfRun>);

pub(crate) struct StepsOfRun {
    pub(crate) facts: JobFacts,
    pub(crate) worker: Arc<str>,
    pub(crate) send_request: SendRequest,
    pub(crate) token: CancellationToken,
    pub(crate) crasher: Option<Crasher>,
    pub(crate) state: Mutex<State>,
}

#[derive(Default)]
pub(crate) struct State {
    past: Past,
    reading: Reading,
    /// The names that this run has used.
    used: BTreeSet<String>,
    /// The names of children. Several waits may have the same ones.
    children: BTreeSet<String>,
    admission: Admission,
    commits: Commits,
    company: Company,
    ending: Ending,
}

impl Steps {
    pub(crate) fn new(run: StepsOfRun) -> Self {
        Self(Arc::new(run))
    }

    /// Begins a step, or a wait.
    pub(crate) fn begin(&self, name: &str) -> Result<Step, TaskError> {
        check_name(name).map_err(TaskError::permanent)?;
        self.go_on()?;
        if !self.state().used.insert(name.to_owned()) {
            return Err(used_twice(name));
        }
        Ok(Step { steps: self.clone(), name: name.into(), ticket: None, began_at: OnceLock::new() })
    }

    pub(crate) fn has_children(&self) -> bool {
        !self.state().children.is_empty()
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
    pub(crate) steps: Steps,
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

    pub(crate) fn worker(&self) -> Arc<str> {
        Arc::clone(&self.steps.0.worker)
    }

    /// A crash test may end the run here.
    pub(crate) fn pass(&self, moment: fn(String) -> Moment) {
        let Some(crasher) = &self.steps.0.crasher else { return };
        let drops_work = self.steps.state().admission.runs_other_than(&self.name);
        crasher.pass_beside(moment(self.name.to_string()), drops_work);
    }

    /// The result that an earlier run has stored.
    pub(crate) fn result<T: DeserializeOwned>(&self) -> Result<Option<T>, TaskError> {
        if self.steps.state().children.contains(&*self.name) {
            return Err(used_twice(&self.name));
        }
        let stored = self.steps.state().past.result(&self.name);
        Ok(stored.map(|json| self.decode(&json)).transpose()?)
    }

    /// Encodes the result of this run, and reads it back as each replay will. If that fails, another try would do the work again and
    /// fail, too.
    pub(crate) fn encode<T: Serialize + DeserializeOwned>(&self, result: T) -> Result<(T, Json), TaskError> {
        let what = format!("result of the step {:?}", self.name);
        let json = text::to_json(&format!("the {what}"), &result, MAX_RESULT).map_err(TaskError::permanent)?;
        let what = format!("{what} back as a replay would");
        Ok((decode_value(&what, &json).map_err(TaskError::permanent)?, json))
    }

    pub(crate) fn decode<T: DeserializeOwned>(&self, json: &Json) -> Result<T, Error> {
        decode_value(&format!("result of the step {:?}", self.name), json)
    }

    /// Fails if the journal takes no further step or wait.
    pub(crate) fn check_room(&self) -> Result<(), TaskError> {
        self.steps.state().past.check_room(&self.name).map_err(TaskError::permanent)
    }

    /// This step with its result, as it is stored. `None` means that the job has stopped waiting for a signal.
    pub(crate) fn entry(&self, result: Option<Json>) -> StepResult {
        self.steps.state().past.add_own(result.as_ref());
        let (id, began_at) = (self.steps.0.facts.id, self.began_at.get().copied());
        StepResult { id, name: Arc::clone(&self.name), result, part_of: None, began_at }
    }

    /// An entry that belongs to the step with this name.
    pub(crate) fn part(&self, of: &str, part: Part) -> Result<StepResult, Error> {
        let (id, json) = (self.steps.0.facts.id, part.encode()?);
        let name = format!("{of} ({}, run {})", part.label(), id.run).into();
        self.steps.state().past.add_own_part(of, part, &json);
        Ok(StepResult {
            id,
            name,
            result: Some(json),
            part_of: Some(of.into()),
            began_at: self.began_at.get().copied(),
        })
    }

    pub(crate) fn store(&self, step: StepResult) -> Answer<StepAnswer> {
        self.steps.ask(|sender| HandlerRequest::StoreStep(StoreStep { step, sender }))
    }

    /// The result that was stored under this name before, if there is one.
    pub(crate) fn earlier(&self, answer: StepAnswer) -> Result<Option<Json>, Error> {
        match answer {
            StepAnswer::Stored(_) => Ok(None),
            StepAnswer::Earlier(earlier) => Ok(earlier),
            StepAnswer::Lost | StepAnswer::Again => {
                let what = format!("storing the step {:?}: this run no longer has the job; stop the work", self.name);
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
