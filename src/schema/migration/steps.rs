//! The numbered migrations, which upgrade an existing schema.

/// One step of the schema. Forward only, and never edited once released.
#[derive(Debug)]
pub(crate) struct Migration {
    pub(crate) version: i32,
    /// The name of its file, which begins with the version.
    pub(super) file: &'static str,
    pub(crate) sql: &'static str,
    /// The oldest code that works with the schema after this step, named by the last migration that code knows.
    pub(crate) compatible_from: i32,
}

impl Migration {
    pub(super) fn name(&self) -> &'static str {
        self.file.split_once('_').map_or(self.file, |(_, name)| name)
    }
}

macro_rules! step {
    ($version:literal, $file:literal, compatible_from = $oldest:literal) => {
        Migration {
            version: $version,
            file: $file,
            sql: include_str!(concat!("../../../migrations/", $file, ".sql")),
            compatible_from: $oldest,
        }
    };
}

/// The first step for a schema of version 4. It leads to the tables that the first of [`MIGRATIONS`] creates.
pub(super) const FROM_4: Migration = Migration {
    version: 5,
    file: "0005_add_losses_and_needs",
    sql: include_str!("../../../migrations/from_4/0005_add_losses_and_needs.sql"),
    compatible_from: 4,
};

/// In order, without gaps. A new schema records all of them, and runs none.
pub(crate) const MIGRATIONS: &[Migration] = &[
    step!(5, "0005_create_queue", compatible_from = 5),
    step!(6, "0006_add_claim_times_and_deadlines", compatible_from = 5),
    step!(7, "0007_add_schedules", compatible_from = 5),
    step!(8, "0008_add_lanes", compatible_from = 5),
    step!(9, "0009_add_throughput", compatible_from = 5),
    step!(10, "0010_add_steps", compatible_from = 5),
    step!(11, "0011_repair_lanes_and_plans", compatible_from = 5),
    step!(12, "0012_repair_schedules", compatible_from = 5),
    step!(13, "0013_add_workers", compatible_from = 5),
    step!(14, "0014_add_turns", compatible_from = 5),
    step!(15, "0015_add_waits", compatible_from = 5),
    step!(16, "0016_add_policies", compatible_from = 5),
    step!(17, "0017_add_cooldowns_and_unique_jobs", compatible_from = 5),
    step!(18, "0018_add_run_times", compatible_from = 5),
    step!(19, "0019_shorten_searches_in_lanes", compatible_from = 5),
    step!(20, "0020_share_floods", compatible_from = 5),
    step!(21, "0021_check_floods_without_slots", compatible_from = 5),
    step!(22, "0022_explain_due_retries", compatible_from = 5),
    step!(23, "0023_repair_order_and_rates", compatible_from = 5),
    step!(24, "0024_repair_bounds_of_turns", compatible_from = 5),
    step!(25, "0025_list_next_jobs_in_turns", compatible_from = 5),
    step!(26, "0026_add_favours_and_windows", compatible_from = 5),
    step!(27, "0027_remember_withdrawn_names", compatible_from = 5),
    step!(28, "0028_remember_shared_rules", compatible_from = 5),
    step!(29, "0029_rename_in_steps", compatible_from = 5),
    step!(30, "0030_repair_rollbacks_and_shares", compatible_from = 5),
    step!(31, "0031_keep_rejected_times", compatible_from = 5),
    step!(32, "0032_survive_restores", compatible_from = 5),
    step!(33, "0033_keep_signals", compatible_from = 5),
    step!(34, "0034_spare_innocent_jobs", compatible_from = 5),
    step!(35, "0035_move_rules", compatible_from = 5),
    step!(36, "0036_add_relay", compatible_from = 5),
    step!(37, "0037_add_output", compatible_from = 5),
    step!(38, "0038_keep_late_signals", compatible_from = 5),
    step!(39, "0039_claim_by_id", compatible_from = 5),
    step!(40, "0040_continue_workflows", compatible_from = 5),
    step!(41, "0041_erase_lanes", compatible_from = 5),
    step!(42, "0042_add_id_ranges", compatible_from = 5),
    step!(43, "0043_add_chains", compatible_from = 5),
    step!(44, "0044_claim_lanes_by_id", compatible_from = 5),
    step!(45, "0045_coalesce_jobs", compatible_from = 5),
    step!(46, "0046_split_once", compatible_from = 5),
    step!(47, "0047_start_workers_cheaply", compatible_from = 5),
    step!(48, "0048_agree_on_keys", compatible_from = 5),
    step!(49, "0049_fetch_ahead", compatible_from = 5),
    step!(50, "0050_name_failed_steps", compatible_from = 5),
    step!(51, "0051_make_defaults_safe", compatible_from = 5),
];
