//! A duty that fails or waits for a lock delays only itself.

use std::time::Duration;

use super::contract::S;
use super::schedules::{fires, schedule};
use super::world::{Behaviour, Obstacle, World, kind, ms};
use crate::events::observer::Event;
use crate::features::schedule::Missed;
use crate::handler::report::RunEnd;
use crate::job::filter::Cleanup;
use crate::job::limits::Limits;
use crate::job::task::Priority;
use crate::worker::kinds::KindRule;
use crate::worker::settings::Config;

/// The statements of each background duty.
const DUTIES: [&[&str]; 6] = [
    &["declared_schedules", "due_schedules", "fire_schedules"],
    &["promote"],
    &["wake"],
    &["cleanup", "cleanup_once"],
    &["add_throughput"],
    &["declare_limits"],
];

/// A worker with work for each duty, and a job that another worker has died with.
fn busy(statement: &'static str, obstacle: Obstacle) -> World {
    let mut world = World::new(1);
    world.behave(|kind, run| match (kind, run.run) {
        ("lost", 1) => Behaviour::stuck(),
        ("waits", 1) => {
            let end = RunEnd::Paused { resume_in: S(3_600), note: Some("waits for signal: go".into()) };
            Behaviour { end, ..Behaviour::takes(ms(1)) }
        }
        _ => Behaviour::takes(ms(1)),
    });
    let lost = || KindRule { lease: S(15), ..kind("lost") };
    world.enqueue_many("lost", 1);
    world.add(fires(Vec::new()), vec![lost()]);
    world.run_until(ms(100));
    world.kill(0);
    world.obstacle = Some((statement, obstacle));
    let schedules = vec![schedule("s", "*/5 * * * * *", Missed::Skip)];
    let config = Config { retention: Cleanup::new().completed(S(3_600)), ..fires(schedules) };
    let limited = KindRule { limits: Limits::none().in_all(1), ..kind("limited") };
    world.add(config, vec![kind("a"), kind("waits"), limited, lost()]);
    world
}

/// Returns the longest time that a new job has waited within 100 seconds.
fn work(world: &mut World) -> Duration {
    let waits = (0..50).map(|_| {
        world.run_until(world.time + ms(1_999));
        world.enqueue("waits", Priority::Normal, Duration::ZERO);
        world.enqueue("a", Priority::Normal, ms(5));
        // Their duties are in flight then.
        world.run_until(world.time + ms(10));
        let (enqueued, job) = (world.time, world.enqueue("a", Priority::Normal, Duration::ZERO));
        assert!(world.run_while(enqueued + S(5), |world| !world.server.finished.contains_key(&job)));
        world.time - enqueued
    });
    waits.max().unwrap()
}

#[test]
fn a_duty_that_fails_or_waits_for_a_lock_delays_only_itself() {
    let mut reference = busy("nothing", Obstacle::Lock);
    work(&mut reference);
    for (duty, blocked) in DUTIES.iter().flat_map(|duty| duty.iter().map(move |statement| (duty, *statement))) {
        for obstacle in [Obstacle::Lock, Obstacle::Error] {
            let (mut world, case) = (busy(blocked, obstacle), format!("{obstacle:?} in {blocked}"));
            let waited = work(&mut world);
            assert!(waited < ms(60), "{case}: a job has waited {waited:?}");
            assert_eq!(world.entries("stale-recovered"), 1, "{case}");
            for other in DUTIES.concat().iter().filter(|other| !duty.contains(other)) {
                let [sent, usual] = [&world, &reference].map(|world| world.nodes[1].sent(other));
                assert!(usual > 0 && sent * 10 >= usual * 9, "{case}: {other} was sent {sent} times, not {usual}");
            }
            let failed = world.nodes[1].sent(blocked);
            assert!((1..=200).contains(&failed), "{case}: it was tried {failed} times");
            world.obstacle = None;
            world.run_until(world.time + S(100));
            assert!(world.nodes[1].sent(blocked) > failed, "{case}: it is tried again");
        }
    }
}

#[test]
fn no_duty_that_meets_a_lock_holds_up_a_shutdown() {
    for blocked in DUTIES.concat() {
        let mut world = busy(blocked, Obstacle::Lock);
        work(&mut world);
        world.stop(1, S(3));
    }
}

#[test]
fn a_lock_is_reported_only_if_it_lasts() {
    let mut world = busy("declare_limits", Obstacle::Lock);
    let reports = [1, 15].map(|seconds| {
        world.run_until(S(seconds));
        world.nodes[1].events(|event| matches!(event, Event::StatementFailed { statement: "declare_limits", .. })) > 0
    });
    assert_eq!(reports, [false, true]);
}

#[test]
fn a_lock_timeout_drops_no_time_of_a_schedule() {
    for blocked in ["due_schedules", "fire_schedules"] {
        let mut world = World::new(1);
        world.add(fires(vec![schedule("s", "0 * * * *", Missed::Skip)]), vec![kind("a")]);
        world.at(S(3_599), move |world| world.obstacle = Some((blocked, Obstacle::Lock)));
        world.at(S(3_607), |world| world.obstacle = None);
        world.run_until(S(3_609));
        assert_eq!(world.server.finished.len(), 1, "{blocked}");
    }
}
