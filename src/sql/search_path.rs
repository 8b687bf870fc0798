//! Statements for a connection whose `search_path` says which schema is meant.

use super::text::{Text, with_parts};
use super::text_form;

/// The first schema on the `search_path` in which venturi is installed, or NULL. Each release has
/// this index. The server answers from its caches.
const FIRST_ON_PATH: &str = "(pg_catalog.pg_identify_object_as_address(\
    'pg_catalog.pg_class'::regclass, pg_catalog.to_regclass('finished_age'), 0)).object_names[1]";

/// True if the role may use each schema that the `search_path` names. The server leaves out the
/// others without a word, so [`FIRST_ON_PATH`] might be a later one. It is also false if such a
/// schema does not exist, apart from that of the role.
const SEES_WHOLE_PATH: &str = "cardinality(current_schemas(false)) \
    >= cardinality(string_to_array(current_setting('search_path'), ',')) \
    - (strpos(current_setting('search_path'), '$user') > 0 AND current_user <> ALL (current_schemas(false)))::int";

/// It has no parameters, so it takes one round trip with each client.
pub(crate) const FIND_SCHEMA: Text =
    Text::new("find_schema", || include_str!("parts/find_schema.sql").replace("{first_on_path}", FIRST_ON_PATH));

/// How a call reaches its function without [`FIND_SCHEMA`]. A wrong guess never writes to the wrong
/// schema.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Guess {
    /// It names the default schema, and returns no row if the `search_path` may mean another one.
    /// It fails where there is no default schema.
    Default,
    /// It names no schema. It fails where the `search_path` has none of venturi.
    OnPath,
}

impl Guess {
    /// The text form of a plain call. Its value ends with a space and the name of the schema.
    pub(super) fn template(self, call: &str, columns: &[&str]) -> String {
        let row = text_form::row_of_call(&text_form::with_null_elements(&with_parts(call.to_owned())), columns);
        match self {
            Self::Default => format!(
                "{row} || ' venturi' AS value\n\
                 WHERE coalesce({FIRST_ON_PATH}, 'venturi') = 'venturi' AND {SEES_WHOLE_PATH}"
            ),
            // A schema of an older release may lack the function, which a later schema has.
            Self::OnPath => format!(
                "{} || ' ' || {FIRST_ON_PATH} AS value\n\
                 WHERE {FIRST_ON_PATH} = {} AND {SEES_WHOLE_PATH}",
                row.replace("{schema}.", ""),
                schema_of_function(call),
            ),
        }
    }
}

/// The schema in which the `search_path` finds the function of a call.
fn schema_of_function(call: &str) -> String {
    let name = call.split_once("{schema}.").and_then(|(_, rest)| rest.split_once('(')).unwrap_or_default().0;
    format!(
        "(pg_catalog.pg_identify_object_as_address(\
         'pg_catalog.pg_proc'::regclass, pg_catalog.to_regproc('{name}'), 0)).object_names[1]"
    )
}
