//! Pausing and resuming a kind.

use crate::job::stats::PausedKind;
use crate::sql::prelude::*;

#[derive(Clone, Debug)]
pub(crate) struct PauseKind(pub(crate) String);

#[derive(Clone, Debug)]
pub(crate) struct ResumeKind(pub(crate) String);

#[derive(Clone, Debug)]
pub(crate) struct ListPausedKinds;

impl Operation for PauseKind {
    /// `true` means that the statement has changed something.
    type Output = bool;
    const TEXT: Text = sql!("pause_kind");
    const DOING: &'static str = "pausing a kind";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.0)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        get(only(rows)?, "changed")
    }
}

impl Operation for ResumeKind {
    /// `true` means that the statement has changed something.
    type Output = bool;
    const TEXT: Text = sql!("resume_kind");
    const DOING: &'static str = "resuming a kind";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.0)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        get(only(rows)?, "changed")
    }

    /// Even if nothing has changed: an earlier call may have done it and lost its reply.
    fn announce(&self, _: &Self::Output, notifications: &mut PendingNotifications) {
        notifications.add_job(&self.0, 0.0);
    }
}

impl Operation for ListPausedKinds {
    type Output = Vec<PausedKind>;
    const TEXT: Text = sql!("paused_kinds");
    const DOING: &'static str = "listing paused kinds";

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| Ok(PausedKind { kind: get(row, "kind")?, since: get(row, "paused_at")? }))
    }
}
