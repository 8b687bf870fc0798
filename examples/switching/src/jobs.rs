//! The wiki's own job trait, and its jobs. The switch changes nothing here.

use anyhow::Context;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use sqlx::PgPool;

pub trait Job: Serialize + DeserializeOwned + Send + Sync + 'static {
    const NAME: &'static str;
    /// Higher numbers run first.
    const URGENCY: i32 = 0;
    /// The jobs of a serial queue run one at a time, whatever their types are.
    const SERIAL_QUEUE: Option<&'static str> = None;
    /// The job is dropped if an equal one is waiting.
    const DROPS_EQUAL: bool = false;

    fn run(&self, pool: &PgPool) -> impl Future<Output = anyhow::Result<()>> + Send;
}

#[derive(Serialize, Deserialize)]
pub struct ArchiveEdit {
    pub edit: i64,
}

impl Job for ArchiveEdit {
    const NAME: &'static str = "archive_edit";
    const SERIAL_QUEUE: Option<&'static str> = Some("archive");

    async fn run(&self, pool: &PgPool) -> anyhow::Result<()> {
        let read = sqlx::query_scalar("SELECT page FROM edit WHERE id = $1").bind(self.edit).fetch_one(pool);
        let page: String = read.await.with_context(|| format!("Failed to read edit {}", self.edit))?;
        archive(pool, &format!("edit {} of {page}", self.edit)).await
    }
}

#[derive(Serialize, Deserialize)]
pub struct ArchiveNote {
    pub text: String,
}

impl Job for ArchiveNote {
    const NAME: &'static str = "archive_note";
    const URGENCY: i32 = 10;
    const SERIAL_QUEUE: Option<&'static str> = Some("archive");

    async fn run(&self, pool: &PgPool) -> anyhow::Result<()> {
        archive(pool, &self.text).await
    }
}

/// The sleep stands for slow storage. Of two calls at once, one fails.
async fn archive(pool: &PgPool, entry: &str) -> anyhow::Result<()> {
    let append = "INSERT INTO archive SELECT (SELECT count(*) FROM archive), $1 FROM pg_sleep(0.02)";
    sqlx::query(append).bind(entry).execute(pool).await?;
    Ok(())
}

#[derive(Serialize, Deserialize)]
pub struct BuildSitemap;

impl Job for BuildSitemap {
    const NAME: &'static str = "build_sitemap";
    const DROPS_EQUAL: bool = true;

    async fn run(&self, pool: &PgPool) -> anyhow::Result<()> {
        sqlx::query("INSERT INTO sitemap SELECT count(*) FROM edit").execute(pool).await?;
        Ok(())
    }
}
