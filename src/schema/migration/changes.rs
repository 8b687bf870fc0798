//! Finds the functions that have changed since a release, so that a script has only those.
//!
//! `migrations/upgrades/functions.txt` describes the functions of the last release. Each line has a
//! name, the first release that had this text, and two [`Digests`]. The file only changes with a
//! release. So a function that is changed and changed back in between does not count.

use std::collections::{BTreeMap, BTreeSet};

use crate::connection::database::SchemaName;
use crate::schema::inventory;
use crate::sql::interest::fnv_1a;
use crate::sql::text::render;

use super::commands::{BODY, commands};
use super::comments::without_comments;
use super::{functions, with_signatures};

pub(crate) const RELEASED: &str = include_str!("../../../migrations/upgrades/functions.txt");

/// The name of all that Citus needs. It counts as one, because its parts alter each other.
const CITUS: &str = "citus/";

/// Of all commands for one name, without their comments.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Digests {
    /// Without the bodies. While it stays, the function keeps its owner and its privileges.
    head: u64,
    whole: u64,
}

/// What a schema lacks.
pub(super) struct Changes {
    names: BTreeSet<String>,
    /// False if only the bodies of its functions change.
    pub(super) may_add_functions: bool,
}

impl Changes {
    /// `released` is a text like [`RELEASED`].
    pub(super) fn since(version: i32, released: &str) -> Self {
        let mut changes = Self { names: BTreeSet::new(), may_add_functions: false };
        for (name, today) in digests() {
            let installed = line_of(released, &name).filter(|(since, _)| *since <= version).map(|(_, it)| it);
            if installed != Some(today) {
                changes.may_add_functions |= name == CITUS || installed.is_none_or(|it| it.head != today.head);
                changes.names.insert(name);
            }
        }
        changes
    }

    pub(super) fn include_citus(&self) -> bool {
        self.names.contains(CITUS)
    }

    /// Installs these functions, with their copies for Citus and their privileges.
    pub(super) fn script(&self, schema: &SchemaName) -> String {
        let definitions = without_comments(&functions::definitions());
        let is_needed = |command: &&str| name_in(command).is_none_or(|name| self.names.contains(name));
        let needed = commands(&definitions).into_iter().filter(is_needed);
        let needed: String = needed.map(|command| format!("{}\n\n", command.trim())).collect();

        let citus = if self.include_citus() { &functions::for_citus() } else { include_str!("copy_changes.sql") };
        let grants = if self.may_add_functions { functions::GRANTS } else { "" };
        let sql = needed + without_comments(&[citus, grants].join("\n")).trim_start();
        let is_changed = |signature: &String| signature.split('(').next().is_some_and(|name| self.names.contains(name));
        // The scripts for Citus also have to know which functions they may remove.
        let signatures = inventory::signatures().filter(|it| self.include_citus() || is_changed(it));
        with_signatures(&sql, signatures, schema)
    }
}

/// The function that a command defines or describes. `None` is for a setting, which all need.
fn name_in(command: &str) -> Option<&str> {
    command.split_once(" FUNCTION {schema}.")?.1.split('(').next()
}

fn digests() -> BTreeMap<String, Digests> {
    let (definitions, citus) = (without_comments(&functions::definitions()), without_comments(&functions::for_citus()));
    let mut by_name = BTreeMap::from([(CITUS, vec![citus.as_str()])]);
    for command in commands(&definitions) {
        if let Some(name) = name_in(command) {
            by_name.entry(name).or_default().push(command);
        }
    }
    // Rendered, because the number behind a placeholder may change. git may have added `\r`.
    let schema = SchemaName::known("venturi");
    let digest = |text: String| fnv_1a(render(&text, &schema).replace('\r', "").as_bytes());
    let digests = |commands: Vec<&str>| Digests {
        head: digest(commands.iter().filter_map(|command| command.trim().split(BODY).next()).collect()),
        whole: digest(commands.iter().map(|command| command.trim()).collect()),
    };
    by_name.into_iter().map(|(name, commands)| (name.to_owned(), digests(commands))).collect()
}

/// The digests of this name in the last release, and the first release that had them.
fn line_of(released: &str, name: &str) -> Option<(i32, Digests)> {
    let mut words = released.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' '))?.split(' ');
    let since = words.next()?.parse().ok()?;
    let mut digest = || u64::from_str_radix(words.next()?, 16).ok();
    Some((since, Digests { head: digest()?, whole: digest()? }))
}

#[cfg(test)]
pub(crate) mod tests {
    use std::fs;
    use std::path::Path;

    use super::super::latest;
    use super::*;

    fn heading(version: i32) -> String {
        format!("# The functions of schema {version}. scripts/release/freeze-release writes this file.\n")
    }

    fn line(name: &str, since: i32, Digests { head, whole }: Digests) -> String {
        format!("{name} {since} {head:016x} {whole:016x}\n")
    }

    /// What [`RELEASED`] becomes when this code is released.
    fn after_this_release() -> String {
        let line = |(name, today): (String, Digests)| {
            let unchanged = line_of(RELEASED, &name).filter(|(_, released)| *released == today);
            line(&name, unchanged.map_or(latest(), |(since, _)| since), today)
        };
        heading(latest()) + &digests().into_iter().map(line).collect::<String>()
    }

    /// The same, as if that release had another body for this function, or lacked it.
    pub(crate) fn release_before_change(name: &str, is_new: bool) -> String {
        let today = digests()[name];
        let earlier = Digests { head: if is_new { 0 } else { today.head }, whole: 0 };
        // The first line for a name counts.
        line(name, latest(), earlier) + &after_this_release()
    }

    /// With an older list, a script would lack a function that has gone back to an earlier text.
    #[test]
    fn the_released_functions_are_those_of_the_last_release() {
        if let Some(path) = std::env::var_os("VENTURI_RELEASED_FUNCTIONS") {
            fs::write(path, after_this_release()).unwrap();
        }
        let records = fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/releases")).unwrap();
        let version = |entry: fs::DirEntry| entry.file_name().to_str()?.strip_prefix("schema_")?.parse::<i32>().ok();
        let last = records.flatten().filter_map(version).max().unwrap();
        assert_eq!(RELEASED.lines().next(), heading(last).lines().next());
    }

    #[test]
    fn a_function_counts_as_changed_before_its_release_and_if_it_has_another_digest() {
        let is_changed = |version, released: &str| Changes::since(version, released).names.contains("enqueue");
        let today = digests()["enqueue"];
        let released = line("enqueue_keyed", 4, today) + &line("enqueue", 46, today);
        assert_eq!([42, 46, 50].map(|version| is_changed(version, &released)), [true, false, false]);
        assert!(is_changed(50, &line("enqueue", 46, Digests { whole: 0, ..today })) && is_changed(50, ""));
        assert_eq!(Changes::since(latest(), &after_this_release()).names, BTreeSet::new());
    }

    #[test]
    fn each_command_but_the_setting_belongs_to_a_function() {
        let definitions = without_comments(&functions::definitions());
        let others = commands(&definitions).into_iter().filter(|command| name_in(command).is_none());
        assert_eq!(Vec::from_iter(others), ["SET LOCAL check_function_bodies = off;\n"]);
    }
}
