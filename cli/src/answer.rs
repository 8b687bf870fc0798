//! The answers of commands: JSON for programs, tables and text for people.

use std::fmt;

use comfy_table::{Attribute, Cell, Color, presets};
use unicode_width::UnicodeWidthStr;

use crate::failure::Failure;
use crate::json::Json;
use crate::plain::plain;
use crate::{fit, out};

/// It follows the name of a paused kind.
pub(crate) const PAUSED: &str = " (paused)";
/// The column with the patterns of errors.
pub(crate) const ERROR: &str = "ERROR";
/// Most notes are errors, so this column is cut in the same way.
const NOTE: &str = "NOTE";
const SHORTENED: &str = "(shortened; add `| cat` to see all)";

pub(crate) enum Answer {
    Json(Json),
    /// A table, and the text below it.
    Table(Table, String),
    Text(String),
    /// Text with payloads or output, whose lines a terminal gets as they are.
    Unwrapped(String),
}

/// The answer of a command that may have left a part of its work undone.
pub(crate) struct Report {
    pub(crate) answer: Answer,
    /// What is left. The command prints the answer, and then fails with these words.
    pub(crate) undone: Option<String>,
}

impl From<Answer> for Report {
    fn from(answer: Answer) -> Self {
        Self { answer, undone: None }
    }
}

impl Answer {
    /// Makes the command fail if it has skipped any jobs.
    pub(crate) fn skipping(self, jobs: u64) -> Report {
        let undone = (jobs > 0).then(|| format!("jobs that were busy: {jobs}; run the command again for them"));
        Report { answer: self, undone }
    }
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
        Answer::Unwrapped(text) => out::say_unwrapped(text),
    }
}

impl fmt::Display for Answer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Json(document) => document.fmt(f),
            Self::Table(table, below) => write!(f, "{table}{below}"),
            Self::Text(text) | Self::Unwrapped(text) => f.write_str(text),
        }
    }
}

/// A list with one line for each row. A pipe gets all of it. A terminal gets what fits, as [`cuts`](Self::cuts) and
/// [`drops`](Self::drops) say.
///
/// It always has colour, which the output removes where it is not wanted.
pub(crate) struct Table {
    head: Vec<&'static str>,
    rows: Vec<Vec<String>>,
    /// Columns that are left out if no row has a value for them.
    optional: Vec<&'static str>,
    cuts: Vec<(&'static str, usize)>,
    drops: Vec<&'static str>,
}

impl Table {
    pub(crate) fn new(head: &[&'static str], rows: impl IntoIterator<Item = Vec<String>>) -> Self {
        Self {
            head: head.to_vec(),
            rows: rows.into_iter().collect(),
            optional: Vec::new(),
            cuts: Vec::new(),
            drops: Vec::new(),
        }
    }

    pub(crate) fn optional(self, columns: &[&'static str]) -> Self {
        Self { optional: columns.to_vec(), ..self }
    }

    /// The columns of text that a narrow terminal may cut, each with the width at which it is still useful. No other column is
    /// ever cut.
    pub(crate) fn cuts(self, columns: &[(&'static str, usize)]) -> Self {
        debug_assert!(columns.iter().all(|(name, _)| self.head.contains(name)), "{columns:?}");
        Self { cuts: columns.to_vec(), ..self }
    }

    /// The columns that go if cutting is not enough, the least useful first. After these, the others go from the right.
    pub(crate) fn drops(self, columns: &[&'static str]) -> Self {
        debug_assert!(columns.iter().all(|name| self.head.contains(name)), "{columns:?}");
        Self { drops: columns.to_vec(), ..self }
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

    fn cells(&self, nth: usize) -> impl Iterator<Item = &str> {
        self.rows.iter().filter_map(move |row| row.get(nth)).map(String::as_str)
    }

    fn has_values(&self, nth: usize) -> bool {
        self.cells(nth).any(|cell| !matches!(cell, "" | "-"))
    }

    fn measure(&self, nth: usize, name: &str) -> fit::Column {
        let whole = self.cells(nth).map(|cell| plain(cell).width()).fold(name.width(), usize::max);
        let cut_to = self.cuts.iter().find(|(it, _)| *it == name).map(|(_, width)| whole.min(*width).max(name.width()));
        let rank = self.drops.iter().position(|it| *it == name);
        fit::Column {
            whole,
            useful: cut_to.unwrap_or(whole),
            least: cut_to.map_or(whole, |_| name.width()),
            // An empty column is the least useful one.
            rank: rank.map(|rank| if self.has_values(nth) { rank + 1 } else { 0 }),
        }
    }
}

impl fmt::Display for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let head = self.head.iter().copied().enumerate();
        let head = Vec::from_iter(head.filter(|(nth, name)| !self.optional.contains(name) || self.has_values(*nth)));
        let columns = Vec::from_iter(head.iter().map(|(nth, name)| self.measure(*nth, name)));
        let whole = Vec::from_iter(columns.iter().map(|it| Some(it.whole)));
        let widths = out::width().map_or_else(|| whole.clone(), |width| fit::widths(&columns, width.into()));
        let shown = || head.iter().zip(&widths).filter_map(|((nth, name), width)| Some((*nth, *name, (*width)?)));

        let mut table = comfy_table::Table::new();
        table.load_style(presets::NOTHING).enforce_styling();
        table.set_header(shown().map(|(_, name, _)| Cell::new(name).add_attribute(Attribute::Bold)));
        for row in &self.rows {
            table.add_row(shown().filter_map(|(nth, name, width)| Some(cell(name, row.get(nth)?, width))));
        }
        f.write_str(&table.trim_fmt())?;
        if widths != whole && !self.rows.is_empty() {
            write!(f, "\n {}", out::painted(out::DULL, SHORTENED))?;
        }
        Ok(())
    }
}

fn cell(column: &str, text: &str, width: usize) -> Cell {
    let shown = plain(text);
    // The mark matters more than the end of the name.
    let cell = Cell::new(match shown.strip_suffix(PAUSED).filter(|_| width > PAUSED.len()) {
        Some(name) => fit::cut(name, width - PAUSED.len()) + PAUSED,
        None if column == ERROR || column == NOTE => fit::cut_error(&shown, width),
        None => fit::cut(&shown, width),
    });
    match colour(text) {
        Some(colour) => cell.fg(colour),
        None => cell,
    }
}

/// The colour of a word that fills a cell, to make its state visible at once.
fn colour(cell: &str) -> Option<Color> {
    match cell {
        "completed" => Some(Color::Green),
        "running" => Some(Color::Cyan),
        "dead" | "expired" => Some(Color::Red),
        "cancelled" | "retrying" => Some(Color::Yellow),
        _ if cell.ends_with(PAUSED) => Some(Color::Yellow),
        _ => None,
    }
}
