//! The price of each feature: every job uses it, and the reference is the same service with plain jobs.

use super::rows::{BASELINE, Row, Rows};
use super::{Line, choose};
use crate::service::cases::{Case, Feature, POLL, USUAL, Work};
use crate::{Result, count};

const PLAIN: &str = "plain";

pub(super) const CASES: [Line; 10] = [
    line(PLAIN, "plain jobs", Feature::None, &["riverqueue"]),
    line("lanes", "100 lanes", Feature::Lanes, &[]),
    line("per_lane", "100 lanes with `per_lane(3)`", Feature::PerLane, &[]),
    line("ordered", "100 ordered lanes", Feature::Ordered, &[]),
    line("shared", "100 shared lanes with `per_lane(3)`", Feature::Shared, &[]),
    line("rate", "100 lanes with `rate_per_lane`", Feature::RatePerLane, &[]),
    line("busy", "3 busy lanes with `per_lane(3)`", Feature::BusyLanes, &[]),
    line("complete", "`complete_via`", Feature::CompleteVia, &[]),
    line("steps", "three steps", Feature::Steps, &["dbos"]),
    line("child", "one child", Feature::Child, &["dbos"]),
];

const fn line(name: &'static str, label: &'static str, feature: Feature, peers: &'static [&'static str]) -> Line {
    Line { case: Case { name, work: Work::Every(feature), peers, time: POLL, ..USUAL }, label, reference: PLAIN }
}

pub(super) fn compare(names: &[String]) -> Result<()> {
    let rows = Rows::measure(choose(&CASES, names)?, count("ROUNDS", 3)?)?;
    println!("### The price of each feature\n");
    rows.print_settings();
    println!(
        "| case | queue | server CPU, ms | CPU ÷ venturi's plain job | CPU ÷ riverqueue's plain job \
         | statements | buffers | wait p99, ms |"
    );
    println!("|---|---|--:|--:|--:|--:|--:|--:|");
    for line in CASES {
        rows.of(line.case.name).for_each(|row| print_row(line, row, &rows));
    }
    Ok(())
}

fn print_row(line: Line, row: &Row, rows: &Rows) {
    let build = if row.queue == BASELINE { BASELINE } else { "venturi" };
    println!(
        "| {} | {} | {:.2} | {} | {} | {:.1} | {:.0} | {:.0} |",
        line.label,
        row.queue,
        row.median(|it| it.cost.cpu_ms),
        row.against(rows.find(line.reference, build), |it| it.cost.cpu_ms),
        row.against(rows.find(line.reference, "riverqueue"), |it| it.cost.cpu_ms),
        row.median(|it| it.cost.statements),
        row.median(|it| it.cost.buffers),
        row.wait_ms(0.99),
    );
}
