//! A query with an enum in sqlx 0.8.

use sqlx::{Error, PgConnection, Row};

pub(crate) async fn echo(connection: &mut PgConnection, mood: &str) -> Result<String, Error> {
    let row = sqlx::query("SELECT $1::mood").bind(mood).fetch_one(connection).await?;
    row.try_get_unchecked(0)
}

/// The enum travels as text, because this version keeps the statements prepared with which it looks up a type.
pub(crate) async fn echo_behind_pooler(connection: &mut PgConnection, mood: &str) -> Result<String, Error> {
    sqlx::query_scalar("SELECT $1::mood::text").persistent(false).bind(mood).fetch_one(connection).await
}
