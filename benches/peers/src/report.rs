//! Medians, ratios and the table.

use std::fmt::{Display, Formatter};
use std::time::Duration;

use crate::measure::Drained;
use crate::queues::Contender;

const HEAD: [&str; 2] = [
    "| queue | settings | completed jobs | jobs/s | slowest to fastest | jobs/s ÷ the first row \
     | server CPU, µs | worker CPU, µs |",
    "|---|---|---|--:|--:|--:|--:|--:|",
];
const IDLE_HEAD: [&str; 2] = [" enqueued/s | wait p50 | wait p99 |", "--:|--:|--:|"];

pub(crate) struct Report {
    /// The first one is the reference.
    pub(crate) rows: Vec<Row>,
}

/// The measurements of one contender, from each round.
pub(crate) struct Row {
    pub(crate) name: &'static str,
    pub(crate) settings: &'static str,
    pub(crate) completed: &'static str,
    pub(crate) drains: Vec<Drained>,
    pub(crate) calls_per_second: Vec<f64>,
    pub(crate) waits: Vec<Duration>,
}

impl Report {
    pub(crate) fn new(contenders: &[Contender]) -> Self {
        let row = |of: &Contender| Row {
            name: of.name,
            settings: of.settings,
            completed: of.completed,
            drains: Vec::new(),
            calls_per_second: Vec::new(),
            waits: Vec::new(),
        };
        Self { rows: contenders.iter().map(row).collect() }
    }
}

impl Display for Report {
    fn fmt(&self, f: &mut Formatter<'_>) -> std::fmt::Result {
        let reference = &self.rows[0];
        let idle_head = if reference.calls_per_second.is_empty() { ["", ""] } else { IDLE_HEAD };
        writeln!(f, "{}{}\n{}{}", HEAD[0], idle_head[0], HEAD[1], idle_head[1])?;
        for row in &self.rows {
            let (Row { name, settings, completed, .. }, rates) = (row, &row.jobs_per_second());
            let [jobs, slowest, fastest] = [
                median(rates),
                rates.iter().copied().fold(f64::MAX, f64::min),
                rates.iter().copied().fold(0.0, f64::max),
            ]
            .map(grouped);
            let ratio = median_ratio(rates, &reference.jobs_per_second());
            write!(f, "| {name} | {settings} | {completed} | {jobs} | {slowest} to {fastest} | {ratio:.2} |")?;
            let median_of = |part: fn(&Drained) -> f64| median(&Vec::from_iter(row.drains.iter().map(part)));
            write!(f, " {:.0} | {:.0} |", median_of(|it| it.server_us), median_of(|it| it.worker_us))?;
            if !row.calls_per_second.is_empty() {
                write!(f, " {} | {} | {} |", grouped(median(&row.calls_per_second)), row.wait(0.5), row.wait(0.99))?;
            }
            writeln!(f)?;
        }
        Ok(())
    }
}

impl Row {
    pub(crate) fn jobs_per_second(&self) -> Vec<f64> {
        self.drains.iter().map(|it| it.jobs_per_second).collect()
    }

    /// The wait that this part of all jobs did not exceed.
    fn wait(&self, part: f64) -> String {
        let mut waits = self.waits.clone();
        waits.sort();
        let at = (waits.len() as f64 * part).ceil() as usize;
        waits.get(at.saturating_sub(1)).map_or("–".into(), |wait| format!("{:.1} ms", wait.as_secs_f64() * 1e3))
    }
}

pub(crate) fn median(figures: &[f64]) -> f64 {
    let mut figures = figures.to_vec();
    figures.sort_by(f64::total_cmp);
    f64::midpoint(figures[figures.len() / 2], figures[(figures.len() - 1) / 2])
}

/// The median of the ratios within each round.
fn median_ratio(ours: &[f64], theirs: &[f64]) -> f64 {
    median(&ours.iter().zip(theirs).map(|(ours, theirs)| ours / theirs).collect::<Vec<_>>())
}

/// Three digits are meant, the others are chance: 12,300.
pub(crate) fn grouped(figure: f64) -> String {
    let unit = 10_f64.powf(figure.log10().floor() - 2.0).max(1.0);
    let digits = format!("{:.0}", (figure / unit).round() * unit);
    let groups: Vec<_> = digits.as_bytes().rchunks(3).rev().map(String::from_utf8_lossy).collect();
    groups.join(",")
}

/// The value at this part of the sorted ones.
pub(crate) fn quantile(values: impl IntoIterator<Item = f64>, part: f64) -> f64 {
    let mut values = Vec::from_iter(values);
    values.sort_by(f64::total_cmp);
    values.get((values.len() as f64 * part) as usize).or(values.last()).copied().unwrap_or(f64::NAN)
}

/// The median, the least and the most.
pub(crate) fn with_spread(values: impl IntoIterator<Item = f64> + Clone) -> String {
    let [median, least, most] = [0.5, 0.0, 1.0].map(|part| quantile(values.clone(), part));
    format!("{median:.2} ({least:.2} to {most:.2})")
}
