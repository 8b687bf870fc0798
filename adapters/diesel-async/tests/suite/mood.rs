//! A query with an enum in diesel-async.

use diesel::dsl::sql;
use diesel::sql_types::Text;
use diesel::{IntoSql, QueryResult};
use diesel_async::{AsyncPgConnection, RunQueryDsl};

use crate::mood_type::{Mood, MoodType};

pub(crate) async fn echo(connection: &mut AsyncPgConnection, mood: &str) -> QueryResult<String> {
    let query = diesel::select(Mood(mood.to_owned()).into_sql::<MoodType>());
    Ok(query.get_result::<Mood>(connection).await?.0)
}

/// The enum travels as text, because tokio-postgres keeps the statements prepared with which it looks up a type.
pub(crate) async fn echo_behind_pooler(connection: &mut AsyncPgConnection, mood: &str) -> QueryResult<String> {
    diesel::select(sql::<Text>("").bind::<Text, _>(mood).sql("::mood::text")).get_result(connection).await
}
