//! The schema gets another version while the worker runs.

use std::time::Duration;

use super::contract::S;
use super::world::{Behaviour, Obstacle, World, config, kind, ms};
use crate::error::ErrorKind;
use crate::events::observer::Event;
use crate::job::task::Priority;
use crate::schema::check::CheckVersion;
use crate::schema::migration::latest;
use crate::worker::status::HealthStatus;

/// After one second, a worker runs the first job, which takes this long, and has a free slot.
fn working(first_takes: Duration) -> World {
    let mut world = World::new(1);
    world.behave(move |_, id| Behaviour::takes(if id.job == 1 { first_takes } else { ms(1) }));
    enqueue(&mut world);
    world.add(config(2), vec![kind("a")]);
    world.run_until(S(1));
    world
}

fn enqueue(world: &mut World) -> i64 {
    world.enqueue("a", Priority::Normal, Duration::ZERO)
}

fn too_new() -> Option<(i32, i32)> {
    Some((latest() + 1, latest() + 1))
}

fn failure(world: &World) -> Option<ErrorKind> {
    world.nodes[0].stopped.as_ref().map(|(_, end)| end.as_ref().unwrap_err().kind())
}

#[test]
fn after_a_reconnect_to_a_schema_that_is_too_new_a_worker_ends_its_runs_and_claims_no_more() {
    let mut world = working(S(5));
    world.server.other_version = too_new();
    world.cut_all();
    enqueue(&mut world);
    world.run_until(S(10));
    assert_eq!(failure(&world), Some(ErrorKind::SchemaTooNew));
    assert!(world.server.finished.contains_key(&1));
    assert_eq!(world.server.claims.len(), 1);
}

#[test]
fn a_worker_that_stays_connected_finds_a_schema_that_is_too_new_within_a_minute() {
    // The later release may also have dropped the function of the usual check.
    for obstacle in [None, Some(("check_setup", Obstacle::Error))] {
        let mut world = working(ms(1));
        (world.server.other_version, world.obstacle) = (too_new(), obstacle);
        world.run_until(S(61));
        assert_eq!(failure(&world), Some(ErrorKind::SchemaTooNew));
    }
}

#[test]
fn a_worker_waits_for_the_migration_that_a_failover_has_lost() {
    let mut world = working(S(20));
    world.server.other_version = Some((latest() - 1, 1));
    world.cut_all();
    let waits = enqueue(&mut world);
    world.run_until(S(100));
    let names_remedy = |event: &Event| event.to_string().contains("run the `migrate`");
    assert!((15..=21).contains(&world.nodes[0].events(names_remedy)));
    assert_eq!(world.nodes[0].engine.as_ref().unwrap().status(), HealthStatus::Disconnected);
    assert_eq!(world.starts.len(), 1);
    world.server.other_version = None;
    world.run_until(S(106));
    assert!([1, waits].iter().all(|job| world.server.finished.contains_key(job)));
}

#[test]
fn a_worker_goes_on_with_a_newer_schema_that_allows_it_and_with_an_empty_record() {
    for found in [(latest() + 1, latest()), (0, 0)] {
        let mut world = working(ms(1));
        world.server.other_version = Some(found);
        world.cut_all();
        world.run_until(S(200));
        let job = enqueue(&mut world);
        world.run_until(S(201));
        assert!(world.server.finished.contains_key(&job), "{found:?}");
    }
}

#[test]
fn a_check_that_fails_for_now_delays_the_claims_and_ends_no_worker() {
    let mut world = working(ms(1));
    world.refuses = |statement| statement.is::<CheckVersion>();
    world.cut_all();
    let waits = enqueue(&mut world);
    world.run_until(S(100));
    assert_eq!((failure(&world), world.starts.len()), (None, 1));
    world.refuses = |_| false;
    world.run_until(S(131));
    assert!(world.server.finished.contains_key(&waits));
}

#[test]
fn a_check_that_the_server_always_rejects_delays_no_job() {
    let mut world = working(ms(1));
    world.obstacle = Some(("check", Obstacle::Error));
    world.cut_all();
    let job = enqueue(&mut world);
    world.run_until(S(3));
    assert!(world.server.finished.contains_key(&job));
}
