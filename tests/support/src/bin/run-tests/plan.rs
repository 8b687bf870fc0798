//! Chooses the tests of a run and their order, by the arguments and the files in `tests/schedule/`.

use std::cmp::Reverse;
use std::ffi::OsString;
use std::fs;

use crate::Result;
use crate::listing::Test;

const FULL: &str = "tests/schedule/full.txt";
pub(crate) const LONG: &str = "tests/schedule/long.txt";

/// The arguments of `scripts/test`.
#[derive(Default)]
pub(crate) struct Selection {
    pub(crate) is_full: bool,
    /// The tests of the short tier get a server with odd defaults.
    pub(crate) has_odd_defaults: bool,
    pub(crate) shows_output: bool,
    /// Parts of names. These tests run whatever their tier.
    pub(crate) names: Vec<String>,
    skipped: Vec<String>,
}

impl Selection {
    pub(crate) fn parse(mut arguments: impl Iterator<Item = String>) -> Result<Self> {
        let mut selection = Self::default();
        while let Some(argument) = arguments.next() {
            match argument.as_str() {
                "--full" => (selection.is_full, selection.has_odd_defaults) = (true, true),
                "--odd-defaults" => selection.has_odd_defaults = true,
                "--nocapture" => selection.shows_output = true,
                // `cargo test` needs it before its own `--nocapture`, so people type it.
                "--" => {}
                "--skip" => selection.skipped.push(arguments.next().ok_or("--skip needs a name")?),
                _ => selection.names.push(argument),
            }
        }
        Ok(selection)
    }

    fn includes(&self, test: &str, full_tier: &[String]) -> bool {
        let has_any = |parts: &[String]| parts.iter().any(|part| test.contains(part));
        if has_any(&self.skipped) {
            false
        } else if self.names.is_empty() {
            self.is_full || !has_any(full_tier)
        } else {
            has_any(&self.names)
        }
    }
}

/// What [`LONG`] says about a test. One that it does not list is short, and works.
#[derive(Clone, Copy, Default)]
pub(crate) struct Estimate {
    pub(crate) seconds: u64,
    pub(crate) sleeps: bool,
}

/// The tests that have yet to start, the longest first.
pub(crate) struct Plan {
    tests: Vec<(Test, Estimate)>,
    full_tier: Vec<String>,
}

impl Plan {
    pub(crate) fn new(mut tests: Vec<Test>, selection: &Selection) -> Result<Self> {
        let full_tier = lines_of(FULL)?;
        let estimates = lines_of(LONG)?.iter().map(|line| estimate(line)).collect::<Result<Vec<_>>>()?;
        // A renamed test must not change its tier or its position unnoticed.
        check_names(&tests, full_tier.iter(), FULL)?;
        check_names(&tests, estimates.iter().map(|(name, _)| name), LONG)?;
        check_names(&tests, selection.names.iter().chain(&selection.skipped), "the command")?;

        tests.retain(|test| selection.includes(&test.name, &full_tier));
        if tests.is_empty() {
            return Err("--skip leaves no test".into());
        }
        let with_estimate = |test: Test| {
            let listed = estimates.iter().find(|(name, _)| test.name.contains(name));
            let estimate = listed.map(|(_, estimate)| *estimate).unwrap_or_default();
            (test, estimate)
        };
        let mut planned: Vec<_> = tests.into_iter().map(with_estimate).collect();
        planned.sort_by_key(|(_, estimate)| Reverse(estimate.seconds));
        Ok(Self { tests: planned, full_tier })
    }

    /// Gives each test the environment of its tier.
    pub(crate) fn set_variables(&mut self, short: &[(&str, OsString)], full: &[(&str, OsString)]) {
        for (test, _) in &mut self.tests {
            let is_full = self.full_tier.iter().any(|part| test.name.contains(part));
            test.command.envs(if is_full { full } else { short }.iter().cloned());
        }
    }

    /// Takes the longest test for which `fits` is true.
    pub(crate) fn take(&mut self, fits: impl Fn(Estimate) -> bool) -> Option<(Test, Estimate)> {
        let position = self.tests.iter().position(|(_, estimate)| fits(*estimate))?;
        Some(self.tests.remove(position))
    }
}

/// Without comments and empty lines.
fn lines_of(file: &str) -> Result<Vec<String>> {
    let text = fs::read_to_string(file).map_err(|error| format!("cannot read {file}: {error}"))?;
    let lines = text.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'));
    Ok(lines.map(str::to_owned).collect())
}

fn estimate(line: &str) -> Result<(String, Estimate)> {
    let malformed = || format!("a line of {LONG} has the seconds, `works` or `sleeps`, and a name, unlike {line:?}");
    let [seconds, how @ ("works" | "sleeps"), name] = line.split_whitespace().collect::<Vec<_>>()[..] else {
        return Err(malformed().into());
    };
    let seconds = seconds.parse().map_err(|_| malformed())?;
    Ok((name.to_owned(), Estimate { seconds, sleeps: how == "sleeps" }))
}

fn check_names<'a>(tests: &[Test], mut names: impl Iterator<Item = &'a String>, source: &str) -> Result<()> {
    match names.find(|name| !tests.iter().any(|test| test.name.contains(*name))) {
        Some(name) => Err(format!("{source} has {name:?}, which is in the name of no test that is not ignored").into()),
        None => Ok(()),
    }
}
