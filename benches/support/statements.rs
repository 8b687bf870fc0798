//! The library's own statements, for benches that send them without a worker.

use std::path::Path;
use std::process::Stdio;

use super::Result;

/// The statement with this name, as it is sent to this schema.
pub(crate) fn text(name: &str, schema: &str) -> Result<String> {
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("scripts/tools/print-sql");
    let printed = test_support::command_outside_package(script).arg(name).stderr(Stdio::inherit()).output()?;
    if !printed.status.success() {
        return Err(format!("scripts/tools/print-sql {name} has failed").into());
    }
    Ok(String::from_utf8(printed.stdout)?.replace("\"venturi\"", schema))
}
