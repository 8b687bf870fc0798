//! The wiki on a real server, which `DATABASE_URL` names.

mod failures;
mod switch;

use sqlx::PgPool;
use sqlx::postgres::PgConnectOptions;
use venturi::testing::TestSchema;

/// One schema with the tables of venturi and of the wiki. It is dropped with the `TestSchema`.
async fn fresh_schema() -> anyhow::Result<(TestSchema, PgPool)> {
    let schema = TestSchema::new()?;
    let options: PgConnectOptions = std::env::var("DATABASE_URL")?.parse()?;
    let pool = PgPool::connect_with(options.options([("search_path", schema.name())])).await?;
    sqlx::raw_sql(include_str!("../../schema.sql")).execute(&pool).await?;
    Ok((schema, pool))
}
