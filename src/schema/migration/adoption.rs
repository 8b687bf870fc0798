//! Recognises a schema whose table `migration` is empty, as after a test suite has truncated all tables.
//!
//! The versions in `migration` are the only rows of a new schema. So a schema is whole again once they are recorded.

use crate::error::{Error, ErrorKind};
use crate::schema::inventory::{self, Piece};
use crate::sql::interest::fnv_1a;

use super::latest;

/// The version and the [`fingerprint`] of each release that can be adopted and then upgraded. A test computes them from the
/// records of the releases. Schema 4 is not among them, because no step leads to it that
/// could be recorded.
pub(crate) const RELEASES: &[(i32, u64)] = &[
    (10, 8540594742878228537),
    (31, 14753104908359741718),
    (37, 11661699688073848404),
    (42, 16386992779814176514),
    (46, 3290737826820445137),
    (50, 16544549671402236782),
    (51, 4437687522537215814),
];

/// The version of a schema that has none recorded. 0 means that it has no tables.
///
/// # Errors
/// [`ErrorKind::SchemaDamaged`] when it has objects with our names, and they match no known version.
pub(super) fn recognise(pieces: &[Piece]) -> Result<i32, Error> {
    let in_the_way = inventory::in_the_way(pieces);
    if in_the_way.is_empty() {
        return Ok(0);
    }
    let differing = differing(pieces);
    if differing.is_empty() {
        return Ok(latest());
    }
    let found = fingerprint(pieces);
    match RELEASES.iter().find(|(_, released)| *released == found) {
        Some((version, _)) => Ok(*version),
        None => Err(unknown_schema(&in_the_way, &Vec::from_iter(&differing))),
    }
}

/// Stands for a whole inventory, so that the library needs no list for each release. An index or a trigger that a user has
/// added changes it, too.
pub(crate) fn fingerprint(pieces: &[Piece]) -> u64 {
    let compared = pieces.iter().filter(|piece| !is_of_record(piece));
    let mut lines: Vec<String> = compared.map(|piece| format!("{piece}: {}\n", piece.shape)).collect();
    lines.sort();
    fnv_1a(lines.concat().as_bytes())
}

/// The pieces of the latest version that are missing or changed. What a user has added is left to the doctor.
fn differing(pieces: &[Piece]) -> Vec<Piece> {
    let differences = inventory::compare(pieces);
    let changed = differences.changed.into_iter().map(|(piece, _)| piece);
    differences.missing.into_iter().chain(changed).filter(|piece| !is_of_record(piece)).collect()
}

/// The table `migration` may be missing altogether, because `migrate` creates it first.
fn is_of_record(piece: &Piece) -> bool {
    piece.name == "migration" || piece.owner == "migration"
}

/// A damaged schema of ours is best described by what it lacks, and that of another program by what it has.
fn unknown_schema(in_the_way: &[&Piece], differing: &[&Piece]) -> Error {
    let why = if differing.len() < in_the_way.len() {
        format!("it differs from version {} in {}", latest(), first_and_count(differing))
    } else {
        format!("yet it has {}", first_and_count(in_the_way))
    };
    let what = format!(
        "migrating the schema: choose another schema, restore the table `migration` from a backup, or drop the schema \
         if all its data may be lost; no migration is recorded, and {why}"
    );
    Error::new(ErrorKind::SchemaDamaged, what)
}

/// A schema has hundreds of pieces, too many for one line.
fn first_and_count(pieces: &[&Piece]) -> String {
    let first = pieces.iter().min().map(ToString::to_string).unwrap_or_default();
    match pieces.len() {
        0 | 1 => first,
        count => format!("{first} and {} more", count - 1),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::schema::inventory::Class;
    use crate::schema::inventory::tests::whole;

    fn piece(class: Class, owner: &str, name: &str) -> Piece {
        Piece { class, owner: owner.to_owned(), name: name.to_owned(), shape: "-".to_owned() }
    }

    fn refusal(pieces: &[Piece]) -> String {
        let error = recognise(pieces).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::SchemaDamaged);
        error.to_string()
    }

    #[test]
    fn a_schema_is_recognised_with_a_trigger_of_a_user_and_without_the_table_migration() {
        let mut pieces = whole();
        pieces.push(piece(Class::Trigger, "finished", "audit"));
        assert_eq!(recognise(&pieces).unwrap(), latest());
        pieces.retain(|piece| !is_of_record(piece));
        assert_eq!(recognise(&pieces).unwrap(), latest());
    }

    #[test]
    fn a_schema_with_other_functions_is_refused_with_one_of_them() {
        let mut pieces = whole();
        for function in pieces.iter_mut().filter(|piece| piece.class == Class::Function) {
            function.shape.push('x');
        }
        let said = refusal(&pieces);
        assert!(said.contains(" in function ") && said.ends_with(" more") && said.len() < 500, "{said}");
    }

    #[test]
    fn a_table_of_another_program_is_named() {
        let said = refusal(&[piece(Class::Table, "-", "jobs")]);
        assert!(said.ends_with("and yet it has table jobs"), "{said}");
    }
}
