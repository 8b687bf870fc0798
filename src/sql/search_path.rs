//! Statements for a connection whose `search_path` says which schema is meant.

use super::text::{Text, with_parts};
use super::text_form;

/// The first schema on the `search_path` in which venturi is installed, or NULL. Each release has
/// this index. The server answers from its caches.
const FIRST_ON_PATH: &str = "(pg_catalog.pg_identify_object_as_address(\
    'pg_catalog.pg_class'::regclass, pg_catalog.to_regclass('finished_age'), 0)).object_names[1]";

/// Returns that schema, or else the default one if venturi is installed there. It has no
/// parameters, so it takes one round trip with each client.
pub(crate) const FIND_SCHEMA: Text = Text::new("find_schema", || {
    format!(
        "-- find_schema: which schema does this session mean, and has Citus distributed it?\n\
         SELECT name, to_regproc(format('%I.run_on_node', name)) IS NOT NULL AS is_distributed,\n  \
           to_regnamespace('venturi') IS NOT NULL AS has_default\n\
         FROM coalesce({FIRST_ON_PATH},\n  \
           CASE WHEN to_regclass('venturi.finished_age') IS NOT NULL THEN 'venturi' END) name\n\
         WHERE name IS NOT NULL"
    )
});

/// How a call reaches its function without [`FIND_SCHEMA`]. A wrong guess never writes to the wrong
/// schema.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Guess {
    /// It names the default schema, and returns no row if the `search_path` means another one. It
    /// fails where there is no default schema.
    Default,
    /// It names no schema. It fails where the `search_path` has none of venturi.
    OnPath,
}

impl Guess {
    /// The text form of a plain call. Its value ends with a space and the name of the schema.
    pub(super) fn template(self, call: &str, columns: &[&str]) -> String {
        let row = text_form::row_of_call(&text_form::with_null_elements(&with_parts(call.to_owned())), columns);
        match self {
            Self::Default => {
                format!("{row} || ' venturi' AS value\nWHERE coalesce({FIRST_ON_PATH}, 'venturi') = 'venturi'")
            }
            Self::OnPath => format!("{} || ' ' || {FIRST_ON_PATH} AS value", row.replace("{schema}.", "")),
        }
    }
}
