//! The steps of the manual, while requests go on.

use std::cell::Cell;
use std::time::Duration;

use anyhow::{Ok, Result};
use sqlx::{AssertSqlSafe, PgPool};
use venturi::admin::{JobFilter, JobStatus};
use venturi::testing::TestSchema;
use venturi::{CancellationToken, Priority};
use wiki::jobs::{ArchiveEdit, ArchiveNote, BuildSitemap};
use wiki::{glue, old_queue};

use crate::fresh_schema;

async fn edit_a_page(pool: &PgPool, is_deployed: bool) -> Result<()> {
    let mut tx = pool.begin().await?;
    let edit = sqlx::query_scalar("INSERT INTO edit (page) VALUES ('Home') RETURNING id").fetch_one(&mut *tx).await?;
    let note = ArchiveNote { text: format!("note {edit}") };
    if is_deployed {
        glue::enqueue(&mut tx, ArchiveEdit { edit }).await?;
        glue::enqueue(&mut tx, note).await?;
        glue::enqueue(&mut tx, BuildSitemap).await?;
    } else {
        old_queue::enqueue(&mut tx, ArchiveEdit { edit }).await?;
        old_queue::enqueue(&mut tx, note).await?;
        old_queue::enqueue(&mut tx, BuildSitemap).await?;
    }
    Ok(tx.commit().await?)
}

async fn number(pool: &PgPool, sql: &str) -> Result<i64> {
    Ok(sqlx::query_scalar(AssertSqlSafe(sql)).fetch_one(pool).await?)
}

async fn move_jobs(schema: &TestSchema, pool: &PgPool) -> Result<i64> {
    number(pool, &include_str!("../../move.sql").replace("venturi", schema.name())).await
}

#[tokio::test]
async fn the_wiki_switches_while_it_runs_and_loses_no_job() -> Result<()> {
    let (schema, pool) = fresh_schema().await?;
    let (deployed, stop) = (Cell::new(0), CancellationToken::new());
    let web_server = async |nth| {
        while !stop.is_cancelled() {
            edit_a_page(&pool, nth < deployed.get()).await?;
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        Ok(())
    };
    let deployment = async {
        for servers in 0..=2 {
            deployed.set(servers);
            let before = number(&pool, "SELECT count(*) FROM edit").await?;
            while number(&pool, "SELECT count(*) FROM edit").await? < before + 10 {
                move_jobs(&schema, &pool).await?;
            }
        }
        stop.cancel();
        Ok(())
    };
    let workers = async {
        while number(&pool, "SELECT count(*) FROM archive").await? < 10 {
            old_queue::run_next(&pool).await?;
        }
        let worker = wiki::worker(schema.database(), pool.clone()).build()?;
        tokio::try_join!(deployment, async { Ok(worker.run(stop.clone()).await?) })
    };
    tokio::try_join!(web_server(0), web_server(1), workers)?;
    move_jobs(&schema, &pool).await?;
    wiki::worker(schema.database(), pool.clone()).build()?.drain().await?;

    let edits = number(&pool, "SELECT count(*) FROM edit").await?;
    assert_eq!(number(&pool, "SELECT count(*) FROM old_job").await?, 0);
    assert_eq!(number(&pool, "SELECT count(*) FROM archive").await?, 2 * edits);
    assert_eq!(number(&pool, "SELECT count(DISTINCT entry) FROM archive").await?, 2 * edits);
    assert_eq!(number(&pool, "SELECT max(edits) FROM sitemap").await?, edits);
    for job in schema.jobs(JobFilter::new())? {
        assert_eq!((job.status, job.failure_count), (JobStatus::Completed, 0), "two jobs wrote to the archive at once");
    }
    Ok(())
}

#[tokio::test]
async fn moved_jobs_have_the_lane_priority_and_key_of_new_ones() -> Result<()> {
    let (schema, pool) = fresh_schema().await?;
    edit_a_page(&pool, false).await?;
    edit_a_page(&pool, true).await?;
    assert_eq!(move_jobs(&schema, &pool).await?, 3);

    let jobs = schema.jobs(JobFilter::new())?;
    let mut found = Vec::from_iter(jobs.iter().map(|job| (job.kind.as_str(), job.lane.as_deref(), job.priority)));
    found.sort();
    let edit = ("archive_edit", Some("/queue/archive"), Priority::Normal);
    let note = ("archive_note", Some("/queue/archive"), Priority::High);
    assert_eq!(found, [edit, edit, note, note, ("build_sitemap", None, Priority::Normal)]);
    Ok(())
}
