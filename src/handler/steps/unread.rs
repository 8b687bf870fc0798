//! A signal that no wait has taken.

use std::time::SystemTime;

use serde::de::DeserializeOwned;

use crate::error::Error;
use crate::job::decode::decode_value;
use crate::text::Json;

/// A signal that its job has not read. [`unread_signals`](crate::blocking::Queue::unread_signals) lists them.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct UnreadSignal {
    /// Its name.
    pub name: String,
    /// Its position among the job's signals of that name, from 1.
    pub number: u32,
    /// When it was sent, by the database's clock.
    pub sent_at: SystemTime,
    pub(crate) value: Json,
}

impl UnreadSignal {
    /// Its value, as a `T`.
    ///
    /// # Errors
    /// [`ErrorKind::Payload`](crate::ErrorKind::Payload) when the value is not a `T`.
    pub fn value<T: DeserializeOwned>(&self) -> Result<T, Error> {
        decode_value(&format!("signal {:?}", self.name), &self.value)
    }
}
