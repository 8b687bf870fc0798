//! Moving the times in the tables into the past.

use std::time::Duration;

/// Each table with its times. They have to move together, because claims compare them with each other.
///
/// `lane_change` comes first, because triggers of the others write to it.
const TIMES: [(&str, &[&str]); 19] = [
    ("lane_change", &["at", "since"]),
    ("turn", &["due", "since", "checked_at", "passed_at", "kept_at"]),
    (
        "live",
        &[
            "created_at",
            "visible_at",
            "claim_expires_at",
            "cancel_requested_at",
            "claimed_at",
            "start_by",
            "unreadable_since",
            "unreadable_at",
            "unreadable_until",
        ],
    ),
    ("finished", &["created_at", "visible_at", "finished_at", "claimed_at", "cancel_requested_at", "start_by"]),
    ("chain_link", &["stored_at", "check_at"]),
    ("journal", &["at", "claimed_at"]),
    ("output", &["at", "check_at"]),
    ("wake", &["at"]),
    ("wanted_lock", &["until", "since"]),
    ("once", &["expires_at"]),
    ("kept_signal_id", &["expires_at"]),
    ("requeue_marker", &["task_at"]),
    ("form_token", &["expires_at", "held_until"]),
    ("kind_state", &["paused_at", "cools_until", "swept_until"]),
    ("limits", &["stops_since"]),
    ("lane", &["next_start", "released_at", "cools_until"]),
    ("rate_state", &["expires_at", "times"]),
    ("worker", &["started_at", "seen_at", "expires_at", "remove_at"]),
    (
        "schedule",
        &["counts_from", "next_at", "last_at", "declared_at", "retired_at", "former_from", "gap_from", "skips_since"],
    ),
];

/// The statements that let this time pass in a schema, whose name is quoted.
pub(super) fn script(schema: &str, time: Duration) -> String {
    let seconds = time.as_secs_f64();
    // Citus refuses to subtract from a time whose zone it would have to look up.
    let earlier = |time: &str| format!("timezone('UTC', timezone('UTC', {time}) - make_interval(secs => {seconds}))");
    let assign = |column: &&str| match *column {
        "times" | "swept_until" => format!(
            "{column} = (SELECT array_agg({} ORDER BY nth) FROM unnest({column}) WITH ORDINALITY u (t, nth))",
            earlier("t")
        ),
        _ => format!("{column} = {}", earlier(column)),
    };
    let update = |(table, columns): (&str, &[&str])| {
        let columns: Vec<_> = columns.iter().map(assign).collect();
        format!("UPDATE {schema}.{table} SET {};", columns.join(", "))
    };
    // An idempotency key has the time from the first migration to the enqueue, which must stay.
    let installation = format!(
        "UPDATE {schema}.migration SET applied_at = {} WHERE version = (SELECT min(version) FROM {schema}.migration);",
        earlier("applied_at")
    );
    TIMES.map(update).concat() + &installation
}

#[cfg(test)]
mod tests {
    use super::TIMES;

    #[test]
    fn each_time_in_the_tables_moves_or_has_a_reason_to_stay() {
        let inventory = include_str!("../schema/inventory.txt");
        let stays = inventory.lines().filter_map(|line| match line.split(" | ").collect::<Vec<_>>()[..] {
            ["column", table, column, kind] if kind.starts_with("timestamp") => {
                let moves = TIMES.iter().any(|(name, columns)| *name == table && columns.contains(&column));
                (!moves && inventory.contains(&format!("table | - | {table} |"))).then(|| format!("{table}.{column}"))
            }
            _ => None,
        });
        // Nothing waits for these. The minute is a key, and a new `paused_at` would restart the schedule.
        // Of the migrations, only the first one moves.
        let expected = [
            "busy_kinds.until",
            "busy_kinds.written_at",
            "cleanup_position.at",
            "cleanup_position.held_since",
            "cleanup_position.until",
            "clock_state.back_at",
            "clock_state.behind_since",
            "clock_state.seen_at",
            "id_range.begun_at",
            "key_mark.at",
            "key_mark.open_since",
            "late_dedup.check_at",
            "late_dedup.created_at",
            "limits.changed_at",
            "mark.at",
            "migration.applied_at",
            "relay.open_until",
            "schedule.calculated_at",
            "schedule.paused_at",
            "throughput.minute",
            "throughput.worker_starts",
        ];
        assert_eq!(stays.collect::<Vec<_>>(), expected);
    }
}
