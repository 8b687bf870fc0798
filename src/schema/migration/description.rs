//! The description of today's schema, from which a new one is made.

use super::commands::commands;
use super::functions;

/// In the order in which they refer to each other.
const SUBJECTS: [&str; 12] = [
    include_str!("../../../migrations/schema/jobs.sql"),
    include_str!("../../../migrations/schema/keys.sql"),
    include_str!("../../../migrations/schema/lanes.sql"),
    include_str!("../../../migrations/schema/workflows.sql"),
    include_str!("../../../migrations/schema/marks.sql"),
    include_str!("../../../migrations/schema/fleet.sql"),
    include_str!("../../../migrations/schema/clock.sql"),
    include_str!("../../../migrations/schema/schedules.sql"),
    include_str!("../../../migrations/schema/notifications.sql"),
    include_str!("../../../migrations/schema/output.sql"),
    include_str!("../../../migrations/schema/citus.sql"),
    include_str!("../../../migrations/schema/types.sql"),
];

const VIEWS: &str = include_str!("../../../migrations/schema/views.sql");
const GRANTS: &str = include_str!("../../../migrations/schema/grants.sql");

/// The template of the script that makes a schema.
///
/// A trigger stands with its subject, but needs its function, and some functions need the types of the tables.
pub(super) fn script() -> String {
    let subjects = SUBJECTS.join("\n");
    let is_trigger = |command: &&str| command.lines().any(|line| line.starts_with("CREATE TRIGGER "));
    let (triggers, tables): (Vec<&str>, Vec<&str>) = commands(&subjects).into_iter().partition(is_trigger);
    [&tables.concat(), &functions::definitions(), &triggers.concat(), VIEWS, GRANTS, &functions::adjustments()]
        .join("\n")
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::Path;

    use super::*;

    #[test]
    fn each_file_of_the_folder_is_in_the_script() {
        let script = script();
        for entry in fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("migrations/schema")).unwrap() {
            let path = entry.unwrap().path();
            let text = fs::read_to_string(&path).unwrap();
            assert!(commands(&text).iter().all(|command| script.contains(command)), "{}", path.display());
        }
    }

    #[test]
    fn each_line_is_short_unless_it_is_stored_as_a_comment() {
        let lines = SUBJECTS.iter().chain([&VIEWS, &GRANTS]).flat_map(|file| file.lines());
        let long: Vec<&str> = lines.filter(|line| line.len() > 105 && !line.starts_with("  '")).collect();
        assert_eq!(long, [""; 0]);
    }
}
