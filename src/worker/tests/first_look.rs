//! Tests which of several idle workers looks for a single new job.

use std::time::Duration;

use super::world::{World, config, kind, ms};
use crate::job::task::Priority;
use crate::worker::notify::first_look::LONGEST_WAIT;
use crate::worker::tests::world::handlers::Behaviour;

const S: fn(u64) -> Duration = Duration::from_secs;

/// The longest time from a notification to the start of a job that the first worker did not take.
const AT_MOST: Duration = Duration::from_millis(50);

fn crew(count: usize, slots: usize) -> World {
    let mut world = World::new(1);
    for _ in 0..count {
        world.add(config(slots), vec![kind("a")]);
    }
    world.run_until(S(1));
    world
}

/// Enqueues a job and returns the time until it has started, the worker that has it, and the statements of all workers
/// within a second.
fn one_job(world: &mut World) -> (Duration, usize, usize) {
    let sent = |world: &World| world.nodes.iter().map(|node| node.sent_for_jobs()).sum::<usize>();
    let handlers = |world: &World| (0..world.nodes.len()).map(|node| world.handlers(node)).collect::<Vec<_>>();
    let (begun, before, others) = (world.time, sent(world), handlers(world));
    world.enqueue("a", Priority::Normal, Duration::ZERO);
    let starts = world.starts.len();
    assert!(world.run_while(begun + S(1), |world| world.starts.len() == starts));
    let waited = world.time - begun;
    let who = handlers(world).iter().zip(&others).position(|(now, before)| now > before).unwrap();
    world.run_until(begun + S(1));
    (waited, who, sent(world) - before)
}

#[test]
fn the_worker_that_has_found_the_last_job_looks_first_and_the_others_do_not_ask() {
    let mut world = crew(10, 4);
    let (_, first, _) = one_job(&mut world);
    for _ in 0..5 {
        let (waited, who, statements) = one_job(&mut world);
        assert_eq!(who, first);
        assert!(waited < ms(2), "{waited:?}");
        assert!(statements <= 4, "a claim, the news that it took the job, and its result: {statements}");
    }
}

#[test]
fn a_job_waits_only_a_moment_for_a_first_worker_that_is_frozen_and_the_next_one_does_not_wait() {
    let mut world = crew(10, 4);
    let (_, first, _) = one_job(&mut world);
    world.freeze(first);
    let (waited, second, _) = one_job(&mut world);
    assert!(second != first && waited < AT_MOST, "{waited:?}");
    let (waited, who, _) = one_job(&mut world);
    assert_eq!(who, second);
    assert!(waited < ms(2), "{waited:?}");
}

#[test]
fn a_first_worker_without_room_says_so_and_the_next_job_does_not_wait() {
    let mut world = crew(3, 2);
    world.behave(|_, _| Behaviour::takes(S(100)));
    let (_, first, _) = one_job(&mut world);
    assert_eq!(one_job(&mut world).1, first);
    let (waited, who, _) = one_job(&mut world);
    assert!(who != first && waited < ms(2), "{waited:?}");
}

#[test]
fn several_new_jobs_are_for_all_workers_at_once() {
    let mut world = crew(3, 2);
    world.behave(|_, _| Behaviour::takes(S(100)));
    one_job(&mut world);
    let begun = world.time;
    world.enqueue_many("a", 5);
    assert!(world.run_while(begun + ms(10), |world| world.starts.len() < 6));
}

#[test]
fn a_worker_that_looks_first_for_one_kind_delays_no_other_kind() {
    let mut world = World::new(1);
    world.add(config(4), vec![kind("a")]);
    let both = world.add(config(4), vec![kind("a"), kind("b")]);
    world.run_until(S(1));
    for nth in 1..=6 {
        let name = if nth % 2 == 0 { "a" } else { "b" };
        let begun = world.time;
        world.enqueue(name, Priority::Normal, Duration::ZERO);
        assert!(world.run_while(begun + S(1), |world| world.starts.len() < nth));
        assert!(name == "a" || world.time - begun < ms(2), "the only worker of this kind looks at once");
        world.run_until(begun + S(1));
    }
    assert!(world.nodes[both].sent("claim") > 0);
}

#[test]
fn a_worker_alone_says_at_most_once_a_second_that_it_looks_first() {
    let mut world = crew(1, 4);
    for _ in 0..200 {
        world.enqueue("a", Priority::Normal, Duration::ZERO);
        world.run_until(world.time + ms(10));
    }
    assert!((1..=3).contains(&world.nodes[0].sent("notify")), "{}", world.nodes[0].sent("notify"));
    assert!(LONGEST_WAIT < AT_MOST);
}
