//! Charts of the last hour or day, drawn here, so that they need no script.

use std::time::{Duration, SystemTime};

use maud::{Html, html};
use venturi::Throughput;

use crate::plot::{Plot, Scale, TimeAxis};
use crate::text::number;

/// The time that a chart shows.
#[derive(Clone, Copy, Default, PartialEq, Eq, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Period {
    #[default]
    Hour,
    Day,
}

impl Period {
    /// The number of bars, and the seconds of each.
    pub(crate) fn bars(self) -> (usize, u64) {
        if self == Self::Hour { (60, 60) } else { (48, 1_800) }
    }

    pub(crate) fn pick(self, of_hour: &'static str, of_day: &'static str) -> &'static str {
        if self == Self::Hour { of_hour } else { of_day }
    }
}

/// The height of the drawing in its own units. The style sheet decides how large it is shown.
const HEIGHT: f64 = 100.0;

/// The smallest height of runs that failed, because a few of them matter among thousands.
const VISIBLE: f64 = 2.0;

/// The runs that ended in the time of one bar.
#[derive(Clone, Copy, Default)]
struct Bar {
    completed: u64,
    paused: u64,
    retried: u64,
    dead: u64,
}

impl Bar {
    fn all(self) -> u64 {
        self.completed + self.paused + self.retried + self.dead
    }

    fn lines(self) -> Vec<(&'static str, String)> {
        vec![
            ("completed", number(self.completed)),
            ("paused", number(self.paused)),
            ("retried", number(self.retried)),
            ("dead", number(self.dead)),
        ]
    }

    fn and(self, it: &Throughput) -> Self {
        Self {
            completed: self.completed + it.completed,
            paused: self.paused + it.paused,
            retried: self.retried + it.retried,
            dead: self.dead + it.dead,
        }
    }
}

/// The bars before `now`, oldest first.
pub(crate) struct Chart {
    bars: Vec<Bar>,
    period: Period,
    axis: TimeAxis,
}

impl Chart {
    pub(crate) fn of<'a>(period: Period, now: SystemTime, runs: impl IntoIterator<Item = &'a Throughput>) -> Self {
        let (count, seconds) = period.bars();
        let mut bars = vec![Bar::default(); count];
        for it in runs {
            // Two questions to the server come one after the other, so a minute may have begun between them.
            let ago = now.duration_since(it.minute).unwrap_or(Duration::ZERO).as_secs() / seconds;
            let index = usize::try_from(ago).ok().and_then(|ago| (count - 1).checked_sub(ago));
            if let Some(bar) = index.and_then(|index| bars.get_mut(index)) {
                *bar = bar.and(it);
            }
        }
        Self { bars, period, axis: TimeAxis::until(period, now) }
    }

    fn highest(&self) -> u64 {
        self.bars.iter().map(|bar| bar.all()).max().unwrap_or_default()
    }

    /// The sentence for those who can't see the chart.
    fn words(&self) -> String {
        let sum = |of: fn(&Bar) -> u64| number(self.bars.iter().map(of).sum());
        let (completed, paused) = (sum(|it| it.completed), sum(|it| it.paused));
        let (retried, dead) = (sum(|it| it.retried), sum(|it| it.dead));
        format!(
            "Runs in the last {}: {completed} completed, {paused} paused, {retried} retried, {dead} dead",
            self.period.pick("hour", "day")
        )
    }

    /// A chart as wide as the page, with a legend and axes.
    pub(crate) fn large(&self) -> Html {
        let scale = Scale::of_numbers(self.highest());
        let values = |(nth, bar): (usize, &Bar)| (bar.all() > 0).then(|| self.axis.values(nth, bar.lines()));
        let plot = Plot {
            id: "runs",
            caption: self.caption(),
            drawing: self.drawing(scale.top(), VISIBLE),
            scale,
            ticks: self.axis.ticks(),
            columns: self.bars.iter().enumerate().map(values).collect(),
        };
        plot.figure()
    }

    /// A chart for a cell of a table. It is so low that failed runs need twice their least height.
    pub(crate) fn bars(&self) -> Html {
        self.drawing(self.highest().max(1), 2.0 * VISIBLE)
    }

    fn caption(&self) -> Html {
        let period = self.period;
        html! {
            strong { (period.pick("Runs per minute", "Runs per half hour")) }
            span.completed { "completed" }
            span.paused title="The job sleeps, or waits for a signal or for children" { "paused" }
            span.retried title="The run or one of its steps has failed, and has another attempt" { "retried" }
            span.dead { "dead" }
            small {
                "Without cancelled and lost runs · Times in UTC · "
                a href=(period.pick("overview?period=day", "overview")) { "Show the last " (period.pick("day", "hour")) }
            }
        }
    }

    fn drawing(&self, top: u64, visible: f64) -> Html {
        let width = self.bars.len() * 10;
        html! {
            svg.bars viewBox={ "0 0 " (width) " " (HEIGHT) } preserveAspectRatio="none" role="img" aria-label=(self.words()) {
                @for (nth, runs) in self.bars.iter().enumerate().filter(|(_, runs)| runs.all() > 0) {
                    (bar(nth * 10 + 1, *runs, top, visible))
                }
            }
        }
    }
}

/// The parts of a bar stand on each other, the dead runs below. The completed ones give way to
/// parts that are raised to be visible, so that the top of the bar is true to the axis.
fn bar(x: usize, runs: Bar, top: u64, visible: f64) -> Html {
    let height = |runs: u64| runs as f64 * HEIGHT / top as f64;
    let raised = |runs: u64, height: f64, least: f64| if runs == 0 { 0.0 } else { height.max(least) };
    let dead = raised(runs.dead, height(runs.dead), visible);
    let retried = raised(runs.retried, height(runs.retried), visible);
    let paused = height(runs.paused);
    let completed = raised(runs.completed, height(runs.all()) - dead - retried - paused, 1.0);
    let part = |class: &str, below: f64, height: f64| {
        let y = (HEIGHT - below - height).max(0.0);
        html! { @if height > 0.0 { rect class=(class) x=(x) y=(format!("{y:.1}")) width="8" height=(format!("{height:.1}")) {} } }
    };
    html! {
        (part("dead", 0.0, dead))
        (part("retried", dead, retried))
        (part("paused", dead + retried, paused))
        (part("completed", dead + retried + paused, completed))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_empty_hour_has_no_bars() {
        let chart = Chart::of(Period::Hour, SystemTime::UNIX_EPOCH, []).large().into_string();
        assert!(!chart.contains("<rect") && chart.contains("0 completed"), "{chart}");
    }
}
