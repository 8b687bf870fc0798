//! The server's buffers for a job under limits, while a snapshot is held as by `pg_dump`. Jobs are enqueued one at a time.

use std::time::Duration;

use tokio::sync::mpsc::unbounded_channel;
use tokio::time::interval;

use super::sample::resident_kilobytes;
use crate::database::{Server, connect};
use crate::queues::{Contender, Handlers, contenders_under_limits};
use crate::{Result, count};

/// They include the enqueues and vacuum.
const BUFFERS: &str = "SELECT (blks_hit + blks_read)::float8 FROM pg_stat_database WHERE datname = current_database()";

/// All cases run at once, each in its own database, because a count of buffers does not depend on the load.
pub(crate) async fn compare(server: &Server) -> Result<()> {
    let [plain, in_all, rate] = contenders_under_limits();
    let rows = tokio::try_join!(
        measure(server, "plain", &plain),
        measure(server, "in_all", &in_all),
        measure(server, "rate", &rate),
    )?;
    println!("| limit | buffers a job, first minute | last minute | ratio |\n|---|--:|--:|--:|");
    println!("{}", <[String; 3]>::from(rows).join("\n"));
    Ok(())
}

async fn measure(server: &Server, name: &str, contender: &Contender) -> Result<String> {
    let rate = count("RATE", 20)?;
    let database = server.new_database(name).await?;
    let queue = contender.open(&database.url).await?;
    let (waits, mut started) = unbounded_channel();
    let stop = queue.work(Handlers { waits, takes: Duration::ZERO }).await?;
    let meter = connect(&database.url).await?;
    let snapshot = connect(&database.url).await?;

    let mut ticks = interval(Duration::from_secs(1).div_f64(rate as f64));
    let mut buffers_a_job = async |seconds: usize| -> Result<f64> {
        let before: f64 = meter.query_one(BUFFERS, &[]).await?.try_get(0)?;
        for _ in 0..seconds * rate {
            ticks.tick().await;
            queue.enqueue().await?;
        }
        let jobs = std::iter::from_fn(|| started.try_recv().ok()).count();
        let after: f64 = meter.query_one(BUFFERS, &[]).await?.try_get(0)?;
        Ok((after - before) / jobs as f64)
    };
    // The migration and the first plans don't count.
    buffers_a_job(20).await?;
    snapshot.batch_execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1").await?;
    let first = buffers_a_job(60).await?;
    let mut last = first;
    for minute in 2..=count("HELD", 1_800)? / 60 {
        last = buffers_a_job(60).await?;
        let memory = resident_kilobytes().unwrap_or_default();
        eprintln!("{name}, minute {minute}: {last:.0} buffers a job, {:.2} of the first, {memory} kB", last / first);
    }

    stop.await?;
    drop((queue, snapshot, meter));
    database.drop().await?;
    Ok(format!("| {} | {first:.0} | {last:.0} | {:.2} |", contender.settings, last / first))
}
