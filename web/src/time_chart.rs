//! Charts of run times and waits, drawn here, so that they need no script.

use std::time::{Duration, SystemTime};

use maud::{Markup, html};
use venturi::{Histogram, KindTimings, TimedRuns};

use crate::chart::Period;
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
    /// The duration at the top.
    highest: Duration,
}

impl<'a> TimeChart<'a> {
    pub(crate) fn of(timings: &'a KindTimings, measure: Measure, period: Period) -> Self {
        let highest = timings.parts.iter().filter_map(|part| measure.of(part).p95()).max().unwrap_or_default();
        Self { timings, measure, period, highest: highest.max(Duration::from_millis(1)) }
    }

    /// A chart as wide as the page, with a legend. Each part tells its numbers when the pointer is on it.
    pub(crate) fn large(&self) -> Markup {
        html! {
            figure.chart {
                figcaption {
                    (self.measure.title())
                    span.median { "median" } span.p95 { "p95" } span.start { "workers started" }
                    small { "at most " (length(self.highest)) }
                }
                (self.drawing(&html! { @for part in &self.timings.parts { (self.tooltip(part)) } }))
                p.small { span { (self.period.pick("an hour ago", "a day ago")) } span { "now" } }
            }
        }
    }

    /// A chart for a cell of a table.
    pub(crate) fn lines(&self) -> Markup {
        self.drawing(&html! {})
    }

    fn drawing(&self, on_top: &Markup) -> Markup {
        let words = format!(
            "{} in the last {}: {}",
            self.measure.title(),
            self.period.pick("hour", "day"),
            self.words(&self.timings.whole)
        );
        html! {
            svg.bars.lines viewBox={ "0 0 " (WIDTH) " " (HEIGHT) } preserveAspectRatio="none" role="img" aria-label=(words) {
                path.start d=(self.starts()) {}
                path.p95 d=(self.line(Histogram::p95)) {}
                path.median d=(self.line(Histogram::median)) {}
                (on_top)
            }
        }
    }

    fn words(&self, timing: &TimedRuns) -> String {
        let times = self.measure.of(timing);
        let Some((median, p95)) = times.median().zip(times.p95()) else { return "all runs have failed".to_owned() };
        format!("median {}, p95 {}, {} runs", length(median), length(p95), number(times.count()))
    }

    fn tooltip(&self, part: &TimedRuns) -> Markup {
        html! {
            rect x=(format!("{:.1}", self.x(part.since))) y="0" width=(self.part_width()) height=(HEIGHT) {
                title { (minute(part.since)) ": " (self.words(part)) }
            }
        }
    }

    fn part_width(&self) -> f64 {
        WIDTH / self.period.bars().0 as f64
    }

    fn x(&self, at: SystemTime) -> f64 {
        let seconds = at.duration_since(self.timings.whole.since).unwrap_or_default().as_secs_f64();
        seconds / self.period.bars().1 as f64 * self.part_width()
    }

    /// A level stroke for each part. Those of neighbours are joined, so a time without runs stays empty.
    fn line(&self, quantile: fn(&Histogram) -> Option<Duration>) -> String {
        let (mut path, mut end) = (String::new(), f64::NEG_INFINITY);
        for part in &self.timings.parts {
            let Some(time) = quantile(self.measure.of(part)) else { continue };
            // The margin keeps the whole stroke in sight.
            let (x, y) = (self.x(part.since), HEIGHT - 2.0 - (HEIGHT - 4.0) * time.div_duration_f64(self.highest));
            let pen = if x - end < 1.0 { 'L' } else { 'M' };
            end = x + self.part_width();
            path += &format!("{pen}{x:.0} {y:.0}H{end:.0}");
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

/// Such as `14:05 UTC`.
fn minute(at: SystemTime) -> String {
    let minutes = at.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default().as_secs() / 60;
    format!("{:02}:{:02} UTC", minutes / 60 % 24, minutes % 60)
}

/// How many runs have taken how long, on a logarithmic scale.
pub(crate) fn distribution(run_times: &Histogram) -> Markup {
    let ranges = Vec::from_iter(run_times.ranges());
    let (Some((first, _)), Some((last, _))) = (ranges.first(), ranges.last()) else { return html! {} };
    // The first range begins at 0, which has no logarithm.
    let scale = |time: Duration| time.as_secs_f64().max(0.000_8).ln();
    let x = |time| WIDTH * (scale(time) - scale(first.start)) / (scale(last.end) - scale(first.start));
    let most = ranges.iter().map(|(_, runs)| *runs).max().unwrap_or(1);
    html! {
        figure.chart {
            figcaption { "Runs by their time" small { "at most " (number(most)) } }
            svg.bars viewBox={ "0 0 " (WIDTH) " " (HEIGHT) } preserveAspectRatio="none" role="img" aria-label="Runs by their time" {
                @for (range, runs) in &ranges {
                    @let height = (HEIGHT * *runs as f64 / most as f64).max(2.0);
                    @let [x, y, width, height] = [x(range.start), HEIGHT - height, 0.9 * (x(range.end) - x(range.start)), height];
                    rect.completed x=(format!("{x:.1}")) y=(format!("{y:.1}")) width=(format!("{width:.1}")) height=(format!("{height:.1}")) {
                        title { (length(range.start)) " to " (length(range.end)) ": " (number(*runs)) " runs" }
                    }
                }
            }
            p.small {
                span { (length(first.start)) }
                span { (length(Duration::from_secs_f64(f64::midpoint(scale(first.start), scale(last.end)).exp()))) }
                span { (length(last.end)) }
            }
        }
    }
}
