//! The tables of the service. Each has its cases, and prints their costs in Markdown.

mod buffers;
mod features;
mod mixed;
mod rows;

use super::cases::Case;
use crate::Result;

pub(crate) fn print(arguments: &[String]) -> Result<()> {
    match arguments {
        [table, names @ ..] if table == "features" => features::compare(names),
        [table, names @ ..] if table == "buffers" => buffers::compare(names),
        filters => mixed::compare(filters),
    }
}

pub(super) fn case_named(name: &str) -> Result<Case> {
    let labelled = features::CASES.into_iter().chain(buffers::CASES).map(|line| line.case);
    let case = labelled.chain(mixed::CASES).find(|case| case.name == name);
    Ok(case.ok_or_else(|| format!("there is no case {name:?}"))?)
}

/// A case with a short name for the command line, and its position in a table.
#[derive(Clone, Copy)]
struct Line {
    case: Case,
    label: &'static str,
    /// The name of the case that it is compared with.
    reference: &'static str,
}

/// The cases with these names and their references, or all if there is no name.
fn choose(lines: &[Line], names: &[String]) -> Result<Vec<Case>> {
    let mut wanted = Vec::new();
    for name in names {
        let Some(line) = lines.iter().find(|line| line.case.name == name) else {
            let known = Vec::from_iter(lines.iter().map(|line| line.case.name)).join(", ");
            return Err(format!("there is no case {name:?}, only {known}").into());
        };
        wanted.extend([line.case.name, line.reference]);
    }
    Ok(lines.iter().map(|line| line.case).filter(|case| names.is_empty() || wanted.contains(&case.name)).collect())
}
