//! SQL texts: how their parts are put together, and how they name the tables of one schema.

use std::collections::HashMap;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use parking_lot::Mutex;

use super::search_path::Guess;
use super::spans::with_span_scans;
use super::{code, hints, text_form};
use crate::connection::database::SchemaName;

/// Parts that several texts have. A part may contain those below it.
const PARTS: [(&str, &str); 26] = [
    // It has other parts in it, so it comes before them.
    ("{retrying}", include_str!("parts/retrying.sql")),
    ("{erased_kinds}", include_str!("parts/erased_kinds.sql")),
    ("{orphaned_output}", include_str!("parts/orphaned_output.sql")),
    ("{listed}", include_str!("parts/listed.sql")),
    ("{last_run}", include_str!("parts/last_run.sql")),
    ("{untried}", include_str!("parts/untried.sql")),
    ("{again}", include_str!("parts/again.sql")),
    ("{deletable}", include_str!("parts/deletable.sql")),
    ("{finish}", include_str!("parts/finish.sql")),
    ("{concluded}", include_str!("parts/concluded.sql")),
    ("{deleted}", include_str!("parts/deleted.sql")),
    ("{unread}", include_str!("parts/unread.sql")),
    ("{sized}", include_str!("parts/sized.sql")),
    ("{kept_columns}", include_str!("parts/kept_columns.sql")),
    ("{known}", include_str!("parts/known.sql")),
    ("{counted_kinds}", include_str!("parts/counted_kinds.sql")),
    ("{entries_between}", include_str!("parts/entries_between.sql")),
    ("{possible_keys}", include_str!("parts/possible_keys.sql")),
    ("{part_of_index}", include_str!("parts/part_of_index.sql")),
    ("{running}", include_str!("parts/running.sql")),
    ("{claims}", include_str!("parts/claims.sql")),
    ("{ready}", include_str!("parts/ready.sql")),
    ("{fleet_state}", include_str!("parts/fleet_state.sql")),
    ("{declared_in_lane}", include_str!("parts/declared_in_lane.sql")),
    ("{is_overdue}", include_str!("parts/is_overdue.sql")),
    ("{skipped_for}", include_str!("parts/skipped_for.sql")),
];

pub(crate) type ColumnNames = &'static [&'static str];

/// The SQL of one command, before its schema is known. Its name tells it from all others.
#[derive(Clone, Copy)]
pub(crate) struct Text {
    pub(crate) name: &'static str,
    template: fn() -> String,
    pub(super) on_citus: OnCitus,
    /// The columns, if this is a [plain call](Self::plain_call).
    pub(super) call_columns: Option<ColumnNames>,
    /// See [`waiting_briefly`](Self::waiting_briefly).
    pub(crate) waits_briefly: bool,
}

/// How a text is sent if Citus has distributed the schema.
#[derive(Clone, Copy)]
pub(super) enum OnCitus {
    /// The schema's node runs it. Other servers pass it on.
    SchemaNode,
    /// The same, but other servers run this instead. It also does all notifying.
    SchemaNodeOr(fn() -> String),
    /// Each server runs this by itself.
    AnyServer(fn() -> String),
}

/// The text of the file with this name, beside the file that names it.
macro_rules! sql {
    ($name:literal) => {
        $crate::sql::text::Text::new($name, || include_str!(concat!($name, ".sql")).to_owned())
    };
}
pub(crate) use sql;

impl Text {
    pub(crate) const fn new(name: &'static str, template: fn() -> String) -> Self {
        Self { name, template, on_citus: OnCitus::SchemaNode, call_columns: None, waits_briefly: false }
    }

    /// For a `SELECT * FROM` one function, which returns these columns. Its text form has next to nothing to plan.
    pub(crate) const fn plain_call(self, columns: ColumnNames) -> Self {
        Self { call_columns: Some(columns), ..self }
    }

    /// For the call of a function that sets the short wait for locks by itself. That saves the transaction block around it.
    pub(crate) const fn waiting_briefly(self) -> Self {
        Self { waits_briefly: true, ..self }
    }

    /// For a text about notifications or catalogues, and for COPY. No server of Citus passes these on.
    pub(crate) const fn on_any_server(self) -> Self {
        self.on_any_server_as(self.template)
    }

    pub(super) const fn on_any_server_as(self, template: fn() -> String) -> Self {
        Self { on_citus: OnCitus::AnyServer(template), ..self }
    }

    /// A server of Citus runs this instead of passing the text on.
    pub(crate) const fn passed_on_as(self, template: fn() -> String) -> Self {
        Self { on_citus: OnCitus::SchemaNodeOr(template), ..self }
    }

    pub(super) fn with_template(self, template: fn() -> String) -> Self {
        Self { template, ..self }
    }

    /// As it is sent to one schema.
    pub(crate) fn render(self, schema: &SchemaName) -> String {
        self.with_name(render(&with_parts((self.template)()), schema))
    }

    /// The same for clients that only pass text.
    pub(super) fn render_text_form(self, schema: &SchemaName) -> String {
        let sql = text_form::with_null_elements(&with_parts((self.template)()));
        let template = match self.call_columns {
            Some(columns) => text_form::of_call(&sql, columns),
            None => text_form::of_query(&sql),
        };
        self.with_name(render(&template, schema))
    }

    fn with_name(self, sql: String) -> String {
        let head = format!("-- {}: ", self.name);
        // A variant says its own name, too, because people see it on the server.
        if sql.starts_with(&head) { sql } else { format!("{head}a variant of this:\n{sql}") }
    }
}

impl PartialEq for Text {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

impl Eq for Text {}

impl Hash for Text {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.name.hash(state);
    }
}

impl fmt::Debug for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)
    }
}

/// The texts for one schema, each rendered when it is first needed. A clone shares them.
#[derive(Clone, Debug)]
pub(crate) struct Texts {
    rendered: Arc<Rendered>,
    pub(crate) schema: SchemaName,
}

#[derive(Debug, Default)]
struct Rendered {
    typed: Mutex<HashMap<Text, Arc<str>>>,
    text_forms: Mutex<HashMap<Text, Arc<str>>>,
    guesses: Mutex<HashMap<(Text, Guess), Arc<str>>>,
}

impl Texts {
    pub(crate) fn new(schema: &SchemaName) -> Self {
        Self { rendered: Arc::default(), schema: schema.clone() }
    }

    pub(crate) fn sql(&self, text: Text) -> Arc<str> {
        Arc::clone(self.rendered.typed.lock().entry(text).or_insert_with(|| text.render(&self.schema).into()))
    }

    pub(super) fn text_form(&self, text: Text) -> Arc<str> {
        let render = || text.render_text_form(&self.schema).into();
        Arc::clone(self.rendered.text_forms.lock().entry(text).or_insert_with(render))
    }

    /// For the texts of the default schema. `None` means that the text is no plain call.
    pub(super) fn guessing(&self, text: Text, guess: Guess) -> Option<Arc<str>> {
        let columns = text.call_columns?;
        let rendered = || text.with_name(render(&guess.template(&(text.template)(), columns), &self.schema)).into();
        Some(Arc::clone(self.rendered.guesses.lock().entry((text, guess)).or_insert_with(rendered)))
    }
}

pub(crate) fn with_parts(template: String) -> String {
    with_span_scans(&PARTS.iter().fold(template, |sql, (placeholder, part)| with_part(&sql, placeholder, part)))
}

/// Puts a part where its placeholder is. Where the placeholder begins a line, all lines of the part
/// are indented like it.
pub(crate) fn with_part(sql: &str, placeholder: &str, part: &str) -> String {
    let mut whole = String::with_capacity(sql.len() + part.len());
    let mut rest = sql;
    while let Some((before, after)) = rest.split_once(placeholder) {
        let line = before.rsplit('\n').next().unwrap_or_default();
        let indent = if line.trim().is_empty() { line } else { "" };
        whole.push_str(before);
        whole.push_str(&part.trim_end().replace('\n', &format!("\n{indent}")));
        rest = after;
    }
    whole + rest
}

/// Puts the schema, the numbers of [`code`] and the [`hints`] into a template.
///
/// `{schema}` and `{channel}` (which has the schema's name) become a quoted identifier, `{schema_in_text}` the same inside an
/// `E'…'` literal. All in one pass, so that a name that looks like a placeholder stays a name.
pub(crate) fn render(template: &str, schema: &SchemaName) -> String {
    let mut quoted = schema.quoted();
    let mut in_text = quoted.replace('\\', r"\\").replace('\'', "''");
    // Unescaped, such a name would end the dollar-quoted body of one of our functions.
    if quoted.contains("$venturi") || quoted.contains("$node$") {
        quoted = format!("U&{}", quoted.replace('\\', r"\\").replace('$', r"\0024"));
        in_text = in_text.replace('$', r"\x24");
    }
    let value_of = |placeholder: &str| match placeholder {
        "schema" | "channel" => Some(quoted.as_str()),
        "schema_in_text" => Some(in_text.as_str()),
        _ => code::literal(placeholder).or_else(|| hints::sql(placeholder)),
    };
    let mut sql = String::with_capacity(template.len() + 256);
    let mut rest = template;
    while let Some((before, after)) = rest.split_once('{') {
        sql.push_str(before);
        let found =
            after.split_once('}').and_then(|(placeholder, remaining)| Some((value_of(placeholder)?, remaining)));
        let (value, remaining) = found.unwrap_or(("{", after));
        sql.push_str(value);
        rest = remaining;
    }
    sql.push_str(rest);
    sql
}
