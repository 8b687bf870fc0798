//! Locks all tables that a migration changes, before its first step.
//!
//! A step that waits for one table while it holds another can deadlock with a call that uses both. The server would often fail that call.

use crate::connection::database::SchemaName;
use crate::sql::text::render;

use super::comments::without_comments;

/// Each table and view that a step writes or alters, with the last such step. Views come first, as in
/// a query. The most used tables follow.
pub(crate) const CHANGED_UNTIL: &[(&str, i32)] = &[
    ("jobs", 51),
    ("journal_entries", 10),
    ("live", 52),
    ("kind_state", 52),
    ("relay", 42),
    ("finished", 52),
    ("journal", 50),
    ("once", 51),
    ("output", 42),
    ("limits", 51),
    ("lane", 52),
    ("rate_state", 51),
    ("run_list", 52),
    ("shared_rule", 37),
    ("worker", 51),
    ("declaration", 51),
    ("policy", 51),
    ("chain_link", 51),
    ("kept_signal_id", 51),
    ("requeue_marker", 51),
    ("form_token", 51),
    ("schedule", 52),
    ("throughput", 42),
    ("turn", 52),
    ("wake", 51),
];

/// The batch for a schema of this version. `None` if there is nothing to lock.
pub(super) fn take(schema: &SchemaName, version: i32) -> Option<String> {
    let tables = tables(version);
    let sql = without_comments(include_str!("take_locks.sql")).replace("{tables}", &tables);
    (version > 0 && !tables.is_empty()).then(|| render(&sql, schema))
}

/// The tables and views that the steps after this version change, with commas between them.
pub(super) fn tables(version: i32) -> String {
    Vec::from_iter(CHANGED_UNTIL.iter().filter(|(_, last)| *last > version).map(|(name, _)| *name)).join(",")
}
