//! The measurements of a soak, and their table.

use std::fmt::{Display, Formatter};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::SAMPLE;
use crate::report::{grouped, median};

/// The samples of a minute.
const MINUTE: usize = 60 / SAMPLE;

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Phase {
    Clean,
    Held,
    Recovering,
}

/// The jobs that have started since the last sample.
#[derive(Serialize, Deserialize)]
pub(super) struct Sample {
    pub(super) second: usize,
    pub(super) phase: Phase,
    pub(super) backlog: usize,
    pub(super) p99: Duration,
    /// The memory of the whole process.
    megabytes: u64,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Series {
    pub(super) label: String,
    pub(super) samples: Vec<Sample>,
}

impl Sample {
    pub(super) fn new(second: usize, phase: Phase, backlog: usize, mut waits: Vec<Duration>) -> Self {
        waits.sort();
        // If no job has started, some have waited for the whole time.
        let p99 = waits.get(waits.len() * 99 / 100).copied().unwrap_or(Duration::from_secs(SAMPLE as u64));
        Self { second, phase, backlog, p99, megabytes: resident_kilobytes().unwrap_or_default() / 1_000 }
    }

    pub(super) fn milliseconds(&self) -> f64 {
        self.p99.as_secs_f64() * 1e3
    }
}

impl Display for Sample {
    fn fmt(&self, f: &mut Formatter<'_>) -> std::fmt::Result {
        let Self { second, phase, backlog, p99, megabytes } = self;
        write!(f, "{second} s, {phase:?}, p99 {p99:.0?}, backlog {backlog}, {megabytes} MB")
    }
}

pub(super) fn resident_kilobytes() -> Option<u64> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    status.lines().find_map(|line| line.strip_prefix("VmRSS:"))?.split_whitespace().next()?.parse().ok()
}

pub(super) fn table(all: &[Series]) -> String {
    let head = "| queue | held for | p99 before | in its last minute | highest | afterwards | largest backlog | memory |\n\
                |---|--:|--:|--:|--:|--:|--:|--:|";
    all.iter().fold(head.to_owned(), |table, series| format!("{table}\n{}", series.row()))
}

impl Series {
    fn of(&self, phase: Phase) -> Vec<&Sample> {
        self.samples.iter().filter(|it| it.phase == phase).collect()
    }

    fn row(&self) -> String {
        let [clean, held, recovering] = [Phase::Clean, Phase::Held, Phase::Recovering].map(|phase| self.of(phase));
        let last = |samples: &[&Sample], most: usize| {
            grouped(median(&Vec::from_iter(samples.iter().rev().take(most).map(|it| it.milliseconds()))))
        };
        let highest = grouped(held.iter().map(|it| it.milliseconds()).fold(0.0, f64::max));
        let backlog = grouped(held.iter().map(|it| it.backlog as f64).fold(0.0, f64::max));
        let memory = |samples: &[&Sample]| samples.last().map_or(0, |it| it.megabytes);
        format!(
            "| {} | {:.0} min | {} ms | {} ms | {highest} ms | {} ms | {backlog} | {} to {} MB |",
            self.label,
            held.len() as f64 / MINUTE as f64,
            last(&clean, MINUTE),
            last(&held, MINUTE),
            last(&recovering, MINUTE / 2),
            memory(&clean),
            memory(&held),
        )
    }
}
