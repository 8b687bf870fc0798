//! A chart of how many runs have taken how long, on a logarithmic scale.

use std::ops::{Range, RangeInclusive};
use std::time::Duration;

use maud::{Html, html};
use venturi::Histogram;

use crate::plot::{Plot, Scale, Tick, Values, round_milliseconds, round_time};
use crate::text::{length, number};

/// A histogram has this many ranges for each doubling of the time. Each gets a column.
const PER_DOUBLING: f64 = 4.0;

/// Empty columns on each side, so that even a single bar stands between round times.
const MARGIN: i32 = 6;

/// The part of the width that the label of a tick needs on a phone.
const LABEL: f64 = 0.17;

const TITLE: &str = "Runs by their time";

pub(crate) fn distribution(run_times: &Histogram) -> Html {
    let ranges = Vec::from_iter(run_times.ranges());
    let (Some((first, _)), Some((last, _))) = (ranges.first(), ranges.last()) else { return html! {} };
    let shown = (column_of(first) - MARGIN).max(0)..=column_of(last) + MARGIN;
    let bars = Vec::from_iter(shown.clone().map(|column| ranges.iter().find(|(range, _)| column_of(range) == column)));
    let scale = Scale::of_numbers(ranges.iter().map(|(_, runs)| *runs).max().unwrap_or(1));
    let plot = Plot {
        id: "distribution",
        caption: html! { strong { (TITLE) } small { "Times on a logarithmic scale" } },
        drawing: drawing(&Vec::from_iter(bars.iter().map(|bar| bar.map(|(_, runs)| *runs))), scale.top()),
        scale,
        ticks: ticks(&shown),
        columns: bars.iter().map(|bar| bar.map(|(range, runs)| values(range, *runs))).collect(),
    };
    plot.figure()
}

/// The position of a time, in columns. Column 0 ends at a millisecond.
fn position(time: Duration) -> f64 {
    (time.as_secs_f64() * 1_000.0).log2() * PER_DOUBLING
}

/// By its end, because the first range begins at 0, which has no logarithm.
#[expect(clippy::cast_possible_truncation, reason = "the logarithm of a duration is small")]
fn column_of(range: &Range<Duration>) -> i32 {
    position(range.end).round() as i32
}

fn drawing(bars: &[Option<u64>], top: u64) -> Html {
    html! {
        svg.bars viewBox={ "0 0 " (bars.len() * 10) " 100" } preserveAspectRatio="none" role="img" aria-label=(TITLE) {
            @for (nth, runs) in bars.iter().enumerate() {
                @if let Some(runs) = runs {
                    @let height = (100.0 * *runs as f64 / top as f64).max(1.0);
                    rect.completed x=(nth * 10 + 1) y=(format!("{:.1}", 100.0 - height)) width="8" height=(format!("{height:.1}")) {}
                }
            }
        }
    }
}

fn values(range: &Range<Duration>, runs: u64) -> Values {
    let title = format!("{} to {}", length(range.start), length(range.end));
    Values { key: column_of(range).unsigned_abs().into(), title, lines: vec![("runs", number(runs))] }
}

fn ticks(shown: &RangeInclusive<i32>) -> Vec<Tick> {
    let left = f64::from(shown.start() - 1);
    let mut ticks: Vec<Tick> = Vec::new();
    for time in round_milliseconds() {
        let position = (position(Duration::from_millis(time)) - left) / (f64::from(*shown.end()) - left);
        if (0.0..=1.0).contains(&position) && ticks.last().is_none_or(|last| position - last.position >= LABEL) {
            ticks.push(Tick { position, label: round_time(time) });
        }
    }
    ticks
}
