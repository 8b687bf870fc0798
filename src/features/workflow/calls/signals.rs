//! The calls that send a signal.

use serde::Serialize;

use crate::error::{Error, ErrorKind};
use crate::features::workflow::recipient::{Address, Recipient, checked_key};
use crate::handler::queries::signals::SendSignal;
use crate::handler::steps::check_name;
use crate::job::task::problem_of_name;
use crate::limits::{MAX_KEY, MAX_RESULT};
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
    if let Some(problem) = id.and_then(|id| problem_of_name(id, MAX_KEY)) {
        return Err(Error::new(
            ErrorKind::Config,
            format!("the ID of the signal {name:?} {problem}; choose another one"),
        ));
    }
    Ok(SendSignal { is_pushed: true, id: id.map(str::to_owned), ..signal(to, name, value)? })
}
