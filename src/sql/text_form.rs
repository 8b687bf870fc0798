//! Statements for any client: text goes in, and one text column comes out.
//!
//! Each statement casts its parameters, so these may be text. The first row names the columns. Each other one is a whole row in
//! PostgreSQL's binary format, as hex. So the values are read as on our own connections, whatever the session has set. JSON would
//! not tell NULL from a stored `null`.
//!
//! A plain call has no row of names, because the server would spend more on planning that than on planning the call.

use std::sync::Arc;

use tokio_postgres::types::{FromSql, Type};

use super::rows::Row;
use super::text::ColumnNames;
use crate::connection::fault::ReadError;

const ENCODE: &str = "SELECT to_json(names)::text AS value FROM (SELECT r.* FROM (SELECT) one LEFT JOIN result r ON false) names\n\
                      UNION ALL SELECT encode(record_send(r.*), 'hex') FROM result r";

/// Stands for NULL in the text of an array, because a session with `array_nulls = off` would read
/// the word NULL as a string. No name, key or JSON value is this control character.
pub(super) const NULL_ELEMENT: char = '\u{1}';

/// Lets each parameter such as `$3::float8[]` turn [`NULL_ELEMENT`] into NULL before its cast.
pub(super) fn with_null_elements(sql: &str) -> String {
    let is_in_type = |letter: char| letter.is_ascii_alphanumeric();
    let mut pieces = sql.split('$');
    let mut rewritten = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let (number, cast) = piece.split_once("::").unwrap_or_default();
        if number.parse::<u16>().is_ok() && cast.trim_start_matches(is_in_type).starts_with("[]") {
            let marker = u32::from(NULL_ELEMENT);
            rewritten += &format!("array_replace(${number}::text[], chr({marker}), NULL)::{cast}");
        } else {
            rewritten += &format!("${piece}");
        }
    }
    rewritten
}

pub(super) fn of_query(sql: &str) -> String {
    let (head, main) = with_room_for_result(sql);
    format!("{head} result AS MATERIALIZED ({main}\n)\n{ENCODE}")
}

/// Splits a statement before its main command, which is the first one that is not indented. The head ends where a further part of a
/// `WITH` can follow. A `WITH` that writes can't be nested, so the main command has to become that part.
pub(super) fn with_room_for_result(sql: &str) -> (String, &str) {
    let commands = ["\nSELECT ", "\nINSERT ", "\nUPDATE ", "\nDELETE "];
    let (head, main) = sql.split_at(commands.iter().filter_map(|command| sql.find(command)).min().unwrap_or(0));
    let joint = if head.lines().any(|line| line.starts_with("WITH")) { "," } else { "WITH" };
    (format!("{head}\n{joint}"), main)
}

pub(super) fn of_call(sql: &str, columns: ColumnNames) -> String {
    row_of_call(sql, columns) + " AS value"
}

/// A function with one column returns a plain value instead of a row.
pub(super) fn row_of_call(sql: &str, columns: &[&str]) -> String {
    let row = if columns.len() == 1 { "ROW" } else { "" };
    sql.trim_end().replacen("\nSELECT * FROM ", &format!("\nSELECT encode(record_send({row}("), 1) + ")), 'hex')"
}

pub(crate) struct EncodedRow {
    names: Arc<[String]>,
    columns: Vec<(Type, Option<Vec<u8>>)>,
}

impl EncodedRow {
    pub(super) fn get<'a, T: FromSql<'a>>(&'a self, name: &str) -> Result<T, String> {
        let (_, (ty, value)) =
            self.names.iter().zip(&self.columns).find(|(it, _)| *it == name).ok_or("no such column")?;
        if !T::accepts(ty) {
            return Err(format!("its type is {ty}"));
        }
        T::from_sql_nullable(ty, value.as_deref()).map_err(|error| error.to_string())
    }
}

pub(super) fn rows(values: &[String], call_columns: Option<ColumnNames>) -> Result<Vec<Row>, ReadError> {
    let (names, rows): (Arc<[String]>, _) = match (call_columns, values.split_first()) {
        (Some(names), _) => (names.iter().copied().map(str::to_owned).collect(), values),
        (None, Some((names, rows))) => (names.split('"').skip(1).step_by(2).map(str::to_owned).collect(), rows),
        (None, None) => return Ok(Vec::new()),
    };
    let row = |hex: &String| {
        // The function of a later schema may have more columns at its end.
        let columns = columns(&bytes(hex)?).filter(|columns| columns.len() >= names.len())?;
        Some(Row::Encoded(EncodedRow { names: Arc::clone(&names), columns }))
    };
    rows.iter()
        .map(row)
        .collect::<Option<_>>()
        .ok_or_else(|| ReadError::new("the session has changed or reordered rows"))
}

fn bytes(hex: &str) -> Option<Vec<u8>> {
    hex.as_bytes().chunks(2).map(|pair| u8::from_str_radix(std::str::from_utf8(pair).ok()?, 16).ok()).collect()
}

/// The number of columns, and for each its type, its length and its value. A negative length means NULL.
fn columns(row: &[u8]) -> Option<Vec<(Type, Option<Vec<u8>>)>> {
    let (count, mut rest) = row.split_first_chunk()?;
    let column = |_| {
        let (oid, after) = rest.split_first_chunk()?;
        let (length, after) = after.split_first_chunk()?;
        let length = usize::try_from(i32::from_be_bytes(*length)).ok();
        let (value, after) = after.split_at_checked(length.unwrap_or(0))?;
        rest = after;
        Some((Type::from_oid(u32::from_be_bytes(*oid))?, length.map(|_| value.to_vec())))
    };
    (0..u32::from_be_bytes(*count)).map(column).collect()
}
