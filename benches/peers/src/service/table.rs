//! Lets the queues take turns in the cases of the service, and prints their costs.

use std::env;
use std::path::PathBuf;

use super::cases::{CASES, Case};
use super::run::{self, Measured};
use crate::report::{quantile, with_spread};
use crate::{Result, count, processor, versions};

/// The name in the table of the venturi that the program in `BASELINE` was built with.
const BASELINE: &str = "baseline";

struct Row {
    case: Case,
    name: &'static str,
    rounds: Vec<Measured>,
}

impl Row {
    fn median(&self, part: fn(&Measured) -> f64) -> f64 {
        quantile(self.rounds.iter().map(part), 0.5)
    }

    fn wait_ms(&self, part: f64) -> f64 {
        quantile(self.rounds.iter().flat_map(|round| &round.waits_ms).copied(), part)
    }

    fn against(&self, reference: &Self) -> String {
        let pairs = self.rounds.iter().zip(&reference.rounds);
        with_spread(pairs.map(|(own, reference)| own.cost.cpu_ms / reference.cost.cpu_ms))
    }
}

/// Runs the first case, and those with this text in their names.
pub(crate) fn compare(filter: &str) -> Result<()> {
    if !CASES.iter().any(|case| case.name.contains(filter)) {
        return Err(format!("no case has {filter:?} in its name: {:?}", CASES.map(|case| case.name)).into());
    }
    let baseline = env::var_os("BASELINE").map(PathBuf::from);
    let mut rows = Vec::new();
    for case in CASES.into_iter().filter(|case| case.name == CASES[0].name || case.name.contains(filter)) {
        let others = baseline.is_some().then_some(BASELINE).into_iter().chain(case.peers.iter().copied());
        rows.extend(["venturi"].into_iter().chain(others).map(|name| Row { case, name, rounds: Vec::new() }));
    }
    for _ in 0..count("ROUNDS", 3)? {
        for row in &mut rows {
            row.rounds.push(match &baseline {
                Some(program) if row.name == BASELINE => run::in_process(program, "venturi", row.case)?,
                _ => run::in_process(&env::current_exe()?, row.name, row.case)?,
            });
        }
    }
    print(&rows);
    Ok(())
}

fn print(rows: &[Row]) {
    let find = |case: Case, name: &str| rows.iter().find(|row| row.case.name == case.name && row.name == name);
    let rounds = &rows[0].rounds;
    println!("PostgreSQL {}, {}, {}", rounds[0].server_version, versions(), processor());
    println!("medians of {} rounds\n", rounds.len());
    println!(
        "| case | queue | server CPU, ms | venturi's CPU ÷ this queue's | CPU ÷ this queue's in the first case \
         | statements | WAL bytes | busiest worker's share of the jobs | wait p50 / p99, ms |"
    );
    println!("|---|---|--:|--:|--:|--:|--:|--:|--:|");
    for row in rows {
        let venturi = find(row.case, "venturi").filter(|it| it.name != row.name);
        let first = find(CASES[0], row.name).filter(|it| it.case.name != row.case.name);
        println!(
            "| {} | {} | {:.2} | {} | {} | {:.1} | {:.0} | {:.0} % | {:.0} / {:.0} |",
            row.case.name,
            row.name,
            row.median(|it| it.cost.cpu_ms),
            venturi.map(|venturi| venturi.against(row)).unwrap_or_default(),
            first.map(|first| row.against(first)).unwrap_or_default(),
            row.median(|it| it.cost.statements),
            row.median(|it| it.cost.wal_bytes),
            row.median(|it| it.busiest * 100.0),
            row.wait_ms(0.5),
            row.wait_ms(0.99),
        );
    }
}
