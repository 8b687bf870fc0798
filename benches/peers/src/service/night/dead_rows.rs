//! Makes the dead rows of a night in minutes.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Instant;

use super::site::Site;
use crate::Result;
use crate::database::connect;

pub(super) struct Recipe {
    /// It has the sequence of the IDs.
    table: &'static str,
    /// Defines `pg_temp.bury`.
    function: &'static str,
}

pub(super) const OF_VENTURI: Recipe = Recipe { table: "venturi.live", function: include_str!("dead_jobs.sql") };
pub(super) const OF_RIVER: Recipe = Recipe { table: "river_job", function: include_str!("dead_river_jobs.sql") };

/// The jobs of one transaction. Their pages stay in the server's memory from step to step.
const CHUNK: usize = 20_000;

/// Takes `$2` IDs, and returns the first.
const RESERVE: &str = "
SELECT setval(ids, nextval(ids) + $2) - $2 FROM pg_get_serial_sequence($1, 'id') ids";

/// The night has 500 jobs a second, and ends before the first real job.
const BURY: &str = "
SELECT pg_temp.bury(
  first => $1, last => $2, jobs => $3::bigint, base => $4,
  dusk => pg_postmaster_start_time() - interval '2 ms' * $3::bigint, pause => interval '2 ms')";

const SESSION: &str = "SET session_replication_role = replica; SET enable_seqscan = off; SET jit = off";

const LARGEST: &str = "
SELECT string_agg(format('%s %s', relname, pg_size_pretty(size)), ', ')
FROM (
  SELECT relname, pg_total_relation_size(relid) AS size
  FROM pg_stat_user_tables
  ORDER BY size DESC
  LIMIT 4) largest";

/// These are off meanwhile, because nothing is measured.
const SLOW: [&str; 3] = ["autovacuum", "fsync", "full_page_writes"];

/// A snapshot has to be open already.
pub(super) async fn make(site: &Site, recipe: &Recipe, jobs: usize) -> Result<()> {
    eprintln!("making {jobs} dead jobs");
    let began = Instant::now();
    SLOW.iter().try_for_each(|name| site.meter.set(name, "off"))?;

    let client = connect(&site.url).await?;
    let all = i64::try_from(jobs)?;
    let base: i64 = client.query_one(RESERVE, &[&recipe.table, &all]).await?.try_get(0)?;
    let next = AtomicUsize::new(0);
    let session = || async {
        let client = connect(&site.url).await?;
        client.batch_execute(SESSION).await?;
        client.batch_execute(recipe.function).await?;
        loop {
            let first = next.fetch_add(CHUNK, Ordering::Relaxed);
            if first >= jobs {
                return Result::Ok(());
            }
            let [first, last] = [first, (first + CHUNK).min(jobs) - 1].map(i64::try_from);
            client.execute(BURY, &[&first?, &last?, &all, &base]).await?;
        }
    };
    tokio::try_join!(session(), session())?;

    // Autovacuum has come by all night, so the rows have their hint bits and are counted.
    client.batch_execute("VACUUM (ANALYZE)").await?;
    SLOW.iter().try_for_each(|name| site.meter.set(name, "on"))?;
    client.batch_execute("CHECKPOINT").await?;
    let sizes: String = client.query_one(LARGEST, &[]).await?.try_get(0)?;
    eprintln!("  {:.0?}: {sizes}", began.elapsed());
    Ok(())
}
