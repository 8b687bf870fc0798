//! A query with an enum in diesel.

use diesel::{IntoSql, PgConnection, QueryResult, RunQueryDsl};

pub(crate) use self::echo as echo_behind_pooler;
use crate::mood_type::{Mood, MoodType};

pub(crate) async fn echo(connection: &mut PgConnection, mood: &str) -> QueryResult<String> {
    let query = diesel::select(Mood(mood.to_owned()).into_sql::<MoodType>());
    Ok(query.get_result::<Mood>(connection)?.0)
}
