//! The examples and libraries that cargo has built. Its messages name their files, because the layout of its folders changes.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::LazyLock;

use serde_json::Value;

/// The packages and features are those of `scripts/test`, so under that script nothing is built twice.
static ARTIFACTS: LazyLock<Vec<Value>> = LazyLock::new(|| {
    let mut cargo = test_support::command_outside_package(env!("CARGO"));
    cargo.args(["build", "--workspace", "--all-features", "--examples", "--message-format=json-render-diagnostics"]);
    let output = cargo.current_dir(env!("CARGO_MANIFEST_DIR")).output().expect("cargo runs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout)
        .lines()
        .filter_map(|line| serde_json::from_str::<Value>(line).ok())
        .filter(|message| message["reason"] == "compiler-artifact")
        .collect()
});

/// The program of an example.
pub(crate) fn example(name: &str) -> &'static Path {
    Path::new(artifact("example", name)["executable"].as_str().expect("a program"))
}

/// The arguments that let rustc compile a user of the library.
pub(crate) fn library_arguments() -> Vec<String> {
    let folders = BTreeSet::from_iter(ARTIFACTS.iter().flat_map(files).filter_map(Path::parent));
    let library = |name| files(artifact("lib", name)).map(move |file| format!("--extern={name}={}", file.display()));
    let libraries = ["venturi", "anyhow", "serde", "thiserror"].into_iter().flat_map(library);
    libraries.chain(folders.iter().map(|folder| format!("-Ldependency={}", folder.display()))).collect()
}

fn artifact(kind: &str, name: &str) -> &'static Value {
    let found = ARTIFACTS.iter().find(|it| it["target"]["kind"][0] == kind && it["target"]["name"] == name);
    found.unwrap_or_else(|| panic!("cargo has built no {kind} named {name}"))
}

fn files(artifact: &Value) -> impl Iterator<Item = &Path> {
    artifact["filenames"].as_array().into_iter().flatten().filter_map(Value::as_str).map(Path::new)
}
