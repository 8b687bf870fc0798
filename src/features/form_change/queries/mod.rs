//! The statements about a change that a form has confirmed.

use std::time::{Duration, SystemTime};

use crate::sql::prelude::*;

const DOING: &str = "storing the progress of a change";

/// Who works on which change, and for how long without a renewal.
#[derive(Clone, Debug)]
pub(crate) struct ChangeLease {
    pub(crate) token: String,
    pub(crate) holder: i64,
    pub(crate) lease: Duration,
}

impl ChangeLease {
    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&*self.token), param(self.holder), param(self.lease.as_secs_f64())]
    }
}

#[derive(Clone, Debug)]
pub(crate) struct BeginChange {
    pub(crate) hold: ChangeLease,
    pub(crate) progress: String,
}

impl Operation for BeginChange {
    /// `false` means that it was begun before.
    type Output = bool;
    const TEXT: Text = sql!("begin_change");
    const DOING: &'static str = DOING;
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        let mut params = self.hold.params();
        params.push(param(&*self.progress));
        params
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(!rows.is_empty())
    }
}

#[derive(Clone, Debug)]
pub(crate) struct ResumeChange(pub(crate) ChangeLease);

impl Operation for ResumeChange {
    /// Its progress. `None` means that somebody works on it, or that it is forgotten.
    type Output = Option<String>;
    const TEXT: Text = sql!("resume_change");
    const DOING: &'static str = DOING;
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        self.0.params()
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        rows.first().map(|row| get(row, "progress")).transpose()
    }
}

#[derive(Clone, Debug)]
pub(crate) struct SaveChange {
    pub(crate) hold: ChangeLease,
    pub(crate) progress: Option<String>,
    pub(crate) is_last: bool,
}

impl Operation for SaveChange {
    /// `false` means that the holder has to stop.
    type Output = bool;
    const TEXT: Text = sql!("save_change");
    const DOING: &'static str = DOING;
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        let mut params = self.hold.params();
        params.extend([param(self.progress.as_deref()), param(self.is_last)]);
        params
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(rows.first().map(|row| get(row, "is_stopping")).transpose()? == Some(false))
    }
}

#[derive(Clone, Debug)]
pub(crate) struct StopChange(pub(crate) String);

impl Operation for StopChange {
    type Output = ();
    const TEXT: Text = sql!("stop_change");
    const DOING: &'static str = "stopping a change";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&*self.0)]
    }

    fn read(&self, _: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(())
    }
}

#[derive(Clone, Debug)]
pub(crate) struct ReadChange(pub(crate) String);

/// Only for `venturi-web`. A change that a form has confirmed.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct StoredChange {
    /// Its whole token.
    pub token: String,
    /// What its holder has stored last.
    pub progress: String,
    /// When its form first arrived.
    pub confirmed_at: SystemTime,
    /// A process has its lease.
    pub is_held: bool,
    /// A user has asked its holder to stop.
    pub is_stopping: bool,
}

impl Operation for ReadChange {
    type Output = Option<StoredChange>;
    const TEXT: Text = sql!("read_change");
    const DOING: &'static str = "reading the progress of a change";

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&*self.0)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let Some(row) = rows.first() else { return Ok(None) };
        Ok(Some(StoredChange {
            token: get(row, "token")?,
            progress: get(row, "progress")?,
            confirmed_at: get(row, "confirmed_at")?,
            is_held: get(row, "is_held")?,
            is_stopping: get(row, "is_stopping")?,
        }))
    }
}

#[cfg(test)]
mod tests;
