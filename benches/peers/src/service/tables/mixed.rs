//! The service with a mix of kinds, most of them plain, beside other queues.

use super::rows::Rows;
use crate::service::cases::{Beside, Case, Feature, SLOW_TO_SETTLE, USUAL, Work};
use crate::service::kinds::{WITH_LIMIT, WITH_RATE};
use crate::{Result, count};

const SNAPSHOT: Case = Case { beside: Some(Beside::Snapshot { jobs: 200_000 }), ..SLOW_TO_SETTLE };

const fn import(name: &'static str, kind: usize) -> Case {
    Case { name, work: Work::Plain, beside: Some(Beside::Import { jobs: 10_000, kind }), ..USUAL }
}

const fn import_in_lanes(name: &'static str, lanes: usize) -> Case {
    Case { name, beside: Some(Beside::ImportInLanes { jobs: 50_000, lanes }), ..USUAL }
}

/// The first is the reference for all others.
pub(super) const CASES: [Case; 15] = [
    Case { peers: &["riverqueue", "riverqueue with its defaults", "graphile_worker"], ..USUAL },
    Case { name: "a limit for each customer", work: Work::Every(Feature::PerLane), ..USUAL },
    Case { name: "400 jobs a second", rate: 400.0, peers: &["riverqueue", "riverqueue with its defaults"], ..USUAL },
    Case {
        name: "400 a second with a limit for each customer",
        rate: 400.0,
        work: Work::Every(Feature::PerLane),
        ..USUAL
    },
    Case {
        name: "400 requests a second, no worker",
        rate: 400.0,
        workers: 0,
        peers: &["riverqueue with its defaults"],
        ..USUAL
    },
    Case { name: "20 jobs a second", rate: 20.0, peers: &["riverqueue"], ..SLOW_TO_SETTLE },
    Case { name: "32 workers", workers: 32, peers: &["riverqueue"], ..SLOW_TO_SETTLE },
    Case { name: "a snapshot", ..SNAPSHOT },
    import("an import under a rate", WITH_RATE),
    import("an import under `in_all(40)`", WITH_LIMIT),
    import_in_lanes("an import in 1,000 lanes", 1_000),
    import_in_lanes("an import in one lane", 1),
    Case { fetch_ahead: 1_000, ..import_in_lanes("an import in one lane, fetched ahead", 1) },
    Case { name: "retries and waits", work: Work::Eventful, ..USUAL },
    Case { name: "retries, waits and a snapshot", work: Work::Eventful, ..SNAPSHOT },
];

/// Runs the first case, and those with one of these texts in their names.
pub(super) fn compare(filters: &[String]) -> Result<()> {
    if let Some(filter) = filters.iter().find(|filter| !CASES.iter().any(|case| case.name.contains(*filter))) {
        return Err(format!("no case has {filter:?} in its name: {:?}", CASES.map(|case| case.name)).into());
    }
    let is_named = |case: &Case| filters.is_empty() || filters.iter().any(|filter| case.name.contains(filter));
    let cases = CASES.into_iter().filter(|case| case.name == CASES[0].name || is_named(case));
    print(&Rows::measure(cases, count("ROUNDS", 3)?)?);
    Ok(())
}

fn print(rows: &Rows) {
    rows.print_settings();
    println!(
        "| case | queue | server CPU, ms | venturi's CPU ÷ this queue's | CPU ÷ this queue's in the first case \
         | statements | WAL bytes | busiest worker's share of the jobs | wait p50 / p99, ms |"
    );
    println!("|---|---|--:|--:|--:|--:|--:|--:|--:|");
    for row in CASES.iter().flat_map(|case| rows.of(case.name)) {
        let venturi = rows.find(row.case.name, "venturi");
        println!(
            "| {} | {} | {:.2} | {} | {} | {:.1} | {:.0} | {:.0} % | {:.0} / {:.0} |",
            row.case.name,
            row.queue,
            row.median(|it| it.cost.cpu_ms),
            venturi.map(|venturi| venturi.against(Some(row), |it| it.cost.cpu_ms)).unwrap_or_default(),
            row.against(rows.find(CASES[0].name, row.queue), |it| it.cost.cpu_ms),
            row.median(|it| it.cost.statements),
            row.median(|it| it.cost.wal_bytes),
            row.median(|it| it.busiest * 100.0),
            row.wait_ms(0.5),
            row.wait_ms(0.99),
        );
    }
}
