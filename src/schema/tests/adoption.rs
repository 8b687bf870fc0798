//! What the adoption of a truncated schema relies on.

use crate::schema::migration::adoption::{RELEASES, fingerprint};
use crate::sql::tests::*;

#[test]
fn a_new_schema_has_rows_only_in_the_table_migration() {
    test_support::not_on_citus!("it reads counters or sizes on the coordinator");
    let mut db = Db::without_schema();
    migrate(&mut db.client, &db.schema).unwrap();
    let filled = "SELECT array_agg(relname::text) FROM pg_class
        WHERE relnamespace = E'{schema_in_text}'::regnamespace AND relkind = 'r' AND pg_relation_size(oid) > 0";
    assert_eq!(db.value::<Vec<String>>(filled), ["migration"], "let the adoption store the other rows, too");
}

fn fingerprint_of_release(version: i32) -> u64 {
    fingerprint(&Db::of_release(version).ask(TakeInventory))
}

/// A fingerprint also changes if `inventory.sql` describes a piece in another way, or no longer looks for its name.
#[test]
fn the_fingerprints_are_those_of_the_inventories_of_the_releases() {
    test_support::not_on_citus!("it loads a dump in one piece");
    let found: Vec<_> = RELEASES.iter().map(|(version, _)| (*version, fingerprint_of_release(*version))).collect();
    assert!(found == RELEASES, "set RELEASES in src/schema/migration/adoption.rs to {found:?}");
}
