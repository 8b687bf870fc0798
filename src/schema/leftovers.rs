//! What an upgrade leaves in the database for the programs of the last release.

use super::inventory::{Class, Piece};

/// It drops all of that, so it serves as the list.
const NEXT_UPGRADE: &str = include_str!("../../migrations/upgrades/next.sql");

/// Only an upgraded schema has such a piece, and it is no flaw.
pub(super) fn is_leftover(piece: &Piece) -> bool {
    let Piece { class, owner, name, .. } = piece;
    let mention = match class {
        Class::Function => format!(" {name}"),
        Class::Column => format!("('{owner}', '{name}')"),
        Class::Index => format!("DROP INDEX IF EXISTS {name};"),
        Class::Trigger => format!("DROP TRIGGER IF EXISTS {name} ON {owner};"),
        _ => return false,
    };
    // A long list of parameters goes on in further lines.
    let unwrapped = NEXT_UPGRADE.replace("(\n    ", "(").replace(",\n    ", ", ");
    unwrapped.replace("{schema}.", "").contains(&mention)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::schema::inventory::tests::whole;

    #[test]
    fn the_next_upgrade_drops_no_piece_of_a_new_schema() {
        assert_eq!(Vec::from_iter(whole().into_iter().filter(is_leftover)), []);
    }
}
