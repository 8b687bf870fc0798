//! Charts of the last hour or day, drawn here, so that they need no script.

use std::time::{Duration, SystemTime};

use maud::{Markup, html};
use venturi::Throughput;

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
const HEIGHT: u64 = 100;

/// The smallest height of runs that failed, because a few of them matter among thousands.
const VISIBLE: u64 = 4;

/// The runs that ended in the time of one bar.
#[derive(Clone, Copy, Default)]
struct Bar {
    completed: u64,
    retried: u64,
    dead: u64,
}

impl Bar {
    fn all(self) -> u64 {
        self.completed + self.retried + self.dead
    }

    fn and(self, it: &Throughput) -> Self {
        Self { completed: self.completed + it.completed, retried: self.retried + it.retried, dead: self.dead + it.dead }
    }
}

/// The bars before `now`, oldest first.
pub(crate) struct Chart(Vec<Bar>, Period);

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
        Self(bars, period)
    }

    fn highest(&self) -> u64 {
        self.0.iter().map(|bar| bar.all()).max().unwrap_or_default()
    }

    /// The sentence for those who can't see the chart.
    fn words(&self) -> String {
        let sum = |of: fn(&Bar) -> u64| number(self.0.iter().map(of).sum());
        let (completed, retried, dead) = (sum(|it| it.completed), sum(|it| it.retried), sum(|it| it.dead));
        format!(
            "Runs in the last {}: {completed} completed, {retried} retried, {dead} dead",
            self.1.pick("hour", "day")
        )
    }

    /// A chart as wide as the page, with a legend.
    pub(crate) fn large(&self) -> Markup {
        html! {
            figure.chart {
                figcaption {
                    (self.1.pick("Runs per minute", "Runs per half hour"))
                    span.completed { "completed" } span.retried { "retried" } span.dead { "dead" }
                    small { "at most " (number(self.highest())) }
                }
                (self.bars())
                p.small {
                    span { (self.1.pick("an hour ago", "a day ago")) }
                    a href=(self.1.pick("overview?period=day", "overview")) { "Show the last " (self.1.pick("day", "hour")) }
                    span { "now" }
                }
            }
        }
    }

    /// A chart for a cell of a table.
    pub(crate) fn bars(&self) -> Markup {
        let highest = self.highest().max(1);
        let width = self.0.len() * 10;
        html! {
            svg.bars viewBox={ "0 0 " (width) " " (HEIGHT) } preserveAspectRatio="none" role="img" aria-label=(self.words()) {
                @for (nth, runs) in self.0.iter().enumerate().filter(|(_, runs)| runs.all() > 0) {
                    (bar(nth * 10, *runs, highest))
                }
            }
        }
    }
}

/// The parts of a bar stand on each other, the dead runs below.
fn bar(x: usize, runs: Bar, highest: u64) -> Markup {
    let height = |runs: u64, least: u64| if runs == 0 { 0 } else { (runs * HEIGHT / highest).max(least) };
    let (dead, retried) = (height(runs.dead, VISIBLE), height(runs.retried, VISIBLE));
    let part = |class: &str, below: u64, height: u64| {
        let y = HEIGHT.saturating_sub(below + height);
        html! { @if height > 0 { rect class=(class) x=(x) y=(y) width="8" height=(height) {} } }
    };
    html! {
        (part("dead", 0, dead))
        (part("retried", dead, retried))
        (part("completed", dead + retried, height(runs.completed, 1)))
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
