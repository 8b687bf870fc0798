//! Random workloads on real workers and a real server, judged by an oracle. `scripts/check-random` plays new seeds.
//!
//! ```text
//! seed ─ generate ─► workload ─ play ─► history ─ oracle ─► breaches ─ reduce ─► report
//! ```
//!
//! A seed fixes the workload, but not the order of threads. The oracle only reports what is wrong in each order.

#![cfg(unix)]
#![allow(clippy::disallowed_methods, reason = "real workers are waited for by the real clock")]
#![allow(clippy::indexing_slicing, reason = "kinds, workers and lines are positions that the checker has given out")]

// What is played
mod features;
mod generate;
mod names;
mod output;
mod task;
mod workload;

// Playing it
mod backlogs;
mod batches;
mod busy_keys;
mod conversations;
mod crew;
mod declarations;
mod erasure;
mod fronts;
mod handler;
mod inspection;
mod last_task;
mod late_commits;
mod leases;
mod marks;
mod next_jobs;
mod operator;
mod play;
mod producer;
mod rest;
mod schedule_rollouts;
mod server;
mod shared_keys;
mod signals;
mod stage;
mod starts;
mod summaries;
mod worker;

// Judging it
mod history;
mod oracle;
mod policy;
mod versions;
mod views;

// Many seeds
mod campaign;
mod planted;
mod planted_marks;
mod reduce;
mod regressions;
mod report;

use std::ops::Range;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant, UNIX_EPOCH};

use self::campaign::{SIDE_BY_SIDE, check, side_by_side};
use self::generate::generate;
use self::play::play;
use self::server::Server;
use self::workload::Workload;

type Outcomes<T = ()> = Result<T, Box<dyn std::error::Error + Send + Sync>>;

/// A few seeds take minutes. None of these does.
const FIXED_SEEDS: Range<u64> = 10..50;

#[test]
#[ignore = "scripts/check-random --fixed plays them"]
fn the_fixed_seeds_break_no_rule() -> Outcomes {
    check(&Server::start()?, FIXED_SEEDS, Duration::from_secs(60))
}

#[test]
fn no_fixed_fault_is_back() -> Outcomes {
    let server = Server::start()?;
    let results = side_by_side(regressions::WORKLOADS.iter(), |(name, workload)| -> Outcomes {
        let failure = play(&server, &serde_json::from_str(workload)?)?.failure;
        failure.map_or(Ok(()), |(breach, story)| Err(format!("{name:?}: {breach}\n{story}").into()))
    });
    let errors: Vec<_> = results.into_iter().filter_map(Result::err).map(|error| error.to_string()).collect();
    assert!(errors.is_empty(), "{}", errors.join("\n"));
    Ok(())
}

#[test]
fn a_printed_workload_reads_back_the_same() -> Outcomes {
    for (workload, _) in FIXED_SEEDS.map(generate) {
        assert_eq!(serde_json::from_str::<Workload>(&workload.text())?, workload);
    }
    Ok(())
}

/// For `scripts/check-random`, whose options are in the environment.
#[test]
#[ignore = "takes as long as it is told to"]
fn check_random() -> Outcomes {
    let option = |name| std::env::var(format!("VENTURI_CHECK_{name}")).ok();
    let minutes = |text: &str| text.parse().map(|it: f64| Duration::from_secs_f64(it * 60.0));
    let (server, reduce_for) = (Server::start()?, minutes(option("REDUCE").as_deref().unwrap_or("3"))?);
    if let Some(file) = option("REPLAY") {
        let workload = serde_json::from_str(&std::fs::read_to_string(file)?)?;
        for verdict in side_by_side(0..SIDE_BY_SIDE, |_| play(&server, &workload)) {
            if let Some((breach, story)) = verdict?.failure {
                panic!("{breach}\n{story}");
            }
        }
        return Ok(());
    }
    if let Some(seed) = option("SEED") {
        return check(&server, std::iter::repeat_n(seed.parse()?, SIDE_BY_SIDE), reduce_for);
    }
    let first = option("FROM").map_or(Ok(UNIX_EPOCH.elapsed()?.as_secs() * 1_000), |it| it.parse())?;
    let end = Instant::now() + minutes(&option("MINUTES").ok_or("run this with scripts/check-random")?)?;
    eprintln!("seeds from {first}");
    check(&server, (first..).take_while(|_| Instant::now() < end), reduce_for)
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
