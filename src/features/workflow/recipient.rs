//! The job that a call is for.

use std::iter::once;

use crate::error::Error;
use crate::job::dedup_key::DedupKey;
use crate::job::id::JobId;
use crate::job::task::{Task, check_kind};

/// Names a job: by its [`JobId`], or by its [unique key](Task::unique_key) or
/// [once key](crate::Submit::once). Each method of a queue for one job takes either. A dedup key
/// may have several jobs, so only `cancel` takes it.
///
/// A key finds its job until that has completed or is deleted, even after the key's period. If a later job has taken the key, it finds that one.
///
/// ```
/// # use serde::{Deserialize, Serialize};
/// # #[derive(Serialize, Deserialize)]
/// # struct Checkout { order: u64 }
/// # impl venturi::Task for Checkout { const KIND: &'static str = "checkout"; type Carry = (); }
/// # fn example(queue: &venturi::blocking::Queue) -> Result<(), venturi::Error> {
/// use venturi::blocking::prelude::*;
///
/// queue.cancel(Recipient::key::<Checkout>("order-7"))?;
/// # Ok(())
/// # }
/// ```
#[derive(Clone, Debug)]
pub struct Recipient(pub(crate) Address);

#[derive(Clone, Debug)]
pub(crate) enum Address {
    Id(JobId),
    /// The kind, and then its former names.
    Key(Vec<String>, DedupKey),
}

impl Recipient {
    /// The job of this task type, also under a former name, that was enqueued with this once key.
    #[must_use]
    pub fn key<T: Task>(key: impl Into<DedupKey>) -> Self {
        let kinds = once(&T::KIND).chain(T::FORMERLY).map(|kind| (*kind).to_owned());
        Self(Address::Key(kinds.collect(), key.into()))
    }

    /// As [`key`](Self::key), for a program that doesn't have the task type.
    #[must_use]
    pub fn raw_key(kind: impl Into<String>, key: impl Into<DedupKey>) -> Self {
        Self(Address::Key(vec![kind.into()], key.into()))
    }
}

impl From<JobId> for Recipient {
    fn from(id: JobId) -> Self {
        Self(Address::Id(id))
    }
}

/// Returns the key if a job of these kinds could have it.
pub(crate) fn checked_key(kinds: &[String], key: DedupKey) -> Result<String, Error> {
    kinds.iter().try_for_each(|kind| check_kind(kind))?;
    key.checked_as_once(kinds.first().map_or("", String::as_str))
}
