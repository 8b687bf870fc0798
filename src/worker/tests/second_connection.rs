//! Two exchanges at the same time.

use std::time::Duration;

use super::world::*;
use crate::events::observer::Event;
use crate::handler::report::RunEnd;
use crate::worker::ConnectionId;
use crate::worker::kinds::KindRule;
use crate::worker::settings::Config;

const S: fn(u64) -> Duration = Duration::from_secs;

fn parted() -> (World, usize) {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::takes(ms(3)));
    let mut config = config(8);
    config.least_beside = 1;
    let node = world.add(config, vec![kind("a")]);
    (world, node)
}

#[test]
fn a_busy_worker_settles_and_claims_over_both_connections() {
    let (mut world, node) = parted();
    world.enqueue_many("a", 1_000);
    world.run_until(S(20));
    assert!(world.all_finished());
    assert!(world.nodes[node].sent("exchange") > 200, "{:?}", world.nodes[node].statements);
    world.assert_sound();
}

#[test]
fn no_more_jobs_run_at_once_than_there_are_slots() {
    let (mut world, node) = parted();
    world.behave(|_, id| Behaviour::takes(ms(1 + id.job.unsigned_abs() % 7)));
    world.enqueue_many("a", 1_000);
    let mut most = 0;
    world.run_while(S(20), |world| {
        most = most.max(world.nodes[node].engine.as_ref().map_or(0, |engine| engine.context().runs.running().count()));
        !world.all_finished()
    });
    assert!(world.all_finished());
    assert_eq!(most, 8);
}

#[test]
fn a_worker_whose_kind_has_a_cap_has_no_second_connection() {
    let mut world = World::new(1);
    let capped = KindRule { cap: Some(4), ..kind("a") };
    let node = world.add(Config { least_beside: 1, ..config(8) }, vec![capped]);
    world.enqueue_many("a", 200);
    assert!(world.run_while(S(20), |world| !world.all_finished()));
    let up = |event: &Event| matches!(event, Event::LinkUp { link: "second" });
    assert_eq!(world.nodes[node].events(up), 0);
}

#[test]
fn a_small_worker_has_no_second_connection() {
    let mut world = World::new(1);
    let node = world.add(config(8), vec![kind("a")]);
    world.enqueue_many("a", 100);
    world.run_until(S(5));
    let up = |event: &Event| matches!(event, Event::LinkUp { link: "second" });
    assert_eq!((world.all_finished(), world.nodes[node].events(up)), (true, 0));
}

#[test]
fn while_the_second_connection_is_down_the_first_settles_too() {
    let (mut world, node) = parted();
    world.enqueue_many("a", 200);
    world.run_until(ms(20));
    for at in 0..200 {
        world.at(ms(20 + at), move |world| world.cut(node, ConnectionId::Second));
    }
    assert!(world.run_while(S(10), |world| !world.all_finished()));
    assert!(world.nodes[node].sent("exchange") > 5, "{:?}", world.nodes[node].statements);
    world.assert_sound();
}

#[test]
fn a_result_that_makes_its_job_claimable_again_goes_with_the_claims() {
    let (mut world, node) = parted();
    world.behave(|_, id| {
        let end = if id.run < 4 {
            RunEnd::Paused { resume_in: Duration::ZERO, note: None }
        } else {
            RunEnd::Completed { note: None }
        };
        Behaviour { end, ..Behaviour::takes(ms(3)) }
    });
    world.enqueue_many("a", 200);
    world.run_until(S(30));
    assert!(world.all_finished());
    assert_eq!((world.entries("paused"), world.entries("completed"), world.entries("released")), (600, 200, 0));
    assert!(world.nodes[node].sent("exchange") > 50, "{:?}", world.nodes[node].statements);
    world.assert_sound();
}

#[test]
fn claims_are_compared_while_nothing_is_being_settled() {
    let mut compared = 0;
    for at in (0..100).step_by(3) {
        let (mut world, node) = parted();
        world.enqueue_many("a", 400);
        world.at(Duration::from_micros(20_000 + at * 370), move |world| world.cut(node, ConnectionId::Work));
        assert!(world.run_while(S(60), |world| !world.all_finished()));
        let lost = |event: &Event| matches!(event, Event::ClaimLost { .. } | Event::LateResult { .. });
        assert_eq!(world.nodes[node].events(lost), 0, "cut at {at}");
        compared += world.nodes[node].sent("own_claims");
        world.assert_sound();
    }
    assert!(compared > 5, "{compared} comparisons");
}
