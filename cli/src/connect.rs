//! Makes the database settings from the arguments and the environment.

use venturi::Database;
use venturi::blocking::Queue;
use venturi::internal::check_schema_is_chosen;

use crate::args::{Arguments, Command};
use crate::failure::Failure;
use crate::schemas::Schemas;
use crate::targets::{Target, targets, times_given};

/// The database of each queue.
pub(crate) fn databases(arguments: &Arguments) -> Result<Schemas<Database>, Failure> {
    with_schemas(arguments, |url| server(url, arguments))
}

fn server(url: Option<&str>, arguments: &Arguments) -> Result<Database, Failure> {
    let database = match url {
        // It is mostly a variable that was not set, so PGHOST must not take over.
        Some(url) if url.trim().is_empty() => {
            return Err(Failure::Usage("--database-url or DATABASE_URL is empty".to_owned()));
        }
        Some(url) => Database::from_env_with(url)?,
        None => Database::from_env()?,
    };
    let mut database = database.pooled(arguments.pooled);
    if let Command::Doctor { listen_on: Some(url) } = &arguments.command {
        if arguments.database_url.len() > 1 {
            return Err(Failure::Usage("--listen-on is for one server; give one --database-url".to_owned()));
        }
        database = database.listen_on(url)?;
    }
    Ok(match &arguments.ca_file {
        Some(file) => database.tls_root_file(file)?.require_tls(),
        None if arguments.tls_no_verify => database.tls_no_verify(),
        None if arguments.tls => database.require_tls(),
        None => database,
    })
}

/// For commands that print SQL and connect to nothing.
pub(crate) fn nowhere(arguments: &Arguments) -> Result<Schemas<Database>, Failure> {
    if arguments.database_url.len() > 1 {
        return Err(Failure::Usage("this command connects to no server; remove --database-url".to_owned()));
    }
    with_schemas(arguments, |_| Ok(Database::new("host=localhost")?))
}

fn with_schemas(
    arguments: &Arguments,
    server: impl Fn(Option<&str>) -> Result<Database, Failure>,
) -> Result<Schemas<Database>, Failure> {
    let database = |target: Target<'_>| {
        let server = server(target.url)?;
        // The default of the option chooses nothing.
        if times_given("--schema") == 0 {
            check_schema_is_chosen(&server)?;
        }
        Ok((target.name, server.schema(&target.schema)?))
    };
    targets(arguments)?.into_iter().map(database).collect::<Result<_, Failure>>().map(Schemas::new)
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
