//! The calls that send a signal.

use serde::Serialize;

use crate::error::Error;
use crate::features::workflow::queries::signals::SendSignal;
use crate::features::workflow::recipient::{Address, Recipient};
use crate::features::workflow::steps::check_name;
use crate::job::task::check_kind;
use crate::limits::MAX_RESULT;
use crate::text;

pub(crate) fn signal(Recipient(to): Recipient, name: &str, value: &impl Serialize) -> Result<SendSignal, Error> {
    check_name(name)?;
    let value = text::to_json(&format!("the value of the signal {name:?}"), value, MAX_RESULT)?;
    let (job, kinds, key) = match to {
        Address::Id(id) => (Some(id.get()), Vec::new(), None),
        Address::Key(kinds, key) => {
            kinds.iter().try_for_each(|kind| check_kind(kind))?;
            let key = key.checked_as_once(kinds.first().map_or("", String::as_str))?;
            (None, kinds, Some(key))
        }
    };
    Ok(SendSignal { job, kinds, key, name: name.to_owned(), value })
}
