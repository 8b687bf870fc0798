//! Statements of the test kit, over connections of its own.

use async_io::block_on;
use tokio_postgres::SimpleQueryMessage;

use crate::connection::database::Database;
use crate::connection::fault::Fault;
use crate::error::Error;
use crate::job::filter::JobFilter;
use crate::job::info::JobInfo;

use crate::driver::connection::Connection;
use crate::driver::queue::QueueHandle;

pub(crate) fn migrate(database: &Database) -> Result<(), Error> {
    block_on(crate::driver::migrate::migrate(database))
}

/// Runs these statements in one transaction, with our settings. These limit the wait for locks.
pub(crate) fn execute(database: &Database, sql: &str) -> Result<(), Error> {
    values(database, sql).map(drop)
}

/// The same, and returns the first value of each row.
pub(super) fn values(database: &Database, sql: &str) -> Result<Vec<String>, Error> {
    let in_words = |fault: Fault| fault.to_error("preparing a test");
    let messages = block_on(async {
        let Connection { client, mut traffic, route } = Connection::open(database).await.map_err(in_words)?;
        // Over a pooler, the beginning of a transaction may have a row of its own.
        traffic.drive(client.batch_execute(database.begin(route))).await.map_err(in_words)?;
        traffic.drive(client.simple_query(&format!("{sql}; COMMIT"))).await.map_err(in_words)
    })?;
    let value = |message: SimpleQueryMessage| match message {
        SimpleQueryMessage::Row(row) => Some(row.try_get(0).ok()??.to_owned()),
        _ => None,
    };
    Ok(messages.into_iter().filter_map(value).collect())
}

/// Fails unless the schema is migrated.
pub(super) fn check_schema(database: &Database) -> Result<(), Error> {
    block_on(connect(database)).map(drop)
}

pub(super) async fn connect(database: &Database) -> Result<QueueHandle, Error> {
    QueueHandle::connect(database.clone(), Default::default(), Default::default(), Default::default()).await
}

/// Stores the job that a schedule has at this time.
#[cfg(feature = "schedules")]
pub(crate) fn fire_schedule(database: &Database, name: &str, at: std::time::SystemTime) -> Result<(), Error> {
    block_on(async {
        let queue = connect(database).await?;
        crate::features::schedule::calls::run_now(&queue, name, Some(at)).await.map(drop)
    })
}

/// As [`jobs`], for a caller that is no future.
pub(crate) fn wait_for_jobs(database: &Database, filter: JobFilter) -> Result<Vec<JobInfo>, Error> {
    block_on(jobs(database, filter))
}

/// All jobs that match, newest first.
pub(crate) async fn jobs(database: &Database, mut filter: JobFilter) -> Result<Vec<JobInfo>, Error> {
    let queue = connect(database).await?;
    let mut found = Vec::new();
    loop {
        let page = crate::features::admin::calls::jobs(&queue, filter.clone()).await?;
        found.extend(page.jobs);
        let Some(next) = page.next else { return Ok(found) };
        filter = filter.after(next);
    }
}
