//! Sending the notifications that transactions have stored.

use crate::sql::prelude::*;

#[derive(Clone, Debug)]
pub(crate) struct RelayNews {
    /// Tells this worker's notifications from those of others.
    pub(crate) sender: i64,
    /// Keep the outbox open for another second.
    pub(crate) extends: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OutboxState {
    Open,
    /// Some transactions that have used it may not have ended.
    Closing,
    Over,
}

impl Operation for RelayNews {
    type Output = OutboxState;
    const TEXT: Text = sql!("relay");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(self.sender), param(self.extends)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(match get(only(rows)?, "outbox")? {
            "open" => OutboxState::Open,
            "over" => OutboxState::Over,
            _ => OutboxState::Closing,
        })
    }
}
