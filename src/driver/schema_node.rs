//! Connects to the schema's node: the server on which Citus has put the schema.
//! `docs/internals/citus.md` has the design.

use std::time::Duration;

use async_io::Timer;

use crate::connection::database::Database;
use crate::connection::fault::{Fault, FaultKind};
use crate::connection::pooler::Route;
use crate::sql::citus::{IS_DISTRIBUTED, MAY_PASS_ON, MAY_WORK_HERE, SESSION_ON_SCHEMA_NODE};
use crate::sql::text::Texts;

use super::connection::Connection;
use super::host::Host;
use super::search::{Sighting, ask, find};

/// A connection that has not found the schema's node looks again after this time, and then ever
/// more rarely.
const FIRST_PAUSE: Duration = Duration::from_secs(2);
const LONGEST_PAUSE: Duration = Duration::from_secs(30);

/// A single host that has not led to the schema's node is most likely the coordinator, and no load
/// balancer.
const LONGEST_PAUSE_FOR_ONE_HOST: Duration = Duration::from_secs(300);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Node {
    /// Statements use the tables of the node directly.
    OfSchema,
    /// The schema's node is another server, which the settings did not lead to.
    Other,
    /// No other server would be better: there is no Citus, or a pooler, or no guard against moves.
    Anywhere,
}

/// As [`Connection::open_for`], but to the schema's node if there is one, and the settings lead
/// there.
pub(crate) async fn open(database: &Database, listening: bool) -> Result<(Connection, Node), Fault> {
    let mut first = Connection::open_for(database, listening).await?;
    if first.route != Route::Direct || !is_distributed(&mut first, database).await? {
        return Ok((first, Node::Anywhere));
    }
    let mut connection = match ask(&mut first, database, MAY_WORK_HERE).await? {
        Sighting::Wanted => first,
        Sighting::Nowhere => return Ok((first, Node::Anywhere)),
        Sighting::Other { .. } | Sighting::Unknown => match find_schema_node(database).await {
            Some(found) => found,
            None => return Ok((for_passing_on(first, database).await?, Node::Other)),
        },
    };
    connection.traffic.drive(connection.client.batch_execute(SESSION_ON_SCHEMA_NODE)).await.map_err(Fault::not_sent)?;
    Ok((connection, Node::OfSchema))
}

/// Changes to the coordinator if the schema's node has a clone. Without a way there, each statement
/// fails and says why.
async fn for_passing_on(mut first: Connection, database: &Database) -> Result<Connection, Fault> {
    Ok(match ask(&mut first, database, MAY_PASS_ON).await? {
        Sighting::Other { .. } => find(database, MAY_PASS_ON).await.unwrap_or(first),
        Sighting::Wanted | Sighting::Nowhere | Sighting::Unknown => first,
    })
}

/// Ends when the settings lead to the schema's node. It may have been down, or may move to one of
/// their hosts.
pub(super) async fn comes_in_reach(database: Database) {
    let longest = if Host::all(&database).len() > 1 { LONGEST_PAUSE } else { LONGEST_PAUSE_FOR_ONE_HOST };
    let mut pause = FIRST_PAUSE;
    loop {
        Timer::after(pause).await;
        if find_schema_node(&database).await.is_some() {
            return;
        }
        pause = longest.min(pause * 4);
    }
}

async fn find_schema_node(database: &Database) -> Option<Connection> {
    find(database, MAY_WORK_HERE).await.filter(|found| found.route == Route::Direct)
}

/// Asks the server only if no other connection has done so.
async fn is_distributed(connection: &mut Connection, database: &Database) -> Result<bool, Fault> {
    let texts = Texts::new(database.schema_name());
    if texts.is_distributed().is_none() {
        match connection.traffic.drive(connection.client.query_typed(&texts.sql(IS_DISTRIBUTED), &[])).await {
            Ok(rows) => texts.learn_distribution(rows.first().and_then(|row| row.try_get(0).ok())),
            Err(fault) if fault.kind == FaultKind::Connection => return Err(fault.not_sent()),
            // The first statement asks again, and reports it.
            Err(_) => {}
        }
    }
    Ok(texts.is_distributed() == Some(true))
}
