//! The answers of commands: JSON for programs, tables and text for people.

use std::fmt;

use comfy_table::{Attribute, Cell, Color, ContentArrangement, presets};

use crate::failure::Failure;
use crate::json::Json;
use crate::out;
use crate::plain::plain;

pub(crate) enum Answer {
    Json(Json),
    /// A table, and the text below it.
    Table(Table, String),
    Text(String),
}

impl From<Table> for Answer {
    fn from(table: Table) -> Self {
        Self::Table(table, String::new())
    }
}

impl From<String> for Answer {
    fn from(text: String) -> Self {
        Self::Text(text)
    }
}

/// Makes only the answer that is wanted.
pub(crate) fn answer<D: Into<Json>, T: Into<Answer>>(
    as_json: bool,
    document: impl FnOnce() -> D,
    text: impl FnOnce() -> T,
) -> Result<Answer, Failure> {
    Ok(if as_json { Answer::Json(document().into()) } else { text().into() })
}

pub(crate) fn print(answer: &Answer) -> Result<(), Failure> {
    match answer {
        Answer::Json(document) => out::raw(format!("{document}\n").as_bytes()),
        Answer::Table(..) | Answer::Text(_) => out::say(&answer.to_string()),
    }
}

impl fmt::Display for Answer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Json(document) => document.fmt(f),
            Self::Table(table, below) => write!(f, "{table}{below}"),
            Self::Text(text) => f.write_str(text),
        }
    }
}

/// It always has colour, which the output removes where it is not wanted.
pub(crate) struct Table {
    head: Vec<&'static str>,
    rows: Vec<Vec<String>>,
    /// Columns that are left out if no row has a value for them.
    optional: &'static [&'static str],
}

impl Table {
    pub(crate) fn new(head: &[&'static str], rows: impl IntoIterator<Item = Vec<String>>) -> Self {
        Self { head: head.to_vec(), rows: rows.into_iter().collect(), optional: &[] }
    }

    pub(crate) fn optional(self, columns: &'static [&'static str]) -> Self {
        Self { optional: columns, ..self }
    }

    /// Puts a column with the schema before the others.
    pub(crate) fn of(mut self, schema: &str) -> Self {
        self.head.insert(0, "SCHEMA");
        self.rows.iter_mut().for_each(|row| row.insert(0, schema.to_owned()));
        self
    }

    /// Adds the rows of a table with the same columns.
    pub(crate) fn and(mut self, other: Self) -> Self {
        self.rows.extend(other.rows);
        self
    }

    fn shows(&self, nth: usize, name: &str) -> bool {
        let has_value = |row: &Vec<String>| row.get(nth).is_some_and(|cell| !matches!(cell.as_str(), "" | "-"));
        !self.optional.contains(&name) || self.rows.iter().any(has_value)
    }
}

impl fmt::Display for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut table = comfy_table::Table::new();
        table.load_preset(presets::NOTHING).set_content_arrangement(ContentArrangement::Dynamic).enforce_styling();
        if let Some(width) = out::width() {
            table.set_width(width);
        }
        let shown: Vec<bool> = self.head.iter().enumerate().map(|(nth, name)| self.shows(nth, name)).collect();
        let head = self.head.iter().zip(&shown).filter(|(_, shown)| **shown);
        table.set_header(head.map(|(name, _)| Cell::new(name).add_attribute(Attribute::Bold)));
        for row in &self.rows {
            table.add_row(row.iter().zip(&shown).filter(|(_, shown)| **shown).map(|(text, _)| cell(text)));
        }
        f.write_str(&table.trim_fmt())
    }
}

fn cell(text: &str) -> Cell {
    let cell = Cell::new(plain(text));
    match colour(text) {
        Some(colour) => cell.fg(colour),
        None => cell,
    }
}

/// The colour of a word that fills a cell, to make its state visible at once.
fn colour(cell: &str) -> Option<Color> {
    match cell {
        "completed" => Some(Color::Green),
        "claimed" => Some(Color::Cyan),
        "dead" | "expired" => Some(Color::Red),
        "cancelled" | "retrying" => Some(Color::Yellow),
        _ if cell.ends_with(" (paused)") => Some(Color::Yellow),
        _ => None,
    }
}
