//! The calls that send a signal.

use serde::Serialize;

use crate::error::{Error, ErrorKind};
use crate::features::workflow::queries::push_or_start::PushOrStart;
use crate::features::workflow::recipient::{Address, Recipient, checked_key};
use crate::handler::queries::signals::SendSignal;
use crate::handler::steps::check_name;
use crate::job::submit::NewJob;
use crate::job::task::{Task, expiry, problem_of_name};
use crate::limits::{MAX_RESULT, MAX_STEP_NAME};
use crate::text;

pub(crate) fn signal(Recipient(to): Recipient, name: &str, value: &impl Serialize) -> Result<SendSignal, Error> {
    check_name(name)?;
    let value = text::to_json(&format!("the value of the signal {name:?}"), value, MAX_RESULT)?;
    let (job, kinds, key) = match to {
        Address::Id(id) => (Some(id.get()), Vec::new(), None),
        Address::Key(kinds, key) => {
            let key = checked_key(&kinds, key)?;
            (None, kinds, Some(key))
        }
    };
    Ok(SendSignal { job, kinds, key, name: name.to_owned(), value, is_pushed: false, id: None })
}

pub(crate) fn pushed(to: Recipient, name: &str, value: &impl Serialize, id: Option<&str>) -> Result<SendSignal, Error> {
    if let Some(problem) = id.and_then(|id| problem_of_name(id, MAX_STEP_NAME)) {
        return Err(Error::new(
            ErrorKind::Config,
            format!("the ID of the signal {} {problem}; choose another one", text::quoted(name)),
        ));
    }
    Ok(SendSignal { is_pushed: true, id: id.map(str::to_owned), ..signal(to, name, value)? })
}

pub(crate) fn push_or_start<T: Task>(
    job: NewJob,
    name: &str,
    value: &impl Serialize,
    id: Option<&str>,
) -> Result<PushOrStart, Error> {
    let refuse = |why: &str| Err(Error::new(ErrorKind::Config, format!("push_or_start: the task {} {why}", T::KIND)));
    let Some(once) = job.once.as_ref().filter(|once| once.until_ended) else {
        return refuse("needs a key by which its job is found; give it one with unique or once_until_ended");
    };
    // The workers apply the deadline of the kind.
    let has_own_deadline = job.start_within != expiry::<T>().map(|time| time.as_secs_f64());
    if job.delay > 0.0 || job.due_at.is_some() || job.debounce_at_most.is_some() || has_own_deadline {
        return refuse("starts at once, so leave out delay, due_at, debounce and start_within; its handler can sleep");
    }
    let signal = pushed(Recipient::key::<T>(once.key.as_str()), name, value, id)?;
    Ok(PushOrStart { signal, job, notifies: false })
}
