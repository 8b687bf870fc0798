//! Charts of run times and waits, drawn here, so that they need no script.

use std::time::{Duration, SystemTime};

use maud::{Html, html};
use venturi::{Histogram, KindTimings, TimedRuns};

use crate::chart::Period;
use crate::plot::{Plot, Scale, TimeAxis, Values};
use crate::text::{length, number};

/// The size of a drawing in its own units. The style sheet decides how large it is shown.
const WIDTH: f64 = 600.0;
const HEIGHT: f64 = 100.0;

#[derive(Clone, Copy)]
pub(crate) enum Measure {
    RunTime,
    Wait,
}

impl Measure {
    fn of(self, timing: &TimedRuns) -> &Histogram {
        match self {
            Self::RunTime => &timing.run_times,
            Self::Wait => &timing.waits,
        }
    }

    fn id(self) -> &'static str {
        match self {
            Self::RunTime => "run-time",
            Self::Wait => "wait",
        }
    }

    fn title(self) -> &'static str {
        match self {
            Self::RunTime => "Run time",
            Self::Wait => "Wait",
        }
    }
}

/// The median and the p95 of one kind over time.
pub(crate) struct TimeChart<'a> {
    timings: &'a KindTimings,
    measure: Measure,
    period: Period,
    /// The highest p95.
    highest: Duration,
}

impl<'a> TimeChart<'a> {
    pub(crate) fn of(timings: &'a KindTimings, measure: Measure, period: Period) -> Self {
        let highest = timings.parts.iter().filter_map(|part| measure.of(part).p95()).max().unwrap_or_default();
        Self { timings, measure, period, highest: highest.max(Duration::from_millis(1)) }
    }

    /// A chart as wide as the page, with a legend and axes.
    pub(crate) fn large(&self) -> Html {
        let scale = Scale::of_times(self.highest);
        let axis = TimeAxis::since(self.period, self.timings.whole.since);
        let caption = html! {
            strong { (self.measure.title()) }
            span.median { "median" } span.p95 { "p95" } span.start { "workers started" }
            small { "Times in UTC" }
        };
        let drawing = self.drawing(Duration::from_millis(scale.top()));
        let columns = (0..self.period.bars().0).map(|column| self.values(axis, column)).collect();
        Plot { id: self.measure.id(), caption, scale, ticks: axis.ticks(), drawing, columns }.figure()
    }

    /// A chart for a cell of a table.
    pub(crate) fn lines(&self) -> Html {
        self.drawing(self.highest)
    }

    fn drawing(&self, top: Duration) -> Html {
        let words = format!(
            "{} in the last {}: {}",
            self.measure.title(),
            self.period.pick("hour", "day"),
            self.words(&self.timings.whole)
        );
        html! {
            svg.bars.lines viewBox={ "0 0 " (WIDTH) " " (HEIGHT) } preserveAspectRatio="none" role="img" aria-label=(words) {
                path.start d=(self.starts()) {}
                path.p95 d=(self.line(Histogram::p95, top)) {}
                path.median d=(self.line(Histogram::median, top)) {}
            }
        }
    }

    fn words(&self, timing: &TimedRuns) -> String {
        let times = self.measure.of(timing);
        let Some((median, p95)) = times.median().zip(times.p95()) else { return "all runs have failed".to_owned() };
        format!("median {}, p95 {}, {} runs", length(median), length(p95), number(times.count()))
    }

    fn values(&self, axis: TimeAxis, column: usize) -> Option<Values> {
        let part = self.timings.parts.iter().find(|part| axis.column_of(part.since) == Some(column))?;
        let times = self.measure.of(part);
        let lines = match times.median().zip(times.p95()) {
            Some((median, p95)) => {
                vec![("median", length(median)), ("p95", length(p95)), ("runs", number(times.count()))]
            }
            None => vec![("failed", number(part.waits.count()))],
        };
        Some(axis.values(column, lines))
    }

    fn part_width(&self) -> f64 {
        WIDTH / self.period.bars().0 as f64
    }

    fn x(&self, at: SystemTime) -> f64 {
        let seconds = at.duration_since(self.timings.whole.since).unwrap_or_default().as_secs_f64();
        seconds / self.period.bars().1 as f64 * self.part_width()
    }

    /// A level stroke for each part. Those of neighbours are joined, so a time without runs stays empty.
    fn line(&self, quantile: fn(&Histogram) -> Option<Duration>, top: Duration) -> String {
        let (mut path, mut end) = (String::new(), f64::NEG_INFINITY);
        for part in &self.timings.parts {
            let Some(time) = quantile(self.measure.of(part)) else { continue };
            let x = self.x(part.since);
            let y = HEIGHT - HEIGHT * time.div_duration_f64(top);
            let pen = if x - end < 1.0 { 'L' } else { 'M' };
            end = x + self.part_width();
            path += &format!("{pen}{x:.0} {y:.1}H{end:.0}");
        }
        path
    }

    fn starts(&self) -> String {
        let mut marks = Vec::from_iter(
            self.timings.worker_starts.iter().map(|at| format!("M{:.0} 0V{HEIGHT}", self.x(*at).max(1.0))),
        );
        marks.dedup();
        marks.concat()
    }
}
