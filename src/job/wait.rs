//! The waits of a paused job, as they are stored with the pause.

use std::time::{Duration, SystemTime};

use serde_json::{Map, Value};

use crate::time::seconds;

/// One thing that makes a paused job ready. The first one that happens does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Wait {
    pub(crate) cause: Cause,
    /// The name of the signal, or of the step.
    pub(crate) name: String,
    pub(crate) limit: Limit,
    /// Its end by the server's clock, if that is known. The trigger `entry_added` turns it into exact seconds from the pause.
    pub(crate) until: Option<SystemTime>,
    /// One dead child is enough.
    pub(crate) or_dead: bool,
    /// The job has cancelled these children, because one of them is dead.
    pub(crate) has_cancelled: bool,
    /// The number of the signal among those of its name, from 1.
    pub(crate) nth: u32,
    /// The `first_of` that it belongs to, unless it has that name itself.
    pub(crate) part_of: Option<String>,
}

/// The view `jobs` names the first one of a pause, in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Cause {
    Signal,
    Children,
    Sleep,
    /// The deadline of `first_of`.
    Timeout,
    /// The backoff before the next attempt of a step.
    Attempt,
}

/// When a wait ends at the latest.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Limit {
    Never,
    AfterPause(Duration),
    /// From the claim of the run, which is its only time from the server's clock. This is never stored.
    AfterClaim(Duration),
    /// An older worker has stored the wait without its timeout.
    Unknown,
}

impl Cause {
    const ALL: [Self; 5] = [Self::Signal, Self::Children, Self::Sleep, Self::Timeout, Self::Attempt];

    pub(crate) fn from_word(word: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|it| it.as_str() == word)
    }

    pub(crate) fn as_str(self) -> &'static str {
        match self {
            Self::Signal => "signal",
            Self::Children => "children",
            Self::Sleep => "sleep",
            Self::Timeout => "timeout",
            Self::Attempt => "attempt",
        }
    }
}

impl Wait {
    pub(crate) fn new(cause: Cause, name: &str, limit: Limit) -> Self {
        Self {
            cause,
            name: name.to_owned(),
            limit,
            until: None,
            or_dead: false,
            has_cancelled: false,
            nth: 1,
            part_of: None,
        }
    }

    /// The name that the handler has given to the call that waits.
    pub(crate) fn step(&self) -> &str {
        self.part_of.as_deref().unwrap_or(&self.name)
    }

    pub(crate) fn time(&self) -> Option<Duration> {
        if let Limit::AfterPause(time) | Limit::AfterClaim(time) = self.limit { Some(time) } else { None }
    }

    /// True if a write of another session may end it.
    pub(crate) fn needs_wake(&self) -> bool {
        matches!(self.cause, Cause::Signal | Cause::Children)
    }

    /// The same wait, for a run that pauses this long after its claim.
    pub(crate) fn paused_after(self, ran: Duration) -> Self {
        let Limit::AfterClaim(time) = self.limit else { return self };
        Self { limit: Limit::AfterPause(time.saturating_sub(ran)), ..self }
    }

    pub(crate) fn encode_all(waits: &[Self]) -> Value {
        waits.iter().map(Self::encode).collect()
    }

    /// Leaves out what a newer release has written. Only with the time of the pause do they get their `until`.
    pub(crate) fn decode_all(waits: &Value, paused_at: Option<SystemTime>) -> Vec<Self> {
        waits.as_array().into_iter().flatten().filter_map(|wait| Self::decode(wait, paused_at)).collect()
    }

    fn encode(&self) -> Value {
        let mut fields = Map::new();
        fields.insert("for".to_owned(), self.cause.as_str().into());
        fields.insert("name".to_owned(), self.name.as_str().into());
        fields.extend(self.time().map(|time| ("seconds".to_owned(), time.as_secs_f64().into())));
        let until = self.until.and_then(|it| it.duration_since(SystemTime::UNIX_EPOCH).ok());
        fields.extend(until.map(|time| ("until".to_owned(), time.as_secs_f64().into())));
        fields.extend(self.or_dead.then(|| ("or_dead".to_owned(), true.into())));
        fields.extend(self.has_cancelled.then(|| ("has_cancelled".to_owned(), true.into())));
        if self.nth > 1 {
            fields.insert("nth".to_owned(), self.nth.into());
        }
        if let Some(step) = &self.part_of {
            fields.insert("in".to_owned(), step.as_str().into());
        }
        fields.into()
    }

    fn decode(wait: &Value, paused_at: Option<SystemTime>) -> Option<Self> {
        let cause = wait.get("for")?.as_str()?;
        let time = wait.get("seconds").and_then(Value::as_f64);
        let limit = match time {
            Some(time) => Limit::AfterPause(seconds(time)),
            None if wait.get("old").is_some() => Limit::Unknown,
            None => Limit::Never,
        };
        // The time is negative if the pause was stored after the end.
        let until =
            paused_at.zip(time).and_then(|(at, time)| at.checked_add(seconds(time))?.checked_sub(seconds(-time)));
        Some(Self {
            cause: Cause::from_word(cause)?,
            name: wait.get("name")?.as_str()?.to_owned(),
            limit,
            until,
            or_dead: wait.get("or_dead").is_some(),
            has_cancelled: wait.get("has_cancelled").is_some(),
            nth: wait.get("nth").and_then(Value::as_u64).and_then(|nth| u32::try_from(nth).ok()).unwrap_or(1),
            part_of: wait.get("in").and_then(Value::as_str).map(str::to_owned),
        })
    }
}
