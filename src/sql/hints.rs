//! Names for the expressions that are only there to steer the planner.
//!
//! PostgreSQL has no hints, and its statistics mislead it here: autovacuum mostly sees an almost
//! empty `live`, so a scan of a whole index looks as cheap as one lookup. A statement therefore
//! leaves the planner one way to read each table. None of these expressions changes a result.
//! `docs/internals/storage.md` has the rules.

const HINTS: [(&str, &str); 5] = [
    // Behind a numeric column: `job.state {hint.no_index} = 2`. An index only serves conditions on
    // its bare columns. So this one filters the rows that another condition has found.
    ("hint.no_index", "+ 0"),
    // The same text for the opposite purpose. A few indexes are built on `column + 0`, so that only
    // the statements that write this can use them.
    ("hint.expression_index", "+ 0"),
    // At the end of a subquery. The planner can't merge a subquery with an OFFSET into the outer
    // query. So it stays one lookup for each outer row, and never becomes a join or a hash table.
    ("hint.keep_subquery", "OFFSET 0"),
    // In the FROM list of a query with ORDER BY and LIMIT. It is one row, which the planner takes
    // for 1,000. A sort of that many looks costly, so it reads the index that has the order.
    ("hint.in_index_order", "generate_series(1, (SELECT 1)) in_order"),
    // `LIMIT {hint.all_rows}` is no limit. The planner does not see that, and still prefers the
    // index that needs no sort.
    ("hint.all_rows", "(SELECT NULL::int)"),
];

/// The SQL that a placeholder such as `hint.no_index` stands for.
pub(super) fn sql(placeholder: &str) -> Option<&'static str> {
    HINTS.iter().find(|(name, _)| *name == placeholder).map(|(_, sql)| *sql)
}
