//! The SQL functions of the schema, which `migrate` installs after its last step.

use crate::sql::spans::with_span_scans;
use crate::sql::text::{with_part, with_parts};

const FILES: &[&str] = &[
    include_str!("../../../migrations/functions/guards.sql"),
    include_str!("../../../migrations/functions/settings.sql"),
    include_str!("../../../migrations/functions/marks/keys.sql"),
    include_str!("../../../migrations/functions/marks/reading.sql"),
    include_str!("../../../migrations/functions/marks/late_keys.sql"),
    include_str!("../../../migrations/functions/marks/trimming.sql"),
    include_str!("../../../migrations/functions/marks/census.sql"),
    include_str!("../../../migrations/functions/marks/advance.sql"),
    include_str!("../../../migrations/functions/enqueue/single.sql"),
    include_str!("../../../migrations/functions/enqueue/several.sql"),
    include_str!("../../../migrations/functions/enqueue/busy_kinds.sql"),
    include_str!("../../../migrations/functions/enqueue/key_marks.sql"),
    include_str!("../../../migrations/functions/enqueue/keyed.sql"),
    include_str!("../../../migrations/functions/enqueue/checks.sql"),
    include_str!("../../../migrations/functions/enqueue/candidates.sql"),
    include_str!("../../../migrations/functions/enqueue/writes.sql"),
    include_str!("../../../migrations/functions/enqueue/coalesce.sql"),
    include_str!("../../../migrations/functions/enqueue/wanted.sql"),
    include_str!("../../../migrations/functions/enqueue/enqueue.sql"),
    include_str!("../../../migrations/functions/enqueue/duplicates.sql"),
    include_str!("../../../migrations/functions/enqueue/once_keys.sql"),
    include_str!("../../../migrations/functions/enqueue/key_rules.sql"),
    include_str!("../../../migrations/functions/enqueue/replacing.sql"),
    include_str!("../../../migrations/functions/giving_way.sql"),
    include_str!("../../../migrations/functions/due_together.sql"),
    include_str!("../../../migrations/functions/retention.sql"),
    include_str!("../../../migrations/functions/erasure_steps.sql"),
    include_str!("../../../migrations/functions/silence.sql"),
    include_str!("../../../migrations/functions/enqueue/expiry.sql"),
    include_str!("../../../migrations/functions/enqueue/next_jobs.sql"),
    include_str!("../../../migrations/functions/enqueue/next_rounds.sql"),
    include_str!("../../../migrations/functions/completion.sql"),
    include_str!("../../../migrations/functions/schedules.sql"),
    include_str!("../../../migrations/functions/repair.sql"),
    include_str!("../../../migrations/functions/roles.sql"),
    include_str!("../../../migrations/functions/clock/corrections.sql"),
    include_str!("../../../migrations/functions/clock/watching.sql"),
    include_str!("../../../migrations/functions/fleet/workers.sql"),
    include_str!("../../../migrations/functions/fleet/policies.sql"),
    include_str!("../../../migrations/functions/fleet/declared.sql"),
    include_str!("../../../migrations/functions/fleet/abandoned.sql"),
    include_str!("../../../migrations/functions/lanes/ranges.sql"),
    include_str!("../../../migrations/functions/lanes/coverage.sql"),
    include_str!("../../../migrations/functions/lanes/rates.sql"),
    include_str!("../../../migrations/functions/lanes/cooldowns.sql"),
    include_str!("../../../migrations/functions/lanes/limits.sql"),
    include_str!("../../../migrations/functions/lanes/running_jobs.sql"),
    include_str!("../../../migrations/functions/lanes/order.sql"),
    include_str!("../../../migrations/functions/lanes/missing_lanes.sql"),
    include_str!("../../../migrations/functions/lanes/unreadable.sql"),
    include_str!("../../../migrations/functions/lanes/limited_kinds.sql"),
    include_str!("../../../migrations/functions/lanes/names.sql"),
    include_str!("../../../migrations/functions/lanes/name_locks.sql"),
    include_str!("../../../migrations/functions/lanes/moves.sql"),
    include_str!("../../../migrations/functions/lanes/overrides.sql"),
    include_str!("../../../migrations/functions/lanes/resets.sql"),
    include_str!("../../../migrations/functions/lanes/changes.sql"),
    include_str!("../../../migrations/functions/lanes/turns.sql"),
    include_str!("../../../migrations/functions/lanes/lane_locks.sql"),
    include_str!("../../../migrations/functions/fetch_ahead.sql"),
    include_str!("../../../migrations/functions/lanes/room.sql"),
    include_str!("../../../migrations/functions/claim/terms.sql"),
    include_str!("../../../migrations/functions/claim/heads.sql"),
    include_str!("../../../migrations/functions/claim/changes.sql"),
    include_str!("../../../migrations/functions/claim/kinds.sql"),
    include_str!("../../../migrations/functions/claim/rounds.sql"),
    include_str!("../../../migrations/functions/claim/visits.sql"),
    include_str!("../../../migrations/functions/claim/offers.sql"),
    include_str!("../../../migrations/functions/claim/turns.sql"),
    include_str!("../../../migrations/functions/claim/rest.sql"),
    include_str!("../../../migrations/functions/claim/claim.sql"),
    include_str!("../../../migrations/functions/lanes/ends.sql"),
    include_str!("../../../migrations/functions/lanes/unserved.sql"),
    include_str!("../../../migrations/functions/lanes/waits_for.sql"),
    include_str!("../../../migrations/functions/lanes/lingering.sql"),
    include_str!("../../../migrations/functions/workflows/wakes.sql"),
    include_str!("../../../migrations/functions/workflows/children.sql"),
    include_str!("../../../migrations/functions/workflows/steps.sql"),
    include_str!("../../../migrations/functions/workflows/steps_inside.sql"),
    include_str!("../../../migrations/functions/workflows/cancel.sql"),
    include_str!("../../../migrations/functions/workflows/signal_rows.sql"),
    include_str!("../../../migrations/functions/workflows/signal_ids.sql"),
    include_str!("../../../migrations/functions/workflows/signals.sql"),
    include_str!("../../../migrations/functions/workflows/push_or_start.sql"),
    include_str!("../../../migrations/functions/workflows/chains.sql"),
    include_str!("../../../migrations/functions/workflows/handover.sql"),
    include_str!("../../../migrations/functions/workflows/unread.sql"),
    include_str!("../../../migrations/functions/workflows/progress.sql"),
    include_str!("../../../migrations/functions/horizon.sql"),
    include_str!("../../../migrations/functions/counts/scans.sql"),
    include_str!("../../../migrations/functions/counts/results.sql"),
    include_str!("../../../migrations/functions/demand.sql"),
    include_str!("../../../migrations/functions/lanes/worker_wait.sql"),
    include_str!("../../../migrations/functions/lanes/origins.sql"),
    include_str!("../../../migrations/functions/lanes/erasure.sql"),
    include_str!("../../../migrations/functions/histograms.sql"),
    include_str!("../../../migrations/functions/citus/placement.sql"),
    include_str!("../../../migrations/functions/older_rows/erasure.sql"),
    include_str!("../../../migrations/functions/older_rows/journal.sql"),
];

/// These look at the server, and need all functions, triggers and views.
const ADJUSTMENTS: [&str; 9] = [
    include_str!("../../../migrations/functions/citus/clones.sql"),
    include_str!("../../../migrations/functions/citus/ids.sql"),
    include_str!("../../../migrations/functions/citus/first_range.sql"),
    include_str!("../../../migrations/functions/citus/outbox.sql"),
    include_str!("../../../migrations/functions/citus/copies.sql"),
    include_str!("../../../migrations/functions/citus/home.sql"),
    include_str!("../../../migrations/functions/citus/passing_on.sql"),
    include_str!("../../../migrations/functions/citus/delivery.sql"),
    include_str!("../../../migrations/functions/citus/removal.sql"),
];

pub(super) const GRANTS: &str = include_str!("../../../migrations/functions/grants.sql");

/// The functions of `citus/ids.sql` and `citus/outbox.sql`, which get copies for the node as the usual ones do. The inventory
/// lacks them, because a single server does.
pub(super) const FOR_CITUS: [&str; 11] = [
    "id_range_for(bigint)",
    "is_attended()",
    "is_visitor()",
    "key_of_outbox(text)",
    "news_of_all()",
    "peek_id()",
    "place_in_id_range(bigint)",
    "relay_outbox()",
    "skip_ids(bigint, integer)",
    "take_id()",
    "tell(text, text)",
];

/// The names of the other functions in `citus/` that a single server lacks.
pub(super) const FOR_CLUSTER: [&str; 28] = [
    "check_shards",
    "command_on_node",
    "copy_for_node",
    "deliver_job",
    "deliver_news",
    "demand_from_coordinator",
    "do_on_node",
    "enqueue_from_coordinator",
    "forget_delivery",
    "has_clone",
    "home_shard",
    "installed_shards",
    "is_home",
    "lock_from_coordinator",
    "lock_shard",
    "may_pass_on",
    "may_work_here",
    "number_row",
    "peers_from_coordinator",
    "receive_delivery",
    "recheck_from_coordinator",
    "refuse_beside_clone",
    "repair_from_coordinator",
    "run_on_node",
    "signal_from_coordinator",
    "start_from_coordinator",
    "stay_home",
    "text_on_node",
];

/// The template of the script that installs the functions of each server.
pub(crate) fn definitions() -> String {
    // Functions name their tables without the schema, as their copies for Citus expect.
    let files = with_span_scans(&FILES.join("\n"));
    let parts = ["{finish}", "{kept_columns}", "{entries_between}", "{possible_keys}", "{part_of_index}"];
    let functions = parts.into_iter().fold(files, |functions, part| {
        with_part(&functions, part, &with_parts(part.to_owned()).replace("{schema}.", ""))
    });
    // Most functions rely on the `search_path` of their caller, so the server can't check their bodies here.
    format!("SET LOCAL check_function_bodies = off;\n\n{functions}")
}

/// The template of the script that adds or removes what Citus needs.
pub(super) fn for_citus() -> String {
    ADJUSTMENTS.join("\n")
}

/// The same, and then it grants the functions.
pub(crate) fn adjustments() -> String {
    [&for_citus(), GRANTS].join("\n")
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::fs;
    use std::path::Path;

    use super::*;

    #[test]
    fn each_file_of_functions_is_installed() {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("migrations");
        let mut paths = vec![folder.join("functions")];
        while let Some(path) = paths.pop() {
            if path.is_dir() {
                paths.extend(fs::read_dir(path).unwrap().map(|entry| entry.unwrap().path()));
            } else if path.extension().is_some_and(|it| it == "sql") {
                let text = fs::read_to_string(&path).unwrap();
                assert!([FILES, &ADJUSTMENTS, &[GRANTS]].concat().contains(&&*text), "{}", path.display());
            }
        }
    }

    fn functions_in(script: &str) -> BTreeSet<&str> {
        let definitions = script.split("CREATE OR REPLACE FUNCTION ").skip(1);
        definitions.filter_map(|rest| rest.split(['.', '(']).nth(1)).collect()
    }

    #[test]
    fn each_function_for_citus_is_listed() {
        let listed = FOR_CITUS.iter().filter_map(|signature| signature.split('(').next()).chain(FOR_CLUSTER);
        assert_eq!(functions_in(&adjustments()), BTreeSet::from_iter(listed));
    }

    /// `citus/copies.sql` renames each word before a dot that is the name of a function.
    #[test]
    fn no_alias_has_the_name_of_a_function() {
        let script = definitions();
        let functions = functions_in(&script);
        for definition in script.split("CREATE OR REPLACE FUNCTION ").skip(1) {
            // A function may name its own parameters in this way.
            let own_name = definition.split(['.', '(']).nth(1);
            for line in definition.lines().filter(|line| !line.trim_start().starts_with("--")) {
                let words = line.split(|it: char| !it.is_alphanumeric() && !"_.{*".contains(it));
                let columns = words.filter_map(|word| word.trim_end_matches('.').split_once('.'));
                let mut aliases = columns.map(|(alias, _)| alias);
                assert!(!aliases.any(|alias| functions.contains(alias) && Some(alias) != own_name), "{line}");
            }
        }
    }

    #[test]
    fn each_function_has_a_line_of_purpose() {
        let script = definitions();
        for (above, line) in script.lines().zip(script.lines().skip(1)) {
            let defines = line.starts_with("CREATE ") && line.contains(" FUNCTION ");
            assert!(!defines || above.starts_with("-- "), "say in a comment what this is for: {line}");
        }
    }
}
