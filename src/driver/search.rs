//! Looks for one server of a Citus cluster, among the hosts of the settings and behind their load balancers.
//!
//! It never uses the addresses that the cluster has for itself, because clients often can't reach those.

use std::collections::BTreeSet;
use std::time::Duration;

use futures_util::stream::{self, StreamExt};

use crate::connection::database::Database;
use crate::connection::fault::{Fault, FaultKind};
use crate::sql::text::Text;

use super::connection::{Connection, HostConnector};
use super::host::{Address, Host, within};

/// For the whole search. Some hosts may be down.
const SEARCH_TIMEOUT: Duration = Duration::from_secs(10);

/// So many addresses are dialled at the same time.
const AT_ONCE: usize = 4;

/// If so many dials of an address reach the same server, it counts as no load balancer.
const DIALS: i64 = 4;

/// A load balancer is dialled so often for each server of the cluster. A random one then misses a server once in 400 searches.
const DIALS_PER_SERVER: i64 = 6;

/// What a server has said about itself.
pub(super) enum Sighting {
    Wanted,
    Other {
        server: i32,
        servers: i64,
    },
    /// No server will say yes, so the search is of no use.
    Nowhere,
    /// The question has failed. A later one may not.
    Unknown,
}

/// Asks a question of `src/sql/citus.rs`. It fails only if the connection does.
pub(super) async fn ask(connection: &mut Connection, database: &Database, question: Text) -> Result<Sighting, Fault> {
    let sql = question.render(database.schema_name());
    let rows = match connection.traffic.drive(connection.client.query_typed(&sql, &[])).await {
        Err(fault) if fault.kind == FaultKind::Connection => return Err(fault.not_sent()),
        // A function or a privilege may be missing for now. The statements that follow report it, if it matters.
        Err(_) => return Ok(Sighting::Unknown),
        Ok(rows) => rows,
    };
    Ok(match rows.first().map(|row| (row.try_get(0), row.try_get(1), row.try_get(2))) {
        Some((Ok(true), _, _)) => Sighting::Wanted,
        Some((Ok(false), Ok(server), Ok(servers))) => Sighting::Other { server, servers },
        _ => Sighting::Nowhere,
    })
}

/// Returns a connection to a server that says yes to the question.
pub(super) async fn find(database: &Database, question: Text) -> Option<Connection> {
    let hosts = Host::all(database);
    let search = async {
        let mut entrances = Vec::new();
        for host in &hosts {
            let Ok((connector, addresses, _)) = HostConnector::new(host, database, false).await else { continue };
            entrances.extend(addresses.into_iter().map(|address| Entrance::new(connector.clone(), address)));
        }
        while !entrances.is_empty() {
            let dials = Vec::from_iter(entrances.iter_mut().map(|it| Box::pin(it.dial(database, question))));
            let mut dials = stream::iter(dials).buffer_unordered(AT_ONCE);
            while let Some(dialled) = dials.next().await {
                if dialled.is_some() {
                    return Ok(dialled);
                }
            }
            drop(dials);
            entrances.retain(Entrance::may_lead_elsewhere);
        }
        Ok(None)
    };
    within(SEARCH_TIMEOUT, Box::pin(search)).await.ok().flatten()
}

/// An address, and where it has led so far.
struct Entrance<'a> {
    connector: HostConnector<'a>,
    address: Address,
    dials: i64,
    /// `None` stands for dials without an answer.
    reached: BTreeSet<Option<i32>>,
    servers: i64,
}

impl<'a> Entrance<'a> {
    fn new(connector: HostConnector<'a>, address: Address) -> Self {
        Self { connector, address, dials: 0, reached: BTreeSet::new(), servers: 0 }
    }

    async fn dial(&mut self, database: &Database, question: Text) -> Option<Connection> {
        self.dials += 1;
        let mut reached = None;
        if let Ok(mut connection) = self.connector.open_in_any_mode(&self.address, false).await {
            match ask(&mut connection, database, question).await {
                Ok(Sighting::Wanted) => return Some(connection),
                Ok(Sighting::Other { server, servers }) => (reached, self.servers) = (Some(server), servers),
                Ok(Sighting::Nowhere | Sighting::Unknown) | Err(_) => {}
            }
        }
        self.reached.insert(reached);
        None
    }

    fn may_lead_elsewhere(&self) -> bool {
        // The cluster may not count its coordinator.
        self.dials < if self.reached.len() > 1 { DIALS_PER_SERVER * (self.servers + 1) } else { DIALS }
    }
}
