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
    passed: usize,
    failed: Vec<Ended>,
    /// How many tests have given each reason.
    skipped: BTreeMap<String, usize>,
    /// Long tests that [`LONG`] lacks.
    unlisted: Vec<(String, Duration)>,
}

impl Report {
    pub(crate) fn add(&mut self, test: Ended) {
        let result = if test.has_passed { "ok" } else { "FAILED" };
        println!("test {} ({:.1} s) ... {result}", test.name, test.took.as_secs_f64());
        for (_, reason) in test.output.lines().filter_map(|line| line.split_once(SKIPPED)) {
            *self.skipped.entry(reason.to_owned()).or_default() += 1;
        }
        if !test.has_passed {
            // At once, so that nobody has to wait for the other tests.
            println!("{}", test.output);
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
            let from_its_panic = test.output.lines().skip_while(|line| !line.starts_with("---- ")).skip(1);
            for line in from_its_panic.filter(|line| !line.is_empty()).take(4) {
                println!("    {line:.400}");
            }
        }
        println!("scripts/test: {} passed, {} failed", self.passed, self.failed.len());
        self.failed.is_empty()
    }
}
