//! The pictures of a timeline. Positions are SVG attributes: the pages allow no inline style.

use std::time::Duration;

use maud::{Html, html};

use super::axis::{Activity, Axis, Stretch};
use crate::text::length;

/// In percent of the axis: about three pixels, so that an instant can be seen.
const THINNEST: f64 = 0.8;

/// With more characters, the last two of five ticks would touch each other.
const LONGEST_TICK: usize = 7;

/// The part of a job's time that one activity has taken.
#[derive(Clone, Copy)]
struct Share {
    colour: &'static str,
    word: &'static str,
    time: Duration,
}

/// The sum for each activity, as a bar that is always to scale.
pub(super) fn shares(axis: &Axis, is_whole: bool) -> Html {
    let waiting = axis.time_of(Activity::Waiting).saturating_add(axis.time_of(Activity::ChildRunning));
    let mut shares = vec![
        Share { colour: "work", word: "running", time: axis.time_of(Activity::Running) },
        Share { colour: "pause", word: "waiting or sleeping", time: waiting },
        Share { colour: "backoff", word: "retrying", time: axis.time_of(Activity::Retrying) },
        Share { colour: "queued", word: "ready or scheduled", time: axis.time_of(Activity::Queued) },
        Share { colour: "over", word: "finished", time: axis.time_of(Activity::Finished) },
    ];
    shares.retain(|share| !share.time.is_zero());
    let total = shares.iter().fold(Duration::ZERO, |sum, share| sum.saturating_add(share.time));
    html! {
        @if !shares.is_empty() {
            figure.shares {
                figcaption {
                    strong { (length(total)) (if is_whole { " in all" } else { " on this page" }) }
                    @for share in &shares { span class=(share.colour) { (share.word) " " (length(share.time)) } }
                }
                svg aria-hidden="true" { (stacked(&shares, total)) }
            }
        }
    }
}

/// Each share gets the thinnest width first, so that none hides another.
fn stacked(shares: &[Share], total: Duration) -> Html {
    let rest = 100.0 - THINNEST * shares.len() as f64;
    let mut left = 0.0;
    let mut rects = Vec::new();
    for share in shares {
        let width = THINNEST + rest * share.time.div_duration_f64(total);
        rects.push(rect(share.colour, left, width));
        left += width;
    }
    html! { @for rect in rects { (rect) } }
}

/// The times since the beginning, above the bars.
pub(super) fn ticks(axis: &Axis) -> Html {
    let mut ticks = Vec::from([25, 50, 75, 100].map(|percent| (percent, length(axis.time_at(percent.into())))));
    if ticks.iter().any(|(_, time)| time.len() > LONGEST_TICK) {
        ticks.retain(|(percent, _)| percent % 50 == 0);
    }
    ticks.dedup_by(|(_, later), (_, earlier)| later == earlier);
    html! {
        @if !axis.time_at(100.0).is_zero() {
            svg.ticks aria-hidden="true" {
                text x="0" y="13" { "0" }
                @for (percent, time) in ticks {
                    text x={ (percent) "%" } y="13" text-anchor=(if percent == 100 { "end" } else { "middle" }) { (time) }
                }
            }
        }
    }
}

/// A wait is a line, which is dashed if the axis shortens it. Work is a bar of the class `colour`.
pub(super) fn bar(axis: &Axis, stretch: &Stretch, colour: &'static str) -> Html {
    let left = axis.position(stretch.from);
    let right = axis.position(stretch.until);
    if stretch.is_work() || right - left < THINNEST {
        return rect(colour, left, right - left);
    }
    let dashes = axis.shortens(stretch).then_some("5 3");
    html! { line class=(colour) x1=(percent(left)) x2=(percent(right)) y1="50%" y2="50%" stroke-dasharray=[dashes] {} }
}

fn rect(class: &'static str, left: f64, width: f64) -> Html {
    let width = width.max(THINNEST);
    html! { rect class=(class) x=(percent(left.min(100.0 - width))) width=(percent(width)) height="100%" {} }
}

fn percent(number: f64) -> String {
    format!("{number:.2}%")
}
