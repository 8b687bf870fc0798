//! Sending the notifications that transactions have stored.

use crate::sql::prelude::*;

#[derive(Clone, Debug)]
pub(crate) struct RelayNotifications {
    /// Open the outbox for a second, however few transactions have used it.
    pub(crate) opens: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OutboxState {
    Open,
    /// Some transactions that have used it may not have ended.
    Closing,
    Over,
    /// The claim could not empty it, because Citus has passed it on from another server.
    Elsewhere,
}

impl OutboxState {
    pub(super) fn parse(word: &str) -> Self {
        match word {
            "open" => Self::Open,
            "over" => Self::Over,
            "elsewhere" => Self::Elsewhere,
            _ => Self::Closing,
        }
    }
}

impl Operation for RelayNotifications {
    type Output = OutboxState;
    const TEXT: Text = sql!("relay");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(self.opens)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(OutboxState::parse(get(only(rows)?, "outbox")?))
    }
}
