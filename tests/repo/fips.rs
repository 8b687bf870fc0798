//! A server in FIPS mode fails each call of the SQL function for MD5, so venturi has none.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::fs;
use std::path::Path;

/// All that may send SQL to the server of a user.
const FOLDERS: [&str; 9] =
    ["migrations", "src", "blocking", "async", "cli/src", "web/src", "derive/src", "adapters", "examples"];

fn callers(path: &Path) -> Vec<String> {
    if path.is_dir() && !path.ends_with("target") && !path.ends_with("node_modules") {
        return fs::read_dir(path).unwrap().flat_map(|entry| callers(&entry.unwrap().path())).collect();
    }
    let is_code = path.extension().is_some_and(|extension| extension == "rs" || extension == "sql");
    let calls = is_code && fs::read_to_string(path).unwrap().to_lowercase().replace(' ', "").contains("md5(");
    Vec::from_iter(calls.then(|| path.display().to_string()))
}

#[test]
fn no_function_and_no_statement_calls_md5() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    assert_eq!(FOLDERS.map(|folder| callers(&root.join(folder))).concat(), [""; 0]);
}
