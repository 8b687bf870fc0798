//! The buffers for a job in a lane under strain. The reference is the same service without the strain.

use std::time::Duration;

use super::rows::{Row, Rows};
use super::{Line, choose};
use crate::service::cases::{Beside, Case, Feature, SLOW_TO_SETTLE, Work};
use crate::{Result, count};

const USUAL: Case =
    Case { name: "usual", work: Work::Every(Feature::PerLane), time: Duration::from_secs(60), ..SLOW_TO_SETTLE };
/// A cost that comes with time weighs most where few jobs share it.
const QUIET: Case = Case { name: "quiet", work: Work::OneKind(Feature::PerLane), rate: 10.0, ..USUAL };
const COOLDOWN: Option<Beside> = Some(Beside::Cooldown);

pub(super) const CASES: [Line; 6] = [
    line("100 lanes with `per_lane(3)`", USUAL, USUAL),
    line("with 32 workers", Case { name: "workers", workers: 32, ..USUAL }, USUAL),
    line("beside a lane that cools down", Case { name: "cooldown", beside: COOLDOWN, ..USUAL }, USUAL),
    line("late in a dump", Case { name: "dump", beside: Some(Beside::Dump), ..USUAL }, USUAL),
    line("one such kind, 10 jobs a second", QUIET, QUIET),
    line("that kind beside a lane that cools down", Case { name: "quiet_cooldown", beside: COOLDOWN, ..QUIET }, QUIET),
];

const fn line(label: &'static str, case: Case, reference: Case) -> Line {
    Line { case, label, reference: reference.name }
}

pub(super) fn compare(names: &[String]) -> Result<()> {
    // One round, because counts vary less than times, and the dump is long.
    let rows = Rows::measure(choose(&CASES, names)?, count("ROUNDS", 1)?)?;
    println!("### Buffers with a lane on every job\n");
    rows.print_settings();
    println!("| case | queue | buffers | ÷ the same service without it | statements | server CPU, ms | wait p99, ms |");
    println!("|---|---|--:|--:|--:|--:|--:|");
    for line in CASES {
        rows.of(line.case.name).for_each(|row| print_row(line, row, &rows));
    }
    Ok(())
}

fn print_row(line: Line, row: &Row, rows: &Rows) {
    println!(
        "| {} | {} | {:.0} | {} | {:.1} | {:.2} | {:.0} |",
        line.label,
        row.queue,
        row.median(|it| it.cost.buffers),
        row.against(rows.find(line.reference, row.queue), |it| it.cost.buffers),
        row.median(|it| it.cost.statements),
        row.median(|it| it.cost.cpu_ms),
        row.wait_ms(0.99),
    );
}
