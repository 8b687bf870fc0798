//! Notifications: listening for them, saying for which kinds, and sending them.

use std::time::Duration;

use crate::sql::prelude::*;
use crate::sql::{interest, notification};

#[derive(Clone, Debug)]
pub(crate) struct Notify {
    pub(crate) channel: String,
    pub(crate) payload: String,
    /// The interests that it concerns. None means all workers.
    pub(crate) keys: Vec<i64>,
    /// The jobs are few, so the server adds a lot for the worker that claims them first.
    pub(crate) has_lot: bool,
}

impl Notify {
    /// Says that jobs of these kinds become claimable after `due_in`. No kinds means jobs of any kind. It also asks
    /// these running jobs, whose kinds are not known here, to end.
    pub(crate) fn new(channel: &str, kinds: &[&str], due_in: Duration, cancelled: &[i64]) -> Self {
        let keys = if cancelled.is_empty() { interest::in_notification_of(channel, kinds) } else { Vec::new() };
        let payload = notification::encode_all(kinds, due_in, cancelled);
        Self { channel: channel.to_owned(), payload, keys, has_lot: false }
    }
}

impl Operation for Notify {
    /// `false` means that no worker listens for it.
    type Output = bool;
    const TEXT: Text = sql!("notify").on_any_server_as(|| include_str!("parts/notify_on_citus.sql").to_owned());
    const DOING: &'static str = "sending a notification";

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.channel), param(&self.payload), param(&self.keys), param(self.has_lot)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        get(only(rows)?, "told")
    }
}

/// Says which kinds this session listens for.
#[derive(Clone, Debug)]
pub(crate) struct ShowInterest {
    pub(crate) keys: Vec<i64>,
}

impl Operation for ShowInterest {
    /// The keys of the interests that the server did not lock.
    type Output = Vec<i64>;
    const TEXT: Text = sql!("interest").on_any_server();

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.keys)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| get(row, "key"))
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Listen;

impl Operation for Listen {
    type Output = ();
    const TEXT: Text = sql!("listen").on_any_server();

    fn read(&self, _: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(())
    }
}
