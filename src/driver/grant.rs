//! Calls the SQL function `grant_role`, for the CLI.
//!
//! A queue can't do this, because on Citus it connects to the schema's node, and only the
//! coordinator changes privileges.

use tokio_postgres::error::SqlState;

use crate::connection::database::Database;
use crate::connection::fault::Fault;
use crate::error::{Error, ErrorKind};
use crate::sql::param::{param, typed};
use crate::sql::text::render;

use super::block_on;
use super::connection::Connection;
use super::migrate::MigrationSession;

const DOING: &str = "granting privileges";

/// Gives `grantee` the privileges of all these roles, or of none.
///
/// # Errors
/// [`ErrorKind::Config`] when the function refuses an argument, and [`ErrorKind::Permission`] when
/// the user may not grant these privileges. Otherwise as `migrate`.
pub fn grant_roles(database: &Database, roles: &[String], grantee: &str, wrappers: Option<&str>) -> Result<(), Error> {
    block_on(grant(database, roles, grantee, wrappers))
}

async fn grant(database: &Database, roles: &[String], grantee: &str, wrappers: Option<&str>) -> Result<(), Error> {
    let mut session = MigrationSession(Connection::open(database).await.map_err(|fault| fault.to_error(DOING))?);
    // If the settings don't lead there, Citus refuses the grant and says so.
    session.prefer_coordinator(database).await?;
    let Connection { client, traffic, route } = &mut session.0;
    let call = render("SELECT {schema}.grant_role($1, $2, $3)", database.schema_name());
    traffic.drive(client.batch_execute(database.begin(*route))).await.map_err(in_words)?;
    for role in roles {
        let params = [param(role), param(grantee), param(wrappers)];
        traffic.drive(client.query_typed(&call, &typed(&params))).await.map_err(in_words)?;
    }
    traffic.drive(client.batch_execute("COMMIT")).await.map_err(in_words)
}

fn in_words(fault: Fault) -> Error {
    let (kind, advice) = match fault.code {
        Some(SqlState::INVALID_PARAMETER_VALUE | SqlState::UNDEFINED_OBJECT) => (ErrorKind::Config, ""),
        Some(SqlState::UNDEFINED_FUNCTION) => (ErrorKind::SchemaTooOld, "; run `migrate` first"),
        // The usual advice would be this very command.
        Some(SqlState::INSUFFICIENT_PRIVILEGE) => (ErrorKind::Permission, "; the role that migrates owns the tables"),
        _ => return fault.to_error(DOING),
    };
    let message = fault.message.trim_start_matches("venturi: ");
    fault.cause_of(Error::new(kind, format!("{DOING}: {message}{advice}")))
}
