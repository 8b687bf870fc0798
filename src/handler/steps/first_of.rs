//! Several waits, of which the first one counts.

use std::fmt;
use std::time::{Duration, SystemTime};

use serde::de::DeserializeOwned;

use super::children::{ReadTasks, read_tasks};
use super::signals::Fits;
use super::waits::Timing;
use crate::error::Error;
use crate::job::decode::decode_value;
use crate::job::info::JobInfo;
use crate::job::submit::Submit;
use crate::job::task::Task;
use crate::text::Json;

/// Signals, children and a deadline for [`first_of`](crate::blocking::Steps::first_of). Each says how to make an `R` if it wins.
///
/// ```
/// use std::time::Duration;
///
/// use venturi::workflow::FirstOf;
///
/// enum Reply {
///     Approved(u64),
///     Rejected(String),
///     TooLate,
/// }
///
/// let reply = FirstOf::new()
///     .signal("approved", Reply::Approved)
///     .signal("rejected", Reply::Rejected)
///     .timeout(Duration::from_secs(86_400), Reply::TooLate);
/// ```
#[must_use = "give it to `first_of`"]
pub struct FirstOf<'a, R> {
    pub(crate) signals: Vec<AwaitedSignal<'a, R>>,
    pub(crate) children: Vec<Children<'a, R>>,
    pub(crate) deadline: Option<(Timing, R)>,
    pub(crate) cancels_losers: bool,
    /// Its only signal wins even after the deadline, and its timeout closes that series.
    pub(crate) closes_series: bool,
}

pub(crate) struct AwaitedSignal<'a, R> {
    pub(crate) name: String,
    pub(crate) fits: Fits,
    pub(crate) read: ReadSignal<'a, R>,
}

type ReadSignal<'a, R> = Box<dyn FnOnce(&Json) -> Result<R, Error> + Send + 'a>;

pub(crate) struct Children<'a, R> {
    pub(crate) name: String,
    /// Its argument says whether they are to be enqueued.
    pub(crate) tasks: Box<dyn FnOnce(bool) -> ReadTasks + Send + 'a>,
    pub(crate) then: Box<dyn FnOnce(Vec<JobInfo>) -> R + Send + 'a>,
}

impl<'a, R> FirstOf<'a, R> {
    /// Creates one without any wait. Add at least one.
    pub fn new() -> Self {
        Self { signals: Vec::new(), children: Vec::new(), deadline: None, cancels_losers: false, closes_series: false }
    }

    /// Adds the next signal of this name that no wait has taken. If it loses, a later wait can still get it.
    ///
    /// So in a loop, each [pushed](crate::blocking::Queue::push_signal) signal wins once, and of the others only the first one does.
    pub fn signal<T: DeserializeOwned>(mut self, name: &str, then: impl FnOnce(T) -> R + Send + 'a) -> Self {
        let signal = name.to_owned();
        let read = Box::new(move |value: &Json| decode_signal(&signal, value).map(then));
        self.signals.push(AwaitedSignal { name: name.to_owned(), fits: fits::<T>, read });
        self
    }

    /// Enqueues these tasks as [`children`](crate::blocking::Steps::children) does, and adds the end of the last one.
    ///
    /// If they lose, they continue. A later wait with this name and these tasks finds them, and
    /// enqueues no others.
    pub fn children<'t, T, I>(mut self, name: &str, tasks: I, then: impl FnOnce(Vec<JobInfo>) -> R + Send + 'a) -> Self
    where
        T: Task,
        I: IntoIterator<Item: Into<Submit<'t, T>>> + Send + 'a,
    {
        let step = name.to_owned();
        let tasks = Box::new(move |are_new| read_tasks(&step, tasks, are_new));
        self.children.push(Children { name: name.to_owned(), tasks, then: Box::new(then) });
        self
    }

    /// Stops waiting after this time, which begins when the job first waits. It replaces an earlier timeout or deadline.
    pub fn timeout(self, time: Duration, result: R) -> Self {
        Self { deadline: Some((Timing::After(time), result)), ..self }
    }

    /// Stops waiting at this time, by the database's clock. It replaces an earlier timeout or deadline.
    pub fn deadline(self, time: impl Into<SystemTime>, result: R) -> Self {
        Self { deadline: Some((Timing::At(time.into()), result)), ..self }
    }

    /// Cancels the children that lose. Running ones are asked to end, and the job doesn't wait for them.
    pub fn cancel_losers(self) -> Self {
        Self { cancels_losers: true, ..self }
    }
}

pub(crate) fn decode_signal<T: DeserializeOwned>(name: &str, value: &Json) -> Result<T, Error> {
    decode_value(&format!("signal {name:?}"), value)
}

pub(crate) fn fits<T: DeserializeOwned>(name: &str, value: &Json) -> Result<(), Error> {
    decode_value::<T>(&format!("signal {name:?}, so send another one"), value).map(drop)
}

impl<R> Default for FirstOf<'_, R> {
    fn default() -> Self {
        Self::new()
    }
}

impl<R> fmt::Debug for FirstOf<'_, R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("FirstOf")
            .field("signals", &self.signals.iter().map(|it| &it.name).collect::<Vec<_>>())
            .field("children", &self.children.iter().map(|it| &it.name).collect::<Vec<_>>())
            .field("deadline", &self.deadline.as_ref().map(|(timing, _)| timing))
            .finish_non_exhaustive()
    }
}
