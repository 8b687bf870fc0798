//! What the upgrade leaves for the programs of the last release. `scripts/check-upgrade` runs them.

use super::*;

const LAST: i32 = 51;

/// Each function with its parameters and results, and each column of a table, view or type.
const CALLABLE: &str = "
    SELECT proname || '/' || pronargs, pg_get_function_identity_arguments(oid), pg_get_function_result(oid)
    FROM pg_proc WHERE pronamespace = 'frozen_schema'::regnamespace
    UNION ALL
    SELECT relname::text, attname::text, format_type(atttypid, atttypmod)
    FROM pg_class c JOIN pg_attribute ON attrelid = c.oid AND attnum > 0 AND NOT attisdropped
    WHERE relnamespace = 'frozen_schema'::regnamespace AND relkind IN ('r', 'v', 'c')";

#[test]
fn all_that_the_last_release_uses_keeps_its_name_and_its_types() {
    let mut frozen = Frozen::of(LAST);
    let before = frozen.rows(CALLABLE);
    frozen.migrate();
    let gone = &before - &frozen.rows(CALLABLE);
    assert_eq!(gone, BTreeSet::new(), "drop it in next.sql instead");
}

#[test]
fn the_record_has_turns_a_rate_in_use_a_stopped_lane_a_mark_and_a_replaced_job() {
    let mut frozen = Frozen::of(LAST);
    frozen.migrate();
    frozen.run("SET search_path = frozen_schema");
    for rows in ["TABLE turn", "TABLE rate_state", "TABLE mark"] {
        assert!(!frozen.rows(rows).is_empty(), "{rows}");
    }
    let waits =
        frozen.rows("SELECT DISTINCT kind, waits_for FROM jobs WHERE kind IN ('entry', 'text') AND waits_for > ''");
    assert_eq!(Vec::from_iter(waits), [r#"(entry,"dead job")"#, r#"(text,"rate of lane")"#]);

    let replaced = Queue::lazy(&frozen.database("operator"));
    let older = replaced.jobs(JobFilter::new().kind("price").status(JobStatus::Cancelled)).expect("jobs").jobs;
    let outcome = replaced.retry(older.first().expect("the replaced job").id).expect("an answer");
    assert!(matches!(outcome, venturi::RetryOutcome::Conflict(_)), "{outcome:?}");
}
