//! Tells what led to a breach.

use super::history::{History, Run, Time, now};
use super::oracle::Breach;

const LAST_ACTIONS: usize = 8;
const LAST_RUNS: usize = 5;

/// The last actions, the last runs of all jobs and those of the breach's job, in the order of time.
pub(super) fn story(history: &History, breach: &Breach) -> String {
    let start = history.actions.first().map_or_else(now, |(time, _)| *time);
    let seconds = |time: Time| time.duration_since(start).unwrap_or_default().as_secs_f64();
    let tell = |run: &Run| {
        let Run { job, number, kind, worker, .. } = run;
        let (lane, open) = (&run.claim.lane, Vec::from_iter(run.open_lines().map(|line| line.index)));
        let end =
            run.settled.map_or("no result".to_owned(), |(at, outcome)| format!("{outcome} at {:.3}", seconds(at)));
        (
            run.began,
            format!("worker {worker}: run {number} of job {job}, kind {kind}, lane {lane:?}: at lines {open:?}, {end}"),
        )
    };
    let mut runs: Vec<_> = history.runs.values().collect();
    runs.sort_by_key(|run| run.began);
    let own = breach.job.into_iter().flat_map(|job| history.runs_of(job).rev().take(LAST_RUNS));
    let mut events: Vec<_> = runs.into_iter().rev().take(LAST_RUNS).chain(own).map(tell).collect();
    events.extend(history.actions.iter().rev().take(LAST_ACTIONS).map(|(time, action)| (*time, action.text())));
    events.sort();
    events.dedup();
    events.iter().map(|(time, what)| format!("{:8.3} s  {what:.200}\n", seconds(*time))).collect()
}
