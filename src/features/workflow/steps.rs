//! The steps of a run, and its waits for signals and for time to pass.
//!
//! The job's journal has the results of earlier runs, under the names of their steps. The front-ends ask here what to do, do it, and
//! report the result.

mod admission;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::error::{Error, ErrorKind};
use crate::features::workflow::queries::{ChildrenPage, StepAnswer, StepEntry, StepResult};
use crate::handler::cancellation::CancellationToken;
use crate::handler::outcome::{Outcome, TaskError};
use crate::handler::request::{Answer, AnswerSender, Fallback, HandlerRequest, SendRequest, StoreStep, ask};
use crate::job::decode::decode_json;
use crate::job::id::RunId;
use crate::job::info::{JobInfo, WAITS_FOR_CHILDREN, WAITS_FOR_DEAD_CHILD, WAITS_FOR_SIGNAL};
use crate::job::journal::JournalEvent;
use crate::job::submit::{NewJob, Submit};
use crate::job::task::{Task, problem_of_name};
use crate::limits::{MAX_KEY, MAX_PAYLOAD, MAX_RESULT};
use crate::sync::{Mutex, MutexGuard};
use crate::text::{self, Json};

use admission::Admission;

#[cfg(feature = "blocking")]
pub(crate) use admission::Checked;
#[cfg(any(feature = "blocking", feature = "async"))]
pub(crate) use admission::Running;

/// The beginning of the note of a pause. The name of the step follows.
const SLEEPS: &str = "sleeps: ";

/// A job that waits looks by itself after this time. Usually it is woken before.
const LONGEST_PAUSE: Duration = Duration::from_secs(3_600);

/// The most children of a step, and the most bytes of their payloads. Another step can have more.
const MAX_CHILDREN: usize = 10_000;
const MAX_CHILDREN_BYTES: usize = 8_000_000;

/// Refuses names that can't be stored.
pub(crate) fn check_name(name: &str) -> Result<(), Error> {
    let Some(problem) = problem_of_name(name, MAX_KEY) else { return Ok(()) };
    Err(Error::new(ErrorKind::Config, format!("the name {name:?} of a step or signal {problem}; choose another one")))
}

/// The steps of one run. All clones share them.
#[derive(Clone)]
pub(crate) struct Steps(Arc<StepsOfRun>);

struct StepsOfRun {
    id: RunId,
    claimed_at: SystemTime,
    send_request: SendRequest,
    token: CancellationToken,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// The entries of the journal. `None` means that it was not read.
    past: Option<Past>,
    /// The names that this run has used.
    used: BTreeSet<String>,
    /// The run ends with this pause.
    pause: Option<Outcome>,
    has_children: bool,
    admission: Admission,
}

/// The steps and waits of earlier runs.
#[derive(Clone, Default)]
struct Past {
    /// The results of steps, by name.
    results: BTreeMap<String, Json>,
    /// The values of signals, by name. `None` means that the job has stopped waiting.
    signals: BTreeMap<String, Option<Json>>,
    /// By note: when the first pause began.
    pauses: BTreeMap<String, SystemTime>,
}

impl Past {
    fn add(&mut self, entry: StepEntry) {
        match (entry.event, entry.result) {
            (JournalEvent::Paused, _) => _ = self.pauses.entry(entry.name).or_insert(entry.at),
            (JournalEvent::Signal, value) => _ = self.signals.insert(entry.name, value),
            (_, Some(result)) => _ = self.results.insert(entry.name, result),
            (_, None) => {}
        }
    }
}

/// How a wait for a signal stands.
pub(crate) enum Wait<T> {
    Came(T),
    /// An earlier run has stopped waiting.
    NeverCame,
    /// The time is over. The run has to store that, because the signal may come at this very moment.
    IsOver,
    /// Its value is of another type. The run has to refuse it, so that another one can come.
    Unreadable(Error),
}

impl Steps {
    pub(crate) fn new(id: RunId, claimed_at: SystemTime, send_request: SendRequest, token: CancellationToken) -> Self {
        Self(Arc::new(StepsOfRun { id, claimed_at, send_request, token, state: Mutex::default() }))
    }

    /// Begins a step, or a wait.
    pub(crate) fn begin(&self, name: &str) -> Result<Step, TaskError> {
        check_name(name).map_err(TaskError::permanent)?;
        if let Some(refusal) = self.refusal() {
            return Err(refusal.into());
        }
        let mut state = self.state();
        if state.pause.is_some() {
            return Err(ends_here());
        }
        if !state.used.insert(name.to_owned()) {
            let what = format!(
                "the step {name:?} was used before in this run, so its result could not be told from the other one; choose \
                 another name"
            );
            return Err(TaskError::permanent(Error::new(ErrorKind::Config, what)));
        }
        Ok(Step { steps: self.clone(), name: name.into() })
    }

    /// The pause with which the run has to end.
    pub(crate) fn pause(&self) -> Option<Outcome> {
        self.state().pause.clone()
    }

    pub(crate) fn has_children(&self) -> bool {
        self.state().has_children
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.state.lock()
    }
}

/// A step, or a wait, of a run.
pub(crate) struct Step {
    steps: Steps,
    name: Arc<str>,
}

impl Step {
    /// Reads what earlier runs have done, if that is not known. [`learn`](Self::learn) takes the answer.
    pub(crate) fn read(&self) -> Answer<Vec<StepEntry>> {
        if self.steps.0.id.run == 1 || self.steps.state().past.is_some() {
            return Answer::known(Ok(Vec::new()));
        }
        self.read_again()
    }

    /// As [`read`](Self::read). After an error, the handler has to read in its own transaction.
    pub(crate) fn read_beside_transaction(&self) -> Answer<Vec<StepEntry>> {
        self.beside_transaction(
            self.read(),
            Err(Error::new(ErrorKind::Unavailable, "the pooler has no free connection")),
        )
    }

    fn beside_transaction<T: Send + 'static>(&self, answer: Answer<T>, instead: Result<T, Error>) -> Answer<T> {
        (self.steps.0.send_request)(self.steps.0.id, HandlerRequest::InTransaction(Fallback::new(&answer, instead)));
        answer
    }

    /// As [`read`](Self::read), but always. A signal can come at any time.
    pub(crate) fn read_again(&self) -> Answer<Vec<StepEntry>> {
        self.ask(HandlerRequest::Steps)
    }

    pub(crate) fn learn(&self, entries: Vec<StepEntry>) {
        let mut state = self.steps.state();
        if !entries.is_empty() || state.past.is_none() {
            let mut past = Past::default();
            entries.into_iter().for_each(|entry| past.add(entry));
            state.past = Some(past);
        }
    }

    /// The result that an earlier run has stored.
    pub(crate) fn result<T: DeserializeOwned>(&self) -> Result<Option<T>, Error> {
        self.decode(self.stored().as_ref())
    }

    /// Encodes the result of this run. If that fails, another try would do the work again and fail, too.
    pub(crate) fn encode(&self, result: &impl Serialize) -> Result<Json, TaskError> {
        let what = format!("the result of the step {:?}", self.name);
        text::to_json(&what, result, MAX_RESULT).map_err(TaskError::permanent)
    }

    /// Stores a result. `None` means that the job has stopped waiting for a signal.
    pub(crate) fn store(&self, result: Option<Json>) -> Answer<StepAnswer> {
        self.ask(|sender| HandlerRequest::StoreStep(StoreStep { step: self.with(result), sender }))
    }

    /// This step with its result, as it is stored.
    pub(crate) fn with(&self, result: Option<Json>) -> StepResult {
        StepResult { id: self.steps.0.id, name: Arc::clone(&self.name), result }
    }

    /// The result that counts after [`store`](Self::store): that of this run, unless another one was stored before.
    pub(crate) fn settled<T: DeserializeOwned>(&self, result: T, answer: StepAnswer) -> Result<T, Error> {
        match answer {
            StepAnswer::Stored => Ok(result),
            StepAnswer::Earlier(earlier) => Ok(self.decode(earlier.as_ref())?.unwrap_or(result)),
            StepAnswer::Lost | StepAnswer::Again => Err(self.lost()),
        }
    }

    /// Ends the run with a pause of this length, unless the job has slept already.
    pub(crate) fn pause_once(&self, time: Duration) -> Result<(), TaskError> {
        let note = format!("{SLEEPS}{}", self.name);
        if self.paused(&note).is_some() { Ok(()) } else { Err(self.pause(time, note)) }
    }

    /// Looks for the signal, and ends the run with a pause if it has not come.
    pub(crate) fn look_for_signal<T: DeserializeOwned>(&self, timeout: Duration) -> Result<Wait<T>, TaskError> {
        let signal = self.steps.state().past.as_ref().and_then(|past| past.signals.get(&*self.name).cloned());
        if let Some(value) = signal {
            return Ok(match self.decode_signal(value.as_ref()) {
                Ok(value) => value.map_or(Wait::NeverCame, Wait::Came),
                Err(error) => Wait::Unreadable(error),
            });
        }
        let note = format!("{WAITS_FOR_SIGNAL}{}", self.name);
        let since = self.paused(&note).unwrap_or(self.steps.0.claimed_at);
        let waited = self.steps.0.claimed_at.duration_since(since).unwrap_or_default();
        let left = timeout.saturating_sub(waited);
        if left.is_zero() {
            return Ok(Wait::IsOver);
        }
        Err(self.pause(left.min(LONGEST_PAUSE), note))
    }

    /// Puts the signal aside.
    pub(crate) fn refuse_signal(&self) -> Answer<()> {
        let name = Arc::clone(&self.name);
        self.ask(|sender| HandlerRequest::RefuseSignal { name, sender })
    }

    /// The signal, after the end of the wait was stored.
    pub(crate) fn last_chance<T: DeserializeOwned>(&self, answer: StepAnswer) -> Result<Option<T>, Error> {
        match answer {
            StepAnswer::Stored | StepAnswer::Earlier(None) => Ok(None),
            StepAnswer::Earlier(value) => self.decode_signal(value.as_ref()),
            StepAnswer::Lost | StepAnswer::Again => Err(self.lost()),
        }
    }

    /// The children that an earlier run has enqueued.
    pub(crate) fn enqueued(&self) -> Option<StepAnswer> {
        self.steps.state().has_children = true;
        self.stored().map(|stored| StepAnswer::Earlier(Some(stored)))
    }

    /// Enqueues the children.
    pub(crate) fn enqueue<'a, T: Task>(
        &self,
        tasks: impl IntoIterator<Item: Into<Submit<'a, T>>>,
    ) -> Result<Answer<StepAnswer>, TaskError> {
        let (mut jobs, mut bytes) = (Vec::new(), 0);
        for task in tasks {
            let (job, _) = task.into().into_job(MAX_PAYLOAD).map_err(TaskError::permanent)?;
            bytes += job.size();
            // Each task is a child of its own.
            jobs.push(NewJob { dedup_key: None, once: None, ..job });
            if jobs.len() > MAX_CHILDREN || bytes > MAX_CHILDREN_BYTES {
                let what = format!(
                    "the step {:?} has too many children; the limits are {MAX_CHILDREN} jobs and {MAX_CHILDREN_BYTES} bytes, \
                     so use several steps",
                    self.name
                );
                return Err(TaskError::permanent(Error::new(ErrorKind::Payload, what)));
            }
        }
        let (name, jobs) = (Arc::clone(&self.name), Arc::new(jobs));
        Ok(self.ask(|sender| HandlerRequest::StoreChildren { name, jobs, sender }))
    }

    /// Asks how the children have ended. Also returns their number.
    pub(crate) fn ends(&self, answer: StepAnswer, or_cancel: bool) -> Result<(usize, Answer<ChildrenPage>), Error> {
        let StepAnswer::Earlier(stored) = answer else { return Err(self.lost()) };
        let (first, last, count) = self.decode(stored.as_ref())?.unwrap_or_default();
        Ok((count, self.ask(|sender| HandlerRequest::Children { first, last, or_cancel, sender })))
    }

    /// Cancels the children that have not ended, if they are not wanted any more.
    pub(crate) fn cancel_rest(&self, ends: &ChildrenPage) -> Answer<()> {
        if ends.rest.is_empty() {
            return Answer::known(Ok(()));
        }
        self.ask(|sender| HandlerRequest::Cancel { jobs: ends.rest.clone(), sender })
    }

    /// Returns the children if all have ended. Otherwise it ends the run with a pause.
    pub(crate) fn ended(&self, count: usize, ends: ChildrenPage, or_cancel: bool) -> Result<Vec<JobInfo>, TaskError> {
        if ends.wait {
            let until_one_is_dead = or_cancel && !ends.has_dead;
            let what = if until_one_is_dead { WAITS_FOR_DEAD_CHILD } else { WAITS_FOR_CHILDREN };
            return Err(self.pause(LONGEST_PAUSE, format!("{what}{}", self.name)));
        }
        if ends.jobs.len() == count {
            return Ok(ends.jobs);
        }
        let what = format!(
            "{} of the {count} children of the step {:?} were deleted, so nobody knows how they ended",
            count.saturating_sub(ends.jobs.len()),
            self.name
        );
        Err(TaskError::permanent(Error::new(ErrorKind::Database, what)))
    }

    fn ask<T>(&self, request: impl FnOnce(AnswerSender<T>) -> HandlerRequest) -> Answer<T> {
        ask(&self.steps.0.send_request, self.steps.0.id, request)
    }

    fn stored(&self) -> Option<Json> {
        self.steps.state().past.as_ref()?.results.get(&*self.name).cloned()
    }

    fn paused(&self, note: &str) -> Option<SystemTime> {
        self.steps.state().past.as_ref()?.pauses.get(note).copied()
    }

    fn pause(&self, resume_in: Duration, note: String) -> TaskError {
        self.steps.state().pause = Some(Outcome::pause_in_with(resume_in, note));
        ends_here()
    }

    fn decode<T: DeserializeOwned>(&self, json: Option<&Json>) -> Result<Option<T>, Error> {
        decode_json(&format!("result of the step {:?}", self.name), json)
    }

    fn decode_signal<T: DeserializeOwned>(&self, value: Option<&Json>) -> Result<Option<T>, Error> {
        decode_json(&format!("signal {:?}, so send another one", self.name), value)
    }

    fn lost(&self) -> Error {
        let what = format!("storing the step {:?}: this run no longer has the job; stop the work", self.name);
        Error::new(ErrorKind::ClaimLost, what)
    }
}

/// The handler returns this error, and the worker makes a pause of it.
fn ends_here() -> TaskError {
    TaskError::retryable("the run ends here, and the job goes on later; return this error")
}
