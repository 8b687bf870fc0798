//! A query with an enum in sqlx 0.9.

use sqlx::{Error, PgConnection, Row};

pub(crate) async fn echo(connection: &mut PgConnection, mood: &str) -> Result<String, Error> {
    let row = sqlx::query("SELECT $1::mood").bind(mood).fetch_one(connection).await?;
    row.try_get_unchecked(0)
}

pub(crate) async fn echo_behind_pooler(connection: &mut PgConnection, mood: &str) -> Result<String, Error> {
    let row = sqlx::query("SELECT $1::mood").persistent(false).bind(mood).fetch_one(connection).await?;
    row.try_get_unchecked(0)
}
