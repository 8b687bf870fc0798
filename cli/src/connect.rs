//! Makes the database settings from the arguments, with TLS if it is wanted.

use rustls::{ClientConfig, RootCertStore};
use venturi::Database;
use venturi::blocking::Queue;

use crate::args::{Arguments, Command};
use crate::failure::Failure;
use crate::schemas::Schemas;

/// The database with each schema.
pub(crate) fn databases(arguments: &Arguments) -> Result<Schemas<Database>, Failure> {
    let missing = || Failure::Usage("the server is unknown; add --database-url or set DATABASE_URL".to_owned());
    let url = arguments.database_url.as_deref().ok_or_else(missing)?;
    let mut database = Database::new(url)?.pooled(arguments.pooled);
    let mut needs_settings = database.requires_tls();
    if let Command::Doctor { listen_on: Some(url) } = &arguments.command {
        database = database.listen_on(url)?;
        needs_settings |= Database::new(url)?.requires_tls();
    }
    let database = match &arguments.ca_file {
        Some(file) => database.tls_root_file(file)?.require_tls(),
        None if arguments.tls => database.tls(settings()?).require_tls(),
        None if needs_settings => database.tls(settings()?),
        None => database,
    };
    with_schemas(&database, arguments)
}

/// For commands that print SQL and connect to nothing.
pub(crate) fn nowhere(arguments: &Arguments) -> Result<Schemas<Database>, Failure> {
    with_schemas(&Database::new("host=localhost")?, arguments)
}

fn with_schemas(database: &Database, arguments: &Arguments) -> Result<Schemas<Database>, Failure> {
    let with = |schema: &String| Ok((schema.clone(), database.clone().schema(schema)?));
    arguments.schema.iter().map(with).collect::<Result<_, Failure>>().map(Schemas::new)
}

/// A single queue connects at once. Several connect when they are used, so that one that fails does not stop the others.
pub(crate) fn queues(arguments: &Arguments) -> Result<Schemas<Queue>, Failure> {
    let databases = databases(arguments)?;
    let connect = |database: &Database| match databases.are_several() {
        true => Ok(Queue::lazy(database)),
        false => Queue::connect(database),
    };
    let queue = |(schema, database): (&str, &Database)| Ok((schema.to_owned(), connect(database)?));
    databases.iter().map(queue).collect::<Result<_, Failure>>().map(Schemas::new)
}

/// Trusts the platform's authorities.
fn settings() -> Result<ClientConfig, Failure> {
    let found = rustls_native_certs::load_native_certs();
    let mut trusted = RootCertStore::empty();
    // Platforms have some certificates that rustls cannot read. Ignore them, as long as others remain.
    trusted.add_parsable_certificates(found.certs);
    if trusted.is_empty() {
        let why = found.errors.first().map(|error| format!(" ({error})")).unwrap_or_default();
        let what = format!("found none of the platform's trusted authorities{why}; add --ca-file");
        return Err(Failure::Usage(what));
    }
    Ok(ClientConfig::builder().with_root_certificates(trusted).with_no_client_auth())
}
