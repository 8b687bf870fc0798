//! Statements for schemas that Citus has put onto one of its nodes, called the schema's node.
//!
//! The planner of Citus refuses most of our statements. A connection of our own to the schema's
//! node avoids it, and uses the tables there directly. All others send a small statement, which
//! passes ours on to the schema's node. `migrations/functions/citus/` has the other half.

use std::sync::Arc;
use std::time::Duration;

use tokio_postgres::Statement as Prepared;
use tokio_postgres::types::Type;

use crate::sql::notification;
use crate::sql::statement::AnyOperation;
use crate::sql::text::{OnCitus, Text, Texts, render};
use crate::sql::text_form::with_room_for_result;

/// For a session that talks to such a schema. Citus decides where to send a statement when it knows the parameters, so it needs a plan
/// for each execution.
pub(crate) const SESSION_ON_CITUS: &str = "SET plan_cache_mode = force_custom_plan";

/// For a session on the schema's node. Citus would hide the shards in the catalogues, where the
/// doctor looks for them.
pub(crate) const SESSION_ON_SCHEMA_NODE: &str = "SET citus.override_table_visibility = off";

/// Notifies the workers of this server in a transaction of the application's. The statement before
/// it has notified those on the schema's node.
pub(crate) const TELL: Text = Text::new("tell", || {
    "-- tell: notify workers.\nSELECT pg_notify($1::text, $2::text) WHERE NOT {schema}.is_home()".to_owned()
});

/// Returns a text with the names that its tables and functions have on the schema's node.
pub(crate) const TEXT_ON_NODE: Text = Text::new("text_on_node", || {
    "-- text_on_node: how does the node write this statement?\nSELECT {schema}.text_on_node($1::text)".to_owned()
});

/// Asks whether this is the schema's node, and may be used as such. NULL means that no server may.
pub(crate) const MAY_WORK_HERE: Text = Text::new("may_work_here", || {
    format!("-- may_work_here: is the schema on this server?\nSELECT {{schema}}.may_work_here(), {WHICH_SERVER}")
});

/// Asks whether this server may pass statements on. While the schema's node has a clone, only the
/// coordinator may.
pub(crate) const MAY_PASS_ON: Text = Text::new("may_pass_on", || {
    format!("-- may_pass_on: are writes through this server safe?\nSELECT {{schema}}.may_pass_on(), {WHICH_SERVER}")
});

/// Asks a server that has Citus whether it is the coordinator.
pub(crate) const IS_COORDINATOR: Text = Text::new("is_coordinator", || {
    format!("-- is_coordinator: may this server change tables?\nSELECT own.groupid = 0, {WHICH_SERVER}")
});

pub(crate) const HAS_CITUS: Text = Text::new("has_citus", || {
    "-- has_citus: is this a server of a cluster?\n\
     SELECT pg_catalog.to_regclass('pg_catalog.pg_dist_local_group') IS NOT NULL"
        .to_owned()
});

/// Ends the questions with which a connection looks for a server: the number of this one, and how many there are.
const WHICH_SERVER: &str =
    "own.groupid, (SELECT count(*) FROM pg_catalog.pg_dist_node) FROM pg_catalog.pg_dist_local_group own";

/// The query for [`learn_distribution`](Texts::learn_distribution).
pub(crate) const IS_DISTRIBUTED: Text = Text::new("is_distributed", || {
    "-- is_distributed: has Citus distributed the schema?\n\
     SELECT EXISTS (SELECT FROM pg_catalog.pg_proc p WHERE p.pronamespace = c.relnamespace AND p.proname = 'run_on_node') AS is_distributed \
     FROM pg_catalog.pg_class c WHERE c.relnamespace = pg_catalog.to_regnamespace(E'{schema_in_text}') AND c.relname = 'live'"
        .to_owned()
});

impl Texts {
    /// Says if Citus has distributed the schema. `None` means that [`learn_distribution`](Self::learn_distribution) has to find out.
    pub(crate) fn is_distributed(&self) -> Option<bool> {
        self.schema.is_distributed.get().copied()
    }

    /// There is no row as long as there are no tables.
    pub(crate) fn learn_distribution(&self, found: Option<bool>) {
        if let Some(is_distributed) = found {
            _ = self.schema.is_distributed.set(is_distributed);
        }
    }

    /// The warning for a connection of our own that passes statements on. Only the first call returns it.
    pub(crate) fn warning_of_passing_on(&self) -> Option<String> {
        self.schema.has_warned.set(()).ok()?;
        Some(format!(
            "Citus has the schema {:?} on a node that this connection can't use directly, so each statement costs several \
             times as much; name that node in the URL, without a pooler (docs/operate/sharding.md)",
            self.schema.as_str()
        ))
    }

    /// The SQL for a connection on the schema's node, unless it has to be
    /// [`guarded`](Self::guarded).
    pub(crate) fn for_any_server(&self, text: Text) -> Option<Arc<str>> {
        let OnCitus::AnyServer(template) = text.on_citus else { return None };
        Some(text.with_template(template).render(&self.schema).into())
    }

    /// The text with the guard against moves, for [`TEXT_ON_NODE`]. The server evaluates an OFFSET before it asks for any row.
    pub(crate) fn guarded(&self, text: Text) -> String {
        let sql = self.sql(text);
        let (head, main) = with_room_for_result(&sql);
        let has_rows = main.trim_start().starts_with("SELECT") || main.contains("\nRETURNING ");
        let rows = if has_rows { " * FROM guarded" } else { "" };
        format!("{head} guarded AS ({main}\n)\nSELECT{rows} OFFSET {}", render("{schema}.stay_home()", &self.schema))
    }

    /// The text that passes this one on. The server has prepared this one, which does not run the planner of Citus.
    pub(crate) fn for_node(&self, text: Text, writes: bool, prepared: &Prepared) -> Arc<str> {
        match text.on_citus {
            OnCitus::AnyServer(template) | OnCitus::SchemaNodeOr(template) => {
                text.with_template(template).render(&self.schema).into()
            }
            OnCitus::SchemaNode => {
                let columns = prepared.columns().iter().map(|it| format!("\"{}\" {}", it.name(), it.type_().name()));
                self.pass_on(&self.sql(text), writes, prepared.params(), &columns.collect::<Vec<_>>().join(", ")).into()
            }
        }
    }

    /// The same in the text form, whose types are known without the server.
    pub(crate) fn text_form_for_node(&self, text: Text, writes: bool, params: usize) -> String {
        match text.on_citus {
            OnCitus::AnyServer(template) | OnCitus::SchemaNodeOr(template) => {
                text.with_template(template).render_text_form(&self.schema)
            }
            OnCitus::SchemaNode => self.pass_on(&self.text_form(text), writes, &vec![Type::TEXT; params], "value text"),
        }
    }

    /// The UPDATE changes nothing. It shows Citus that the statement may change something. Citus then commits it together with the
    /// other changes of the transaction, and lets it wait while the schema moves to another node.
    fn pass_on(&self, sql: &str, writes: bool, params: &[Type], columns: &str) -> String {
        let types: Vec<&str> = params.iter().map(Type::name).collect();
        let types = if types.is_empty() { String::new() } else { format!("({})", types.join(", ")) };
        let values: Vec<String> = params.iter().zip(1..).map(|(ty, nth)| as_text(ty, nth)).collect();
        let (selected, run, columns) = if columns.is_empty() {
            ("", "do_on_node", String::new())
        } else {
            ("r.*", "run_on_node", format!(" ({columns})"))
        };
        let anchor = if writes {
            "UPDATE {schema}.live l SET carry = l.carry WHERE l.id = -1 RETURNING 1"
        } else {
            "SELECT FROM {schema}.live l WHERE l.id = -1"
        };
        let head = format!("WITH a AS ({anchor}) SELECT {selected} FROM (SELECT count(*) FROM a) a, {{schema}}.{run}(");
        let values = values.join(", ");
        render(&head, &self.schema)
            + &format!("$venturi_sql${sql}$venturi_sql$, '{types}', VARIADIC ARRAY[{values}]::text[]) r{columns}")
    }

    /// The channel and the text with which the application's transaction has to notify the workers of its own server.
    pub(crate) fn notification_of(&self, statement: &dyn AnyOperation) -> Option<(&str, String)> {
        let kinds = if self.is_distributed()? { statement.notified_kinds()? } else { return None };
        let is_passed_on =
            statement.commands().iter().all(|command| matches!(command.text.on_citus, OnCitus::SchemaNode));
        is_passed_on.then(|| (self.schema.as_str(), notification::encode(&kinds, Duration::ZERO)))
    }
}

/// A parameter as text that the node reads in the same way, whatever the settings of the session are.
fn as_text(ty: &Type, nth: usize) -> String {
    match *ty {
        Type::TIMESTAMPTZ => format!("to_json(${nth}::timestamptz) #>> '{{}}'"),
        Type::TIMESTAMPTZ_ARRAY => format!("translate(to_json(${nth}::timestamptz[])::text, '[]', '{{}}')"),
        _ => format!("${nth}::{}::text", ty.name()),
    }
}
