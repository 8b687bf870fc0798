//! Finds the tests of the programs that cargo has built.

use std::collections::BTreeSet;
use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use serde_json::Value;
use test_support::command_outside_package;

use crate::Result;

/// As in `scripts/test`. Other packages or features would build the dependencies again.
const CARGO_TEST: [&str; 3] = ["test", "--workspace", "--all-features"];

pub(crate) struct Test {
    /// The name of its program, and then its own: `it::features::keys::…`.
    pub(crate) name: String,
    pub(crate) command: Command,
}

/// All tests that are not marked with `#[ignore]`. The doctests count as one, because rustdoc
/// compiles and runs them together.
pub(crate) fn all_tests() -> Result<Vec<Test>> {
    let mut doctests = cargo_test();
    doctests.args(["--doc", "--no-fail-fast"]);
    let mut tests = vec![Test { name: "doctests".to_owned(), command: doctests }];
    for program in programs()? {
        let ignored = program.list(&["--ignored"])?;
        tests.extend(program.list(&[])?.difference(&ignored).map(|name| program.test(name)));
    }
    Ok(tests)
}

struct Program {
    name: String,
    file: PathBuf,
    package: PathBuf,
    libraries: OsString,
}

impl Program {
    fn list(&self, options: &[&str]) -> Result<BTreeSet<String>> {
        let listed = output(self.command().args(["--list", "--format=terse"]).args(options))?;
        Ok(listed.lines().filter_map(|line| line.strip_suffix(": test")).map(str::to_owned).collect())
    }

    fn test(&self, name: &str) -> Test {
        let mut command = self.command();
        command.args([name, "--exact"]);
        Test { name: format!("{}::{name}", self.name), command }
    }

    /// Starts it as `cargo test` does.
    fn command(&self) -> Command {
        let mut command = command_outside_package(&self.file);
        command.current_dir(&self.package).env("LD_LIBRARY_PATH", &self.libraries);
        command
    }
}

fn programs() -> Result<Vec<Program>> {
    let libraries = library_path()?;
    let program = |message: Value| {
        Some(Program {
            name: message["target"]["name"].as_str()?.to_owned(),
            file: message["executable"].as_str()?.into(),
            package: Path::new(message["manifest_path"].as_str()?).parent()?.to_owned(),
            libraries: libraries.clone(),
        })
    };
    let built = output(cargo_test().args(["--no-run", "--quiet", "--message-format=json-render-diagnostics"]))?;
    let messages = built.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
    Ok(messages.filter(|message| message["profile"]["test"] == true).filter_map(program).collect())
}

/// The tests of a macro load the standard library when they start.
fn library_path() -> Result<OsString> {
    let rustc = env::var_os("RUSTC").unwrap_or_else(|| "rustc".into());
    let standard = output(Command::new(rustc).args(["--print", "target-libdir"]))?;
    let inherited = env::var_os("LD_LIBRARY_PATH");
    let inherited = inherited.iter().flat_map(env::split_paths);
    Ok(env::join_paths(inherited.chain([standard.trim_end().into()]))?)
}

fn cargo_test() -> Command {
    let mut cargo = command_outside_package("cargo");
    cargo.args(CARGO_TEST);
    cargo
}

fn output(command: &mut Command) -> Result<String> {
    let output = command.stderr(Stdio::inherit()).output()?;
    if !output.status.success() {
        return Err(format!("{command:?} has failed").into());
    }
    Ok(String::from_utf8(output.stdout)?)
}
