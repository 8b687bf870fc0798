//! The queue that the wiki had before. One worker runs all jobs, so each queue is serial.

use serde_json::from_str;
use sqlx::{PgConnection, PgPool};

use crate::jobs::{ArchiveEdit, ArchiveNote, BuildSitemap, Job};

pub async fn enqueue<J: Job>(connection: &mut PgConnection, job: J) -> anyhow::Result<()> {
    let insert = sqlx::query(
        "INSERT INTO old_job (name, data, urgency)
         SELECT $1, $2::jsonb, $3
         WHERE NOT EXISTS (SELECT FROM old_job WHERE $4 AND name = $1 AND data = $2::jsonb FOR UPDATE SKIP LOCKED)",
    );
    let data = serde_json::to_string(&job)?;
    insert.bind(J::NAME).bind(data).bind(J::URGENCY).bind(J::DROPS_EQUAL).execute(connection).await?;
    Ok(())
}

/// Runs the most urgent job that is due, if there is one. A job that fails stays in the table.
pub async fn run_next(pool: &PgPool) -> anyhow::Result<()> {
    let mut transaction = pool.begin().await?;
    let take = sqlx::query_as::<_, (String, String)>(
        "DELETE FROM old_job
         WHERE id = (SELECT id FROM old_job WHERE run_at <= now() ORDER BY urgency DESC, id LIMIT 1 FOR UPDATE SKIP LOCKED)
         RETURNING name, data::text",
    );
    let Some((name, data)) = take.fetch_optional(&mut *transaction).await? else { return Ok(()) };
    match name.as_str() {
        ArchiveEdit::NAME => from_str::<ArchiveEdit>(&data)?.run(pool).await?,
        ArchiveNote::NAME => from_str::<ArchiveNote>(&data)?.run(pool).await?,
        BuildSitemap::NAME => from_str::<BuildSitemap>(&data)?.run(pool).await?,
        _ => anyhow::bail!("there is no job named {name}"),
    }
    Ok(transaction.commit().await?)
}
