//! The frame of a large chart: its axes, and the values that the pointer or the focus brings up.
//!
//! The policy forbids inline styles. So values are placed by columns of equal width, and ticks by
//! attributes of SVG.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use maud::{Html, html};

use crate::chart::Period;
use crate::text::{age, length, number};

/// More steps would crowd the value axis.
const STEPS: u64 = 4;

/// The round durations from a second to half a day, in seconds.
const ROUND_SECONDS: [u64; 17] =
    [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1_800, 3_600, 7_200, 10_800, 21_600, 43_200];

pub(crate) struct Plot {
    /// Unique on its page.
    pub(crate) id: &'static str,
    pub(crate) caption: Html,
    pub(crate) scale: Scale,
    pub(crate) ticks: Vec<Tick>,
    pub(crate) drawing: Html,
    /// From left to right. `None` stands for a column without values.
    pub(crate) columns: Vec<Option<Values>>,
}

/// A value axis that begins at 0.
pub(crate) struct Scale {
    step: u64,
    steps: u64,
    label: fn(u64) -> String,
}

/// A mark on the lower axis.
pub(crate) struct Tick {
    /// From 0 at the left to 1 at the right.
    pub(crate) position: f64,
    pub(crate) label: String,
}

/// What one column tells.
pub(crate) struct Values {
    /// It stays while the column moves, so that a refresh can give it the focus again.
    pub(crate) key: u64,
    pub(crate) title: String,
    /// Each has a name, which is also its class, and a value.
    pub(crate) lines: Vec<(&'static str, String)>,
}

/// The times of the columns of a chart.
#[derive(Clone, Copy)]
pub(crate) struct TimeAxis {
    period: Period,
    /// The beginning of the first column, in seconds since 1970.
    since: u64,
}

impl Plot {
    pub(crate) fn figure(&self) -> Html {
        html! {
            figure.chart id=(self.id) {
                figcaption { (self.caption) }
                a.skip href={ "#" (self.id) "-end" } { "Skip the chart" }
                div.plot {
                    div.scale aria-hidden="true" { @for label in self.scale.labels() { span { (label) } } }
                    div.area {
                        (self.grid())
                        (self.drawing)
                        div.columns { @for (nth, values) in self.columns.iter().enumerate() { (self.column(nth, values.as_ref())) } }
                    }
                    svg.ticks id={ (self.id) "-end" } aria-hidden="true" {
                        @for tick in &self.ticks {
                            @let x = percent(tick.position);
                            line x1=(x) x2=(x) y1="0" y2="4" {}
                            text x=(x) y="17" { (tick.label) }
                        }
                    }
                }
            }
        }
    }

    fn grid(&self) -> Html {
        html! {
            svg.grid aria-hidden="true" {
                @for step in 0..self.scale.steps {
                    @let y = percent(step as f64 / self.scale.steps as f64);
                    line x1="0" x2="100%" y1=(y) y2=(y) {}
                }
            }
        }
    }

    fn column(&self, nth: usize, values: Option<&Values>) -> Html {
        let Some(values) = values else { return html! { div {} } };
        html! {
            div.late[nth * 2 >= self.columns.len()] id={ (self.id) "-" (values.key) } tabindex="0" role="img" aria-label=(values.words()) {
                div.values {
                    strong { (values.title) }
                    @for (name, value) in &values.lines { span class=(name) { (name) " " b { (value) } } }
                }
            }
        }
    }
}

impl Values {
    fn words(&self) -> String {
        let lines = Vec::from_iter(self.lines.iter().map(|(name, value)| format!("{name} {value}")));
        format!("{}: {}", self.title, lines.join(", "))
    }
}

impl Scale {
    pub(crate) fn of_numbers(highest: u64) -> Self {
        Self::new(highest, round_numbers(), number)
    }

    /// Its unit is the millisecond.
    pub(crate) fn of_times(highest: Duration) -> Self {
        let highest = u64::try_from(highest.as_micros().div_ceil(1_000)).unwrap_or(u64::MAX);
        Self::new(highest, round_milliseconds(), round_time)
    }

    pub(crate) fn top(&self) -> u64 {
        self.step.saturating_mul(self.steps)
    }

    fn new(highest: u64, mut round: impl Iterator<Item = u64>, label: fn(u64) -> String) -> Self {
        let step = round.find(|step| *step >= highest.div_ceil(STEPS)).unwrap_or(u64::MAX);
        Self { step, steps: highest.div_ceil(step).max(1), label }
    }

    /// From the top down.
    fn labels(&self) -> impl Iterator<Item = String> {
        (0..=self.steps).rev().map(|nth| (self.label)(self.step.saturating_mul(nth)))
    }
}

impl TimeAxis {
    pub(crate) fn since(period: Period, since: SystemTime) -> Self {
        Self { period, since: seconds(since) }
    }

    /// Its last column has this instant.
    pub(crate) fn until(period: Period, now: SystemTime) -> Self {
        let (columns, each) = period.bars();
        Self { period, since: (seconds(now) / each).saturating_sub(columns as u64 - 1) * each }
    }

    /// Six of them fit a phone.
    pub(crate) fn ticks(self) -> Vec<Tick> {
        let (columns, each) = self.period.bars();
        let whole = columns as u64 * each;
        let step = whole / 6;
        let times = (0..6).map(|nth| self.since.next_multiple_of(step) + nth * step);
        times.map(|at| Tick { position: (at - self.since) as f64 / whole as f64, label: clock(at) }).collect()
    }

    pub(crate) fn values(self, column: usize, lines: Vec<(&'static str, String)>) -> Values {
        let began = self.since + column as u64 * self.period.bars().1;
        let title = match self.period {
            Period::Hour => format!("{} UTC", clock(began)),
            Period::Day => format!("{}–{} UTC", clock(began), clock(began + self.period.bars().1)),
        };
        Values { key: began, title, lines }
    }

    pub(crate) fn column_of(self, at: SystemTime) -> Option<usize> {
        usize::try_from(seconds(at).checked_sub(self.since)? / self.period.bars().1).ok()
    }
}

/// 1, 2, 5, 10, 20 and so on.
fn round_numbers() -> impl Iterator<Item = u64> {
    (0..19).flat_map(|power| [1, 2, 5].map(|digit| digit * 10_u64.pow(power)))
}

pub(crate) fn round_milliseconds() -> impl Iterator<Item = u64> {
    let days = round_numbers().map_while(|days| days.checked_mul(86_400_000));
    round_numbers().take_while(|it| *it < 1_000).chain(ROUND_SECONDS.map(|seconds| seconds * 1_000)).chain(days)
}

pub(crate) fn round_time(milliseconds: u64) -> String {
    let time = Duration::from_millis(milliseconds);
    match milliseconds {
        0 => "0".to_owned(),
        _ if time.subsec_millis() == 0 => age(time),
        _ => length(time),
    }
}

fn seconds(at: SystemTime) -> u64 {
    at.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs()
}

/// Such as `14:05`, in UTC.
fn clock(seconds: u64) -> String {
    format!("{:02}:{:02}", seconds / 3_600 % 24, seconds / 60 % 60)
}

fn percent(part: f64) -> String {
    format!("{:.2}%", part * 100.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_scale_has_round_steps_that_reach_the_highest_value() {
        let labels = |scale: Scale| Vec::from_iter(scale.labels()).join(" | ");
        assert_eq!(labels(Scale::of_numbers(0)), "1 | 0");
        assert_eq!(labels(Scale::of_numbers(1_234)), "1,500 | 1,000 | 500 | 0");
        assert_eq!(labels(Scale::of_times(Duration::from_millis(1_200))), "1.5s | 1s | 500ms | 0");
        assert_eq!(labels(Scale::of_times(Duration::from_secs(80))), "1m 30s | 1m | 30s | 0");
        assert_eq!(Scale::of_numbers(u64::MAX).top(), u64::MAX);
    }

    #[test]
    fn the_ticks_of_a_time_axis_are_round_times() {
        let now = UNIX_EPOCH + Duration::from_secs(86_400 + 14 * 3_600 + 7 * 60 + 30);
        let labels = |period| Vec::from_iter(TimeAxis::until(period, now).ticks().into_iter().map(|it| it.label));
        assert_eq!(labels(Period::Hour), ["13:10", "13:20", "13:30", "13:40", "13:50", "14:00"]);
        assert_eq!(labels(Period::Day), ["16:00", "20:00", "00:00", "04:00", "08:00", "12:00"]);
        assert_eq!(TimeAxis::until(Period::Hour, now).values(59, Vec::new()).title, "14:07 UTC");
    }
}
