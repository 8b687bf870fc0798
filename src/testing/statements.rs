//! Statements of the test kit, over connections of its own.

use async_io::block_on;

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
    let in_words = |fault: Fault| fault.to_error("preparing a test");
    block_on(async {
        let Connection { client, mut traffic, route } = Connection::open(database).await.map_err(in_words)?;
        let sql = format!("{}; {sql}; COMMIT", database.begin(route));
        traffic.drive(client.batch_execute(&sql)).await.map_err(in_words)
    })
}

/// Stores the job that a schedule has at this time.
#[cfg(feature = "schedules")]
pub(crate) fn fire_schedule(database: &Database, name: &str, at: std::time::SystemTime) -> Result<(), Error> {
    block_on(async {
        let queue =
            QueueHandle::connect(database.clone(), Default::default(), Default::default(), Default::default()).await?;
        crate::features::schedule::calls::run_now(&queue, name, Some(at)).await.map(drop)
    })
}

/// As [`jobs`], for a caller that is no future.
pub(crate) fn wait_for_jobs(database: &Database, filter: JobFilter) -> Result<Vec<JobInfo>, Error> {
    block_on(jobs(database, filter))
}

/// All jobs that match, newest first.
pub(crate) async fn jobs(database: &Database, mut filter: JobFilter) -> Result<Vec<JobInfo>, Error> {
    let queue =
        QueueHandle::connect(database.clone(), Default::default(), Default::default(), Default::default()).await?;
    let mut found = Vec::new();
    loop {
        let page = crate::features::admin::calls::jobs(&queue, filter.clone()).await?;
        found.extend(page.jobs);
        let Some(next) = page.next else { return Ok(found) };
        filter = filter.after(next);
    }
}
