//! A deterministic simulation. It has several engines with their own clocks and one model of the database. A seed makes
//! a script of jobs and faults. After every step, `world/audit.rs` checks all rules.
//!
//! A seed that fails prints the reason and a short script that still fails. `scripts/simulate --replay FILE` replays
//! it. `scripts/simulate --seeds N --from S` runs more seeds.

mod backlogs;
mod lanes;
mod leases;
mod planted;
mod prompt;
mod script;
mod stage;

use std::any::Any;
use std::cell::Cell;
use std::panic::{self, AssertUnwindSafe};
use std::sync::Once;

use super::failure::{Failure, script_of_file};
use super::seeds::{self, Figures};
use super::server::Flaw;
use super::shrink::shrink;
use super::world::World;
use crate::worker::shared_slots::SharedSlots;
use script::Step;
use stage::{perform, perform_in};

/// How many shorter scripts are tried. This takes some seconds.
const TRIES: usize = 2_000;

thread_local! {
    static QUIET: Cell<bool> = const { Cell::new(false) };
}

/// Performs a script. The error says which rule was broken.
fn outcome(script: &[Step], flaw: Option<Flaw>) -> Result<Figures, String> {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let usual = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            if !QUIET.get() {
                usual(info);
            }
        }));
    });
    QUIET.set(true);
    let outcome = panic::catch_unwind(AssertUnwindSafe(|| perform(script, flaw)));
    QUIET.set(false);
    outcome.map_err(|panic| text_of(&*panic))
}

fn text_of(panic: &(dyn Any + Send)) -> String {
    let text = panic.downcast_ref::<String>().cloned();
    text.or_else(|| panic.downcast_ref::<&str>().map(|text| (*text).to_owned())).unwrap_or_default()
}

/// The rule in a message, without the details. Two failures of one rule are the same.
fn rule_of(message: &str) -> &str {
    message.split(':').next().unwrap_or_default()
}

fn try_seed(seed: u64, flaw: Option<Flaw>) -> Result<Figures, Failure<Step>> {
    let script = script::script(seed);
    outcome(&script, flaw).map_err(|why| {
        let same = |script: &[Step]| outcome(script, flaw).is_err_and(|other| rule_of(&other) == rule_of(&why));
        let script = shrink(script, TRIES, same);
        // The details may have changed.
        let why = outcome(&script, flaw).err().unwrap_or_default();
        Failure { script, why }
    })
}

/// Performs the stories of these seeds, and adds up their figures.
fn try_seeds(first: u64, seeds: u64, progress: bool) -> Result<Figures, String> {
    let tell = |(): &mut (), seed| try_seed(seed, None).map_err(|failure| failure.text(seed));
    let figures = seeds::try_each(first..first + seeds, progress, || (), tell)?;
    match EXPECTED.into_iter().chain(leases::SEEN).chain(backlogs::SEEN).find(|what| !figures.contains_key(what)) {
        Some(what) if seeds >= MANY => Err(format!("no story has {what}: {figures:?}")),
        _ => Ok(figures),
    }
}

/// This number of stories has even the rarest event. `.ci/run` plays as many.
const MANY: u64 = 2_000;

/// All of these must happen in one of [`MANY`] stories. Otherwise the stories test less than they seem to.
const EXPECTED: [&str; 35] = [
    "limits set",
    "claims forgotten",
    "ends forgotten",
    "batches",
    "silent enqueues",
    "completed",
    "dead",
    "cancelled",
    "retried",
    "paused",
    "released",
    "stale-recovered",
    "claims lost",
    "late results",
    "claims never heard of",
    "results overruled",
    "connections lost",
    "jobs left claimed",
    "draining",
    "forced",
    "grace",
    "waiting_for_thread",
    "stopped",
    "told to stop while running",
    "told to stop while draining",
    "told to stop while forced",
    "told to stop when stopped",
    "keyed jobs inserted",
    "keyed jobs merged",
    "running jobs asked to end",
    "pending jobs cancelled",
    "jobs requeued",
    "jobs expired",
    "statements",
    "most statements in a second",
];

/// Only a few stories, because `.ci/run` plays thousands in an optimised build.
#[test]
fn whatever_goes_wrong_every_rule_holds() {
    try_seeds(0, 20, false).unwrap_or_else(|failed| panic!("{failed}"));
}

#[test]
fn whatever_goes_wrong_every_rule_holds_for_workers_that_share_slots() {
    for seed in 0..21 {
        let mut world = World::new(1);
        world.shared_slots = Some(SharedSlots::new(1 + usize::try_from(seed % 7).unwrap()));
        perform_in(world, &script::script(seed), None);
    }
}

/// Replays a script, or runs as many seeds as the environment says.
#[allow(dead_code, reason = "only tests/simulation.rs calls it")]
pub(crate) fn main() {
    if std::env::var_os("VENTURI_REPLAY").is_some() {
        seeds::show(&perform(&script_of_file(), None));
    } else {
        seeds::try_many("all rules held in the stories", |first, seeds| try_seeds(first, seeds, true));
    }
}

#[test]
fn a_clock_that_is_set_back_and_partly_forward_costs_no_claim() {
    outcome(&script::plain_script(1_225_121_608), None).unwrap_or_else(|failed| panic!("{failed}"));
}

#[test]
fn an_outage_behind_a_silent_connection_costs_no_claim() {
    outcome(&script::plain_script(20_819_009_952), None).unwrap_or_else(|failed| panic!("{failed}"));
}

#[test]
fn a_worker_that_misses_the_time_between_two_outages_keeps_its_claims() {
    outcome(&script::script(108_001_285), None).unwrap_or_else(|failed| panic!("{failed}"));
}

#[test]
fn short_jobs_beside_a_locked_row_in_a_lane_cause_no_busy_loop() {
    let mut script = script::plain_script(20_818_002_153);
    script.retain(|step| !matches!(step.action, script::Action::LoseCommits { .. }));
    outcome(&script, None).unwrap_or_else(|why| panic!("{why}"));
}

#[test]
fn a_claim_that_a_failover_repeats_does_not_join_the_batch_of_its_first_run() {
    outcome(&script::plain_script(84_004_662), None).unwrap_or_else(|failed| panic!("{failed}"));
}
