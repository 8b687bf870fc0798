//! What the upgrade leaves for the programs of the last release. `scripts/check-upgrade` runs them.

use super::*;

const LAST: i32 = 50;

/// Each function with its parameters and results, and each column of a table, view or type.
const CALLABLE: &str = "
    SELECT proname || '/' || pronargs, pg_get_function_identity_arguments(oid), pg_get_function_result(oid)
    FROM pg_proc WHERE pronamespace = 'frozen_schema'::regnamespace
    UNION ALL
    SELECT relname::text, attname::text, format_type(atttypid, atttypmod)
    FROM pg_class c JOIN pg_attribute ON attrelid = c.oid AND attnum > 0 AND NOT attisdropped
    WHERE relnamespace = 'frozen_schema'::regnamespace AND relkind IN ('r', 'v', 'c')";

/// No statement of the last release leads to these. It had them for older programs and their rows.
const UNUSED: [&str; 22] = [
    "announce_jobs/2",
    "batch_due/3",
    "choose_jobs/8",
    "claim_by_turns/9",
    "claim_named/9",
    "complete_jobs/5",
    "delete_locked/1",
    "gap_of_starts/3",
    "hand_over/4",
    "is_undone_copy/4",
    "lock_cooldowns/1",
    "mark_undone/3",
    "older_worker_claims/1",
    "older_worker_declared/0",
    "older_worker_declares/0",
    "renew_older_worker/3",
    "replace_refused_signal/4",
    "room_in_kind/2",
    "room_in_lanes/4",
    "shared_rule",
    "store_signal/5",
    "waits_in_note/2",
];

/// Only functions call these, and their calls also fit the ones that have replaced them. No call
/// waits for the upgrade inside them, which would fail when its function is dropped.
const REPLACED: [&str; 2] = ["debt_of/4", "starts_of/2"];

/// These have renamed fields or parameters, which only functions use. A claim that has waited for
/// the upgrade in an old body fails for that, and its worker claims again.
const RENAMED: [&str; 8] = [
    "claim_offer",
    "claim_queue",
    "held_kind",
    "lane_backlog",
    "lane_visit",
    "advance_cursor/5",
    "room_under_names/4",
    "turns_of_lanes/1",
];

#[test]
fn all_that_the_last_release_uses_keeps_its_name_and_its_types() {
    let mut frozen = Frozen::of(LAST);
    let before = frozen.rows(CALLABLE);
    frozen.migrate();
    let gone = &before - &frozen.rows(CALLABLE);
    let names = BTreeSet::from_iter(gone.iter().filter_map(|row| row.split(['(', ',']).nth(1)));
    assert_eq!(
        names,
        BTreeSet::from_iter(UNUSED.into_iter().chain(REPLACED).chain(RENAMED)),
        "drop it in next.sql instead"
    );
}

#[test]
fn the_functions_that_stay_store_a_step_and_complete_a_job() {
    let mut frozen = Frozen::of(LAST);
    frozen.migrate();
    frozen.run("SET ROLE frozen_schema_worker; SET search_path = frozen_schema");
    let job = "FROM live WHERE state = 2 AND kind = 'chore' AND cancel_requested_at IS NULL";
    let calls = [
        "(payload_within_budget(id) ->> 'name' <> 'claimed')::int",
        "(store_step_inside(claimed_by, id, run_count, 'book', '1', NULL)).answer",
        "complete_jobs(claimed_by, ARRAY[id], ARRAY[run_count], NULL, ARRAY[NULL::json], 0)",
    ];
    for call in calls {
        assert_eq!(Vec::from_iter(frozen.rows(&format!("SELECT {call} {job}"))), ["(0)"], "{call}");
    }
    frozen.run("RESET ROLE");
    let status = frozen.rows("SELECT status FROM jobs WHERE payload ->> 'name' = 'claimed'");
    assert_eq!(Vec::from_iter(status), ["(completed)"]);
}

/// Workers of schema 50 write `resume_at` when the job of a schedule is rejected, and prefer it
/// to `next_at`.
#[test]
fn workers_of_both_releases_see_the_same_next_time_of_a_schedule() {
    let mut frozen = Frozen::of(LAST);
    frozen.migrate();
    frozen.run("UPDATE frozen_schema.schedule SET resume_at = next_at, problem = 'rejected'");
    frozen.run("UPDATE frozen_schema.schedule SET next_at = next_at + '240 h'");
    let agreed = frozen.rows("SELECT coalesce(resume_at, next_at) = next_at FROM frozen_schema.schedule");
    assert_eq!(Vec::from_iter(agreed), ["(t)"]);
}

#[test]
fn after_a_rollback_a_retired_schedule_runs_again_unless_it_runs_under_another_name() {
    let mut frozen = Frozen::of(LAST);
    frozen.migrate();
    frozen.run(
        "SET search_path = frozen_schema;
         UPDATE schedule SET retired_at = CASE name WHEN 'rare' THEN now() ELSE '-infinity' END",
    );
    let running = "SELECT name FROM schedule WHERE paused_at IS NULL";
    assert_eq!(frozen.rows(running), BTreeSet::new());
    // A worker of schema 50 starts.
    frozen.run("UPDATE schedule SET declared_at = now() + '1 min'");
    assert_eq!(Vec::from_iter(frozen.rows(running)), ["(rare)"]);
}
