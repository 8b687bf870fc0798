//! Several workers with common slots. Each has its own kind, as if it served a schema of its own.

use std::time::Duration;

use super::world::{Behaviour, World, config, kind, ms};
use crate::events::observer::Event;
use crate::job::task::Priority;
use crate::worker::ConnectionId;
use crate::worker::kinds::KindRule;
use crate::worker::shared_slots::SharedSlots;

const S: fn(u64) -> Duration = Duration::from_secs;
const KINDS: [&str; 4] = ["a", "b", "c", "d"];

/// A worker for each of the first kinds.
fn workers(count: usize, slots: usize) -> World {
    let mut world = World::new(1);
    world.shared_slots = Some(SharedSlots::new(slots));
    for name in &KINDS[..count] {
        world.add(config(slots), vec![kind(name)]);
    }
    world
}

fn running(world: &World) -> Vec<usize> {
    (0..world.nodes.len()).map(|node| world.handlers(node)).collect()
}

/// Runs until this time. Returns the part of the slots that each worker had on average, and the most that all had at once.
fn average(world: &mut World, end: Duration) -> (Vec<f64>, usize) {
    let (begin, mut before, mut most) = (world.time, world.time, 0);
    let mut sums = vec![0.0; world.nodes.len()];
    let mut last = running(world);
    world.run_while(end, |world| {
        for (sum, handlers) in sums.iter_mut().zip(&last) {
            *sum += (world.time - before).as_secs_f64() * *handlers as f64;
        }
        (before, last) = (world.time, running(world));
        most = most.max(last.iter().sum());
        true
    });
    let time = (before - begin).as_secs_f64();
    (sums.into_iter().map(|sum| sum / time).collect(), most)
}

#[test]
fn the_common_number_is_never_exceeded() {
    for slots in [1, 3, 16, 100] {
        let mut world = workers(4, slots);
        world.behave(|_, id| Behaviour::takes(Duration::from_micros(100 + id.job.unsigned_abs() * 7_919 % 9_000)));
        for name in KINDS {
            world.enqueue_many(name, 30 * slots.min(20));
        }
        let mut most = 0;
        let done = world.run_while(S(60), |world| {
            most = most.max(running(world).iter().sum());
            !world.all_finished()
        });
        assert!(done, "{slots} slots: {:?} run", running(&world));
        assert!(most <= slots && most * 10 >= slots * 9, "{slots} slots: {most} run at most");
        world.assert_sound();
    }
}

#[test]
fn busy_workers_come_to_have_equal_parts() {
    for (count, slots, takes) in [(2, 16, 5), (3, 16, 20), (4, 64, 10), (2, 1, 10), (4, 2, 10), (3, 1, 1)] {
        let mut world = workers(count, slots);
        world.behave(move |_, id| {
            Behaviour::takes(ms(takes) + Duration::from_micros(id.job.unsigned_abs() * 7_919 % 999))
        });
        // The first one has all slots before the others have jobs.
        world.enqueue_many("a", 1_500);
        world.run_until(ms(100));
        KINDS[1..count].iter().for_each(|name| world.enqueue_many(name, 1_000));
        world.run_until(ms(150 + 3 * takes));
        let (parts, _) = average(&mut world, ms(400));
        let equal = parts.iter().sum::<f64>() / count as f64;
        for part in &parts {
            assert!((part / equal - 1.0).abs() < 0.15, "{slots} slots, {takes} ms: {parts:?}");
        }
        assert!(equal * count as f64 > slots as f64 * 0.4, "{slots} slots, {takes} ms: {parts:?}");
    }
}

#[test]
fn an_idle_worker_leaves_its_slots_to_the_others() {
    let mut world = workers(3, 16);
    world.behave(|_, _| Behaviour::takes(ms(50)));
    world.enqueue_many("a", 1_000);
    world.run_until(ms(200));
    let (parts, _) = average(&mut world, S(2));
    assert!(parts[0] > 15.0, "{parts:?}");
}

#[test]
fn a_single_job_starts_beside_a_busy_worker_as_soon_as_a_slot_is_free() {
    let mut world = workers(2, 16);
    world.behave(|_, id| Behaviour::takes(ms(90 + id.job.unsigned_abs() % 20)));
    world.enqueue_many("a", 1_000);
    world.run_until(S(1));
    for nth in 0..10 {
        let job = world.enqueue("b", Priority::Normal, Duration::ZERO);
        let end = world.time + ms(50);
        let waits = |world: &World| !world.starts.iter().any(|(_, id)| id.job == job);
        assert!(world.run_while(end, waits), "job {nth} waits: {:?}", running(&world));
        world.run_until(end + ms(53));
    }
    let (parts, _) = average(&mut world, S(4));
    assert!(parts[0] > 13.5, "the busy worker has its slots back: {parts:?}");
}

#[test]
fn a_worker_that_is_gone_gives_its_slots_back() {
    let gone: [(&str, fn(&mut World)); 4] = [
        ("killed", |world| world.kill(0)),
        ("stopped", |world| _ = world.stop(0, S(60))),
        ("abandoned", |world| world.tell(0, crate::worker::Input::Abandoned)),
        ("without a server", |world| {
            world.unreachable.insert(0);
            ConnectionId::ALL.into_iter().for_each(|connection| world.cut(0, connection));
        }),
    ];
    for (how, go) in gone {
        let mut world = workers(2, 8);
        world.behave(|_, _| Behaviour::takes(ms(200)));
        world.enqueue_many("a", 1_000);
        world.run_until(S(1));
        world.enqueue_many("b", 1_000);
        world.run_until(S(2));
        assert_eq!(running(&world), [4, 4]);
        go(&mut world);
        assert!(world.run_while(world.time + ms(300), |world| world.handlers(1) < 8), "the first worker is {how}");
    }
}

#[test]
fn a_failed_claim_gives_its_slots_back() {
    let mut world = workers(2, 8);
    world.behave(|_, _| Behaviour::takes(ms(20)));
    world.refuses = |statement| format!("{statement:?}").contains("\"a\"");
    world.enqueue_many("a", 100);
    world.enqueue_many("b", 1_000);
    world.run_until(ms(200));
    let (parts, _) = average(&mut world, S(2));
    assert!(parts[1] > 6.0, "{parts:?}");
    world.refuses = |_| false;
    assert!(world.run_while(S(20), |world| !world.all_finished()));
}

#[test]
fn a_worker_whose_server_does_not_answer_holds_up_no_other() {
    let mut world = workers(2, 16);
    world.behave(|_, _| Behaviour::takes(ms(200)));
    world.enqueue_many("a", 1_000);
    world.enqueue_many("b", 1_500);
    world.run_until(S(1));
    world.mute(0, ConnectionId::Work);
    world.run_until(S(2));
    let (parts, _) = average(&mut world, S(5));
    assert!(parts[1] > 7.0, "{parts:?}");
    world.run_until(S(14));
    let (parts, _) = average(&mut world, S(16));
    assert!(parts.iter().all(|part| *part > 6.0), "{parts:?}");
}

#[test]
fn a_worker_that_cannot_store_its_results_holds_up_no_other() {
    let mut world = workers(1, 8);
    world.add(config(4), vec![kind("b")]);
    world.behave(|_, _| Behaviour::takes(ms(50)));
    let held: Vec<i64> = (0..4).map(|_| world.enqueue("b", Priority::Normal, Duration::ZERO)).collect();
    world.run_until(ms(20));
    held.iter().for_each(|job| world.hold_row(*job));
    world.enqueue_many("a", 1_000);
    world.enqueue_many("b", 100);
    world.run_until(ms(500));
    let (parts, _) = average(&mut world, S(2));
    assert!(parts[0] > 7.0 && parts[1] < 0.1, "{parts:?}");
    world.server.locked.clear();
    assert!(world.run_while(S(30), |world| !world.all_finished()));
}

#[test]
fn a_limit_of_its_own_holds_for_each_worker() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::takes(ms(20)));
    world.shared_slots = Some(SharedSlots::new(8));
    world.add(config(3), vec![kind("a")]);
    world.add(config(8), vec![KindRule { cap: Some(2), ..kind("b") }]);
    world.add(config(8), vec![kind("c")]);
    KINDS[..3].iter().for_each(|name| world.enqueue_many(name, 500));
    world.run_until(ms(200));
    let (parts, most) = average(&mut world, S(1));
    assert_eq!(most, 8);
    assert!(parts[0] <= 3.0 && parts[1] <= 2.0 && parts[2] > 2.5, "{parts:?}");
    assert!(parts.iter().sum::<f64>() > 7.0, "{parts:?}");
}

#[test]
fn handlers_that_hang_in_several_workers_are_reported() {
    let mut world = workers(2, 8);
    world.behave(|_, _| Behaviour::stuck());
    world.enqueue_many("a", 4);
    world.run_until(S(1));
    world.enqueue_many("b", 10);
    world.run_until(S(100));
    assert_eq!(running(&world), [4, 4]);
    let reported = |event: &Event| matches!(event, Event::SlotsTaken { slots: 8, kind: "b", .. });
    assert_eq!(world.nodes[1].events(reported), 1);
}

#[test]
fn long_jobs_beside_short_ones_are_not_reported_as_hanging() {
    let mut world = workers(2, 8);
    world.behave(|kind, _| Behaviour::takes(if kind == "a" { S(3_000) } else { S(2) }));
    world.enqueue_many("a", 4);
    world.enqueue_many("b", 1_000);
    world.run_until(S(250));
    let reported = |event: &Event| matches!(event, Event::SlotsTaken { .. });
    assert_eq!([0, 1].map(|node| world.nodes[node].events(reported)), [0, 0]);
}

#[test]
fn workers_are_stuck_when_threads_past_their_timeouts_have_all_shared_slots() {
    for (second_timeout, is_stuck) in [(Some(S(1)), true), (None, false)] {
        let mut world = World::new(1);
        world.shared_slots = Some(SharedSlots::new(2));
        world.behave(|_, _| Behaviour { cooperative: false, ..Behaviour::takes(S(100)) });
        for (name, timeout) in [("a", Some(S(1))), ("b", second_timeout)] {
            world.enqueue_many(name, 1);
            world.add(config(2), vec![KindRule { blocking: true, timeout, ..kind(name) }]);
        }
        world.run_until(S(10));
        assert!(world.nodes.iter().all(|node| node.engine.as_ref().unwrap().is_stuck() == is_stuck));
    }
}
