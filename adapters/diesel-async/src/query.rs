//! A statement of venturi as a query of diesel. `sql_query` won't do, because it never stays
//! prepared.

use diesel::QueryResult;
use diesel::deserialize::FromSqlRow;
use diesel::pg::Pg;
use diesel::query_builder::{AstPass, Query, QueryFragment, QueryId};
use diesel::result::Error;
use diesel::sql_types::{Nullable, Text};
use diesel_async::AsyncConnectionCore;
use futures_util::{StreamExt, TryStreamExt};
use venturi::session::Statement;

pub(crate) struct TextQuery {
    sql: String,
    params: Vec<Option<String>>,
    may_stay_prepared: bool,
}

impl TextQuery {
    pub(crate) fn new(statement: &Statement<'_>) -> Self {
        Self { sql: statement.sql(), params: statement.params(), may_stay_prepared: statement.may_stay_prepared() }
    }

    /// `RunQueryDsl` would need a marker that only diesel 2.4 has.
    pub(crate) async fn values(
        self,
        connection: &mut impl AsyncConnectionCore<Backend = Pg>,
    ) -> QueryResult<Vec<String>> {
        let value = |row| <String as FromSqlRow<Text, Pg>>::build_from_row(&row).map_err(Error::DeserializationError);
        connection.load(self).await?.map(|row| row.and_then(value)).try_collect().await
    }
}

impl Query for TextQuery {
    type SqlType = Text;
}

/// The cache tells such queries apart by their SQL.
impl QueryId for TextQuery {
    type QueryId = ();
    const HAS_STATIC_QUERY_ID: bool = false;
}

impl QueryFragment<Pg> for TextQuery {
    fn walk_ast<'b>(&'b self, mut pass: AstPass<'_, 'b, Pg>) -> QueryResult<()> {
        if !self.may_stay_prepared {
            pass.unsafe_to_cache_prepared();
        }
        pass.push_sql(&self.sql);
        // diesel writes a placeholder for each value, but the SQL has its own.
        pass.push_sql("\n-- ");
        self.params.iter().try_for_each(|param| pass.push_bind_param::<Nullable<Text>, _>(param))
    }
}
