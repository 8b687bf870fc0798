//! The reports of how many runs have ended.

use std::time::Duration;

use crate::events::observer::Event;
use crate::features::throughput::queries::AddThroughput;
use crate::job::task::Priority;

use super::world::{World, config, kind, ms};

const S: fn(u64) -> Duration = Duration::from_secs;

/// A worker that gets one job per second.
fn busy(seconds: u64) -> World {
    let mut world = World::new(1);
    world.add(config(2), vec![kind("a")]);
    for second in 0..seconds {
        world.run_until(S(second) + ms(500));
        world.enqueue("a", Priority::Normal, Duration::ZERO);
    }
    world
}

#[test]
fn a_busy_worker_reports_the_runs_of_each_ten_seconds_when_they_are_over() {
    let mut world = busy(60);
    world.run_until(S(61));
    let reports: Vec<_> = world.server.throughput.iter().map(|(at, runs)| (at.as_secs(), runs.completed)).collect();
    assert_eq!(reports, [(10, 10), (20, 10), (30, 10), (40, 10), (50, 10), (60, 10)]);
    world.run_until(S(600));
    assert_eq!(world.server.throughput.len(), 6, "an idle worker reports nothing");
}

#[test]
fn each_report_has_the_times_of_its_runs_and_only_the_first_marks_the_start() {
    let mut world = busy(20);
    world.run_until(S(21));
    let reports =
        world.server.throughput.iter().map(|(_, runs)| (runs.run_times.count(), runs.waits.count(), runs.is_first));
    assert_eq!(Vec::from_iter(reports), [(10, 10, true), (10, 10, false)]);
}

#[test]
fn a_worker_that_stops_reports_its_last_runs() {
    let mut world = busy(4);
    world.run_until(S(5));
    world.stop(0, S(1));
    assert_eq!(world.server.throughput.iter().map(|(_, runs)| runs.completed).sum::<i64>(), 4);
}

#[test]
fn a_refused_report_is_dropped_and_delays_no_job() {
    let mut world = World::new(1);
    world.refuses = |statement| statement.is::<AddThroughput>();
    let node = world.add(config(2), vec![kind("a")]);
    for second in 0..200 {
        world.run_until(S(second) + ms(500));
        world.enqueue("a", Priority::Normal, Duration::ZERO);
    }
    world.run_until(S(201));
    assert_eq!(world.server.finished.len(), 200);
    let refused = |event: &Event| matches!(event, Event::StatementFailed { statement: "add_throughput", .. });
    assert!((3..=4).contains(&world.nodes[node].events(refused)), "about one a minute");
    world.stop(node, S(1));
}
