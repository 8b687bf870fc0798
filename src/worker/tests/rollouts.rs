//! Deployments and outages: how soon a job reaches code that can read it, a worker stops, and a
//! warning comes.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use super::world::{Behaviour, World, config, kind, ms};
use crate::events::observer::Event;
use crate::handler::report::RunEnd;
use crate::job::task::Priority;
use crate::worker::kinds::KindRule;

const S: fn(u64) -> Duration = Duration::from_secs;

const OLD_WORKERS: usize = 7;

/// The first jobs have a new payload.
const NEW_JOBS: i64 = 20;

fn add_worker(world: &mut World) -> usize {
    world.add(config(16), vec![KindRule { attempts: Some(1), ..kind("a") }])
}

/// Old workers, and jobs that they can't read.
fn old_fleet(seed: u64) -> World {
    let mut world = World::new(seed);
    world.behave(|_, _| Behaviour::takes(ms(500)));
    world.cannot_decode = |node, job| node < OLD_WORKERS && job <= NEW_JOBS;
    for _ in 0..OLD_WORKERS {
        add_worker(&mut world);
    }
    world.run_until(S(1));
    for _ in 0..NEW_JOBS {
        world.enqueue("a", Priority::Normal, Duration::ZERO);
    }
    world
}

fn new_jobs_left(world: &World) -> usize {
    world.server.live.range(..=NEW_JOBS).count()
}

#[test]
fn old_workers_rest_during_a_rollout_and_the_first_new_one_runs_the_jobs_at_once() {
    for seed in 1..=3 {
        let mut world = old_fleet(seed);
        world.run_until(S(60));
        let tries = world.entries("retried");
        assert_eq!(tries, 140, "each worker tries each job once");
        world.run_until(S(3_500));
        assert_eq!((world.entries("retried"), new_jobs_left(&world)), (tries, 20));

        add_worker(&mut world);
        world.run_until(S(3_505));
        assert_eq!(world.entries("completed"), 20, "seed {seed}");
    }
}

#[test]
fn thousands_of_jobs_cost_each_worker_one_try_and_keep_none_from_its_other_jobs() {
    let mut world = World::new(1);
    world.latency = ms(2);
    world.behave(|_, _| Behaviour::takes(ms(100)));
    world.cannot_decode = |node, job| node < 3 && job <= 3_000;
    for _ in 0..3 {
        add_worker(&mut world);
    }
    world.enqueue_many("a", 3_000);
    world.run_until(S(60));
    assert_eq!(world.entries("retried"), 9_000);

    add_worker(&mut world);
    world.run_until(S(61));
    let readable = world.enqueue("a", Priority::Normal, Duration::ZERO);
    world.run_until(S(62));
    assert!(world.server.finished.contains_key(&readable));
    // Its 16 slots need 19 seconds.
    world.run_until(S(85));
    assert_eq!((world.entries("retried"), world.entries("completed")), (9_000, 3_001));
}

#[test]
fn under_a_backlog_one_new_worker_among_seven_old_ones_gets_the_jobs_within_ten_seconds() {
    for seed in 1..=3 {
        let mut world = old_fleet(seed);
        world.run_until(S(20));
        for _ in 0..4_000 {
            world.enqueue("a", Priority::Normal, Duration::ZERO);
        }
        world.run_until(S(22));
        add_worker(&mut world);
        world.run_until(S(32));
        assert!(world.server.live.len() > 128, "the backlog has lasted");
        assert_eq!((new_jobs_left(&world), world.entries("dead")), (0, 0), "seed {seed}");
    }
}

#[test]
fn a_new_worker_without_a_free_slot_makes_no_old_one_spin() {
    let mut world = old_fleet(1);
    world.run_until(S(60));
    world.behave(|_, _| Behaviour::takes(S(600)));
    add_worker(&mut world);
    world.run_until(S(70));
    let tries = world.entries("retried");
    world.run_until(S(650));
    assert_eq!(world.entries("retried"), tries);
    world.run_until(S(1_280));
    assert_eq!(world.entries("completed"), 20);
}

#[test]
fn the_recommended_worker_stops_within_thirty_seconds_whatever_its_futures_do() {
    let (mut world, mut recommended) = (World::new(1), config(1));
    recommended.set_recommended();
    world.behave(|_, _| Behaviour::stuck());
    let node = world.add(recommended, vec![kind("a")]);
    world.enqueue("a", Priority::Normal, Duration::ZERO);
    world.run_until(S(1));
    let (took, report) = world.stop(node, S(29));
    assert_eq!((took.as_secs(), report.left_claimed.len()), (25, 1));
}

#[test]
fn each_outage_has_one_warning_and_some_failures_have_none() {
    let (mut world, fails_of_ten) = (World::new(1), Rc::new(Cell::new(0)));
    let fails = Rc::clone(&fails_of_ten);
    world.behave(move |_, run| match run.job % 10 < fails.get() {
        true => Behaviour { end: RunEnd::Failed { message: "502".into(), permanent: true }, ..Behaviour::takes(ms(1)) },
        false => Behaviour::takes(ms(1)),
    });
    let node = world.add(config(4), vec![kind("a")]);
    // A job comes each five seconds.
    for (fails, minutes, warnings) in [(3, 20, 0), (8, 3, 1), (10, 20, 1), (5, 5, 1), (0, 3, 1), (10, 2, 2)] {
        fails_of_ten.set(fails);
        for _ in 0..minutes * 12 {
            world.enqueue("a", Priority::Normal, Duration::ZERO);
            world.run_until(world.time + S(5));
        }
        let heard = world.nodes[node].events.iter().filter(|it| matches!(it, Event::RunsFailing { .. }));
        assert_eq!(heard.count(), warnings, "while {fails} of ten fail");
    }
}
