//! Wait and backlog over time, as SVG text. It suits light and dark pages.

use super::sample::{Phase, Sample, Series};
use crate::report::grouped;

const WIDTH: f64 = 760.0;
const LEFT: f64 = 64.0;
const RIGHT: f64 = 740.0;
/// The height of a plot, and the distance between two of them.
const PLOT: f64 = 160.0;
const PITCH: f64 = 230.0;
/// The axes go from 1 to this power of ten.
const DECADES: i32 = 5;
const COLOURS: [&str; 5] = ["#0969da", "#1a9fb5", "#bf8700", "#cf222e", "#8250df"];

const STYLE: &str = "
text { font: 13px system-ui, -apple-system, 'Segoe UI', Helvetica, Arial, sans-serif; fill: #59636e }
.title { font-size: 15px; font-weight: 600; fill: #1f2328 }
line { stroke: #8c959f; stroke-opacity: .3 }
polyline { fill: none; stroke-width: 1.5; stroke-linejoin: round }
@media (prefers-color-scheme: dark) {
  text { fill: #9198a1 }
  .title { fill: #f0f6fc }
}
";

pub(super) fn svg(all: &[Series]) -> String {
    let waits = plot(all, "Wait in ms, 99th percentile", 36.0, Sample::milliseconds);
    let backlogs = plot(all, "Jobs that have not started", 36.0 + PITCH, |it| it.backlog as f64);
    let key = |(nth, (series, colour)): (usize, (&Series, &str))| {
        let (x, y) = (LEFT + 340.0 * (nth % 2) as f64, 2.0 * PITCH + 14.0 + 20.0 * (nth / 2) as f64);
        format!(
            "<circle cx=\"{x}\" cy=\"{y}\" r=\"5\" fill=\"{colour}\"/><text x=\"{x}\" y=\"{y}\" dx=\"12\" dy=\"4\">{}</text>\n",
            series.label
        )
    };
    let keys: String = all.iter().zip(COLOURS).enumerate().map(key).collect();
    let height = 2.0 * PITCH + 70.0;
    format!(
        r#"<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height}" width="{WIDTH}" height="{height}" role="img">
<title>Wait and backlog of each queue beside an open transaction. A dot marks its end.</title>
<style>{STYLE}</style>
{waits}{backlogs}{keys}</svg>
"#
    )
}

fn plot(all: &[Series], title: &str, top: f64, value: fn(&Sample) -> f64) -> String {
    let end = all.iter().flat_map(|it| &it.samples).map(|it| it.second).max().unwrap_or(1);
    let x = |second: usize| LEFT + (RIGHT - LEFT) * second as f64 / end as f64;
    let y = |value: f64| top + PLOT * (1.0 - (value.max(1.0).log10() / f64::from(DECADES)).min(1.0));
    let mut svg = format!("<text class=\"title\" x=\"0\" y=\"{}\">{title}</text>\n", top - 16.0);
    for level in (0..=DECADES).map(|power| 10_f64.powi(power)) {
        let (y, text) = (y(level), grouped(level));
        svg += &format!("<line x1=\"{LEFT}\" x2=\"{RIGHT}\" y1=\"{y:.0}\" y2=\"{y:.0}\"/>");
        svg += &format!("<text x=\"{LEFT}\" y=\"{y:.0}\" dx=\"-8\" dy=\"4\" text-anchor=\"end\">{text}</text>\n");
    }
    for second in (0..=end).step_by(300) {
        let (x, y, minute) = (x(second), top + PLOT + 18.0, second / 60);
        svg += &format!("<text x=\"{x:.0}\" y=\"{y}\" text-anchor=\"middle\">{minute} min</text>\n");
    }
    for (series, colour) in all.iter().zip(COLOURS) {
        let points = Vec::from_iter(series.samples.iter().map(|it| format!("{:.0},{:.0}", x(it.second), y(value(it)))));
        svg += &format!("<polyline stroke=\"{colour}\" points=\"{}\"/>\n", points.join(" "));
        if let Some(last) = series.samples.iter().rfind(|it| it.phase == Phase::Held) {
            let (x, y) = (x(last.second), y(value(last)));
            svg += &format!("<circle cx=\"{x:.0}\" cy=\"{y:.0}\" r=\"4\" fill=\"{colour}\"/>\n");
        }
    }
    svg
}
