//! Runs migrations.

use async_io::Timer;
use futures_util::future::join_all;
use tokio_postgres::error::SqlState;

use crate::connection::database::{Database, SchemaName};
use crate::connection::fault::Fault;
use crate::error::{Error, ErrorKind};
use crate::queue::known_schemas;
use crate::schema::inventory::{Piece, astray, misplaced};
use crate::schema::migration::attempts::{BEGIN, Holder, MigrationAttempts, UNDO, holders};
use crate::schema::migration::commands::groups;
use crate::schema::migration::{
    PendingMigrations, applied, bootstrap, check_whole, inventory, lock, misplacement, pending, pieces, plan,
};
use crate::sql::citus::{HAS_CITUS, IS_COORDINATOR, IS_DISTRIBUTED};
use crate::sql::param::typed;

use super::connection::Connection;
use super::search::find;

const DOING: &str = "migrating the schema";

/// The server that `migrate` has reached.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Server {
    /// It can change the schema.
    InCharge,
    /// A node of Citus, which has distributed the schema.
    Node,
    /// A node of Citus. It may be set up to make schemas of its own.
    NodeWithoutSchema,
}

impl Server {
    /// The error for a change of the schema that has failed.
    fn refusal(self, fault: Fault) -> Error {
        match self {
            // Citus refuses with this code. Its version decides which statement is the first.
            Self::NodeWithoutSchema if fault.code == Some(SqlState::INTERNAL_ERROR) => fault.cause_of(at_node()),
            _ => fault.to_error(DOING),
        }
    }
}

/// `migrate` and `pending_migrations`, written once for both front-ends.
macro_rules! migrate_functions {
    (threads) => {
        $crate::driver::migrate::migrate_functions! { [] [async_io::block_on] [] }
    };
    (futures) => {
        $crate::driver::migrate::migrate_functions! { [async] [] [.await] }
    };
    ([$($async:tt)?] [$($block_on:tt)*] [$($await:tt)*]) => {
        /// Creates venturi's tables, or brings them to the version that this code needs.
        ///
        /// Run it before you start workers and queues of a new version. Everything happens in one transaction, so a
        /// failure changes nothing. You may run it again, and several programs may run it at the
        /// same time: they run one after another, and the later ones find nothing left to do.
        ///
        /// Run it as the role that shall own the tables. Then `venturi grant`, or the SQL function
        /// `grant_role`, gives other roles their privileges: see `docs/operate/security.md`.
        ///
        /// Workers of the last release may go on meanwhile. Stop older ones first: while it sees
        /// any, it fails with [`ErrorKind::Database`](crate::ErrorKind::Database), and names them.
        ///
        /// If a dump or a report uses the tables, it tries ten times in one to two minutes, and lets enqueues and
        /// claims through in between. Then it fails with [`ErrorKind::Unavailable`](crate::ErrorKind::Unavailable), and
        /// the error names the sessions that use them.
        ///
        /// After `ALTER SCHEMA … RENAME`, run it on the schema's new name. Until then the function `enqueue` uses the
        /// tables of the schema with the old name. On Citus, also run it after a restore, and after you have distributed
        /// the schema by hand. It looks for the coordinator there, among the hosts of the settings.
        ///
        /// If the table `migration` is empty, as after a test suite has truncated all tables, it adopts the schema: it
        /// records the version that the tables and functions match, and upgrades from there.
        ///
        /// # Errors
        /// [`ErrorKind::Unavailable`](crate::ErrorKind::Unavailable) or
        /// [`ErrorKind::ReadOnly`](crate::ErrorKind::ReadOnly) when no server that takes writes could be reached.
        /// [`ErrorKind::Authentication`](crate::ErrorKind::Authentication),
        /// [`ErrorKind::Permission`](crate::ErrorKind::Permission), [`ErrorKind::Config`](crate::ErrorKind::Config) or
        /// [`ErrorKind::Database`](crate::ErrorKind::Database) when the server rejects a statement.
        /// [`ErrorKind::SchemaTooOld`](crate::ErrorKind::SchemaTooOld) when the schema has a version that was never
        /// released. [`ErrorKind::SchemaTooNew`](crate::ErrorKind::SchemaTooNew) when a later version has changed the schema in a
        /// way that this code can't work with. [`ErrorKind::SchemaDamaged`](crate::ErrorKind::SchemaDamaged) when
        /// tables, columns or functions are missing that the schema's version should have, or when tables of these
        /// names have no recorded version, and match none.
        pub $($async)? fn migrate( // With a pool of sqlx, pass `&venturi_queue_sqlx::database(&pool)?`.
            database: &$crate::connection::database::Database,
        ) -> Result<(), $crate::error::Error> {
            $($block_on)* ($crate::driver::migrate::migrate(database)) $($await)*
        }

        /// Says what [`migrate`] would do now, and changes nothing. A reader's privileges are enough.
        ///
        /// # Errors
        /// As [`migrate`].
        pub $($async)? fn pending_migrations(
            database: &$crate::connection::database::Database,
        ) -> Result<$crate::schema::migration::PendingMigrations, $crate::error::Error> {
            $($block_on)* ($crate::driver::migrate::pending_migrations(database)) $($await)*
        }
    };
}
pub(crate) use migrate_functions;

pub(crate) async fn migrate(database: &Database) -> Result<(), Error> {
    let in_words = |fault: Fault| fault.to_error(DOING);
    let schema = database.schema_name();
    known_schemas::note(schema.as_str());
    let mut session = MigrationSession(Connection::open(database).await.map_err(in_words)?);
    let server = session.prefer_coordinator(database).await?;
    session.run(database.begin(session.0.route)).await.map_err(in_words)?;
    session.run(&lock(schema)).await.map_err(in_words)?;
    session.run(&bootstrap(schema)).await.map_err(|fault| server.refusal(fault))?;
    let versions = session.versions(&applied(schema)).await.map_err(of_record)?;
    let mut pieces = session.pieces(schema).await?;
    let batches = plan(schema, &versions, &pieces)?;
    if !batches.is_empty() {
        if server == Server::Node {
            return Err(at_node());
        }
        session.apply(server, &batches, &holders(schema, &versions)).await?;
        pieces = session.pieces(schema).await?;
    }
    check_whole(&versions, &pieces)?;
    session.run("COMMIT").await.map_err(in_words)
}

pub(crate) async fn pending_migrations(database: &Database) -> Result<PendingMigrations, Error> {
    let in_words = |fault: Fault| fault.to_error(DOING);
    let database = database.clone().for_reading();
    let mut session = MigrationSession(Connection::open(&database).await.map_err(in_words)?);
    // Over a pooler the settings come with the transaction.
    session.run(database.begin(session.0.route)).await.map_err(in_words)?;
    let pieces = session.pieces(database.schema_name()).await?;
    let versions = session.versions(&applied(database.schema_name())).await.map_err(of_record);
    session.run("ROLLBACK").await.map_err(in_words)?;
    pending(versions, &pieces)
}

fn at_node() -> Error {
    let why = "this server is a node of Citus, and only the coordinator can change the schema";
    Error::new(ErrorKind::Config, format!("{DOING}: {why}; add the coordinator to the hosts of the URL"))
}

fn of_record(fault: Fault) -> Error {
    fault.of_record().to_error(DOING)
}

pub(super) struct MigrationSession(pub(super) Connection);

impl MigrationSession {
    /// Changes from a node of Citus to its coordinator, if the settings lead there.
    pub(super) async fn prefer_coordinator(&mut self, database: &Database) -> Result<Server, Error> {
        let schema = database.schema_name();
        if !self.is_true(&HAS_CITUS.render(schema)).await? || self.is_true(&IS_COORDINATOR.render(schema)).await? {
            return Ok(Server::InCharge);
        }
        let node = match self.truth(&IS_DISTRIBUTED.render(schema)).await? {
            Some(true) => Server::Node,
            Some(false) => return Ok(Server::InCharge),
            None => Server::NodeWithoutSchema,
        };
        let Some(coordinator) = find(database, IS_COORDINATOR).await else { return Ok(node) };
        self.0 = coordinator;
        Ok(Server::InCharge)
    }

    /// Sends the commands group by group, and returns the first error. The rest of its group fails
    /// with it, because they share a transaction.
    async fn run(&mut self, script: &str) -> Result<(), Fault> {
        let Connection { client, traffic, .. } = &mut self.0;
        for group in groups(script) {
            let sent = join_all(group.into_iter().map(|command| client.batch_execute(command)));
            traffic.drive(async { sent.await.into_iter().collect::<Result<(), _>>() }).await?;
        }
        Ok(())
    }

    /// Tries again while other sessions use the tables.
    async fn apply(&mut self, server: Server, batches: &[String], holders: &str) -> Result<(), Error> {
        let in_words = |fault: Fault| fault.to_error(DOING);
        let mut attempts = MigrationAttempts::default();
        loop {
            self.run(BEGIN).await.map_err(in_words)?;
            let fault = match self.run(&batches.concat()).await {
                Err(fault) if MigrationAttempts::may_help(&fault) => fault,
                applied => return applied.map_err(|fault| server.refusal(fault)),
            };
            self.run(UNDO).await.map_err(in_words)?;
            let Connection { client, traffic, .. } = &mut self.0;
            let rows = traffic.drive(client.query_typed(holders, &[])).await;
            let holders = rows.and_then(|rows| Holder::all(&rows)).map_err(in_words)?;
            Timer::after(attempts.failed(&fault, holders)?).await;
        }
    }

    async fn pieces(&mut self, schema: &SchemaName) -> Result<Vec<Piece>, Error> {
        let Connection { client, traffic, .. } = &mut self.0;
        let (sql, params) = inventory(schema);
        let rows = traffic.drive(client.query_typed(&sql, &typed(&params))).await;
        let mut found = pieces(rows.map_err(|fault| fault.to_error(DOING))?)?;
        let [may_ask, is_misplaced] = misplacement(schema);
        // After a rename, that function is astray itself.
        if astray(&found).is_empty() && self.is_true(&may_ask).await? && self.is_true(&is_misplaced).await? {
            found.push(misplaced());
        }
        Ok(found)
    }

    async fn is_true(&mut self, query: &str) -> Result<bool, Error> {
        Ok(self.truth(query).await? == Some(true))
    }

    /// `None` means that the query has no row.
    async fn truth(&mut self, query: &str) -> Result<Option<bool>, Error> {
        let Connection { client, traffic, .. } = &mut self.0;
        let rows = traffic.drive(client.query_typed(query, &[])).await.map_err(|fault| fault.to_error(DOING))?;
        Ok(rows.first().and_then(|row| row.try_get(0).ok()))
    }

    async fn versions(&mut self, query: &str) -> Result<Vec<(i32, i32)>, Fault> {
        let Connection { client, traffic, .. } = &mut self.0;
        let rows = traffic.drive(client.query_typed(query, &[])).await?;
        let version = |row: &tokio_postgres::Row| Ok((row.try_get(0)?, row.try_get(1)?));
        rows.iter().map(version).collect::<Result<_, tokio_postgres::Error>>().map_err(Fault::from_postgres)
    }
}
