//! Prints each test as it ends, and a summary.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::plan::{Estimate, LONG};

/// A test that takes longer, and starts last, keeps the whole run waiting.
const LONGEST_UNLISTED: Duration = Duration::from_secs(10);

/// A test that lacks a program prints this, and then the reason.
const SKIPPED: &str = "skipped: ";

pub(crate) struct Ended {
    pub(crate) name: String,
    pub(crate) estimate: Estimate,
    pub(crate) took: Duration,
    pub(crate) has_passed: bool,
    pub(crate) output: String,
}

#[derive(Default)]
pub(crate) struct Report {
    /// Also that of the tests that pass.
    shows_output: bool,
    passed: usize,
    failed: Vec<Ended>,
    /// How many tests have given each reason.
    skipped: BTreeMap<String, usize>,
    /// Long tests that [`LONG`] lacks.
    unlisted: Vec<(String, Duration)>,
}

impl Report {
    pub(crate) fn new(shows_output: bool) -> Self {
        Self { shows_output, ..Self::default() }
    }

    pub(crate) fn add(&mut self, test: Ended) {
        let result = if test.has_passed { "ok" } else { "FAILED" };
        println!("test {} ({:.1} s) ... {result}", test.name, test.took.as_secs_f64());
        for (_, reason) in test.output.lines().filter_map(|line| line.split_once(SKIPPED)) {
            *self.skipped.entry(reason.to_owned()).or_default() += 1;
        }
        if self.shows_output || !test.has_passed {
            // At once, so that nobody has to wait for the other tests.
            println!("{}", test.output);
        }
        if !test.has_passed {
            self.failed.push(test);
            return;
        }
        self.passed += 1;
        if test.estimate.seconds == 0 && test.took > LONGEST_UNLISTED {
            self.unlisted.push((test.name, test.took));
        }
    }

    /// Returns true if all tests have passed.
    pub(crate) fn conclude(self) -> bool {
        println!();
        for (name, took) in &self.unlisted {
            println!("took {} s, and is not in {LONG}: {name}", took.as_secs());
        }
        for (reason, tests) in &self.skipped {
            println!("{tests} {SKIPPED}{reason}");
        }
        for test in &self.failed {
            println!("FAILED: {}", test.name);
            // Its whole output may be thousands of lines further up.
            let lines: Vec<&str> = test.output.lines().collect();
            // Without a panic, the last line says how its process has ended.
            let panic = lines.iter().rposition(|line| line.contains(" panicked at ") || line.starts_with("Error: "));
            for line in lines.iter().skip(panic.unwrap_or(lines.len().saturating_sub(1))).take(2) {
                println!("    {line:.400}");
            }
        }
        println!("scripts/test: {} passed, {} failed", self.passed, self.failed.len());
        self.failed.is_empty()
    }
}
