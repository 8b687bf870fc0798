//! Runs the queues one after another in some cases, and keeps the results of all rounds.

use std::env;
use std::path::PathBuf;

use crate::report::{quantile, with_spread};
use crate::service::cases::Case;
use crate::service::run::{self, Measured};
use crate::{Result, processor, versions};

/// The name in the table of the venturi that the program in `BASELINE` was built with.
pub(super) const BASELINE: &str = "baseline";

pub(super) struct Rows(Vec<Row>);

pub(super) struct Row {
    pub(super) case: Case,
    pub(super) queue: &'static str,
    rounds: Vec<Measured>,
}

impl Rows {
    pub(super) fn measure(cases: impl IntoIterator<Item = Case>, rounds: usize) -> Result<Self> {
        let own = env::current_exe()?;
        let baseline = env::var_os("BASELINE").map(PathBuf::from);
        let mut rows = Vec::new();
        for case in cases {
            let peers = if env::var_os("NO_PEERS").is_some() { &[] } else { case.peers };
            let builds = ["venturi"].into_iter().chain(baseline.is_some().then_some(BASELINE));
            rows.extend(builds.chain(peers.iter().copied()).map(|queue| Row { case, queue, rounds: Vec::new() }));
        }
        for round in 1..=rounds {
            for row in &mut rows {
                eprintln!("round {round} of {rounds}: {}, {}", row.case.name, row.queue);
                row.rounds.push(match &baseline {
                    Some(program) if row.queue == BASELINE => run::in_process(program, "venturi", row.case)?,
                    _ => run::in_process(&own, row.queue, row.case)?,
                });
            }
        }
        Ok(Self(rows))
    }

    pub(super) fn of(&self, case: &'static str) -> impl Iterator<Item = &Row> {
        self.0.iter().filter(move |row| row.case.name == case)
    }

    pub(super) fn find(&self, case: &'static str, queue: &str) -> Option<&Row> {
        self.of(case).find(|row| row.queue == queue)
    }

    pub(super) fn print_settings(&self) {
        let rounds = &self.0[0].rounds;
        println!("PostgreSQL {}, {}, {}", rounds[0].server_version, versions(), processor());
        println!("medians of {} rounds of {} seconds\n", rounds.len(), rounds[0].seconds);
    }
}

impl Row {
    pub(super) fn median(&self, part: fn(&Measured) -> f64) -> f64 {
        quantile(self.rounds.iter().map(part), 0.5)
    }

    pub(super) fn wait_ms(&self, part: f64) -> f64 {
        quantile(self.rounds.iter().flat_map(|round| &round.waits_ms).copied(), part)
    }

    /// The ratios within each round. It is empty unless the reference is another row.
    pub(super) fn against(&self, reference: Option<&Self>, part: fn(&Measured) -> f64) -> String {
        let Some(reference) = reference.filter(|it| !std::ptr::eq(*it, self)) else { return String::new() };
        with_spread(self.rounds.iter().zip(&reference.rounds).map(|(own, reference)| part(own) / part(reference)))
    }
}
