//! The bar chart, as SVG text. It suits light and dark pages.

use std::fmt::Write;

use crate::report::{Report, Row, grouped, median};

const WIDTH: f64 = 760.0;
/// Where the bars begin, and how long the longest is. Its number stands behind it.
const LEFT: f64 = 390.0;
const LONGEST: f64 = 290.0;
const TOP: f64 = 64.0;
const LINE: f64 = 28.0;
const BAR: f64 = 18.0;

const STYLE: &str = "
text { font: 14px system-ui, -apple-system, 'Segoe UI', Helvetica, Arial, sans-serif; fill: #1f2328 }
.title { font-size: 16px; font-weight: 600 }
.quiet { fill: #59636e }
rect { fill: #8c959f }
.venturi { fill: #0969da }
@media (prefers-color-scheme: dark) {
  text { fill: #f0f6fc }
  .quiet { fill: #9198a1 }
  rect { fill: #656c76 }
  .venturi { fill: #4493f8 }
}
";

/// Jobs per second of each queue.
pub(crate) fn svg(report: &Report) -> String {
    let rate = |row: &Row| median(&row.jobs_per_second());
    let rows: Vec<_> = report.rows.iter().collect();
    let most = rows.iter().map(|row| rate(row)).fold(0.0, f64::max);
    let height = TOP + LINE * rows.len() as f64;
    let mut svg = format!(
        r#"<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height}" width="{WIDTH}" height="{height}" role="img">
<title>Empty jobs per second of each queue</title>
<style>{STYLE}</style>
<text class="title" x="0" y="20">Empty jobs per second</text>
<text class="quiet" x="0" y="42">one process, PostgreSQL on the same machine</text>
"#
    );
    for (nth, row) in rows.into_iter().enumerate() {
        let (y, length) = (TOP + LINE * nth as f64, (LONGEST * rate(row) / most).max(1.0));
        let (text, behind, number) = (y + BAR - 4.0, LEFT + length + 8.0, grouped(rate(row)));
        let Row { name, settings, completed, .. } = row;
        let _ = write!(
            svg,
            r#"<text x="0" y="{text}">{name} <tspan class="quiet">{settings}, {completed}</tspan></text>
<rect class="{name}" x="{LEFT}" y="{y}" width="{length:.0}" height="{BAR}" rx="2"/>
<text x="{behind:.0}" y="{text}">{number}</text>
"#
        );
    }
    svg + "</svg>\n"
}
