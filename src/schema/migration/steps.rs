//! The upgrades of an existing schema. There is one for each release.

/// Leads from the schema of one release to that of the next. It is never edited once released.
#[derive(Debug)]
pub(crate) struct Migration {
    pub(crate) version: i32,
    /// The name of its file, which begins with the version.
    pub(super) file: &'static str,
    pub(crate) sql: &'static str,
}

impl Migration {
    pub(super) fn name(&self) -> &'static str {
        self.file.split_once('_').map_or(self.file, |(_, name)| name)
    }
}

macro_rules! step {
    ($version:literal, $file:literal) => {
        Migration {
            version: $version,
            file: $file,
            sql: include_str!(concat!("../../../migrations/upgrades/", $file, ".sql")),
        }
    };
}

/// The schema of the first release.
pub(super) const OLDEST: i32 = 4;

/// In order. A new schema records all of them, and runs none.
pub(crate) const MIGRATIONS: &[Migration] = &[
    step!(10, "0010_add_lanes_and_steps"),
    step!(31, "0031_add_workers_and_turns"),
    step!(37, "0037_add_relay_and_output"),
    step!(42, "0042_erase_lanes"),
    step!(46, "0046_add_chains"),
    step!(50, "0050_fetch_ahead"),
    step!(51, "0051_make_defaults_safe"),
    step!(52, "0052_simplify_claims_and_enqueues"),
];

/// The releases that came after unreleased versions, with their commits. Only they can upgrade
/// such a version. Each later release raises the version by one.
const AFTER_GAPS: [(i32, &str); 7] = [
    (4, "3e9f81d"),
    (10, "0d11ac2"),
    (31, "63858f24"),
    (37, "0d0da5ce"),
    (42, "ff6457c9"),
    (46, "ea58203a"),
    (50, "6a9c2382"),
];

/// The versions that this code can upgrade, and its own.
pub(super) fn versions() -> impl Iterator<Item = i32> {
    [OLDEST].into_iter().chain(MIGRATIONS.iter().map(|step| step.version))
}

/// The steps that a schema of this version lacks.
pub(super) fn after(version: i32) -> &'static [Migration] {
    MIGRATIONS.split_at(MIGRATIONS.partition_point(|step| step.version <= version)).1
}

/// If this version was never released: the version and the commit of the release after it.
pub(super) fn release_after_unreleased(version: i32) -> Option<(i32, &'static str)> {
    let next = AFTER_GAPS.into_iter().find(|(released, _)| *released >= version);
    next.filter(|(released, _)| (1..*released).contains(&version))
}
