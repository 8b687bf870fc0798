//! Checks that examples, rustdoc and the manual name each item by its module, because rustdoc hides its path at the root.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fs, io};

const LIBRARY: &str = include_str!("../../src/lib.rs");

fn is_separator(letter: char) -> bool {
    !letter.is_alphanumeric() && letter != '_'
}

/// The types that the modules in `src/lib.rs` export.
fn items_of_modules() -> BTreeSet<&'static str> {
    let exports = LIBRARY.split("pub use crate::").skip(1).filter_map(|rest| rest.split(';').next());
    exports.flat_map(|export| export.split(is_separator)).filter(|word| word.starts_with(char::is_uppercase)).collect()
}

/// The names that directly follow `venturi::`, alone or in braces.
fn names_at_root(text: &str) -> Vec<&str> {
    let mut names = Vec::new();
    for path in text.split("venturi::").skip(1) {
        match path.strip_prefix('{').and_then(|group| group.split('}').next()) {
            Some(group) => names.extend(group.split(',').filter_map(|item| item.trim().split(is_separator).next())),
            None => names.extend(path.split(is_separator).next()),
        }
    }
    names
}

fn collect_files(path: PathBuf, found: &mut Vec<PathBuf>) -> io::Result<()> {
    if path.is_dir() && !path.ends_with("target") {
        for entry in fs::read_dir(path)? {
            collect_files(entry?.path(), found)?;
        }
    } else if path.extension().is_some_and(|it| it == "rs" || it == "md") {
        found.push(path);
    }
    Ok(())
}

fn rustdoc(source: &str) -> String {
    let lines = source.lines().map(str::trim_start);
    lines.filter_map(|line| line.strip_prefix("///").or_else(|| line.strip_prefix("//!"))).collect()
}

#[test]
fn what_readers_copy_imports_from_the_modules() -> io::Result<()> {
    let items = items_of_modules();
    assert!(items.contains("JobFilter") && !items.contains("Task"), "{items:?}");

    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut files = Vec::new();
    for path in ["README.md", "adapters", "async", "blocking", "derive", "docs", "examples", "src", "web"] {
        collect_files(root.join(path), &mut files)?;
    }
    let mut wrong = Vec::new();
    for file in files {
        let source = fs::read_to_string(&file)?;
        let is_read_whole = file.starts_with(root.join("examples")) || file.extension().is_some_and(|it| it == "md");
        let shown = if is_read_whole { source } else { rustdoc(&source) };
        for name in names_at_root(&shown).into_iter().filter(|name| items.contains(*name)) {
            wrong.push(format!("{} names {name} without its module", file.display()));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    Ok(())
}
