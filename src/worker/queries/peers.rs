//! Finding the workers that take turns, and becoming one of them.

use std::sync::Arc;

use crate::sql::notification;
use crate::sql::prelude::*;

/// Lists the live workers other than this one.
#[derive(Clone, Debug)]
pub(crate) struct ListPeers(pub(crate) Arc<str>);

#[derive(Debug)]
pub(crate) struct Peer {
    pub(crate) name: String,
    pub(crate) kinds: Vec<String>,
    pub(crate) takes_turns: bool,
}

impl Operation for ListPeers {
    type Output = Vec<Peer>;
    const TEXT: Text = sql!("peers").passed_on_as(|| {
        "-- peers: with the locks of this server.\nSELECT * FROM {schema}.peers_from_coordinator($1::text)".to_owned()
    });
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&*self.0)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| {
            Ok(Peer { name: get(row, "name")?, kinds: get(row, "kinds")?, takes_turns: get(row, "takes_turns")? })
        })
    }
}

#[derive(Clone, Debug)]
pub(crate) struct TakeTurns {
    pub(crate) worker: Arc<str>,
    pub(crate) takes_turns: bool,
    pub(crate) channel: String,
}

impl Operation for TakeTurns {
    type Output = ();
    const TEXT: Text = sql!("take_turns").on_any_server();

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&*self.worker), param(self.takes_turns), param(&self.channel), param(notification::encode_peers())]
    }

    fn read(&self, _: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(())
    }
}
