//! Writes the statements as they are sent to the schema `venturi`, for `scripts/tools/print-sql`.

use std::path::PathBuf;

use super::*;

#[test]
#[ignore = "it only writes files: `scripts/tools/print-sql`"]
fn write_all() {
    let folder = PathBuf::from(std::env::var_os("VENTURI_SQL_FOLDER").expect("run it with scripts/tools/print-sql"));
    for text in texts() {
        std::fs::write(folder.join(text.name), text.render(&schema_named("venturi"))).unwrap();
    }
}
