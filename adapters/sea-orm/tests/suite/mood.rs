//! A query with an enum in SeaORM.

use sea_orm::sqlx::Row;
use sea_orm::{ConnectionTrait, DatabaseTransaction, DbBackend, DbErr, Statement};

pub(crate) use self::echo as echo_behind_pooler;

pub(crate) async fn echo(tx: &DatabaseTransaction, mood: &str) -> Result<String, DbErr> {
    let statement = Statement::from_sql_and_values(DbBackend::Postgres, "SELECT $1::mood", [mood.into()]);
    let row = tx.query_one_raw(statement).await?.unwrap();
    Ok(row.try_as_pg_row().unwrap().get_unchecked(0))
}
