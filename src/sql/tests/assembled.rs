//! The statements that are made of parts, as they are sent to the schema `venturi`: in `tests/snapshots/`, for people to read and
//! to compare.

use std::path::Path;

use super::*;

const HOW: &str = "run VENTURI_ASSEMBLE=1 cargo test --all-features --lib assembled, and look at the difference";

/// Each text that is more than its file, with its name.
fn assembled() -> BTreeMap<String, String> {
    let (schema, files) = (schema_named("venturi"), sql_files());
    let is_file = |text: &Text, sql: &str| files.get(text.name).is_some_and(|file| render(file, &schema) == sql);
    let all = texts().map(|text| (text, text.render(&schema)));
    all.filter(|(text, sql)| !is_file(text, sql)).map(|(text, sql)| (format!("{}.sql", text.name), sql)).collect()
}

#[test]
fn the_assembled_statements_are_the_ones_that_are_checked_in() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/snapshots");
    let assembled = assembled();
    if std::env::var_os("VENTURI_ASSEMBLE").is_some() {
        std::fs::remove_dir_all(&folder).ok();
        std::fs::create_dir(&folder).unwrap();
        assembled.iter().for_each(|(name, sql)| std::fs::write(folder.join(name), sql).unwrap());
    }
    let read = |entry: std::io::Result<std::fs::DirEntry>| {
        let path = entry.unwrap().path();
        (path.file_name().unwrap().to_str().unwrap().to_owned(), std::fs::read_to_string(path).unwrap())
    };
    let checked_in: BTreeMap<String, String> = std::fs::read_dir(&folder).unwrap().map(read).collect();
    assert!(checked_in.keys().eq(assembled.keys()), "tests/snapshots/ has other files: {HOW}");
    for (name, sql) in &assembled {
        assert!(checked_in[name] == *sql, "tests/snapshots/{name} is not what is sent: {HOW}");
    }
}
