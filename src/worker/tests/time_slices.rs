//! Tests which of several idle workers claims a single new job.

use std::time::Duration;

use super::world::{World, config, kind, ms};
use crate::job::limits::Limits;
use crate::job::task::Priority;
use crate::worker::Input;
use crate::worker::kinds::KindRule;
use crate::worker::tests::world::handlers::Behaviour;

const S: fn(u64) -> Duration = Duration::from_secs;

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
fn several_new_jobs_are_for_all_workers_at_once() {
    let mut world = crew(3, 2);
    world.behave(|_, _| Behaviour::takes(S(100)));
    one_job(&mut world);
    let begun = world.time;
    world.enqueue_many("a", 5);
    assert!(world.run_while(begun + ms(10), |world| world.starts.len() < 6));
}

/// The longest wait of so many single jobs.
fn longest_wait(world: &mut World, jobs: usize) -> Duration {
    (0..jobs).map(|_| one_job(world).0).max().unwrap()
}

#[test]
fn workers_share_single_jobs_and_announce_nothing() {
    let mut world = crew(8, 4);
    let mut workers = Vec::new();
    for _ in 0..26 {
        let (waited, who, statements) = one_job(&mut world);
        assert!(waited < ms(2), "{waited:?}");
        assert_eq!(statements, 9, "a claim, its result, and a check of each other worker");
        workers.push(who);
    }
    workers.sort_unstable();
    workers.dedup();
    assert_eq!(workers, Vec::from_iter(0..8));
}

#[test]
fn each_second_job_does_not_fall_to_the_same_worker() {
    let mut world = crew(2, 4);
    let workers = Vec::from_iter((0..60).map(|_| one_job(&mut world).1));
    assert!((8..=22).contains(&workers.iter().step_by(2).sum::<usize>()), "{workers:?}");
}

#[test]
fn frozen_workers_with_similar_names_are_not_neighbours() {
    let mut world = crew(32, 4);
    (10..26).for_each(|node| world.freeze(node));
    assert!(longest_wait(&mut world, 25) < ms(800));
}

#[test]
fn the_next_worker_takes_the_job_of_a_frozen_one() {
    let mut world = crew(10, 4);
    world.freeze(3);
    assert!((ms(2)..ms(205)).contains(&longest_wait(&mut world, 10)));
}

#[test]
fn a_killed_worker_loses_its_time_slices_although_it_is_still_listed() {
    let mut world = crew(4, 4);
    world.kill(1);
    assert!(longest_wait(&mut world, 40) < ms(205));
    assert!(longest_wait(&mut world, 8) < ms(2));
    assert_eq!(world.server.workers.len(), 4);
}

#[test]
fn a_worker_that_stops_loses_its_time_slices_while_its_last_job_runs() {
    let mut world = crew(4, 16);
    world.behave(|_, _| Behaviour::takes(S(100)));
    let (_, busy, _) = one_job(&mut world);
    world.tell(busy, Input::Shutdown);
    world.run_until(world.time + ms(100));
    assert!(longest_wait(&mut world, 8) < ms(2));
}

#[test]
fn a_full_worker_passes_its_job_on_at_once() {
    let mut world = crew(1, 16);
    world.add(config(1), vec![kind("a")]);
    world.add(config(16), vec![KindRule { cap: Some(1), ..kind("a") }]);
    world.run_until(S(2));
    world.behave(|_, _| Behaviour::takes(S(100)));
    assert!(longest_wait(&mut world, 12) < ms(3));
}

#[test]
fn a_delayed_job_starts_on_time_and_only_one_worker_promotes_then() {
    let mut world = crew(8, 4);
    for nth in 0..20 {
        let due = world.time + ms(1_030 + 37 * nth);
        world.enqueue("a", Priority::Normal, due - world.time);
        world.run_until(due - ms(1));
        world.nodes.iter_mut().for_each(|node| node.statements.clear());
        world.run_until(due + ms(4));
        assert_eq!(world.starts.len(), nth as usize + 1);
        assert!(world.nodes.iter().map(|node| node.sent("promote")).sum::<usize>() <= 2);
    }
}

#[test]
fn the_only_worker_with_free_slots_delivers_a_whole_rate() {
    let mut world = World::new(1);
    let rated = || KindRule { limits: Limits::none().rate_in_all(20, S(1)), ..kind("a") };
    world.behave(|name, _| Behaviour::takes(if name == "b" { S(100) } else { ms(1) }));
    world.enqueue_many("b", 15);
    for _ in 0..15 {
        world.add(config(1), vec![rated(), kind("b")]);
    }
    world.add(config(16), vec![rated()]);
    world.run_until(S(3));
    world.enqueue_many("a", 200);
    world.run_until(S(8));
    assert!(world.entries("completed") >= 95, "{}", world.entries("completed"));
}

/// The jobs of about 100 ms that eight workers run under this limit in five seconds, and their
/// claims. The first `singles` go to different workers.
fn under_limit(in_all: u32, singles: usize) -> (usize, usize) {
    let mut world = World::new(1);
    world.behave(|_, id| Behaviour::takes(ms(60 + id.job.unsigned_abs() * 37 % 80)));
    for _ in 0..8 {
        world.add(config(64), vec![KindRule { limits: Limits::none().in_all(in_all), ..kind("a") }]);
    }
    world.run_until(S(1));
    for _ in 0..singles {
        world.enqueue("a", Priority::Normal, Duration::ZERO);
        world.run_until(world.time + ms(2));
    }
    world.enqueue_many("a", 55 * in_all as usize);
    world.run_until(S(6));
    (world.starts.len(), world.nodes.iter().map(|node| node.claims.len()).sum())
}

#[test]
fn the_results_under_a_wide_limit_share_claims_and_a_narrow_one_is_refilled_at_once() {
    let (jobs, claims) = under_limit(40, 40);
    assert!(jobs >= 1_700 && claims < jobs * 2 / 3, "{jobs} jobs, {claims} claims");
    let jobs = [40, 1].map(|limit| under_limit(limit, 0).0);
    assert!(jobs[0] >= 1_650 && jobs[1] >= 49, "{jobs:?}");
}

#[test]
fn a_rate_is_delivered_although_most_workers_miss_their_time_slices() {
    for mishap in [World::freeze, World::kill] {
        let mut world = World::new(1);
        for _ in 0..16 {
            world
                .add(config(16), vec![KindRule { limits: Limits::none().rate_in_all(13, S(1)).burst(4), ..kind("a") }]);
        }
        world.run_until(S(1));
        (1..16).for_each(|node| mishap(&mut world, node));
        world.enqueue_many("a", 100);
        world.run_until(S(6));
        let pauses = world.starts.windows(2).map(|pair| pair[1].0 - pair[0].0);
        assert!(world.starts.len() >= 50 && pauses.max() < Some(ms(200)), "{:?}", world.starts);
    }
}
