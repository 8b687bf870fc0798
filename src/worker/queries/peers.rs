//! Finding the workers that have a rank, and becoming one of them.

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
    pub(crate) has_rank: bool,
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
            Ok(Peer { name: get(row, "name")?, kinds: get(row, "kinds")?, has_rank: get(row, "takes_turns")? })
        })
    }
}

#[derive(Clone, Debug)]
pub(crate) struct HoldRank {
    pub(crate) worker: Arc<str>,
    pub(crate) has_rank: bool,
    pub(crate) channel: String,
}

impl Operation for HoldRank {
    type Output = ();
    const TEXT: Text = sql!("take_turns").on_any_server();

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&*self.worker), param(self.has_rank), param(&self.channel), param(notification::encode_peers())]
    }

    fn read(&self, _: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(())
    }
}
