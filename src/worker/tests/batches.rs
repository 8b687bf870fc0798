//! When batches are filled and started, and which slots they take.

use std::time::Duration;

use super::server::new_job;
use super::world::{Behaviour, World, config, kind, ms};
use crate::events::observer::Event;
use crate::handler::report::RunEnd;
use crate::job::batch::Batch;
use crate::job::limits::Limits;
use crate::job::submit::NewJob;
use crate::job::task::Priority;
use crate::worker::drain::Drain;
use crate::worker::kinds::KindRule;
use crate::worker::settings::Config;
use crate::worker::shared_slots::SharedSlots;

const S: fn(u64) -> Duration = Duration::from_secs;

fn in_batches(batch: Batch) -> KindRule {
    KindRule { batch: Some(batch), ..kind("a") }
}

fn sizes(world: &World) -> Vec<usize> {
    world.batches.iter().map(|(_, size)| *size).collect()
}

#[test]
fn a_batch_takes_one_slot_and_two_claims() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::takes(S(1)));
    world.enqueue_many("a", 1_000);
    let node = world.add(config(3), vec![in_batches(Batch::up_to(50))]);
    world.run_until(ms(900));
    assert_eq!((sizes(&world), world.server.running_in("a", None)), (vec![50; 3], 150));
    assert!(world.run_while(S(8), |world| !world.all_finished()));
    assert_eq!(sizes(&world), [50; 20]);
    assert!(world.nodes[node].sent_for_jobs() < 90, "{:?}", world.nodes[node].statements);
    world.assert_sound();
}

#[test]
fn a_batch_lingers_from_the_due_time_of_its_first_job() {
    for (slots, listens) in [(1, true), (4, true), (1, false)] {
        let mut world = World::new(1);
        let node = world.add(config(slots), vec![in_batches(Batch::up_to(50).linger(S(2)))]);
        world.run_until(S(1));
        world.enqueue_many("a", 1);
        world.run_until(S(2));
        let before = world.nodes[node].sent_for_jobs();
        if listens {
            world.enqueue_many("a", 1)
        } else {
            _ = world.server.enqueue("a", Priority::Normal, Duration::ZERO)
        }
        world.run_until(S(5));
        assert!(matches!(world.batches[..], [(at, 2)] if (S(3)..ms(3_020)).contains(&at)), "{:?}", world.batches);
        assert!(world.nodes[node].sent_for_jobs() - before < 10, "{:?}", world.nodes[node].statements);
    }
}

#[test]
fn a_backlog_behind_a_limit_does_not_linger_again() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::takes(ms(10)));
    world.enqueue_many("a", 100);
    let rule = KindRule { limits: Limits::none().in_all(10), ..in_batches(Batch::up_to(50).linger(S(2))) };
    world.add(config(4), vec![rule]);
    assert!(world.run_while(S(3), |world| !world.all_finished()));
    assert_eq!(sizes(&world), [10; 10]);
}

#[test]
fn a_batch_that_lingers_takes_no_slot_and_gathers_the_jobs_of_all_workers() {
    let mut world = World::new(1);
    for _ in 0..4 {
        world.add(config(16), vec![in_batches(Batch::up_to(50).linger(S(100)))]);
    }
    for second in 1..=10 {
        world.run_until(S(second));
        world.enqueue_many("a", 1);
    }
    world.run_until(S(100));
    assert_eq!(world.server.running_in("a", None), 0);
    world.run_until(S(102));
    assert_eq!(sizes(&world), [10]);
}

#[test]
fn a_long_outage_splits_only_a_few_batches() {
    let mut world = World::new(1);
    world.behave(|_, id| Behaviour::takes(if id.run <= 12 { S(100) } else { ms(1) }));
    world.enqueue_many("a", 100);
    world.add(config(4), vec![KindRule { timeout: Some(S(1)), ..in_batches(Batch::up_to(100)) }]);
    assert!(world.run_while(S(3_600), |world| !world.all_finished()));
    assert_eq!(world.entries("completed"), 100);
    assert!(world.batches.len() <= 13 * 6, "{:?}", sizes(&world));
}

#[test]
fn in_a_drain_a_batch_waits_for_its_claim_however_long_that_takes() {
    for (drain, expected) in [(Drain::default(), vec![7]), (Drain::next(), vec![1])] {
        let mut world = World::new(1);
        world.enqueue_many("a", 7);
        world.add(Config { drain: Some(drain), ..config(1) }, vec![in_batches(Batch::up_to(50))]);
        assert!(world.run_while(S(1), |world| world.nodes[0].events(|it| matches!(it, Event::Claimed { .. })) == 0));
        world.take_server_away(S(2));
        world.run_until(S(60));
        assert!(world.stopped(0).is_some());
        assert_eq!(sizes(&world), expected);
    }
}

#[test]
fn other_kinds_and_low_priorities_get_slots_beside_a_backlog_of_batches() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::takes(ms(100)));
    world.enqueue_many("a", 2_000);
    let low = world.enqueue("a", Priority::Low, Duration::ZERO);
    world.add(config(1), vec![in_batches(Batch::up_to(20)), kind("b")]);
    world.run_until(ms(500));
    let urgent = world.enqueue("b", Priority::High, Duration::ZERO);
    let has_started = |world: &World, job| world.starts.iter().any(|(_, id)| id.job == job);
    assert!(world.run_while(ms(900), |world| !has_started(world, urgent)));
    assert!(world.run_while(S(2), |world| !has_started(world, low)));
}

#[test]
fn a_job_that_has_panicked_alone_stays_out_of_batches() {
    let mut world = World::new(1);
    world.behave(|_, id| match id.job {
        1 if id.run < 4 => Behaviour { end: RunEnd::Panicked("panicked: oh".into()), ..Behaviour::takes(ms(1)) },
        _ => Behaviour::takes(ms(1)),
    });
    world.enqueue_many("a", 1);
    world.add(config(1), vec![in_batches(Batch::up_to(20))]);
    assert!(world.run_while(S(1), |world| world.starts.is_empty()));
    world.enqueue_many("a", 20);
    assert!(world.run_while(S(600), |world| !world.all_finished()));
    let mut sizes = sizes(&world);
    sizes.sort_unstable();
    assert_eq!(sizes, [1, 1, 1, 1, 20]);
}

#[test]
fn all_jobs_of_a_thread_that_hangs_are_retried_beside_it() {
    let mut world = World::new(1);
    world.behave(|_, id| if id.run == 1 { Behaviour::stuck() } else { Behaviour::takes(ms(1)) });
    world.enqueue_many("a", 20);
    let rule = KindRule { blocking: true, timeout: Some(S(1)), attempts: Some(3), ..in_batches(Batch::up_to(20)) };
    let node = world.add(config(3), vec![rule]);
    world.nodes[node].retries_beside_threads = true;
    assert!(world.run_while(S(60), |world| !world.all_finished()));
    assert_eq!(world.entries("completed"), 20);
}

#[test]
fn delayed_jobs_that_become_ready_fill_a_batch_that_lingers() {
    for (slots, shared) in [(1, false), (2, true)] {
        for is_known in [false, true] {
            let mut world = World::new(1);
            world.shared_slots = shared.then(|| SharedSlots::new(1));
            world.enqueue_many("a", 1);
            let later = |world: &mut World| (0..2).for_each(|_| _ = world.enqueue("a", Priority::Normal, S(1)));
            if is_known {
                later(&mut world)
            } else {
                world.at(ms(200), later)
            }
            world.add(config(slots), vec![in_batches(Batch::up_to(3).linger(S(20)))]);
            world.run_until(S(3));
            assert_eq!(sizes(&world), [3], "{slots} slots, shared: {shared}, known: {is_known}");
        }
    }
}

#[test]
fn former_names_bring_no_more_jobs_than_a_batch_has_capacity_for() {
    let mut world = World::new(1);
    world.enqueue_many("b", 1);
    let other = KindRule { kind: "b", ..in_batches(Batch::up_to(100).linger(S(20))) };
    world.add(config(2), vec![KindRule { formerly: &["old"], ..in_batches(Batch::up_to(10)) }, other]);
    world.run_until(S(1));
    (0..50).for_each(|_| ["a", "old"].into_iter().for_each(|name| world.enqueue_many(name, 1)));
    world.run_until(S(10));
    assert_eq!((world.entries("completed"), world.entries("released")), (100, 0));
}

#[test]
fn a_batch_goes_on_filling_while_claims_bring_jobs() {
    let mut world = World::new(1);
    world.full_searches_take = ms(500);
    (0..600).for_each(|nth| _ = world.server.enqueue_new(&NewJob { lane: Some(nth.to_string()), ..new_job("a") }));
    world.add(config(1), vec![in_batches(Batch::up_to(300))]);
    assert!(world.run_while(S(600), |world| world.batches.is_empty()));
    assert_eq!(sizes(&world), [300]);
}
